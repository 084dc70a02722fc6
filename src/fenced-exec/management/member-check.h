/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Warns about group members and entries of Never= that match no domain, since a guest whose name is misspelled cannot be
 * fenced, or is not protected. */

#include "request/pipeline.h"

typedef struct MemberCheck {
        Dispatcher *dispatcher;
        struct Query *query;
} MemberCheck;

/* Call this after each load of the policy. */
void member_check_loaded(MemberCheck *s);
void member_check_done(MemberCheck *s);
