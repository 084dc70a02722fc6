/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/fences.h"
#include "journal/history-merge.h"

#include <criterion/criterion.h>

#define REQUEST(time, id, result)      \
        "{'time_usec':" #time "000000" \
        ",'id':'" id "','action':'reboot','result':'" result "'}"
#define EVENT(time, action, result)    \
        "{'time_usec':" #time "000000" \
        ",'host':'kvm3','action':'" action "','result':'" result "'}"

static void add(HistoryMerge *m, const char *host, const char *text) {
        json_object *document = json_tokener_parse(text);

        cr_assert_not_null(document, "%s", text);
        history_merge_add_document(m, host, document);
        json_object_put(document);
}

/* wanted: "HOST:RESULT" for each record. */
static void expect_merge(const char *kvm1, const char *kvm2, const char *wanted) {
        _cleanup_(history_merge_freep) HistoryMerge *m = history_merge_new();
        _cleanup_free_ char *all = NULL;
        HistoryRecord record;
        const char *host;

        add(m, "kvm1", kvm1);
        add(m, "kvm2", kvm2);
        while (history_merge_previous(m, &record, &host) > 0) {
                _cleanup_free_ char *word = text_format("%s:%s", host, record.result);

                text_append(&all, " ", word);
        }
        cr_expect_str_eq(all ?: "", wanted);
}

Test(history_merge, the_newest_record_comes_first_whatever_its_host_and_kind) {
        expect_merge("{'records':[" REQUEST(9, "a", "on") "," REQUEST(
                             1, "b", "denied") "],'host_events':[" EVENT(3, "host-state", "lost") "]}",
                "{'host_power':[" EVENT(5, "host-off", "off") "]}",
                "kvm1:on kvm2:off kvm1:lost kvm1:denied");
}

Test(history_merge, a_forwarded_request_comes_once) {
        expect_merge("{'records':[" REQUEST(2, "a", "rebooted") "]}",
                "{'records':[" REQUEST(1, "a", "off-proven") "]}", "kvm1:rebooted");
}

Test(history_merge, an_early_reply_comes_only_until_the_start_has_ended) {
#define EARLY(time, id)                \
        "{'time_usec':" #time "000000" \
        ",'id':'" id "','action':'reboot','result':'off-proven','interim':'yes'}"
        expect_merge("{'records':[" EARLY(3, "b") "," REQUEST(2, "a", "rebooted") "," EARLY(1, "a") "]}",
                "{}", "kvm1:off-proven kvm1:rebooted");
}

Test(history_merge, an_early_reply_without_its_field_is_replaced_too) {
        expect_merge("{'records':[" REQUEST(2, "a", "rebooted") "," REQUEST(1, "a", "off-proven") "]}", "{}",
                "kvm1:rebooted");
}

Test(history_record, no_start_follows_an_off_request_or_a_reboot_that_has_left_the_domain_off) {
        cr_expect_not(
                history_record_is_interim(&(HistoryRecord){ .action = "off", .result = "off-proven" }));
        cr_expect_not(history_record_is_interim(
                &(HistoryRecord){ .action = "reboot", .result = "off-proven", .interim = "no" }));
}

Test(history_merge, a_kill_is_shown_although_the_host_that_was_asked_has_failed) {
        expect_merge("{'records':[" REQUEST(2, "a", "unreachable") "]}",
                "{'records':[" REQUEST(1, "a", "rebooted") "]}", "kvm1:unreachable kvm2:rebooted");
}

Test(history_merge, a_loss_that_two_hosts_notice_comes_once_but_an_earlier_one_stays) {
        expect_merge("{'host_events':[" EVENT(500, "host-state", "lost") "]}",
                "{'host_events':[" EVENT(499, "host-state", "lost") "," EVENT(
                        100, "host-state", "lost") "]}",
                "kvm1:lost kvm2:lost");
}

Test(history_merge, each_confirmation_stays) {
        expect_merge("{'host_events':[" EVENT(2, "confirm-off", "done") "]}",
                "{'host_events':[" EVENT(1, "confirm-off", "done") "]}", "kvm1:done kvm2:done");
        expect_merge("{'host_events':[" EVENT(2, "pause", "begun") "]}",
                "{'host_events':[" EVENT(1, "pause", "begun") "]}", "kvm1:begun");
}

Test(history_merge, a_malformed_document_hides_no_other_record) {
        expect_merge("{'records':7,'host_power':[null,{'time_usec':-1,'result':'odd'}]}",
                "{'records':[" REQUEST(1, "a", "on") "]}", "kvm2:on kvm1: kvm1:odd");
}

Test(fence_attempt, only_a_request_that_has_ended_for_this_host_counts) {
        FenceAttempt attempt;

        cr_expect(fence_attempt_of(
                          &(HistoryRecord){ .decision = "allow", .result = "already-off" }, &attempt) &&
                  !attempt.has_failed);
        cr_expect(fence_attempt_of(&(HistoryRecord){ .decision = "deny", .result = "denied" }, &attempt) &&
                  attempt.has_failed);
        cr_expect(fence_attempt_of(
                          &(HistoryRecord){ .duration_usec = 30 * USEC_PER_SEC, .result = "cancelled" },
                          &attempt) &&
                  attempt.has_failed);
        cr_expect_not(
                fence_attempt_of(&(HistoryRecord){ .duration_usec = 1, .result = "cancelled" }, &attempt));
        cr_expect_not(fence_attempt_of(&(HistoryRecord){ .decision = "refuse" }, &attempt));
        cr_expect_not(fence_attempt_of(
                &(HistoryRecord){ .transport = "multicast", .decision = "allow", .result = "not-found" },
                &attempt));
}
