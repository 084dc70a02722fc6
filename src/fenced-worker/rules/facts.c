/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/facts.h"

#include <assert.h>

static_assert(_SOURCE_MAX <= 32, "Facts.observed has a bit for each");

void facts_forget(Facts *facts) {
        *facts = (Facts){
                .events = facts->events, .outcome = facts->outcome, .is_granted = facts->is_granted
        };
}
