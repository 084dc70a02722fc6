/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Between the executor and fenced-outage, over SOCK_SEQPACKET: is a host of the cluster certainly off? Each question gets one answer. Later,
 * fenced-outage tells everybody of each host that turns out to be off. */

#include "ipc.h"

typedef struct OutageQuestion {
        uint64_t number; /* not 0. The answer has the same */
        uint32_t node; /* corosync's number of the host */
        /* 1: an administrator says that the host is off; the answer is whether that is believed. Root only */
        uint32_t is_off;
        /* not 0: the host has said goodbye (outages.h) in this ring of corosync. There is no answer */
        uint64_t goodbye;
} OutageQuestion;

typedef enum OutageKind {
        OUTAGE_OFF = 1, /* it is off, now. Without a question: ask again */
        OUTAGE_PENDING, /* it may run, but the cluster is about to switch it off */
        OUTAGE_UNKNOWN, /* it may run, and nobody here switches hosts off */
        OUTAGE_HERE, /* it is in the cluster */
        OUTAGE_MINORITY, /* this host has lost the majority of its cluster, and cannot know */
        _OUTAGE_MAX,
} OutageKind;

typedef struct OutageAnswer {
        uint64_t number; /* 0: there was no question */
        uint32_t node;
        uint32_t kind; /* OutageKind */
} OutageAnswer;

static_assert(sizeof(OutageQuestion) == 24, "see IPC_VERSION");
static_assert(sizeof(OutageAnswer) == 16, "see IPC_VERSION");
