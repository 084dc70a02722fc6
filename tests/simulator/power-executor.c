/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The transport of a site with power devices, and the executor's calls of power-rules.c and host-states.c. */

#include "power.h"

#include <string.h>

#define READ_INTERVAL_USEC (5 * SEC)
#define IDLE_USEC          (10 * SEC)

typedef struct Call {
        Machine *machine, *peer;
        uint64_t incarnation;
        ExecutorHandler handler;
        size_t size;
        uint64_t data[];
} Call;

typedef struct Header {
        uint64_t session, number;
} Header;

typedef struct Ping {
        Header header;
        bool is_pong;
        uint64_t sent_usec, answered_usec, boot;
        PowerView view;
} Ping;

typedef struct Report {
        Header header;
        HostReport report;
} Report;

static void update(Site *site, Machine *m);

static void on_call(void *userdata, void *data) {
        const Call *c = data;
        Site *site = userdata;
        Machine *m = c->machine;

        if (m->state != MACHINE_UP || m->incarnation != c->incarnation)
                return;
        if (site_now(site) < m->stalled_until_usec) {
                executor_call(site, m, c->peer, m->stalled_until_usec - site_now(site), c->handler, c->data,
                        c->size);
                return;
        }
        c->handler(site, m, c->peer, c->data);
        update(site, m);
}

void executor_call(Site *site, Machine *m, Machine *peer, uint64_t delay, ExecutorHandler handler,
        const void *data, size_t size) {
        Call *c = malloc(sizeof(*c) + size);

        if (!c)
                abort();
        *c = (Call){ m, peer, m->incarnation, handler, size };
        if (size > 0)
                memcpy(c->data, data, size);
        events_add(site->events, delay, on_call, site, c);
}

/* --- messages: in order, and lost only with their session --- */

static void on_link(Site *site, Machine *m, Machine *peer, const void *data);

static uint64_t latency(Site *site, const Machine *from, const Machine *to) {
        if (site_now(site) < from->thrashes_until_usec || site_now(site) < to->thrashes_until_usec)
                return random_between(site->events, SEC, 4 * SEC);
        if (random_percent(site->events, 97))
                return random_between(site->events, 100, 2 * MSEC);
        return random_between(site->events, 0, random_percent(site->events, 10) ? 5 * SEC : 500 * MSEC);
}

static bool is_in_session(const Machine *m, const Machine *peer) {
        return state_of(m, peer)->connected && relation(m, peer)->own_session == relation(m, peer)->session;
}

static void send_message(
        Site *site, Machine *m, Machine *to, ExecutorHandler handler, Header *message, size_t size) {
        Relation *r = relation(m, to);
        uint64_t arrival_usec = site_now(site) + latency(site, m, to);

        if (!is_in_session(m, to))
                return;
        *message = (Header){ r->session, ++site->number };
        if (r->last_arrival_usec < arrival_usec)
                r->last_arrival_usec = arrival_usec;
        executor_call(site, to, m, r->last_arrival_usec - site_now(site), handler, message, size);
}

/* A message from a session that has ended arrives until the receiver notices that. */
static bool accept_message(Site *site, Machine *m, Machine *from, const Header *header) {
        Relation *r = relation(m, from);

        if (header->session == r->session && !is_in_session(m, from))
                on_link(site, m, from, NULL);
        if (!state_of(m, from)->connected || header->session != r->own_session ||
                header->number <= r->last_message)
                return false;
        r->last_message = header->number;
        return true;
}

static void send_report(Site *site, Machine *m, Machine *to);

static void on_report(Site *site, Machine *m, Machine *from, const void *data) {
        const Report *r = data;

        if (!accept_message(site, m, from, &r->header))
                return;
        host_states_receive(&m->states, state_of(m, from), &r->report, machine_clock(site, m));
        if (r->report.wants_reply)
                send_report(site, m, from);
}

static void send_report(Site *site, Machine *m, Machine *to) {
        Report r;

        host_states_report(&m->states, state_of(m, to), 0, &r.report);
        r.report.wants_reply = !state_of(m, to)->synced;
        send_message(site, m, to, on_report, &r.header, sizeof(r));
}

static void finish_check(Site *site, Machine *m, Machine *peer, size_t device) {
        Access *a = &relation(m, peer)->access[device];

        power_verify(state_of(m, peer), device, &a->check);
        if (a->check.power == DEVICE_OFF && !TAKE(a->said_off, true)) {
                site_trace(site, m, "reads \"off\" for a host that is up", peer);
                site->counts->seen[SEEN_DISABLED]++;
        }
        a->said_on = a->check.probe == PROBE_ANSWERED && (a->said_on || a->check.power == DEVICE_ON);
        a->is_busy = a->awaits_pong = false;
        a->next_check_usec = site_now(site) + (a->said_on && a->check.power == DEVICE_ON ? 3600 : 60) * SEC;
}

static void on_ping(Site *site, Machine *m, Machine *from, const void *data) {
        Ping ping = *(const Ping *) data;
        HostState *h = state_of(m, from);
        uint64_t now_usec = machine_clock(site, m);

        if (!accept_message(site, m, from, &ping.header))
                return;
        power_receive_view(&m->states, h, &ping.view, ping.is_pong ? ping.sent_usec : 0);
        if (!ping.is_pong) {
                ping.is_pong = true;
                ping.answered_usec = now_usec;
                ping.boot = m->boot;
                power_make_view(&m->states, now_usec, &ping.view);
                send_message(site, m, from, on_ping, &ping.header, sizeof(ping));
                return;
        }
        power_compare_clocks(h, ping.boot, ping.sent_usec, ping.answered_usec, ping.answered_usec, now_usec);
        for (size_t i = 0; i < from->n_devices; i++) {
                const Access *a = &relation(m, from)->access[i];

                if (a->awaits_pong && ping.sent_usec >= a->check.ended_usec)
                        finish_check(site, m, from, i);
        }
}

static void send_ping(Site *site, Machine *m, Machine *to) {
        Ping ping = { .sent_usec = machine_clock(site, m) };

        power_make_view(&m->states, ping.sent_usec, &ping.view);
        send_message(site, m, to, on_ping, &ping.header, sizeof(ping));
}

/* --- readings --- */

static void record(Site *site, Machine *m, Machine *peer, size_t device, const PowerReading *reading) {
        Relation *r = relation(m, peer);

        power_record(state_of(m, peer), device, reading);
        if (reading->probe == PROBE_ANSWERED)
                r->heard_usec = site_now(site);
        if (reading->power == DEVICE_OFF && device == BMC && access_is_proven(&r->access[device]) &&
                peer->state == MACHINE_OFF && TAKE(r->found_off_boot, peer->boot) != peer->boot) {
                site_trace(site, m, "finds a host off", peer);
                site->counts->seen[SEEN_FOUND_OFF]++;
        }
        if (reading->power == DEVICE_ON && device == BMC)
                r->found_off_boot = 0;
}

static void on_reading(Site *site, Machine *m, Machine *peer, const void *data) {
        const DeviceJob *job = data;
        Relation *r = relation(m, peer);
        Access *a = &r->access[job->device];

        a->check = job->reading;
        a->check.ended_usec = machine_clock(site, m);
        a->is_busy = a->awaits_pong = state_of(m, peer)->connected && job->session == r->own_session;
        if (a->awaits_pong) {
                send_ping(site, m, peer);
                return;
        }
        a->next_reading_usec = site_now(site) + READ_INTERVAL_USEC;
        record(site, m, peer, job->device, &a->check);
}

static DeviceJob make_job(Site *site, Machine *m, Machine *peer, size_t device, ExecutorHandler reply) {
        const HostState *h = state_of(m, peer);

        return (DeviceJob){ .owner = m,
                .target = peer,
                .boot = m->boot,
                .incarnation = m->incarnation,
                .session = h->connected ? relation(m, peer)->own_session : 0,
                .reply = reply,
                .device = device,
                .reading.ticket = power_begin_reading(h, machine_clock(site, m)) };
}

static void read_devices(Site *site, Machine *m, Machine *peer, bool is_lost) {
        bool is_connected = state_of(m, peer)->connected;

        for (size_t i = 0; i < peer->n_devices; i++) {
                Access *a = &relation(m, peer)->access[i];

                if (a->is_busy || !(is_lost || is_connected) ||
                        site_now(site) < (is_lost ? a->next_reading_usec : a->next_check_usec))
                        continue;
                const DeviceJob job = make_job(site, m, peer, i, on_reading);
                a->is_busy = true;
                job_read(site, &job);
        }
}

/* --- connections --- */

static void disconnect(Site *site, Machine *m, Machine *peer) {
        site_trace(site, m, "notices the loss of a host", peer);
        host_states_disconnect(state_of(m, peer));
        relation(m, peer)->heard_usec = site_now(site);
        for (size_t i = 0; i < peer->n_devices; i++) {
                Access *a = &relation(m, peer)->access[i];

                if (!TAKE(a->awaits_pong, false))
                        continue;
                a->is_busy = false;
                record(site, m, peer, i, &a->check);
        }
}

static void on_link(Site *site, Machine *m, Machine *peer, const void *data) {
        Relation *r = relation(m, peer);
        HostState *h = state_of(m, peer);

        if (h->connected && r->own_session != r->session)
                disconnect(site, m, peer);
        if (site->has_corosync)
                host_states_set_membership(h, r->is_linked ? MEMBERSHIP_PRESENT : MEMBERSHIP_ABSENT);
        if (!r->is_linked)
                r->hears_since_usec = 0;
        if (!r->is_linked || h->connected)
                return;
        site_trace(site, m, "connects", peer);
        host_states_connect(h);
        r->own_session = r->session;
        r->hears_since_usec = site_now(site);
        r->found_off_boot = 0;
        for (size_t i = 0; i < peer->n_devices; i++)
                r->access[i].next_check_usec = 0;
        send_report(site, m, peer);
        send_ping(site, m, peer);
}

void executor_notice_link(Site *site, Machine *m, Machine *peer) {
        executor_call(site, m, peer,
                random_between(site->events, 0, relation(m, peer)->is_linked ? 2 * SEC : 7 * SEC), on_link,
                NULL, 0);
}

/* --- power-offs and replies --- */

static void on_off_reply(Site *site, Machine *m, Machine *peer, const void *data) {
        const DeviceJob *job = data;
        Relation *r = relation(m, peer);
        PowerReading reading = job->reading;

        if (r->order != job->number)
                return;
        reading.ended_usec = machine_clock(site, m);
        record(site, m, peer, job->device, &reading);
        r->order_is_done = job->result == POWER_OFF_DONE;
        if (!r->order_is_done)
                r->order = 0;
        if (job->result != POWER_OFF_NOT_BEGUN && job->result != POWER_OFF_STILL_ON)
                return;
        site_trace(site, m, "revokes its order", peer);
        site->counts->seen[SEEN_REVOKED]++;
        power_revoke_off(state_of(m, peer));
}

static void order_off(Site *site, Machine *m, Machine *peer, const PowerOrder *order) {
        DeviceJob job = make_job(site, m, peer, order->device, on_off_reply);
        Relation *r = relation(m, peer);

        site_trace(site, m,
                order->device == BMC ? "orders a power-off by the BMC" : "orders a power-off by the PDU",
                peer);
        site->counts->seen[SEEN_ORDERS]++;
        check_order(site, m, peer, order->device);
        power_begin_off(state_of(m, peer), machine_clock(site, m));
        m->spent_until_usec = site_now(site) + POWER_OFF_INTERVAL_USEC + IDLE_USEC;
        job.order = *order;
        job.ordered_usec = site_now(site);
        job.number = r->order = ++site->number;
        r->order_signs = job.reading.ticket.signs_of_life;
        r->order_is_done = false;
        job_off(site, &job);
}

/* An absence proof gets a current report from each connected host. Returns false if one does not answer. */
static bool collect_reports(Site *site, Machine *m) {
        FOR_EACH_MACHINE(peer, site) {
                HostReport report;

                if (peer == m || !state_of(m, peer)->connected)
                        continue;
                if (!is_in_session(m, peer) || !is_in_session(peer, m) ||
                        site_now(site) < peer->stalled_until_usec ||
                        site_now(site) <= relation(peer, m)->last_arrival_usec)
                        return false;
                host_states_report(&peer->states, state_of(peer, m), 0, &report);
                host_states_receive(&m->states, state_of(m, peer), &report, machine_clock(site, m));
        }
        return true;
}

static void answer_request(Site *site, Machine *m, Machine *peer) {
        if (!collect_reports(site, m) ||
                !host_states_is_down(&m->states, state_of(m, peer), machine_clock(site, m)))
                return;
        site_trace(site, m, "replies \"off\" for a domain", peer);
        site->counts->seen[SEEN_OFF_REPLIES]++;
        check_off_reply(site, m, peer);
        relation(m, peer)->asked_until_usec = 0;
}

/* Returns the time until the next call is due. */
static uint64_t update_peer(Site *site, Machine *m, Machine *peer, uint64_t now_usec) {
        const PowerConditions conditions = { .is_requested = is_asked(site, m, peer),
                .transport_is_up = !m->transport_is_stopped,
                .pacemaker_fences = site->has_pacemaker,
                .own_turn_usec = m->turn_usec,
                .peer_turn_usec = peer->turn_usec };
        HostState *h = state_of(m, peer);
        Relation *r = relation(m, peer);
        bool had_claim = h->power.claim_usec != 0;
        PowerOrder order;

        PowerVerdict verdict = power_decide(&m->states, h, &conditions, now_usec, &order);
        if (TAKE(r->verdict, verdict) != verdict) {
                site->counts->verdicts[verdict]++;
                if (verdict != POWER_NOT_LOST)
                        site_trace(site, m, verdict_names[verdict], peer);
        }
        if (!had_claim && h->power.claim_usec != 0 && peer->state == MACHINE_UP &&
                state_of(peer, m)->power.claim_usec != 0)
                site->counts->seen[SEEN_BOTH_CLAIM]++;
        check_evidence(site, m, peer);
        if (verdict == POWER_GO)
                order_off(site, m, peer, &order);
        if (r->order != 0 && !r->order_is_done && r->order_signs != h->power.signs_of_life)
                r->order = 0;
        bool is_down = host_states_is_down(&m->states, h, now_usec);
        if (!TAKE(r->was_down, is_down) && is_down && h->record.evidence == EVIDENCE_POWERED_OFF) {
                site_trace(site, m, "counts a host as down", peer);
                site->counts->seen[SEEN_DOWN]++;
        }
        if (is_down) {
                if (TAKE(r->order_is_done, false))
                        r->order = 0; /* IPC_POWER_ON */
                if (conditions.is_requested)
                        answer_request(site, m, peer);
        }

        bool is_lost = power_peer_is_lost(&m->states, h, now_usec);
        read_devices(site, m, peer, is_lost);
        return power_needs_witnesses(h, now_usec) ? 400 * MSEC : is_lost ? 2 * SEC : IDLE_USEC;
}

static uint64_t fingerprint(const HostStates *s) {
        uint64_t hash = s->own.epoch;

        for (const HostState *h = s->peers; h < s->peers + s->n; h++)
                hash = (hash * 1021 + h->record.epoch) * 1021 + h->record.version * 8 + h->record.evidence;
        return hash;
}

static void on_timer(Site *site, Machine *m, Machine *peer, const void *data) {
        if (m->timer_usec == *(const uint64_t *) data)
                m->timer_usec = UINT64_MAX;
}

static void update(Site *site, Machine *m) {
        uint64_t now_usec = machine_clock(site, m), delay = IDLE_USEC;

        if (!m->states.gate_open && host_states_admission(&m->states, now_usec) != ADMISSION_NONE) {
                site_trace(site, m, "opens its gate", NULL);
                host_states_set_gate_open(&m->states, true);
                m->cut_by = NULL;
        }
        FOR_EACH_MACHINE(peer, site) {
                uint64_t next = peer == m ? IDLE_USEC : update_peer(site, m, peer, now_usec);

                delay = next < delay ? next : delay;
        }

        uint64_t current = fingerprint(&m->states);
        bool report_is_due = TAKE(m->fingerprint, current) != current,
             ping_is_due = site_now(site) >= m->pinged_usec + (delay < SEC ? SEC : IDLE_USEC);
        if (ping_is_due)
                m->pinged_usec = site_now(site);
        FOR_EACH_MACHINE(peer, site) {
                if (peer == m || !state_of(m, peer)->connected)
                        continue;
                if (report_is_due || (ping_is_due && !state_of(m, peer)->synced))
                        send_report(site, m, peer);
                if (ping_is_due)
                        send_ping(site, m, peer);
        }
        if (site_now(site) + delay < m->timer_usec) {
                m->timer_usec = site_now(site) + delay;
                executor_call(site, m, NULL, delay, on_timer, &m->timer_usec, sizeof(m->timer_usec));
        }
}

/* --- starts --- */

static void keep_stored(HostState *h) {
        PeerPower power = { .off_epoch = h->power.off_epoch,
                .off_usec = h->power.off_usec,
                .clocks = h->power.clocks,
                .clocks_boot = h->power.clocks_boot };

        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                power.devices[i].verified = h->power.devices[i].verified;
                power.devices[i].disabled = h->power.devices[i].disabled;
        }
        *h = (HostState){
                .record = h->record, .seen = h->seen, .awaits_report = h->awaits_report, .power = power
        };
}

static void forget_peer(Site *site, Machine *m, Machine *peer, bool has_booted) {
        HostState *h = state_of(m, peer);
        Relation *r = relation(m, peer);

        keep_stored(h);
        if (has_booted)
                power_after_boot(h, machine_clock(site, m));
        r->order = r->hears_since_usec = r->found_off_boot = 0;
        for (Access *a = r->access; a < r->access + POWER_DEVICES_MAX; a++)
                *a = (Access){ .said_on = a->said_on, .said_off = a->said_off };
        relation(peer, m)->session = ++r->session;
        executor_notice_link(site, m, peer);
        executor_notice_link(site, peer, m);
}

void executor_start(Site *site, Machine *m, bool has_booted) {
        /* pinged_usec is about when it last ran. */
        if (has_booted && m->spent_until_usec > m->pinged_usec)
                m->spent_until_usec = site_now(site) + POWER_OFF_INTERVAL_USEC + IDLE_USEC;
        m->incarnation++;
        m->timer_usec = UINT64_MAX;
        FOR_EACH_MACHINE(peer, site)
                if (peer != m)
                        forget_peer(site, m, peer, has_booted);
        if (has_booted)
                host_states_begin_epoch(&m->states, m->boot);
        machine_set_state(site, m, MACHINE_UP);
}
