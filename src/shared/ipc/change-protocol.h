/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor and its workers may only look at domains. fenced-change changes domains for them,
 * and does only what is listed here. Each SOCK_SEQPACKET connection has a process of its own, which
 * sends one ChangeReply for each ChangeRequest. fenced-change checks every field. */

#include "fence-request.h"
#include "ipc.h"

typedef enum ChangeKind {
        /* Connects to the libvirt daemon at `uri`. Must come before any change of a domain */
        CHANGE_CONNECT = 1,
        /* Ends the run of the domain */
        CHANGE_KILL,
        /* The same, but keeps the definition for CHANGE_START if libvirt is about to forget it */
        CHANGE_KILL_FOR_REBOOT,
        /* Stops its migration to another host */
        CHANGE_ABORT_MIGRATION,
        /* Deletes its saved memory */
        CHANGE_REMOVE_MANAGED_SAVE,
        /* Starts it without saved memory, if need be from the definition that was kept */
        CHANGE_START,
        /* Strangers may hold all connections that the daemon at `uri` accepts. Keeps one free for
         * as long as this connection lives. Answers each time after there was none */
        CHANGE_FREE_SLOT,
        _CHANGE_KIND_MAX,
} ChangeKind;

typedef struct ChangeRequest {
        uint32_t kind; /* ChangeKind */
        char uuid[DOMAIN_UUID_SIZE]; /* of the domain; "" with CONNECT and MAKE_ROOM */
        char uri[256]; /* CONNECT, MAKE_ROOM: see daemon-uri.h; else "" */
        char reserved[3];
} ChangeRequest;

typedef struct ChangeReply {
        int32_t error; /* virErrorNumber; 0: done */
        char message[252]; /* why not */
} ChangeReply;

static_assert(sizeof(ChangeRequest) == 300, "see IPC_VERSION");
static_assert(sizeof(ChangeReply) == 256, "see IPC_VERSION");
