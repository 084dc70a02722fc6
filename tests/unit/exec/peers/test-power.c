/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's use of power devices. kvm1 has one for kvm2, behind a fake fenced-power. */

#include "basic/text-file.h"
#include "cluster-fixture.h"
#include "peers/power/private.h"
#include "request/dispatcher.h"

#include <sys/socket.h>
#include <sys/un.h>

#define SYSTEM_UUID "0a1b2c3d-4e5f-4061-8273-000000000002"
#define TURN_USEC   (USEC_PER_SEC * 3 / 2)

typedef struct Site {
        ClusterFixture t;
        char path[64];
        PowerReply device; /* what a job for kvm2's first device returns */
        PowerOffResult off_result;
        bool ignores_on, holds_replies;
        int held; /* the connection of a reading that has not been answered */
        PowerJob last_job, off_job;
        unsigned n_readings, n_offs, n_ons;
} Site;

static void reply(int fd, const PowerReply *r) {
        (void) ipc_send(fd, IPC_POWER_REPLY, r, sizeof(*r), 0);
}

static int on_message(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        Site *s = userdata;
        struct {
                IpcHeader header;
                PowerJob job;
        } packet;

        if (recv(fd, &packet, sizeof(packet), 0) <= 0)
                return sd_event_source_set_enabled(source, SD_EVENT_OFF);
        if (strcmp(packet.job.host, "kvm2") != 0)
                reply(fd, &(PowerReply){ .failure = DEVICE_FAILURE_NONE });
        else if (packet.job.device != 0)
                reply(fd,
                        &(PowerReply){ .failure = DEVICE_FAILURE_NONE, .listed = { s->device.listed[0] } });
        else if (packet.job.kind == POWER_JOB_OFF) {
                s->off_job = packet.job;
                s->n_offs++;
                s->device.power = s->off_result == POWER_OFF_DONE ? DEVICE_OFF : DEVICE_ON;
                s->device.off = s->off_result;
                reply(fd, &s->device);
        } else if (packet.job.kind == POWER_JOB_ON || packet.job.kind == POWER_JOB_ON_AGAIN) {
                s->n_ons++;
                s->device.power = s->ignores_on ? DEVICE_UNKNOWN : DEVICE_ON;
                reply(fd, &s->device);
        } else {
                s->last_job = packet.job;
                s->n_readings++;
                if (s->holds_replies)
                        s->held = fd;
                else
                        reply(fd, &s->device);
        }
        return 0;
}

static int on_connection(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        return sd_event_add_io(sd_event_source_get_event(source), NULL,
                accept4(fd, NULL, NULL, SOCK_CLOEXEC), EPOLLIN, on_message, userdata);
}

static Hosts *kvm1(const Site *s) {
        return s->t.members[0].hosts;
}

static Peer *kvm2(const Site *s) {
        return known_peer(kvm1(s), 2);
}

static void configure(Site *s, uint32_t node) {
        Member *m = &s->t.members[node - 1];

        m->dispatcher.rules.settings->turn_usec = TURN_USEC;
        if (node == 2)
                memcpy(m->hosts->cluster->system.uuid, SYSTEM_UUID, SYSTEM_UUID_SIZE);
        if (node == 1)
                m->paths.power = m->paths.power_conf = s->path;
        hosts_configure(m->hosts);
}

static void check(Site *s) {
        settle(&s->t);
        peer_restart_checks(kvm2(s));
        loop_until(s->t.event, kvm2(s)->control->devices[0].check_usec != 0);
}

static void site_start(Site *s, bool may_power_off) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

        *s = (Site){ .device = { 77, 1, may_power_off, DEVICE_ON, PROBE_ANSWERED, .agent = "fence_ipmilan",
                             .failure = DEVICE_FAILURE_NONE, .carrier = CARRIER_ANY,
                             .listed = { { 77, power_agent_key("fence_ipmilan") } } },
                .off_result = POWER_OFF_DONE };
        fixture_start(&s->t);
        (void) snprintf(s->path, sizeof(s->path), "%s/power", s->t.directory);
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", s->path);
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(fd, 16), 0);
        cr_assert_geq(sd_event_add_io(s->t.event, NULL, fd, EPOLLIN, on_connection, s), 0);
        for (uint32_t node = HOSTS; node > 0; node--)
                configure(s, node);
        loop_until(s->t.event,
                peer_system_uuid(kvm2(s))[0] && peer_state(kvm2(s))->power.turn_usec == TURN_USEC);
        check(s);
}

static void restart_kvm1(Site *s) {
        stop_host(&s->t.members[0]);
        start_host(&s->t, 1, 1, secret, POLICY_DEFAULT_ALLOW);
        configure(s, 1);
        loop_until(s->t.event, host_states_find(&kvm1(s)->states, 3)->synced);
}

static void lose_kvm2(Site *s, DevicePower power, ProbeResult probe) {
        s->device.power = power;
        s->device.probe = probe;
        stop_host(&s->t.members[1]);
}

static bool is_down(const Site *s) {
        return peer_backend(kvm2(s))->off;
}

/* When a reading begins, the one before it has had its effect. */
static void wait_for_readings(Site *s, unsigned n) {
        unsigned end = s->n_readings + n;

        loop_until(s->t.event, s->n_readings >= end);
}

Test(power, off_answers_a_waiting_request_and_reaches_the_third_host) {
        Outcome o;
        Site s;

        site_start(&s, false);
        cr_expect_str_eq(s.last_job.system_uuid, SYSTEM_UUID);
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).outcome, LOSS_READ);
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 3).outcome, LOSS_NEEDS_PERSON);
        loop_until(
                s.t.event, hosts_loss_outlook(s.t.members[1].hosts, INVENTORY_LOCAL).outcome == LOSS_READ);
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        wait_for_readings(&s, 4);
        cr_expect_not(o.done, "%s", s.t.members[0].record);
        s.device.power = DEVICE_OFF;
        loop_until(s.t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", s.t.members[0].record);
        loop_until(s.t.event, peer_backend(known_peer(s.t.members[2].hosts, 2))->off);
        cr_expect_eq(s.n_offs + s.n_ons, 0);
        fixture_stop(&s.t);
}

Test(power, off_is_no_evidence_while_the_kernel_answers) {
        Site s;

        site_start(&s, true);
        lose_kvm2(&s, DEVICE_OFF, PROBE_ANSWERED);
        wait_for_readings(&s, 2);
        cr_expect_not(is_down(&s));
        s.device.probe = PROBE_SILENT;
        loop_until(s.t.event, is_down(&s));
        fixture_stop(&s.t);
}

Test(power, the_outlook_of_a_lost_host_says_what_keeps_it_from_being_powered_off) {
        Outcome o;
        Site s;

        site_start(&s, true);
        lose_kvm2(&s, DEVICE_ON, PROBE_ANSWERED);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, strstr(hosts_loss_outlook(kvm1(&s), 2).why, "its kernel answers"));
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).outcome, LOSS_NEEDS_PERSON);
        s.device.power = DEVICE_OFF;
        s.device.probe = PROBE_SILENT;
        loop_until(s.t.event, o.done);
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).outcome, LOSS_READ);
        fixture_stop(&s.t);
}

Test(power, off_is_no_evidence_while_a_third_host_hears_the_peer) {
        const LinkHeader left = link_header(LINK_LEFT, 2);
        Site s;

        site_start(&s, true);
        s.device.power = DEVICE_OFF;
        s.device.probe = PROBE_SILENT;
        cr_assert_eq(send(s.t.members[0].relay, &left, sizeof(left), 0), sizeof(left));
        wait_for_readings(&s, 2);
        cr_expect_not(is_down(&s));
        stop_host(&s.t.members[1]);
        loop_until(s.t.event, is_down(&s));
        fixture_stop(&s.t);
}

Test(power, a_reading_is_void_if_the_peer_was_seen_since_it_began) {
        Site s;

        site_start(&s, false);
        s.holds_replies = true;
        lose_kvm2(&s, DEVICE_OFF, PROBE_SILENT);
        wait_for_readings(&s, 1);
        host_states_connect(peer_state(kvm2(&s)));
        host_states_disconnect(peer_state(kvm2(&s)));
        reply(s.held, &s.device);
        wait_for_readings(&s, 1);
        cr_expect_not(is_down(&s));
        reply(s.held, &s.device);
        loop_until(s.t.event, is_down(&s));
        fixture_stop(&s.t);
}

Test(power, off_for_a_connected_peer_disables_the_device_also_after_a_restart) {
        Site s;

        site_start(&s, true);
        s.device.power = DEVICE_OFF;
        check(&s);
        s.device.power = DEVICE_ON;
        restart_kvm1(&s);
        check(&s);
        const LossOutlook outlook = hosts_loss_outlook(kvm1(&s), 2);
        cr_expect_eq(outlook.outcome, LOSS_NEEDS_PERSON);
        cr_expect_eq(outlook.devices[0].state, DEVICE_STATE_DISABLED);
        unsigned before = s.n_readings;
        lose_kvm2(&s, DEVICE_OFF, PROBE_SILENT);
        cr_expect_eq(ask(&s.t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        cr_expect_eq(s.n_readings, before);
        fixture_stop(&s.t);
}

Test(power, the_clocks_are_stored_while_the_peer_is_still_connected) {
        _cleanup_free_ char *text = NULL;
        HostStates stored;
        Site s;

        site_start(&s, true);
        hosts_update(kvm1(&s));
        cr_assert_eq(
                text_file_read(path_join(state_dir_path(kvm1(&s)->paths->run_dir), "hosts").text, &text), 0);
        cr_assert_eq(host_states_parse(text, &stored), 0);
        const HostState *h = host_states_find(&stored, 2);
        cr_expect(h->power.clocks.compared_usec != 0 && h->power.clocks_boot == h->record.boot);
        fixture_stop(&s.t);
}

Test(power, a_device_that_is_slower_than_its_turn_powers_nothing_off) {
        Outcome o;
        Site s;

        site_start(&s, true);
        s.device.command_msec = 1000;
        check(&s);
        cr_expect_eq(peer_own_abilities(kvm2(&s)), VIEW_READS);
        cr_expect(strstr(hosts_loss_outlook(kvm1(&s), 2).why, "too slow"));
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, strstr(kvm2(&s)->control->reason, "fast enough"));
        s.device.power = DEVICE_OFF;
        loop_until(s.t.event, o.done);
        cr_expect_eq(s.n_offs, 0);
        fixture_stop(&s.t);
}

Test(power, a_system_uuid_that_two_hosts_share_identifies_neither) {
        Site s;

        site_start(&s, true);
        memcpy(s.t.members[2].hosts->cluster->system.uuid, "3d2c1b0a-5f4e-6140-8273-000000000002",
                SYSTEM_UUID_SIZE);
        configure(&s, 3);
        loop_until(s.t.event, !s.last_job.system_uuid[0]);
        cr_expect_str_empty(peer_system_uuid(known_peer(kvm1(&s), 3)));
        fixture_stop(&s.t);
}

static void move_kvm2_to_machine(Site *s, uint8_t number, bool uuid_is_from_firmware) {
        char before[MACHINE_SIZE];

        COPY_STRING(before, kvm2(s)->declaration.declaration.machine);
        stop_host(&s->t.members[1]);
        start_host(&s->t, 2, number, secret, POLICY_DEFAULT_ALLOW);
        s->t.members[1].hosts->cluster->system.is_from_firmware = uuid_is_from_firmware;
        configure(s, 2);
        loop_until(s->t.event,
                peer_unique_uuid(kvm2(s))[0] && !streq(before, kvm2(s)->declaration.declaration.machine));
        check(s);
}

Test(power, a_system_uuid_from_a_file_counts_only_for_the_machine_that_had_it_first) {
        Site s;

        site_start(&s, true);
        move_kvm2_to_machine(&s, 8, false);
        cr_expect_str_empty(s.last_job.system_uuid);
        cr_expect_eq(peer_own_abilities(kvm2(&s)), 0);
        hosts_flush(kvm1(&s));
        restart_kvm1(&s);
        cr_expect(peer_has_borrowed_uuid(kvm2(&s)));
        cr_expect_eq(peer_power_note(kvm2(&s),
                             &(DeviceNote){ power_agent_key("fence_ipmilan"), DEVICE_EVENT_SET_UP }, stderr),
                0);
        cr_expect_not(peer_has_borrowed_uuid(kvm2(&s)));

        move_kvm2_to_machine(&s, 9, true);
        cr_expect_str_eq(s.last_job.system_uuid, SYSTEM_UUID);
        fixture_stop(&s.t);
}

Test(power, a_hung_host_is_powered_off_only_for_a_fence_of_its_guest_and_then_switched_on) {
        Outcome status, unknown, o;
        Site s;

        site_start(&s, true);
        cr_expect_eq(peer_own_abilities(kvm2(&s)), VIEW_READS | VIEW_SWITCHES);
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).outcome, LOSS_READ, "kvm3 could not");
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        wait_for_readings(&s, 1);
        restart_kvm1(&s);
        request(&s.t, ACTION_STATUS, "web2", LOOP_LIMIT_USEC, &status);
        request(&s.t, ACTION_OFF, "nosuch", LOOP_LIMIT_USEC, &unknown);
        wait_for_readings(&s, 6);
        cr_expect_eq(s.n_offs, 0);

        request(&s.t, ACTION_REBOOT, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", s.t.members[0].record);
        cr_expect_eq(s.n_ons, 0, "the reply comes first");
        cr_expect_eq(s.off_job.digest, s.device.digest);
        cr_expect_str_eq(s.off_job.request.uuid, VM("2"));
        cr_expect_str_eq(s.off_job.request.requester.uuid, VM("1"));
        loop_until(s.t.event, s.n_ons == 1 && unknown.done);
        cr_expect_eq(s.n_offs, 1);
        cr_expect_eq(peer_own_abilities(kvm2(&s)), VIEW_READS, "not again for ten minutes");
        fixture_stop(&s.t);
}

Test(power, a_fence_of_a_stopped_guest_that_only_the_lost_host_blocks_powers_it_off) {
        Outcome o;
        Site s;

        site_start(&s, true);
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "spare", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", s.t.members[0].record);
        cr_expect_eq(s.n_offs, 1);
        fixture_stop(&s.t);
}

Test(power, the_power_on_is_repeated_after_a_restart_until_the_device_confirms_it) {
        Outcome o;
        Site s;

        site_start(&s, true);
        s.ignores_on = true;
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, o.done && hosts_loss_outlook(kvm1(&s), 2).switch_error[0]);
        cr_expect_str_eq(hosts_loss_outlook(kvm1(&s), 2).switching, "on");
        s.ignores_on = false;
        restart_kvm1(&s);
        loop_until(s.t.event, peer_state(kvm2(&s))->power.wanted == WANT_NOTHING);
        cr_expect_eq(s.device.power, DEVICE_ON);
        cr_expect_eq(s.n_offs, 1);
        fixture_stop(&s.t);
}

Test(power, a_refused_power_off_is_repeated_but_no_longer_promised) {
        Outcome o;
        Site s;

        site_start(&s, true);
        s.device.is_tested = true;
        check(&s);
        cr_expect(hosts_loss_outlook(kvm1(&s), 2).devices[0].is_tested);
        s.off_result = POWER_OFF_REFUSED;
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, hosts_loss_outlook(kvm1(&s), 2).switch_error[0]);
        cr_expect_eq(peer_own_abilities(kvm2(&s)), VIEW_READS);
        cr_expect_not(hosts_loss_outlook(kvm1(&s), 2).devices[0].is_tested);
        s.off_result = POWER_OFF_DONE;
        loop_until(s.t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", s.t.members[0].record);
        fixture_stop(&s.t);
}

Test(power, a_device_that_is_edited_during_the_loss_is_not_promised) {
        Outcome o;
        Site s;

        site_start(&s, true);
        s.device.digest = s.device.listed[0].digest = 78;
        lose_kvm2(&s, DEVICE_OFF, PROBE_SILENT);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, peer_own_abilities(kvm2(&s)) == 0);
        const LossOutlook outlook = hosts_loss_outlook(kvm1(&s), 2);
        cr_expect(outlook.outcome == LOSS_NEEDS_PERSON &&
                  strstr(outlook.devices[0].problem, "undo that change"));
        cr_expect_not(o.done);
        s.device.digest = s.device.listed[0].digest = 77;
        loop_until(s.t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", s.t.members[0].record);
        fixture_stop(&s.t);
}

Test(power, a_permission_that_is_withdrawn_during_the_loss_is_not_promised) {
        Site s;

        site_start(&s, true);
        s.device.may_power_off = false;
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        loop_until(s.t.event, peer_own_abilities(kvm2(&s)) == VIEW_READS);
        cr_expect_not(hosts_loss_outlook(kvm1(&s), 2).devices[0].may_power_off);
        fixture_stop(&s.t);
}

Test(power, a_restart_during_the_loss_keeps_what_is_promised) {
        Site s;

        site_start(&s, true);
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        restart_kvm1(&s);
        loop_until(s.t.event, hosts_loss_outlook(kvm1(&s), 2).n_devices == 1);
        cr_expect_str_eq(hosts_loss_outlook(kvm1(&s), 2).devices[0].agent, "fence_ipmilan");
        loop_until(s.t.event, peer_own_abilities(kvm2(&s)) == (VIEW_READS | VIEW_SWITCHES));
        fixture_stop(&s.t);
}

Test(power, a_lost_host_whose_device_falls_silent_needs_a_person_before_any_request) {
        Site s;

        site_start(&s, true);
        s.device.failure = DEVICE_FAILURE_SILENT;
        COPY_STRING(s.device.message, "No BMC answers");
        lose_kvm2(&s, DEVICE_UNKNOWN, PROBE_SILENT);
        loop_until(s.t.event,
                strstr(hosts_loss_outlook(kvm1(&s), 2).why, "its power device does not answer either"));
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).outcome, LOSS_NEEDS_PERSON);
        fixture_stop(&s.t);
}

Test(power, a_refused_login_is_repeated_only_after_a_reload) {
        Site s;

        site_start(&s, true);
        s.device.power = DEVICE_UNKNOWN;
        s.device.failure = DEVICE_FAILURE_LOGIN;
        check(&s);
        unsigned before = s.n_readings;
        check(&s);
        cr_expect_eq(s.n_readings, before);
        cr_expect_eq(hosts_loss_outlook(kvm1(&s), 2).devices[0].state, DEVICE_STATE_FAILING);
        configure(&s, 1);
        wait_for_readings(&s, 1);
        fixture_stop(&s.t);
}

Test(power, a_failed_poll_of_pacemaker_does_not_allow_a_power_off) {
        Outcome o;
        Site s;

        site_start(&s, true);
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        wait_for_readings(&s, 1);
        set_outage(&s.t, 2, OUTAGE_PENDING);
        loop_until(s.t.event, kvm2(&s)->control->had_method);
        set_outage(&s.t, 2, OUTAGE_ABSENT);
        loop_until(s.t.event, !kvm2(&s)->fencing_pending);
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, kvm2(&s)->control->logged_verdicts & 1U << POWER_LEFT_TO_PACEMAKER);
        cr_expect_eq(s.n_offs, 0);
        s.device.power = DEVICE_OFF;
        loop_until(s.t.event, o.done);
        fixture_stop(&s.t);
}

static void set_turn(Site *s, uint32_t node, uint64_t usec) {
        Member *m = &s->t.members[node - 1];

        m->dispatcher.rules.settings->turn_usec = usec;
        hosts_configure(m->hosts);
}

Test(power, a_turn_that_was_changed_during_the_loss_does_not_count_after_a_restart) {
        Outcome o;
        Site s;

        site_start(&s, true);
        set_turn(&s, 1, 2 * TURN_USEC);
        loop_until(s.t.event, peer_state(kvm2(&s))->power.turn_usec == 2 * TURN_USEC);
        lose_kvm2(&s, DEVICE_ON, PROBE_SILENT);
        settle(&s.t);
        restart_kvm1(&s); /* with the turn of kvm2, which may have got the other one meanwhile */
        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(s.t.event, kvm2(&s)->control->verdict == POWER_TURNS_UNKNOWN);
        s.device.power = DEVICE_OFF;
        loop_until(s.t.event, o.done);
        cr_expect_eq(s.n_offs, 0);
        fixture_stop(&s.t);
}

Test(power, a_new_turn_counts_once_the_peer_has_acknowledged_it) {
        Site s;

        site_start(&s, true);
        s.t.held_kind = MESSAGE_DECLARATION;
        set_turn(&s, 1, 2 * TURN_USEC);
        loop_until(s.t.event, s.t.n_held >= HOSTS - 1);
        hosts_update(kvm1(&s));
        cr_expect_eq(peer_power_conditions(kvm2(&s)).own_turn_usec, 0);
        release(&s.t);
        loop_until(s.t.event, peer_power_conditions(kvm2(&s)).own_turn_usec == 2 * TURN_USEC);
        fixture_stop(&s.t);
}

static bool accept_any(const char *uuid, void *userdata) {
        return true;
}

Test(power, a_denied_request_does_not_count_as_waiting) {
        Site s;

        site_start(&s, true);
        Member *m = &s.t.members[0];
        FenceRequest found;
        Outcome o;

        request(&s.t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        cr_expect(dispatcher_find_waiting(&m->dispatcher, 2, accept_any, NULL, &found));
        cr_expect_not(dispatcher_find_waiting(&m->dispatcher, 3, accept_any, NULL, &found));
        m->dispatcher.rules.policy = policy_unref(m->dispatcher.rules.policy);
        cr_assert_eq(policy_parse_fenceable("member web1\n", &m->dispatcher.rules.policy), 0);
        cr_expect_not(dispatcher_find_waiting(&m->dispatcher, 2, accept_any, NULL, &found));
        loop_until(s.t.event, o.done);
        fixture_stop(&s.t);
}
