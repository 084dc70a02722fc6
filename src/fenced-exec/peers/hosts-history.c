/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Names the states of the peers, and records their changes for "fence-virtctl history". */

#include "peers/hosts-private.h"

#define JOIN_USEC (10 * USEC_PER_SEC)

const char *evidence_to_string(Evidence evidence) {
        return evidence == EVIDENCE_FENCED        ? "fenced by Pacemaker"
               : evidence == EVIDENCE_POWERED_OFF ? "off according to its power device"
               : evidence == EVIDENCE_MAINTENANCE ? "left with no fenceable domain running"
                                                  : "confirmed by an operator";
}

const char *peer_state_to_string(const Peer *p) {
        const Backend *b = peer_backend(p);

        return !b->unresponsive                                         ? "up"
               : !b->off                                                ? "unresponsive"
               : peer_state(p)->record.evidence == EVIDENCE_MAINTENANCE ? "maintenance"
                                                                        : "down";
}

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

/* A host that has booted, is in maintenance or lacks its transport hears no peer, whatever that peer does. corosync begins
 * with a membership of this host alone. */
static bool can_notice_loss(const Hosts *hosts) {
        return hosts->transport_up_usec != 0 &&
               event_now(hosts->dispatcher->event) >= hosts->transport_up_usec + JOIN_USEC &&
               (hosts->states.gate_open || hosts->states.own.gate != GATE_HOOK);
}

/* A member of corosync whose executor restarts keeps its state. */
static RecordedState find_state(const Peer *p) {
        const HostState *h = peer_state(p);

        if (peer_backend(p)->off)
                return h->record.evidence == EVIDENCE_MAINTENANCE ? RECORDED_MAINTENANCE : RECORDED_DOWN;
        if (h->connected)
                return RECORDED_UP;
        return host_has_reported(h) && !host_is_running(h) && can_notice_loss(p->hosts) ? RECORDED_LOST
                                                                                        : p->recorded;
}

void peer_record_state(Peer *p) {
        static const char *const results[] = { [RECORDED_UP] = "up",
                [RECORDED_LOST] = "lost",
                [RECORDED_DOWN] = "down",
                [RECORDED_MAINTENANCE] = "maintenance" };
        const HostState *h = peer_state(p);
        RecordedState state = find_state(p), before = TAKE(p->recorded, state);
        char reason[128];

        /* An executor that has just started finds what an earlier one has recorded. */
        if (state == before ||
                (before == RECORDED_NOTHING && (state == RECORDED_UP || hosts_are_starting(p->hosts))))
                return;
        if (state == RECORDED_UP)
                COPY_STRING(reason, "It has rejoined");
        else if (state == RECORDED_LOST)
                COPY_STRING(reason, before == RECORDED_NOTHING
                                            ? "It has not answered since this host's executor started"
                                            : "It does not answer, and may still run its guests");
        else
                (void) snprintf(reason, sizeof(reason), "Its guests count as off (%s)",
                        evidence_to_string((Evidence) h->record.evidence));
        hosts_record_event(p->hosts, h->name, "host-state", NULL, results[state], reason);
}
