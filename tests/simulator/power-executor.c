/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The transport of a site with power devices, and the executor's calls of the rules, as in peers/power/{loss,checks,control,views}.c. */

#include "power.h"

#include <string.h>

#define URGENT_USEC (120 * SEC)
#define IDLE_USEC   (10 * SEC)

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

typedef struct DeclarationMessage {
        Header header;
        uint64_t epoch, serial;
        char text[512];
} DeclarationMessage;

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
        if (r->report.wants_declaration)
                relation(m, from)->wants_declaration = true;
        if (r->report.wants_reply)
                send_report(site, m, from);
}

static void send_report(Site *site, Machine *m, Machine *to) {
        Report r;

        host_states_report(&m->states, state_of(m, to), 0, &r.report);
        r.report.wants_reply = !state_of(m, to)->synced;
        send_message(site, m, to, on_report, &r.header, sizeof(r));
}

static void on_declaration(Site *site, Machine *m, Machine *from, const void *data) {
        const DeclarationMessage *d = data;

        if (accept_message(site, m, from, &d->header))
                (void) peer_declaration_receive(
                        &relation(m, from)->copy, state_of(m, from), d->epoch, d->serial, d->text);
}

static void send_declaration(Site *site, Machine *m, Machine *to) {
        const char *text = m->declaration.declared_text;

        if (!text || !host_has_reported(state_of(m, to)) || !TAKE(relation(m, to)->wants_declaration, false))
                return;
        DeclarationMessage d = { .epoch = m->states.own.epoch, .serial = m->states.own.serial };
        assert(strlen(text) < sizeof(d.text));
        COPY_STRING(d.text, text);
        send_message(site, m, to, on_declaration, &d.header, sizeof(d));
}

static void finish_check(Site *site, Machine *m, Machine *peer, size_t device) {
        Access *a = &relation(m, peer)->access[device];

        power_verify(&m->states, state_of(m, peer), device, &a->check);
        if (a->check.power == DEVICE_OFF && !TAKE(a->said_off, true)) {
                site_trace(site, m, "reads \"off\" for a host that is up", peer);
                site->counts->seen[SEEN_DISABLED]++;
        }
        bool works = a->check.probe == PROBE_ANSWERED && a->check.power == DEVICE_ON;
        a->said_on = a->said_on || works;
        a->step = ACCESS_IDLE;
        a->next_check_usec =
                site_now(site) + (works                                                       ? 3600
                                         : a->check.failure == DEVICE_FAILURE_LOGIN_OR_SILENT ? 600
                                                                                              : 60) *
                                         SEC;
}

static void on_ping(Site *site, Machine *m, Machine *from, const void *data) {
        Ping ping = *(const Ping *) data;
        HostState *h = state_of(m, from);
        uint64_t now_usec = machine_clock(site, m);

        if (!accept_message(site, m, from, &ping.header))
                return;
        power_receive_view(&m->states, h, &ping.view, ping.is_pong ? ping.sent_usec : 0, now_usec);
        if (!ping.is_pong) {
                ping.is_pong = true;
                ping.answered_usec = now_usec;
                ping.boot = m->boot;
                power_make_view(&m->states, now_usec, &ping.view);
                send_message(site, m, from, on_ping, &ping.header, sizeof(ping));
                return;
        }
        power_compare_clocks(h, ping.boot, ping.sent_usec, ping.answered_usec, ping.answered_usec, now_usec);
        relation(m, from)->ponged_usec = site_now(site);
        for (size_t i = 0; i < from->n_devices; i++) {
                const Access *a = &relation(m, from)->access[i];

                if (a->step == ACCESS_AWAITS_PONG && ping.sent_usec >= a->check.ended_usec)
                        finish_check(site, m, from, i);
        }
}

static void send_ping(Site *site, Machine *m, Machine *to) {
        Ping ping = { .sent_usec = machine_clock(site, m) };

        power_make_view(&m->states, ping.sent_usec, &ping.view);
        send_message(site, m, to, on_ping, &ping.header, sizeof(ping));
}

/* --- jobs --- */

static void record(Site *site, const DeviceJob *job, const PowerReading *reading) {
        Machine *m = job->owner, *peer = job->target;
        Relation *r = relation(m, peer);
        Access *a = &r->access[job->device];

        power_record(&m->states, state_of(m, peer), job->device, reading);
        a->has_replied = true;
        a->read_usec = job->read_usec;
        if (reading->probe == PROBE_ANSWERED || reading->probe == PROBE_ECHOED) {
                r->heard_usec = site_now(site);
                r->has_ordered = false;
        }
        if (reading->power == DEVICE_OFF && job->device == BMC && access_is_proven(a) &&
                peer->state == MACHINE_OFF && TAKE(r->found_off_boot, peer->boot) != peer->boot) {
                site_trace(site, m, "finds a host off", peer);
                site->counts->seen[SEEN_FOUND_OFF]++;
        }
        if (reading->power == DEVICE_ON && job->device == BMC)
                r->found_off_boot = 0;
}

static void finish_off(Site *site, const DeviceJob *job, uint64_t now_usec) {
        Access *a = &relation(job->owner, job->target)->access[job->device];
        HostState *h = state_of(job->owner, job->target);
        bool was_sent = job->result == POWER_OFF_DONE || job->result == POWER_OFF_UNCONFIRMED;

        site_trace(site, job->owner,
                job->result == POWER_OFF_DONE ? "has its power-off confirmed"
                : was_sent                    ? "gets no confirmation"
                                              : "has sent no command",
                job->target);
        site->counts->seen[SEEN_NOT_SENT] += !was_sent;
        a->commanded_usec = was_sent ? site_now(site) : a->earlier_command_usec;
        power_finish_off(h, job->device, job->result, now_usec);
}

static void finish_on(Site *site, const DeviceJob *job) {
        HostState *h = state_of(job->owner, job->target);

        site_trace(site, job->owner,
                job->reading.power == DEVICE_ON ? "has its power-on confirmed" : "fails to power on",
                job->target);
        power_finish_on(h);
}

static void on_reply(Site *site, Machine *m, Machine *peer, const void *data) {
        const DeviceJob *job = data;
        Access *a = &relation(m, peer)->access[job->device];
        PowerReading reading = job->reading;

        if (a->job != job->number)
                return;
        a->job = 0;
        reading.ended_usec = machine_clock(site, m);
        switch (TAKE(a->step, ACCESS_IDLE)) {
        case ACCESS_CHECKING:
                a->step = ACCESS_AWAITS_PONG;
                a->check = reading;
                send_ping(site, m, peer);
                return;
        case ACCESS_POWERING_OFF:
                finish_off(site, job, reading.ended_usec);
                break;
        case ACCESS_POWERING_ON:
                finish_on(site, job);
                break;
        default:
                break;
        }
        record(site, job, &reading);
}

/* Cancels the device's current job. */
static DeviceJob begin_job(Site *site, Machine *m, Machine *peer, size_t device, AccessStep step) {
        Access *a = &relation(m, peer)->access[device];

        assert(a->step != ACCESS_POWERING_OFF);
        a->step = step;
        a->job = ++site->number;
        a->is_withdrawn = false;
        return (DeviceJob){ .owner = m,
                .target = peer,
                .boot = m->boot,
                .incarnation = m->incarnation,
                .number = a->job,
                .began_usec = site_now(site),
                .reply = on_reply,
                .device = device,
                .is_check = step == ACCESS_CHECKING,
                .reading.ticket = power_begin_reading(state_of(m, peer), machine_clock(site, m)) };
}

static void start_job(Site *site, Machine *m, Machine *peer, size_t device, AccessStep step) {
        const DeviceJob job = begin_job(site, m, peer, device, step);

        (step == ACCESS_POWERING_ON ? job_on : job_read)(site, &job);
}

static void update_checks(Site *site, Machine *m, Machine *peer, uint64_t now_usec) {
        const HostState *h = state_of(m, peer);

        if (!h->synced || h->copy_is_outdated || !host_has_current_copy(h))
                return;
        for (size_t i = 0; i < peer->n_devices; i++) {
                const Access *a = &relation(m, peer)->access[i];

                if ((a->step == ACCESS_IDLE || a->step == ACCESS_READING) &&
                        site_now(site) >= a->next_check_usec && now_usec >= h->power.devices[i].paused_usec)
                        start_job(site, m, peer, i, ACCESS_CHECKING);
        }
}

static bool is_urgent(const Site *site, const Machine *m, const Machine *peer, uint64_t now_usec) {
        const PeerPower *power = &state_of(m, peer)->power;

        if (is_asked(site, m, peer) || !m->states.gate_open || power->wanted == WANT_OFF)
                return true;
        return now_usec < relation(m, peer)->up_usec + URGENT_USEC ||
               (power->wanted == WANT_ON && now_usec < power->off_usec + URGENT_USEC);
}

static void update_devices(Site *site, Machine *m, Machine *peer, bool is_lost, uint64_t now_usec) {
        const HostState *h = state_of(m, peer);
        bool urgent = is_urgent(site, m, peer, now_usec);

        for (size_t i = 0; i < peer->n_devices; i++) {
                const PowerDevice *d = &h->power.devices[i];
                Access *a = &relation(m, peer)->access[i];

                if (a->step == ACCESS_POWERING_OFF && h->power.wanted != WANT_OFF)
                        a->is_withdrawn = true;
                if (a->step != ACCESS_IDLE)
                        continue;
                bool is_due = now_usec >= power_next_reading(d, urgent);
                if (power_on_is_due(h, i, now_usec)) {
                        if (is_due || (!h->power.has_tried_on && now_usec >= d->paused_usec))
                                start_job(site, m, peer, i, ACCESS_POWERING_ON);
                } else if (is_due && (power_awaits_effect(h, i) ||
                                             (is_lost && power_device_is_trusted(d, d->verified))))
                        start_job(site, m, peer, i, ACCESS_READING);
        }
}

/* --- connections --- */

static void restart_checks(Relation *r) {
        for (Access *a = r->access; a < r->access + POWER_DEVICES_MAX; a++) {
                if (a->step == ACCESS_CHECKING || a->step == ACCESS_AWAITS_PONG) {
                        a->step = ACCESS_IDLE;
                        a->job = 0;
                }
                a->next_check_usec = 0;
                a->has_replied = false;
        }
}

static void disconnect(Site *site, Machine *m, Machine *peer) {
        Relation *r = relation(m, peer);

        site_trace(site, m, "notices the loss of a host", peer);
        host_states_disconnect(state_of(m, peer));
        r->heard_usec = r->lost_usec = site_now(site);
        restart_checks(r);
}

static void on_link(Site *site, Machine *m, Machine *peer, const void *data) {
        Relation *r = relation(m, peer);
        HostState *h = state_of(m, peer);

        if (h->connected && r->own_session != r->session)
                disconnect(site, m, peer);
        m->knows_membership = true;
        if (m->states.quorate != m->has_quorum && site->has_corosync) {
                site_trace(site, m, m->has_quorum ? "has quorum" : "loses quorum", NULL);
                m->states.quorate = m->has_quorum;
        }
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
        r->has_ordered = false;
        h->power.view = (PowerView){};
        h->power.view_asked_usec = 0;
        restart_checks(r);
        send_report(site, m, peer);
        send_ping(site, m, peer);
}

void executor_notice_link(Site *site, Machine *m, Machine *peer) {
        executor_call(site, m, peer,
                random_between(site->events, 0, relation(m, peer)->is_linked ? 2 * SEC : 7 * SEC), on_link,
                NULL, 0);
}

/* --- power-offs and replies --- */

static void order_off(Site *site, Machine *m, Machine *peer, const PowerOrder *order, uint64_t now_usec) {
        Relation *r = relation(m, peer);
        Access *a = &r->access[order->device];
        HostState *h = state_of(m, peer);

        site_trace(site, m,
                order->device == BMC ? "orders a power-off by the BMC" : "orders a power-off by the PDU",
                peer);
        site->counts->seen[SEEN_ORDERS]++;
        site->counts->seen[SEEN_REPEATED] += r->has_ordered;
        check_order(site, m, peer, order->device);
        r->has_ordered = true;
        a->earlier_command_usec = TAKE(a->commanded_usec, site_now(site));
        power_begin_off(h, order->device, now_usec);

        DeviceJob job = begin_job(site, m, peer, order->device, ACCESS_POWERING_OFF);
        job.order = *order;
        job.turn_usec = h->power.turn_usec;
        job_off(site, &job);
}

/* Tells the checks what has become of this host's commands. */
static void follow_wanted(Site *site, Machine *m, Machine *peer) {
        const HostState *h = state_of(m, peer);
        Relation *r = relation(m, peer);

        if (h->power.wanted != WANT_NOTHING)
                m->spent_until_usec = site_now(site) + POWER_OFF_INTERVAL_USEC + 3 * IDLE_USEC;
        if (r->unconfirmed.ordered_usec != 0 &&
                h->power.devices[r->unconfirmed.device].commanded_usec == POWER_EXECUTED)
                r->confirmed = TAKE(r->unconfirmed, (Cut){});
        if (h->power.wanted == WANT_NOTHING)
                r->unconfirmed = (Cut){};
        /* A host in maintenance is meant to be off. */
        if (peer->owed_by == m && h->record.evidence == EVIDENCE_MAINTENANCE)
                peer->owed_by = NULL;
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
        if (!declaration_covers_request(site, m, peer)) {
                site->counts->seen[SEEN_UNCOVERED]++;
                return;
        }
        site_trace(site, m, "replies \"off\" for a domain", peer);
        site->counts->seen[SEEN_OFF_REPLIES]++;
        check_off_reply(site, m, peer);
        relation(m, peer)->asked_until_usec = 0;
}

static PowerConditions conditions_of(const Site *site, const Machine *m, const Machine *peer) {
        return (PowerConditions){ .is_requested = is_asked(site, m, peer) &&
                                                  declaration_covers_request(site, m, peer),
                .transport_is_up = !m->transport_is_stopped && m->knows_membership,
                .lacks_quorum = site->has_corosync && !m->states.quorate,
                .pacemaker_fences = site->has_pacemaker,
                .is_paused = site_now(site) < m->paused_until_usec,
                .own_turn_usec = state_of(m, peer)->power.turn_usec,
                .peer_turn_usec = relation(m, peer)->copy.declaration.turn_usec,
                .isolation_usec = ISOLATION_USEC,
                .kdump_usec = site->kdump_usec };
}

PowerForecast executor_forecast(const Site *site, const Machine *m, const Machine *peer) {
        ExpectedReading expected[POWER_DEVICES_MAX] = {};

        for (size_t i = 0; i < peer->n_devices; i++)
                expected[i] = (ExpectedReading){ 1 + i, relation(m, peer)->may_power_off, i == PDU,
                        DEVICE_FAILURE_NONE, PROBE_SILENT };
        return power_forecast(&m->states, state_of(m, peer), conditions_of(site, m, peer), expected,
                machine_clock(site, m));
}

/* Returns the time until the next call is due. */
static uint64_t update_peer(Site *site, Machine *m, Machine *peer, uint64_t now_usec) {
        HostState *h = state_of(m, peer);
        Relation *r = relation(m, peer);
        const PowerConditions conditions = conditions_of(site, m, peer);
        bool had_claim = h->power.claim_usec != 0;
        PowerOrder order;

        if (h->connected) {
                r->up_usec = now_usec;
                update_checks(site, m, peer, now_usec);
        }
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
                order_off(site, m, peer, &order, now_usec);
        follow_wanted(site, m, peer);
        bool is_down = host_states_is_down(&m->states, h, now_usec);
        if (!TAKE(r->was_down, is_down) && is_down && h->record.evidence == EVIDENCE_POWERED_OFF) {
                site_trace(site, m, "counts a host as down", peer);
                site->counts->seen[SEEN_DOWN]++;
        }
        if (is_down && is_asked(site, m, peer))
                answer_request(site, m, peer);

        bool is_lost = power_peer_is_lost(&m->states, h, now_usec);
        if (!is_lost && h->power.wanted == WANT_NOTHING && !h->power.is_switching)
                return IDLE_USEC;
        update_devices(site, m, peer, is_lost, now_usec);
        return power_needs_witnesses(h, now_usec) ? 400 * MSEC : 2 * SEC;
}

static uint64_t fingerprint(const HostStates *s) {
        uint64_t hash = s->own.epoch * 1021 + s->own.serial;

        for (const HostState *h = s->peers; h < s->peers + s->n; h++)
                hash = ((hash * 1021 + h->record.serial) * 1021 + h->record.epoch) * 1021 +
                       h->record.version * 8 + h->record.evidence;
        return hash;
}

static void on_timer(Site *site, Machine *m, Machine *peer, const void *data) {
        if (m->timer_usec == *(const uint64_t *) data)
                m->timer_usec = UINT64_MAX;
}

static void update(Site *site, Machine *m) {
        uint64_t now_usec = machine_clock(site, m), delay = IDLE_USEC;

        declarations_update(site, m);
        FOR_EACH_MACHINE(peer, site)
                if (peer != m)
                        power_update_turn(state_of(m, peer), m->declaration.held.turn_usec,
                                own_declaration_is_declared(&m->declaration, &m->states));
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
                send_declaration(site, m, peer);
                if (ping_is_due)
                        send_ping(site, m, peer);
        }
        if (site_now(site) + delay < m->timer_usec) {
                m->timer_usec = site_now(site) + delay;
                executor_call(site, m, NULL, delay, on_timer, &m->timer_usec, sizeof(m->timer_usec));
        }
}

/* --- starts --- */

/* The start gate keeps its own state. The turns have files of their own, in /run. */
static void restore_states(Site *site, Machine *m, bool has_booted) {
        _cleanup_free_ char *text = NULL;
        const HostStates before = m->states;

        if (host_states_format(&before, &text) < 0 || host_states_parse(text, &m->states) < 0)
                abort();
        m->states.gate_open = before.gate_open;
        declarations_load(site, m);
        for (size_t i = 0; i < before.n; i++)
                m->states.peers[i].power.turn_usec =
                        has_booted ? m->declaration.held.turn_usec : before.peers[i].power.turn_usec;
        declarations_configure(m);
}

static void on_reload(Site *site, Machine *m, Machine *peer, const void *data) {
        declarations_configure(m);
}

void executor_reload(Site *site, Machine *m) {
        executor_call(site, m, NULL, 0, on_reload, NULL, 0);
}

static void forget_peer(Site *site, Machine *m, Machine *peer, bool has_booted) {
        HostState *h = state_of(m, peer);
        Relation *r = relation(m, peer);

        r->up_usec = machine_clock(site, m);
        if (has_booted) {
                power_after_boot(h, r->up_usec);
                r->has_ordered = false;
        }
        r->hears_since_usec = r->found_off_boot = 0;
        restart_checks(r);
        for (Access *a = r->access; a < r->access + POWER_DEVICES_MAX; a++) {
                a->step = ACCESS_IDLE;
                a->job = 0;
        }
        relation(peer, m)->session = ++r->session;
        executor_notice_link(site, m, peer);
        executor_notice_link(site, peer, m);
}

void executor_start(Site *site, Machine *m, bool has_booted) {
        /* pinged_usec is about when it last ran. */
        if (has_booted && m->spent_until_usec > m->pinged_usec)
                m->spent_until_usec = site_now(site) + POWER_OFF_INTERVAL_USEC + 3 * IDLE_USEC;
        m->incarnation++;
        m->knows_membership = false;
        restore_states(site, m, has_booted);
        m->timer_usec = UINT64_MAX;
        FOR_EACH_MACHINE(peer, site)
                if (peer != m)
                        forget_peer(site, m, peer, has_booted);
        if (has_booted || m->states.own.evidence == EVIDENCE_MAINTENANCE)
                host_states_begin_epoch(&m->states, m->boot);
        machine_set_state(site, m, MACHINE_UP);
}
