/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Judges one target from a finished survey: could it be fenced now, after a crash, and after a failure of its host? No I/O. */

#include "ipc/health-protocol.h"
#include "management/survey.h"
#include "peers/hosts.h"
#include "request/dry-run.h"

typedef struct Assessment {
        char name[WORKER_NAME_SIZE], uuid[WORKER_UUID_SIZE]; /* "" if no such domain is known */
        const Backend *backend; /* that runs it or was last known to, or else defines it. May be NULL */
        MemberState state;
        Answer now, if_crashed, if_host_dies;
        MemberCause cause; /* of the first answer that is not ANSWER_YES */
        char detail[2 * WORKER_MESSAGE_SIZE];
} Assessment;

/* target: a name or UUID, as a guest would send it. hosts: NULL without peers. */
Assessment assess(const Survey *s, const Hosts *hosts, const char *target);
