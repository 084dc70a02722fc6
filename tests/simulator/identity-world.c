/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The guests, the hosts and the administrator. A node has at most one mistake at a time, and runs at most once. */

#include "identity.h"

#define REFLECTION_USEC (900 * MSEC)
#define AGEING_USEC     (300 * SEC)

bool server_reaches(const Server *a, const Server *b) {
        return a->powered && b->powered && a->partition == b->partition;
}

bool servers_are_connected(GuestCluster *c) {
        FOR_EACH_SERVER(s, c)
                if (!server_reaches(c->servers, s))
                        return false;
        return true;
}

Server *any_server(GuestCluster *c) {
        return &c->servers[random_below(c->events, c->n_servers)];
}

Member *any_member(GuestCluster *c) {
        return &c->members[random_below(c->events, c->n_members)];
}

static void announce_change(GuestCluster *c, const Server *server, const char *what, const char *subject) {
        c->changed_usec = cluster_now(c);
        cluster_trace(c, server, what, subject);
        FOR_EACH_SERVER(s, c)
                server_update_inventory(c, s);
}

/* The other group has a node of the same name. */
void cluster_configure(GuestCluster *c) {
        char text[512] = "[Group]\nSources=key:web\n";

        FOR_EACH_MEMBER(m, c)
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text),
                        "Members=%.15s\nNodes=%.15s=%s\n", m->paired->record.name, m->paired->record.name,
                        m->name);
        const GroupText groups[] = { { "web", "web.conf", text },
                { "db", "db.conf", "[Group]\nSources=key:db\nMembers=db0\nNodes=db0=node0\n" } };
        policy_unref(c->policy);
        if (policy_parse(groups, ELEMENTSOF(groups), POLICY_DEFAULT_DENY, NULL, &c->policy, &(ConfError){}) <
                0)
                abort();
        FOR_EACH_SERVER(s, c)
                if (s->powered)
                        server_load(c, s);
        announce_change(c, NULL, "the groups are loaded", "");
}

/* The guests */

struct ether_addr member_address(const Member *m) {
        struct ether_addr mac = m->vm->record.macs[0];

        if (m->mistake == MISTAKE_OLD_COPY && !m->keeps_address)
                mac.ether_addr_octet[4]++;
        return mac;
}

static void fall_silent(GuestCluster *c, Member *m) {
        m->runs = false;
        m->stopped_usec = cluster_now(c);
        m->last_address = member_address(m);
}

void vm_stop(GuestCluster *c, Vm *vm) {
        const Server *server = TAKE(vm->server, NULL);

        if (!server)
                return;
        vm->stopped_usec = cluster_now(c);
        if (random_percent(c->events, 30))
                vm->frame_usec = cluster_now(c) + random_below(c->events, REFLECTION_USEC);
        FOR_EACH_MEMBER(m, c)
                if (m->runs && m->vm == vm)
                        fall_silent(c, m);
        announce_change(c, server, "stops:", vm->record.name);
}

static void stop_member(GuestCluster *c, Member *m) {
        if (m->mistake != MISTAKE_OLD_COPY)
                vm_stop(c, m->vm);
        else if (m->runs) {
                fall_silent(c, m);
                if (m->keeps_address)
                        m->vm->frame_usec = cluster_now(c);
                announce_change(c, NULL, "stops outside:", m->name);
        }
}

/* One that runs migrates. */
static void start_member(GuestCluster *c, Member *m) {
        Server *s = any_server(c);

        if (m->mistake == MISTAKE_OLD_COPY) {
                m->runs = true;
                announce_change(c, NULL, "runs outside:", m->name);
        } else if (s->powered && s != m->vm->server && (!m->runs || server_reaches(m->vm->server, s))) {
                m->runs = true;
                m->vm->server = s;
                m->vm->frame_usec = 0;
                announce_change(c, s, "runs:", m->vm->record.name);
                note_start(c, m);
        }
}

void change_guest(GuestCluster *c) {
        Member *m = any_member(c);

        if (random_percent(c->events, 25))
                stop_member(c, m);
        else
                start_member(c, m);
}

uint64_t bridge_find_frame(GuestCluster *c, const Vm *vm) {
        uint64_t now = cluster_now(c);

        if (c->n_servers > 1 || c->lan == LAN_PROXY || c->lan == LAN_ROUTED)
                return 0;
        FOR_EACH_MEMBER(m, c)
                if (m->vm == vm && m->mistake == MISTAKE_OLD_COPY && m->runs && m->keeps_address)
                        return now;
        return vm->frame_usec <= now && vm->frame_usec + AGEING_USEC > now &&
                               vm->frame_usec > c->servers->booted_usec
                       ? vm->frame_usec
                       : 0;
}

/* The hosts */

static void cut_power(GuestCluster *c, Server *s) {
        s->powered = false;
        sightings_done(&s->sightings);
        FOR_EACH_MEMBER(m, c)
                if (m->vm->server == s)
                        vm_stop(c, m->vm);
        announce_change(c, s, "loses power", "");
}

static void boot(GuestCluster *c, Server *s) {
        s->powered = true;
        s->booted_usec = cluster_now(c);
        memset(s->known_server, 0, sizeof(s->known_server));
        memset(s->known_stop_usec, 0, sizeof(s->known_stop_usec));
        server_load(c, s);
        announce_change(c, s, "boots", "");
}

static void on_repair(void *userdata, void *data) {
        GuestCluster *c = userdata;

        FOR_EACH_SERVER(s, c) {
                if (!s->powered)
                        boot(c, s);
                if (TAKE(s->partition, 0))
                        announce_change(c, s, "is connected again", "");
        }
}

void change_host(GuestCluster *c) {
        Server *s = any_server(c);

        if (!s->powered || random_percent(c->events, 50))
                return;
        if (c->n_servers > 1 && random_percent(c->events, 50)) {
                s->partition = s->number + 1;
                announce_change(c, s, "is cut off", "");
        } else
                cut_power(c, s);
        events_add(c->events, random_between(c->events, SEC, 30 * SEC), on_repair, c, NULL);
}

/* The administrator */

static void make_mistake(Member *m, Mistake mistake) {
        m->mistake = mistake;
        m->lingering |= mistake;
}

static void exchange_pairs(GuestCluster *c, Member *a, Member *b) {
        a->paired = TAKE(b->paired, a->paired);
        cluster_trace(c, NULL, "exchanges its pair:", a->name);
        cluster_trace(c, NULL, "with:", b->name);
        cluster_configure(c);
}

static void switch_domain(GuestCluster *c, Member *m) {
        stop_member(c, m);
        m->vm = TAKE(m->spare, m->vm);
        announce_change(c, NULL, "takes over its node:", m->vm->record.name);
}

static void mistake_node(GuestCluster *c, Member *m) {
        Member *other = any_member(c);

        if (other != m && !other->mistake && random_percent(c->events, 50)) {
                make_mistake(m, MISTAKE_EXCHANGE);
                make_mistake(other, MISTAKE_EXCHANGE);
                exchange_pairs(c, m, other);
                return;
        }
        if (random_percent(c->events, 50)) {
                switch_domain(c, m);
                make_mistake(m, MISTAKE_CLONE);
        } else {
                stop_member(c, m);
                make_mistake(m, MISTAKE_OLD_COPY);
                m->keeps_address = random_percent(c->events, 70);
        }
        start_member(c, m);
}

static void cure(GuestCluster *c, Member *m) {
        if (m->mistake == MISTAKE_EXCHANGE) {
                Member *other = c->members;

                while (other->vm != m->paired)
                        other++;
                exchange_pairs(c, m, other);
                note_cure(c, other, true);
                note_cure(c, m, true);
        } else if (m->mistake == MISTAKE_CLONE && random_percent(c->events, 50)) {
                m->paired = m->vm;
                cluster_trace(c, NULL, "gets the pair:", m->vm->record.name);
                cluster_configure(c);
                note_cure(c, m, true);
        } else {
                if (m->mistake == MISTAKE_CLONE)
                        switch_domain(c, m);
                else
                        stop_member(c, m);
                announce_change(c, NULL, "is back in its domain:", m->name);
                note_cure(c, m, false);
        }
}

void err_or_cure(GuestCluster *c) {
        Member *m = any_member(c);

        if (m->mistake)
                cure(c, m);
        else if (!c->is_careful && random_percent(c->events, 40))
                mistake_node(c, m);
}
