/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the copies of one multicast request share: the facts for callback-rule.h, and the guest's addresses. Each copy has a session of its
 * own. A request that this host leaves unanswered gets one audit record, once no further copy has come. */

#include "guests/announcement.h"
#include "guests/callback-rule.h"
#include "identity/identify.h"
#include "protocol/extension.h"

typedef struct MulticastRequest MulticastRequest;

typedef struct GuestAddress {
        int32_t family;
        uint8_t bytes[16];
        uint32_t scope;
} GuestAddress;

typedef struct MulticastHandler {
        /* A fact has come in, or a turn has begun, so the copies that wait are to be decided again. */
        void (*has_facts)(const uint8_t idempotency_key[static 16], void *userdata);
        /* The agent no longer listens, so no callback for this request may be used. */
        void (*is_superseded)(const uint8_t idempotency_key[static 16], void *userdata);
} MulticastHandler;

enum { OUTSIDERS_MAX = 64 };

/* A requester that is no guest of a connected host, since this host has answered it only after their turn. */
typedef struct Outsider {
        GuestAddress address;
        uint64_t until_usec;
} Outsider;

/* Zero-initialize, and set the first three fields. */
typedef struct MulticastRequests {
        Identities *identities;
        const MulticastHandler *handler;
        void *userdata;
        LIST_HEAD(, MulticastRequest) list; /* the newest first */
        size_t n;
        Outsider outsiders[OUTSIDERS_MAX];
        uint64_t n_signs; /* of an independent host on the address, weighted */
} MulticastRequests;

void multicast_requests_done(MulticastRequests *all);

/* One authentic datagram. */
typedef struct MulticastCopy {
        const FenceRequest *request;
        uint16_t port; /* for the callback */
        uint64_t arrival_usec;
        bool is_bound; /* see CallbackFacts */
} MulticastCopy;

/* Only one agent of a guest can listen on a port. So this ends the other requests with the same key and port that had a copy from the same
 * address, and thereby their copies from any other address. */
void multicast_supersede(MulticastRequests *all, const MulticastCopy *copy);

/* Call this for a copy that the limits have admitted. -ENOMEM. */
int multicast_add_copy(MulticastRequests *all, const MulticastCopy *copy);

/* With LocalGuestsOnly=no: begins to gather the facts, unless an earlier copy with the same rights has. Never calls the handler before it returns.
 * report: that of a monitor, or NULL. */
void multicast_look_up(MulticastRequests *all, const MulticastCopy *copy, Policy *policy,
        const Extension *extension, const Announcement *report);

/* Unless the step is CALLBACK_WAIT, call it only once for a copy. With a step other than CALLBACK_NOW, the copy needs no audit record.
 * In the result, is_sole is also set if an earlier round's callback has failed, since no other host has answered that. */
[[nodiscard]] CallbackDecision multicast_decide(
        MulticastRequests *all, const MulticastCopy *copy, bool is_local_only);

/* The guest has not taken the callback for this copy. deadline_usec: that of its decision. */
void multicast_callback_failed(MulticastRequests *all, const MulticastCopy *copy, uint64_t deadline_usec);

/* The lookup of the target, if it began after this copy had arrived. It then belongs to this very request, which need not repeat it. Or NULL. */
Query *multicast_take_lookup(MulticastRequests *all, const MulticastCopy *copy);

/* The guest has taken a callback. The copies that have arrived so far are obsolete, and a later one counts as the first. */
void multicast_committed(MulticastRequests *all, const MulticastCopy *copy);
