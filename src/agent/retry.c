/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "retry.h"
#include "basic/log.h"
#include "cluster-links.h"
#include "cluster-nodes.h"
#include "io.h"

#include <stdio.h>

/* Follow-up requests are optional, so their timeout is short. */
#define FOLLOW_UP_USEC_MAX (5 * USEC_PER_SEC)

/* Pacemaker waits for the agent's exit, and the fence has succeeded by then. */
#define START_USEC_MAX (4 * USEC_PER_SEC)

/* The host can do without an announcement or a report, so they must not delay the request much. */
#define ANNOUNCE_USEC_MAX USEC_PER_SEC
#define REPORT_USEC_MAX   (4 * USEC_PER_SEC)

/* Exponential back-off between attempts. */
#define PAUSE_USEC_MIN (100 * USEC_PER_MSEC)
#define PAUSE_USEC_MAX USEC_PER_SEC

/* How long to retry a host that keeps disconnecting. Power actions get longer, to outlast a host upgrade. */
#define RETRY_POWER_USEC (5 * USEC_PER_SEC)
#define RETRY_QUERY_USEC USEC_PER_SEC
/* For an absent host. Pacemaker runs the agent twice before it tries the device of the next one. */
#define RETRY_ABSENT_USEC (2 * USEC_PER_SEC)
/* A host that rejects a request disconnects within this time. A later disconnect means that it was processing it. */
#define REJECT_USEC USEC_PER_SEC

typedef struct Backoff {
        RetryClass retry; /* the same for all attempts since `since` */
        uint64_t since;
        uint64_t pause; /* after the last attempt */
        bool logged;
} Backoff;

static uint64_t retry_timeout(Action action, RetryClass retry) {
        if (retry == RETRY_UNREACHABLE && action_has_target(action))
                return UINT64_MAX;
        if (retry == RETRY_ABSENT && action_has_target(action))
                return RETRY_ABSENT_USEC;
        return action_changes_power(action) ? RETRY_POWER_USEC : RETRY_QUERY_USEC;
}

/* Called after each attempt, which started at `began`. */
static bool should_retry(Backoff *backoff, const RequestSpec *spec, const ReplyParser *rp, uint64_t began) {
        uint64_t now = now_monotonic();
        bool worked = (rp->retry == RETRY_DISCONNECTED || rp->retry == RETRY_IN_DOUBT) &&
                      now >= began + REJECT_USEC;

        if (rp->retry == RETRY_NEVER || (rp->retry == RETRY_IN_DOUBT && spec->action == ACTION_REBOOT))
                return false;
        if (worked || rp->retry != backoff->retry)
                *backoff = (Backoff){
                        .retry = rp->retry, .since = worked ? now : began, .logged = backoff->logged
                };
        backoff->pause = backoff->pause == 0 ? PAUSE_USEC_MIN : min_usec(2 * backoff->pause, PAUSE_USEC_MAX);
        now += backoff->pause;
        return now < spec->deadline && now - backoff->since < retry_timeout(spec->action, rp->retry);
}

static void wait_for_next(Backoff *backoff, const RequestSpec *spec, const ReplyParser *rp) {
        uint64_t now = now_monotonic();

        if (backoff->pause == PAUSE_USEC_MAX && !backoff->logged && rp->retry == RETRY_UNREACHABLE) {
                log_info("%s. Trying again for up to %u s", rp->reason,
                        (unsigned) ((spec->deadline - now) / USEC_PER_SEC));
                backoff->logged = true;
        } else
                log_debug("%s. Trying again", rp->reason);
        sleep_usec(backoff->pause);
}

/* Sends a null request about the request. True if a host has replied that may know extensions: with a key, ours speak FX2. */
static bool send_extension(
        const Transport *t, const RequestSpec *spec, const Extension *extension, uint64_t deadline) {
        const RequestSpec null = { .options = spec->options,
                .key = spec->key,
                .action = ACTION_NULL,
                .deadline = deadline,
                .extension = extension };
        _cleanup_(reply_parser_done) ReplyParser parser = {};

        request_start_parser(&null, &parser);
        t->run_request(&null, &parser);
        return parser.state == PARSER_COMPLETE && (parser.tagged || !spec->key);
}

static bool may_mix_up_replies(const Transport *t, const RequestSpec *spec) {
        return t->announce == ANNOUNCE_WITH_FX2_KEY && !auth_key_is_fx2_only(spec->key);
}

/* Tells the host which node Pacemaker means. */
static void announce_node(const Transport *t, const RequestSpec *spec) {
        const Extension announcement = request_refer(spec, EXTENSION_ANNOUNCE);

        if (announcement.node[0] && t->announce != ANNOUNCE_NEVER && !may_mix_up_replies(t, spec))
                (void) send_extension(t, spec, &announcement,
                        now_monotonic() + min_usec(usec_until(spec->deadline) / 8, ANNOUNCE_USEC_MAX));
}

/* A monitor that is typed by hand must not pass for that of a device with a map. */
static bool has_report(const RequestSpec *spec) {
        return spec->action == ACTION_MONITOR &&
               (spec->options->is_from_input || spec->options->node_names) && cluster_is_running();
}

/* corosync is asked after the first part. So the host can count the ages in the report from that, however long the rest takes. */
static void report_nodes(const Transport *t, const RequestSpec *monitor) {
        uint64_t deadline = now_monotonic() + min_usec(usec_until(monitor->deadline) / 4, REPORT_USEC_MAX);
        /* On a channel, the late reply to a part would be taken for that to the monitor. */
        uint64_t reply_deadline = t->announce == ANNOUNCE_NEVER ? monitor->deadline : deadline;
        Extension part = request_refer(monitor, EXTENSION_REPORT);
        char text[NODE_REPORT_SIZE];

        if (!send_extension(t, monitor, &part, reply_deadline))
                return;
        const NodeReport report = cluster_nodes_report();
        node_report_format(&report, text);
        log_debug("Reporting the nodes: %s", text);
        for (const char *rest = text; *rest && now_monotonic() < deadline; rest += strlen(part.node)) {
                part.part++;
                (void) snprintf(part.node, sizeof(part.node), "%.*s", EXTENSION_PART_MAX, rest);
                if (!send_extension(t, monitor, &part, reply_deadline))
                        return;
        }
}

static void retry_loop(const Transport *t, const RequestSpec *spec, ReplyParser *ret) {
        char lost[sizeof(ret->reason)] = ""; /* the last error after a host may have received the request */
        bool fresh = true;
        RequestSpec again = *spec;
        Backoff backoff = {};
        uint8_t seqno[4];

        for (;;) {
                uint64_t began = now_monotonic();

                if (fresh)
                        again.seqno = request_make_seqno(seqno) < 0 ? NULL : seqno;
                if (fresh && again.seqno)
                        announce_node(t, &again);
                if (fresh && again.seqno && has_report(spec))
                        report_nodes(t, &again);
                request_start_parser(spec, ret);
                t->run_request(&again, ret);
                if (ret->verdict == VERDICT_NO_REPLY)
                        memcpy(lost, ret->reason, sizeof(lost));
                if (!should_retry(&backoff, spec, ret, began))
                        break;
                wait_for_next(&backoff, spec, ret);
                /* fence_virtd disconnects if it has just answered a request with the same sequence number. */
                fresh = ret->retry == RETRY_IN_DOUBT;
        }
        if (ret->retry != RETRY_NEVER && lost[0])
                reply_parser_fail(ret, VERDICT_NO_REPLY, "%s", lost);
}

void request_follow_up(const Transport *t, const RequestSpec *spec, Action action, ReplyParser *ret) {
        RequestSpec more = *spec;

        more.action = action;
        more.deadline = deadline_within(spec->deadline, FOLLOW_UP_USEC_MAX);
        request_start_parser(&more, ret);
        t->run_request(&more, ret);
}

static void confirm_off(const Transport *t, const RequestSpec *off, ReplyParser *ret) {
        _cleanup_(reply_parser_done) ReplyParser status = {};

        request_follow_up(t, off, ACTION_STATUS, &status);
        if (status.verdict == VERDICT_SUCCESS)
                reply_parser_fail(ret, VERDICT_FAILED,
                        "The host reported success, but the domain's status is still on");
        else
                log_debug("%s",
                        status.verdict == VERDICT_OFF ? "Status confirmed as off" : "Status not confirmed");
}

/* A failure in v1 may be a second host's late reply to the report. */
static void confirm_failed_monitor(const Transport *t, const RequestSpec *monitor, ReplyParser *ret) {
        if (ret->verdict != VERDICT_FAILED || ret->tagged || now_monotonic() >= monitor->deadline ||
                !may_mix_up_replies(t, monitor) || !has_report(monitor))
                return;
        sleep_usec(PAUSE_USEC_MIN); /* nothing listens meanwhile */
        request_start_parser(monitor, ret);
        t->run_request(monitor, ret);
}

void request_with_retry(const Transport *t, const RequestSpec *spec, ReplyParser *ret) {
        retry_loop(t, spec, ret);
        confirm_failed_monitor(t, spec, ret);
        if (spec->action == ACTION_OFF && ret->verdict == VERDICT_SUCCESS && !ret->tagged)
                confirm_off(t, spec, ret);
}

/* The status comes after the reboot. Before it, it would delay the kill, and in protocol v1 its late reply could pass for the reboot's. */
void request_start_if_off(const Transport *t, const RequestSpec *reboot) {
        _cleanup_(reply_parser_done) ReplyParser status = {}, on = {};
        const char *target = reboot->options->target;
        RequestSpec spec = *reboot;

        spec.deadline = now_monotonic() + START_USEC_MAX;
        spec.action = ACTION_STATUS;
        retry_loop(t, &spec, &status);
        if (status.verdict == VERDICT_SUCCESS)
                return;
        if (status.verdict == VERDICT_OFF) {
                spec.action = ACTION_ON;
                retry_loop(t, &spec, &on);
        }
        if (on.verdict == VERDICT_SUCCESS)
                log_info("%s was off, and has been started", target);
        else
                log_warning(
                        "%s is fenced, but may stay off: the host has not confirmed %s. For the reason, run on the host: fence-virtctl history",
                        target, status.verdict == VERDICT_OFF ? "its start" : "its status");
}
