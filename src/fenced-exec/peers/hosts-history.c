/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Records what happens on the peers for "fence-virtctl history": the changes of their states, and what they tell. */

#include "basic/ellipsize.h"
#include "peers/hosts-private.h"
#include "state/files.h"
#include "worker/outcome.h"

#define JOIN_USEC (10 * USEC_PER_SEC)
/* For a peer that has said that it leaves, as when its corosync or its executor restarts. */
#define RETURN_USEC (60 * USEC_PER_SEC)

typedef struct RecordName {
        char text[32];
} RecordName;

void hosts_record_event(const Hosts *hosts, const char *host, const char *action, const char *user,
        const char *result, const char *reason) {
        audit_write(hosts->dispatcher->audit,
                &(AuditRecord){ .kind = AUDIT_HOST_EVENT,
                        .host = host,
                        .action = action,
                        .user = user,
                        .result = result,
                        .reason = reason },
                now_monotonic());
}

void hosts_record_own_event(
        const Hosts *hosts, const char *action, const char *user, const char *result, const char *reason) {
        hosts_record_event(hosts, hosts_own_name(hosts) ?: "this host", action, user, result, reason);
}

static void notify_peers(const Hosts *hosts, uint16_t tag, const Layout *layout, const void *notice) {
        for (size_t i = 0; i < hosts->n; i++)
                peer_write_notice(hosts->peers[i]->host, tag, layout, notice);
}

void hosts_announce_event(
        const Hosts *hosts, const char *action, const char *user, const char *result, const char *reason) {
        EventNotice notice = {};

        hosts_record_own_event(hosts, action, user, result, reason);
        COPY_STRING(notice.action, action);
        COPY_STRING(notice.result, result);
        COPY_STRING(notice.user, user ?: "");
        COPY_STRING(notice.reason, reason);
        notify_peers(hosts, PEER_TAG_EVENT, &event_notice_layout, &notice);
}

static const WorkerResult restart_results[] = {
        [RESTART_HAS_FAILED] = WORKER_OFF_START_FAILED,
        [RESTART_HAS_SUCCEEDED] = WORKER_REBOOTED,
        [RESTART_WAS_CANCELLED] = WORKER_OFF_PROVEN,
};

static void announce_restart(const Hosts *hosts, const FenceRequest *request, const WorkerEvent *result) {
        RestartNotice notice = {};

        memcpy(notice.id, request->id, sizeof(notice.id));
        COPY_STRING(notice.proof, result->act.proof);
        COPY_STRING(notice.message, result->message);
        for (; notice.end < ELEMENTSOF(restart_results); notice.end++)
                if (restart_results[notice.end] == result->result)
                        notify_peers(hosts, PEER_TAG_RESTART, &restart_notice_layout, &notice);
}

void hosts_follow_reboot(
        const FenceRequest *request, const Backend *backend, const WorkerEvent *result, void *userdata) {
        Hosts *hosts = userdata;
        Peer *p = backend->type->is_peer ? hosts_find(hosts, backend->node) : NULL;

        if (!backend->type->is_peer)
                announce_restart(hosts, request, result);
        else if (p && result->result == WORKER_OFF_PROVEN && result->power == POWER_ON)
                p->open_reboots[p->n_open_reboots++ % OPEN_REBOOTS_MAX] = *request;
}

/* The kill is recorded already, so this proves nothing new. */
static void record_restart(Peer *p, const RestartNotice *notice) {
        WorkerEvent result = { .result = restart_results[notice->end] };

        COPY_STRING(result.act.proof, notice->proof);
        ellipsize(result.message, sizeof(result.message), "on %s%s%s", peer_state(p)->name,
                notice->message[0] ? ": " : "", notice->message);
        for (FenceRequest *request = p->open_reboots; request < p->open_reboots + OPEN_REBOOTS_MAX;
                request++)
                if (request->action == ACTION_REBOOT &&
                        memcmp(request->id, notice->id, sizeof(notice->id)) == 0) {
                        outcome_record(p->hosts->dispatcher->audit, request, &result);
                        *request = (FenceRequest){};
                }
}

void peer_receive_notice(Peer *p, PeerMessage *m) {
        RestartNotice restart;
        EventNotice event;

        if (message_get_notice(m, PEER_TAG_RESTART, &restart_notice_layout, &restart))
                record_restart(p, &restart);
        if (message_get_notice(m, PEER_TAG_EVENT, &event_notice_layout, &event) &&
                (streq(event.action, "maintenance") || streq(event.action, "pause")))
                hosts_record_event(
                        p->hosts, peer_state(p)->name, event.action, event.user, event.result, event.reason);
}

static RecordName record_name(const Peer *p) {
        RecordName name;

        (void) snprintf(name.text, sizeof(name.text), "recorded.%u", peer_node(p));
        return name;
}

RecordedState peer_load_recorded_state(const Peer *p) {
        uint64_t state = state_read_number(p->hosts->paths->run_dir, record_name(p).text);

        return state <= RECORDED_MAINTENANCE ? (RecordedState) state : RECORDED_NOTHING;
}

/* A host that has booted, is in maintenance or lacks its transport hears no peer, whatever that peer does. corosync begins
 * with a membership of this host alone. The loss itself can keep the gate closed, so a closed gate only delays the record. */
static bool can_notice_loss(const Hosts *hosts) {
        bool is_admitted = hosts->states.gate_open || hosts->states.own.gate != GATE_HOOK;

        return hosts->transport_up_usec != 0 &&
               event_now(hosts->dispatcher->event) >=
                       hosts->transport_up_usec + (is_admitted ? JOIN_USEC : RETURN_USEC);
}

static bool is_expected_back(const Peer *p) {
        return p->left_usec != 0 && event_now(p->hosts->dispatcher->event) < p->left_usec + RETURN_USEC;
}

static bool is_being_powered_off(const Peer *p) {
        const PeerPower *power = &peer_state(p)->power;

        return power->claim_usec != 0 || power->wanted != WANT_NOTHING;
}

/* A member of corosync whose executor restarts keeps its state. So does a host whose evidence only lacks a majority. */
static RecordedState find_state(const Peer *p, bool awaits_power_off) {
        const HostState *h = peer_state(p);

        if (host_is_in_maintenance(h))
                return RECORDED_MAINTENANCE;
        if (peer_backend(p)->off)
                return RECORDED_DOWN;
        if (h->connected)
                return RECORDED_UP;
        if (!host_has_reported(h) || host_is_running(h) || h->record.lasting)
                return p->recorded;
        /* A record about a power-off must not precede the loss. */
        if (awaits_power_off || is_being_powered_off(p))
                return RECORDED_LOST;
        return can_notice_loss(p->hosts) && !is_expected_back(p) ? RECORDED_LOST : p->recorded;
}

static const char *describe_loss(const Peer *p, RecordedState before) {
        if (before == RECORDED_NOTHING)
                return "It has not answered since this host's executor started";
        return p->left_usec != 0 && before == RECORDED_UP
                       ? "It has left without maintenance, and may still run its guests"
                       : "It does not answer, and may still run its guests";
}

static void record_state(Peer *p, RecordedState state) {
        static const char *const results[] = { [RECORDED_UP] = "up",
                [RECORDED_LOST] = "lost",
                [RECORDED_DOWN] = "down",
                [RECORDED_MAINTENANCE] = "maintenance" };
        const HostState *h = peer_state(p);
        RecordedState before = TAKE(p->recorded, state);
        char reason[128];

        /* Its evidence can end a moment before this host sees it join. */
        if (host_is_in_maintenance(h))
                p->left_usec = event_now(p->hosts->dispatcher->event);
        if (state == before)
                return;
        (void) state_write_number(p->hosts->paths->run_dir, record_name(p).text, state);
        /* After a boot or an upgrade, an executor that has just started finds what an earlier one has recorded. */
        if (before == RECORDED_NOTHING && (state == RECORDED_UP || hosts_are_starting(p->hosts)))
                return;
        if (state == RECORDED_UP)
                COPY_STRING(reason, "It has rejoined");
        else if (state == RECORDED_LOST)
                COPY_STRING(reason, describe_loss(p, before));
        else
                (void) snprintf(reason, sizeof(reason), "Its guests count as off (%s)",
                        evidence_to_string((Evidence) h->record.evidence));
        hosts_record_event(p->hosts, h->name, "host-state", NULL, results[state], reason);
}

void peer_record_state(Peer *p) {
        record_state(p, find_state(p, false));
}

void peer_record_delay(Peer *p, const char *reason) {
        char sentence[POWER_MESSAGE_SIZE];

        (void) snprintf(sentence, sizeof(sentence), "Not yet, since %s", reason);
        record_state(p, find_state(p, true));
        hosts_record_event(p->hosts, peer_state(p)->name, "power-off", NULL, "delayed", sentence);
}
