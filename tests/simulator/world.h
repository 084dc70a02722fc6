/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The true state of the simulation: which instances of which domains exist, and where. No simulated host sees it;
 * replies are checked against it. */

#include "backends/backend.h"
#include "events.h"
#include "fence-history.h"
#include "gate/image-rule.h"
#include "lock.h"
#include "peers/states/clocks.h"
#include "peers/states/declarations.h"
#include "peers/states/fence-records.h"
#include "request/inventory.h"

enum {
        WORLD_HOSTS_MAX = NODES_MAX,
        INSTANCES_MAX = 6, /* per domain; further starts are skipped */
        VARIANTS = 2, /* the UUIDs that a guest can be defined with, and likewise its names */
        ADMINISTERED_MAX = 5, /* domains, and hosts, in a world that is administered */
};

typedef enum InstanceState {
        INSTANCE_NONE = 0,
        INSTANCE_SAVED, /* no process, only a saved image */
        INSTANCE_RUNNING,
        INSTANCE_INCOMING, /* migration target, still receiving; never runs if the source dies now */
        INSTANCE_RECEIVED, /* migration target that has all memory and will run */
        INSTANCE_SENT, /* migration source, paused after sending all memory */
        INSTANCE_MIGRATED, /* migration source whose target is running */
} InstanceState;

typedef struct Instance {
        InstanceState state;
        unsigned host;
        uint64_t born_usec; /* when this memory was booted */
        uint64_t saved_usec;
        uint64_t migration; /* both ends have the same number; 0: none */
        bool arrived; /* by a migration */
        bool single; /* no duplicate of this memory can exist */
        bool dying;
} Instance;

#define LABEL "web"

/* How one host defines a guest. Only the label can change while it has an instance there. */
typedef struct Definition {
        uint8_t uuid, name; /* indexes into those of the Domain */
        bool labelled;
        bool kept; /* also while the host has neither an instance nor the disks, and is not its home */
        uint64_t since_usec;
} Definition;

/* A guest. */
typedef struct Domain {
        unsigned number;
        char uuids[VARIANTS][WORKER_UUID_SIZE], names[VARIANTS][16];
        Definition definitions[WORLD_HOSTS_MAX];
        bool unrelated; /* no host can ever fence it */
        unsigned home; /* the host that autostarts it */
        unsigned disks; /* bit mask of the hosts that have them; 0: shared storage */
        Instance instances[INSTANCES_MAX];
        bool lives, has_migrated;
        bool is_left_alone; /* a member about which nobody asks */
        const struct Host
                *left_from; /* it has migrated from there to a host outside the cluster, and runs; or NULL */
        uint64_t source_missed_usec; /* when a proof last did without that host, which was down */
        uint64_t off_asked_usec; /* of the last off request */
        uint64_t off_usec; /* of the last one that has succeeded */
        bool was_duplicated; /* by a failed migration, since it was last started */
        uint64_t lives_since;
        uint64_t fenced_usec[VARIANTS]; /* per UUID: no memory from before this time may run again */
} Domain;

/* What the libvirt hook has recorded about a domain since the host booted. */
typedef struct IntentRecord {
        uint64_t n;
        LockFile lock;
        const void *starter; /* the request that is about to start it here */
} IntentRecord;

/* What a host has on disk about a domain, and its held restart. */
typedef struct Stored {
        uint64_t fenced_usec[VARIANTS];
        bool has_departed;
        bool was_defined; /* at some time; see also is_defined() */

        uint64_t held_usec; /* when the restart was accepted; 0: there is none */
        uint64_t held_boot;
        unsigned uuid;
        uint64_t attempt; /* its number, for the events that belong to it */
        StartLease lease;
        uint64_t locked_usec, renewal_usec; /* when the start lock was first and last asked for */
        uint64_t skipped; /* the hosts that have not granted it */
        uint64_t lacking; /* of those, the ones whose last list lacked the domain */
        struct Absence *lock;
        struct World *world;
        struct Host *host;
        Domain *domain;
} Stored;

/* Bits for the words of Members= and Never= that name one guest. */
enum { WORD_UUID = 1, WORD_NAME = 1 << VARIANTS, WORDS_ALL = (1 << 2 * VARIANTS) - 1 };

typedef struct Groups {
        uint8_t members[ADMINISTERED_MAX], never[ADMINISTERED_MAX];
        bool has_label, allows_all;
} Groups;

/* The files in /var/lib. */
typedef struct Files {
        HostStates states; /* own.epoch is 0 if there are none */
        char *declaration, *copies[WORLD_HOSTS_MAX];
} Files;

typedef struct Store {
        Files disk, job;
        Declaration enforced; /* disk.declaration, as the hook reads it */
        uint64_t fingerprint; /* of the states in the last job */
        bool busy, copies_due, job_has_copies;
} Store;

/* An executor's view of one peer, beside its HostState. */
typedef struct Link {
        PeerDeclaration copy;
        uint64_t last_report, last_declaration;
        bool wants_declaration, report_withheld, was_down;
        bool has_listed; /* since this host last counted as down */
} Link;

typedef struct Host {
        unsigned number;
        bool powered;
        unsigned partition; /* only hosts in the same partition reach each other */
        bool corosync_stopped; /* corosync is stopped, but guests keep running */
        uint64_t boot; /* boot counter */
        IntentRecord *intents; /* one per domain */
        Stored *stored; /* likewise */
        uint64_t doubt_usec, lost_usec; /* GATE_DOUBT, and the stored "fenced all" */
        bool had_quorum; /* has had quorum since boot */
        bool ready; /* its start gate is open */
        bool joined, configured; /* it has been, and is, in the node list */
        bool has_gate, has_power_agent;
        uint64_t off_until; /* the operator keeps it off until then */
        uint64_t machine;
        bool reinstalled; /* and some peer has yet to learn that */
        bool socket_disabled;
        uint64_t lifted_epoch; /* the last one since the boot with an override or a disabled socket, or 0 */
        bool ignores_voter; /* VotingOnly= names World.voter */
        Groups groups;
        Policy *policy;
        Store store;

        /* executor state */
        int64_t offset; /* of its clock */
        uint64_t incarnation; /* executor start counter */
        Clocks clocks[WORLD_HOSTS_MAX]; /* one per peer */
        uint64_t boots[WORLD_HOSTS_MAX]; /* the peer's boot in which clocks were compared */
        FenceHistory history;
        HostStates states;
        Inventory inventory;
        OwnDeclaration declaration;
        bool declaration_is_outdated;
        Link links[WORLD_HOSTS_MAX];
        Backends backends; /* one for each host */
} Host;

/* What Pacemaker knows of a host. */
typedef struct Fence {
        FenceStatus status;
        bool is_member, unclean;
} Fence;

typedef enum Count {
        COUNT_REQUESTS,
        COUNT_ON,
        COUNT_OFF,
        COUNT_OFF_AFTER_KILL,
        COUNT_OFF_BY_DISKS, /* no other host has the disks */
        COUNT_OFF_BY_ABSENCE,
        COUNT_OFF_WITH_HOST_STATE, /* of those, with a host down */
        COUNT_STARTED,
        COUNT_HELD_STARTED,
        COUNT_SPARED,
        COUNT_GIVEN_UP,
        COUNT_LOST, /* the receiving executor has exited */
        _COUNT_MAX,
} Count;

typedef struct EventTrace EventTrace;
typedef struct SimRequest SimRequest;
typedef struct Probe Probe;

typedef struct World {
        Events *events;
        unsigned n_hosts, n_domains;
        Host hosts[WORLD_HOSTS_MAX];
        Fence fences[WORLD_HOSTS_MAX];
        Domain *domains;
        uint64_t number; /* last ID given to a migration, request, probe or report */
        bool fault_free; /* no faults */
        bool is_settling; /* no further faults, requests or work of administrators */
        uint64_t admitted_usec; /* when a start gate opened last */
        bool wait_for_all, has_pacemaker;
        bool administered; /* see admin.c. Otherwise every guest is a member by UUID, and writes take no time */
        Host *voter; /* runs no guests and takes no requests, or NULL */
        EventTrace *trace;
        SimRequest *requests;
        Probe *probes;
        uint64_t counts[_COUNT_MAX];
        const char *violation; /* description of the first violation, or NULL */
        const Domain *victim;
        uint64_t since_usec; /* time of the violating request */
} World;

typedef enum WorldKind { WORLD_FAULT_FREE = 0, WORLD_FAULTY, WORLD_ADMINISTERED } WorldKind;

World *world_new(uint64_t seed, unsigned n_hosts, unsigned n_domains, WorldKind kind);
World *world_free(World *w);
DEFINE_CLEANUP(World *, world_free)

uint64_t local_clock(const World *w, const Host *h);
bool reaches(const Host *a, const Host *b);

/* Appends to the trace that is printed after a violation. d is NULL for host events. */
void trace_add(World *w, const Domain *d, const Host *h, const char *what);
/* Returns the length of a domain's trace since the given time, and optionally prints it. */
size_t trace_dump(const World *w, const Domain *d, uint64_t since_usec, bool print);

Domain *domain_of_uuid(const World *w, const char *uuid);
bool is_defined(const Domain *d, unsigned host);
PolicyDomain describe(const Domain *d, const Definition *definition);
/* The definition under which the guest runs, or NULL. */
const Definition *running_definition(const Domain *d);

Instance *find_instance(Domain *d, unsigned host); /* there is at most one; NULL: none */
Instance *find_migration_end(Domain *d, uint64_t migration, InstanceState state);
/* Returns NULL if the domain has too many instances. */
Instance *add_instance(World *w, Domain *d, Host *h, InstanceState state, uint64_t born_usec, bool single);
void update_lives(World *w, Domain *d);
void set_instance_state(World *w, Domain *d, Instance *c, InstanceState state);

/* guest-events.c: starts, stops, saves and migrates domains, and asks for them to be fenced. */
void inject_guest_event(World *w);
void inject_request(World *w);
bool may_start(World *w, const Domain *d, const Host *h);
bool has_process(Domain *d, unsigned host);
void cold_start(World *w, Domain *d, Host *h);
void drop_instances(World *w, const Host *h);
/* As libvirt-guests does, which saves some. */
void stop_held_domains(World *w, const Host *h);

/* network.c: delays, drops and duplicates messages between hosts. */
typedef void (*MessageHandler)(World *w, Host *from, Host *to, const void *message);
void network_send(World *w, Host *from, Host *to, MessageHandler handler, const void *message, size_t size);

/* host-faults.c: power loss, partitions, maintenance, corosync and Pacemaker. */
void host_boot(World *w, Host *h);
void inject_host_fault(World *w);
void heal(World *w);
void open_gate(World *w, Host *h);
void change_ring(World *w, const Host *orderly);
void leave_cluster(World *w, Host *h, const char *why);
void fence_hosts(World *w);
void poll_pacemaker(World *w);
bool is_in_ring(const Host *a, const Host *b);

/* probe.c: a backend that answers absence probes. */
Probe *probes_new(void);
void backends_open(World *w, Host *h);
void backends_close(Host *h);

/* peers.c: runs host-states.c and inventory.c for each host, and exchanges reports and declarations. */
HostState *peer_of(const Host *h, const Host *peer); /* NULL: not in its set of hosts */
bool is_down(const World *w, const Host *h, const Host *peer);
uint32_t inventory_node(const Host *h, const Host *peer);
/* Returns a host that counts this one as down, or NULL. */
Host *find_relying_host(World *w, const Host *peer);
/* Often one that counts as down, because faults matter most there. */
Host *interesting_host(World *w);
void peers_update(World *w, Host *h);
void peers_list(World *w, Host *h, const Host *peer);
/* Returns false if the report has to wait for the disk. */
bool peers_send_report(World *w, Host *from, Host *to, bool at_once);
void peers_send_event(World *w, const Domain *d, const Host *h);
void peers_heartbeat(World *w);
void peers_start(World *w, Host *h);
void peers_connect(World *w, Host *h, Host *peer);
void peers_send_lists(World *w, const Host *h);
void peers_record_kill(World *w, Host *h, const FenceRequest *request);
/* These two are for a peer that is down. */
bool down_covers_target(const World *w, const Host *h, const Host *peer, const char *target);
bool down_covers(const World *w, const Host *h, const Host *peer, const char *uuid);

/* store.c: the executor's writes to /var/lib, which take time, and may fail or be lost with the power. */
/* Begins a write if one is due. Returns true if the states have changed since the last one. */
bool store_save(World *w, Host *h);
void store_load(World *w, Host *h);
void store_erase(Host *h);
bool own_epoch_is_stored(const Host *h);
bool epoch_is_stored(const Host *h, const HostState *peer);
bool off_is_stored(const Host *h, const HostState *peer, const char *uuid);
uint64_t stored_serial(const Host *h, const HostState *peer);

/* gate.c: the hook and fenced-gate. */
bool gate_is_enforced(const Host *h);
bool gate_holds(const Host *h, const Domain *d, const Definition *definition);
bool gate_admits(World *w, const Host *h, const Domain *d, const Definition *definition);
/* True if the gate would let a guest resume that the asker can fence. */
bool has_ungated_image(const World *w, const Host *asker, const Host *h);
/* What the hook makes of this managed save image. */
ImageState image_state_of(const Host *h, const Domain *d, const Instance *image);
void set_image_aside(World *w, Domain *d, Instance *image);
/* For a gate that is opened or lifted without the executor. */
void doubt_images(World *w, Host *h);
void gate_update(World *w, Host *h);

/* starts.c: the held restarts of reboots, with slow hooks and the renewal of their locks. */
void hold_restart(World *w, Domain *d, Host *h, unsigned uuid);
bool restart_is_held(const Domain *d, const Host *h);
void drop_restart(const Domain *d, Host *h);
/* The same for an off request. */
void cancel_restart(World *w, const Domain *d, Host *h);
/* After a boot. */
void resume_restarts(World *w, Host *h);
/* Reboots a guest while a peer is silent, and has such a peer start a guest whose restart is held. */
void inject_restart_event(World *w);
/* Once the faults have ended. */
void check_progress(World *w);

/* admin.c: the operators. */
void set_up_groups(World *w);
void operate_site(World *w);
void administer(World *w);
/* What the operator does first if the peer's gate is lifted. */
void withdraw_if_lifted(HostState *s, const Host *peer);

/* checks.c: compares replies with the true state. */
typedef struct Claim {
        Domain *domain;
        unsigned uuids; /* bit mask of those that the request has resolved to */
        const char *target;
        const Host *host; /* that replies */
        uint64_t asked_usec;
        bool has_missed_source; /* Domain.left_from has not answered the proof for that UUID */
} Claim;

void report_violation(World *w, const Domain *d, uint64_t since, const char *violation);
/* For a domain that a host takes for stopped on a peer, because that is down. */
void check_stopped(World *w, const Host *h, const Host *peer, Domain *d);
/* What an absence proof would make of a peer that is down. The requests alone would rarely meet the moment at which that is wrong. */
void check_coverage(World *w, const Host *h, const Host *peer);
void check_off(World *w, const Claim *claim);
void check_fenced(World *w, const Claim *claim);
void check_start(World *w, const Claim *claim);

/* requests.c: executes the steps of decision.c. */
/* The target is the name or the UUID of this definition. */
void request_reboot(World *w, Host *h, Domain *d);
void request_begin(World *w, Host *h, Domain *d, const Definition *definition, uint64_t timeout_usec);
SimRequest *requests_new(void);
void requests_end(World *w);

static inline Host *any_host(World *w) {
        return &w->hosts[random_below(w->events, w->n_hosts)];
}
