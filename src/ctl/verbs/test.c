/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl test: checks one group without touching a domain. With --real, it then watches a fence that the operator has the guests'
 * cluster request. It sends no request itself: only the cluster's own shows that its host map is right. */

#include "basic/log.h"
#include "doctor/doctor.h"
#include "health/rules/group-test.h"
#include "problems/causes.h"
#include "util/host-map.h"
#include "util/waiting.h"
#include "verbs.h"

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
        const HostFacts *facts;
        History *history; /* NULL without a journal */
        const TestOptions *options;
        RealTest test;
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

static bool is_on(const HealthMember *member) {
        return member->verdict.state == MEMBER_ON;
}

/* Only the hosts of the requester and of the target record a request, and the cluster chooses the requester. */
static const HealthMember *choose_target(const Watch *w) {
        const char *wanted = w->options->target;
        const HealthMember *best = NULL;
        uint64_t oldest = UINT64_MAX;

        for (const HealthMember *member = w->test.members;
                member && member < w->test.members + w->test.n_members; member++) {
                uint64_t proven = history_of_member(NULL, member->uuid).proven_usec;

                if (is_on(member) && facts_member_is_here(w->facts, member->facts) && proven <= oldest &&
                        (!wanted || streq(wanted, member->name) || uuid_equal(wanted, member->uuid))) {
                        best = member;
                        oldest = proven;
                }
        }
        return best;
}

static bool confirm(const Watch *w) {
        _cleanup_free_ char *answer = NULL;
        const char *name =
                wire_target_is_valid(w->test.target->name) ? w->test.target->name : w->test.target->uuid;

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
        _cleanup_free_ char *node = shell_quote(health_member_node(w->test.target));
        const char *where = "another node of the cluster";

        for (size_t i = w->test.n_members; i-- > 0;)
                if (&w->test.members[i] != w->test.target && is_on(&w->test.members[i]))
                        where = health_member_node(&w->test.members[i]);
        _cleanup_free_ char *commands = text_format(
                "Now run on %s:  pcs stonith fence %s   (or: crm node fence %s)", where, node, node);
        if (w->options->json)
                log_info("%s", commands);
        else
                output_line("%s", commands);
}

static void report_restart(const Watch *w, const HistoryRecord *record) {
        print_progress(
                w, record->usec, "%s is started again", *record->target ? record->target : "a domain");
}

static void report_request(const Watch *w, const HistoryRecord *record) {
        const char *target = *record->target ? record->target : "a domain";

        print_progress(w, record->usec - record->duration_usec, "%s asks for %s of %s",
                record_requester(record), streq(record->action, "off") ? "a power-off" : "a reboot", target);
        if (!history_record_is_fence(record)) {
                print_progress(w, record->usec, "%s%s%s", *record->result ? record->result : "refused",
                        *record->reason ? ": " : "", record->reason);
                return;
        }
        print_progress(w, record->usec, "%s is off: %s", target,
                streq(record->proof, "pidfd") ? "its QEMU process has exited" : "the backend confirms it");
        if (streq(record->result, "rebooted"))
                report_restart(w, record);
}

static void await_fence(Watch *w) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        RealTest *test = &w->test;
        HistoryRecord record;
        WAITING_FOR(w->options->timeout_usec, "the cluster to fence %s", test->target->name);
        int r;

        while ((r = history_next(w->history, deadline, &record)) > 0) {
                TestVerdict verdict = record_verdict(
                        &record, test->target, test->members, test->n_members, w->started_usec);

                if (verdict == TEST_UNRELATED)
                        continue;
                report_request(w, &record);
                test->record = record;
                if (verdict != TEST_PENDING && verdict != TEST_SUSPECT) {
                        test->end = REAL_TEST_DECIDED;
                        test->verdict = verdict;
                        return;
                }
        }
        test->end = r < 0 ? REAL_TEST_NO_JOURNAL : REAL_TEST_TIMED_OUT;
        test->error = -r;
        if (r == 0)
                print_progress(w, clock_usec(CLOCK_REALTIME), "no request for %s was completed",
                        test->target->name);
}

/* Pacemaker's reboot is answered before the start, whose result is in a second record. */
static void await_restart(Watch *w) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        RealTest *test = &w->test;
        HistoryRecord record;
        WAITING_FOR(w->options->timeout_usec, "the start of %s", test->target->name);

        while (history_record_is_interim(&test->record) && history_next(w->history, deadline, &record) > 0)
                if (streq(record.id, test->record.id) && history_record_is_fence(&record))
                        test->record = record;
        if (streq(test->record.result, "rebooted"))
                report_restart(w, &test->record);
}

/* A request of the old instance is recorded before its fence is, or is cancelled. */
static bool await_return(const Watch *w) {
        uint64_t deadline = now_monotonic() + w->options->timeout_usec;
        const HealthMember *target = w->test.target;
        HistoryRecord record;

        print_progress(w, 0, "Waiting for a request from %s. The proof is saved, so you may press Ctrl-C.",
                target->name);
        while (history_next(w->history, deadline, &record) > 0)
                if (streq(record.source_uuid, target->uuid) && streq(record.decision, "allow") &&
                        record.usec - record.duration_usec > w->test.record.usec) {
                        print_progress(w, record.usec, "%s asks again", target->name);
                        return true;
                }
        return false;
}

/* Fills in w->test. Progress goes to stdout, or with --json to stderr. */
static void watch_real_fence(Watch *w) {
        RealTest *test = &w->test;

        test->target = choose_target(w);
        if (!test->target || !confirm(w)) {
                test->end = test->target ? REAL_TEST_NOT_CONFIRMED : REAL_TEST_NO_TARGET;
                return;
        }
        bool is_identified = history_of_member(w->history, test->target->uuid).asked_usec > 0;
        int r = w->history ? history_follow(w->history) : -ENODATA;
        if (r < 0) {
                test->end = REAL_TEST_NO_JOURNAL;
                test->error = -r;
                return;
        }
        w->started_usec = clock_usec(CLOCK_REALTIME);
        instruct(w);
        await_fence(w);
        if (test->verdict != TEST_FENCED)
                return;
        r = history_add_proof(test->target->uuid, record_requester(&test->record));
        if (history_record_is_interim(&test->record))
                await_restart(w);
        if (r < 0)
                test->error = -r;
        else if (is_identified && streq(test->record.result, "rebooted"))
                test->has_not_returned = !await_return(w);
}

static void run_real_test(Doctor *d, const HealthMember *members, size_t n, const TestOptions *options) {
        /* The journal of the checks has not been watched for new files since it was opened. */
        _cleanup_(history_freep) History *history = NULL;

        (void) history_open(&history);
        Watch w = { d->health.facts, history, options, { members, n, options->target } };
        watch_real_fence(&w);
        judge_real_test(&w.test, &d->checks);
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

/* The real test is the fence that ends such a failure. */
static void tolerate_failed_fences(Problems *checks) {
        for (size_t i = 0; i < checks->n; i++)
                if (checks->list[i]->kind == PROBLEM_LAST_FENCE_FAILED)
                        problem_set_warning(checks->list[i], LIMIT_REQUEST);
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
        while (first < d.health.n_members && !streq(options.group, d.health.members[first].group))
                first++;
        size_t n = facts_group_size(d.health.facts, first);
        if (n == 0 && !group_files_find(&d.health.facts->configuration.groups, options.group))
                return refuse_group(&d.health, &options);
        if (options.target && n > 0) {
                const NodeScope scope = { &d.health.facts->configuration.groups, options.group,
                        identify_member, &(Members){ &d.health.members[first], n } };

                r = host_map_resolve(&scope, options.target, &target, &ambiguity);
                if (r < 0)
                        return output_error(options.json, "failed", "%s", ambiguity);
                options.target_node = r > 0 ? options.target : NULL;
                options.target = target;
        }

        judge_group_test(options.group, &d.health.members[first], n, &d.checks);
        if (options.real)
                tolerate_failed_fences(&d.checks);
        problems_relate(&d.checks, d.health.host);
        size_t n_harmless = d.checks.n;
        bool watches = options.real && problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (watches)
                run_real_test(&d, &d.health.members[first], n, &options);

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
