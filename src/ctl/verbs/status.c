/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl status: shows the health model, and the recent activity of each member. */

#include "basic/log.h"
#include "health/health.h"
#include "health/host-views.h"
#include "verbs.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>

/* After the timeout of the health model, which a slow peer may exceed. */
#define HISTORY_USEC (500 * USEC_PER_MSEC)

static const char *ago(uint64_t usec, char buffer[static AGO_SIZE]) {
        if (usec == 0)
                return NULL;
        history_format_ago(usec, buffer);
        return buffer;
}

static void print_members(const Health *h, const MemberHistory *history) {
        static const char
                *const heading[] = { "GROUP", "GUEST", "STATE", "LAST ASKED", "LAST FENCED", "NODE", "HOST",
                        "PROVEN", "FENCEABLE" },
                       *const answers[] = {
                               [HEALTH_UNKNOWN] = "unknown", [HEALTH_NO] = "no", [HEALTH_YES] = "yes"
                       };
        _cleanup_(table_done) Table table = { .n_columns = ELEMENTSOF(heading) };

        table_add_row(&table, heading);
        for (size_t i = 0; i < h->n_members; i++) {
                const HealthMember *member = &h->members[i];
                char asked[AGO_SIZE], fenced[AGO_SIZE], proven[AGO_SIZE];

                table_add_row(&table,
                        (const char *const[]){ or_null(member->group), member->name,
                                member->verdict.state == MEMBER_ABSENT ? "not here"
                                                                       : health_member_state(member),
                                ago(history[i].asked_usec, asked), ago(history[i].fenced_usec, fenced),
                                or_null(member->node), or_null(member->host),
                                ago(history[i].proven_usec, proven),
                                health_member_is_elsewhere(member) ? "elsewhere"
                                                                   : answers[member->verdict.fenceable] });
        }
        (void) puts("");
        table_drop_empty_columns(&table);
        table_print(&table);
}

static bool is_in_a_problem(const Problems *all, const char *text) {
        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];

                if (!p->root && (strstr(p->summary, text) || strstr(p->cause ?: "", text)))
                        return true;
        }
        return false;
}

/* For a host that is lost already, only what will happen by itself; its problem says what a person must do. NULL if there is nothing to say. */
static char *format_outlook(const Health *h, const HealthHost *host) {
        bool is_away = host->state == PEER_DOWN || host->state == PEER_MAINTENANCE;
        bool is_left_to_person = host->state == PEER_UNRESPONSIVE && host->if_lost == IF_LOST_NEEDS_PERSON;
        HealthHost shown = *host;

        if (!*host->switching && (is_away || is_left_to_person))
                return NULL;
        if (host->if_lost == IF_LOST_NEEDS_PERSON && is_in_a_problem(&h->problems, host->why))
                shown.why = "";
        return health_host_outlook(&shown);
}

static void print_hosts(const Health *h) {
        static const char *const heading[] = { "HOST", "STATE", "POWER DEVICES", "IF IT IS LOST" };
        _cleanup_(table_done) Table table = { .n_columns = ELEMENTSOF(heading), .ends_with_prose = true };

        table_add_row(&table, heading);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                _cleanup_free_ char *devices = NULL, *outlook = format_outlook(h, host);

                for (size_t i = 0; i < host->n_devices; i++) {
                        _cleanup_free_ char *device = text_format("%s (%s)", host->devices[i].agent,
                                health_device_is_untested(&host->devices[i]) ? "untested"
                                                                             : host->devices[i].state_text);
                        text_append(&devices, ", ", device);
                }
                table_add_row(
                        &table, (const char *const[]){ host->name, host->state_text, devices, outlook });
        }
        (void) puts("");
        table_drop_empty_columns(&table);
        table_print(&table);
}

/* This host hears no other, so its tables would be wrong. doctor and the JSON have the rest. */
static void print_maintenance(const Health *h) {
        const Problem *p = problems_find(&h->problems, PROBLEM_COROSYNC_STOPPED, NULL);
        _cleanup_free_ char *commands = NULL;

        assert(p && p->key == PROBLEM_COROSYNC_STOPPED_MAINTENANCE);
        for (size_t i = 0; i < p->n_commands; i++)
                text_append(&commands, " && ", p->commands[i]);
        output_line("%s", h->summary);
        output_line("%c%s: %s", toupper((unsigned char) p->cure[0]), p->cure + 1, commands);
}

/* Without a cure, since that of its cause must be the first one. */
static void print_waiting(const Problems *all) {
        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];

                if (p->kind != PROBLEM_FENCE_WAITING)
                        continue;
                _cleanup_free_ char *title = problem_title(p->summary, p->host);
                output_labelled(COLOUR_RED, "Blocked:", " %s", title);
        }
}

static void print_problems(const Problems *all) {
        _cleanup_free_ Problem **list = must(calloc(all->n + 1, sizeof(*list)));
        Problems shown = { .list = list };

        /* As an effect, a fence that waits would only repeat its line at the top. */
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->kind != PROBLEM_FENCE_WAITING || !all->list[i]->root)
                        list[shown.n++] = all->list[i];
        if (shown.n > 0)
                (void) puts("");
        for (unsigned rank = 0; rank < RANK_MAX; rank++)
                for (size_t i = 0; i < shown.n; i++)
                        if (problem_rank(list[i]) == rank)
                                problem_print(list[i], &shown);
}

static void print_text(const Health *h, const MemberHistory *history) {
        _cleanup_free_ char *transports = NULL;

        if (facts_are_in_maintenance(h->facts)) {
                print_maintenance(h);
                return;
        }
        output_prose("%s", h->summary);
        print_waiting(&h->problems);
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (facts_have_transport(h->facts, transport))
                        text_append(&transports, ", ", transport_names[transport]);
        if (transports)
                output_line("Accepting requests over %s.", transports);
        if (*h->facts->executor.backend_text)
                output_line("Backend: %s.", h->facts->executor.backend_text);
        if (h->n_members > 0)
                print_members(h, history);
        if (h->hosts[0].if_lost != IF_LOST_NOT_SAID)
                print_hosts(h);
        print_problems(&h->problems);
}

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

static void print_json(const Health *h, const MemberHistory *history) {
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
        (json ? print_json : print_text)(&h, history);
        return h.ready ? EXIT_SUCCESS : EXIT_FAILURE;
}
