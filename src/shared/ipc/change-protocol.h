/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fenced-change, the privileged libvirt helper. The executor and its workers have read-only access to
 * libvirt, and can make only the changes listed here. Each SOCK_SEQPACKET connection has its own process, which
 * validates every field and sends one ChangeReply per ChangeRequest. */

#include "fence-request.h"
#include "ipc.h"

typedef enum ChangeKind {
        /* Connects to the libvirt daemon at `uri`. Must come before any change of a domain */
        CHANGE_CONNECT = 1,
        /* Destroys the domain */
        CHANGE_KILL,
        /* The same, but saves its live definition for CHANGE_RESTART */
        CHANGE_KILL_FOR_REBOOT,
        /* Aborts its outgoing migration */
        CHANGE_ABORT_MIGRATION,
        /* Removes its managed save image */
        CHANGE_REMOVE_MANAGED_SAVE,
        /* Boots it, discarding any managed save image; a transient domain from its saved definition */
        CHANGE_START,
        /* Unprivileged clients may occupy all connection slots of the daemon at `uri`. Keeps one free while this
         * connection is open, and replies each time after none was free */
        CHANGE_FREE_SLOT,
        /* Connects to the read-only libvirt socket at the path `uri`, and attaches the descriptor to the reply */
        CHANGE_OPEN_READ_ONLY,
        /* Deletes the saved definition of the domain, which is that of an earlier instance */
        CHANGE_FORGET_DEFINITION,
        /* Like CHANGE_START, but prefers the saved definition, which includes hot-plugged devices */
        CHANGE_RESTART,
        _CHANGE_KIND_MAX,
} ChangeKind;

typedef struct ChangeRequest {
        uint32_t kind; /* ChangeKind */
        char uuid[DOMAIN_UUID_SIZE]; /* of the domain; "" if the request has a `uri` */
        char uri[256]; /* CONNECT, FREE_SLOT, OPEN_READ_ONLY: see daemon-uri.h; else "" */
        char reserved[3];
} ChangeRequest;

typedef struct ChangeReply {
        int32_t error; /* virErrorNumber, or an errno with OPEN_READ_ONLY; 0: done */
        char message[252]; /* error message */
} ChangeReply;

static_assert(sizeof(ChangeRequest) == 300, "see IPC_VERSION");
static_assert(sizeof(ChangeReply) == 256, "see IPC_VERSION");
