/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/trial.h"

#include <inttypes.h>
#include <stdio.h>

#define TARGET_PREFIX "fence-virt/trial/"

Request trial_request(uint64_t token) {
        Request request = { .action = ACTION_STATUS, .hash = HASH_SHA256 };

        (void) snprintf(request.target, sizeof(request.target), TARGET_PREFIX "%016" PRIx64, token);
        return request;
}

bool trial_read_token(const Request *request, uint64_t *ret) {
        if (request->action != ACTION_STATUS || !starts_with(request->target, TARGET_PREFIX))
                return false;
        *ret = strtoull(request->target + strlen(TARGET_PREFIX), NULL, 16);
        return streq(request->target, trial_request(*ret).target);
}
