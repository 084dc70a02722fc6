/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The events of hosts in the journal, and the history that a host sends to "fence-virtctl history --all-hosts". */

#include "golden.h"

#include "audit/audit.h"
#include "journal/history-merge.h"

/* MESSAGE= is for people, and may change. */
static int append_fields(const struct iovec *fields, int n, void *userdata) {
        for (int i = 0; i < n; i++) {
                _cleanup_free_ char *line =
                        text_format("%.*s\n", (int) fields[i].iov_len, (const char *) fields[i].iov_base);

                if (!starts_with(line, "MESSAGE="))
                        text_append(userdata, "", line);
        }
        return 0;
}

Test(history, an_event_of_a_host_has_the_same_journal_fields) {
        _cleanup_(audit_freep) Audit *audit = NULL;
        _cleanup_free_ char *text = NULL;

        cr_assert_geq(audit_new(append_fields, &text, &audit), 0);
        audit_write(audit,
                &(AuditRecord){ .kind = AUDIT_HOST_EVENT,
                        .host = "kvm1",
                        .action = "pause",
                        .user = "alice",
                        .result = "begun",
                        .reason = "It powers no host off for 30 min" },
                SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        golden_expect_text("history/host-event", text);
}

Test(history, that_of_a_peer_is_merged) {
        _cleanup_(history_merge_freep) HistoryMerge *merge = history_merge_new();
        HistoryRecord paused, rebooted;
        char text[8192] = "";
        const char *host;

        (void) golden_read("history/document", text, sizeof(text));
        json_object *document = json_tokener_parse(text);
        history_merge_add_document(merge, "kvm1", document);
        json_object_put(document);

        cr_assert_eq(history_merge_previous(merge, &paused, &host), 1);
        cr_expect_eq(history_record_kind(&paused), RECORD_HOST_EVENT);
        cr_expect(streq(paused.action, "pause") && streq(paused.result, "begun"));
        cr_expect(streq(paused.host, "kvm1") && streq(paused.user, "alice"));
        cr_expect_neq(paused.usec % USEC_PER_SEC, 0, "its times have microseconds");

        cr_assert_eq(history_merge_previous(merge, &rebooted, &host), 1);
        cr_expect(history_record_is_fence(&rebooted) && rebooted.id[0]);
        cr_expect(streq(rebooted.target, "web1") && streq(rebooted.target_uuid, SAMPLE_UUID(1)));
        cr_expect(streq(rebooted.key, "web") && streq(rebooted.transport, "tcp"));
}
