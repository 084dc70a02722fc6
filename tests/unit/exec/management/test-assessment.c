/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The health model on three hosts. Each verdict is compared with a real off request. */

#include <stdio.h>
#include <string.h>

#include "basic/text-file.h"
#include "management/assessment.h"
#include "peers/cluster-fixture.h"
#include "peers/link/message.h"
#include "policy/policy-data.h"

#define ALL "Members=web1 web2 web3 spare nosuch"

/* A group with a label comes with Never=metadata:keep. */
static void set_group(Member *m, const char *lines) {
        Policy *p = policy_new(POLICY_DEFAULT_DENY);
        char text[256];

        (void) snprintf(text, sizeof(text), "[Group]\n%s\n", lines);
        cr_assert_eq(policy_parse_group(p, "web", "web.conf", text, strlen(text), &(ConfError){}), 0);
        if (strstr(lines, "metadata:"))
                cr_assert_eq(policy_add_never(p, "metadata:keep", &(const char *){ NULL }), 0);
        policy_sort(p);
        policy_unref(TAKE(m->dispatcher.rules.policy, p));
        hosts_configure(m->hosts);
        settle(m->fixture);
}

static void start(ClusterFixture *t) {
        fixture_start(t);
        for (size_t i = 0; i < HOSTS; i++)
                set_group(&t->members[i], ALL "\nSources=key:default");
}

static void on_surveyed(void *userdata) {
        *(bool *) userdata = true;
}

static Survey *survey(ClusterFixture *t) {
        bool done = false;
        Survey *s;

        cr_assert_eq(survey_new(&t->members[0].dispatcher, LOOP_LIMIT_USEC / 2, on_surveyed, &done, &s), 0);
        cr_assert_not(done);
        loop_until(t->event, done);
        return s;
}

static void nothing(ClusterFixture *t) {}

static void lose_host(ClusterFixture *t) {
        stop_host(&t->members[1]);
        settle(t);
}

static void fence_host(ClusterFixture *t) {
        lose_host(t);
        switch_off(t, 2);
}

static void silence_host(ClusterFixture *t) {
        t->members[1].deaf = true;
}

static void stop_local_guest(ClusterFixture *t) {
        t->members[0].domains[0].power = POWER_OFF;
        lose_host(t);
}

static void narrow_peer(ClusterFixture *t) {
        set_group(&t->members[1], "Members=web1 web3\nSources=key:default");
}

static void forbid_off(ClusterFixture *t) {
        set_group(&t->members[0], ALL "\nSources=key:default\nActions=status");
}

static void duplicate_name(ClusterFixture *t) {
        t->members[2].domains[0].name = "web2";
}

static void run_twice(ClusterFixture *t) {
        t->members[1].domains[1].power = t->members[2].domains[1].power = POWER_ON;
}

static void rename_guest(ClusterFixture *t) {
        t->members[1].domains[0].name = "renamed";
        hosts_domain_changed(t->members[1].hosts, NULL);
        settle(t);
}

static void spoil_labels(ClusterFixture *t) {
        t->members[0].domains[0].labels = t->members[1].domains[0].labels = " too-long";
}

static void protect_by_label(ClusterFixture *t) {
        set_group(&t->members[0], ALL " metadata:web\nSources=key:default");
}

static void protect_spoilt(ClusterFixture *t) {
        spoil_labels(t);
        protect_by_label(t);
}

static void fence_spoilt_host(ClusterFixture *t) {
        protect_spoilt(t);
        fence_host(t);
}

typedef struct Row {
        void (*prepare)(ClusterFixture *t);
        const char *target, *state, *host;
        Answer now, if_crashed;
        const char *cause;
} Row;

static void expect_rows(const Row *rows, size_t n) {
        for (const Row *row = rows; row < rows + n; row++) {
                long i = row - rows;
                ClusterFixture t;
                Outcome o;

                start(&t);
                row->prepare(&t);
                t.members[0].n_records = 0; /* the loss of a host is recorded */
                Survey *s = survey(&t);
                const Assessment a = assess(s, t.members[0].hosts, row->target);
                cr_expect_str_eq(member_state_to_string(a.state), row->state, "row %ld: %d", i, a.state);
                cr_expect_str_eq(a.backend ? a.backend->address : "", row->host, "row %ld", i);
                cr_expect_eq(a.now, row->now, "row %ld: %s", i, a.detail);
                cr_expect_eq(a.if_crashed, row->if_crashed, "row %ld: %s", i, a.detail);
                cr_expect_str_eq(member_cause_to_string(a.cause), row->cause, "row %ld: %d", i, a.cause);
                cr_expect_eq(t.members[0].n_records, 0, "row %ld: a survey is not audited", i);
                survey_free(s);

                request(&t, ACTION_OFF, row->target,
                        row->now == ANSWER_YES ? LOOP_LIMIT_USEC / 2 : USEC_PER_SEC / 2, &o);
                loop_until(t.event, o.done);
                cr_expect_eq(o.reply == REPLY_SUCCESS, row->now == ANSWER_YES, "row %ld: %s", i,
                        t.members[0].record);
                fixture_stop(&t);
        }
}

/* The fake fenced-outage reports no fence devices, hence "host-failure". */
Test(assessment, agrees_with_a_real_request_while_all_hosts_answer) {
        static const Row rows[] = {
                { nothing, "web1", "on", "fake", ANSWER_YES, ANSWER_YES, "host-failure" },
                { nothing, "web2", "on", "kvm2", ANSWER_YES, ANSWER_YES, "host-failure" },
                { nothing, "spare", "off", "fake", ANSWER_YES, ANSWER_YES, "host-failure" },
                { nothing, "nosuch", "absent", "", ANSWER_NO, ANSWER_NO, "absent" },
                { rename_guest, "web2", "absent", "", ANSWER_NO, ANSWER_NO, "absent" },
                { narrow_peer, "web2", "on", "kvm2", ANSWER_NO, ANSWER_NO, "denied-by-peer" },
                { forbid_off, "web2", "on", "kvm2", ANSWER_NO, ANSWER_NO, "denied" },
        };

        expect_rows(rows, ELEMENTSOF(rows));
}

Test(assessment, agrees_with_a_real_request_when_labels_are_unknown) {
        static const Row rows[] = {
                { spoil_labels, "web2", "on", "kvm2", ANSWER_YES, ANSWER_YES, "host-failure" },
                { protect_by_label, "web2", "on", "kvm2", ANSWER_YES, ANSWER_YES, "host-failure" },
                { protect_spoilt, "web1", "on", "fake", ANSWER_NO, ANSWER_NO, "labels" },
                { protect_spoilt, "web2", "on", "kvm2", ANSWER_NO, ANSWER_NO, "labels" },
                { fence_spoilt_host, "web2", "off", "kvm2", ANSWER_NO, ANSWER_NO, "labels" },
        };

        expect_rows(rows, ELEMENTSOF(rows));
}

Test(assessment, agrees_with_a_real_request_when_a_host_is_lost) {
        static const Row rows[] = {
                { lose_host, "web2", "unknown", "kvm2", ANSWER_NO, ANSWER_NO, "unreachable" },
                { lose_host, "spare", "unknown", "fake", ANSWER_NO, ANSWER_NO, "unreachable" },
                { lose_host, "web3", "on", "kvm3", ANSWER_YES, ANSWER_UNKNOWN, "unreachable" },
                { stop_local_guest, "web1", "off", "fake", ANSWER_YES, ANSWER_YES, "host-failure" },
        };

        expect_rows(rows, ELEMENTSOF(rows));
}

Test(assessment, agrees_with_a_real_request_when_a_host_hangs_or_is_fenced) {
        static const Row rows[] = {
                { silence_host, "web2", "unknown", "kvm2", ANSWER_NO, ANSWER_NO, "unreachable" },
                { fence_host, "web2", "off", "kvm2", ANSWER_YES, ANSWER_YES, "" },
        };

        expect_rows(rows, ELEMENTSOF(rows));
}

Test(assessment, the_guest_of_a_host_that_returns_during_the_survey_is_not_absent) {
        ClusterFixture t;

        start(&t);
        fence_host(&t);
        Survey *s = survey(&t);
        cr_expect_eq(assess(s, t.members[0].hosts, "web2").state, MEMBER_OFF);
        start_host(&t, 2, 9, secret, POLICY_DEFAULT_ALLOW);
        settle(&t);
        const Assessment a = assess(s, t.members[0].hosts, "web2");
        cr_expect_eq(a.now, ANSWER_UNKNOWN);
        cr_expect_eq(a.cause, MEMBER_CAUSE_UNREACHABLE);
        cr_expect_eq(a.state, MEMBER_UNKNOWN);
        survey_free(s);
        fixture_stop(&t);
}

/* The status would advise OnlyHost= for shared disks. */
Test(assessment, disks_that_were_not_examined_are_not_called_shared) {
        ClusterFixture t;
        bool ambiguous;

        start(&t);
        Survey *s = survey(&t), alone = *s;
        const SurveyDomain *spare = survey_find(&s->parts[0], "spare", &ambiguous);
        SurveyDomain *d = &s->parts[0].domains[spare - s->parts[0].domains];

        /* A single host whose survey has ended before the turn of this member. */
        Dispatcher without_peers = *s->dispatcher;
        without_peers.inventory.backends = NULL;
        alone.dispatcher = &without_peers;
        alone.n = 1;
        free(TAKE(d->probe, NULL));
        Assessment a = assess(&alone, NULL, "spare");
        cr_expect_eq(a.now, ANSWER_UNKNOWN);
        cr_expect_eq(a.cause, MEMBER_CAUSE_STATE_UNKNOWN);
        cr_expect_str_eq(a.detail, "its disks were not examined in time");

        alone.parts[0].knows_shared = d->is_shared = true;
        a = assess(&alone, NULL, "spare");
        cr_expect_eq(a.now, ANSWER_NO);
        cr_expect_eq(a.cause, MEMBER_CAUSE_SHARED_STORAGE);
        survey_free(s);
        fixture_stop(&t);
}

Test(assessment, two_running_domains_of_one_name_are_ambiguous) {
        static const Row row = { duplicate_name, "web2", "on", "", ANSWER_NO, ANSWER_NO, "ambiguous" };

        expect_rows(&row, 1);
}

Test(assessment, a_domain_that_runs_twice_can_be_fenced) {
        ClusterFixture t;

        start(&t);
        run_twice(&t);
        Survey *s = survey(&t);
        cr_expect_eq(assess(s, t.members[0].hosts, "spare").now, ANSWER_YES);
        survey_free(s);
        fixture_stop(&t);
}

Test(assessment, the_failure_of_a_host_needs_accepted_fence_devices) {
        ClusterFixture t;

        start(&t);
        Survey *s = survey(&t);
        Hosts *hosts = t.members[0].hosts;
        Peer *p = known_peer(hosts, 2);
        cr_expect_eq(assess(s, hosts, "web2").if_host_dies, ANSWER_UNKNOWN);
        p->pacemaker_method = OUTAGE_METHOD_ANY;
        cr_expect_eq(assess(s, hosts, "web2").if_host_dies, ANSWER_YES);
        cr_expect_eq(assess(s, hosts, "web1").if_host_dies, ANSWER_UNKNOWN);
        (void) snprintf(p->rejection, sizeof(p->rejection), "it only cuts the network");
        const Assessment a = assess(s, hosts, "web2");
        cr_expect_eq(a.if_host_dies, ANSWER_NO);
        cr_expect_str_eq(a.detail, "it only cuts the network");
        survey_free(s);
        fixture_stop(&t);
}

Test(assessment, peers_report_whether_their_groups_differ) {
        static const struct {
                const char *lines;
                bool same;
        } rows[] = {
                { "Sources=key:default\nMembers=nosuch spare web3 web3\nMembers=web2 web1", true },
                { ALL "\nSources=key:default\nActions=list status on reboot off", true },
                { ALL " web4\nSources=key:default", false },
                { ALL "\nSources=key:other", false },
                { ALL "\nSources=key:default\nActions=off", false },
        };
        ClusterFixture t;

        start(&t);
        _cleanup_free_ GroupSummary *ours = policy_summarize(t.members[0].dispatcher.rules.policy);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                PeerHealth peer;

                set_group(&t.members[1], rows[i].lines);
                survey_free(survey(&t));
                cr_assert(hosts_peer_health(t.members[0].hosts, 2, &peer));
                cr_assert_eq(peer.groups->n, 1, "row %zu", i);
                cr_expect_eq(group_digests_find(peer.groups, "web")->digest == ours->digest, rows[i].same,
                        "row %zu", i);
                cr_expect_null(group_digests_find(peer.groups, "db"));
        }
        fixture_stop(&t);
}

/* files: words like "web=a", for web.key with a secret that is made from "a". */
static void set_keys(const Member *m, const char *files) {
        _cleanup_(keyring_unrefp) Keyring *keyring = NULL;
        _cleanup_free_ char *words = strdup(files);
        Path directory = path_join(m->directory, "keys-XXXXXX");
        ConfError e = {};

        cr_assert_not_null(mkdtemp(directory.text));
        for (char *rest = words, *word; (word = strsep(&rest, " ")) && *word;) {
                char file[64], bytes[65];

                (void) snprintf(file, sizeof(file), "%s.key", strsep(&word, "="));
                (void) snprintf(bytes, sizeof(bytes), "%64s", word);
                cr_assert_eq(text_file_write(path_join(directory.text, file).text, bytes, false), 0);
        }
        cr_assert_eq(keyring_load(directory.text, NULL, &keyring, &e), 0, "%s", e.message);
        hosts_set_keyring(m->hosts, keyring);
}

static void expect_key_differences(
        ClusterFixture *t, const char *expected, const char *ours, const char *theirs) {
        KeyDifference found[KEY_DIGESTS_MAX];
        char text[256] = "";

        survey_free(survey(t));
        size_t n = hosts_compare_keys(t->members[0].hosts, 2, found);
        for (size_t i = 0; i < n; i++)
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s:%s",
                        i > 0 ? " " : "", found[i].key, found[i].kind);
        cr_expect_str_eq(text, expected, "%s | %s: %s", ours, theirs, text);
}

Test(assessment, peers_report_which_keys_they_would_refuse) {
        static const struct {
                const char *ours, *theirs, *expected;
        } rows[] = {
                { "web=a", NULL, "" }, /* it has sent none */
                { "web=a", "web=a", "" },
                { "web=a", "web=b", "web:different" },
                { "web=a", "", "web:missing" },
                { "web=a", "db=a", "web:missing" },
                { "", "web=a", "" },
                { "db=a web=b", "db=b web=a", "db:different web:different" },
                { "default=a web=b", "default=c web=b", "" },
                { "fence_xvm=a", "fence_xvm=b", "fence_xvm:legacy" },
                { "web=a web.next=b", "web=a web.next=b", "" },
                { "web=a web.next=b", "web=b web.next=a", "" },
                { "web=a web.next=b", "web=a", "web:next" },
                { "web=a web.next=b", "web=a web.next=c", "web:next" },
                { "web=a web.next=b", "web=b", "web:previous" },
                { "web=a web.next=b", "web=c", "web:different" },
                { "web=a", "web=a web.next=b", "" },
                { "web=b", "web=a web.next=b", "" },
        };
        ClusterFixture t;

        start(&t);
        set_group(&t.members[0], ALL "\nSources=key:web key:db key:fence_xvm");
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                set_keys(&t.members[0], rows[i].ours);
                if (rows[i].theirs)
                        set_keys(&t.members[1], rows[i].theirs);
                expect_key_differences(&t, rows[i].expected, rows[i].ours, rows[i].theirs ?: "-");
        }
        fixture_stop(&t);
}

/* The numbers were computed from docs/internals/peer-protocol.md with Python's hmac. */
Test(assessment, a_key_keeps_its_fingerprint) {
        ClusterFixture t;

        start(&t);
        set_keys(&t.members[1], "web=a");
        survey_free(survey(&t));
        const Digests *keys = &known_peer(t.members[0].hosts, 2)->host->keys;
        cr_assert_eq(keys->n, 2);
        cr_expect(keys->list[0].name == 0x0fd9bc91 && keys->list[0].digest == 0xe11d547b6960c0b4);
        cr_expect(keys->list[1].name == 0x811c9dc5 && keys->list[1].digest == 0x4abca5708fd043ee);
        fixture_stop(&t);
}

Test(assessment, without_groups_every_key_of_the_guests_is_compared) {
        static const char *const rows[][2] = {
                { "amqp=a default=b", "default:missing" },
                { "amqp=a default=b web=c", "web:missing" },
        };
        ClusterFixture t;

        fixture_start(&t);
        t.members[0].dispatcher.rules.settings->policy_default = POLICY_DEFAULT_ALLOW;
        set_keys(&t.members[1], "");
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                set_keys(&t.members[0], rows[i][0]);
                expect_key_differences(&t, rows[i][1], rows[i][0], "");
        }
        fixture_stop(&t);
}

Test(assessment, keys_are_compared_while_the_key_of_the_hosts_changes) {
        static const char next[] = "the next key of the hosts, long enough";
        char both[256];
        ClusterFixture t;

        start(&t);
        set_keys(&t.members[0], "default=a");
        set_keys(&t.members[1], "default=b");
        set_key(&t.members[0], next);
        (void) snprintf(both, sizeof(both), "%s:hosts default:different", cluster_corosync.common);
        expect_key_differences(&t, both, "new", "old");
        set_key(&t.members[1], next);
        settle(&t);
        expect_key_differences(&t, "default:different", "new", "new");
        fixture_stop(&t);
}

Test(assessment, a_result_without_valid_digests_has_none) {
        static const uint8_t truncated[] = { 2, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 };
        _cleanup_free_ PeerMessage *m = calloc(1, sizeof(*m));
        Digests digests = { calloc(1, sizeof(GroupDigest)), 1 };

        message_get_digests(m, PEER_TAG_GROUPS, &digests);
        cr_expect_null(digests.list, "none were sent");
        message_put_extension(m, PEER_TAG_GROUPS, truncated, sizeof(truncated));
        message_get_digests(m, PEER_TAG_GROUPS, &digests);
        cr_expect_null(digests.list);
}

Test(monitor, fails_if_no_host_has_a_target_but_not_because_a_host_is_lost) {
        ClusterFixture t;

        start(&t);
        set_group(&t.members[0], "Members=web2\nSources=key:default");
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_SUCCESS);
        set_group(&t.members[0], "Members=nosuch\nSources=key:default");
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_FAILURE);
        expect_record(&t.members[0], "none of the domains that the requester may fence exists");
        lose_host(&t);
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_SUCCESS, "the lost host may have it");
        set_group(&t.members[0], "Members=web2\nSources=key:default");
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_SUCCESS);
        switch_off(&t, 2);
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_SUCCESS);
        fixture_stop(&t);
}
