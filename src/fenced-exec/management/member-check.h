/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Nobody can fence a guest whose name is misspelt in its group. The log says which names of members no
 * domain has. */

#include "request/context.h"

typedef struct MemberCheck {
        Dispatcher *dispatcher;
        struct Query *query;
} MemberCheck;

/* Call this after each load of the policy. */
void member_check_loaded(MemberCheck *s);
void member_check_done(MemberCheck *s);
