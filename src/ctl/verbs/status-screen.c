/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "verbs/status-screen.h"
#include "health/host-views.h"
#include "health/rules/incident.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>

static const struct {
        const char *name, *label;
        Colour colour;
} line_kinds[_LINE_KIND_MAX] = {
        [LINE_VERDICT] = { "verdict", "" },
        [LINE_INCIDENT] = { "incident", "" },
        [LINE_NEEDS_PERSON] = { "needs-person", "This needs you: ", COLOUR_RED },
        [LINE_WAIT] = { "wait", "No action needed; ", COLOUR_GREEN },
        [LINE_BLOCKED] = { "blocked", "Blocked: ", COLOUR_RED },
        [LINE_NOTE] = { "note", "" },
};

/* --- the tables --- */

static const char *ago(uint64_t usec, char buffer[static AGO_SIZE]) {
        if (usec == 0)
                return NULL;
        history_format_ago(usec, buffer);
        return buffer;
}

static const char *describe_state(const HealthMember *member) {
        if (member->is_uncreated)
                return "not created";
        return member->verdict.state == MEMBER_ABSENT ? "not here" : health_member_state(member);
}

static const char *describe_fenceable(const HealthMember *member) {
        static const char *const answers[] = {
                [HEALTH_UNKNOWN] = "unknown", [HEALTH_NO] = "no", [HEALTH_YES] = "yes"
        };

        if (member->is_uncreated)
                return "not yet";
        return health_member_is_elsewhere(member) ? "elsewhere" : answers[member->verdict.fenceable];
}

static Table make_members(const Health *h, const MemberHistory *history, bool is_incident) {
        static const char *const heading[] = { "GROUP", "GUEST", "STATE", "LAST ASKED", "LAST FENCED",
                "NODE", "HOST", "PROVEN", "FENCEABLE" };
        Table table = { .n_columns = ELEMENTSOF(heading) };

        table_add_row(&table, heading);
        for (size_t i = 0; i < h->n_members; i++) {
                const HealthMember *member = &h->members[i];
                uint64_t fenced_usec =
                        executor_last_fence(&h->facts->executor, member->uuid, history[i].fenced_usec);
                char asked[AGO_SIZE], fenced[AGO_SIZE], proven[AGO_SIZE];

                table_add_row(&table,
                        (const char *const[]){ or_null(member->group), member->name, describe_state(member),
                                ago(is_incident ? 0 : history[i].asked_usec, asked),
                                ago(fenced_usec, fenced), or_null(member->node), or_null(member->host),
                                ago(is_incident ? 0 : history[i].proven_usec, proven),
                                describe_fenceable(member) });
        }
        table_drop_empty_columns(&table);
        return table;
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
        bool is_left_to_person =
                host->state == PEER_UNRESPONSIVE &&
                (host->if_lost == IF_LOST_NEEDS_PERSON || host->silence == SILENCE_NO_EXECUTOR ||
                        host->silence == SILENCE_CONNECTED || host->silence == SILENCE_ANSWERS);
        HealthHost shown = *host;

        if (!*host->switching && (is_away || is_left_to_person))
                return NULL;
        if (host->if_lost == IF_LOST_NEEDS_PERSON && is_in_a_problem(&h->problems, host->why))
                shown.why = "";
        return health_host_outlook(&shown);
}

static Table make_hosts(const Health *h, bool is_incident) {
        const char *const heading[] = { "HOST", "STATE", "POWER DEVICES",
                is_incident ? "OUTLOOK" : "IF IT IS LOST" };
        Table table = { .n_columns = ELEMENTSOF(heading), .ends_with_prose = true };

        table_add_row(&table, heading);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                _cleanup_free_ char *devices = NULL, *outlook = is_incident && health_host_is_up(host)
                                                                        ? NULL
                                                                        : format_outlook(h, host);

                for (size_t i = 0; i < host->n_devices; i++) {
                        _cleanup_free_ char *device = text_format("%s (%s)", host->devices[i].agent,
                                health_device_is_untested(&host->devices[i]) ? "untested"
                                                                             : host->devices[i].state_text);
                        text_append(&devices, ", ", device);
                }
                table_add_row(
                        &table, (const char *const[]){ host->name, host->state_text, devices, outlook });
        }
        table_drop_empty_columns(&table);
        return table;
}

/* --- the first lines --- */

/* NOLINTNEXTLINE(readability-non-const-parameter): it takes the strings, and frees them later */
static void add_line(Screen *s, LineKind kind, char *text, char *command) {
        s->lines = must(array_grow(s->lines, s->n_lines, sizeof(*s->lines)));
        s->lines[s->n_lines++] = (ScreenLine){ kind, text, command };
}

static void add_action(Screen *s, const Problem *p, LineKind kind) {
        char *command, *text = problem_action(p, &command);

        add_line(s, kind, text, command);
}

static void add_incident(Screen *s, const Health *h, const Problem *p) {
        if (!strstr(h->summary, p->summary) && p->kind != PROBLEM_FENCE_WAITING) {
                _cleanup_free_ char *title = problem_title(p->summary, p->host);

                add_line(s, LINE_INCIDENT, text_format("%s.", title), NULL);
        }
        add_action(s, p, p->ends_by_itself ? LINE_WAIT : LINE_NEEDS_PERSON);
        ProblemKey kind = incident_blocked_kind(&h->problems);
        for (size_t i = 0; i < h->problems.n; i++) {
                const Problem *fence = h->problems.list[i];

                if (fence->kind == kind && (kind == PROBLEM_FENCE_WAITING || fence->root == p))
                        add_line(s, LINE_BLOCKED, problem_title(fence->summary, fence->host), NULL);
        }
}

static void add_notes(Screen *s, const HostFacts *f) {
        _cleanup_free_ char *transports = NULL;

        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (facts_have_transport(f, transport))
                        text_append(&transports, ", ", transport_names[transport]);
        if (transports)
                add_line(s, LINE_NOTE, text_format("Accepting requests over %s.", transports), NULL);
        if (*f->executor.backend_text)
                add_line(s, LINE_NOTE, text_format("Backend: %s.", f->executor.backend_text), NULL);
}

/* A guest that uses the network may not be identified, and one on another host asks there. */
static void note_silent_groups(Screen *s, const HostFacts *f, const MemberHistory *history) {
        _cleanup_free_ char *groups = NULL;

        for (size_t first = 0, n; geteuid() == 0 && first < f->n_members; first += n) {
                bool is_silent = *f->members[first].group;

                n = facts_group_size(f, first);
                for (size_t i = first; i < first + n; i++)
                        is_silent = is_silent && history[i].asked_usec == 0 &&
                                    facts_member_is_here(f, &f->members[i]) &&
                                    facts_member_needs_no_network(f, &f->members[i]);
                if (is_silent)
                        text_append(&groups, ", ", f->members[first].group);
        }
        if (groups)
                add_line(s, LINE_NOTE,
                        text_format("No guest of %s has asked yet, so its cluster may have no fence device.",
                                groups),
                        NULL);
}

/* --- the whole --- */

/* As an effect, a fence that waits would only repeat its line at the top. */
static Problems order_problems(const Problems *all) {
        Problems shown = { .list = must(calloc(all->n + 1, sizeof(*shown.list))) };

        for (unsigned rank = 0; rank < RANK_MAX; rank++)
                for (size_t i = 0; i < all->n; i++) {
                        Problem *p = all->list[i];

                        if (problem_rank(p) == rank && (p->kind != PROBLEM_FENCE_WAITING || !p->root))
                                shown.list[shown.n++] = p;
                }
        return shown;
}

static Severity judge_screen(const Health *h, const Problem *incident) {
        bool is_blocked = false, is_partial = false;

        for (size_t i = 0; i < h->problems.n; i++) {
                is_blocked = is_blocked || h->problems.list[i]->kind == PROBLEM_FENCE_WAITING;
                is_partial = is_partial || h->problems.list[i]->kind == PROBLEM_HOST_NOT_CHECKED;
        }
        if (!h->ready || is_blocked)
                return SEVERITY_FAIL;
        return !h->fully_ready || incident || is_partial ? SEVERITY_WARN : SEVERITY_OK;
}

Screen screen_compose(const Health *h, const MemberHistory *history) {
        const Problem *incident = incident_find(&h->problems);
        Screen s = { .severity = judge_screen(h, incident) };

        add_line(&s, LINE_VERDICT, text_format("%s", h->summary), NULL);
        /* This host hears no other, so its tables would be wrong. doctor and the JSON have the rest. */
        if (facts_are_in_maintenance(h->facts)) {
                const Problem *p = problems_find(&h->problems, PROBLEM_COROSYNC_STOPPED, NULL);

                assert(p && p->key == PROBLEM_COROSYNC_STOPPED_MAINTENANCE);
                add_action(&s, p, LINE_NOTE);
                s.lines[1].text[0] = (char) toupper((unsigned char) s.lines[1].text[0]);
                return s;
        }
        if (incident)
                add_incident(&s, h, incident);
        else
                add_notes(&s, h->facts);
        if (h->ready && !incident)
                note_silent_groups(&s, h->facts, history);
        if (h->n_members > 0)
                s.members = make_members(h, history, incident);
        if (h->hosts[0].if_lost != IF_LOST_NOT_SAID)
                s.hosts = make_hosts(h, incident);
        s.problems = order_problems(&h->problems);
        return s;
}

void screen_done(Screen *s) {
        for (ScreenLine *line = s->lines; line < s->lines + s->n_lines; line++) {
                free(line->text);
                free(line->command);
        }
        free(s->lines);
        table_done(&s->members);
        table_done(&s->hosts);
        free(s->problems.list);
}

static void print_table(const Table *t) {
        if (t->n_cells == 0)
                return;
        (void) puts("");
        table_print(t);
}

void screen_print(const Screen *s) {
        for (const ScreenLine *line = s->lines; line < s->lines + s->n_lines; line++) {
                output_labelled(
                        line_kinds[line->kind].colour, line_kinds[line->kind].label, "%s", line->text);
                if (line->command)
                        output_line("    %s", line->command);
        }
        print_table(&s->members);
        print_table(&s->hosts);
        if (s->problems.n > 0)
                (void) puts("");
        for (size_t i = 0; i < s->problems.n; i++)
                problem_print(s->problems.list[i], &s->problems);
}

void screen_put(json_object *document, const Screen *s) {
        json_object *screen = put_object(document, "screen"), *lines = put_array(screen, "lines");

        for (const ScreenLine *line = s->lines; line < s->lines + s->n_lines; line++) {
                json_object *object = put_object(lines, NULL);

                put_string(object, "kind", line_kinds[line->kind].name);
                put_string(object, "label", line_kinds[line->kind].label);
                put_string(object, "text", line->text);
                put_string(object, "command", line->command);
        }
        put_table(screen, "members", &s->members);
        put_table(screen, "hosts", &s->hosts);
        problems_put_shown(screen, &s->problems);
        put_string(screen, "severity", severity_name(s->severity));
        put_clock(screen, "time");
}
