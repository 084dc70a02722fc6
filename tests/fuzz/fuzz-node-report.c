/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes a guest's reports on their way from null requests to sightings. The first byte selects the requester and the stopped domains; the
 * targets of the requests follow, between NULs, and an empty one stands for the monitor. Nothing may be held against the domains of another
 * group. */

#include "fuzz.h"
#include "guests/announcement.h"
#include "policy/sightings.h"

#define UUID(n)  "0000000" #n "-0000-4000-8000-000000000000"
#define NOW_USEC (1000 * USEC_PER_SEC)

enum { N_MEMBERS = 3, N_DOMAINS = 5, BY_NAMES = 1 << N_DOMAINS, BY_CHANNEL = BY_NAMES << 1 };

static const WorkerRecord defined[N_DOMAINS] = {
        { "web1", UUID(1), .macs = { { { 0x52, 0x54, 0, 0, 0, 1 } } } },
        { "web2", UUID(2), .macs = { { { 0x52, 0x54, 0, 0, 0, 2 } }, { { 0x52, 0x54, 0, 0, 1, 2 } } } },
        { "web3", UUID(3) },
        { "db1", UUID(4), .macs = { { { 0x52, 0x54, 0, 0, 0, 2 } } } },
        { "clone", UUID(5), .macs = { { { 0x52, 0x54, 0, 0, 0, 5 } } } },
};
static const GroupText groups[] = {
        { "web", "web.conf", "[Group]\nSources=key:web\nMembers=web1 web2 web3\nNodes=web1=n1 web2=n2\n" },
        { "db", "db.conf", "[Group]\nSources=key:db\nMembers=db1\nNodes=db1=n2\n" },
};

static NodeReport parse(const char *text) {
        const NodeReport report = node_report_parse(text);
        char formatted[NODE_REPORT_SIZE];

        check(strlen(text) < NODE_REPORT_SIZE && report.n <= NODE_REPORT_NODES_MAX);
        node_report_format(&report, formatted);
        check(node_report_parse(formatted).n == report.n);
        return report;
}

static bool is_of_member(const Sighting *s) {
        for (size_t i = 0; i < N_MEMBERS; i++)
                if (streq(s->uuid, defined[i].uuid))
                        return true;
        return false;
}

static void monitor(const Policy *policy, uint8_t flags, const NodeReport *report, Sightings *all) {
        _cleanup_(sightings_done) Sightings found = {};
        Requester requester = { .key = "web" };
        WorkerRecord domains[N_DOMAINS];
        DomainStop stops[N_DOMAINS];
        char text[SIGHTING_TEXT_SIZE];

        if (flags & BY_CHANNEL)
                requester_set_domain(&requester, defined[0].name, defined[0].uuid, "");
        for (size_t i = 0; i < N_DOMAINS; i++) {
                domains[i] = defined[i];
                domains[i].state = flags & 1 << i ? WORKER_STATE_SHUTOFF : WORKER_STATE_RUNNING;
                stops[i] = flags & 1 << i ? (DomainStop){ true, 1, 1 } : (DomainStop){};
        }
        const Testimony t = { policy, &requester, flags & BY_NAMES, report, NOW_USEC, domains, stops,
                N_DOMAINS };
        sightings_review_list(all, policy, domains, N_DOMAINS, true, NOW_USEC);
        check(testimony_judge(&t, all, &found) == 0 && found.n <= 2 * report->n + 2);
        sightings_review_report(all, policy, &requester, &found);
        for (size_t i = 0; i < found.n; i++) {
                check(sighting_is_valid(&found.list[i]) && is_of_member(&found.list[i]));
                sighting_describe(&found.list[i], text);
                check(fuzz_is_printable(text, sizeof(text)));
                check(sightings_add(all, policy, &requester, &found.list[i]) >= 0);
        }
        check(all->n <= N_MEMBERS * (size_t) (SIGHTING_ELSEWHERE + NODE_REPORT_NODES_MAX + 1));
        check(!sightings_fail_monitor(all, &t, NOW_USEC) ||
                sightings_concern(all, policy, &requester, NOW_USEC));
        check(!sightings_concern(all, policy, &(Requester){ .key = "db" }, NOW_USEC));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(announcements_done) Announcements announcements = {};
        _cleanup_(sightings_done) Sightings sightings = {};
        static Policy *policy;
        Extension last = {};

        if (size == 0)
                return 0;
        if (!policy)
                check(policy_parse(groups, ELEMENTSOF(groups), POLICY_DEFAULT_DENY, NULL, &policy,
                              &(ConfError){}) == 0);
        const uint8_t flags = *data++;
        for (size--; size > 0;) {
                _cleanup_free_ char *target = fuzz_take_string(&data, &size);
                const Announcement *a = announcement_find(&announcements, "guest", last.seqno, 0);

                if (!target[0] && a && a->report) {
                        const NodeReport report = parse(a->report);

                        monitor(policy, flags, &report, &sightings);
                }
                last = extension_decode(ACTION_NULL, target);
                if (last.kind == EXTENSION_REPORT || last.kind == EXTENSION_ANNOUNCE)
                        announcement_add(&announcements, "guest", &last, 0);
        }
        return 0;
}
