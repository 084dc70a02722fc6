/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sites at which the administrator mistakes a domain for a node. They run the rule of policy/sightings.h. A fence that it allows succeeds:
 * the worlds of world.h show that the domain is then off. */

#include "events.h"
#include "policy/sightings.h"

enum {
        SERVERS_MAX = 3,
        MEMBERS_MAX = 4,
        VMS_MAX = 2 * MEMBERS_MAX + 2,
        CLUSTER_TRACE_SIZE = 64,
        AGE_SEC = 9
};

typedef enum Lan {
        LAN_BRIDGED = 0,
        LAN_PROXY, /* a router that is a domain answers ARP for the first node */
        LAN_ROUTED, /* an agent knows no MAC address but its own */
        N_LANS,
} Lan;

typedef enum Mistake {
        MISTAKE_NONE = 0,
        MISTAKE_EXCHANGE = 1 << 0,
        MISTAKE_CLONE = 1 << 1,
        MISTAKE_OLD_COPY = 1 << 2, /* the guest has moved to a host outside the site */
} Mistake;

typedef struct Server Server;

/* Every host defines it. */
typedef struct Vm {
        unsigned number;
        WorkerRecord record;
        Server *server; /* that runs it, or NULL */
        uint64_t stopped_usec;
        uint64_t
                frame_usec; /* the last one with its address that has reached the bridge from outside, or 0 */
} Vm;

/* A node of the guests' cluster. */
typedef struct Member {
        unsigned number;
        char name[16];
        Vm *vm, *spare; /* its domain, and the other of the original and the clone */
        Vm *paired; /* what Nodes= and the map say */
        bool runs;
        uint64_t stopped_usec; /* corosync reports it for up to AGE_SEC more, with its last address */
        struct ether_addr last_address;
        bool keeps_address; /* when it runs outside the site */
        Mistake mistake;
        uint64_t cured_usec;
        unsigned lingering; /* the mistakes to which a host may still object */
} Member;

struct Server {
        unsigned number, partition;
        bool powered;
        uint64_t booted_usec;
        uint64_t watched_usec; /* when it has last loaded its groups, or a peer has joined */
        unsigned n_reached;
        Sightings sightings;
        char *stored;
        const Server *known_server[VMS_MAX]; /* its inventory */
        uint64_t known_stop_usec[VMS_MAX];
        bool has_evidence[MEMBERS_MAX]; /* of the current mistake. Only the checks use it */
};

/* The one that is in progress. */
typedef struct Monitor {
        Server *server; /* NULL: none */
        const Member *asker; /* NULL: a guest of another group */
        Requester requester;
        uint64_t usec;
        NodeReport report;
        WorkerRecord domains[VMS_MAX];
        DomainStop stops[VMS_MAX];
        Sightings found;
        bool fails;
} Monitor;

typedef enum Tally {
        TALLY_MONITORS,
        TALLY_FAILED_MONITORS,
        TALLY_RACES,
        TALLY_RIGHT_FENCES,
        TALLY_FENCES_AFTER_CURE,
        TALLY_EXCHANGES,
        TALLY_CLONES,
        TALLY_OLD_COPIES,
        TALLY_BY_BRIDGE,
        TALLY_UNSEEN,
        N_TALLIES,
} Tally;

typedef struct ClusterLine {
        uint64_t usec;
        const char *what, *subject;
        const Server *server;
} ClusterLine;

typedef struct GuestCluster {
        Events *events;
        Server servers[SERVERS_MAX];
        Member members[MEMBERS_MAX];
        Vm vms[VMS_MAX], *router;
        unsigned n_servers, n_members, n_vms;
        Policy *policy; /* of all hosts */
        Lan lan;
        bool by_names, has_channels, has_reports, is_careful;
        Monitor monitor;
        uint64_t changed_usec; /* when a guest, a host or the configuration has last changed */
        uint64_t *tallies;
        ClusterLine trace[CLUSTER_TRACE_SIZE];
        size_t n_lines;
        const char *violation;
} GuestCluster;

#define FOR_EACH_SERVER(s, c) for (Server * (s) = (c)->servers; (s) < (c)->servers + (c)->n_servers; (s)++)
#define FOR_EACH_MEMBER(m, c) for (Member * (m) = (c)->members; (m) < (c)->members + (c)->n_members; (m)++)
#define FOR_EACH_VM(vm, c)    for (Vm * (vm) = (c)->vms; (vm) < (c)->vms + (c)->n_vms; (vm)++)

/* identity-site.c */
bool simulate_clusters(uint64_t seed, uint64_t n_events);
/* CLOCK_REALTIME. */
uint64_t cluster_now(const GuestCluster *c);
/* server may be NULL. */
void cluster_trace(GuestCluster *c, const Server *server, const char *what, const char *subject);

/* identity-world.c: the guests, the hosts and the administrator. */
bool server_reaches(const Server *a, const Server *b);
bool servers_are_connected(GuestCluster *c);
Server *any_server(GuestCluster *c);
Member *any_member(GuestCluster *c);
struct ether_addr member_address(const Member *m);
void cluster_configure(GuestCluster *c);
void vm_stop(GuestCluster *c, Vm *vm);
/* The time of the last frame with its address that the bridge of a single host remembers, or 0. */
uint64_t bridge_find_frame(GuestCluster *c, const Vm *vm);
void change_guest(GuestCluster *c);
void change_host(GuestCluster *c);
void err_or_cure(GuestCluster *c);

/* identity-executor.c: what the agent, request/node-check.c and request/witnesses.c do. */
void server_load(GuestCluster *c, Server *s);
void server_update_inventory(GuestCluster *c, Server *s);
void send_monitor(GuestCluster *c);
void send_fence(GuestCluster *c);

/* identity-checks.c: what the hosts must and must not refuse, by the true state alone. */
void note_cure(GuestCluster *c, Member *m, bool by_configuration);
void note_start(GuestCluster *c, Member *m);
void check_monitor(GuestCluster *c);
void check_node_fence(GuestCluster *c, Server *s, const Member *m, bool is_refused);
