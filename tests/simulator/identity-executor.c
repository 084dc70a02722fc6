/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Imitates the agent's report, request/node-check.c and request/witnesses.c. The world moves between the steps of a monitor. */

#include "identity.h"
#include "request/sightings-store.h"

static PolicyDomain domain_of(const Vm *vm) {
        return (PolicyDomain){ vm->record.name, vm->record.uuid, "" };
}

static void save(Server *s) {
        if (TAKE(s->sightings.has_changed, false))
                free(TAKE(s->stored, sightings_format(&s->sightings)));
}

void server_load(GuestCluster *c, Server *s) {
        if (s->booted_usec == cluster_now(c) && s->stored && sightings_parse(s->stored, &s->sightings) > 0)
                c->violation = "the stored sightings cannot be read";
        s->watched_usec = cluster_now(c);
        sightings_review_policy(&s->sightings, c->policy);
        save(s);
}

void server_update_inventory(GuestCluster *c, Server *s) {
        unsigned n_reached = 0;

        FOR_EACH_SERVER(peer, c)
                n_reached += server_reaches(s, peer);
        if (n_reached > TAKE(s->n_reached, n_reached))
                s->watched_usec = cluster_now(c);
        FOR_EACH_VM(vm, c) {
                const Server **known = &s->known_server[vm->number];

                if (vm->server && server_reaches(s, vm->server))
                        *known = vm->server;
                else if (*known && server_reaches(s, *known)) {
                        *known = NULL;
                        s->known_stop_usec[vm->number] = cluster_now(c);
                }
        }
}

static void add(GuestCluster *c, Server *s, const Requester *requester, const Sighting *sighting) {
        if (sightings_add(&s->sightings, c->policy, requester, sighting) > 0)
                cluster_trace(c, s, "objects to", c->vms[strtoul(sighting->uuid, NULL, 16)].record.name);
        save(s);
}

/* A single host has the time from the domain's log, in whole seconds. */
static DomainStop find_stop(GuestCluster *c, const Server *s, const Vm *vm) {
        uint64_t usec = c->n_servers == 1 ? vm->stopped_usec / SEC * SEC : s->known_stop_usec[vm->number];

        if (vm->server && server_reaches(s, vm->server))
                return (DomainStop){ .ran_usec = UINT64_MAX };
        if (c->n_servers == 1)
                return (DomainStop){ true, usec, usec };
        if (!servers_are_connected(c))
                return (DomainStop){ true, 0, usec };
        return (DomainStop){ true, usec > s->watched_usec ? usec : s->watched_usec, usec };
}

static DomainStop look_up(GuestCluster *c, Server *s, const Vm *vm) {
        const PolicyDomain domain = domain_of(vm);
        const DomainStop stop = find_stop(c, s, vm);
        const Sighting seen = sighting_of_life(&domain, "", &stop, bridge_find_frame(c, vm));

        sightings_review_stop(&s->sightings, &domain, &stop);
        if (seen.kind != SIGHTING_NONE)
                add(c, s, NULL, &seen);
        save(s);
        return stop;
}

/* The monitor */

typedef void (*MonitorStep)(GuestCluster *c, Monitor *monitor);

static void end_monitor(Monitor *monitor) {
        sightings_done(&monitor->found);
        monitor->server = NULL;
}

static void on_step(void *userdata, void *data) {
        GuestCluster *c = userdata;
        Monitor *monitor = &c->monitor;

        if (monitor->server->powered && monitor->server->booted_usec < monitor->usec)
                (*(MonitorStep *) data)(c, monitor);
        else
                end_monitor(monitor);
}

static void continue_with(GuestCluster *c, MonitorStep step) {
        MonitorStep *data = xzalloc(sizeof(*data));
        uint64_t max_usec = random_percent(c->events, 15) ? 4 * SEC : 20 * MSEC;

        *data = step;
        events_add(c->events, random_between(c->events, 1, max_usec), on_step, c, data);
}

static Testimony testimony_of(const GuestCluster *c, const Monitor *monitor) {
        return (Testimony){ c->policy, &monitor->requester, c->by_names, &monitor->report, monitor->usec,
                monitor->domains, monitor->stops, c->n_vms };
}

static void add_report(GuestCluster *c, Server *s, const Monitor *monitor) {
        sightings_review_report(&s->sightings, c->policy, &monitor->requester, &monitor->found);
        for (size_t i = 0; i < monitor->found.n; i++)
                add(c, s, &monitor->requester, &monitor->found.list[i]);
}

static void conclude(GuestCluster *c, Monitor *monitor) {
        const Testimony testimony = testimony_of(c, monitor);

        for (size_t i = 0; i < monitor->found.n; i++)
                monitor->found.list[i].usec = cluster_now(c);
        FOR_EACH_SERVER(peer, c)
                if (peer != monitor->server && server_reaches(monitor->server, peer))
                        add_report(c, peer, monitor);
        monitor->fails = sightings_fail_monitor(&monitor->server->sightings, &testimony, cluster_now(c));
        cluster_trace(c, monitor->server, "the monitor", monitor->fails ? "fails" : "passes");
        check_monitor(c);
        end_monitor(monitor);
}

static void judge(GuestCluster *c, Monitor *monitor) {
        const Testimony testimony = testimony_of(c, monitor);

        if (testimony_judge(&testimony, &monitor->server->sightings, &monitor->found) < 0)
                abort();
        add_report(c, monitor->server, monitor);
        continue_with(c, conclude);
}

static void look_up_stopped(GuestCluster *c, Monitor *monitor) {
        const Testimony testimony = testimony_of(c, monitor);

        cluster_trace(c, monitor->server, "the monitor", "looks up");
        FOR_EACH_VM(vm, c) {
                WorkerRecord *d = &monitor->domains[vm->number];

                if (d->state != WORKER_STATE_RUNNING &&
                        testimony_needs_stop(&testimony, &monitor->server->sightings, d)) {
                        monitor->stops[vm->number] = look_up(c, monitor->server, vm);
                        d->macs[0] = vm->record.macs[0];
                }
        }
        continue_with(c, judge);
}

/* It has the addresses of the domains that run on the hosts that answer. */
static void list(GuestCluster *c, Monitor *monitor) {
        Server *s = monitor->server;

        cluster_trace(c, s, "the monitor", "lists");
        FOR_EACH_VM(vm, c) {
                WorkerRecord *d = &monitor->domains[vm->number];

                *d = vm->record;
                d->state = vm->server && server_reaches(s, vm->server) ? WORKER_STATE_RUNNING
                                                                       : WORKER_STATE_SHUTOFF;
                if (d->state != WORKER_STATE_RUNNING)
                        d->macs[0] = (struct ether_addr){};
                monitor->stops[vm->number] = (DomainStop){};
        }
        sightings_review_list(&s->sightings, c->policy, monitor->domains, c->n_vms, servers_are_connected(c),
                cluster_now(c));
        save(s);
        continue_with(c, look_up_stopped);
}

static void report(Monitor *monitor, NodeSign sign, struct ether_addr mac, const Member *m) {
        ReportedNode *node = &monitor->report.nodes[monitor->report.n++];

        *node = (ReportedNode){ sign, mac, sign == NODE_SIGN_SELF ? 0 : AGE_SEC };
        COPY_STRING(node->name, m->name);
}

static void report_member(GuestCluster *c, Monitor *monitor, const Member *m) {
        struct ether_addr mac = m->runs ? member_address(m) : m->last_address;

        if (c->lan == LAN_ROUTED)
                mac = (struct ether_addr){};
        if (c->lan == LAN_PROXY && m->number == 0)
                mac = c->router->record.macs[0];
        if (m->runs || (m->stopped_usec + AGE_SEC * SEC > cluster_now(c) && random_percent(c->events, 70)))
                report(monitor, NODE_SIGN_MEMBER, mac, m);
}

/* The guest of the other group makes up its report. */
static void ask_nodes(GuestCluster *c, Monitor *monitor) {
        cluster_trace(c, NULL, "the monitor", "asks the nodes");
        FOR_EACH_MEMBER(m, c)
                if (!monitor->asker)
                        report(monitor, NODE_SIGN_MEMBER,
                                c->vms[random_below(c->events, c->n_vms)].record.macs[0], m);
                else if (!c->has_reports)
                        break;
                else if (m == monitor->asker) {
                        if (m->runs)
                                report(monitor, NODE_SIGN_SELF, member_address(m), m);
                } else
                        report_member(c, monitor, m);
        continue_with(c, list);
}

void send_monitor(GuestCluster *c) {
        const Member *asker = random_percent(c->events, 90) ? any_member(c) : NULL;
        Monitor *monitor = &c->monitor;
        Server *s = any_server(c);

        if (monitor->server || !s->powered || (asker && !asker->runs))
                return;
        *monitor = (Monitor){ s, asker, .usec = cluster_now(c) };
        COPY_STRING(monitor->requester.key, asker ? "web" : "db");
        if (asker && asker->vm->server && c->has_channels) {
                monitor->server = asker->vm->server;
                requester_set_domain(
                        &monitor->requester, asker->vm->record.name, asker->vm->record.uuid, "");
        }
        cluster_trace(c, monitor->server, "a monitor from", asker ? asker->name : "another group");
        continue_with(c, ask_nodes);
}

/* The fence */

static bool peer_objects(GuestCluster *c, const Server *s, const Member *m) {
        const SightingTarget claim = { domain_of(m->paired), m->name };

        FOR_EACH_SERVER(peer, c)
                if (c->by_names && peer != s && server_reaches(s, peer) &&
                        sightings_object(&peer->sightings, &claim, cluster_now(c)))
                        return true;
        return false;
}

void send_fence(GuestCluster *c) {
        const Member *m = any_member(c);
        Server *s = any_server(c);

        if (!s->powered)
                return;
        const SightingTarget target = { domain_of(m->paired), m->name, look_up(c, s, m->paired),
                .policy = c->policy, c->by_names ? &(Requester){ .key = "web" } : NULL };
        bool is_refused = sightings_object(&s->sightings, &target, cluster_now(c)) || peer_objects(c, s, m);
        cluster_trace(c, s, is_refused ? "refuses to fence" : "fences", m->name);
        check_node_fence(c, s, m, is_refused);
        if (!is_refused && m->paired->server && server_reaches(s, m->paired->server))
                vm_stop(c, m->paired);
}
