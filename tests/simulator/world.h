/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The true state of the simulation: which instances of which domains exist, and where. No simulated host sees it;
 * replies are checked against it. */

#include "backends/backends.h"
#include "events.h"
#include "fence-history.h"
#include "peers/clocks.h"
#include "peers/fence-records.h"
#include "request/inventory.h"

enum {
        WORLD_HOSTS_MAX = NODES_MAX,
        INSTANCES_MAX = 6, /* per domain; further starts are skipped */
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
        uint64_t migration; /* both ends have the same number; 0: none */
        bool arrived; /* by a migration */
        bool single; /* no duplicate of this memory can exist */
        bool dying;
} Instance;

typedef struct Domain {
        unsigned number;
        char uuid[WORKER_UUID_SIZE];
        unsigned home; /* the host that autostarts it */
        unsigned disks; /* bit mask of the hosts that have them; 0: shared storage */
        Instance instances[INSTANCES_MAX];
        bool lives, has_migrated;
        bool was_duplicated; /* by a failed migration, since it was last started */
        uint64_t lives_since;
        uint64_t fenced_usec; /* no memory from before this time may run again */
} Domain;

/* What the libvirt hook has recorded about a domain since the host booted. */
typedef struct IntentRecord {
        uint64_t n;
        uint64_t locked_until; /* the start lock */
        const void *starter; /* the request that is about to start it here */
} IntentRecord;

typedef struct Host {
        unsigned number;
        bool powered;
        unsigned partition; /* only hosts in the same partition reach each other */
        bool corosync_stopped; /* corosync is stopped, but guests keep running */
        uint64_t boot; /* boot counter */
        IntentRecord *intents; /* one per domain */
        bool had_quorum; /* has had quorum since boot */
        bool ready; /* its start gate is open */
        bool joined, configured; /* it has been, and is, in the node list */
        bool has_gate, has_power_agent;
        uint64_t off_until; /* the operator keeps it off until then */

        /* executor state */
        int64_t offset; /* of its clock */
        uint64_t incarnation; /* executor start counter */
        Clocks clocks[WORLD_HOSTS_MAX]; /* one per peer */
        uint64_t boots[WORLD_HOSTS_MAX]; /* the peer's boot in which clocks were compared */
        FenceHistory history;
        HostStates states;
        Inventory inventory;
        uint64_t last_report[WORLD_HOSTS_MAX];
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
        COUNT_SPARED,
        COUNT_GIVEN_UP,
        COUNT_LOST, /* the receiving executor has exited */
        _COUNT_MAX,
} Count;

typedef struct Trace Trace;
typedef struct SimRequest SimRequest;
typedef struct Probe Probe;

typedef struct World {
        Events *events;
        unsigned n_hosts, n_domains;
        Host hosts[WORLD_HOSTS_MAX];
        Fence fences[WORLD_HOSTS_MAX];
        Domain *domains;
        uint64_t number; /* last ID given to a migration, request, probe or report */
        uint64_t ring; /* corosync ring ID */
        bool fault_free; /* no faults */
        uint64_t admitted_usec; /* when a start gate opened last */
        bool wait_for_all, has_pacemaker;
        bool old_peers; /* each host sees the others as release 0.1.0: no reports, and libvirt waits for quorum */
        Trace *trace;
        SimRequest *requests;
        Probe *probes;
        uint64_t counts[_COUNT_MAX];
        const char *violation; /* description of the first violation, or NULL */
        const Domain *victim;
        uint64_t since_usec; /* time of the violating request */
} World;

World *world_new(uint64_t seed, unsigned n_hosts, unsigned n_domains, bool fault_free);
World *world_free(World *w);
DEFINE_CLEANUP(World *, world_free)

uint64_t local_clock(const World *w, const Host *h);
bool reaches(const Host *a, const Host *b);

/* Appends to the trace that is printed after a violation. d is NULL for host events. */
void trace_add(World *w, const Domain *d, const Host *h, const char *what);
/* Returns the length of a domain's trace since the given time, and optionally prints it. */
size_t trace_dump(const World *w, const Domain *d, uint64_t since_usec, bool print);

Instance *find_instance(Domain *d, unsigned host); /* there is at most one; NULL: none */
Instance *find_migration_end(Domain *d, uint64_t migration, InstanceState state);
/* Returns NULL if the domain has too many instances. */
Instance *add_instance(World *w, Domain *d, Host *h, InstanceState state, uint64_t born_usec, bool single);
void set_instance_state(World *w, Domain *d, Instance *c, InstanceState state);

/* guest-events.c: starts, stops, saves and migrates domains. */
void inject_guest_event(World *w);
bool may_start(const World *w, const Domain *d, const Host *h);
bool has_process(Domain *d, unsigned host);
void cold_start(World *w, Domain *d, Host *h);
void drop_instances(World *w, const Host *h);

/* network.c: delays, drops and duplicates messages between hosts. */
typedef void (*MessageHandler)(World *w, Host *from, Host *to, const void *message);
void network_send(World *w, Host *from, Host *to, MessageHandler handler, const void *message, size_t size);

/* host-faults.c: power loss, partitions, maintenance, corosync and Pacemaker. */
void host_boot(World *w, Host *h);
void inject_host_fault(World *w);
void open_gate(World *w, Host *h);
void leave_cluster(World *w, Host *h, const char *why);
void fence_hosts(World *w);
void poll_pacemaker(World *w);
bool is_in_ring(const Host *a, const Host *b);

/* probe.c: a backend that answers absence probes. */
Probe *probes_new(void);
void backends_open(World *w, Host *h);
void backends_close(Host *h);

/* peers.c: runs host-states.c and inventory.c for each host, and acts as its operator. */
HostState *peer_of(const Host *h, const Host *peer); /* NULL: not in its set of hosts */
bool is_down(const World *w, const Host *h, const Host *peer);
void peers_update(World *w, Host *h);
void peers_list(World *w, Host *h, const Host *peer);
void peers_send_report(World *w, Host *from, Host *to, bool at_once);
void peers_send_event(World *w, const Domain *d, const Host *h);
void peers_heartbeat(World *w);
void operate_site(World *w);

/* requests.c: executes the steps of decision.c, and checks the replies. */
void inject_request(World *w);
void report_violation(World *w, const Domain *d, uint64_t since, const char *violation);
SimRequest *requests_new(void);
void requests_end(World *w);
