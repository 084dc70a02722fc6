/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl test: checks one group without touching a domain. With --real, it then watches a fence that the operator has the guests'
 * cluster request. It sends no request itself: only the cluster's own shows that its host map is right. */

#include "basic/log.h"
#include "doctor/doctor.h"
#include "health/causes.h"
#include "util/host-map.h"
#include "util/waiting.h"
#include "verbs.h"
#include "verbs/record-verdict.h"

#define TIMEOUT_DEFAULT_USEC (120 * USEC_PER_SEC)
#define TIMEOUT_MAX_USEC     (3600 * USEC_PER_SEC)

typedef struct TestOptions {
        const char *group;
        const char *target; /* a name or UUID; NULL for the running member whose last proof is oldest */
        const char *target_node; /* if the target was given as a node */
        uint64_t timeout_usec; /* for the request, and again for the guest's return */
        bool real, confirmed, json;
} TestOptions;

typedef struct Watch {
        Doctor *doctor;
        const TestOptions *options;
        const HealthMember *members, *target;
        size_t n_members;
        uint64_t started_usec; /* CLOCK_REALTIME, like the records */
} Watch;

/* Prints a line of progress, with the time of the event unless that is 0. */
_printf_(3, 4) static void print_progress(const Watch *w, uint64_t usec, const char *format, ...) {
        char when[32] = "";
        va_list arguments;

        va_start(arguments, format);
        _cleanup_free_ char *text = text_vformat(format, arguments);
        va_end(arguments);
        if (usec > 0)
                (void) snprintf(when, sizeof(when), "%6.1f s  ",
                        usec > w->started_usec ? (double) (usec - w->started_usec) / USEC_PER_SEC : 0);
        if (w->options->json)
                log_info("%s%s", when, text);
        else
                output_labelled(COLOUR_NONE, when, "%s", text);
}

static const char *node_of(const HealthMember *member) {
        return *member->node ? member->node : member->name;
}

static bool is_on(const HealthMember *member) {
        return streq(member->state, "on");
}

static bool is_local(const Watch *w, const HealthMember *member) {
        return w->doctor->health.n_hosts <= 1 || streq(member->host, w->doctor->health.host);
}

/* Only the hosts of the requester and of the target record a request, and the cluster chooses the requester. */
static const HealthMember *choose_target(const Watch *w) {
        const char *wanted = w->options->target;
        const HealthMember *best = NULL;
        uint64_t oldest = UINT64_MAX;

        for (const HealthMember *member = w->members; member && member < w->members + w->n_members;
                member++) {
                uint64_t proven = history_of_member(NULL, member->uuid).proven_usec;

                if (is_on(member) && is_local(w, member) && proven <= oldest &&
                        (!wanted || streq(wanted, member->name) || uuid_equal(wanted, member->uuid))) {
                        best = member;
                        oldest = proven;
                }
        }
        return best;
}

static bool confirm(const Watch *w) {
        _cleanup_free_ char *answer = NULL;
        const char *name = wire_target_is_valid(w->target->name) ? w->target->name : w->target->uuid;

        if (w->options->confirmed)
                return true;
        (void) fprintf(stderr, "This power-cycles %s. Type its name to go on: ", name);
        if (getline(&answer, &(size_t){ 0 }, stdin) < 0) {
                (void) fputc('\n', stderr);
                return false;
        }
        answer[strcspn(answer, "\n")] = '\0';
        return streq(answer, name) || (*answer && streq(answer, w->options->target_node ?: ""));
}

static void instruct(const Watch *w) {
        _cleanup_free_ char *node = shell_quote(node_of(w->target));
        const char *where = "another node of the cluster";

        for (size_t i = w->n_members; i-- > 0;)
                if (&w->members[i] != w->target && is_on(&w->members[i]))
                        where = node_of(&w->members[i]);
        _cleanup_free_ char *commands = text_format(
                "Now run on %s:  pcs stonith fence %s   (or: crm node fence %s)", where, node, node);
        if (w->options->json)
                log_info("%s", commands);
        else
                output_line("%s", commands);
}

static const char *requester_of(const HistoryRecord *record) {
        return *record->source ? record->source : "an unknown client";
}

/* For a request that shows, or suggests, that the cluster's host map is wrong. */
static void report_host_map(const Watch *w, const char *key, const HistoryRecord *record) {
        _cleanup_free_ HostMapEntry *entries = must(calloc(w->n_members, sizeof(*entries)));
        bool has_nodes = false;
        char device[DEVICE_ID_SIZE];

        for (size_t i = 0; i < w->n_members; i++) {
                const HealthMember *member = &w->members[i];

                entries[i] = (HostMapEntry){ *member->node ? member->node : NULL, member->name,
                        *member->uuid ? member->uuid : NULL };
                has_nodes |= *member->node != '\0';
        }
        _cleanup_free_ char *map = must(host_map_format(entries, w->n_members));
        host_map_device_id(w->target->group, device);
        problem_add(&w->doctor->checks, key, w->target->name, "node", node_of(w->target), "requester",
                requester_of(record), "target", *record->target ? record->target : "an unknown domain",
                "reason", record->reason, "device", device, "map", map, "remark",
                has_nodes ? "" : ", with the node's name before each colon");
}

static void report_request(const Watch *w, const HistoryRecord *record) {
        const char *target = *record->target ? record->target : "a domain";

        print_progress(w, record->usec - record->duration_usec, "%s asks for %s of %s", requester_of(record),
                streq(record->action, "off") ? "a power-off" : "a reboot", target);
        if (!history_record_is_fence(record)) {
                print_progress(w, record->usec, "%s%s%s", *record->result ? record->result : "refused",
                        *record->reason ? ": " : "", record->reason);
                return;
        }
        print_progress(w, record->usec, "%s is off: %s", target,
                streq(record->proof, "pidfd") ? "its QEMU process has exited" : "the backend confirms it");
        if (streq(record->result, "rebooted"))
                print_progress(w, record->usec, "%s is started again", target);
}

/* True if the target was fenced; *r is then the record. */
static bool await_fence(const Watch *w, HistoryRecord *record) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        Problems *checks = &w->doctor->checks;
        const char *name = w->target->name;
        HistoryRecord suspect = {};
        WAITING_FOR(w->options->timeout_usec, "the cluster to fence %s", name);
        int r;

        while ((r = history_next(w->doctor->history, deadline, record)) > 0) {
                TestVerdict verdict =
                        record_verdict(record, w->target, w->members, w->n_members, w->started_usec);

                if (verdict != TEST_UNRELATED)
                        report_request(w, record);
                switch (verdict) {
                case TEST_UNRELATED:
                        break;
                case TEST_PENDING:
                case TEST_SUSPECT:
                        suspect = *record;
                        break;
                case TEST_WRONG_TARGET:
                        report_host_map(w,
                                history_record_is_fence(record) ? "wrong-target/fenced" : "wrong-target",
                                record);
                        return false;
                case TEST_FAILED:
                        problem_add(checks, "fence-failed", name, "reason", record->reason);
                        return false;
                case TEST_NO_PROOF:
                        problem_add(checks, "fence-not-observed/no-proof", name, "event",
                                history_record_is_fence(record) ? "fenced itself" : "was already off");
                        return false;
                case TEST_FENCED:
                        return true;
                }
        }
        if (r < 0) {
                problem_add(checks, "fence-not-observed", name, "error", strerror(-r));
                return false;
        }
        print_progress(w, clock_usec(CLOCK_REALTIME), "no request for %s was completed", name);
        report_host_map(w, suspect.usec > 0 ? "not-asked/suspect" : "not-asked", &suspect);
        return false;
}

/* A request of the old instance is recorded before its fence is, or is cancelled. */
static void await_return(const Watch *w, uint64_t fenced_usec) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        const char *name = w->target->name;
        HistoryRecord record;

        print_progress(
                w, 0, "Waiting for a request from %s. The proof is saved, so you may press Ctrl-C.", name);
        while (history_next(w->doctor->history, deadline, &record) > 0)
                if (streq(record.source_uuid, w->target->uuid) && streq(record.decision, "allow") &&
                        record.usec - record.duration_usec > fenced_usec) {
                        print_progress(w, record.usec, "%s asks again", name);
                        return;
                }
        problem_add(&w->doctor->checks, "not-returned", name, "node", node_of(w->target));
}

static void conclude(const Watch *w, const HistoryRecord *record, bool is_identified) {
        const char *name = w->target->name;
        Problems *checks = &w->doctor->checks;
        int r = history_add_proof(w->target->uuid, requester_of(record));

        if (r < 0)
                problem_add(checks, "proof-not-saved", name, "error", strerror(-r));
        if (!streq(record->result, "rebooted"))
                problem_add(checks, "not-returned/off", name, "reason",
                        streq(record->action, "off") ? "the cluster asked for a power-off, not for a reboot"
                                                     : record->reason);
        else if (is_identified && r >= 0)
                await_return(w, record->usec);
        problem_add(checks, "fence-proven", name, "requester", requester_of(record));
}

/* members: those of the group. Adds the results to d->checks. Progress goes to stdout, or with --json to stderr. */
static void watch_real_fence(Doctor *d, const HealthMember *members, size_t n, const TestOptions *options) {
        Watch w = { .doctor = d, .options = options, .members = members, .n_members = n };
        HistoryRecord record;

        w.target = choose_target(&w);
        if (!w.target) {
                problem_add(&d->checks, options->target ? "no-target/named" : "no-target", members->group,
                        "name", options->target);
                return;
        }
        if (!confirm(&w)) {
                problem_add(&d->checks, "not-confirmed", w.target->name);
                return;
        }
        bool is_identified = history_of_member(d->history, w.target->uuid).asked_usec > 0;
        int r = d->history ? history_follow(d->history) : -ENODATA;
        if (r < 0) {
                problem_add(&d->checks, "fence-not-observed", w.target->name, "error", strerror(-r));
                return;
        }
        w.started_usec = clock_usec(CLOCK_REALTIME);
        instruct(&w);
        if (await_fence(&w, &record))
                conclude(&w, &record, is_identified);
}

static int parse_timeout(const char *text, void *value) {
        uint64_t *usec = value;
        const char *reason;

        if (conf_parse_sec(text, usec, &reason) < 0 || *usec < USEC_PER_SEC || *usec > TIMEOUT_MAX_USEC) {
                log_error("Invalid --timeout \"%s\". Give 1 to 3600 seconds.", text);
                return -EINVAL;
        }
        return 0;
}

static int parse_arguments(int argc, char *argv[], TestOptions *ret) {
        const Option options[] = {
                { "real", NULL, "then has you fence a member through its cluster, and watches that",
                        .flag = &ret->real },
                { "yes", NULL, "does not ask for confirmation", .flag = &ret->confirmed },
                { "timeout", "SECONDS", "for the request, and again for the guest's return. Default: 120",
                        .parse = parse_timeout, .value = &ret->timeout_usec },
                OPTION_JSON(&ret->json),
                {},
        };
        const Syntax syntax = {
                .usage =
                        "test GROUP [--json]\n"
                        "       fence-virtctl test GROUP --real [DOMAIN] [--yes] [--timeout=SECONDS] [--json]",
                .description =
                        "Checks that every member of a group could be fenced. No domain is touched.\n"
                        "DOMAIN, or its node, is the member for a real test. Default: the one whose last proof is oldest.",
                .options = options,
                .examples = "Example:\n  fence-virtctl test web --real web2",
                .operands = "GROUP [DOMAIN]",
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (!*operands[0])
                return options_error(&syntax, "GROUP is empty.");
        if (n_operands > 1 && !ret->real)
                return options_error(&syntax, "A domain is only for --real.");
        ret->group = group_name_of_argument(operands[0]);
        ret->target = operands[1];
        return OPTIONS_PARSED;
}

static void check_member(Doctor *d, const HealthMember *member) {
        if (health_member_is_elsewhere(member))
                problem_add(&d->checks, "fenceable/elsewhere", member->name);
        else if (member->fenceable == HEALTH_YES)
                problem_add(&d->checks, "fenceable", member->name, "state", member->state);
        else
                problem_add(&d->checks, "not-fenceable", member->name, "reason", member->reason);
}

static void print_real(const Problems *checks, size_t first) {
        for (size_t i = first; i < checks->n; i++)
                if (checks->list[i]->severity == SEVERITY_OK)
                        output_labelled(COLOUR_GREEN, "PROVEN  ", "%s", checks->list[i]->summary);
                else
                        problem_print(checks->list[i], checks);
}

typedef struct Members {
        const HealthMember *list;
        size_t n;
} Members;

/* Only a member can be the target, so no other domain hides a node. */
static Identity identify_member(const void *userdata, const char *word) {
        const Members *members = userdata;

        for (size_t i = 0; i < members->n; i++) {
                const HealthMember *m = &members->list[i];

                if (*m->uuid && (streq(word, m->name) || uuid_equal(word, m->uuid)))
                        return (Identity){ .name = m->name, .uuid = m->uuid };
        }
        return identity_of_word(word);
}

static int refuse_group(const Health *h, const TestOptions *options) {
        for (size_t i = 0; i < h->n_members; i++) {
                const HealthMember *m = &h->members[i];

                if (*m->group &&
                        (streq(options->group, m->name) || strcasecmp(options->group, m->node) == 0))
                        return output_error(options->json, "failed",
                                "%s is not a group, but a member of the group %s. Give the group first.",
                                options->group, m->group);
        }
        return output_error(options->json, "failed",
                "There is no group \"%s\". fence-virtctl status lists the groups.", options->group);
}

int verb_test(int argc, char *argv[]) {
        TestOptions options = { .timeout_usec = TIMEOUT_DEFAULT_USEC };
        _cleanup_(doctor_done) Doctor d = {};
        _cleanup_free_ char *target = NULL, *ambiguity = NULL;
        size_t first = 0;

        int r = parse_arguments(argc, argv, &options);
        if (r != OPTIONS_PARSED)
                return r;
        r = doctor_load(&d, options.group);
        if (r < 0)
                return doctor_load_error(options.json, r);
        while (first < d.health.n_members && !doctor_wants_group(&d, d.health.members[first].group))
                first++;
        size_t n = health_group_size(&d.health, first);
        if (n == 0 && !group_files_find(&d.groups, options.group))
                return refuse_group(&d.health, &options);
        if (options.target && n > 0) {
                const NodeScope scope = { &d.groups, options.group, identify_member,
                        &(Members){ &d.health.members[first], n } };

                r = host_map_resolve(&scope, options.target, &target, &ambiguity);
                if (r < 0)
                        return output_error(options.json, "failed", "%s", ambiguity);
                options.target_node = r > 0 ? options.target : NULL;
                options.target = target;
        }

        doctor_examine(&d);
        for (size_t i = 0; i < n; i++)
                check_member(&d, &d.health.members[first + i]);
        if (n == 0)
                problem_add(&d.checks, "not-fenceable/no-members", options.group);

        problems_relate(&d.checks, d.health.host);
        size_t n_harmless = d.checks.n;
        bool watches = options.real && problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (watches)
                watch_real_fence(&d, &d.health.members[first], n, &options);

        bool ok = problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (options.json) {
                json_object *document = output_document();

                put_bool(document, "ok", ok);
                put_string(document, "group", options.group);
                problems_put(document, "checks", &d.checks);
                output_print(document);
        } else if (watches)
                print_real(&d.checks, n_harmless);
        else {
                doctor_print(&d.checks);
                if (options.real)
                        output_prose("The real test was not started. Correct the failures first.");
        }
        return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
