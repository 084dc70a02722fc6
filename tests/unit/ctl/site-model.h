/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A model of machines, their corosync and their executors, on which the steps of "connect" are taken. It keeps a removed peer wherever the
 * real executor may. */

#include "setup/connect-plan.h"
#include "setup/corosync-edit.h"

#include <assert.h>
#include <criterion/criterion.h>
#include <stdio.h>

enum { MACHINES = 9, IDS = 24, WORD_SIZE = 16, CONF_SIZE = 1500 };

typedef struct Entry {
        char name[WORD_SIZE], address[WORD_SIZE]; /* "" for an unused node ID */
} Entry;

typedef struct ModelPeer {
        char name[WORD_SIZE]; /* "" if the executor does not count this node ID */
        int machine; /* 1 more than the index of the machine that has reported under it; or 0 */
        bool seen;
        enum { NOT_DOWN, IN_MAINTENANCE, CONFIRMED } evidence;
        unsigned counted; /* the peers that this host had when the evidence arrived */
} ModelPeer;

typedef struct Machine {
        char name[WORD_SIZE], address[WORD_SIZE], conf[CONF_SIZE];
        bool is_alive, runs_member, has_dropin, has_corosync, runs_corosync, has_socket, gate_is_open;
        int key, loaded_key;
        Entry listed[IDS], loaded[IDS];
        uint32_t id, stored_id; /* of its corosync, and in its executor's file */
        ModelPeer peers[IDS];
        char devices[MACHINES][WORD_SIZE];
} Machine;

typedef struct World {
        Machine machines[MACHINES];
        int n_keys;
        const char *context; /* for the messages */
} World;

#define EACH(m, w) for (typeof (&*(w)->machines)(m) = (w)->machines; (m) < (w)->machines + MACHINES; (m)++)
#define REQUIRE(w, condition, what)                                     \
        do {                                                            \
                if (!(condition))                                       \
                        cr_assert_fail("%s: %s", (w)->context, (what)); \
        } while (0)

static inline Machine *machine_named(World *w, const char *name) {
        EACH(m, w)
                if (m->is_alive && streq(m->name, name))
                        return m;
        return NULL;
}

static inline Machine *existing_machine(World *w, const char *name) {
        Machine *m = machine_named(w, name);

        assert(m);
        return m;
}

static inline bool sees(const Machine *a, const Machine *b) {
        return a->is_alive && b->is_alive && a->runs_corosync && b->runs_corosync &&
               a->loaded_key == b->loaded_key && b->id != 0 && (a == b || a->id != b->id) &&
               streq(a->loaded[b->id].address, b->address);
}

static inline bool are_members(const Machine *a, const Machine *b) {
        return sees(a, b) && sees(b, a) && sees(a, a) && sees(b, b);
}

static inline bool has_executor(const Machine *m) {
        return m->is_alive && m->has_socket && m->conf[0];
}

static inline const Machine *connected_peer(const World *w, const Machine *m, uint32_t id) {
        EACH(other, w)
                if (other != m && other->id == id && are_members(m, other) && has_executor(m) &&
                        has_executor(other))
                        return other;
        return NULL;
}

static inline unsigned counted_peers(const Machine *m) {
        unsigned set = 0;

        for (uint32_t id = 1; id < IDS; id++)
                set |= (unsigned) (m->peers[id].name[0] != 0) << id;
        return set;
}

static inline bool is_down(const Machine *m, const ModelPeer *peer) {
        return peer->evidence == CONFIRMED ||
               (peer->evidence == IN_MAINTENANCE && peer->counted == counted_peers(m));
}

/* The safety rule: a host stops waiting for a peer only if that cannot run a member. */
static inline void drop_peer(World *w, ModelPeer *peer) {
        const Machine *other = peer->machine > 0 ? &w->machines[peer->machine - 1] : NULL;

        REQUIRE(w,
                !other || !other->is_alive ||
                        (!other->runs_member && other->has_socket && !other->gate_is_open),
                "a live host is forgotten");
        *peer = (ModelPeer){};
}

/* The list has its name under another node ID. */
static inline bool is_renumbered(const Machine *m, uint32_t id) {
        for (uint32_t other = 1; other < IDS; other++)
                if (other != id && m->peers[id].name[0] && streq(m->listed[other].name, m->peers[id].name))
                        return true;
        return false;
}

static inline void update_executor(World *w, Machine *m) {
        size_t n_peers = 0, n_connected = 0, n_down = 0;

        m->stored_id = m->runs_corosync ? m->id : m->stored_id;
        for (uint32_t id = 1; id < IDS; id++) {
                const Machine *other = connected_peer(w, m, id);
                ModelPeer *peer = &m->peers[id];

                if (id == m->stored_id || (!other && is_renumbered(m, id)) ||
                        (m->stored_id == 0 && streq(m->listed[id].name, m->name)))
                        *peer = (ModelPeer){};
                else if (m->listed[id].name[0])
                        COPY_STRING(peer->name, m->listed[id].name);
                else if (peer->name[0] && !other &&
                         (peer->evidence == CONFIRMED || (!peer->seen && peer->machine == 0)))
                        drop_peer(w, peer);
                EACH(member, w)
                        peer->seen =
                                peer->seen || (peer->name[0] && member->id == id && are_members(m, member));
                if (other && peer->name[0]) {
                        peer->machine = (int) (other - w->machines) + 1;
                        peer->evidence = NOT_DOWN;
                }
                n_peers += peer->name[0] != 0;
                n_connected += other != NULL;
                n_down += is_down(m, peer);
        }
        m->gate_is_open = m->gate_is_open || (m->runs_corosync && n_connected + n_down >= n_peers);
}

static inline void settle(World *w) {
        EACH(m, w)
                if (has_executor(m))
                        update_executor(w, m);
}

static inline void load_conf(Machine *m) {
        memcpy(m->loaded, m->listed, sizeof(m->loaded));
        m->loaded_key = m->key;
}

static inline void start_corosync(World *w, Machine *m) {
        load_conf(m);
        m->id = 0;
        for (uint32_t id = 1; id < IDS; id++)
                m->id = streq(m->loaded[id].name, m->name) ? id : m->id;
        REQUIRE(w, m->id != 0 && m->key != 0, "corosync is started without its node or key");
        m->runs_corosync = true;
}

static inline void stop_corosync(World *w, Machine *m) {
        EACH(other, w)
                if (!m->runs_member && m->id != 0 && connected_peer(w, other, m->id) == m) {
                        other->peers[m->id].evidence = IN_MAINTENANCE;
                        other->peers[m->id].counted = counted_peers(other);
                        m->gate_is_open = false;
                }
        m->runs_corosync = false;
}

static inline void reload_corosync(World *w, const Machine *at) {
        bool reloads[MACHINES];

        EACH(m, w)
                reloads[m - w->machines] = m == at || are_members(at, m);
        EACH(m, w) {
                for (uint32_t id = 1; reloads[m - w->machines] && id < IDS; id++)
                        for (uint32_t other = 1; m->loaded[id].name[0] && other < IDS; other++)
                                REQUIRE(w,
                                        !m->listed[other].name[0] ||
                                                (id == other) == streq(m->loaded[id].address,
                                                                         m->listed[other].address),
                                        "a reload changes an address");
                if (reloads[m - w->machines])
                        load_conf(m);
        }
}

static inline void write_conf(World *w, Machine *m, const char *text) {
        Nodes nodes = {};

        REQUIRE(w, !nodes_parse(text, &nodes, NULL, &(unsigned){ 0 }) && strlen(text) < CONF_SIZE,
                "the file is invalid");
        REQUIRE(w, nodes.n != 1 && (nodes.n == 2) == (strstr(text, "two_node: 1") != NULL),
                "the file has one node, or a wrong two_node");
        COPY_STRING(m->conf, text);
        memset(m->listed, 0, sizeof(m->listed));
        for (const Node *node = nodes.list; node < nodes.list + nodes.n; node++) {
                REQUIRE(w, node->id < IDS, "the node IDs keep growing");
                COPY_STRING(m->listed[node->id].name, node->name);
                COPY_STRING(m->listed[node->id].address, node->addresses[0]);
        }
}

static inline void rename_device(Machine *m, const char *from, const char *to) {
        for (size_t i = 0; i < MACHINES; i++)
                if (streq(m->devices[i], from))
                        COPY_STRING(m->devices[i], to);
}

static inline void forget_host(World *w, Machine *m, const char *name) {
        for (uint32_t id = 1; id < IDS; id++)
                if (streq(m->peers[id].name, name)) {
                        REQUIRE(w, !m->listed[id].name[0] && !connected_peer(w, m, id), "forget is refused");
                        drop_peer(w, &m->peers[id]);
                }
}

static inline void separate(World *w, Machine *m) {
        for (uint32_t id = 1; id < IDS; id++)
                drop_peer(w, &m->peers[id]);
        memset(m->devices, 0, sizeof(m->devices));
        m->has_socket = false;
        m->stored_id = 0;
}

static inline void delete_files(World *w, Machine *m) {
        memset(m->devices, 0, sizeof(m->devices));
        write_conf(w, m, "");
        m->has_dropin = m->runs_corosync = m->has_corosync = false;
        m->key = 0;
}

static inline void change_conf(World *w, const ConnectPlan *p, const ConnectHost *h, Machine *m) {
        _cleanup_free_ char *conf = connect_plan_conf(p, h);
        Entry before[IDS];

        memcpy(before, m->listed, sizeof(before));
        write_conf(w, m, conf);
        for (uint32_t id = 1; id < IDS; id++)
                if (before[id].name[0] && m->listed[id].name[0])
                        rename_device(m, before[id].name, m->listed[id].name);
}

static inline void take_model_step(World *w, const ConnectPlan *p, const ConnectHost *h, ConnectStep step) {
        Machine *m = existing_machine(w, h->name);

        REQUIRE(w, m, "a step is planned for a host that cannot be reached");
        if (step == STEP_MAKE_KEY)
                m->key = ++w->n_keys;
        else if (step == STEP_COPY_KEY)
                m->key = existing_machine(w, p->hosts[p->key_host].name)->key;
        else if (step == STEP_RESTART_DROPIN)
                m->has_dropin = true;
        else if (step == STEP_LEAVE || step == STEP_STOP)
                stop_corosync(w, m);
        else if (step == STEP_WRITE_CONF)
                change_conf(w, p, h, m);
        else if (step == STEP_RELOAD)
                reload_corosync(w, m);
        else if (step == STEP_RESTART || (step == STEP_START && !m->runs_corosync))
                start_corosync(w, m);
        else if (step == STEP_DELETE_SECRETS || step == STEP_DELETE_CLUSTER)
                delete_files(w, m);
        else if (step == STEP_SEPARATE)
                separate(w, m);
        m->has_corosync = step == STEP_START || (m->has_corosync && step != STEP_LEAVE);
        m->gate_is_open = m->gate_is_open && (step != STEP_SOCKET || m->has_socket);
        m->has_socket = m->has_socket || step == STEP_SOCKET;
        FOR_EACH_HOST(removed, p)
                if (!host_stays(removed) && step == STEP_FORGET)
                        forget_host(w, m, removed->name);
                else if (!host_stays(removed) && step == STEP_REMOVE_DEVICES)
                        rename_device(m, removed->name, "");
        settle(w);
}

/* What the scripts of connect-facts.c would print */

static inline void print_facts(FILE *f, const World *w, const Machine *m) {
        (void) fprintf(f,
                "\nmachine=m%td\nhost-id=h%td\nhostname=%s\naddress=%s\nhas=fence-virt\nhas=corosync\nown-node=%u\n",
                m - w->machines, m - w->machines + 1, m->name, m->address, m->stored_id);
        EACH(other, w)
                if (other->is_alive)
                        (void) fprintf(f, "resolves:%s=%s\n", other->name, other->address);
        for (uint32_t id = 1; id < IDS; id++)
                if (m->peers[id].machine > 0)
                        (void) fprintf(f, "host-id:%u=h%d\nhas=met-peers\n", id, m->peers[id].machine);
        for (size_t i = 0; i < MACHINES; i++)
                if (m->devices[i][0])
                        (void) fprintf(f, "device=%s\n", m->devices[i]);
        for (const char *line = m->conf; *line; line = strchr(line, '\n') + 1)
                (void) fprintf(f, "%sconf=%.*s\n", line == m->conf ? "has=conf\n" : "",
                        (int) strcspn(line, "\n"), line);
        if (m->key != 0)
                (void) fprintf(f, "key=k%d\n", m->key);
        (void) fprintf(f, "%s%s%s%s", m->has_dropin ? "has=restart-dropin\n" : "",
                m->runs_corosync ? "active=corosync\n" : "", m->has_corosync ? "enabled=corosync\n" : "",
                m->has_socket ? "active=" CLUSTER_UNIT "\nenabled=" CLUSTER_UNIT "\n" : "");
}

static inline void print_state(FILE *f, const World *w, const Machine *m) {
        (void) fprintf(f, "\n%s", m->runs_member ? "runs=web\n" : "");
        for (uint32_t id = 1; m->runs_corosync && id < IDS; id++)
                if (m->loaded[id].name[0])
                        (void) fprintf(f, "loaded=%u\nloaded-name:%u=%s\nloaded-address:%u=%s\n", id, id,
                                m->loaded[id].name, id, m->loaded[id].address);
        EACH(other, w)
                if (other == m ? m->runs_corosync : are_members(m, other))
                        (void) fprintf(f, "member=%u\n", other->id);
        if (!has_executor(m))
                return;
        (void) fprintf(f, "has=peers\ngate=%s\n", m->gate_is_open ? "open" : "closed");
        for (uint32_t id = 1; id < IDS; id++)
                if (m->peers[id].name[0])
                        (void) fprintf(f, "peer:%s=%s\n", m->peers[id].name,
                                connected_peer(w, m, id)    ? "up"
                                : is_down(m, &m->peers[id]) ? "down"
                                                            : "unresponsive");
}

static inline void print_to(Bytes *ret, void (*print)(FILE *, const World *, const Machine *),
        const World *w, const Machine *m) {
        bytes_done(ret);
        if (!m)
                return;
        FILE *f = must(open_memstream(&ret->data, &ret->size));
        print(f, w, m);
        (void) fclose(f);
}
