/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Host faults and maintenance, and how corosync and Pacemaker react to them. */

#include "world.h"

#include <string.h>

typedef struct HostBoot {
        Host *host;
        uint64_t boot;
} HostBoot;

/* A membership change, as corosync reports it to one host. */
typedef struct Ring {
        HostBoot when;
        uint32_t members[WORLD_HOSTS_MAX];
        size_t n;
} Ring;

static void add(World *w, uint64_t delay, EventHandler handler, Host *h) {
        HostBoot *m = xzalloc(sizeof(*m));

        *m = (HostBoot){ .host = h, .boot = h->boot };
        events_add(w->events, delay, handler, w, m);
}

bool is_in_ring(const Host *a, const Host *b) {
        return reaches(a, b) && !a->corosync_stopped && !b->corosync_stopped;
}

/* Stores the node IDs of the host's ring, and returns their number. */
static size_t find_members(const World *w, const Host *h, uint32_t *ret) {
        size_t n = 0;

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (is_in_ring(h, &w->hosts[i]))
                        ret[n++] = i + 1;
        return n;
}

/* With two_node and wait_for_all, a host alone has quorum only if it has seen its peer since boot. */
static bool has_quorum(const World *w, const Host *h, size_t n_members) {
        return n_members > w->n_hosts / 2 ||
               (w->n_hosts == 2 && n_members == 1 && (h->had_quorum || !w->wait_for_all));
}

static void start_its_domains(World *w, Host *h) {
        for (unsigned i = 0; i < w->n_domains; i++) {
                Domain *d = &w->domains[i];
                bool exists = false;

                for (size_t j = 0; j < INSTANCES_MAX; j++)
                        exists = exists || d->instances[j].state;
                if (d->home == h->number && !exists && !d->left_from && may_start(w, d, h) &&
                        random_percent(w->events, 70))
                        cold_start(w, d, h);
        }
}

void open_gate(World *w, Host *h) {
        trace_add(w, NULL, h, "starts its guests");
        h->ready = true;
        host_states_set_gate_open(&h->states, true);
        w->admitted_usec = events_now(w->events);
        start_its_domains(w, h);
}

static void on_ring(void *userdata, void *data) {
        const Ring *r = data;
        World *w = userdata;
        Host *h = r->when.host;

        if (!h->powered || h->boot != r->when.boot)
                return;
        bool quorate = has_quorum(w, h, r->n);
        history_set_members(&h->history, r->members, r->n, quorate, local_clock(w, h));
        h->had_quorum = h->had_quorum || quorate;
        for (unsigned i = 0; i < w->n_hosts; i++) {
                HostState *s = peer_of(h, &w->hosts[i]);
                bool member = history_is_member(&h->history, i + 1);

                if (!quorate && history_is_off(&h->history, i + 1))
                        report_violation(w, NULL, events_now(w->events),
                                "a host counts as fenced in a partition that would not see it rejoin");
                if (!s)
                        continue;
                host_states_set_membership(s, member ? MEMBERSHIP_PRESENT : MEMBERSHIP_ABSENT);
                if (!member)
                        host_states_disconnect(s);
                else if (!s->connected && is_in_ring(h, &w->hosts[i]))
                        peers_connect(w, h, &w->hosts[i]);
        }
        peers_update(w, h);
}

/* Delivers a membership change to every host, in order. Pacemaker fences a host that left uncleanly. */
void change_ring(World *w, const Host *orderly) {
        for (unsigned i = 0; i < w->n_hosts; i++) {
                Ring *r = xzalloc(sizeof(*r));
                Host *h = &w->hosts[i];
                Fence *f = &w->fences[i];

                r->when = (HostBoot){ .host = h, .boot = h->boot };
                r->n = find_members(w, h, r->members);
                bool is_member = h->powered && !h->corosync_stopped && has_quorum(w, h, r->n);
                if (f->is_member && !is_member)
                        f->unclean = h != orderly;
                if (is_member)
                        f->unclean = false;
                f->is_member = is_member;
                events_add(w->events, (uint64_t) h->offset % (20 * MSEC), on_ring, w, r);
        }
}

static void start_executor(World *w, Host *h) {
        h->incarnation++;
        memset(h->clocks, 0, sizeof(h->clocks));
}

/* A host that counts the voting-only node has a majority with it, of which a peer that ignores that node knows nothing. */
static void isolate_with_voter(World *w, Host *h) {
        const Host *relying = w->voter && !w->is_settling ? find_relying_host(w, h) : NULL;

        if (!relying || !relying->ignores_voter || h->ignores_voter || h == w->voter)
                return;
        trace_add(w, NULL, h, "is partitioned with the voting-only node");
        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                other->partition = other == h || other == w->voter;
}

void host_boot(World *w, Host *h) {
        if (!h->configured)
                return;
        trace_add(w, NULL, h, "boots");
        h->powered = true;
        h->ready = h->had_quorum = h->corosync_stopped = false;
        h->boot++;
        h->lifted_epoch = 0;
        h->offset = (int64_t) random_between(w->events, 1000 * SEC, 2000 * SEC);
        h->history = (FenceHistory){};
        memset(h->intents, 0, w->n_domains * sizeof(*h->intents));
        start_executor(w, h);
        h->doubt_usec = 0;
        peers_start(w, h);
        if (h->boot == 1 && h->doubt_usec != 0)
                report_violation(w, NULL, events_now(w->events),
                        "saved guests are held, although no peer has ever reported");
        resume_restarts(w, h);
        isolate_with_voter(w, h);
        change_ring(w, NULL);
}

static void on_boot(void *userdata, void *data) {
        const HostBoot *m = data;

        if (events_now(((World *) userdata)->events) < m->host->off_until)
                add(userdata, SEC, on_boot, m->host);
        else if (!m->host->powered && m->host->boot == m->boot)
                host_boot(userdata, m->host);
}

static void cut_power(World *w, Host *h, const Host *orderly) {
        if (!h->powered)
                return;
        trace_add(w, NULL, h, "loses power");
        h->powered = h->ready = false;
        drop_instances(w, h);
        add(w, random_between(w->events, 1 * SEC, 5 * SEC), on_boot, h);
        change_ring(w, orderly);
}

/* corosync and Pacemaker restart; the guests are unaffected. */
static void on_return(void *userdata, void *data) {
        const HostBoot *m = data;

        if (m->host->boot != m->boot || !m->host->corosync_stopped || !m->host->configured)
                return;
        trace_add(userdata, NULL, m->host, "rejoins the cluster");
        m->host->corosync_stopped = false;
        change_ring(userdata, NULL);
}

void leave_cluster(World *w, Host *h, const char *why) {
        if (!h->powered || h->corosync_stopped)
                return;
        trace_add(w, NULL, h, why);
        h->corosync_stopped = true;
        add(w,
                random_between(w->events, SEC,
                        random_percent(w->events, w->administered ? 2 : 20) ? 60 * SEC : 5 * SEC),
                on_return, h);
        change_ring(w, h);
}

/* The result may arrive after the host has rejoined. The host then learns that it was fenced, and leaves the
 * cluster. */
static void on_fenced(void *userdata, void *data) {
        const HostBoot *m = data;
        World *w = userdata;
        Fence *f = &w->fences[m->host->number];

        trace_add(w, NULL, m->host, "is reported fenced");
        f->status.pending = f->unclean = false;
        f->status.n++;
        f->status.last_sec = (int64_t) (events_now(w->events) / SEC);
        if (f->is_member)
                leave_cluster(w, m->host, "leaves the cluster, since it was fenced");
}

static void on_cut(void *userdata, void *data) {
        const HostBoot *m = data;
        World *w = userdata;

        if (m->host->has_power_agent)
                cut_power(w, m->host, NULL);
        add(w,
                random_percent(w->events, w->administered ? 95 : 70)
                        ? random_between(w->events, 0, 300 * MSEC)
                        : random_between(w->events, 0, 60 * SEC),
                on_fenced, m->host);
}

void fence_hosts(World *w) {
        const Host *fencer = &w->hosts[random_below(w->events, w->n_hosts)];
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];
        Fence *f = &w->fences[h->number];

        if (!w->has_pacemaker || !w->fences[fencer->number].is_member || f->is_member || !f->unclean ||
                f->status.pending || is_in_ring(fencer, h))
                return;
        trace_add(w, NULL, h, "is being fenced");
        f->status.pending = true;
        add(w, random_between(w->events, 0, 2 * SEC), on_cut, h);
}

/* Each quorate host polls about once a second. */
void poll_pacemaker(World *w) {
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];

        if (!h->powered || !w->fences[h->number].is_member || !history_needs_poll(&h->history))
                return;
        for (unsigned i = 0; i < w->n_hosts; i++) {
                const Fence *f = &w->fences[i];
                FenceStatus status = f->status;

                status.node = i + 1;
                status.rejection[0] = w->hosts[i].has_power_agent ? 0 : '!';
                status.off = !f->is_member && !f->unclean;
                status.ago_usec = events_now(w->events) - (uint64_t) status.last_sec * SEC;
                if (history_record_fence(&h->history, &status, local_clock(w, h)))
                        trace_add(w, NULL, h, "learns that another host is off");
        }
        peers_update(w, h);
}

static void on_maintenance(void *userdata, void *data) {
        const HostBoot *m = data;
        Host *h = m->host;

        if (!h->powered || h->boot != m->boot || h->states.own.evidence != EVIDENCE_MAINTENANCE)
                return;
        leave_cluster(userdata, h, "stops corosync for maintenance");
        host_states_begin_epoch(&h->states, h->boot);
        h->history = (FenceHistory){};
        peers_update(userdata, h);
}

/* The guests that its gate holds are shut down, and then corosync is stopped. */
static void maintain(World *w, Host *h) {
        if (!h->powered || h->states.own.gate != GATE_HOOK || h->corosync_stopped ||
                h->declaration.stored_digest == 0)
                return;
        trace_add(w, NULL, h, "enters maintenance");
        stop_held_domains(w, h);
        h->ready = false;
        h->doubt_usec = events_now(w->events);
        host_states_enter_maintenance(&h->states);
        peers_update(w, h);
        for (unsigned i = 0; i < w->n_hosts; i++)
                peers_send_report(w, h, &w->hosts[i], random_percent(w->events, 80));
        if (w->administered)
                add(w, random_between(w->events, 0, SEC), on_maintenance, h);
        else
                on_maintenance(w, &(HostBoot){ h, h->boot });
}

static void split(World *w) {
        uint64_t only = random_below(w->events, 2 * w->n_hosts); /* half of the time, one host is isolated */

        for (unsigned i = 0; i < w->n_hosts; i++) {
                w->hosts[i].partition = only < w->n_hosts ? i == only : random_percent(w->events, 30);
                if (w->hosts[i].partition)
                        trace_add(w, NULL, &w->hosts[i], "is partitioned");
        }
        change_ring(w, NULL);
}

void heal(World *w) {
        for (unsigned i = 0; i < w->n_hosts; i++)
                w->hosts[i].partition = 0;
        trace_add(w, NULL, &w->hosts[0], "and all other hosts are reconnected");
        change_ring(w, NULL);
}

/* All hosts are shut down or lose power, and each takes its own time to boot. */
static void cut_all(World *w) {
        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++) {
                if (h->powered)
                        stop_held_domains(w, h);
                cut_power(w, h, NULL);
        }
}

void inject_host_fault(World *w) {
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];

        if (random_percent(w->events, 2)) {
                cut_all(w);
                return;
        }
        switch (random_below(w->events, w->administered ? 13 : 10)) {
        case 0:
                cut_power(w, h, NULL);
                break;
        case 1:
                cut_power(w, h, h);
                break;
        case 2:
                leave_cluster(w, h, "leaves the cluster, with its guests running");
                break;
        case 10:
                trace_add(w, NULL, h, "will return in another partition");
                stop_held_domains(w, h);
                cut_power(w, h, NULL);
                h->partition = 1;
                break;
        case 9:
                maintain(w, h);
                break;
        case 3:
                split(w);
                break;
        case 4:
        case 5:
        case 11:
        case 12:
                heal(w);
                break;
        default:
                if (h->powered) {
                        trace_add(w, NULL, h, "restarts its executor");
                        start_executor(w, h);
                }
        }
}
