/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl history: lists the requests that changed, or tried to change, the power state of a domain, and what happened to the hosts. */

#include "audit/audit.h"
#include "basic/log.h"
#include "conf/conf.h"
#include "journal/history-rows.h"
#include "protocol/wire.h"
#include "util/domain-probe.h"
#include "util/host-map.h"
#include "util/output.h"
#include "util/waiting.h"
#include "verbs.h"

#include <ctype.h>

#define PROBE_TIMEOUT_USEC (2 * USEC_PER_SEC)

/* A row can stand for many records, so the text asks the other hosts for this many: half an hour of five attempts a second.
 * Many more could exceed the 16 MiB that are read from a command. */
enum { LIMIT_DEFAULT = 50, RECORDS_FOR_ROWS = 10000 };

typedef struct Listing {
        HistoryRows rows;
        json_object *document;
        History *journal;
        HistoryMerge *for_rows, *for_records; /* the same records, since a merge is read only once */
        bool is_truncated; /* by another host */
} Listing;

typedef struct Arguments {
        bool json, all_hosts;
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
                { "limit", "N", "at most N rows, or records with --json; 0 for all. Default: 50",
                        .parse = parse_limit, .value = &a->limit },
                { "all-hosts", NULL, "merge the records of all connected hosts, over ssh",
                        .flag = &a->all_hosts },
                OPTION_JSON(&a->json),
                {},
        };
        const Syntax syntax = { "history [DOMAIN] [OPTION...]",
                "Lists the off, on and reboot requests in this host's journal, the newest first, and the losses, returns\n"
                "and power-offs of hosts. With a name, node or UUID, only the records about that domain or host.",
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
        if (!domain)
                return history_select(
                        h, (const char *const[]){ HISTORY_ACTIONS, "+", HISTORY_HOST_EVENTS, NULL });

        _cleanup_free_ char *source = match_domain("FENCE_SOURCE", domain),
                            *target = match_domain("FENCE_TARGET", domain),
                            *node = match_domain("FENCE_TARGET", word),
                            *host = text_format("FENCE_HOST=%s", word);
        return history_select(h, (const char *const[]){ HISTORY_ACTIONS, source, "+", HISTORY_ACTIONS,
                                         target, "+", HISTORY_ACTIONS, node, "+", host, NULL });
}

static void listing_done(Listing *l) {
        history_rows_done(&l->rows);
        json_object_put(l->document);
        history_merge_free(l->for_rows);
        history_merge_free(l->for_records);
        history_free(l->journal);
}

static void add_journal(Listing *l, const char *host) {
        history_merge_add_journal(l->for_rows, host, l->journal);
        history_merge_add_journal(l->for_records, host, l->journal);
}

static void take_answer(const HostAnswer *answer, void *userdata) {
        Listing *l = userdata;

        if (answer->is_local)
                add_journal(l, answer->host);
        else if (answer->document) {
                history_merge_add_document(l->for_rows, answer->host, answer->document);
                history_merge_add_document(l->for_records, answer->host, answer->document);
                l->is_truncated = l->is_truncated || json_object_get_boolean(json_object_object_get(
                                                             answer->document, "truncated"));
        } else {
                json_object *entry = put_object(json_object_object_get(l->document, "unanswered"), NULL);

                put_string(entry, "host", answer->host);
                put_string(entry, "reason", answer->error);
        }
}

/* As another host asks. It makes its own rows, so the JSON then has none. */
static bool is_bulk(const Arguments *a) {
        return a->limit == 0 || a->limit >= RECORDS_FOR_ROWS;
}

/* Returns NULL or an error message. */
static char *ask_all_hosts(Listing *l, const Arguments *a) {
        unsigned n = is_bulk(a) ? a->limit : RECORDS_FOR_ROWS;
        _cleanup_free_ char *since = text_format("--since=@%lld", (long long) a->since),
                            *limit = text_format("--limit=%u", n);

        return all_hosts_ask(
                (const char *const[]){ "history", "--json", since, limit, "--", a->domain, NULL },
                take_answer, l);
}

static int put_records(const Listing *l, const Arguments *a) {
        uint64_t since_usec = (uint64_t) a->since * USEC_PER_SEC;
        bool is_truncated = l->is_truncated;
        const char *recorder = NULL;
        HistoryRecord record;
        size_t n = 0;
        int r;

        while ((r = history_merge_previous(l->for_records, &record, &recorder)) > 0 &&
                record.usec >= since_usec) {
                if (a->limit > 0 && n++ == a->limit) {
                        is_truncated = true;
                        break;
                }
                history_record_put(l->document, &record, recorder);
        }
        put_bool(l->document, "truncated", is_truncated);
        return r;
}

static int list_records(Listing *l, const Arguments *a, const char *domain) {
        WAITING_FOR(0, "the journal");
        int r = a->json ? put_records(l, a) : 0;

        if (r < 0 || (a->json && is_bulk(a)))
                return r;
        r = select_records(l->journal, domain, a->domain);
        if (r < 0)
                return r;
        return history_make_rows(
                l->for_rows, (uint64_t) a->since * USEC_PER_SEC, a->limit, a->all_hosts, &l->rows);
}

static bool has_rows(const Listing *l) {
        return l->rows.table.n_cells > l->rows.table.n_columns;
}

/* Frees the text. */
static void put_note(json_object *notes, const char *label, char *text) {
        json_object *note = put_object(notes, NULL);

        put_string(note, "label", label);
        put_string(note, "text", text);
        free(text);
}

/* The lines below the rows. */
static void put_notes(json_object *notes, const Listing *l, const Arguments *a) {
        json_object *unanswered = json_object_object_get(l->document, "unanswered");

        if (!has_rows(l))
                put_note(notes, "",
                        text_format("No such off, on or reboot request is in %s.",
                                a->all_hosts ? "the journals of the hosts" : "this host's journal"));
        if (!has_rows(l) && a->domain && access(GROUP_FILES_DIR, R_OK) < 0 && errno == EACCES)
                put_note(notes, "",
                        text_format("If %s is a node, give its domain, or run this command as root.",
                                a->domain));
        if (l->rows.omits_advice)
                put_note(notes, "",
                        text_format(
                                "The advice in the reasons is not shown; use --json for the whole records."));
        if (l->is_truncated || l->rows.is_truncated)
                put_note(notes, "", text_format("Older requests are not shown; use --limit 0 for all."));
        for (size_t i = 0; i < array_length(unanswered); i++) {
                json_object *entry = json_object_array_get_idx(unanswered, i);

                put_note(notes, "Warning: ",
                        text_format("%s did not answer, so its records are missing: %s",
                                get_string(entry, "host"), get_string(entry, "reason")));
        }
}

static void print_text(const Listing *l, const Arguments *a) {
        json_object *notes = put_array(l->document, "notes");

        if (has_rows(l))
                table_print(&l->rows.table);
        put_notes(notes, l, a);
        for (size_t i = 0; i < array_length(notes); i++) {
                json_object *note = json_object_array_get_idx(notes, i);
                const char *label = get_string(note, "label");

                output_labelled(*label ? COLOUR_YELLOW : COLOUR_NONE, label, "%s", get_string(note, "text"));
        }
}

static void put_screen(const Listing *l, const Arguments *a) {
        json_object *screen = put_object(l->document, "screen"), *failed = put_array(screen, "failed");

        put_table(screen, "rows", has_rows(l) ? &l->rows.table : &(Table){});
        for (size_t i = 0; i + 1 < l->rows.table.n_cells / l->rows.table.n_columns; i++)
                put_bool(failed, NULL, l->rows.failed[i]);
        put_notes(put_array(screen, "notes"), l, a);
}

static int report_journal_error(const Arguments *a, int error) {
        return output_error(a->json, "failed", "Failed to read the audit records from the journal: %s",
                error == -ESRCH ? "the user fence-virt does not exist" : strerror(-error));
}

int verb_history(int argc, char *argv[]) {
        _cleanup_(listing_done) Listing l = { .document = output_document(),
                .for_rows = history_merge_new(),
                .for_records = history_merge_new() };
        _cleanup_free_ char *domain = NULL, *error = NULL;
        Arguments a = { .limit = LIMIT_DEFAULT };

        int r = parse_arguments(argc, argv, &a);
        if (r != OPTIONS_PARSED)
                return r;
        if (a.all_hosts && geteuid() != 0)
                return output_error(
                        a.json, "permission-denied", "Permission denied. Run this command as root.");
        r = history_open(&l.journal);
        if (r == -EACCES || (r >= 0 && !history_is_readable(l.journal)))
                return output_error(a.json, "permission-denied",
                        "Cannot read the system journal. Run this command as root, or as a member of the group systemd-journal.");
        if (a.domain && resolve_node(a.domain, &domain, &error) < 0)
                return output_error(a.json, "failed", "%s", error);
        if (r >= 0)
                r = select_records(l.journal, domain, a.domain);
        if (r < 0)
                return report_journal_error(&a, r);

        for (RecordKind kind = 0; kind < _RECORD_KIND_MAX; kind++)
                (void) put_array(l.document, record_array_names[kind]);
        (void) put_array(l.document, "unanswered");
        if (!a.all_hosts)
                add_journal(&l, NULL);
        else if ((error = ask_all_hosts(&l, &a)))
                return output_error(a.json, "failed", "%s", error);
        r = list_records(&l, &a, domain);
        if (r < 0)
                return report_journal_error(&a, r);
        if (a.json && !is_bulk(&a))
                put_screen(&l, &a);
        if (a.json)
                output_print(TAKE(l.document, NULL));
        else
                print_text(&l, &a);
        return EXIT_SUCCESS;
}
