/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The extension fields, results and verdicts of peer version 5 keep their bytes. */

#include "peer-messages.h"

static const Trace sample_trace = { ID_BYTES("request-id-00001"), 1 };

TestSuite(peer_5, .init = set_up, .fini = tear_down);

static void open_vector(const char *name, MessageType kind, PeerMessage *ret) {
        MessageHeader head;

        *ret = (PeerMessage){};
        ret->n = golden_read(name, ret->bytes, sizeof(ret->bytes));
        cr_assert_eq(message_open(ret, sample_key, &head), 0, "%s", name);
        cr_assert_eq(head.kind, kind, "%s", name);
}

static void expect_trace(PeerMessage *m) {
        const Trace trace = message_get_trace(m);

        cr_expect_arr_eq(&trace, &sample_trace, sizeof(trace));
}

Test(peer_5, a_hello_negotiates_version_5) {
        PeerMessage m;

        open_vector("peer-5/hello", MESSAGE_HELLO, &m);
        cr_expect_eq(negotiation_accept(&m), 5);
}

Test(peer_5, a_hello_that_offers_less_is_refused) {
        PeerMessage m;

        open_vector("peer-5/hello-up-to-4", MESSAGE_HELLO, &m);
        cr_expect_eq(negotiation_accept(&m), -EPROTONOSUPPORT);
        open_vector("peer-5/hello-without-range", MESSAGE_HELLO, &m);
        cr_expect_eq(negotiation_accept(&m), -EPROTONOSUPPORT);
}

Test(peer_5, a_check_has_its_timeout) {
        PeerCheck check = { 5000000 }, decoded = {};
        PeerMessage m;

        round_trip("peer-5/check", MESSAGE_CHECK, &check_layout, &check, sizeof(check), 1);
        open_vector("peer-5/check", MESSAGE_CHECK, &m);
        cr_assert(message_get(&m, &check_layout, &decoded));
        cr_expect_eq(decoded.timeout_usec, 5000000);
}

Test(peer_5, a_verdict_has_its_text_or_none) {
        HostVerdict verdict = {}, decoded = {};
        PeerMessage m;

        round_trip("peer-5/verdict-failed", MESSAGE_VERDICT, &verdict_layout, &verdict, sizeof(verdict), 1);
        verdict.text[golden_read("peer-5/verdict-text", verdict.text, sizeof(verdict.text)) - 1] =
                '\0'; /* the newline */
        round_trip("peer-5/verdict", MESSAGE_VERDICT, &verdict_layout, &verdict, sizeof(verdict), 1);

        open_vector("peer-5/verdict", MESSAGE_VERDICT, &m);
        cr_assert(message_get(&m, &verdict_layout, &decoded));
        cr_expect_str_eq(decoded.text, verdict.text);
        open_vector("peer-5/verdict-failed", MESSAGE_VERDICT, &m);
        cr_assert(message_get(&m, &verdict_layout, &decoded));
        cr_expect_str_eq(decoded.text, "");
}

Test(peer_5, an_absence_query_says_what_the_requester_asked_for) {
        static const struct {
                const char *file;
                Action action;
        } rows[] = { { "peer-5/query-off", ACTION_OFF }, { "peer-5/query-reboot", ACTION_REBOOT } };
        const PeerQuery query = {
                .kind = WORKER_JOB_ABSENCE, .left_usec = 5000000, .target = SAMPLE_UUID(1)
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                PeerQuery decoded = {};
                PeerMessage m;

                begin(&m, MESSAGE_QUERY);
                message_put_query(&m, &query);
                message_put_fence(&m, rows[i].action);
                message_put_trace(&m, sample_trace);
                expect_message(rows[i].file, &m);

                open_vector(rows[i].file, MESSAGE_QUERY, &m);
                cr_assert(message_get_query(&m, &decoded));
                cr_expect(decoded.kind == WORKER_JOB_ABSENCE && streq(decoded.target, SAMPLE_UUID(1)));
                cr_expect_eq(message_get_fence(&m), rows[i].action);
                expect_trace(&m);
        }
}

Test(peer_5, a_reboot_is_forwarded_as_an_off) {
        ForwardedRequest request = { .lease = { .incarnation = 7, .written_usec = 8, .left_usec = 9 },
                .granted = 1,
                .request = sample_request },
                         decoded = {};
        PeerMessage m;

        request.request.action = ACTION_OFF;
        begin(&m, MESSAGE_REQUEST);
        message_put(&m, &forwarded_request_layout, &request);
        message_put_fence(&m, ACTION_REBOOT);
        message_put_trace(&m, sample_trace);
        expect_message("peer-5/request-off-for-reboot", &m);

        open_vector("peer-5/request-off-for-reboot", MESSAGE_REQUEST, &m);
        cr_assert(message_get(&m, &forwarded_request_layout, &decoded));
        cr_expect(decoded.request.action == ACTION_OFF && decoded.granted);
        cr_expect_eq(message_get_fence(&m), ACTION_REBOOT);
        expect_trace(&m);
}

Test(peer_5, a_request_asks_for_an_early_reply_with_an_empty_field) {
        const ForwardedRequest request = { .lease = { .incarnation = 7, .written_usec = 8, .left_usec = 9 },
                .granted = 1,
                .request = sample_request };
        PeerMessage m;

        begin(&m, MESSAGE_REQUEST);
        message_put(&m, &forwarded_request_layout, &request);
        message_put_extension(&m, PEER_TAG_EARLY_REPLY, "", 0);
        expect_message("peer-5/request-early-reply", &m);
        cr_assert(message_get(&m, &forwarded_request_layout, &(ForwardedRequest){}));
        cr_expect_eq(message_get_extension(&m, PEER_TAG_EARLY_REPLY, &(uint8_t){ 0 }, 0), 1);
}

Test(peer_5, a_cancel_without_a_call_releases_a_start_lock) {
        LockRelease decoded = {};
        PeerMessage m;

        message_begin(&m, &(MessageHeader){ .kind = MESSAGE_CANCEL,
                                  .from = { ID_BYTES("sending-host-001") },
                                  .to = { ID_BYTES("receiving-host-2") } });
        message_put_release(&m, &(LockRelease){ SAMPLE_UUID(1), 0x5152535455565758 });
        expect_message("peer-5/release", &m);

        open_vector("peer-5/release", MESSAGE_CANCEL, &m);
        cr_assert(message_get_release(&m, &decoded));
        cr_expect_str_eq(decoded.uuid, SAMPLE_UUID(1));
        cr_expect_eq(decoded.ended_usec, 0x5152535455565758);
}

Test(peer_5, a_view_has_the_new_flags) {
        static const PowerView view = { 2,
                { { 2, VIEW_ECHOES | VIEW_HAS_BROKER }, { 3, VIEW_HEARS | VIEW_HAS_BROKER } } };

        view_round_trip("peer-5/ping-view-broker", MESSAGE_PING, &view);
        view_round_trip("peer-5/pong-view-broker", MESSAGE_PONG, &view);
}

Test(peer_5, a_view_says_whom_its_pacemaker_fences) {
        static const PowerView view = { 2, { { 2, VIEW_PACEMAKER | VIEW_HEARS }, { 3, VIEW_HEARS } } };

        view_round_trip("peer-5/ping-view-pacemaker", MESSAGE_PING, &view);
}

Test(peer_5, a_lookup_says_when_the_domain_was_started_or_that_it_executes) {
        static const struct {
                const char *file;
                WorkerEvent result;
        } rows[] = {
                { "peer-5/result-started", { .result = WORKER_FOUND,
                                                   .power = POWER_OFF,
                                                   .name = "web1",
                                                   .uuid = SAMPLE_UUID(1),
                                                   .resolve.started_msec = 0x01020304 } },
                { "peer-5/result-executing", { .result = WORKER_FOUND,
                                                     .power = POWER_ON,
                                                     .name = "web1",
                                                     .uuid = SAMPLE_UUID(1),
                                                     .resolve.is_executing = true } },
                { "peer-5/result-managed-save", { .result = WORKER_FOUND,
                                                        .power = POWER_OFF,
                                                        .name = "web1",
                                                        .uuid = SAMPLE_UUID(1),
                                                        .resolve.is_saved = true } },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                WorkerEvent want = rows[i].result;

                want.job = WORKER_JOB_RESOLVE;
                const ResolveReport got = result_round_trip(rows[i].file, &want, NULL, 0).resolve;
                cr_expect(got.is_executing == want.resolve.is_executing &&
                                  got.is_saved == want.resolve.is_saved,
                        "%s", rows[i].file);
                cr_expect_eq(got.started_msec, want.resolve.started_msec, "%s", rows[i].file);
        }
}

Test(peer_5, a_lookup_has_the_node_and_the_requester) {
        const PeerQuery query = { .kind = WORKER_JOB_RESOLVE, .left_usec = 5000000, .target = "web1" };
        const NodeClaim claim = { "node1", sample_request.requester };
        const Requester *want = &claim.requester;
        PeerQuery decoded_query = {};
        NodeClaim decoded = {};
        PeerMessage m;

        begin(&m, MESSAGE_QUERY);
        message_put_query(&m, &query);
        message_put_claim(&m, &claim);
        message_put_trace(&m, sample_trace);
        expect_message("peer-5/query-node", &m);

        open_vector("peer-5/query-node", MESSAGE_QUERY, &m);
        cr_assert(message_get_query(&m, &decoded_query));
        cr_expect(decoded_query.kind == WORKER_JOB_RESOLVE && streq(decoded_query.target, "web1"));
        cr_assert_eq(message_get_claim(&m, &decoded), 1);
        cr_expect_str_eq(decoded.node, "node1");
        cr_expect(decoded.requester.family == want->family && decoded.requester.cid == want->cid);
        cr_expect_arr_eq(decoded.requester.address, want->address, sizeof(want->address));
        cr_expect_str_eq(decoded.requester.key, want->key);
        cr_expect_str_eq(decoded.requester.uuid, want->uuid);
        cr_expect_str_eq(decoded.requester.name, want->name);
        cr_expect_str_eq(decoded.requester.labels, want->labels);
        expect_trace(&m);
}

Test(peer_5, a_dispute_is_an_ambiguous_result_with_a_message) {
        static const WorkerEvent result = { .job = WORKER_JOB_RESOLVE,
                .result = WORKER_AMBIGUOUS,
                .message = "the domain web1 is the node node2" };
        const WorkerEvent decoded = result_round_trip("peer-5/result-disputed", &result, NULL, 0);

        cr_expect_eq(decoded.result, WORKER_AMBIGUOUS);
        cr_expect_str_eq(decoded.message, result.message);
}

Test(peer_5, any_other_word_in_a_lookup_is_ignored) {
        WorkerEvent decoded;
        PeerMessage m;

        open_vector("peer-5/result-just-stopped", MESSAGE_RESULT, &m);
        cr_assert(message_get_result(&m, WORKER_JOB_RESOLVE, &(PeerList){}, &decoded));
        cr_expect(decoded.result == WORKER_FOUND && streq(decoded.name, "web1"));
        cr_expect_not(decoded.resolve.has_just_stopped || decoded.resolve.is_saved ||
                      decoded.resolve.is_executing);
}

Test(peer_5, a_list_has_the_mac_addresses) {
        WorkerRecord sent = { "web1", SAMPLE_UUID(1), .macs = { { { 0x52, 0x54, 0, 1, 2, 3 } } } }, got = {};
        PeerList list = { &got, 1, 1 };
        WorkerEvent result = { .job = WORKER_JOB_LIST, .result = WORKER_OK, .n_records = 1 };
        PeerMessage m;

        begin(&m, MESSAGE_RESULT);
        message_put_result(&m, &result, &sent);
        expect_message("peer-5/result-macs", &m);
        cr_assert(message_get_result(&m, WORKER_JOB_LIST, &list, &result));
        message_get_macs(&m, &list);
        cr_expect_arr_eq(got.macs, sent.macs, sizeof(sent.macs));
}

Test(peer_5, sightings_keep_their_fields) {
        Sighting seen = { SIGHTING_NOT_NODE, .by_names = 1, .node = "node2", .name = "web2",
                .uuid = SAMPLE_UUID(2), .labels = "a b", .other_name = "web3",
                .other_uuid = SAMPLE_UUID(3) };
        PeerSightings got = {};
        PeerMessage m;

        begin(&m, MESSAGE_QUERY);
        message_put_sightings(
                &m, &(PeerSightings){ .requester = sample_request.requester, .found = { &seen, 1 } });
        expect_message("peer-5/sightings", &m);
        cr_assert_eq(message_get_sightings(&m, &got), 1);
        begin(&m, MESSAGE_QUERY);
        message_put_sightings(&m, &got);
        expect_message("peer-5/sightings", &m);
        free(got.found.list);
}

static void notice_round_trip(
        const char *name, uint16_t tag, const Layout *layout, void *notice, size_t size) {
        PeerMessage m;

        for (int pass = 0; pass < 2; pass++) {
                begin(&m, MESSAGE_CANCEL);
                message_put_notice(&m, tag, layout, notice);
                expect_message(name, &m);
                cr_assert(message_get_notice(&m, tag, layout, memset(notice, 0, size)), "%s", name);
        }
}

Test(peer_5, notices_keep_their_fields) {
        RestartNotice restart = { ID_BYTES("request-id-00001"), RESTART_WAS_CANCELLED, "pidfd", "Größe" };
        EventNotice event = { "pause", "paused", "alice", "30min" };

        notice_round_trip("peer-5/notice-restart", PEER_TAG_RESTART, &restart_notice_layout, &restart,
                sizeof(restart));
        notice_round_trip(
                "peer-5/notice-event", PEER_TAG_EVENT, &event_notice_layout, &event, sizeof(event));
}
