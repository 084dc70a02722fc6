/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl status: shows the health model, and the recent activity of each member. */

#include "basic/log.h"
#include "health/health.h"
#include "health/host-views.h"
#include "health/sources/gathering.h"
#include "journal/history-news.h"
#include "verbs.h"
#include "verbs/status-screen.h"

/* After the timeout of the health model, which a slow peer may exceed. */
#define HISTORY_USEC (500 * USEC_PER_MSEC)

static void put_member(json_object *object, const HealthMember *member, const MemberHistory *history) {
        put_string(object, "name", member->name);
        put_string(object, "uuid", or_null(member->uuid));
        put_string(object, "node", or_null(member->node));
        put_string(object, "host", or_null(member->host));
        put_string(object, "state", health_member_state(member));
        put_bool(object, "fenceable", member->verdict.fenceable == HEALTH_YES);
        put_bool(object, "elsewhere", health_member_is_elsewhere(member));
        health_put_answer(object, "fenceable_if_crashed", member->verdict.fenceable_if_crashed);
        health_put_answer(object, "fenceable_if_host_dies", member->verdict.fenceable_if_host_dies);
        put_string(object, "reason", member->reason);
        put_time(object, "last_asked", history->asked_usec);
        put_time(object, "last_fenced", history->fenced_usec);
        put_time(object, "last_proven", history->proven_usec);
}

static void put_waiting(json_object *array, const ExecutorFacts *e) {
        for (size_t i = 0; i < e->n_waiting; i++) {
                const WaitingFence *fence = &e->waiting[i];
                json_object *object = put_object(array, NULL);

                put_string(object, "requester", fence->requester);
                put_string(object, "action", fence->action);
                put_string(object, "target", fence->target);
                put_time(object, "since", fence->since_usec);
                put_string(object, "waits_for", fence->wait_text);
                put_string(object, "backend", or_null(fence->backend));
        }
}

static void put_maintenance(json_object *document, const HostFacts *f) {
        const Maintenance *m = &f->executor.maintenance;

        if (!facts_are_in_maintenance(f)) {
                put_null(document, "maintenance");
                return;
        }
        json_object *object = put_object(document, "maintenance");
        put_time(object, "since", m->since_usec);
        put_string(object, "user", or_null(m->user));
        put_bool(object, "acknowledged", m->stage == MAINTENANCE_ACKNOWLEDGED);
}

static uint64_t time_of_newest_record(const Health *h) {
        const ExecutorFacts *e = &h->facts->executor;
        uint64_t usec = history_time_of_newest(gathering_history(h->gathering));

        for (size_t i = 0; i < e->n_verdicts; i++)
                usec = history_news_newest(e->verdicts[i].document, usec);
        return usec;
}

static void print_json(const Health *h, const MemberHistory *history, const Screen *screen) {
        json_object *document = output_document(), *members = NULL;

        put_bool(document, "ready", h->ready);
        put_bool(document, "fully_ready", h->fully_ready);
        put_string(document, "summary", h->summary);
        put_string(document, "host", h->host);
        put_string(document, "backend", or_null(h->facts->executor.backend_text));
        json_object *transports = put_array(document, "transports");
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (facts_have_transport(h->facts, transport))
                        put_string(transports, NULL, transport_names[transport]);
        problems_put(document, "problems", &h->problems);
        json_object_object_add(document, "hosts", health_hosts_to_json(h));
        put_time(document, "paused_until", h->facts->executor.paused_until_usec);
        put_maintenance(document, h->facts);
        put_waiting(put_array(document, "waiting"), &h->facts->executor);
        json_object *groups = put_array(document, "groups");
        for (size_t i = 0; i < h->n_members; i++) {
                if (i == 0 || !streq(h->members[i - 1].group, h->members[i].group)) {
                        json_object *group = put_object(groups, NULL);

                        put_string(group, "name", h->members[i].group);
                        members = put_array(group, "members");
                }
                put_member(put_object(members, NULL), &h->members[i], &history[i]);
        }
        put_number(document, "newest_record_usec", (int64_t) time_of_newest_record(h));
        screen_put(document, screen);
        output_print(document);
}

int verb_status(int argc, char *argv[]) {
        uint64_t began = now_monotonic(), timeout_usec = HEALTH_TIMEOUT_USEC;
        _cleanup_(health_done) Health h = {};
        bool json = false;
        const Option options[] = {
                { "timeout", "SECONDS", "wait this long for a slow engine or fence agent. Default: 3",
                        .parse = health_parse_timeout, .value = &timeout_usec },
                OPTION_JSON(&json),
                {},
        };
        const Syntax syntax = {
                .usage = "status [--json] [--timeout=SECONDS]",
                .description =
                        "Shows whether every group member could be fenced now, and exits with 1 if not.",
                .options = options,
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (n_operands > 0) {
                log_error("status takes no arguments. Usage: fence-virtctl %s", syntax.usage);
                return EXIT_USAGE;
        }

        r = health_load(timeout_usec, &h);
        if (r < 0)
                return health_report_error(r, json);
        uint64_t now = now_monotonic(), end_usec = now > began + timeout_usec ? now : began + timeout_usec;
        _cleanup_free_ MemberHistory *history = health_load_history(&h, end_usec + HISTORY_USEC);
        _cleanup_(screen_done) Screen screen = screen_compose(&h, history);
        if (json)
                print_json(&h, history, &screen);
        else
                screen_print(&screen);
        return h.ready ? EXIT_SUCCESS : EXIT_FAILURE;
}
