/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Connects power-rules.h to fenced-power and the peers: checks each peer's devices while it is up, reads them while it is lost, and
 * sends the power-off. Times are CLOCK_BOOTTIME. */

#include "basic/log.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "peers/hosts-private.h"

#include <sys/socket.h>

#define TICK_USEC (250 * USEC_PER_MSEC)
/* For the start of fenced-power. */
#define JOB_MARGIN_USEC (10 * USEC_PER_SEC)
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

static void wake_at(Hosts *hosts, uint64_t usec) {
        if (usec < hosts->power.wake_usec)
                hosts->power.wake_usec = usec;
}

/* Otherwise the timer is set for that time. */
static bool is_due(Hosts *hosts, uint64_t usec, uint64_t now_usec) {
        if (now_usec < usec)
                wake_at(hosts, usec);
        return now_usec >= usec;
}

static void set_addresses(const Peer *p, PowerJob *job) {
        const Nodes *nodes = &p->hosts->cluster->nodes;

        static_assert(sizeof(job->addresses) == sizeof(nodes->list->addresses), "all links are probed");
        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == peer_node(p))
                        memcpy(job->addresses, nodes->list[i].addresses, sizeof(job->addresses));
        if (!job->addresses[0][0])
                memcpy(job->addresses[0], job->host, sizeof(job->host));
}

PowerJob peer_power_job(const Peer *p) {
        PowerJob job = { .kind = POWER_JOB_READ };

        COPY_STRING(job.host, peer_state(p)->name);
        COPY_STRING(job.system_uuid, peer_system_uuid(p));
        set_addresses(p, &job);
        return job;
}

/* What the operator is told, in the log and in the health model */

static size_t index_of(const PeerDevice *device) {
        return (size_t) (device - device->peer->devices);
}

static const PowerDevice *state_of(const PeerDevice *device) {
        return &peer_state(device->peer)->power.devices[index_of(device)];
}

static bool is_disabled(const PowerDevice *state, uint64_t digest) {
        return digest != 0 && state->disabled == digest;
}

static bool has_passed_check(const PeerDevice *device) {
        return device->reply.power == DEVICE_ON && device->reply.probe == PROBE_ANSWERED;
}

static void describe_problem(const PeerDevice *device, char *text, size_t size) {
        const Peer *p = device->peer;
        const char *name = peer_state(p)->name;

        if (!device->has_reply)
                (void) snprintf(text, size,
                        "fenced-power gave no result; see journalctl -u 'fence-virt-power@*', and run: systemctl start fence-virt-power.socket");
        else if (is_disabled(state_of(device), device->reply.digest))
                (void) snprintf(text, size,
                        "it said \"off\" while %s was up, and is not used. Repair it, and repeat the command \"fence-virtctl host %s power\" with its agent and options",
                        name, name);
        else if (!peer_system_uuid(p)[0])
                (void) snprintf(text, size,
                        "%s has declared no system UUID of its own. Upgrade fence-virt there, or write its BMC's UUID to " CONFDIR
                        "/system-uuid there and run: systemctl reload fence-virt-exec",
                        name);
        else if (!has_passed_check(device))
                (void) snprintf(text, size, "%s", device->reply.message);
}

/* Sets and logs the result of a check. False if it should be repeated soon. */
static bool judge_device(PeerDevice *device) {
        bool is_first = device == device->peer->devices;
        char problem[sizeof(device->problem)] = "";

        if (device->has_reply) {
                device->exists = device->reply.digest != 0;
                device->may_power_off = device->reply.may_power_off;
                device->status_usec = device->reply.status_msec * USEC_PER_MSEC;
                memcpy(device->agent, device->reply.agent, sizeof(device->agent));
        } else if (!device->exists && (is_first || state_of(device)->verified != 0)) {
                device->exists = true;
                COPY_STRING(device->agent, "fenced-power");
        }
        if (device->exists)
                describe_problem(device, problem, sizeof(problem));
        device->state = is_disabled(state_of(device), device->reply.digest) ? DEVICE_STATE_DISABLED
                        : has_passed_check(device)                          ? DEVICE_STATE_WORKING
                                                                            : DEVICE_STATE_FAILING;
        if (problem[0] && !streq(problem, device->problem))
                log_warning("Warning: the power device %s of %s does not work: %s.", device->agent,
                        peer_state(device->peer)->name, problem);
        else if (!problem[0] && device->problem[0] && device->exists)
                log_notice("The power device %s of %s works again.", device->agent,
                        peer_state(device->peer)->name);
        memcpy(device->problem, problem, sizeof(problem));
        return device->has_reply && (!device->exists || device->state == DEVICE_STATE_WORKING);
}

/* Before the first check, that is what an earlier executor has found. */
static bool is_usable(const PeerDevice *device) {
        const PowerDevice *state = state_of(device);

        if (device->is_checked)
                return device->exists && device->state == DEVICE_STATE_WORKING;
        return device->peer->hosts->power.is_configured && power_device_is_trusted(state, state->verified);
}

/* An agent reads the status before it sends "off". */
static bool is_too_slow(const Peer *p, uint64_t status_usec) {
        return status_usec >= power_time_to_send(p->turn_usec);
}

bool peer_device_is_too_slow(const PeerDevice *device) {
        return device->may_power_off && is_too_slow(device->peer, device->status_usec);
}

uint32_t peer_own_abilities(const Peer *p) {
        bool was_just_powered_off = peer_state(p)->power.off_usec != 0;
        bool may_switch = !p->devices_checked && !was_just_powered_off &&
                          p->turn_usec == p->declaration.declaration.turn_usec;
        uint32_t flags = 0;

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                if (!is_usable(device))
                        continue;
                flags |= VIEW_READS;
                if (may_switch && device->may_power_off && !peer_device_is_too_slow(device))
                        flags |= VIEW_SWITCHES;
        }
        return flags;
}

size_t peer_device_health(const Peer *p, DeviceHealth ret[static POWER_DEVICES_MAX]) {
        size_t n = 0;

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (device->is_checked && device->exists)
                        ret[n++] = (DeviceHealth){ device->agent, device->state, device->may_power_off,
                                device->problem };
                else if (is_usable(device))
                        ret[n++] = (DeviceHealth){ device->reply.agent, DEVICE_STATE_UNCHECKED,
                                device->reply.may_power_off, "" };
        return n;
}

/* NULL while an "off" is on its way to become evidence. */
static const char *why_no_device(const Peer *p) {
        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (state_of(device)->found_off)
                        return NULL;
        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++)
                if (is_usable(device) && device->reply.power == DEVICE_UNKNOWN && device->reply.message[0])
                        return device->reply.message;
        return "no power device that may cut its power, and is fast enough for TurnSec=, has reported it on";
}

/* For the verdicts that cannot last. */
static const char *verdict_to_wait(PowerVerdict verdict) {
        static const char *const waits[POWER_GO + 1] = {
                [POWER_NO_DEVICE] = "waiting for a reading of its power device",
                [POWER_TOO_EARLY] = "it has not been silent for long enough",
                [POWER_AWAITS_WITNESSES] = "waiting for the other hosts to confirm its silence",
                [POWER_AWAITS_TURN] = "waiting for the turn of this host",
        };

        return waits[verdict];
}

/* NULL for a verdict that cannot last. */
static const char *verdict_to_reason(const Peer *p, PowerVerdict verdict) {
        static const char *const reasons[POWER_GO + 1] = {
                [POWER_LEFT_TO_PACEMAKER] = "Pacemaker fences the hosts",
                [POWER_GATE_CLOSED] = "the start gate of this host is closed",
                [POWER_TRANSPORT_DOWN] = "this host is not connected to corosync or the broker",
                [POWER_CANNOT_LAST] = "this host lacks a majority, or cannot rely on that host's start gate",
                [POWER_SPENT] = "that was tried in the last ten minutes, or since it was last connected",
                [POWER_PROBE_NOT_SILENT] = "its kernel answers, or this host cannot send the probe",
                [POWER_TURNS_UNKNOWN] =
                        "the two hosts differ in TurnSec=, or have not compared their clocks lately",
                [POWER_LEFT_TO_WITNESS] = "another host does that, or has done it",
        };
        bool has_read =
                p->devices[0].reading.ticket.began_usec > p->up_usec && p->devices[0].step == DEVICE_IDLE;

        return verdict == POWER_NO_DEVICE && has_read ? why_no_device(p) : reasons[verdict];
}

/* Keeps the reason for the health model, and logs each once during a loss. */
static void record_verdict(Peer *p, PowerVerdict verdict) {
        const char *reason = verdict_to_reason(p, verdict);
        bool has_just_succeeded = p->powered_off;

        if (has_just_succeeded && verdict != POWER_NOT_LOST)
                return;
        if (verdict == POWER_NOT_LOST)
                p->logged.verdicts = 0;
        if (verdict == POWER_NOT_LOST || verdict >= POWER_TOO_EARLY)
                p->why_unresolved[0] = '\0';
        else if (reason && verdict != POWER_LEFT_TO_PACEMAKER)
                COPY_STRING(p->why_unresolved, reason);
        if (!reason || p->logged.verdicts & 1U << verdict || !(peer_own_abilities(p) & VIEW_READS))
                return;
        p->logged.verdicts |= 1U << verdict;
        log_notice("Not powering %s off: %s. %s", peer_state(p)->name, reason, peer_backend(p)->remedy);
}

static void trace_verdict(const Peer *p, PowerVerdict verdict, Trace trace) {
        const char *reason = verdict_to_reason(p, verdict) ?: verdict_to_wait(verdict);

        if (reason && trace_has_request(trace))
                trace_log(trace, "Not powering %s off now: %s.", peer_state(p)->name, reason);
}

/* Jobs */

static void cancel_job(PeerDevice *device) {
        device->io = sd_event_source_disable_unref(device->io);
        device->timer = sd_event_source_disable_unref(device->timer);
        device->step = DEVICE_IDLE;
}

/* Lets the job that has cut the power switch the host on. */
static void allow_power_on(Peer *p) {
        if (p->powered_off)
                (void) ipc_send(sd_event_source_get_io_fd(p->powered_off), IPC_FRAMED, IPC_POWER_ON, "", 0,
                        MSG_DONTWAIT);
        p->powered_off = sd_event_source_disable_unref(p->powered_off);
}

static void finish_off(PeerDevice *device, const PowerReply *reply) {
        Peer *p = device->peer;
        HostState *h = peer_state(p);

        if (reply && (reply->off == POWER_OFF_NOT_BEGUN || reply->off == POWER_OFF_STILL_ON))
                power_revoke_off(h);
        if (reply && reply->off == POWER_OFF_DONE) {
                (void) sd_event_source_set_enabled(device->io, SD_EVENT_OFF);
                sd_event_source_disable_unref(p->powered_off);
                p->powered_off = TAKE(device->io, NULL);
                p->switch_on_usec = 0;
        } else if (!reply || reply->off != POWER_OFF_FOUND_OFF)
                log_warning("Failed to power %s off: %s.", h->name,
                        !reply              ? "fenced-power gave no result"
                        : reply->message[0] ? reply->message
                                            : "its power is still on");
}

/* reply: NULL if the service has failed, which says nothing about the device. */
static void finish_job(PeerDevice *device, const PowerReply *reply) {
        bool is_check = device->step == DEVICE_CHECKING;
        Peer *p = device->peer;

        device->has_reply = reply;
        device->reply = reply ? *reply : (PowerReply){};
        device->reading = (PowerReading){ .digest = device->reply.digest,
                .power = (DevicePower) device->reply.power,
                .probe = (ProbeResult) device->reply.probe,
                .may_power_off = device->reply.may_power_off &&
                                 !is_too_slow(p, device->reply.status_msec * USEC_PER_MSEC),
                .ticket = device->reading.ticket,
                .ended_usec = now_boottime() };
        if (device->step == DEVICE_POWERING_OFF)
                finish_off(device, reply);
        cancel_job(device);
        if (is_check)
                device->step = DEVICE_AWAITS_PONG;
        else
                power_record(peer_state(p), index_of(device), &device->reading);
        p->pinged_usec = 0;
        hosts_changed(p->hosts);
}

static int on_reply(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        PowerReply reply = {};
        int r = ipc_recv(fd, IPC_POWER_REPLY, &reply, sizeof(reply), MSG_DONTWAIT, NULL);
        bool is_valid =
                reply.power <= DEVICE_OFF && reply.probe <= PROBE_SILENT && reply.off <= POWER_OFF_DONE;

        if (r == -EAGAIN || r == -EINTR)
                return 0;
        reply.agent[sizeof(reply.agent) - 1] = reply.message[sizeof(reply.message) - 1] = '\0';
        finish_job(userdata, r >= 0 && is_valid ? &reply : NULL);
        return 0;
}

static int on_job_timeout(sd_event_source *source, uint64_t usec, void *userdata) {
        finish_job(userdata, NULL);
        return 0;
}

static int send_job(PeerDevice *device, const PowerJob *job) {
        const Hosts *hosts = device->peer->hosts;
        uint64_t timeout_usec = job->kind == POWER_JOB_OFF ? POWER_OFF_USEC : POWER_READ_USEC;
        _cleanup_close_ int fd = unix_connect(hosts->paths->power, SOCK_SEQPACKET | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = sd_event_add_time_relative(hosts->dispatcher->event, &device->timer, CLOCK_MONOTONIC,
                timeout_usec + JOB_MARGIN_USEC, 0, on_job_timeout, device);
        if (r < 0)
                return r;
        r = sd_event_add_io(hosts->dispatcher->event, &device->io, fd, EPOLLIN, on_reply, device);
        if (r < 0)
                return r;
        (void) sd_event_source_set_io_fd_own(device->io, true);
        return ipc_send(TAKE(fd, -1), IPC_FRAMED, IPC_POWER_JOB, job, sizeof(*job), MSG_DONTWAIT);
}

static void start_job(PeerDevice *device, DeviceStep step, PowerJob job, uint64_t now_usec) {
        cancel_job(device);
        job.device = (uint32_t) index_of(device);
        job.request.traced = trace_pass_on(fence_request_trace(&job.request)).forced;
        device->step = step;
        device->reading.ticket = power_begin_reading(peer_state(device->peer), now_usec);
        if (send_job(device, &job) >= 0)
                return;
        if (step == DEVICE_POWERING_OFF)
                power_revoke_off(peer_state(device->peer));
        finish_job(device, NULL);
}

/* While the peer is up */

static void finish_check(PeerDevice *device, uint64_t now_usec) {
        HostState *h = peer_state(device->peer);

        if (device->has_reply)
                power_verify(h, index_of(device), &device->reading);
        device->step = DEVICE_IDLE;
        device->is_checked = true;
        bool works = judge_device(device);
        device->check_usec = now_usec + (works ? CHECK_USEC : FAILED_CHECK_USEC);
}

void peer_check_devices(Peer *p) {
        for (PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                if (device->step == DEVICE_CHECKING || device->step == DEVICE_AWAITS_PONG)
                        cancel_job(device);
                device->check_usec = 0;
        }
        hosts_changed(p->hosts);
}

static bool has_declared(const HostState *h) {
        return h->synced && !h->copy_is_outdated && (h->record.digest == 0 || host_has_current_copy(h));
}

static void check_devices(Peer *p, uint64_t now_usec) {
        if (!has_declared(peer_state(p)))
                return;
        if (!streq(p->checked_uuid, peer_system_uuid(p))) {
                COPY_STRING(p->checked_uuid, peer_system_uuid(p));
                peer_check_devices(p);
        }
        for (PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                /* An older release does not answer PINGs by number, and has no system UUID to be verified. */
                if (device->step == DEVICE_AWAITS_PONG &&
                        (peer_state(p)->power.view_asked_usec > device->reading.ended_usec ||
                                peer_version(p) < PEER_VERSION_DECLARATIONS))
                        finish_check(device, now_usec);
                bool is_free = device->step == DEVICE_IDLE || device->step == DEVICE_READING;
                if (is_free && is_due(p->hosts, device->check_usec, now_usec))
                        start_job(device, DEVICE_CHECKING, peer_power_job(p), now_usec);
        }
}

/* While the peer is lost */

/* trace: of the request that waits, if there is one. */
static void start_reading(PeerDevice *device, Trace trace, uint64_t now_usec) {
        PowerJob job = peer_power_job(device->peer);

        fence_request_set_trace(&job.request, trace);
        start_job(device, DEVICE_READING, job, now_usec);
}

static void read_devices(Peer *p, bool is_requested, Trace trace, uint64_t now_usec) {
        const HostState *h = peer_state(p);
        bool is_urgent = is_requested || !p->hosts->states.gate_open || now_usec < p->up_usec + URGENT_USEC;

        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                PeerDevice *device = &p->devices[i];
                const PowerDevice *state = &h->power.devices[i];
                uint64_t last_usec = state->reading.ended_usec;

                if (!power_device_is_trusted(state, state->verified))
                        continue;
                wake_at(p->hosts, now_usec + TICK_USEC);
                if (device->step == DEVICE_IDLE &&
                        (last_usec == 0 ||
                                now_usec >= last_usec + (is_urgent ? URGENT_READ_USEC : READ_USEC)))
                        start_reading(device, trace, now_usec);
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
        trace_request(request, "Waiting for fenced-power to power %s off.", job.host);
        power_begin_off(peer_state(p), now_usec);
        hosts_save(p->hosts);
        /* Another attempt needs another reading. */
        peer_state(p)->power.devices[order->device].reading.power = DEVICE_UNKNOWN;
        start_job(&p->devices[order->device], DEVICE_POWERING_OFF, job, now_usec);
}

static bool is_covered(const char *uuid, void *userdata) {
        return peer_down_covers(userdata, uuid);
}

/* Returns true while a power-off is in progress. The job's own probe does not notice what the transport or another host hears,
 * so this withdraws it by closing our end. The reply tells whether it had begun. */
static bool watch_power_off(const Peer *p, uint64_t now_usec) {
        const HostState *h = peer_state(p);

        for (const PeerDevice *device = p->devices; device < p->devices + POWER_DEVICES_MAX; device++) {
                if (device->step != DEVICE_POWERING_OFF)
                        continue;
                bool is_needless = device->reading.ticket.signs_of_life != h->power.signs_of_life ||
                                   host_states_is_down(&p->hosts->states, h, now_usec);
                if (is_needless && now_usec < p->send_by_usec)
                        (void) shutdown(sd_event_source_get_io_fd(device->io), SHUT_WR);
                return true;
        }
        return false;
}

static void decide_power(Peer *p, uint64_t now_usec) {
        Hosts *hosts = p->hosts;
        HostState *h = peer_state(p);
        bool is_lost = power_peer_is_lost(&hosts->states, h, now_usec);
        bool knows_membership = !hosts->paths->outage || hosts->ring != 0;
        FenceRequest request = {};
        PowerOrder order;
        const PowerConditions conditions = {
                .is_requested = is_lost && dispatcher_find_waiting(hosts->dispatcher, h->record.node,
                                                   is_covered, p, &request),
                .transport_is_up = hosts->link && peer_link_is_up(hosts->link) && knows_membership,
                .pacemaker_fences = p->pacemaker_fences,
                .own_turn_usec = p->turn_usec,
                .peer_turn_usec = p->declaration.declaration.turn_usec,
        };
        PowerVerdict verdict = power_decide(&hosts->states, h, &conditions, now_usec, &order);
        const Trace trace = fence_request_trace(&request);

        if (verdict == POWER_GO)
                power_off(p, &order, &request, now_usec);
        else if (!watch_power_off(p, now_usec)) {
                record_verdict(p, verdict);
                trace_verdict(p, verdict, trace);
        }
        if (power_peer_is_lost(&hosts->states, h, now_usec))
                read_devices(p, conditions.is_requested, trace, now_usec);
}

/* If the power-off has not become evidence, the service switches the host on after POWER_STAY_OFF_USEC. */
static void switch_on(Peer *p, uint64_t now_usec) {
        if (p->switch_on_usec == 0 && !power_peer_is_lost(&p->hosts->states, peer_state(p), now_usec))
                p->switch_on_usec = now_usec + ANSWER_USEC;
        if (p->switch_on_usec != 0 && is_due(p->hosts, p->switch_on_usec, now_usec))
                allow_power_on(p);
}

/* Views */

static PowerView make_view(const Hosts *hosts, uint64_t now_usec) {
        PowerView view;

        power_make_view(&hosts->states, now_usec, &view);
        for (size_t i = 0; i < hosts->n; i++)
                view.hosts[peer_state(hosts->peers[i]) - hosts->states.peers].flags |=
                        peer_own_abilities(hosts->peers[i]);
        return view;
}

/* The call ID tells when the PING was sent, and by which executor. */
static uint64_t mask_call_id(const Hosts *hosts, uint64_t value) {
        return value ^ peer_link_incarnation(hosts->link);
}

static bool awaits_pong(const Peer *p, uint64_t now_usec) {
        const HostStates *s = &p->hosts->states;

        for (size_t i = 0; i < s->n; i++)
                if (power_needs_witnesses(&s->peers[i], now_usec))
                        return true;
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                if (p->devices[i].step == DEVICE_AWAITS_PONG)
                        return true;
        return false;
}

static void send_pings(Hosts *hosts) {
        uint64_t now_usec = now_boottime();
        const PowerView view = make_view(hosts, now_usec);
        bool has_changed = memcmp(&view, &hosts->power.view, sizeof(view)) != 0;

        hosts->power.view = view;
        for (size_t i = 0; i < hosts->n; i++) {
                Peer *p = hosts->peers[i];
                uint64_t due_usec =
                        p->pinged_usec + (awaits_pong(p, now_usec) ? URGENT_PING_USEC : PING_USEC);

                if (!p->host->connected || peer_version(p) < PEER_VERSION_DECLARATIONS ||
                        !(has_changed || p->pinged_usec == 0 || is_due(hosts, due_usec, now_usec)))
                        continue;
                p->pinged_usec = now_usec;
                wake_at(hosts, now_usec + URGENT_PING_USEC);
                peer_write_view(p->host, MESSAGE_PING, &(PeerCall){ mask_call_id(hosts, now_usec) }, &view);
        }
}

void peer_receive_ping(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view)) {
                peer_write(p->host, MESSAGE_PONG, &(PeerCall){}, NULL, NULL);
                return;
        }
        power_receive_view(&p->hosts->states, peer_state(p), &view, 0);
        hosts_changed(p->hosts);
        view = make_view(p->hosts, now_usec);
        peer_write_view(p->host, MESSAGE_PONG, &(PeerCall){ head->number, now_usec }, &view);
}

void peer_receive_pong(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t sent_usec = mask_call_id(p->hosts, head->number), now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view) || sent_usec < p->connected_usec || sent_usec > now_usec)
                return;
        power_receive_view(&p->hosts->states, peer_state(p), &view, sent_usec);
        power_compare_clocks(
                peer_state(p), head->boot, sent_usec, head->arrived_usec, head->clock_usec, now_usec);
        hosts_changed(p->hosts);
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
        p->turn_usec = p->hosts->dispatcher->rules.settings->turn_usec;
        p->up_usec = now_boottime();
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                p->devices[i].peer = p;
}

void peer_power_done(Peer *p) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                cancel_job(&p->devices[i]);
        sd_event_source_disable_unref(p->powered_off);
}

static void update_peer(Peer *p, uint64_t now_usec) {
        HostState *h = peer_state(p);

        p->pacemaker_fences =
                p->devices_checked || p->fencing_pending || (p->pacemaker_fences && !h->connected);
        if (h->connected) {
                p->up_usec = now_usec;
                /* A change counts only once the peer can learn of it. */
                p->turn_usec = p->hosts->dispatcher->rules.settings->turn_usec;
                check_devices(p, now_usec);
        }
        decide_power(p, now_usec);
        if (p->powered_off)
                switch_on(p, now_usec);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        hosts_changed(userdata);
        return 0;
}

int hosts_power_init(Hosts *hosts) {
        return sd_event_add_time(hosts->dispatcher->event, &hosts->power.timer, CLOCK_BOOTTIME, UINT64_MAX,
                10 * USEC_PER_MSEC, on_timer, hosts);
}

void hosts_power_find_configuration(Hosts *hosts) {
        bool was_configured = hosts->power.is_configured;

        hosts->power.is_configured = hosts->paths->power && access(hosts->paths->power_conf, F_OK) == 0;
        if (!was_configured || hosts->power.is_configured)
                return;
        for (size_t i = 0; i < hosts->n; i++) {
                Peer *p = hosts->peers[i];

                for (size_t k = 0; k < POWER_DEVICES_MAX; k++) {
                        cancel_job(&p->devices[k]);
                        p->devices[k] = (PeerDevice){ .peer = p };
                }
                peer_state(p)->power.claim_usec = 0;
                allow_power_on(p);
        }
        send_pings(hosts);
}

void hosts_power_update(Hosts *hosts) {
        uint64_t now_usec = now_boottime();

        if (!hosts->power.is_configured)
                return;
        hosts->power.wake_usec = UINT64_MAX;
        for (size_t i = 0; i < hosts->n; i++)
                update_peer(hosts->peers[i], now_usec);
        send_pings(hosts);
        event_arm(hosts->power.timer, hosts->power.wake_usec);
}
