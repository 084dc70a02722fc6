/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a request does about a start of its target that an earlier request has left. A reboot need not wait for that start if the guest
 * has not run since it was last found off. */

#include "rules/start-facts.h"

/* The request, and the domain's last operation. Times are CLOCK_BOOTTIME. */
typedef struct Meeting {
        Action action;
        bool wants_off; /* see fence_request_wish() */
        uint64_t received_usec;
        bool has_peers, is_only_host;
        bool has_libvirt; /* a connection */

        uint64_t killed_usec; /* 0: never */
        uint64_t began_usec; /* of its start */
        bool is_repeated; /* the kill was for an earlier attempt of this request */
        bool may_hold_reply; /* its start may have PERMIT_KILL */
        bool is_unfinished;
        bool is_last_kill; /* see intent_may_be_last() */
} Meeting;

typedef enum MeetStep {
        MEET_PAUSE = 0,
        MEET_PROCEED, /* with the lock: a lookup cannot block on a start of ours */
        MEET_CANCEL_START, /* and then pause */
        MEET_NEED_LIBVIRT,
        MEET_REPORT_OFF, /* the guest has not run since the last operation found or left it off */
} MeetStep;

/* While another worker has the domain's lock, and waits for its start. */
[[nodiscard]] MeetStep start_meet_awaited(PendingEvaluation *e, const Meeting *m);
/* With the lock, for a start that no worker waits for. */
[[nodiscard]] MeetStep start_meet_held(PendingEvaluation *e, const Meeting *m);
