/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Predicts the outcome of an off request from the results of its lookup, with the code that decides a real one. No I/O. */

#include "policy/policy.h"
#include "request/inventory.h"

typedef enum Prediction {
        PREDICT_AMBIGUOUS = 0,
        PREDICT_NOT_FOUND,
        PREDICT_UNREACHABLE, /* the backend `index` must answer */
        PREDICT_STATE_UNKNOWN, /* the backend `index` cannot tell whether the domain runs */
        PREDICT_UNCONFIRMED, /* it is stopped there, but may run on a host that is not a peer */
        PREDICT_STOPS, /* the backend `index` stops it */
        PREDICT_IS_OFF, /* the backend `index` confirms that it is off */
        PREDICT_RUNS_NOWHERE, /* all backends confirm that (absence.h) */
} Prediction;

typedef struct DryRun {
        Prediction prediction;
        size_t index;
        Lookup domain; /* as found, or as last known. Otherwise its kind is not LOOKUP_FOUND */
        Verdict verdict; /* for a requester in the target's own groups */
        Reason why;
} DryRun;

/* lookups: one for each backend. Sets their `listed` if any is missing. */
DryRun dry_run(
        const Inventory *inventory, const Policy *policy, const char *target, Lookup *lookups, size_t n);

bool prediction_is_success(Prediction p);
