/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl history: lists the requests that changed, or tried to change, the power state of a domain. */

#include "journal/history.h"
#include "basic/log.h"
#include "conf/conf.h"
#include "protocol/wire.h"
#include "util/domain-probe.h"
#include "util/host-map.h"
#include "util/output.h"
#include "util/waiting.h"
#include "verbs.h"

#include <ctype.h>
#include <stdio.h>

#define PROBE_TIMEOUT_USEC (2 * USEC_PER_SEC)

enum { LIMIT_DEFAULT = 50, FOLDS_MAX = 64 };

/* A row that also stands for the retransmissions of its request. */
typedef struct Fold {
        HistoryRecord newest;
        size_t cell; /* its result */
        unsigned count;
} Fold;

typedef struct Listing {
        Table table;
        Fold folds[FOLDS_MAX]; /* a ring, because the retransmissions of several guests alternate */
        size_t n_folds; /* ever added */
} Listing;

typedef struct Arguments {
        bool json;
        time_t since;
        unsigned limit; /* 0: none */
        const char *domain;
} Arguments;

static int parse_limit(const char *text, void *value) {
        if (conf_parse_unsigned(text, value, &(const char *){ NULL }) >= 0)
                return 0;
        return log_error_errno(
                EINVAL, "Invalid --limit \"%s\". Give a number, or 0 for all requests.", text);
}

static int parse_since(const char *text, void *value) {
        if (history_parse_time(text, time(NULL), value) >= 0)
                return 0;
        return log_error_errno(EINVAL,
                "Invalid --since \"%s\". Give a time such as \"2026-03-01 12:30\", today, 2h or 3d.", text);
}

/* Returns like options_parse(). */
static int parse_arguments(int argc, char *argv[], Arguments *a) {
        const Option options[] = {
                { "since", "TIME", "such as \"2026-03-01 12:30\", today, yesterday, 2h, 3d or @SECONDS",
                        .parse = parse_since, .value = &a->since },
                { "limit", "N", "at most N requests; 0 for all. Default: 50", .parse = parse_limit,
                        .value = &a->limit },
                OPTION_JSON(&a->json),
                {},
        };
        const Syntax syntax = { "history [DOMAIN] [OPTION...]",
                "Lists the off, on and reboot requests in this host's journal, the newest first, and the hosts that it\n"
                "powered off. With a name, node or UUID, only the requests from or for that domain.",
                options, "Example: fence-virtctl history --since yesterday web2", .operands = "[DOMAIN]" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        a->domain = operands[0];
        return OPTIONS_PARSED;
}

/* Asks libvirt only if it matters whether a domain has this name. */
static int resolve_node(const char *word, char **ret_domain, char **ret_error) {
        _cleanup_(group_files_done) GroupFiles groups = {};
        NodeScope scope = { .groups = &groups };

        (void) group_files_load(GROUP_FILES_DIR, &groups);
        if (host_map_resolve(&scope, word, ret_domain, ret_error) == 0)
                return 0;
        free(TAKE(*ret_domain, NULL));
        free(TAKE(*ret_error, NULL));

        _cleanup_(domain_probe_freep) DomainProbe *domains = domain_probe(PROBE_TIMEOUT_USEC);
        scope.identify = domain_probe_identify;
        scope.userdata = domains;
        return host_map_resolve(&scope, word, ret_domain, ret_error);
}

static char *match_domain(const char *field, const char *domain) {
        _cleanup_free_ char *value = must(strdup(domain));
        const char *suffix = wire_is_uuid(domain) ? "_UUID" : "";

        for (char *p = value; *suffix && *p; p++)
                *p = (char) tolower(*p);
        utf8_make_printable(value, strlen(value)); /* as in the records */
        return text_format("%s%s=%s", field, suffix, value);
}

/* word: as it was typed. A cluster without a host map asks for the node's name. */
static int select_records(History *h, const char *domain, const char *word) {
#define ACTIONS                                                                                \
        "FENCE_ACTION=off", "FENCE_ACTION=on", "FENCE_ACTION=reboot", "FENCE_ACTION=host-off", \
                "FENCE_ACTION=host-on"
        if (!domain)
                return history_select(h, (const char *const[]){ ACTIONS, NULL });

        _cleanup_free_ char *source = match_domain("FENCE_SOURCE", domain),
                            *target = match_domain("FENCE_TARGET", domain),
                            *node = match_domain("FENCE_TARGET", word);
        return history_select(
                h, (const char *const[]){ ACTIONS, source, "+", ACTIONS, target, "+", ACTIONS, node, NULL });
#undef ACTIONS
}

static void put_record(json_object *records, const HistoryRecord *r) {
        json_object *o = put_object(records, NULL);

        put_time(o, "time", r->usec);
        put_string(o, "id", r->id);
        put_string(o, "requester", *r->source ? r->source : r->source_uuid);
        put_string(o, "requester_uuid", or_null(r->source_uuid));
        put_string(o, "key", or_null(r->key));
        put_string(o, "action", r->action);
        put_string(o, "target", *r->target ? r->target : r->target_uuid);
        put_string(o, "target_uuid", or_null(r->target_uuid));
        put_string(o, "decision", r->decision);
        put_string(o, "result", r->result);
        put_string(o, "reason", r->reason);
        put_string(o, "proof", or_null(r->proof));
        put_string(o, "transport", r->transport);
        if (r->duration_usec > 0)
                put_number(o, "duration_usec", (int64_t) r->duration_usec);
        else
                put_null(o, "duration_usec");
}

static void put_host_record(json_object *records, const HistoryRecord *r) {
        json_object *o = put_object(records, NULL);

        put_time(o, "time", r->usec);
        put_string(o, "host", r->host);
        put_string(o, "agent", r->agent);
        put_string(o, "action", r->action);
        put_string(o, "result", r->result);
        put_string(o, "reason", r->reason);
        put_string(o, "id", or_null(r->id));
        put_string(o, "requester", or_null(r->source));
        put_string(o, "target", or_null(r->target));
}

static char *format_result(const HistoryRecord *r, unsigned count) {
        _cleanup_free_ char *times = count > 1 ? text_format(" (%u times)", count) : NULL;

        return text_format("%s%s%s%s", *r->result ? r->result : "refused", times ?: "",
                *r->reason ? ": " : "", r->reason);
}

/* True if the record has been counted in an existing row. */
static bool fold_record(Listing *l, const HistoryRecord *r) {
        for (Fold *fold = l->folds; fold < l->folds + FOLDS_MAX; fold++)
                if (fold->count > 0 && history_record_repeats(&fold->newest, r)) {
                        _cleanup_free_ char *result = format_result(r, ++fold->count);

                        table_set_cell(&l->table, fold->cell, result);
                        return true;
                }
        return false;
}

static void add_row(Listing *l, const HistoryRecord *r) {
        time_t sec = (time_t) (r->usec / USEC_PER_SEC);
        char when[32] = "-", took[32] = "-";
        struct tm tm;

        if (localtime_r(&sec, &tm))
                (void) strftime(when, sizeof(when), "%F %T", &tm);
        if (r->duration_usec > 0)
                (void) snprintf(took, sizeof(took), "%.2f s", (double) r->duration_usec / USEC_PER_SEC);
        _cleanup_free_ char *requester = text_format(
                                    "%s%s%s", *r->source ? r->source : "-", *r->key ? " key:" : "", r->key),
                            *result = format_result(r, 1);
        table_add_row(&l->table, (const char *const[]){ when, requester, r->action,
                                         or_null(*r->target ? r->target : r->target_uuid), took, result });
        if (history_record_may_repeat(r))
                l->folds[l->n_folds++ % FOLDS_MAX] = (Fold){ *r, l->table.n_cells - 1, 1 };
}

static void listing_done(Listing *l) {
        table_done(&l->table);
}

int verb_history(int argc, char *argv[]) {
        _cleanup_(listing_done) Listing listing = { .table = { .n_columns = 6, .ends_with_prose = true } };
        _cleanup_free_ char *domain = NULL, *ambiguity = NULL;
        _cleanup_(history_freep) History *h = NULL;
        Arguments a = { .limit = LIMIT_DEFAULT };
        bool more = false;
        HistoryRecord record;
        size_t n = 0;

        int r = parse_arguments(argc, argv, &a);
        if (r != OPTIONS_PARSED)
                return r;
        r = history_open(&h);
        if (r == -EACCES || (r >= 0 && !history_is_readable(h)))
                return output_error(a.json, "permission-denied",
                        "Cannot read the system journal. Run this command as root, or as a member of the group systemd-journal.");
        if (a.domain && resolve_node(a.domain, &domain, &ambiguity) < 0)
                return output_error(a.json, "failed", "%s", ambiguity);
        if (r >= 0)
                r = select_records(h, domain, a.domain);

        json_object *document = output_document(), *records = put_array(document, "records"),
                    *host_records = put_array(document, "host_power");
        table_add_row(&listing.table,
                (const char *const[]){ "TIME", "REQUESTER", "ACTION", "DOMAIN", "TOOK", "RESULT" });
        Waiting waiting = waiting_begin(0, "the journal");
        while (r >= 0 && (r = history_previous(h, &record)) > 0 &&
                record.usec >= (uint64_t) a.since * USEC_PER_SEC) {
                if (streq(record.result, "repeated") || fold_record(&listing, &record))
                        continue;
                more = a.limit > 0 && n++ == a.limit;
                if (more)
                        break;
                if (a.json && record.host[0])
                        put_host_record(host_records, &record);
                else if (a.json)
                        put_record(records, &record);
                else
                        add_row(&listing, &record);
        }
        waiting_done(&waiting);
        if (r >= 0 && a.json) {
                put_bool(document, "truncated", more);
                output_print(document);
                return EXIT_SUCCESS;
        }
        json_object_put(document);
        if (r < 0)
                return output_error(a.json, "failed",
                        "Failed to read the audit records from the journal: %s",
                        r == -ESRCH ? "the user fence-virt does not exist" : strerror(-r));
        if (listing.table.n_cells > listing.table.n_columns)
                table_print(&listing.table);
        else
                output_prose("No such off, on or reboot request is in this host's journal.");
        if (a.domain && access(GROUP_FILES_DIR, R_OK) < 0 && errno == EACCES &&
                listing.table.n_cells == listing.table.n_columns)
                output_prose("If %s is a node, give its domain, or run this command as root.", a.domain);
        if (more)
                output_prose("Older requests are not shown; use --limit 0 for all.");
        return EXIT_SUCCESS;
}
