/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-rows.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdio.h>

#define SILENT "kvm2: cannot be reached; a hypervisor does not answer, so the domain may be there"
#define CURE   ". If it is powered off, run: fence-virtctl host kvm2 confirm-off"
#define REBOOT(from, outcome, ...)                                                                       \
        (HistoryRecord) {                                                                                \
                .source = (from), .action = "reboot", .target = "web2", .result = (outcome), __VA_ARGS__ \
        }
#define HOST(what, outcome)                                           \
        (HistoryRecord) {                                             \
                .host = "kvm2", .action = (what), .result = (outcome) \
        }

static json_object *document;
static HistoryRows rows;

static void set_up(void) {
        cr_assert_eq(setenv("TZ", "UTC", 1), 0);
        tzset();
        document = output_document();
        for (RecordKind kind = 0; kind < _RECORD_KIND_MAX; kind++)
                (void) put_array(document, record_array_names[kind]);
}

static void tear_down(void) {
        json_object_put(document);
        history_rows_done(&rows);
}

TestSuite(history_rows, .init = set_up, .fini = tear_down);

/* The newest first. */
static void add(unsigned sec, HistoryRecord r) {
        static unsigned n;

        r.usec = sec * USEC_PER_SEC;
        if (!*r.id)
                (void) snprintf(r.id, sizeof(r.id), "%u", n++);
        history_record_put(document, &r, NULL);
}

static void make_rows(unsigned limit) {
        _cleanup_(history_merge_freep) HistoryMerge *m = history_merge_new();

        history_rows_done(&rows);
        history_merge_add_document(m, "kvm1", document);
        cr_assert_eq(history_make_rows(m, 0, limit, true, &rows), 0);
}

static void expect_results(unsigned limit, const char *wanted) {
        _cleanup_free_ char *all = NULL;

        make_rows(limit);
        for (size_t i = 2 * rows.table.n_columns - 1; i < rows.table.n_cells; i += rows.table.n_columns)
                text_append(&all, "|", rows.table.cells[i]);
        cr_expect_str_eq(all, wanted);
}

Test(history_rows, half_an_hour_of_alternating_attempts_leaves_the_loss_in_view) {
        for (unsigned sec = 1900; sec > 100; sec -= 2) {
                add(sec, REBOOT("web1", "unreachable", .reason = SILENT CURE, .summary = SILENT));
                add(sec - 1, REBOOT("web3", "unreachable", .reason = SILENT ". Its BMC says \"on\"",
                                     .summary = SILENT));
        }
        add(100, HOST("host-state", "lost"));
        expect_results(50, "unreachable (900 times since 00:01:42): " SILENT
                           "|unreachable (900 times since 00:01:41): " SILENT "|unresponsive");
        cr_expect(rows.omits_advice && !rows.is_truncated);
        cr_expect(rows.failed[0] && rows.failed[1] && rows.failed[2]);
        make_rows(2);
        cr_expect(rows.is_truncated && rows.table.n_cells == 3 * rows.table.n_columns);
}

Test(history_rows, a_record_without_a_summary_is_shown_whole) {
        add(2, REBOOT("web1", "unreachable", .reason = SILENT CURE));
        add(1, REBOOT("web1", "unreachable", .reason = SILENT CURE));
        expect_results(0, "unreachable (2 times since 00:00:01): " SILENT CURE);
        cr_expect_not(rows.omits_advice);
}

Test(history_rows, failed_power_offs_are_folded_too) {
        add(200, HOST("host-off", "off"));
        add(199, HOST("host-off", "begun"));
        for (unsigned sec = 190; sec > 100; sec -= 30) {
                add(sec, HOST("host-off", "failed"));
                add(sec - 1, REBOOT("web1", "unreachable"));
                add(sec - 2, HOST("host-off", "begun"));
        }
        expect_results(50,
                "off|begun (4 times since 00:02:08)|failed (3 times since 00:02:10)|unreachable (3 times since 00:02:09)");
}

Test(history_rows, no_row_spans_a_change_or_the_opposite_answer_or_a_long_pause) {
        add(9008, REBOOT("web1", "failed"));
        add(9007, HOST("maintenance", "ended"));
        add(9006, REBOOT("web1", "failed"));
        add(9005, REBOOT("web3", "rebooted"));
        add(9004, REBOOT("web3", "rebooted"));
        add(9003, REBOOT("web1", "failed"));
        add(9002, REBOOT("web1", "already-off"));
        add(9001, REBOOT("web1", "failed"));
        add(1, REBOOT("web1", "failed"));
        expect_results(0, "failed|ended|failed|rebooted|rebooted|failed|already-off|failed|failed");
        cr_expect_not(rows.omits_advice);
}

Test(history_rows, reasons_may_differ_only_in_numbers) {
        add(86401, REBOOT("web1", "", .reason = "kvm2 waits 9 s"));
        add(86399, REBOOT("web1", "", .reason = "kvm2 waits 11 s"));
        add(86398, REBOOT("web1", "", .reason = "kvm3 waits 11 s"));
        add(86397, REBOOT("web1", "", .reason = "kvm3 waits"));
        expect_results(0,
                "refused (2 times since 1970-01-01 23:59:59): kvm2 waits 9 s|refused: kvm3 waits 11 s|refused: kvm3 waits");
}

Test(history_rows, a_request_has_one_row_which_hides_neither_a_kill_nor_a_failure) {
        add(9, REBOOT("web1", "rebooted", .id = "a"));
        add(8, REBOOT("web3", "unreachable", .id = "b"));
        add(7, REBOOT("web1", "off-proven", .id = "a"));
        add(6, REBOOT("web1", "unfinished", .id = "a"));
        add(5, REBOOT("web3", "off-proven", .id = "b"));
        add(4, (HistoryRecord){ .id = "b", .host = "kvm2", .action = "host-off", .result = "off" });
        add(3, REBOOT("web1", "denied", .id = "c"));
        add(2, REBOOT("web1", "", .id = "c"));
        expect_results(0, "rebooted (also unfinished)|off-proven (also unreachable)|off|denied");
}

Test(history_rows, an_early_reply_does_not_hide_the_result_of_the_start_whatever_the_clocks_say) {
        _cleanup_(history_merge_freep) HistoryMerge *m = history_merge_new();
        json_object *asked = output_document();

        (void) put_array(asked, record_array_names[RECORD_REQUEST]);
        history_record_put(asked,
                &REBOOT("web1", "off-proven", .id = "a", .usec = 9 * USEC_PER_SEC, .interim = "yes"), NULL);
        add(7, REBOOT("web1", "off-start-failed", .id = "a"));
        add(6, REBOOT("web1", "off-proven", .id = "a", .interim = "yes"));
        history_merge_add_document(m, "kvm1", asked);
        history_merge_add_document(m, "kvm2", document);
        json_object_put(asked);
        cr_assert_eq(history_make_rows(m, 0, 0, true, &rows), 0);
        cr_assert_eq(rows.table.n_cells, 2 * rows.table.n_columns);
        cr_expect_str_eq(rows.table.cells[rows.table.n_cells - 1], "off-start-failed");
}

static void expect_width(const char *wanted) {
        char line[1024];
        bool is_found = false;

        make_rows(0);
        table_print(&rows.table);
        (void) fclose(stdout);
        while (fgets(line, sizeof(line), cr_get_redirected_stdout())) {
                cr_expect_leq(strcspn(line, "\n"), 120, "%s", line);
                is_found = is_found || strstr(line, wanted);
        }
        cr_expect(is_found);
}

Test(history_rows, lines_have_120_columns_in_a_pipe) {
        cr_redirect_stdout();
        add(1, REBOOT("10.0.0.1", "unreachable", .key = "web", .reason = SILENT CURE, .summary = SILENT));
        expect_width("there\n");
}

Test(history_rows, the_result_moves_below_long_names) {
        cr_redirect_stdout();
        add(1, REBOOT("2001:db8:1234:5678:9abc:def0:1234:5678", "unreachable", .key = "production",
                       .reason = SILENT));
        expect_width("    unreachable: " SILENT "\n");
}

Test(history_rows, every_field_reaches_another_host_whole) {
        static const char *const actions[] = { "reboot", "host-off", "pause" };

        for (RecordKind kind = 0; kind < _RECORD_KIND_MAX; kind++) {
                HistoryRecord sent = { .usec = 7, .duration_usec = 8 }, got;

                for (const HistoryField *f = history_fields; f->size > 0; f++)
                        memset((char *) &sent + f->offset, 'a' + (int) (f - history_fields), f->size - 1);
                COPY_STRING(sent.action, actions[kind]);
                if (kind == RECORD_REQUEST)
                        sent.host[0] = '\0';
                history_record_put(document, &sent, NULL);
                history_record_parse(json_object_array_get_idx(
                                             json_object_object_get(document, record_array_names[kind]), 0),
                        &got);
                cr_expect(got.usec == 7 && got.duration_usec == 8);
                cr_expect_eq(strlen(got.reason), AUDIT_REASON_MAX);
                for (const HistoryField *f = history_fields; f->size > 0; f++)
                        cr_expect_str_eq(
                                (char *) &got + f->offset, (char *) &sent + f->offset, "%s", f->json_key);
        }
}
