/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Collects what each peer finds when it examines itself, and answers the same question of the peers. Nothing is cached, and no fence
 * depends on it. */

#include "peers/hosts.h"

typedef enum VerdictState {
        VERDICT_AWAITED = 0,
        VERDICT_RECEIVED,
        VERDICT_UNREACHABLE, /* it is not up */
} VerdictState;

typedef struct PeerVerdict {
        uint32_t node;
        char name[NODE_NAME_SIZE];
        VerdictState state;
        char *text; /* with VERDICT_RECEIVED */
} PeerVerdict;

typedef struct VerdictRound VerdictRound;

/* Called once, within the timeout and never before verdict_round_new() returns. The caller frees the round. */
typedef void (*VerdictsDone)(const PeerVerdict *list, size_t n, void *userdata);

/* The round may outlive the hosts. */
int verdict_round_new(
        Hosts *hosts, uint64_t timeout_usec, VerdictsDone done, void *userdata, VerdictRound **ret);
VerdictRound *verdict_round_free(VerdictRound *round);
