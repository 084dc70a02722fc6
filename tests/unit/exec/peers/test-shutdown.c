/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

Test(shutdown, all_hosts_learn_of_maintenance_and_keep_it_across_a_restart) {
        ClusterFixture t;

        fixture_start(&t);
        Member *m = &t.members[1];
        _cleanup_close_ int lock = open(m->directory, O_RDONLY | O_CLOEXEC);
        cr_assert_eq(flock(lock, LOCK_EX), 0);
        cr_assert_null(hosts_gate_close(m->hosts));
        hosts_update(m->hosts);
        cr_expect(strstr(hosts_gate_reason(m->hosts), "maintenance"));
        settle(&t);
        stop_host(m);
        for (uint32_t node = 1; node <= 3; node += 2)
                stop_host(&t.members[node - 1]);
        for (uint32_t node = 1; node <= 3; node += 2)
                start_host(&t, node, (uint8_t) node, secret, POLICY_DEFAULT_ALLOW);
        for (size_t i = 0; i < 3; i += 2)
                loop_until(t.event, peer_backend(known_peer(t.members[i].hosts, 2))->off);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_OFF, "%s", t.members[0].record);
        fixture_stop(&t);
}

Test(shutdown, the_record_of_maintenance_has_its_user_and_lasts_until_the_transport_returns) {
        ClusterFixture t;

        fixture_start(&t);
        Member *m = &t.members[1];
        _cleanup_close_ int lock = open(m->directory, O_RDONLY | O_CLOEXEC);
        cr_assert_eq(flock(lock, LOCK_EX), 0);
        COPY_STRING(m->hosts->leaving_user, "alice");
        cr_assert_null(hosts_gate_close(m->hosts));
        cr_expect_eq(maintenance_load(m->paths.gate_dir).stage, MAINTENANCE_ANNOUNCED);
        hosts_update(m->hosts);
        loop_until(t.event, maintenance_load(m->paths.gate_dir).stage == MAINTENANCE_ACKNOWLEDGED);

        stop_host(m);
        const Maintenance stored = maintenance_load(m->paths.gate_dir);
        cr_expect_str_eq(stored.user, "alice");
        cr_expect(stored.stage == MAINTENANCE_ACKNOWLEDGED && stored.since_usec > 0);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, maintenance_load(m->paths.gate_dir).stage == MAINTENANCE_NONE);
        fixture_stop(&t);
}

Test(shutdown, maintenance_is_refused_once_domains_can_start_again) {
        ClusterFixture t;

        fixture_start(&t);
        Hosts *hosts = t.members[1].hosts;
        cr_expect_str_eq(hosts_gate_close(hosts), "the command arrived too late");
        hosts_update(hosts);
        cr_expect(hosts->states.gate_open);
        cr_expect_eq(hosts->states.own.evidence, EVIDENCE_NONE);
        fixture_stop(&t);
}
