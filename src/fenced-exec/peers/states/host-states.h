/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The set of hosts, which of them are down, and whether this host's start gate may open. No I/O: the simulator runs this code, and
 * tests/model/hosts.pml models it. docs/internals/host-states.md explains why the rules are safe. Times are CLOCK_BOOTTIME. */

#include "conf/corosync-conf.h"
#include "peers/states/power-state.h"
#include "policy/declaration.h"

/* Lifetime of a confirmation that cannot rely on a start gate. */
#define CONFIRMATION_USEC (600 * USEC_PER_SEC)

enum { FENCED_MAX = 64 };

/* The high bits of an epoch are its generation, which changes when the host loses its state. */
enum { GENERATION_SHIFT = 24 };

/* The values of these two enumerations are wire numbers. */
typedef enum GateKind : uint32_t {
        GATE_UNKNOWN = 0, /* the host has never reported */
        GATE_NONE = 1,
        /* 2 is reserved. A stored or relayed record can have it, and then has no gate to rely on */
        GATE_HOOK = 3,
} GateKind;

typedef enum Evidence : uint32_t {
        EVIDENCE_NONE = 0,
        EVIDENCE_FENCED = 1,
        EVIDENCE_MAINTENANCE = 2,
        EVIDENCE_CONFIRMED = 3,
        EVIDENCE_FORGOTTEN = 4, /* not down: to be removed from the set */
        EVIDENCE_POWERED_OFF = 5, /* a power device said so */
} Evidence;

/* What hosts tell each other about one host. The higher (epoch, version) wins. */
typedef struct HostRecord {
        uint32_t node;
        GateKind gate;
        uint64_t epoch; /* the host increments it when it boots, or gains or loses its gate */
        uint64_t boot;
        uint32_t version; /* incremented by the peer that changes the evidence */
        Evidence evidence;
        uint32_t lasting; /* valid until the next epoch, because the host has a start gate */
        uint64_t until_usec; /* the operator keeps the host powered off until then; 0: no such promise */
        uint64_t serial, digest; /* of its declaration; 0 while it has none */
} HostRecord;

/* Hashes of the UUIDs of fenced domains. n > FENCED_MAX stands for all domains. */
typedef struct FencedSet {
        uint32_t n, hashes[FENCED_MAX];
} FencedSet;

typedef struct HostReport {
        uint32_t gate_open, wants_reply, n;
        uint64_t generation; /* of the sender's domain list */
        HostRecord own, peers[NODES_MAX];
        FencedSet fenced; /* the sender's records for the receiver */
        uint32_t wants_declaration;
        uint32_t fenced_unknown;
        uint64_t fenced_serial, fenced_cleared; /* cleared: the serial of the receiver's records */
} HostReport;

/* The serial numbers of a peer's fence records for this host, at each step of fence-records.h. */
typedef struct RecordDelivery {
        uint64_t received, handed, cleared;
        bool is_lost; /* the peer no longer has the earlier ones, and that was noticed */
} RecordDelivery;

/* The state of each peer, and of the set */

typedef enum Membership { MEMBERSHIP_UNKNOWN = 0, MEMBERSHIP_PRESENT, MEMBERSHIP_ABSENT } Membership;

typedef struct HostState {
        HostRecord record;
        char name[NODE_NAME_SIZE];
        bool configured; /* in the node list, and not voting-only */
        bool voting_only;
        bool seen; /* ever, by this host or a peer */
        Membership membership; /* in corosync */
        bool connected; /* its executor has sent HELLO */
        bool synced; /* and a report that acknowledges our epoch */
        bool acked; /* it has done so since our gate closed */
        bool fence_used; /* Pacemaker's current verdict was applied, so a withdrawal stays in force */

        bool has_our_declaration; /* the current one, on disk */
        bool awaits_report; /* it was seen running since its last report, perhaps reinstalled */
        bool copy_is_outdated; /* its last report named a later declaration */
        uint64_t copy_digest; /* of the declaration that this host has of it, or 0 */
        HostSet copy_hosts;

        FencedSet fenced; /* this host's records for it */
        bool fenced_unknown; /* it may have been in the set before, with records that are gone */
        uint64_t fenced_epoch; /* its epoch at the last record */
        uint64_t fenced_serial; /* must not repeat within this host's epoch */
        RecordDelivery delivery;
        bool owes_records; /* it may have some for this host, and has not sent them since this host's gate closed */

        PeerPower power;
} HostState;

typedef struct HostStates {
        HostRecord own; /* node is 0 until the transport reports it */
        bool gate_open;
        bool quorate; /* according to corosync; without it, a power-off is delayed */
        bool hosts_changed; /* a peer may rely on a declaration with another set of hosts */
        bool is_new; /* its gate has not opened since it got or lost its state, so it cannot know which hosts its peers count */
        bool records_lost; /* a peer was removed before it had sent its records, and fenced-gate has yet to learn that */
        FencedSet fenced; /* the peers' records that fenced-gate has yet to get */
        bool fenced_were_owed; /* all of them, so they are from before this host's boot or maintenance */
        size_t n;
        HostState peers[NODES_MAX];
} HostStates;

/* To this host or a peer. Only then can it have a declaration of this host. */
static inline bool host_has_reported(const HostState *h) {
        return h->record.epoch > 0;
}

static inline bool host_is_running(const HostState *h) {
        return h->connected || h->membership == MEMBERSHIP_PRESENT;
}

static inline bool host_has_current_copy(const HostState *h) {
        return h->copy_digest != 0 && h->copy_digest == h->record.digest;
}

HostState *host_states_find(const HostStates *s, uint32_t node);
/* Finds or adds a peer. NULL for this host, and when the set is full. */
HostState *host_states_add(HostStates *s, uint32_t node);
/* Invalidates pointers to peers. */
void host_states_remove(HostStates *s, HostState *h);
/* has_guests: the inventory lists fenceable domains there, or has no list. */
[[nodiscard]] bool host_states_may_remove(
        const HostStates *s, const HostState *h, bool has_guests, uint64_t now_usec);

/* This host and its peers. */
HostSet host_states_hosts(const HostStates *s);
/* True if the peer has declared another set of hosts. */
[[nodiscard]] bool host_states_counts_others(const HostStates *s, const HostState *h);

/* For a host without stored states. generation: higher than any that it had before, if possible; its peers correct a lower one. */
void host_states_begin_generation(HostStates *s, uint64_t generation);
/* After a boot or maintenance. Drops all evidence: the peers may have treated this host as down, and opened their gates without it. */
void host_states_begin_epoch(HostStates *s, uint64_t boot);
void host_states_declare(HostStates *s, GateKind gate);
/* The declaration must be stored. */
void host_states_set_declaration(HostStates *s, uint64_t digest);
void host_states_revoke_declaration(HostStates *s);
/* The gate must be closed, and no fenceable domain running. */
void host_states_enter_maintenance(HostStates *s);

void host_states_set_gate_open(HostStates *s, bool is_open);
void host_states_connect(HostState *h);
void host_states_disconnect(HostState *h);
void host_states_set_membership(HostState *h, Membership membership);
/* For a member that this host had lost sight of, but that has not joined since: corosync's ring is still the same. */
void host_states_resume_membership(HostState *h);
/* offset_usec: the receiver's clock minus ours, at least. */
void host_states_report(const HostStates *s, const HostState *to, int64_t offset_usec, HostReport *ret);
void host_states_receive(HostStates *s, HostState *from, const HostReport *report, uint64_t now_usec);

/* Applies Pacemaker's verdict, which must be newer than the peer's epoch. */
void host_states_set_fenced(HostStates *s, HostState *h, bool fenced);
/* Applies a reading of "off" that peers/power/rules.c has accepted. */
void host_states_set_powered_off(HostStates *s, HostState *h);
/* -EBUSY: the peer is evidently running. */
int host_states_confirm(HostStates *s, HostState *h, uint64_t now_usec);
int host_states_forget(HostState *h);
void host_states_withdraw(HostState *h);
/* Something that may be another machine runs under the peer's node ID. */
void host_states_doubt(HostState *h);

/* True if this host and the peers that it is in contact with are a majority, or if there are only two hosts. */
[[nodiscard]] bool host_states_has_majority(const HostStates *s);
/* True if the peer's gate cannot have opened without our knowledge. */
[[nodiscard]] bool host_states_can_last(const HostStates *s, const HostState *h);
[[nodiscard]] bool host_states_is_down(const HostStates *s, const HostState *h, uint64_t now_usec);

typedef enum Admission {
        ADMISSION_NONE = 0, /* the gate stays closed */
        ADMISSION_MAJORITY, /* acknowledged by a majority; the others are unresponsive */
        ADMISSION_REST_DOWN, /* acknowledged by all peers that are not down */
        ADMISSION_ALL, /* acknowledged by all peers */
} Admission;

[[nodiscard]] Admission host_states_admission(const HostStates *s, uint64_t now_usec);

/* host-states-file.c: the states as text. docs/internals/host-states.md has the format. */

/* The caller frees *ret. */
int host_states_format(const HostStates *s, char **ret);

/* Modifies the text. -EBADMSG: it is damaged, or of an unknown version. */
int host_states_parse(char *text, HostStates *ret);
