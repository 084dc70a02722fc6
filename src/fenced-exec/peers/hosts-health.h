/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes the hosts for the health model. Strings are valid until the event loop continues. */

#include "peers/group-digests.h"
#include "peers/hosts.h"

typedef enum Answer { ANSWER_UNKNOWN = 0, ANSWER_NO, ANSWER_YES } Answer;

typedef struct PeerHealth {
        const char *name;
        const char *state; /* as in fence-virtctl host */
        const char *evidence; /* why it is down, or "" */
        const char *warning; /* or "" */
        const GroupDigests *groups; /* from its reply to the last survey */
} PeerHealth;

/* False if the node is not a peer. */
bool hosts_peer_health(const Hosts *all, uint32_t node, PeerHealth *ret);

/* NULL if the transport has not told this host which node it is. */
const char *hosts_own_name(const Hosts *all);
/* "open", "closed", or "" without a start gate. */
const char *hosts_gate_state(const Hosts *all);
bool hosts_save_failed(const Hosts *all);

/* Whether a failure of this node would be confirmed without an operator. node: INVENTORY_LOCAL for this host. *ret_why
 * explains any answer but ANSWER_YES. */
Answer hosts_confirms_failure(const Hosts *all, uint32_t node, const char **ret_why);

/* For a node that is down: true if that also proves that this domain is off there. */
bool hosts_down_covers(const Hosts *all, uint32_t node, const char *uuid);
