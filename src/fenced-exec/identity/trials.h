/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor's side of protocol/trial.h. */

#include "identity/origin.h"
#include "protocol/trial.h"

enum { TRIALS_MAX = 32 }; /* a further one replaces the oldest */

typedef struct Trial {
        uint64_t token; /* 0: unused */
        unsigned stages; /* TrialStage */
        bool awaits_callback;
        int callback_fd; /* with awaits_callback */
} Trial;

/* Zero-initialize. */
typedef struct Trials {
        Trial list[TRIALS_MAX];
        size_t next;
} Trials;

void trials_done(Trials *all);

int trials_begin(Trials *all, uint64_t *ret_token);

/* Returns the stages that were reached, or -ESRCH. */
int trials_get(Trials *all, uint64_t token);

/* True if the request is a trial, also one with an unknown token. callback: the socket of fenced-callback. */
[[nodiscard]] bool trials_take(
        Trials *all, RequestFormat format, const uint8_t *bytes, const char *callback);
