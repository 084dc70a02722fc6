/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl metrics */

#include "verbs/metrics.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "basic/utf8.h"
#include "health/health.h"
#include "health/rules/stayed-off.h"
#include "health/sources/gathering.h"
#include "verbs.h"

#include <inttypes.h>
#include <sys/stat.h>

/* Nobody waits for the result, so slow engines and fence agents get more time than in status. */
#define TIMEOUT_USEC (20 * USEC_PER_SEC)

enum { TARGETS_MAX = 64 };

/* Receives the samples as text or as JSON. */
typedef struct MetricSink {
        FILE *file;
        json_object *samples;
        const char *name; /* of the current metric, without the prefix */
} MetricSink;

static void begin_metric(MetricSink *s, const char *name, const char *help) {
        s->name = name;
        if (s->file)
                (void) fprintf(
                        s->file, "# HELP fence_virt_%s %s\n# TYPE fence_virt_%s gauge\n", name, help, name);
}

static void write_label_value(FILE *f, const char *value) {
        _cleanup_free_ char *text = must(strdup(value));

        utf8_make_printable(text, strlen(text));
        for (const char *c = text; *c; c++)
                (void) fprintf(f, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
}

/* labels: names and values in turn, followed by NULL. */
static void put_sample(MetricSink *s, uint64_t value, const char *const labels[]) {
        if (!s->file) {
                _cleanup_free_ char *name = text_format("fence_virt_%s", s->name);
                json_object *o = put_object(s->samples, NULL);

                put_string(o, "name", name);
                json_object *pairs = put_object(o, "labels");
                for (size_t i = 0; labels[i]; i += 2)
                        put_string(pairs, labels[i], labels[i + 1]);
                put_number(o, "value", (int64_t) value);
                return;
        }
        (void) fprintf(s->file, "fence_virt_%s", s->name);
        for (size_t i = 0; labels[i]; i += 2) {
                (void) fprintf(s->file, "%c%s=\"", i == 0 ? '{' : ',', labels[i]);
                write_label_value(s->file, labels[i + 1]);
                (void) fputc('"', s->file);
        }
        (void) fprintf(s->file, "%s %" PRIu64 "\n", labels[0] ? "}" : "", value);
}

static void put_single(MetricSink *s, const char *name, const char *help, uint64_t value) {
        begin_metric(s, name, help);
        put_sample(s, value, (const char *const[]){ NULL });
}

static bool same_kind(const Problem *a, const Problem *b) {
        return a->severity == b->severity && streq(a->id, b->id);
}

static void put_problems(MetricSink *s, const Problems *all) {
        begin_metric(s, "problems", "Number of problems of this kind that fence-virtctl status shows.");
        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];
                size_t first = 0, n = 0;

                while (!same_kind(all->list[first], p))
                        first++;
                for (size_t k = i; first == i && k < all->n; k++)
                        n += same_kind(all->list[k], p);
                if (n > 0)
                        put_sample(s, n,
                                (const char *const[]){ "id", p->id, "severity",
                                        p->severity == SEVERITY_FAIL ? "fail" : "warn", NULL });
        }
}

static void put_hosts(MetricSink *s, const Health *h) {
        begin_metric(s, "peer_state", "1 for the state that this host sees the peer in.");
        for (const HealthHost *host = h->hosts; host && host < h->hosts + h->n_hosts; host++)
                for (PeerState i = PEER_UP; !host->local && i < _PEER_STATE_MAX; i++)
                        put_sample(s, host->state == i,
                                (const char *const[]){
                                        "peer", host->name, "state", peer_state_names[i], NULL });
}

static void put_readiness(MetricSink *s, const Health *h) {
        begin_metric(s, "host_ready", "1 if the host finds no failure when it examines itself.");
        for (const HealthHost *host = h->hosts; host && host < h->hosts + h->n_hosts; host++)
                if (host->ready != HEALTH_UNKNOWN)
                        put_sample(s, host->ready == HEALTH_YES,
                                (const char *const[]){ "host", host->name, NULL });
}

static void put_outlooks(MetricSink *s, const Health *h) {
        begin_metric(s, "host_if_lost", "1 for what happens if the host is lost.");
        for (const HealthHost *host = h->hosts; host && host < h->hosts + h->n_hosts; host++)
                for (IfLost i = IF_LOST_NEEDS_PERSON;
                        host->if_lost != IF_LOST_NOT_SAID && !health_host_is_down(host) && i < _IF_LOST_MAX;
                        i++)
                        put_sample(s, host->if_lost == i,
                                (const char *const[]){
                                        "host", host->name, "outcome", if_lost_names[i], NULL });
}

static void put_devices(MetricSink *s, const Health *h) {
        begin_metric(s, "power_device_state",
                "1 for the state of a power device that this host has for the peer.");
        for (const HealthHost *host = h->hosts; host && host < h->hosts + h->n_hosts; host++)
                for (size_t k = 0; k < host->n_devices; k++)
                        for (PowerDeviceState i = POWER_DEVICE_UNCHECKED; i < _POWER_DEVICE_STATE_MAX; i++)
                                put_sample(s, host->devices[k].state == i,
                                        (const char *const[]){ "peer", host->name, "device", DECIMAL(k + 1),
                                                "agent", host->devices[k].agent, "state",
                                                power_device_state_names[i], NULL });
}

typedef enum MemberMetric {
        FENCEABLE,
        IF_CRASHED,
        IF_HOST_DIES,
        RUNNING,
        STAYED_OFF,
        ASKED,
        FENCED,
        PROVEN,
        N_MEMBER_METRICS
} MemberMetric;

static int64_t value_of_answer(HealthAnswer a) {
        return a == HEALTH_UNKNOWN ? -1 : a == HEALTH_YES;
}

/* Negative: unknown, so there is no sample. */
static int64_t value_of(
        MemberMetric metric, const Health *h, const HealthMember *member, const MemberHistory *history) {
        switch (metric) {
        case FENCEABLE:
                return health_member_is_elsewhere(member) ? -1 : member->verdict.fenceable == HEALTH_YES;
        case IF_CRASHED:
                return value_of_answer(member->verdict.fenceable_if_crashed);
        case IF_HOST_DIES:
                return value_of_answer(member->verdict.fenceable_if_host_dies);
        case RUNNING:
                return member->verdict.state == MEMBER_UNKNOWN ? -1 : member->verdict.state == MEMBER_ON;
        case STAYED_OFF:
                return health_member_has_stayed_off(h, member);
        default:
                return (int64_t) ((metric == ASKED           ? history->asked_usec
                                          : metric == FENCED ? history->fenced_usec
                                                             : history->proven_usec) /
                                  USEC_PER_SEC);
        }
}

static void put_members(MetricSink *s, const Health *h, const MemberHistory *history) {
        static const char *const metrics[][2] = {
                [FENCEABLE] = { "member_fenceable", "1 if an off request would succeed now." },
                [IF_CRASHED] = { "member_fenceable_if_crashed",
                        "1 if it would also succeed after the domain has stopped by itself." },
                [IF_HOST_DIES] = { "member_fenceable_if_host_dies",
                        "1 if it would also succeed, without an operator, after a failure of the domain's host." },
                [RUNNING] = { "member_running", "1 if the domain is running." },
                [STAYED_OFF] = { "member_stayed_off",
                        "1 if the domain has stayed off since its fence, and nothing is going to start it." },
                [ASKED] = { "member_last_asked_timestamp_seconds",
                        "When the domain last sent a request to this host, or 0." },
                [FENCED] = { "member_last_fenced_timestamp_seconds",
                        "When this host last recorded that the domain was fenced, or 0." },
                [PROVEN] = { "member_last_proven_timestamp_seconds",
                        "When a real test on this host last fenced the domain, or 0." },
        };

        for (MemberMetric metric = 0; metric < N_MEMBER_METRICS; metric++) {
                begin_metric(s, metrics[metric][0], metrics[metric][1]);
                for (size_t i = 0; i < h->n_members; i++) {
                        const HealthMember *member = &h->members[i];
                        int64_t value = value_of(metric, h, member, &history[i]);
                        /* Two domains can have one name, and node_exporter refuses repeated labels. */
                        bool repeated = i > 0 && streq(member[-1].group, member->group) &&
                                        streq(member[-1].name, member->name);

                        if (value >= 0 && !repeated)
                                put_sample(s, (uint64_t) value,
                                        (const char *const[]){
                                                "group", member->group, "domain", member->name, NULL });
                }
        }
}

static void put_groups(MetricSink *s, const Health *h, const MetricHistory *history) {
        begin_metric(s, "group_last_asked_timestamp_seconds",
                "When a member or source of the group last sent a request to this host, or 0.");
        for (size_t first = 0, n; first < h->n_members; first += n) {
                uint64_t usec = history->sources_asked_usec ? history->sources_asked_usec[first] : 0;

                n = facts_group_size(h->facts, first);
                for (size_t i = first; i < first + n; i++)
                        usec = history->members[i].asked_usec > usec ? history->members[i].asked_usec : usec;
                put_sample(s, usec / USEC_PER_SEC,
                        (const char *const[]){ "group", h->members[first].group, NULL });
        }
}

typedef enum AttemptMetric { SUCCEEDED, FAILED, FAILED_REQUEST, FAILURES } AttemptMetric;

/* Since the last success. */
static uint64_t count_failures(const Health *h, const MetricHistory *history, const char *target) {
        uint64_t n = 0;

        for (size_t i = 0; i < history->n_attempts; i++) {
                if (!streq(facts_attempt_target(h->facts, &history->attempts[i]), target))
                        continue;
                if (!history->attempts[i].has_failed)
                        break;
                n++;
        }
        return n;
}

static void put_attempt(MetricSink *s, const Health *h, const MetricHistory *history, AttemptMetric metric,
        const FenceAttempt *attempt) {
        const char *target = facts_attempt_target(h->facts, attempt);
        const char *const labels[] = { "domain", target, "requester", attempt->requester, NULL };

        if (metric == FAILED_REQUEST) {
                const MemberFacts *requester = facts_find_member(h->facts, attempt->requester_uuid);

                put_sample(s, attempt->began_usec / USEC_PER_SEC,
                        (const char *const[]){ "domain", target, "requester", attempt->requester,
                                "requester_domain", requester ? requester->name : attempt->requester,
                                NULL });
        } else if (metric == FAILURES)
                put_sample(s, count_failures(h, history, target), labels);
        else
                put_sample(s, attempt->usec / USEC_PER_SEC, labels);
}

/* A guest chooses the targets of its requests, so their number is limited. */
static void put_attempts(
        MetricSink *s, const Health *h, const MetricHistory *history, AttemptMetric metric) {
        const char *targets[TARGETS_MAX];
        size_t n = 0;

        for (size_t i = 0; i < history->n_attempts && n < TARGETS_MAX; i++) {
                const FenceAttempt *attempt = &history->attempts[i];
                const char *target = facts_attempt_target(h->facts, attempt);

                if (attempt->has_failed != (metric != SUCCEEDED) ||
                        find_word(targets, n, target, TARGETS_MAX) != TARGETS_MAX)
                        continue;
                targets[n++] = target;
                put_attempt(s, h, history, metric, attempt);
        }
}

static void put_fences(MetricSink *s, const Health *h, const MetricHistory *history, uint64_t now_usec) {
        const ExecutorFacts *e = &h->facts->executor;

        begin_metric(s, "fence_succeeded_timestamp_seconds",
                "When the domain was last fenced, if that was in the last hour.");
        put_attempts(s, h, history, SUCCEEDED);
        begin_metric(s, "fence_failed_timestamp_seconds",
                "When a fence of the domain last failed, if that was in the last hour.");
        put_attempts(s, h, history, FAILED);
        begin_metric(s, "fence_failed_request_timestamp_seconds",
                "When the request of that failed fence arrived.");
        put_attempts(s, h, history, FAILED_REQUEST);
        begin_metric(s, "fence_failures",
                "How many fences of the domain have failed in the last hour, since the last success.");
        put_attempts(s, h, history, FAILURES);
        begin_metric(s, "fence_waiting_seconds",
                "For how long the requester has been waiting for a fence of the domain.");
        for (size_t i = 0; i < e->n_waiting; i++)
                put_sample(s, (now_usec - min_usec(now_usec, e->waiting[i].since_usec)) / USEC_PER_SEC,
                        (const char *const[]){ "domain", e->waiting[i].target, "requester",
                                e->waiting[i].requester, NULL });
}

static void put_all(MetricSink *s, const Health *h, const MetricHistory *history, uint64_t now_usec) {
        put_single(s, "ready", "1 if fence-virtctl status would exit with 0.", h->ready);
        put_single(s, "fully_ready",
                "1 if stopped members could also be fenced, and rebooted ones would come back.",
                h->fully_ready);
        put_single(s, "executor_up", "1 if the executor answers.", h->executor_answered);
        put_single(
                s, "check_timestamp_seconds", "When these metrics were collected.", now_usec / USEC_PER_SEC);
        put_single(
                s, "maintenance", "1 if this host is in maintenance.", facts_are_in_maintenance(h->facts));
        put_single(s, "paused_until_timestamp_seconds",
                "When the pause of the power-off ends on this host, or 0.",
                h->facts->executor.paused_until_usec / USEC_PER_SEC);
        put_problems(s, &h->problems);
        put_hosts(s, h);
        put_readiness(s, h);
        put_outlooks(s, h);
        put_devices(s, h);
        put_members(s, h, history->members);
        put_groups(s, h, history);
        put_fences(s, h, history, now_usec);
}

void metrics_write(FILE *f, const Health *h, const MetricHistory *history, uint64_t now_usec) {
        put_all(&(MetricSink){ .file = f }, h, history, now_usec);
        (void) fputs("# EOF\n", f);
}

/* node_exporter must never read a partial file, and ignores the temporary one, whose name does not end in .prom. */
static int write_file(const char *path, const Health *h, const MetricHistory *history) {
        _cleanup_free_ char *text = NULL;
        size_t size = 0;
        struct stat st;

        if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
                return -EBADFD;
        FILE *f = must(open_memstream(&text, &size));
        metrics_write(f, h, history, clock_usec(CLOCK_REALTIME));
        if (text_stream_close(f) < 0)
                return -ENOMEM;
        return write_file_atomic(path, &(FileContents){ .bytes = text, .size = size, .mode = 0644 });
}

static MetricHistory read_history(const Health *h) {
        MetricHistory history = { health_load_history(h, UINT64_MAX),
                must(calloc(h->n_members + 1, sizeof(uint64_t))) };
        History *journal = gathering_history(h->gathering);

        for (size_t i = 0; i < h->n_members; i += facts_group_size(h->facts, i)) {
                const GroupFile *group =
                        group_files_find(&h->facts->configuration.groups, h->members[i].group);

                history.sources_asked_usec[i] = group ? history_sources_last_asked(journal, group, NULL) : 0;
        }
        history.attempts = history_read_attempts(journal, h->facts->now_usec, &history.n_attempts);
        return history;
}

static void metric_history_done(MetricHistory *history) {
        free(history->members);
        free(history->sources_asked_usec);
        free(history->attempts);
}

static int output_metrics(const Health *h, const char *path, bool json) {
        _cleanup_(metric_history_done) MetricHistory history = read_history(h);

        if (json) {
                json_object *document = output_document();

                put_all(&(MetricSink){ .samples = put_array(document, "metrics") }, h, &history,
                        clock_usec(CLOCK_REALTIME));
                output_print(document);
                return EXIT_SUCCESS;
        }
        if (!path)
                metrics_write(stdout, h, &history, clock_usec(CLOCK_REALTIME));
        int r = path ? write_file(path, h, &history) : fflush(stdout) != 0 ? -errno : 0;
        if (r < 0)
                return output_error(false, "failed",
                        "Failed to write the metrics to %s: %s. See fence-virt-metrics(8).",
                        path ?: "standard output", r == -EBADFD ? "Not a regular file" : strerror(-r));
        return EXIT_SUCCESS;
}

int verb_metrics(int argc, char *argv[]) {
        _cleanup_(health_done) Health h = {};
        uint64_t timeout_usec = TIMEOUT_USEC;
        const char *path = NULL;
        bool json = false;
        const Option options[] = {
                { "output", "FILE", "replace this file", .string = &path },
                { "timeout", "SECONDS", "wait this long for a slow engine or fence agent. Default: 20",
                        .parse = health_parse_timeout, .value = &timeout_usec },
                OPTION_JSON(&json),
                {},
        };
        const Syntax syntax = {
                .usage = "metrics [--output=FILE] [--timeout=SECONDS] [--json]",
                .description = "Prints the status as OpenMetrics text, or replaces FILE with it.",
                .options = options,
                .examples =
                        "Examples:\n"
                        "  fence-virtctl metrics --output=/var/lib/prometheus/node-exporter/fence-virt.prom\n"
                        "  systemctl enable --now fence-virt-metrics.timer    does that every minute",
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (n_operands > 0 || (path && (json || !path[0]))) {
                log_error("Usage: fence-virtctl %s. --output= and --json exclude each other.", syntax.usage);
                return EXIT_USAGE;
        }

        r = health_load_scope(timeout_usec, SCOPE_SITE, TRY_QUIETLY, &h);
        return r < 0 ? health_report_error(r, json) : output_metrics(&h, path, json);
}
