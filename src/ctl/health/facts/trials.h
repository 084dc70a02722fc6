/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What was observed when the services of a fence were started, and a harmless request was sent through each listener. */

#include "basic/base.h"

/* Which idle services are started. systemd logs each start, so what is called every minute relies on a service's last run. Each extent but the
 * first also starts the services that have had no successful run with their present units. */
typedef enum TrialExtent {
        TRY_NOTHING = -2, /* no request is sent either */
        TRY_QUIETLY,
        TRY_LISTENERS, /* the default */
        TRY_EVERYTHING,
} TrialExtent;

typedef enum TrialRole {
        ROLE_LISTENER,
        ROLE_DOMAIN_LISTENER, /* of one domain's channel */
        ROLE_CALLBACK,
        ROLE_STARTER,
        ROLE_GATE,
        ROLE_POWER,
} TrialRole;

typedef enum TrialOutcome {
        TRIAL_PENDING = 0,
        TRIAL_PASSED,
        TRIAL_ONLY_STARTED, /* this host can send it no request */
        TRIAL_MASKED,
        TRIAL_START_FAILED,
        TRIAL_START_HANGS,
        TRIAL_NOT_CONNECTED, /* to its socket */
        TRIAL_NO_ANSWER, /* the service runs, but the request has not come through */
        _TRIAL_OUTCOME_MAX,
} TrialOutcome;

typedef struct TrialResult {
        TrialRole role;
        TrialOutcome outcome;
        const char *service;
        const char *socket; /* the socket or path unit that activates it, or NULL */
        char detail[256]; /* the error, or "" */
} TrialResult;

static inline bool trial_has_failed(const TrialResult *trial) {
        return trial && trial->outcome > TRIAL_ONLY_STARTED;
}
