/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Compares this host's files with what a command is about to make of them. Call it before anything is written. */

#include "setup/access.h"

typedef struct AccessPlan {
        const GroupFile *groups; /* replace those of the same name; one without members is deleted */
        size_t n_groups;
        bool allows_all; /* sets Default=allow */
        const Keys *keys;
        const Domains *domains;
} AccessPlan;

/* Returns NULL, or a sentence that says why the result is not known. The caller frees it. */
char *host_access_compare(const AccessPlan *plan, Access *ret);

/* The same as a part of a report. False, with a warning, if the result is not known. */
bool host_access_report(Transaction *t, const AccessPlan *plan, Access *ret);

/* Prints the rows, for a command without a transaction. */
void access_print(const Access *a);
