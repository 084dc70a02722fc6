/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Connects power-rules.h to fenced-power and the peers: checks each peer's devices while it is up, reads them while it is lost, and
 * sends the power-off. Times are CLOCK_BOOTTIME. */

#include "log.h"
#include "peers/hosts-private.h"
#include "peers/negotiation.h"

#include <string.h>

#define TICK_USEC (250 * USEC_PER_MSEC)
/* Between checks of a device that works, and of one that does not. */
#define CHECK_USEC        (3600 * USEC_PER_SEC)
#define FAILED_CHECK_USEC (60 * USEC_PER_SEC)
/* Between readings: just after the loss or while something waits for evidence, and otherwise. */
#define URGENT_READ_USEC (2 * USEC_PER_SEC)
#define READ_USEC        (30 * USEC_PER_SEC)
#define URGENT_USEC      (120 * USEC_PER_SEC)
/* Between PINGs: while an answer is needed, and to keep the clocks compared. */
#define URGENT_PING_USEC USEC_PER_SEC
#define PING_USEC        (15 * USEC_PER_SEC)
/* From the evidence to the power-on, so that the waiting requests are answered first. */
#define ANSWER_USEC (2 * USEC_PER_SEC)

static void wake_at(Hosts *all, uint64_t usec) {
        if (usec < all->power.wake_usec)
                all->power.wake_usec = usec;
}

/* Otherwise the timer is set for that time. */
static bool is_due(Hosts *all, uint64_t usec, uint64_t now_usec) {
        if (now_usec < usec)
                wake_at(all, usec);
        return now_usec >= usec;
}

static void set_addresses(const Peer *p, PowerJob *job) {
        const Nodes *nodes = &p->all->cluster->nodes;

        static_assert(sizeof(job->addresses) == sizeof(nodes->list->addresses), "all links are probed");
        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == host_node(p->host))
                        memcpy(job->addresses, nodes->list[i].addresses, sizeof(job->addresses));
        if (!job->addresses[0][0])
                memcpy(job->addresses[0], job->host, sizeof(job->host));
}

PowerJob peer_power_job(const Peer *p) {
        PowerJob job = { .kind = POWER_JOB_READ };

        (void) snprintf(job.host, sizeof(job.host), "%s", peer_state(p)->name);
        (void) snprintf(job.system_uuid, sizeof(job.system_uuid), "%s", peer_system_uuid(p));
        set_addresses(p, &job);
        return job;
}

/* Jobs */

static size_t index_of(const PeerDevice *device) {
        return (size_t) (device - device->peer->devices);
}

static void finish_off(PeerDevice *device, const PowerReply *reply) {
        Peer *p = device->peer;
        HostState *h = peer_state(p);

        if (reply && (reply->off == POWER_OFF_NOT_BEGUN || reply->off == POWER_OFF_STILL_ON))
                power_revoke_off(h);
        if (reply && reply->off == POWER_OFF_DONE) {
                sd_event_source_disable_unref(
                        TAKE(p->powered_off, power_call_take_connection(&device->call)));
                p->switch_on_usec = 0;
        } else if (!reply || reply->off != POWER_OFF_FOUND_OFF)
                log_warning("Failed to power %s off: %s.", h->name,
                        !reply              ? "fenced-power gave no result"
                        : reply->message[0] ? reply->message
                                            : "its power is still on");
}

/* reply: NULL if the service has failed, which says nothing about the device. */
static void on_reply(const PowerReply *reply, void *userdata) {
        PeerDevice *device = userdata;
        Peer *p = device->peer;

        device->has_reply = reply;
        device->reply = reply ? *reply : (PowerReply){};
        device->reading = (PowerReading){ .digest = device->reply.digest,
                .power = (DevicePower) device->reply.power,
                .probe = (ProbeResult) device->reply.probe,
                .may_power_off = device->reply.may_power_off,
                .ticket = device->reading.ticket,
                .ended_usec = now_boottime() };
        if (device->step == DEVICE_POWERING_OFF)
                finish_off(device, reply);
        if (device->step != DEVICE_CHECKING)
                power_record(peer_state(p), index_of(device), &device->reading);
        device->step = device->step == DEVICE_CHECKING ? DEVICE_AWAITS_PONG : DEVICE_IDLE;
        p->pinged_usec = 0;
        hosts_changed(p->all);
}

static void cancel_job(PeerDevice *device) {
        power_call_cancel(&device->call);
        device->step = DEVICE_IDLE;
}

static void start_job(PeerDevice *device, DeviceStep step, PowerJob job, uint64_t now_usec) {
        Hosts *all = device->peer->all;

        cancel_job(device);
        job.device = (uint32_t) index_of(device);
        device->step = step;
        device->reading.ticket = power_begin_reading(peer_state(device->peer), now_usec);
        device->call = (PowerCall){ .handler = on_reply, .userdata = device };
        if (power_call_start(&device->call, all->dispatcher->event, all->paths->power, &job) >= 0)
                return;
        if (step == DEVICE_POWERING_OFF)
                power_revoke_off(peer_state(device->peer));
        on_reply(NULL, device);
}

/* While the peer is up */

static void finish_check(PeerDevice *device, uint64_t now_usec) {
        HostState *h = peer_state(device->peer);

        if (device->has_reply)
                power_verify(h, index_of(device), &device->reading);
        device->step = DEVICE_IDLE;
        device->is_checked = true;
        bool works = peer_device_judge(device);
        device->check_usec = now_usec + (works ? CHECK_USEC : FAILED_CHECK_USEC);
}

void peer_check_devices(Peer *p) {
        for (PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                if (device->step == DEVICE_CHECKING || device->step == DEVICE_AWAITS_PONG)
                        cancel_job(device);
                device->check_usec = 0;
        }
        hosts_changed(p->all);
}

static bool has_declared(const HostState *h) {
        return h->synced && !h->copy_is_outdated && (h->record.digest == 0 || host_has_current_copy(h));
}

static void check_devices(Peer *p, uint64_t now_usec) {
        if (!has_declared(peer_state(p)))
                return;
        if (strcmp(p->checked_uuid, peer_system_uuid(p)) != 0) {
                (void) snprintf(p->checked_uuid, sizeof(p->checked_uuid), "%s", peer_system_uuid(p));
                peer_check_devices(p);
        }
        for (PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                /* An older release does not answer PINGs by number, and has no system UUID to be verified. */
                if (device->step == DEVICE_AWAITS_PONG &&
                        (peer_state(p)->power.view_asked_usec > device->reading.ended_usec ||
                                host_version(p->host) < PEER_VERSION_DECLARATIONS))
                        finish_check(device, now_usec);
                bool is_free = device->step == DEVICE_IDLE || device->step == DEVICE_READING;
                if (is_free && is_due(p->all, device->check_usec, now_usec))
                        start_job(device, DEVICE_CHECKING, peer_power_job(p), now_usec);
        }
}

/* While the peer is lost */

static void read_devices(Peer *p, bool is_requested, uint64_t now_usec) {
        const HostState *h = peer_state(p);
        bool is_urgent = is_requested || !p->all->states.gate_open || now_usec < p->up_usec + URGENT_USEC;

        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                PeerDevice *device = &p->devices[i];
                const PowerDevice *state = &h->power.devices[i];
                uint64_t last_usec = state->reading.ended_usec;

                if (!power_device_is_trusted(state, state->verified))
                        continue;
                wake_at(p->all, now_usec + TICK_USEC);
                if (device->step == DEVICE_IDLE &&
                        (last_usec == 0 ||
                                now_usec >= last_usec + (is_urgent ? URGENT_READ_USEC : READ_USEC)))
                        start_job(device, DEVICE_READING, peer_power_job(p), now_usec);
        }
}

static void power_off(Peer *p, const PowerOrder *order, const FenceRequest *request, uint64_t now_usec) {
        PowerJob job = peer_power_job(p);

        job.kind = POWER_JOB_OFF;
        job.digest = order->digest;
        job.send_by_usec = p->send_by_usec = order->send_by_usec;
        job.request = *request;
        log_warning("Powering %s off: it shows no sign of life, and a request waits to fence %s.", job.host,
                request->name);
        power_begin_off(peer_state(p), now_usec);
        hosts_save(p->all);
        /* Another attempt needs another reading. */
        peer_state(p)->power.devices[order->device].reading.power = DEVICE_UNKNOWN;
        start_job(&p->devices[order->device], DEVICE_POWERING_OFF, job, now_usec);
}

static bool is_covered(const char *uuid, void *userdata) {
        return peer_down_covers(userdata, uuid);
}

/* Returns true while a power-off is in progress. The job's own probe does not notice what the transport or another host hears. */
static bool watch_power_off(const Peer *p, uint64_t now_usec) {
        const HostState *h = peer_state(p);

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                if (device->step != DEVICE_POWERING_OFF)
                        continue;
                bool is_needless = device->reading.ticket.signs_of_life != h->power.signs_of_life ||
                                   host_states_is_down(&p->all->states, h, now_usec);
                if (is_needless && now_usec < p->send_by_usec)
                        power_call_withdraw(&device->call);
                return true;
        }
        return false;
}

static void decide(Peer *p, uint64_t now_usec) {
        Hosts *all = p->all;
        HostState *h = peer_state(p);
        bool is_lost = power_peer_is_lost(&all->states, h, now_usec);
        bool knows_membership = !all->paths->outage || all->ring != 0;
        FenceRequest request;
        PowerOrder order;
        const PowerConditions conditions = {
                .is_requested = is_lost && dispatcher_find_waiting(
                                                   all->dispatcher, h->record.node, is_covered, p, &request),
                .transport_is_up = all->link && peer_link_is_up(all->link) && knows_membership,
                .pacemaker_fences = p->pacemaker_fences,
                .own_turn_usec = p->turn_usec,
                .peer_turn_usec = p->declaration.declaration.turn_usec,
        };
        PowerVerdict verdict = power_decide(&all->states, h, &conditions, now_usec, &order);

        if (verdict == POWER_GO)
                power_off(p, &order, &request, now_usec);
        else if (!watch_power_off(p, now_usec))
                peer_log_verdict(p, verdict);
        if (power_peer_is_lost(&all->states, h, now_usec))
                read_devices(p, conditions.is_requested, now_usec);
}

/* If the power-off has not become evidence, the service switches the host on after POWER_STAY_OFF_USEC. */
static void switch_on(Peer *p, uint64_t now_usec) {
        if (p->switch_on_usec == 0 && !power_peer_is_lost(&p->all->states, peer_state(p), now_usec))
                p->switch_on_usec = now_usec + ANSWER_USEC;
        if (p->switch_on_usec != 0 && is_due(p->all, p->switch_on_usec, now_usec))
                p->powered_off = power_connection_switch_on(p->powered_off);
}

/* Views */

static PowerView make_view(const Hosts *all, uint64_t now_usec) {
        PowerView view;

        power_make_view(&all->states, now_usec, &view);
        for (size_t i = 0; i < all->n; i++)
                view.hosts[peer_state(all->peers[i]) - all->states.peers].flags |=
                        peer_own_abilities(all->peers[i]);
        return view;
}

/* The call ID tells when the PING was sent, and by which executor. */
static uint64_t mask_call_id(const Hosts *all, uint64_t value) {
        return value ^ peer_link_incarnation(all->link);
}

static bool awaits_pong(const Peer *p, uint64_t now_usec) {
        const HostStates *s = &p->all->states;

        for (size_t i = 0; i < s->n; i++)
                if (power_needs_witnesses(&s->peers[i], now_usec))
                        return true;
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                if (p->devices[i].step == DEVICE_AWAITS_PONG)
                        return true;
        return false;
}

static void send_pings(Hosts *all) {
        uint64_t now_usec = now_boottime();
        const PowerView view = make_view(all, now_usec);
        bool has_changed = memcmp(&view, &all->power.view, sizeof(view)) != 0;

        all->power.view = view;
        for (size_t i = 0; i < all->n; i++) {
                Peer *p = all->peers[i];
                uint64_t due_usec =
                        p->pinged_usec + (awaits_pong(p, now_usec) ? URGENT_PING_USEC : PING_USEC);

                if (!host_id(p->host) || host_version(p->host) < PEER_VERSION_DECLARATIONS ||
                        !(has_changed || p->pinged_usec == 0 || is_due(all, due_usec, now_usec)))
                        continue;
                p->pinged_usec = now_usec;
                wake_at(all, now_usec + URGENT_PING_USEC);
                host_write_view(p->host, MESSAGE_PING, &(HostCall){ mask_call_id(all, now_usec) }, &view);
        }
}

void peer_receive_ping(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view)) {
                host_write(p->host, MESSAGE_PONG, &(HostCall){}, NULL, NULL);
                return;
        }
        power_receive_view(&p->all->states, peer_state(p), &view, 0);
        hosts_changed(p->all);
        view = make_view(p->all, now_usec);
        host_write_view(p->host, MESSAGE_PONG, &(HostCall){ head->number, now_usec }, &view);
}

void peer_receive_pong(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t sent_usec = mask_call_id(p->all, head->number), now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view) || sent_usec < p->connected_usec || sent_usec > now_usec)
                return;
        power_receive_view(&p->all->states, peer_state(p), &view, sent_usec);
        power_compare_clocks(
                peer_state(p), head->boot, sent_usec, head->arrived_usec, head->clock_usec, now_usec);
        hosts_changed(p->all);
}

/* The peers */

void peer_power_connect(Peer *p) {
        p->connected_usec = now_boottime();
        p->pinged_usec = 0;
        peer_state(p)->power.view = (PowerView){};
        peer_state(p)->power.view_asked_usec = 0;
        peer_check_devices(p);
}

void peer_power_init(Peer *p) {
        p->turn_usec = p->all->dispatcher->rules.settings->turn_usec;
        p->up_usec = now_boottime();
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                p->devices[i].peer = p;
}

void peer_power_done(Peer *p) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                power_call_cancel(&p->devices[i].call);
        sd_event_source_disable_unref(p->powered_off);
}

static void update_peer(Peer *p, uint64_t now_usec) {
        HostState *h = peer_state(p);

        p->pacemaker_fences =
                p->devices_checked || p->fencing_pending || (p->pacemaker_fences && !h->connected);
        if (h->connected) {
                p->up_usec = now_usec;
                /* A change counts only once the peer can learn of it. */
                p->turn_usec = p->all->dispatcher->rules.settings->turn_usec;
                check_devices(p, now_usec);
        }
        decide(p, now_usec);
        if (p->powered_off)
                switch_on(p, now_usec);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        hosts_changed(userdata);
        return 0;
}

int hosts_power_init(Hosts *all) {
        return sd_event_add_time(all->dispatcher->event, &all->power.timer, CLOCK_BOOTTIME, UINT64_MAX,
                10 * USEC_PER_MSEC, on_timer, all);
}

void hosts_power_find_configuration(Hosts *all) {
        bool was_configured = all->power.is_configured;

        all->power.is_configured = all->paths->power && access(all->paths->power_conf, F_OK) == 0;
        if (!was_configured || all->power.is_configured)
                return;
        for (size_t i = 0; i < all->n; i++) {
                Peer *p = all->peers[i];

                for (size_t k = 0; k < POWER_DEVICES_MAX; k++) {
                        power_call_cancel(&p->devices[k].call);
                        p->devices[k] = (PeerDevice){ .peer = p };
                }
                peer_state(p)->power.claim_usec = 0;
                p->powered_off = power_connection_switch_on(p->powered_off);
        }
        send_pings(all);
}

void hosts_power_update(Hosts *all) {
        uint64_t now_usec = now_boottime();

        if (!all->power.is_configured)
                return;
        all->power.wake_usec = UINT64_MAX;
        for (size_t i = 0; i < all->n; i++)
                update_peer(all->peers[i], now_usec);
        send_pings(all);
        event_arm(all->power.timer, all->power.wake_usec);
}
