/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include "basic/text-file.h"
#include "gate/gate.h"
#include "peers/peer-backend.h"
#include "qemu/hook-state.h"
#include "request/dispatcher.h"
#include "scratch.h"
#include "virtual-clock.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

/* Replaces the function of libc. All hosts share one thread here, so a slow disk would make each look unresponsive. It
 * blocks only on a directory that stall_disk() has locked. */
int fsync(int fd) {
        return flock(fd, LOCK_SH) < 0 ? -1 : flock(fd, LOCK_UN);
}

int stall_disk(const Member *m) {
        int fd = open(m->state_directory, O_RDONLY | O_CLOEXEC);

        cr_assert_eq(flock(fd, LOCK_EX), 0);
        return fd;
}

static int capture(const struct iovec *fields, int n, void *userdata) {
        Member *m = userdata;
        size_t used = 0;

        for (int i = 0; i < n; i++)
                used += (size_t) snprintf(m->record + used, sizeof(m->record) - used, "%.*s\n",
                        (int) fields[i].iov_len, (const char *) fields[i].iov_base);
        m->n_records++;
        return 0;
}

static void tell(const Member *m, LinkKind kind, uint32_t node) {
        const LinkHeader header = link_header(kind, node);

        if (m->relay >= 0)
                cr_assert(send(m->relay, &header, sizeof(header), MSG_NOSIGNAL) == sizeof(header) ||
                          errno == EPIPE);
}

static void deliver(const ClusterFixture *t, const RelayedPacket *p) {
        const Member *to = &t->members[p->to - 1];

        if (to->relay >= 0 && !to->deaf)
                cr_assert(send(to->relay, &p->packet, p->size, MSG_NOSIGNAL) == (ssize_t) p->size ||
                          errno == EPIPE);
}

static bool is_behind_held(const ClusterFixture *t, const RelayedPacket *p) {
        for (size_t i = 0; i < t->n_queued; i++)
                if (t->queue[i].from == p->from && t->queue[i].to == p->to)
                        return true;
        return false;
}

static void enqueue(ClusterFixture *t, const RelayedPacket *p) {
        t->queue = array_grow(t->queue, t->n_queued, sizeof(*p));
        cr_assert_not_null(t->queue);
        t->queue[t->n_queued++] = *p;
        t->n_held += p->is_held;
}

static void relay_packet(ClusterFixture *t, RelayedPacket *p) {
        p->is_held = t->held_kind && p->packet.message[KIND_OFFSET] == t->held_kind;
        if (p->is_held || (is_behind_held(t, p) && !t->members[p->to - 1].deaf))
                enqueue(t, p);
        else
                deliver(t, p);
}

/* Delivers the held messages, and holds those of the next kind. */
void release_and_hold(ClusterFixture *t, MessageType next) {
        _cleanup_free_ RelayedPacket *queue = TAKE(t->queue, NULL);
        size_t n = TAKE(t->n_queued, 0);

        t->n_held = 0;
        t->held_kind = next;
        for (size_t i = 0; i < n; i++)
                if (queue[i].is_held && !is_behind_held(t, &queue[i]))
                        deliver(t, &queue[i]);
                else
                        relay_packet(t, &queue[i]);
}

void release(ClusterFixture *t) {
        release_and_hold(t, 0);
}

void hang_up(Member *m) {
        m->reading = sd_event_source_disable_unref(m->reading);
        m->relay = safe_close(m->relay);
        for (size_t i = 0; i < HOSTS; i++)
                tell(&m->fixture->members[i], LINK_LEFT, m->node);
}

static int on_message(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        Member *m = userdata;
        static RelayedPacket p;

        ssize_t n = recv(fd, &p.packet, sizeof(p.packet), 0);
        if (n <= 0) {
                hang_up(m);
                return 0;
        }
        p.size = (size_t) n;
        p.from = m->node;
        p.to = TAKE(p.packet.header.node, m->node);
        relay_packet(m->fixture, &p);
        return 0;
}

static int on_accept(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        Member *m = userdata;

        m->relay = accept4(fd, NULL, NULL, SOCK_CLOEXEC);
        cr_assert_geq(m->relay, 0);
        cr_assert_geq(sd_event_add_io(m->fixture->event, &m->reading, m->relay, EPOLLIN, on_message, m), 0);
        tell(m, LINK_SELF, m->node);
        for (size_t i = 0; i < HOSTS; i++) {
                Member *other = &m->fixture->members[i];

                if (other == m || other->relay < 0)
                        continue;
                tell(m, LINK_JOINED, other->node);
                tell(other, LINK_JOINED, m->node);
        }
        return 0;
}

static Cluster *cluster_new(uint8_t machine, const char *key) {
        Cluster *c = calloc(1, sizeof(*c));

        c->kind = &cluster_corosync;
        c->me.bytes[0] = machine;
        cr_assert_eq(auth_key_new(key, strlen(key), &c->key, NULL), 0);
        for (uint32_t id = 1; id <= HOSTS; id++) {
                c->nodes.list[c->nodes.n].id = id;
                (void) snprintf(c->nodes.list[c->nodes.n++].name, sizeof(c->nodes.list->name), "kvm%u", id);
        }
        return c;
}

Path path_join(const char *directory, const char *name) {
        Path p;

        cr_assert_lt((size_t) snprintf(p.text, sizeof(p.text), "%s/%s", directory, name), sizeof(p.text));
        return p;
}

static StateDir own_directory(const Member *m, StateDir dir, const char *path) {
        StateDir own = dir + m->node * _STATE_DIR_MAX;

        state_dir_relocate(own, path);
        return own;
}

/* id: the machine ID. */
void start_host(ClusterFixture *t, uint32_t node, uint8_t id, const char *key, PolicyDefault policy) {
        static const char *const names[] = { "web1", "web2", "web3" }, *const uuids[] = { VM("1"), VM("2"),
                VM("3") };
        Member *m = &t->members[node - 1];
        struct sockaddr_un sa = { .sun_family = AF_UNIX };

        ConfError e = {};
        Audit *audit;

        *m = (Member){ .fixture = t,
                .node = node,
                .relay = -1,
                .domains = { { names[node - 1], uuids[node - 1], POWER_ON },
                        { "spare", VM("9"), POWER_NOT_HERE } } };
        (void) snprintf(m->path, sizeof(m->path), "%s/%u", t->directory, node);
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", m->path);
        (void) snprintf(m->directory, sizeof(m->directory), "%s/state%u", t->directory, node);
        (void) mkdir(m->directory, 0700);
        (void) snprintf(m->state_directory, sizeof(m->state_directory), "%s/var%u", t->directory, node);
        (void) mkdir(m->state_directory, 0700);
        (void) snprintf(m->hook_directory, sizeof(m->hook_directory), "%s/hook%u", t->directory, node);
        m->paths = (HostsPaths){ m->path, t->host_state_path, m->directory,
                own_directory(m, DIR_EXEC_STATE, m->state_directory),
                own_directory(m, DIR_EXEC_RUN, m->directory), own_directory(m, DIR_GATE, m->directory),
                own_directory(m, DIR_HOOK_RUN, m->hook_directory) };
        cr_assert_eq(hook_report_write(m->paths.hook_dir, &(HookReport){ HOOK_ACTIVE }), 0);
        cr_assert_eq(text_file_write(path_join(m->directory, GATE_OPEN).text, "", false), 0);
        m->listening = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
        cr_assert_eq(bind(m->listening, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(m->listening, 1), 0);
        cr_assert_geq(sd_event_add_io(t->event, &m->accepting, m->listening, EPOLLIN, on_accept, m), 0);

        cr_assert_eq(audit_new(capture, m, &audit), 0);
        cr_assert_eq(dispatcher_init(&m->dispatcher, t->event, audit), 0);
        cr_assert_eq(settings_load("/nonexistent", "/nonexistent", &m->dispatcher.rules.settings, &e), 0);
        cr_assert_eq(policy_load("/nonexistent", policy, NULL, INVALID_GROUPS_FAIL,
                             &m->dispatcher.rules.policy, &e),
                0);
        Backend *here = fake_backend_new(t->event, m->domains);
        backends_replace(&m->dispatcher.local, &here, 1);
        t->host_states[node] = OUTAGE_ABSENT;
        cr_assert_eq(hosts_new(&m->dispatcher, &m->paths, cluster_new(id, key), &m->hosts), 0);
        hosts_configure(m->hosts);
}

void set_key(const Member *m, const char *key) {
        _cleanup_(cluster_freep) Cluster *c = cluster_new(0, key);

        cr_assert(hosts_set_nodes(m->hosts, c));
        hosts_configure(m->hosts);
}

void stop_host(Member *m) {
        m->hosts = hosts_free(m->hosts);
        dispatcher_done(&m->dispatcher);
        hang_up(m);
        sd_event_source_disable_unref(m->accepting);
        safe_close(m->listening);
        unlink(m->path);
}

Peer *known_peer(const Hosts *hosts, uint32_t node) {
        Peer *p = hosts_find(hosts, node);

        cr_assert_not_null(p, "no peer with the node ID %u", node);
        return p;
}

size_t n_known(const Member *m) {
        size_t n = 0;

        for (size_t i = 0; i < m->hosts->n; i++)
                n += m->hosts->peers[i]->host->connected;
        return n;
}

static int on_query(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        ClusterFixture *t = userdata;
        OutageQuery q;

        if (ipc_recv(fd, IPC_OUTAGE_QUERY, &q, sizeof(q), 0) < 0)
                return sd_event_source_set_enabled(s, SD_EVENT_OFF);
        OutageReply reply = { .serial = q.serial, .ring = 1, .quorate = 1, .n = HOSTS };
        for (uint32_t node = 1; node <= HOSTS; node++)
                reply.nodes[node - 1] = (OutageNode){ node, t->host_states[node],
                        .method = t->host_states[node] == OUTAGE_PENDING ? OUTAGE_METHOD_ANY
                                                                         : OUTAGE_METHOD_UNKNOWN };
        (void) ipc_send(fd, IPC_OUTAGE_REPLY, &reply, sizeof(reply), 0);
        t->n_asked += q.urgent;
        return 0;
}

static int on_client(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        ClusterFixture *t = userdata;
        int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC);

        cr_assert_geq(client, 0);
        cr_assert_lt(t->n_clients, ELEMENTSOF(t->clients));
        t->clients[t->n_clients++] = client;
        return sd_event_add_io(t->event, NULL, client, EPOLLIN, on_query, userdata);
}

static void open_host_state(ClusterFixture *t) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };

        (void) snprintf(t->host_state_path, sizeof(t->host_state_path), "%s/outage", t->directory);
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", t->host_state_path);
        t->host_state = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
        cr_assert_eq(bind(t->host_state, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(t->host_state, HOSTS), 0);
        cr_assert_geq(sd_event_add_io(t->event, NULL, t->host_state, EPOLLIN, on_client, t), 0);
}

static bool is_settled(const Hosts *all) {
        for (size_t i = 0; all && i < all->n; i++) {
                const Peer *p = all->peers[i];

                if (p->host->connected &&
                        (!peer_state(p)->synced || p->inventory.stale || p->inventory.query))
                        return false;
        }
        return !all || !(all->inventory.stale || all->inventory.query || all->disk_child ||
                               all->dispatcher->inventory.changed);
}

void settle(ClusterFixture *t) {
        loop_until(t->event, sd_event_run(t->event, 0) == 0 && is_settled(t->members[0].hosts) &&
                                     is_settled(t->members[1].hosts) && is_settled(t->members[2].hosts));
}

void allow_all(Member *m) {
        Rules *rules = &m->dispatcher.rules;

        rules->policy = policy_unref(rules->policy);
        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, NULL, INVALID_GROUPS_FAIL,
                             &rules->policy, &(ConfError){}),
                0);
        hosts_configure(m->hosts);
        settle(m->fixture);
}

void set_outage(ClusterFixture *t, uint32_t node, OutageKind kind) {
        t->host_states[node] = kind;
        for (size_t i = 0; i < t->n_clients; i++)
                (void) ipc_send(t->clients[i], IPC_OUTAGE_REPLY, &(OutageReply){}, sizeof(OutageReply), 0);
        settle(t);
}

void switch_off(ClusterFixture *t, uint32_t node) {
        set_outage(t, node, OUTAGE_FENCED);
}

const char secret[] = "0123456789abcdef0123456789abcdef";

void fixture_start(ClusterFixture *t) {
        virtual_clock_start();
        *t = (ClusterFixture){ .event = loop_new(), .directory = "/tmp/test-peers-XXXXXX" };
        cr_assert_not_null(mkdtemp(t->directory));
        open_host_state(t);
        for (uint32_t node = 1; node <= HOSTS; node++)
                start_host(t, node, (uint8_t) node, secret,
                        node == 3 ? POLICY_DEFAULT_DENY : POLICY_DEFAULT_ALLOW);
        for (size_t i = 0; i < HOSTS; i++)
                loop_until(t->event, n_known(&t->members[i]) == HOSTS - 1);
        settle(t);
}

void fixture_stop(ClusterFixture *t) {
        for (size_t i = 0; i < HOSTS; i++)
                if (t->members[i].hosts)
                        stop_host(&t->members[i]);
        scratch_remove(t->directory);
        free(t->queue);
        sd_event_unref(t->event);
}

static bool on_done(const RequestResult *result, void *userdata) {
        Outcome *o = userdata;

        *o = (Outcome){ .done = true, .reply = result->reply, .n_records = result->n_records };
        for (size_t i = 0; i < result->n_records && i < ELEMENTSOF(o->records); i++)
                o->records[i] = result->records[i];
        return true;
}

/* from: the member whose guest sends the request. */
void request_at(
        ClusterFixture *t, size_t from, Action action, const char *target, uint64_t usec, Outcome *o) {
        static uint8_t last;
        uint8_t number = ++last;
        Dispatcher *e = &t->members[from].dispatcher;
        FenceRequest request = { .id = { 0xab, number },
                .idempotency_key = { number },
                .received_usec = now_boottime(),
                .deadline_usec = now_monotonic() + usec,
                .action = action,
                .requester = { .transport = "tcp", .source = "10.0.0.1", .key = "default" } };

        *o = (Outcome){};
        (void) snprintf(request.requester.uuid, sizeof(request.requester.uuid), "%s",
                t->members[from].domains[0].uuid);
        (void) snprintf(request.target, sizeof(request.target), "%s", target);
        cr_assert_eq(
                request_new(e, &request, &(RequestedNode){}, NULL, e->rules.policy, on_done, o, &o->context),
                0);
}

void request(ClusterFixture *t, Action action, const char *target, uint64_t usec, Outcome *o) {
        request_at(t, 0, action, target, usec, o);
}

void request_and_hold(ClusterFixture *t, MessageType kind, Action action, const char *target, Outcome *o) {
        t->held_kind = kind;
        request(t, action, target, LOOP_LIMIT_USEC, o);
        loop_until(t->event, t->n_held > 0);
}

Reply ask(ClusterFixture *t, Action action, const char *target) {
        Outcome o;

        /* A request that fails at its deadline must do so well before the wait for it ends. */
        request(t, action, target, LOOP_LIMIT_USEC * 2 / 3, &o);
        loop_until(t->event, o.done);
        return o.reply;
}

Reply ask_in_vain(ClusterFixture *t, Action action, const char *target) {
        const Hosts *all = t->members[0].hosts;
        uint64_t began_usec = now_monotonic();
        Outcome o;

        for (size_t i = 0; i < all->n; i++)
                all->peers[i]->host->return_usec = all->peers[i]->host->backend.recovery_usec = 0;
        request(t, action, target, 2 * USEC_PER_SEC, &o);
        loop_until(t->event, o.done);
        if (action == ACTION_OFF || action == ACTION_REBOOT)
                cr_expect_geq(now_monotonic() - began_usec, USEC_PER_SEC, "a fence waits for evidence");
        return o.reply;
}

void expect_record(const Member *m, const char *field) {
        cr_expect_not_null(strstr(m->record, field), "kvm%u: no %s in %s", m->node, field, m->record);
}
