/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What has become of the latest requests, by their audit records. */

#include "audit/cause.h"
#include "health/facts/units.h"

/* Pacemaker repeats a failed monitor much sooner. */
#define MONITOR_USEC (10 * 60 * USEC_PER_SEC)

typedef enum RequestOutcome {
        REQUEST_SERVED, /* it was allowed. If it has failed after that, it has a cause */
        REQUEST_DENIED,
        REQUEST_REFUSED,
        REQUEST_CANCELLED,
        _REQUEST_OUTCOME_MAX,
} RequestOutcome;

typedef struct SeenRequest { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        RequestOutcome outcome;
        UnitId listener; /* _UNIT_TRANSPORT_MAX if it is unknown */
        uint64_t arrival_usec; /* CLOCK_REALTIME */
        unsigned link; /* the index of the one that leads to its address, or 0 */
        const char *mac; /* of that address, or "" */
        const char *uuid, *key, *target,
                *reason; /* these and the other texts are "" if the record has none */
        FenceCause cause;
        const char *source, *action, *target_uuid;
        uint64_t end_usec;
        bool is_fence; /* off or reboot */
        bool has_fenced;
} SeenRequest;
