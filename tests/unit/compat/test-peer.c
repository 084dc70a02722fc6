/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The bodies of the messages of peer version 5 keep their bytes. test-peer-5.c has the extension fields and the results. */

#include "peer-messages.h"

#include "peers/hosts-private.h"

/* The module asks a live link for the key of the hosts. */
#define peer_link_key(link, node) sample_key
#include "peers/hosts-keys.c" /* NOLINT(bugprone-suspicious-include) */

TestSuite(peer, .init = set_up, .fini = tear_down);

static void report_round_trip(const char *name, MessageType kind, const HostReport *report) {
        HostReport decoded = {};
        PeerMessage m;

        begin(&m, kind);
        message_put_report(&m, report);
        expect_message(name, &m);
        cr_assert(message_get_report(&m, &decoded) && message_is_read(&m), "%s", name);
        begin(&m, kind);
        message_put_report(&m, &decoded);
        expect_message(name, &m);
}

Test(peer, messages_without_a_body) {
        round_trip("peer-5/ping", MESSAGE_PING, NULL, NULL, 0, 0);
        round_trip("peer-5/pong", MESSAGE_PONG, NULL, NULL, 0, 0);
        round_trip("peer-5/grant", MESSAGE_GRANT, NULL, NULL, 0, 0);
        round_trip("peer-5/cancel", MESSAGE_CANCEL, NULL, NULL, 0, 0);
}

Test(peer, messages_with_a_view) {
        static const PowerView view = { 2, { { 2, VIEW_HEARS | VIEW_READS | VIEW_SWITCHES },
                                                   { 0x01020304, VIEW_CLAIMS | VIEW_SPENT } } };

        view_round_trip("peer-5/ping-view", MESSAGE_PING, &view);
        view_round_trip("peer-5/pong-view", MESSAGE_PONG, &view);
}

Test(peer, a_list_has_a_record_for_each_domain_and_one_for_its_labels) {
        WorkerRecord records[] = {
                { .name = "web1",
                        .uuid = SAMPLE_UUID(1),
                        .labels = "a b  too-long",
                        .state = WORKER_STATE_RUNNING,
                        .transient = 1 },
                { .name = "my vm", .uuid = SAMPLE_UUID(2), .state = WORKER_STATE_SHUTOFF, .ungated = 1 },
                { .name = "web3", .uuid = SAMPLE_UUID(3), .state = WORKER_STATE_SHUTOFF, .saved = 1 },
        };
        WorkerEvent result = sample_result;
        WorkerRecord record;
        PeerList list = {};
        PeerMessage m;

        begin(&m, MESSAGE_RECORDS);
        cr_assert_eq(message_put_records(&m, records, ELEMENTSOF(records)), ELEMENTSOF(records));
        expect_message("peer-5/records", &m);
        cr_assert(message_get_records(&m, &list) && list.n == 3 && list.n_received == 4);
        cr_expect_arr_eq(list.records, records, sizeof(records));
        free(list.records);

        begin(&m, MESSAGE_DOMAIN);
        message_put_record(&m, &records[2]);
        expect_message("peer-5/domain", &m);
        cr_assert(message_get_record(&m, &record) && message_is_read(&m));
        cr_expect_arr_eq(&record, &records[2], sizeof(record));

        result.n_records = 2;
        (void) result_round_trip("peer-5/result", &result, records, 3);
}

Test(peer, an_absence_query_has_the_start_lock) {
        const PeerQuery query = {
                .kind = WORKER_JOB_ABSENCE, .lock_start = 1, .left_usec = 5000000, .target = SAMPLE_UUID(1)
        };
        PeerQuery decoded;
        PeerMessage m;

        begin(&m, MESSAGE_QUERY);
        message_put_query(&m, &query);
        expect_message("peer-5/query", &m);
        cr_assert(message_get_query(&m, &decoded) && message_is_read(&m));
        cr_expect(decoded.kind == query.kind && decoded.lock_start && !decoded.labels);
        cr_expect(decoded.left_usec == query.left_usec && streq(decoded.target, query.target));
}

Test(peer, messages_with_a_body) {
        static const DeclarationPart part = {
                .epoch = 11, .serial = 12, .size = 40000, .offset = 39986, .text = "name web1\nend\n"
        };
        const ForwardedRequest request = { .lease = { .incarnation = 7, .written_usec = 8, .left_usec = 9 },
                .granted = 1,
                .request = sample_request };
        round_trip(
                "peer-5/request", MESSAGE_REQUEST, &forwarded_request_layout, &request, sizeof(request), 1);
        round_trip(
                "peer-5/declaration", MESSAGE_DECLARATION, &declaration_part_layout, &part, sizeof(part), 1);
}

Test(peer, messages_with_a_report) {
        HostReport report = { .gate_open = 1,
                .generation = 0x5152535455565758,
                .wants_declaration = 1,
                .fenced_serial = 41,
                .fenced_cleared = 42,
                .own = { .node = 1,
                        .gate = GATE_HOOK,
                        .epoch = 11,
                        .boot = 0x0102030405060708,
                        .serial = 14,
                        .digest = 0x8182838485868788 },
                .n = 2,
                .peers = { { .node = 2,
                                   .gate = GATE_HOOK,
                                   .epoch = 21,
                                   .boot = 22,
                                   .version = 23,
                                   .evidence = EVIDENCE_POWERED_OFF,
                                   .lasting = 1,
                                   .serial = 24,
                                   .digest = 25 },
                        { .node = 3,
                                .gate = GATE_NONE,
                                .epoch = 31,
                                .boot = 32,
                                .version = 33,
                                .evidence = EVIDENCE_CONFIRMED,
                                .until_usec = 1600000000 } } };

        report_round_trip("peer-5/ready", MESSAGE_READY, &report);
        report.gate_open = report.wants_declaration = 0;
        report.wants_reply = 1;
        report.fenced = (FencedSet){ 2, { 0x61626364, 0x71727374 } };
        report_round_trip("peer-5/state", MESSAGE_STATE, &report);
        report.fenced.n = FENCED_MAX + 1;
        report.wants_reply = 0;
        report.fenced_unknown = 1;
        report_round_trip("peer-5/state-all-fenced", MESSAGE_STATE, &report);
}

Test(peer, a_list_query_for_the_status_has_its_extension_field) {
        const PeerQuery query = { .kind = WORKER_JOB_LIST, .labels = 1, .left_usec = 5000000 };
        PeerQuery decoded = {};
        PeerMessage m;

        begin(&m, MESSAGE_QUERY);
        message_put_query(&m, &query);
        message_put_extension(&m, PEER_TAG_SURVEY, "", 0);
        expect_message("peer-5/survey", &m);
        cr_assert(message_get_query(&m, &decoded));
        cr_expect(decoded.kind == WORKER_JOB_LIST && decoded.labels);
        cr_expect_eq(message_get_extension(&m, PEER_TAG_SURVEY, &(uint8_t){ 0 }, 0), 1);
}

/* Otherwise hosts of different releases report that their identical groups or keys differ. */
Test(peer, groups_and_keys_keep_their_digests) {
        static const char raw[] = "fedcba9876543210fedcba9876543210",
                          fx2[] = "FENCE-FX2-KEY\n" SAMPLE_KEY SAMPLE_KEY "\n";
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        _cleanup_(keyring_unrefp) Keyring *keyring = NULL;
        WorkerEvent result = { .result = WORKER_OK };
        Digests digests = {};
        ConfError e = {};
        PeerMessage m;

        scratch_write_text("web.conf", SAMPLE_GROUP);
        scratch_write("web.key", raw, strlen(raw), 0600);
        scratch_write("web.next.key", fx2, strlen(fx2), 0600);
        cr_assert_geq(policy_load(scratch, POLICY_DEFAULT_DENY, NULL, INVALID_GROUPS_FAIL, &policy, &e), 0,
                "%s", e.message);
        cr_assert_geq(keyring_load(scratch, NULL, &keyring, &e), 0, "%s", e.message);
        Hosts hosts = { .keyring = keyring };
        const Peer peer = { .hosts = &hosts };

        begin(&m, MESSAGE_RESULT);
        message_put_result(&m, &result, NULL);
        group_digests_put(&m, policy);
        peer_put_keys(&peer, &m);
        expect_message("peer-5/survey-result", &m);

        cr_assert(message_get_result(&m, WORKER_JOB_LIST, &(PeerList){}, &result));
        message_get_digests(&m, PEER_TAG_GROUPS, &digests);
        _cleanup_free_ GroupSummary *summary = policy_summarize(policy);
        const GroupDigest *web = group_digests_find(&digests, "web");
        cr_expect(summary && web && web->digest == summary->digest);
        message_get_digests(&m, PEER_TAG_KEYS, &digests);
        cr_expect_eq(digests.n, 3, "the key of the hosts, and both keys of web");
        free(digests.list);
}

static uint8_t sent_job(WorkerJobKind kind) {
        PeerMessage m = {};

        message_put_query(&m, &(PeerQuery){ .kind = kind });
        return m.bytes[0];
}

/* field: the index among the four numbers with which a result begins. */
static uint8_t sent_in_result(WorkerEvent result, size_t field) {
        PeerMessage m = {};

        result.job = WORKER_JOB_ACT;
        message_put_result(&m, &result, NULL);
        return m.bytes[field * sizeof(uint32_t)];
}

#define RESULT(value)    sent_in_result((WorkerEvent){ .result = (value) }, 0)
#define POWER(value)     sent_in_result((WorkerEvent){ .power = (value) }, 1)
#define MIGRATION(value) sent_in_result((WorkerEvent){ .act.migration = (value) }, 3)

Test(peer, the_enumerations_of_a_call_keep_their_wire_numbers) {
        const uint8_t numbers[] = { sent_job(WORKER_JOB_RESOLVE), sent_job(WORKER_JOB_LIST),
                sent_job(WORKER_JOB_ABSENCE), ACTION_OFF, ACTION_REBOOT, ACTION_ON, RESULT(WORKER_FAILED),
                RESULT(WORKER_UNREACHABLE), RESULT(WORKER_OK), RESULT(WORKER_NOT_FOUND),
                RESULT(WORKER_AMBIGUOUS), RESULT(WORKER_FOUND), RESULT(WORKER_OFF_PROVEN),
                RESULT(WORKER_ALREADY_OFF), RESULT(WORKER_ALREADY_FENCED), RESULT(WORKER_ON),
                RESULT(WORKER_ALREADY_ON), RESULT(WORKER_REBOOTED), RESULT(WORKER_OFF_START_FAILED),
                RESULT(WORKER_CANCELLED), RESULT(WORKER_UNFINISHED), POWER(POWER_UNKNOWN), POWER(POWER_ON),
                POWER(POWER_OFF), POWER(POWER_NOT_HERE), MIGRATION(WORKER_MIGRATION_NONE),
                MIGRATION(WORKER_MIGRATION_RECENT), MIGRATION(WORKER_MIGRATION_OLD) };

        golden_expect("peer-5/enumerations-of-calls", numbers, sizeof(numbers));
}

Test(peer, the_enumerations_of_a_report_keep_their_wire_numbers) {
        static const uint8_t numbers[] = { GATE_UNKNOWN, GATE_NONE, 2 /* reserved */, GATE_HOOK,
                EVIDENCE_NONE, EVIDENCE_FENCED, EVIDENCE_MAINTENANCE, EVIDENCE_CONFIRMED,
                EVIDENCE_FORGOTTEN };

        golden_expect("peer-5/enumerations-of-reports", numbers, sizeof(numbers));
}

Test(peer_4, the_enumerations_of_a_view_keep_their_wire_numbers) {
        static const uint8_t numbers[] = { EVIDENCE_POWERED_OFF, VIEW_HEARS, VIEW_CLAIMS, VIEW_SPENT,
                VIEW_READS, VIEW_SWITCHES };

        golden_expect("peer-5/enumerations-of-views", numbers, sizeof(numbers));
}
