/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared by hosts*.c, which connect host-states.c to the peers, the disk, the start gate and the operator. */

#include "ipc/host-command.h"
#include "ipc/ipc-server.h"
#include "peers/hosts.h"
#include "peers/inbound.h"
#include "peers/inventory-sync.h"
#include "peers/outage-client.h"
#include "peers/states/declarations.h"
#include "peers/states/fence-records.h"
#include "peers/states/host-states.h"
#include "peers/states/uuid-owners.h"

#include <limits.h>
#include <stdio.h>

typedef struct Logged {
        bool wrong_key, wrong_version;
        int version;
} Logged;

/* The parts of a declaration that have arrived. */
typedef struct IncomingDeclaration {
        char *text;
        uint64_t epoch, serial;
        size_t size, n;
} IncomingDeclaration;

/* What has become of the HELLO that a peer owes once the transport has reported it. */
typedef enum Greeting {
        GREETING_NONE_DUE = 0,
        GREETING_AWAITED,
        GREETING_WRONG_KEY,
        GREETING_INCOMPATIBLE
} Greeting;

#define INCOMPATIBLE_PEER_REMEDY \
        "If its fence-virt is older than 0.9.0, upgrade it as NEWS says for its release. Otherwise upgrade this host"

/* The state of a peer as the history has it. These values are stored until the next boot. */
typedef enum RecordedState {
        RECORDED_NOTHING = 0,
        RECORDED_UP,
        RECORDED_LOST,
        RECORDED_DOWN,
        RECORDED_MAINTENANCE,
} RecordedState;

/* Until then, a running peer may not have been noticed. */
#define HOSTS_STARTUP_USEC (3 * USEC_PER_SEC)

typedef struct HostsGate HostsGate;
typedef struct HostsPower HostsPower;
typedef struct HostsStore HostsStore;
typedef struct StartLocks StartLocks;
typedef struct Peer Peer;
typedef struct PeerControl PeerControl;
typedef struct StartPermission StartPermission;
typedef struct Verdicts Verdicts;

enum { OPEN_REBOOTS_MAX = 16 };

struct Peer {
        Hosts *hosts;
        PeerBackend *host;
        InventorySync inventory;
        uint64_t generation; /* of its domain list */
        PeerDeclaration declaration;
        IncomingDeclaration incoming;
        bool wants_declaration; /* ours */
        Greeting greeting;
        bool is_another_host; /* although this host has taken its node ID */
        bool fencing_pending;
        char rejection[REJECTION_SIZE]; /* see OutageNode */
        OutageMethod pacemaker_method;
        const char *silence; /* static: the case that the remedy of its backend is for; see PeerHealth */
        char warning[400];
        Logged logged; /* so that forged or replayed messages cannot flood the log */
        RecordedState recorded;
        FenceRequest
                open_reboots[OPEN_REBOOTS_MAX]; /* a ring of those that it has answered before their start */
        size_t n_open_reboots; /* ever added */
        uint64_t
                left_usec; /* when it said that it leaves, or was last in maintenance, unless it has connected since (CLOCK_MONOTONIC) */
        uint64_t tested_digest; /* of the device that has last powered it off for this host, or 0 */
        PeerControl *control; /* of its power */
};

typedef struct DeclarationName {
        char text[32];
} DeclarationName;

/* What decides whether the start gate is enforced. */
typedef struct GateFiles {
        bool enabled, has_hook, has_declaration;
} GateFiles;

struct Hosts {
        Dispatcher *dispatcher;
        const HostsPaths *paths;
        Cluster *cluster;
        Keyring *keyring; /* the guests' keys, or NULL */
        PeerLink *link;
        OutageClient outage;
        IpcServer commands;
        StartPermission *start_permission; /* a list */
        StartLocks *start_locks;
        InboundRequests inbound;
        InventorySync inventory;
        uint64_t generation; /* of our domain list */
        uint64_t started_usec; /* CLOCK_MONOTONIC, like the times below */
        uint64_t transport_up_usec; /* 0 while the transport is down */
        uint64_t ring; /* corosync's; 0: unknown */
        bool lacks_quorum_provider; /* the running corosync does, whatever its file says by now */
        char own_rejection[REJECTION_SIZE]; /* as in Peer, for this host */
        OutageMethod own_pacemaker_method;

        Maintenance maintenance;
        char leaving_user[sizeof((Maintenance){}.user)]; /* see HOST_EXPECT_LEAVE */

        HostStates states;
        OwnDeclaration declaration;
        bool declaration_is_outdated; /* the groups, the inventory or the hosts have changed */
        UuidOwners uuid_owners;
        Peer *peers[NODES_MAX];
        size_t n;
        /* A backend that never answers, while the set of hosts is known to be incomplete */
        PeerBackend *unlisted;
        bool overflow;
        bool has_ignored; /* the executor of a voting-only node has joined */
        uint32_t unlisted_nodes[NODES_MAX]; /* from the broker, which may not add hosts permanently */
        size_t n_unlisted;
        Logged unlisted_logged;

        sd_event_source *update, *tick, *watches[4];
        bool is_configured;
        bool report_due; /* see hosts_report_soon() */
        uint64_t heartbeat_usec;

        /* Each is private to its file or folder. */
        HostsStore *store;
        sd_event_source *disk_child; /* the process that runs the store's job, or NULL */
        HostsGate *gate;
        HostsPower *power;
        Verdicts *verdicts;
};

static inline Backend *peer_backend(const Peer *p) {
        return &p->host->backend;
}

static inline uint32_t peer_node(const Peer *p) {
        return p->host->backend.node;
}

static inline HostState *peer_state(const Peer *p) {
        return host_states_find(&p->hosts->states, peer_node(p));
}

static inline Peer *hosts_find(const Hosts *hosts, uint32_t node) {
        for (size_t i = 0; i < hosts->n; i++)
                if (peer_node(hosts->peers[i]) == node)
                        return hosts->peers[i];
        return NULL;
}

/* Also while it does not count as down, for want of a majority. */
static inline bool host_is_in_maintenance(const HostState *h) {
        return h->record.evidence == EVIDENCE_MAINTENANCE && !host_is_running(h);
}

static inline bool peer_has_previous_key(const Peer *p) {
        return p->host->connected && peer_link_key(p->hosts->link, peer_node(p)) != p->hosts->cluster->key;
}

static inline bool hosts_transport_is_up(const Hosts *hosts) {
        bool knows_membership = !hosts->paths->outage || hosts->ring != 0;

        return hosts->link && peer_link_is_up(hosts->link) && knows_membership;
}

static inline bool hosts_are_starting(const Hosts *hosts) {
        return event_now(hosts->dispatcher->event) < hosts->started_usec + HOSTS_STARTUP_USEC;
}

/* Schedules hosts_update(). */
static inline void hosts_changed(const Hosts *hosts) {
        (void) sd_event_source_set_enabled(hosts->update, SD_EVENT_ONESHOT);
}

/* The same, with a report to every peer. */
static inline void hosts_report_soon(Hosts *hosts) {
        hosts->report_due = true;
        hosts_changed(hosts);
}

/* hosts-store.c */

/* In /run, until the file in /var/lib has caught up with it. */
#define UUID_OWNERS_NAME "system-uuids"

/* Of the copy of a peer's declaration. */
DeclarationName declaration_name(uint32_t node);
/* Of the file with a peer's tested_digest. */
DeclarationName tested_device_name(uint32_t node);

/* Loads states and inventory, and saves the inventory whenever it changes. */
int hosts_restore(Hosts *hosts);
/* Writes the states to /run if they have changed, and schedules their write to disk. */
void hosts_save(Hosts *hosts);
/* Notes that the states reflect the members of the current ring. That survives a restart of the executor. */
void hosts_save_ring(Hosts *hosts);
bool hosts_ring_is_saved(const Hosts *hosts);
void hosts_save_inventory(Hosts *hosts);
/* Schedules the write of the peers' declarations and tested devices, of the owners of their UUIDs, and of this host's maintenance. */
void hosts_save_copies(Hosts *hosts);
/* Schedules a check of the GateFiles, and the write of this host's declaration if it differs. */
void hosts_check_files(Hosts *hosts);
/* The same, and repeats the writes that have failed. */
void hosts_retry_files(Hosts *hosts);
/* As of the last check. */
GateFiles hosts_gate_files(const Hosts *hosts);
/* A report was withheld, in whole or in part. It is sent once the states are on disk. */
void hosts_report_when_stored(Hosts *hosts);
/* Blocks until everything that is due is on disk. Only for starting and stopping to use peers. */
void hosts_flush(Hosts *hosts);
void hosts_store_done(Hosts *hosts);

/* Whether a reboot would keep this host's epoch, a peer's epoch, or that a domain was reported off during it. */
bool hosts_own_epoch_is_stored(const Hosts *hosts);
bool hosts_epoch_is_stored(const Hosts *hosts, const HostState *peer);
bool hosts_off_is_stored(const Hosts *hosts, const HostState *peer, const char *uuid);
/* The serial number of the peer's declaration that a reboot would keep. */
uint64_t hosts_stored_serial(const Hosts *hosts, const HostState *peer);

/* hosts-declaration.c */

typedef struct MachineText {
        char text[MACHINE_SIZE];
} MachineText;

MachineText machine_text(const HostId *id);
/* These two block. The first needs the states and the inventory, the second the peers. */
int hosts_load_own_declaration(Hosts *hosts);
void hosts_load_peer_declarations(Hosts *hosts);
void hosts_update_declaration(Hosts *hosts);
/* If the peer wants it, and it may be sent yet. */
void peer_send_declaration(Peer *p);
void peer_receive_declaration(Peer *p, PeerMessage *m);
/* For a peer that is down: false if it has not declared the domain, and no operator keeps it powered off. */
bool peer_down_covers(const Peer *p, const char *uuid);
/* "" unless the peer has declared one that no other host has. */
const char *peer_unique_uuid(const Peer *p);
/* Also "" if that is borrowed; see uuid-owners.h. */
const char *peer_system_uuid(const Peer *p);
bool peer_has_borrowed_uuid(const Peer *p);
/* The operator has vouched for the peer's UUID. */
void peer_accept_uuid(const Peer *p);

/* hosts-gate.c */

int hosts_gate_new(Hosts *hosts);
/* uses_peers: false while this host stops using them, which takes its gate away. */
void hosts_gate_configure(Hosts *hosts, bool uses_peers);
/* For a host without peers. enabled_socket: the path of its link, or NULL if none is enabled. */
void hosts_gate_remove(const HostsPaths *paths, const char *enabled_socket);
void hosts_gate_update(Hosts *hosts);
/* Closes the gate and enters maintenance. Returns NULL, or why that is not possible. */
const char *hosts_gate_close(Hosts *hosts);
/* The transport has stopped, so the peers have seen this host leave. */
void hosts_gate_note_departure(Hosts *hosts);
/* The peers that were neither down nor in maintenance while this host last announced its own. */
size_t hosts_gate_count_serving(const Hosts *hosts);
/* True if the peers have admitted this host, and the gate will open shortly. */
bool hosts_gate_is_opening(const Hosts *hosts);

/* hosts-maintenance.c */

/* After hosts_restore(). */
void hosts_load_maintenance(Hosts *hosts);
void hosts_begin_maintenance(Hosts *hosts);
/* Notes the acknowledgement. Ends the maintenance once the transport is back, or the stop was cancelled. */
void hosts_update_maintenance(Hosts *hosts);

/* hosts-update.c */

bool hosts_is_voting_only(const Hosts *hosts, uint32_t node);
/* Adds a node that is configured, or a member of corosync. NULL for this host and for voting-only nodes. */
HostState *hosts_add(Hosts *hosts, uint32_t node);
void hosts_send_report(Peer *p, bool wants_reply);
/* An OperationKilling that records the domain for the peers. */
void hosts_record_kill(const FenceRequest *request, void *userdata);
/* Frees the peers that are no longer in the set of hosts. */
void hosts_remove_peers(Hosts *hosts);
/* Makes the peers and the dispatcher's backends match the set of hosts. */
void hosts_rebuild(Hosts *hosts);
/* Applies all consequences of changed states. */
void hosts_update(Hosts *hosts);

/* hosts-command.c */

int hosts_listen(Hosts *hosts);

/* hosts-health.c */

const char *evidence_to_string(Evidence evidence);
const char *peer_state_to_string(const Peer *p);

/* hosts-history.c */

/* Writes an AUDIT_HOST_EVENT. user: may be NULL. */
void hosts_record_event(const Hosts *hosts, const char *host, const char *action, const char *user,
        const char *result, const char *reason);
/* The same about this host. */
void hosts_record_own_event(
        const Hosts *hosts, const char *action, const char *user, const char *result, const char *reason);
/* The same, and the connected peers record it too. */
void hosts_announce_event(
        const Hosts *hosts, const char *action, const char *user, const char *result, const char *reason);
/* An OperationRebooted. The host that was asked for a reboot thus also records the result of its start. */
void hosts_follow_reboot(
        const FenceRequest *request, const Backend *backend, const WorkerEvent *result, void *userdata);
void peer_receive_notice(Peer *p, PeerMessage *m);
/* What an earlier executor has last recorded about the peer in this boot. */
RecordedState peer_load_recorded_state(const Peer *p);
/* Writes one if the peer was lost, counts as down or has returned since the last call. */
void peer_record_state(Peer *p);
/* Records why the peer is not powered off yet, after its loss. */
void peer_record_delay(Peer *p, const char *reason);

/* hosts-input.c */

extern const PeerLinkHandler hosts_link_handler;
void hosts_on_outage(const OutageReply *reply, void *userdata);
/* Makes the set of hosts follow the node list and VotingOnly=, as far as that is safe. */
void hosts_apply_nodes(Hosts *hosts);

/* hosts-keys.c */

void peer_put_keys(const Peer *p, PeerMessage *m);

/* start-permission.c */

/* Begins or polls the check of "UUID NAME". Writes the text of the reply, and returns its errno. */
int start_permission_poll(Hosts *hosts, const HostCommand *command, FILE *reply);

/* Accepts NULL, returns NULL. */
StartPermission *start_permission_free(StartPermission *p);

/* start-locks.c */

/* Renews the start locks of this host's starts and late clean-ups while they last, and releases them afterwards. */
int start_locks_new(Hosts *hosts, StartLocks **ret);
/* Accepts NULL, returns NULL. */
StartLocks *start_locks_free(StartLocks *locks);
/* Looks for starts, in case an event was missed. */
void start_locks_poll(StartLocks *locks);

/* verdicts.c */

int verdicts_new(Hosts *hosts, Verdicts **ret);
/* Accepts NULL, returns NULL. */
Verdicts *verdicts_free(Verdicts *v);
void peer_receive_check(const Peer *p, const MessageHeader *head, PeerMessage *m);
void peer_receive_verdict(const Peer *p, const MessageHeader *head, PeerMessage *m);
