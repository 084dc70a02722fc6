/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rules of the status, doctor and test, apart from those about the network. facts-fixture.h explains the rows. */

#include "conf/corosync-conf.h"
#include "facts-fixture.h"

#include <sys/stat.h>

static void stop_executor(CallResult call, UnitActivity activity) {
        f->executor.call = call;
        f->n_members = f->executor.n_groups = 0;
        unit(UNIT_EXECUTOR)->activity = activity;
}

static void refuse(MemberFacts *member, MemberCause cause) {
        member->answer =
                (MemberAnswer){ MEMBER_UNKNOWN, HEALTH_NO, HEALTH_NO, .cause = cause, .detail = "kvm2" };
}

static void refuse_after_crash(MemberFacts *member, MemberCause cause) {
        member->answer.fenceable_if_crashed = HEALTH_NO;
        member->answer.cause = cause;
}

/* It runs without a job, and its log shows its start. */
static DomainFiles *read_files(MemberFacts *member) {
        member->domain.files = (DomainFiles){ PRESENCE_YES,
                { "running", "booted", "7", true, "none", "none", .complete = true }, NOW, true,
                { .is_read = true, .start_usec = 1 }, .has_marker = PRESENCE_NO };
        return &member->domain.files;
}

static LibvirtDaemon *fail_libvirt(ProblemKey kind) {
        static LibvirtDaemon daemon;
        const UnitState active = { UNIT_LOADED, UNIT_ACTIVE, true };

        daemon = (LibvirtDaemon){ "libvirtd", active, active, active };
        add_finding(kind, "qemu:///system", "no answer", "")->daemon = &daemon;
        return &daemon;
}

static ConfigurationCheck *reject(const char *message) {
        ConfigurationCheck *check = &ask_doctor()->configuration;

        (void) add_finding(PROBLEM_CONFIGURATION_REJECTED, "", message, "");
        *check = (ConfigurationCheck){ .rejection = message, .uid = 900, .gid = 900 };
        return check;
}

static HealthDevice *add_device(PowerDeviceState state) {
        HealthHost *host = connect_peer(BACKEND_CLUSTER, PEER_UP);

        host->if_lost = IF_LOST_READ_POWER;
        host->devices[host->n_devices++] = (HealthDevice){ "fence_x", state, "broken" };
        return host->devices;
}

static LostPeer *probe_peer(Arrival arrival) {
        static LostPeer peer;

        (void) connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE);
        peer = (LostPeer){ "kvm2", true, arrival };
        f->cluster = (ClusterFacts){ .port = 5405, .lost = &peer, .n_lost = 1 };
        return &peer;
}

static StartRecord *hold_start(bool is_dropped) {
        static StartRecord record;

        stop(web2);
        record = (StartRecord){ { .uuid = WEB2, .name = "web2" }, is_dropped, "libvirt refuses it" };
        ONE(f->starts, f->n_starts, record);
        return &record;
}

static MemberStop *fence_off(void) {
        stop(web2);
        f->are_stops_read = true;
        web2->stop = (MemberStop){ NOW - 600 * USEC_PER_SEC, .started_usec = 5, .is_defined = true };
        return &web2->stop;
}

/* kvm2 is up. fields: the end of its verdict. */
static void hear_peer(const char *fields) {
        _cleanup_free_ char *text = text_format(
                "{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{}%s}", fields);

        (void) connect_peer(BACKEND_CLUSTER, PEER_UP);
        fixture.verdicts[0].document = json(text);
}

#define STOPPED_THERE(fields) ",'stopped':{'" WEB2 "':{" fields "}}"

static void lack(MissingKind kind) {
        static MissingFile file;

        file = (MissingFile){ kind, "disk", "/srv/a", "hdc" };
        web2->domain.live.obstacles = web2->domain.stored.obstacles = (StartObstacles){ &file, 1 };
}

static void list_domains(const char *name) {
        static alignas(DomainProbe) char memory[sizeof(DomainProbe) + sizeof(ProbedDomain)];
        DomainProbe *probe = (void *) memory;

        probe->n = 1;
        COPY_STRING(probe->list[0].name, name);
        ask_doctor()->libvirt = probe;
}

static MemberHistory *read_journal(void) {
        ask_doctor()->history = fixture.history;
        return fixture.history;
}

static RealTest *test_really(RealTestEnd end, TestVerdict verdict, const char *result) {
        f->group = "web";
        fixture.has_real_test = true;
        fixture.real = (RealTest){ .end = end,
                .record = { .source = "web1", .action = "reboot", .reason = "why" },
                .verdict = verdict };
        COPY_STRING(fixture.real.record.result, result);
        return &fixture.real;
}

/* clang-format off */

/* The executor and the units */
FINDS(the_executor_is_stopped, PROBLEM_EXECUTOR_NOT_RUNNING, FAILS, "is failed", stop_executor(CALL_NO_NAME, UNIT_FAILED))
FINDS(the_executor_cannot_start, PROBLEM_EXECUTOR_NOT_RUNNING_REJECTED, FAILS, "line 3",
        stop_executor(CALL_NO_NAME, UNIT_ACTIVATING); f->executor.rejection = "line 3")
FINDS(the_host_is_new, PROBLEM_EXECUTOR_NOT_RUNNING_NOT_SET_UP, FAILS, "not set up",
        stop_executor(CALL_NO_NAME, UNIT_INACTIVE); disable(UNIT_SERIAL); group_file_done(fixture.files); f->configuration.groups.n = 0)
FINDS(the_executor_waits_for_another_unit, PROBLEM_EXECUTOR_NOT_RUNNING_QUEUED, FAILS, "systemctl status fence-virt-hook-watch.service",
        stop_executor(CALL_NO_NAME, UNIT_ACTIVATING); f->systemd.awaited = "fence-virt-hook-watch.service")
FINDS(there_is_no_bus, PROBLEM_EXECUTOR_NOT_RUNNING_NO_BUS, FAILS, "neither", stop_executor(CALL_FAILED, UNIT_ACTIVE); f->systemd = (SystemdFacts){})
FINDS(the_executor_hangs, PROBLEM_EXECUTOR_NOT_ANSWERING, FAILS, "in time", stop_executor(CALL_FAILED, UNIT_ACTIVE))
FINDS(the_executor_is_busy, PROBLEM_EXECUTOR_NOT_ANSWERING_BUSY, FAILS, "again", stop_executor(CALL_BUSY, UNIT_ACTIVE))
FINDS(the_executor_has_no_name, PROBLEM_EXECUTOR_NOT_ANSWERING_NO_NAME, FAILS, "dbus", stop_executor(CALL_NO_NAME, UNIT_ACTIVE))
FINDS(a_unit_has_failed, PROBLEM_UNIT_FAILED, FAILS, "start fence-virt-change.socket",
        ONE(f->systemd.failed, f->systemd.n_failed, (const char *){ "fence-virt-change.socket" }))
FINDS(a_unit_that_no_fence_needs_has_failed, PROBLEM_UNIT_FAILED_AUXILIARY, WARNS, "start fence-virt-arm.service",
        ONE(f->systemd.failed, f->systemd.n_failed, (const char *){ "fence-virt-arm.service" }))
FINDS(the_helper_of_another_backend_has_failed, PROBLEM_UNIT_FAILED_AUXILIARY, WARNS, "start fence-virt-manager.socket",
        ONE(f->systemd.failed, f->systemd.n_failed, (const char *){ "fence-virt-manager.socket" }))
FINDS(an_instance_has_failed, PROBLEM_UNIT_FAILED_INSTANCE, WARNS, "reset-failed",
        ONE(f->systemd.failed, f->systemd.n_failed, (const char *){ "fence-virt-change@1.service" }))
FINDS(a_failed_starter_gets_the_cure_of_its_cause, PROBLEM_UNIT_FAILED, FAILS, "chmod 0755 /gate",
        ONE(f->systemd.failed, f->systemd.n_failed, (const char *){ "fence-virt-start.service" });
        *unit(UNIT_START_SERVICE) = (UnitState){ UNIT_LOADED, UNIT_FAILED, .program = "/gate", .program_state = PROGRAM_NOT_EXECUTABLE })
#define TRIED(...) ONE(f->trials, f->n_trials, (TrialResult){ __VA_ARGS__ })
#define SERIAL_LISTENER "fence-virt-listen@serial.service", SERIAL_SOCKET_UNIT
FINDS_NOTHING(a_trial_has_passed, TRIED(ROLE_LISTENER, TRIAL_PASSED, SERIAL_LISTENER))
FINDS_NOTHING(a_trial_has_started_a_failed_listener, TRIED(ROLE_LISTENER, TRIAL_PASSED, SERIAL_LISTENER); f->systemd.failed = &f->trials->service; f->systemd.n_failed = 1)
FINDS(a_listener_is_masked, PROBLEM_UNIT_UNAVAILABLE_TRIAL, FAILS, "unmask", TRIED(ROLE_LISTENER, TRIAL_MASKED, SERIAL_LISTENER, "masked"))
FINDS(a_listener_fails_to_start, PROBLEM_UNIT_UNAVAILABLE_TRIAL, FAILS, "start: no room", TRIED(ROLE_LISTENER, TRIAL_START_FAILED, SERIAL_LISTENER, "no room"))
FINDS(a_listener_hangs_in_its_start, PROBLEM_UNIT_UNAVAILABLE_TRIAL, FAILS, "did not start in time", TRIED(ROLE_LISTENER, TRIAL_START_HANGS, SERIAL_LISTENER))
FINDS(a_socket_was_removed, PROBLEM_UNIT_UNAVAILABLE_TRIAL, FAILS, "restart " SERIAL_SOCKET_UNIT, TRIED(ROLE_LISTENER, TRIAL_NOT_CONNECTED, SERIAL_LISTENER, "gone"))
FINDS(a_trial_request_is_lost, PROBLEM_UNIT_UNAVAILABLE_TRIAL, FAILS, "did not come through", TRIED(ROLE_LISTENER, TRIAL_NO_ANSWER, SERIAL_LISTENER))
FINDS(the_starter_hangs_in_its_start, PROBLEM_STARTER_INACTIVE, LIMITS, "did not start in time", TRIED(ROLE_STARTER, TRIAL_START_HANGS, "fence-virt-start.service"))
FINDS(fenced_power_fails_to_start, PROBLEM_UNIT_UNAVAILABLE_POWER, WARNS, "fence-virt-power@*", TRIED(ROLE_POWER, TRIAL_START_FAILED, "fence-virt-power@.service"))
FINDS(a_helper_is_masked, PROBLEM_UNIT_UNAVAILABLE, FAILS, "unmask fence-virt-change.socket", unit(UNIT_CHANGE_SOCKET)->load = UNIT_MASKED)
FINDS(the_starter_is_masked, PROBLEM_STARTER_INACTIVE, LIMITS, "fence-virt-start.service is masked", unit(UNIT_START_SERVICE)->load = UNIT_MASKED)
FINDS(the_gate_is_stopped, PROBLEM_GATE_INACTIVE, LIMITS, "restart fence-virt-gate.path", disable(UNIT_GATE_PATH))
FINDS_NOTHING(an_engine_needs_no_starter, disable(UNIT_START_PATH); f->executor.backend = BACKEND_OVIRT)

/* The listeners */
FINDS(nothing_listens, PROBLEM_NO_LISTENER, FAILS, "enable --now", disable(UNIT_SERIAL))
FINDS(the_daemons_are_not_swapped, PROBLEM_NO_LISTENER_NOT_SWAPPED, FAILS, "--swap", disable(UNIT_SERIAL); f->imported.has_dropin[UNIT_TCP] = true;
        f->imported.fence_virtd = 77)
FINDS(the_imported_socket_is_off, PROBLEM_NO_LISTENER_IMPORTED, FAILS, "@tcp.socket", disable(UNIT_SERIAL); f->imported.has_dropin[UNIT_TCP] = true)
FINDS(systemd_does_not_answer, PROBLEM_NO_LISTENER_UNKNOWN, FAILS, "systemd", f->systemd = (SystemdFacts){})
FINDS(only_peers_are_heard, PROBLEM_NO_LISTENER_ONLY_PEERS, WARNS, "cannot send", connect_peer(BACKEND_CLUSTER, PEER_UP); disable(UNIT_SERIAL))
FINDS(an_enabled_socket_is_stopped, PROBLEM_SOCKET_STOPPED, FAILS, "start fence-virt-listen@tcp.socket", unit(UNIT_TCP)->is_enabled = true)
FINDS(a_port_is_taken, PROBLEM_SOCKET_STOPPED_PORT, FAILS, ":1229", listen_on(UNIT_TCP); unit(UNIT_TCP)->activity = UNIT_FAILED)
FINDS_NOTHING(a_socket_is_starting, listen_on(UNIT_TCP); unit(UNIT_TCP)->activity = UNIT_ACTIVATING)
FINDS(a_socket_is_not_enabled, PROBLEM_SOCKET_NOT_ENABLED, WARNS, "after a reboot", unit(UNIT_SERIAL)->is_enabled = false)
FINDS(fence_virtd_runs, PROBLEM_FENCE_VIRTD_RUNNING, WARNS, "kill 42", f->imported.fence_virtd = 42)
FINDS(fence_virtd_has_the_port, PROBLEM_FENCE_VIRTD_RUNNING_BLOCKS, FAILS, "disable --now fence_virtd.service",
        unit(UNIT_TCP)->activity = UNIT_FAILED; f->imported.fence_virtd = 42; f->imported.fence_virtd_has_unit = true)
FINDS(the_multicast_service_is_stopped, PROBLEM_UNIT_UNAVAILABLE_MULTICAST, FAILS, "joins", listen_on(UNIT_MULTICAST); disable(UNIT_MULTICAST_SERVICE))
FINDS(multicast_has_no_interface, PROBLEM_MULTICAST_INTERFACE_NONE, FAILS, "no interface", use_key(UNIT_MULTICAST); unit(UNIT_MULTICAST_SERVICE)->error = ENODEV)

/* What was imported */
FINDS(the_old_key_has_changed, PROBLEM_CONFIGURATION_OUTDATED_LEGACY_KEY, FAILS, "restart", use_key(UNIT_TCP); f->imported.has_new_key = true)
FINDS_NOTHING(a_first_key_is_for_fence_virtd, use_key(UNIT_TCP); f->imported.has_new_key = f->imported.has_loaded_no_key = true)
FINDS(the_old_key_is_deleted, PROBLEM_KEY_DELETED, WARNS, "install -D", use_key(UNIT_TCP); f->imported.missing_key = MISSING_KEY_LOADED)
FINDS_NOTHING(channels_need_no_old_key, f->imported.missing_key = MISSING_KEY_LOADED)
FINDS(the_old_key_is_lost, PROBLEM_KEY_LOST, FAILS, "from a guest",
        use_key(UNIT_TCP); f->imported.missing_key = MISSING_KEY_NO_OTHER; f->imported.uses_key = true; add_finding(PROBLEM_NO_KEYS, "", "", ""))
FINDS_NOTHING(a_group_may_have_the_generated_key, use_key(UNIT_TCP); f->imported.missing_key = MISSING_KEY_NO_OTHER; f->imported.uses_key = true)
FINDS(the_old_key_is_short, PROBLEM_KEY_WEAK, WARNS, "only 4 bytes", use_key(UNIT_TCP); f->imported.key_size = 4)
FINDS(a_dropin_is_missing, PROBLEM_IMPORT_OUTDATED, WARNS, "install -D",
        use_key(UNIT_MULTICAST); f->imported.has_dropin[UNIT_MULTICAST] = f->imported.lacks_local_dropin = true)
FINDS(a_dropin_is_old, PROBLEM_IMPORT_OUTDATED_CONFLICTS, WARNS, "restart-units", use_key(UNIT_TCP); f->imported.has_old_dropin[UNIT_TCP] = true)

/* The executor's findings */
FINDS(a_reload_has_failed, PROBLEM_CONFIGURATION_REJECTED, FAILS, "line 3", add_finding(PROBLEM_CONFIGURATION_REJECTED, "", "line 3", ""))
FINDS(a_reload_is_missing, PROBLEM_CONFIGURATION_OUTDATED, FAILS, "reload", add_finding(PROBLEM_CONFIGURATION_OUTDATED, "", "", ""))
FINDS(there_is_no_group, PROBLEM_NO_GROUPS, FAILS, "fence-virtctl add", add_finding(PROBLEM_NO_GROUPS, "", "", ""))
FINDS(there_is_no_domain, PROBLEM_NO_DOMAINS, FAILS, "backend libvirt", add_finding(PROBLEM_NO_DOMAINS, "", "", ""))
FINDS(there_is_no_key, PROBLEM_NO_KEYS, WARNS, "key new", add_finding(PROBLEM_NO_KEYS, "", "", ""))
FINDS(a_key_is_missing, PROBLEM_KEY_MISSING, FAILS, "group web names key:k", add_finding(PROBLEM_KEY_MISSING, "k", "web", "default"))
FINDS(a_key_is_misspelt, PROBLEM_KEY_MISSING_MISSPELLED, FAILS, "key:default, correct the name in web.conf:3",
        write_group("web", "Members=web1 web2\nSources=key:defalt"); add_finding(PROBLEM_KEY_MISSING, "defalt", "web", "default");
        ONE(ask_doctor()->configuration.key_names, fixture.costly.configuration.n_key_names, (const char *){ "default" }))
FINDS(two_keys_are_equal, PROBLEM_KEY_DUPLICATE, FAILS, "write key:all", add_finding(PROBLEM_KEY_DUPLICATE, "k", "web", "all"))
FINDS(the_old_key_equals_another, PROBLEM_KEY_DUPLICATE_LEGACY, FAILS, "away", add_finding(PROBLEM_KEY_DUPLICATE, "k", "web", "fence_xvm"))
FINDS(never_matches_nothing, PROBLEM_NEVER_UNMATCHED_MISSPELLED, WARNS, "mean db1", add_finding(PROBLEM_NEVER_UNMATCHED, "bd1", "", "db1"))
FINDS(labels_are_invalid, PROBLEM_LABELS_INVALID, WARNS, "db1: too long", add_finding(PROBLEM_LABELS_INVALID, "db1", "too long", ""))
FINDS(a_node_is_ambiguous, PROBLEM_NODE_AMBIGUOUS, FAILS, "on web1", add_finding(PROBLEM_NODE_AMBIGUOUS, "node2", "twice", "web1"))
FINDS(nodes_come_by_multicast, PROBLEM_NODE_NAMES_MULTICAST, WARNS, "10.0.0.1 sends", add_finding(PROBLEM_NODE_NAMES_MULTICAST, "10.0.0.1", "", ""))
FINDS(a_guest_runs_twice, PROBLEM_MEMBER_RUNS_TWICE, FAILS, "on kvm1 and on kvm2", add_finding(PROBLEM_MEMBER_RUNS_TWICE, "web2", "kvm1", "kvm2"))
FINDS(a_peer_is_down, PROBLEM_PEER_DOWN, WARNS, "kvm2 is down", add_finding(PROBLEM_PEER_DOWN, "kvm2", "fenced", ""))
FINDS(a_down_peer_that_runs_is_withdrawn_first, PROBLEM_PEER_DOWN, WARNS, "first withdraw that state: fence-virtctl host kvm2 unknown",
        add_finding(PROBLEM_PEER_DOWN, "kvm2", "confirmed by an operator", ""))
FINDS(a_confirmation_that_expires_keeps_a_peer_off, PROBLEM_PEER_DOWN_EXPIRES, WARNS, "keep kvm2 powered off",
        add_finding(PROBLEM_PEER_DOWN, "kvm2", "confirmed by an operator", "expires"))
FINDS(a_peer_is_in_maintenance, PROBLEM_PEER_DOWN_MAINTENANCE, WARNS, "kvm2 is in maintenance",
        connect_peer(BACKEND_CLUSTER, PEER_MAINTENANCE); add_finding(PROBLEM_PEER_DOWN, "kvm2", "left", ""))
FINDS(a_fence_waits, PROBLEM_FENCE_WAITING_ANSWER, WARNS, "web1 has been waiting since noon to fence web2, which needs an answer from kvm2",
        static WaitingFence fence = { "web1", "reboot", "web2", WAIT_ANSWER, "answer", "kvm2", 1, "noon" }; f->executor.waiting = &fence; f->executor.n_waiting = 1)
FINDS(the_power_off_is_paused, PROBLEM_POWER_OFF_PAUSED, WARNS, "kvm1 powers no host off until noon",
        f->executor.paused_until_usec = NOW; f->executor.paused_until_text = "noon")
FINDS(a_peer_has_no_gate, PROBLEM_PEER_WARNING, WARNS, "no gate", add_finding(PROBLEM_PEER_WARNING, "kvm2", "no gate", ""))
FINDS(a_group_differs, PROBLEM_GROUPS_DIFFER_DIFFERENT, FAILS, "web differs", add_finding(PROBLEM_GROUPS_DIFFER, "kvm2", "web", "different"))
FINDS(a_later_variant_has_the_texts_of_its_id, PROBLEM_GROUPS_DIFFER, FAILS, "web is missing", add_finding(PROBLEM_GROUPS_DIFFER, "kvm2", "web", "later"))
FINDS(a_key_was_removed_on_a_peer, PROBLEM_KEYS_DIFFER_REMOVED, WARNS, "key remove k",
        add_verdict("kvm2", "{'removed_keys':['k']}"); add_finding(PROBLEM_KEYS_DIFFER, "kvm2", "k", "missing"))
FINDS(corosync_has_no_quorum_provider, PROBLEM_COROSYNC_UNSUPPORTED, FAILS, "quorum", add_finding(PROBLEM_COROSYNC_UNSUPPORTED, COROSYNC_CONF, "quorum", ""))
FINDS(the_gate_is_closed, PROBLEM_GATE_CLOSED, FAILS, "kvm2 is silent", add_finding(PROBLEM_GATE_CLOSED, "kvm1", "kvm2 is silent", ""))
FINDS(states_are_not_saved, PROBLEM_STATES_NOT_SAVED, WARNS, "writable", add_finding(PROBLEM_STATES_NOT_SAVED, "kvm1", "", ""))
FINDS(a_later_finding_is_a_failure, PROBLEM_UNKNOWN, FAILS, "later kvm2 | why", add_finding(PROBLEM_UNKNOWN, "kvm2", "why", "")->id = "later")

/* The backend */
FINDS(libvirt_hangs, PROBLEM_BACKEND_UNREACHABLE, FAILS, "systemctl restart libvirtd.service", fail_libvirt(PROBLEM_BACKEND_UNREACHABLE))
FINDS(libvirt_is_stopped, PROBLEM_BACKEND_UNREACHABLE, FAILS, "libvirt is not running on kvm1",
        LibvirtDaemon *d = fail_libvirt(PROBLEM_BACKEND_UNREACHABLE); d->service.activity = d->socket.activity = UNIT_INACTIVE)
FINDS(libvirt_waits_for_a_hook, PROBLEM_BACKEND_UNREACHABLE_HOOK, FAILS, "pgrep", fail_libvirt(PROBLEM_BACKEND_UNREACHABLE)->waits_for_hook = true)
FINDS(libvirt_is_slow, PROBLEM_BACKEND_TIMEOUT, FAILS, "--timeout=30", fail_libvirt(PROBLEM_BACKEND_TIMEOUT))
FINDS(libvirt_is_slow_even_for_doctor, PROBLEM_BACKEND_TIMEOUT, FAILS, "systemctl restart libvirtd", ask_doctor(); fail_libvirt(PROBLEM_BACKEND_TIMEOUT))
FINDS(a_platform_is_slow, PROBLEM_BACKEND_TIMEOUT, FAILS, "--timeout=60",
        f->executor.backend = BACKEND_DELEGATE; add_finding(PROBLEM_BACKEND_TIMEOUT, "Fence agents", "", ""))
FINDS(the_engine_refuses_the_login, PROBLEM_BACKEND_UNREACHABLE_ENGINE_LOGIN, FAILS, "Password=",
        f->executor.backend = BACKEND_OVIRT; add_finding(PROBLEM_BACKEND_UNREACHABLE, "https://engine", "401", "engine-login"))
FINDS(the_template_of_a_helper_is_masked, PROBLEM_BACKEND_READ_ONLY, FAILS, "fence-virt-change@.service is masked",
        f->systemd.is_helper_masked = true; add_finding(PROBLEM_BACKEND_READ_ONLY, "qemu:///system", "refused", ""))

/* The members */
FINDS(a_member_is_absent, PROBLEM_MEMBER_ABSENT, FAILS, "web2 of group web cannot be fenced: no such domain", refuse(web2, MEMBER_CAUSE_ABSENT))
FINDS(a_member_is_misspelt, PROBLEM_MEMBER_ABSENT_MISSPELLED, FAILS, "meant web3", refuse(web2, MEMBER_CAUSE_ABSENT); list_domains("web3"))
FINDS(a_transient_member_awaits_its_start, PROBLEM_MEMBER_ABSENT_TRANSIENT, FAILS, "created again",
        hold_start(false)->held.is_transient = true; refuse(web2, MEMBER_CAUSE_ABSENT))
FINDS(a_member_elsewhere_resembles_a_domain, PROBLEM_MEMBER_ABSENT_ELSEWHERE, WARNS, "mean web3",
        write_group("web", "Members=web1 web2\nSources=key:default"); refuse(web2, MEMBER_CAUSE_ELSEWHERE); web2->nearest = "web3")
FINDS(a_future_member_resembles_a_domain, PROBLEM_MEMBER_ABSENT_UNCREATED, WARNS, "web2 does not exist yet. Did you mean web3",
        refuse(web2, MEMBER_CAUSE_ELSEWHERE); web2->nearest = "web3")
FINDS_NOTHING(a_member_elsewhere_resembles_another, refuse(web2, MEMBER_CAUSE_ELSEWHERE); web2->nearest = "web1")
FINDS(a_member_is_ambiguous, PROBLEM_MEMBER_AMBIGUOUS, FAILS, "UUID", refuse(web2, MEMBER_CAUSE_AMBIGUOUS))
FINDS(a_member_is_protected, PROBLEM_MEMBER_DENIED, FAILS, "Never=", refuse(web2, MEMBER_CAUSE_DENIED))
FINDS(a_member_has_invalid_labels, PROBLEM_MEMBER_LABELS, FAILS, "METADATA", refuse(web2, MEMBER_CAUSE_LABELS))
FINDS(a_peer_protects_a_member, PROBLEM_MEMBER_DENIED_BY_PEER, FAILS, "on its host", refuse(web2, MEMBER_CAUSE_DENIED_BY_PEER))
FINDS(a_member_migrates, PROBLEM_MEMBER_MIGRATING, FAILS, "virsh suspend web2", refuse(web2, MEMBER_CAUSE_MIGRATING))
FINDS(a_member_may_still_write, PROBLEM_MEMBER_STATE_UNKNOWN_PENDING_WRITE, FAILS, "restore the path", refuse(web2, MEMBER_CAUSE_PENDING_WRITE))
FINDS(a_member_is_an_old_copy, PROBLEM_MEMBER_RUNS_ELSEWHERE_LISTED, FAILS, "remove -- web web2", refuse(web2, MEMBER_CAUSE_RUNS_ELSEWHERE))
FINDS(an_old_copy_is_a_failure_without_groups, PROBLEM_MEMBER_RUNS_ELSEWHERE, FAILS, ">/root/" WEB2 ".xml && virsh undefine",
        f->executor.n_groups = 0; web1->group = web2->group = ""; refuse(web2, MEMBER_CAUSE_RUNS_ELSEWHERE))
FINDS(a_member_is_not_declared, PROBLEM_MEMBER_UNGATED, FAILS, "host kvm2 confirm-off", refuse(web2, MEMBER_CAUSE_UNGATED))
FINDS(members_are_out_of_reach, PROBLEM_MEMBER_UNREACHABLE, FAILS, "web1, web2", refuse(web1, MEMBER_CAUSE_UNREACHABLE); refuse(web2, MEMBER_CAUSE_UNREACHABLE))
FINDS(a_cause_that_nothing_covers_is_a_failure, PROBLEM_MEMBER_STATE_UNKNOWN, FAILS, "cannot stop", refuse(web2, MEMBER_CAUSE_READ_ONLY))
FINDS(a_later_cause_is_a_failure, PROBLEM_MEMBER_STATE_UNKNOWN, FAILS, "fenced: kvm2", refuse(web2, member_cause_from_string("later")))
FINDS(a_member_has_left, PROBLEM_MEMBER_STATE_UNKNOWN_MIGRATED_AWAY, FAILS, "migrate it back",
        connect_peer(BACKEND_CLUSTER, PEER_UP); stop(web2); web2->domain.is_unaccounted = true)
FINDS(a_member_is_transient, PROBLEM_MEMBER_TRANSIENT, LIMITS, "virsh define", refuse_after_crash(web2, MEMBER_CAUSE_TRANSIENT))
FINDS(a_definition_does_not_last_under_virtualdomain, PROBLEM_MEMBER_TRANSIENT, LIMITS, "with only one host, run the guest without that resource",
        refuse_after_crash(web2, MEMBER_CAUSE_TRANSIENT))
FINDS(a_running_member_has_shared_disks, PROBLEM_SHARED_STORAGE_GROUP, LIMITS, "add web --only-host", refuse_after_crash(web2, MEMBER_CAUSE_SHARED_STORAGE))
FINDS(a_stopped_member_has_shared_disks, PROBLEM_SHARED_STORAGE_GROUP, FAILS, "web2", refuse(web2, MEMBER_CAUSE_SHARED_STORAGE))
FINDS(a_domain_in_no_group_has_shared_disks, PROBLEM_SHARED_STORAGE, LIMITS, "web2",
        f->executor.n_groups = 0; web1->group = web2->group = ""; refuse(web2, MEMBER_CAUSE_SHARED_STORAGE))
FINDS(a_member_may_have_migrated, PROBLEM_SHARED_STORAGE_MIGRATED, FAILS, "virsh start " WEB2, refuse(web2, MEMBER_CAUSE_MAY_HAVE_MIGRATED))
FINDS(the_only_host_shares_a_guest, PROBLEM_ONLY_HOST_CONTRADICTED, WARNS, "another host may have web2",
        fixture.settings.only_host = true; fixture.settings.only_host_origin = (char[]){ "only.conf" }; write_group("web", "Members=web1 web2\nAllowAbsent=web2"))
FINDS_NOTHING(the_only_host_lacks_a_guest_of_another, fixture.settings.only_host = true; write_group("web", "Members=web1 web2\nAllowAbsent=web2");
        refuse(web2, MEMBER_CAUSE_ELSEWHERE); web2->answer.fenceable = web2->answer.fenceable_if_crashed = HEALTH_UNKNOWN)
FINDS_NOTHING(the_disks_of_a_member_are_unknown, web2->answer.cause = MEMBER_CAUSE_SHARED_STORAGE; web2->answer.fenceable_if_crashed = HEALTH_UNKNOWN)
FINDS_NOTHING(a_host_failure_is_no_problem_of_a_member, web2->answer.cause = MEMBER_CAUSE_HOST_FAILURE)

/* The fence of a member that stops */
FINDS_NOTHING(a_log_is_in_order, read_files(web2))
FINDS(a_migration_is_open, PROBLEM_MEMBER_STATE_UNKNOWN_OPEN_MIGRATION, LIMITS, "shut web2 down", read_files(web2)->log.migration_usec = 2)
FINDS_NOTHING(a_migration_was_aborted, read_files(web2)->log.migration_usec = web2->domain.aborted_usec = 2)
FINDS(a_log_is_missing, PROBLEM_NEEDS_LIBVIRT, WARNS, "virtlogd", read_files(web2)->log = (LogInstance){})
FINDS(a_member_of_independent_hosts_is_off, PROBLEM_SHARED_STORAGE_ALLOW_ABSENT, FAILS, "virsh start --domain web2",
        write_group("web", "Members=web1 web2\nAllowAbsent=web1 web2"); refuse(web2, MEMBER_CAUSE_SHARED_STORAGE))
FINDS(the_hook_is_missing, PROBLEM_HOOK_INACTIVE_MISSING, LIMITS, "reinstall", f->hook = HOOK_MISSING)
FINDS(a_script_runs_after_the_hook, PROBLEM_HOOK_NOT_LAST, WARNS, "begins with a digit", COPY_STRING(f->later_hook_script, "~late"))
FINDS(the_hook_is_not_watched, PROBLEM_HOOK_INACTIVE, LIMITS, "does not report", f->hook = HOOK_UNKNOWN)
FINDS(the_only_host_needs_the_hook_too, PROBLEM_HOOK_INACTIVE_NOT_LOADED, LIMITS, "reload libvirt", f->hook = HOOK_NOT_LOADED; fixture.settings.only_host = true)
FINDS_NOTHING(a_remote_libvirt_needs_no_hook, static char *remote[] = { (char *) "qemu+ssh://kvm2/system", NULL }; fixture.settings.uris = remote; f->hook = HOOK_MISSING)

/* The starts */
FINDS(a_start_is_held, PROBLEM_START_HELD, LIMITS, "gate cancel web2", hold_start(false))
FINDS(a_start_was_dropped, PROBLEM_START_DROPPED, LIMITS, "virsh start web2", hold_start(true))
FINDS(the_start_of_another_domain_sets_no_limit, PROBLEM_START_DROPPED, WARNS, "db1", hold_start(true)->held = (HeldStart){ .uuid = WEB3, .name = "db1" })
FINDS_NOTHING(a_dropped_guest_runs_again, hold_start(true); web2->answer.state = MEMBER_ON)
FINDS(a_member_has_stayed_off, PROBLEM_STAYED_OFF, WARNS, "if it runs on no other host, run: virsh start web2", fence_off())
FINDS_NOTHING(a_member_was_never_fenced, fence_off()->fenced_usec = 0)
FINDS_NOTHING(a_member_has_run_since_its_fence, fence_off()->started_usec = NOW - 1)
FINDS_NOTHING(a_fenced_member_has_a_start, fence_off()->has_start = true)
FINDS_NOTHING(a_fenced_member_runs, fence_off(); web2->answer.state = MEMBER_ON)
FINDS_NOTHING(the_starts_of_a_fenced_member_are_unknown, fence_off(); f->are_stops_read = false)
FINDS_NOTHING(a_fenced_member_has_run_on_a_peer, fence_off(); hear_peer(STOPPED_THERE("'started':999999000000")))
FINDS_NOTHING(a_peer_is_starting_a_fenced_member, fence_off(); hear_peer(STOPPED_THERE("'has_start':true")))
FINDS_NOTHING(a_peer_does_not_know_of_the_start_here, fence_off()->started_usec = NOW - 1; hear_peer(STOPPED_THERE("'fenced':9,'defined':true")))
FINDS(a_peer_has_recorded_the_fence, PROBLEM_STAYED_OFF, WARNS, "web2", fence_off()->fenced_usec = 0; hear_peer(STOPPED_THERE("'fenced':9")))
FINDS_NOTHING(a_fenced_member_may_have_moved_to_an_older_host, fence_off(); hear_peer(""))
FINDS_NOTHING(a_fenced_member_may_have_moved_to_a_host_in_maintenance, fence_off(); connect_peer(BACKEND_CLUSTER, PEER_MAINTENANCE))
FINDS_NOTHING(a_fenced_member_may_return_with_a_host_that_is_down, fence_off(); connect_peer(BACKEND_CLUSTER, PEER_DOWN))
FINDS(a_directory_is_full, PROBLEM_DIRECTORY_UNUSABLE_FULL, LIMITS, "/run is full",
        ONE(f->bad_directories, f->n_bad_directories, (BadDirectory){ DIRECTORY_FULL, "/run/a", "/run" }))
FINDS(a_closed_directory_hides_a_state, PROBLEM_DIRECTORY_UNUSABLE_CLOSED, FAILS, "go+rX /var/a", refuse(web1, MEMBER_CAUSE_STATE_UNKNOWN);
        ONE(f->bad_directories, f->n_bad_directories, (BadDirectory){ DIRECTORY_CLOSED, "/var/a" }))
FINDS(a_directory_is_closed, PROBLEM_DIRECTORY_UNUSABLE_CLOSED, LIMITS, "go+rX /var/a",
        ONE(f->bad_directories, f->n_bad_directories, (BadDirectory){ DIRECTORY_CLOSED, "/var/a" }))
FINDS(a_network_is_inactive, PROBLEM_RESOURCE_INACTIVE, LIMITS, "start web1, web2",
        for (size_t i = 0; i < 2; i++)
                web1[i].domain.live.obstacles.resource = web1[i].domain.stored.obstacles.resource = (InactiveResource){ RESOURCE_NETWORK, "lan", true })
FINDS(a_disk_is_missing, PROBLEM_FILE_MISSING, LIMITS, "its disk /srv/a", lack(MISSING_FILE))
FINDS(a_medium_is_missing, PROBLEM_FILE_MISSING_MEDIUM, LIMITS, "hdc --eject --config", lack(MISSING_MEDIUM))
FINDS(a_bridge_is_missing, PROBLEM_BRIDGE_MISSING, LIMITS, "its bridge", lack(MISSING_BRIDGE))
FINDS_NOTHING(the_stored_definition_can_start, lack(MISSING_MEDIUM); web2->domain.stored.obstacles = (StartObstacles){})

/* Groups and channels */
FINDS(a_group_lacks_reboot, PROBLEM_GROUP_WITHOUT_REBOOT, LIMITS, "web.conf", write_group("web", "Members=web1 web2\nActions=off status"))
FINDS(a_member_is_alone, PROBLEM_MEMBER_ALONE, LIMITS, "may fence web1", f->n_members = 1)
FINDS(a_mapped_domain_was_created_again, PROBLEM_DEVICE_MAP_OUTDATED, LIMITS, "add web web2 --no-channel",
        ONE(f->configuration.mapped, f->configuration.n_mapped, (MappedDomain){ "web", "web2", WEB3 }))
FINDS_NOTHING(a_map_is_current, ONE(f->configuration.mapped, f->configuration.n_mapped, (MappedDomain){ "web", "web2", WEB2 }))
FINDS(one_of_two_has_no_channel, PROBLEM_NO_REQUESTER, FAILS, "can fence web1", lose_channel(web2))
FINDS(a_key_has_no_listener, PROBLEM_NO_REQUESTER_NETWORK, FAILS, "enable --now", use_key(UNIT_SERIAL))
FINDS(a_key_may_go_to_a_peer, PROBLEM_NO_REQUESTER_PEER, WARNS, "another host", use_key(UNIT_SERIAL); connect_peer(BACKEND_CLUSTER, PEER_UP))
FINDS(no_domain_can_ask, PROBLEM_NO_REQUESTER_DEFAULT, FAILS, "no guest", use_key(UNIT_SERIAL); f->executor.n_groups = 0; web1->group = web2->group = "")
FINDS(one_of_three_has_no_channel, PROBLEM_CHANNEL_MISSING, FAILS, "fence-virtctl add web web2", add_member("web3", WEB3); lose_channel(web2))
FINDS(a_stopped_member_has_no_channel, PROBLEM_CHANNEL_MISSING, WARNS, "web2", lose_channel(web2); stop(web2))
FINDS(a_channel_is_not_defined, PROBLEM_CHANNEL_NOT_PERSISTENT, WARNS, "will lose", web2->domain.stored.has_channel = false)
FINDS(a_channel_is_not_attached, PROBLEM_CHANNEL_NOT_LIVE, FAILS, "add web web2", lose_channel(web2); web2->domain.stored.has_channel = true)
FINDS(a_channel_cannot_be_attached, PROBLEM_CHANNEL_NOT_LIVE, FAILS, "shut web2 down",
        lose_channel(web2); web2->domain.stored.has_channel = true; web2->domain.live.has_controller = false)
FINDS(a_channel_has_a_flaw, PROBLEM_CHANNEL_INVALID, WARNS, "no reconnect", web2->domain.live.flaw = "no reconnect")
FINDS(a_channel_is_disconnected, PROBLEM_CHANNEL_DISCONNECTED, FAILS, "restart", web2->domain.link = LINK_DISCONNECTED)
FINDS(a_spare_channel_is_disconnected, PROBLEM_CHANNEL_DISCONNECTED_STUCK, WARNS, "add web web2",
        use_key(UNIT_TCP); listen_on(UNIT_SERIAL); web2->domain.live.has_channel = web2->domain.can_reattach = true; web2->domain.link = LINK_DISCONNECTED)
FINDS(a_channel_has_no_socket, PROBLEM_CHANNEL_DISCONNECTED_NO_SOCKET, FAILS, "enable", disable(UNIT_SERIAL); listen_on(UNIT_TCP); web2->domain.link = LINK_DISCONNECTED)
FINDS_NOTHING(vsock_replaces_a_channel, lose_channel(web2); web2->domain.live.has_vsock = true; listen_on(UNIT_VSOCK))
FINDS_NOTHING(only_root_sees_channels, web1->domain = web2->domain = (DomainFacts){})
FINDS(a_tpm_would_be_emptied, PROBLEM_TPM_NOT_PERSISTENT, WARNS, "web2", web2->domain.is_transient = web2->domain.live.has_volatile_tpm = true)

/* This host among its peers */
FINDS_NOTHING(two_hosts_are_connected, connect_peer(BACKEND_CLUSTER, PEER_UP))
FINDS(a_peer_is_silent, PROBLEM_PEER_UNREACHABLE, FAILS, "kvm2: no answer", connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE))
FINDS(a_peer_has_no_executor, PROBLEM_PEER_UNREACHABLE_NO_EXECUTOR, FAILS, "not running there",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE)->silence = SILENCE_NO_EXECUTOR)
FINDS(the_broker_refuses_the_login, PROBLEM_PEER_UNREACHABLE_BROKER_LOGIN, FAILS, "Password=",
        connect_peer(BACKEND_AMQP, PEER_UNRESPONSIVE); unit(UNIT_AMQP_SERVICE)->error = EACCES)
FINDS(a_peer_does_not_join, PROBLEM_PEER_UNREACHABLE_ONE_WAY, FAILS, "UDP port 5405", probe_peer(ARRIVAL_PASSED))
FINDS(a_peer_has_no_corosync, PROBLEM_PEER_UNREACHABLE_NO_COROSYNC, FAILS, "since it answers", probe_peer(ARRIVAL_NONE)->evidence = "it answers")
FINDS(corosync_is_blocked, PROBLEM_FIREWALL_BLOCKS_COROSYNC, FAILS, "--zone=public --add-port=5405/udp", probe_peer(ARRIVAL_DROPPED)->zone = "public")
FINDS(corosync_is_stopped, PROBLEM_COROSYNC_STOPPED, FAILS, "start corosync", connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); disable(UNIT_COROSYNC))
FINDS(the_host_is_in_maintenance, PROBLEM_COROSYNC_STOPPED_MAINTENANCE, FAILS, "kvm1 is in maintenance since noon, by alice |",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); disable(UNIT_COROSYNC);
        f->executor.maintenance = (Maintenance){ MAINTENANCE_ACKNOWLEDGED, NOW, "alice" }; f->executor.maintenance_since_text = "noon")
FINDS(no_peer_knows_of_the_maintenance, PROBLEM_COROSYNC_STOPPED_MAINTENANCE, FAILS, "no other host has acknowledged",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); disable(UNIT_COROSYNC); f->executor.maintenance.stage = MAINTENANCE_ANNOUNCED)
FINDS(a_corosync_that_keeps_failing_ends_the_maintenance, PROBLEM_COROSYNC_STOPPED_FAILED, FAILS, "journalctl -b -t corosync",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); f->executor.maintenance = (Maintenance){ MAINTENANCE_ACKNOWLEDGED, NOW - 1 };
        *unit(UNIT_COROSYNC) = (UnitState){ UNIT_LOADED, UNIT_ACTIVATING, .tried_usec = NOW })
FINDS(a_corosync_that_has_failed_to_stop_does_not, PROBLEM_COROSYNC_STOPPED_MAINTENANCE, FAILS, "kvm1 is in maintenance",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); f->executor.maintenance = (Maintenance){ MAINTENANCE_ACKNOWLEDGED, NOW };
        *unit(UNIT_COROSYNC) = (UnitState){ UNIT_LOADED, UNIT_FAILED, .tried_usec = NOW - 1 })
FINDS(a_closed_gate_and_a_stopped_corosync_are_no_maintenance, PROBLEM_COROSYNC_STOPPED, FAILS, "start corosync",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); disable(UNIT_COROSYNC); unit(UNIT_COROSYNC)->active_since_usec = 1; f->executor.gate = START_GATE_CLOSED)
FINDS(pacemaker_fences_a_lost_peer, PROBLEM_PEER_UNREACHABLE_PACEMAKER, FAILS, "wait for the Pacemaker",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_SILENT; kvm2->if_lost = IF_LOST_PACEMAKER)
FINDS(a_lost_peer_is_being_powered_off, PROBLEM_PEER_UNREACHABLE_SWITCHING, FAILS, "wait: kvm1 is powering kvm2 off",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_HAS_POWER; kvm2->switching = "off")
FINDS(a_power_off_that_fails_needs_a_person, PROBLEM_PEER_UNREACHABLE_HAS_POWER, FAILS, "it hangs, so switch it off",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_HAS_POWER; kvm2->if_lost = IF_LOST_POWER_OFF;
        kvm2->switching = "off"; kvm2->switch_error = "refused")
FINDS(a_hung_peer_with_a_bmc_can_be_powered_off, PROBLEM_PEER_UNREACHABLE_HAS_POWER, FAILS, "fence-virtctl host kvm2 power-off",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_HAS_POWER; kvm2->if_lost = IF_LOST_READ_POWER;
        kvm2->devices[0] = (HealthDevice){ "fence_ipmilan", POWER_DEVICE_WORKING, "" }; kvm2->n_devices = 1)
FINDS(a_hung_peer_with_an_outlet_can_be_powered_off, PROBLEM_PEER_UNREACHABLE_SILENT, FAILS, "fence-virtctl host kvm2 power-off",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_SILENT; kvm2->if_lost = IF_LOST_READ_POWER;
        kvm2->devices[0] = (HealthDevice){ "fence_netio", POWER_DEVICE_WORKING, "" }; kvm2->n_devices = 1)
FINDS(a_loss_that_needs_a_person_says_why, PROBLEM_PEER_UNREACHABLE_NO_EVIDENCE, FAILS, "its power device does not answer",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_SILENT; kvm2->if_lost = IF_LOST_NEEDS_PERSON;
        kvm2->why = "its power device does not answer either")
FINDS(a_host_with_power_that_needs_a_person_says_why, PROBLEM_PEER_UNREACHABLE_STAYS_ON, FAILS, "its TurnSec= differs",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); kvm2->silence = SILENCE_HAS_POWER; kvm2->if_lost = IF_LOST_NEEDS_PERSON;
        kvm2->why = "its TurnSec= differs from this host's")
FINDS(a_connected_peer_is_not_to_be_confirmed, PROBLEM_PEER_UNREACHABLE_CONNECTED, FAILS, "wait half a minute",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE)->silence = SILENCE_CONNECTED)
FINDS(a_connected_peer_that_stays_silent_needs_a_person, PROBLEM_PEER_UNREACHABLE_STUCK, FAILS, "restart fence-virt.target",
        static WaitingFence fence = { "web1", "reboot", "web2", WAIT_ANSWER, "answer", "kvm2", 1, "noon" };
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE)->silence = SILENCE_CONNECTED; f->executor.waiting = &fence; f->executor.n_waiting = 1)
FINDS(a_down_peer_has_a_power_device, PROBLEM_PEER_DOWN_DEVICE, WARNS, "kvm2 is down",
        HealthHost *kvm2 = connect_peer(BACKEND_CLUSTER, PEER_DOWN); kvm2->n_devices = 1;
        kvm2->devices[0] = (HealthDevice){ "fence_ipmilan", POWER_DEVICE_WORKING, "", .state_text = "working" };
        add_finding(PROBLEM_PEER_DOWN, "kvm2", "off", ""))
FINDS(a_peer_is_being_switched_on, PROBLEM_PEER_DOWN_SWITCHING, WARNS, "wait: it is being switched on",
        connect_peer(BACKEND_CLUSTER, PEER_DOWN)->switching = "on"; add_finding(PROBLEM_PEER_DOWN, "kvm2", "off", ""))
FINDS(corosync_hangs, PROBLEM_COROSYNC_STOPPED_HUNG, FAILS, "KILL", connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); f->cluster.corosync_hangs = true)
FINDS(corosync_is_not_enabled, PROBLEM_COROSYNC_NOT_ENABLED, WARNS, "enable", connect_peer(BACKEND_CLUSTER, PEER_UP); unit(UNIT_COROSYNC)->is_enabled = false)
FINDS(corosync_was_not_reloaded, PROBLEM_COROSYNC_NOT_LOADED, WARNS, "authkey",
        connect_peer(BACKEND_CLUSTER, PEER_UP); f->cluster.key = (ChangedFile){ COROSYNC_KEY, LOAD_MISSING })
FINDS(a_name_of_corosync_is_unusable, PROBLEM_COROSYNC_ADDRESS, WARNS, "loopback",
        ONE(ask_doctor()->link_names, fixture.costly.n_link_names, (LinkName){ "kvm1", "kvm1.lan", true, NAME_OF_LOOPBACK }))
FINDS(the_own_address_is_gone, PROBLEM_OWN_ADDRESS_MISSING, FAILS, "10.0.0.1",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); f->cluster.missing_address = "10.0.0.1")
FINDS(no_peer_answers, PROBLEM_HOST_ISOLATED, FAILS, "none of the 2", connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE); add_host("kvm3", PEER_UNRESPONSIVE))
FINDS(a_peer_is_incompatible, PROBLEM_PEER_UNREACHABLE, FAILS, "to 0.9.0 first",
        connect_peer(BACKEND_AMQP, PEER_UNRESPONSIVE)->silence = SILENCE_INCOMPATIBLE; f->executor.n_findings = 0;
        add_finding(PROBLEM_PEER_UNREACHABLE, "kvm2", "incompatible peer protocol version", "upgrade it to 0.9.0 first"))
FINDS(a_cable_may_end_in_the_peer, PROBLEM_HOST_ISOLATED_CARRIER_OF_PAIR, FAILS, "eth1 has no carrier",
        connect_peer(BACKEND_CLUSTER, PEER_UNRESPONSIVE)->silence = SILENCE_SILENT; f->cluster.dead_interface = "eth1")
FINDS(the_host_was_removed, PROBLEM_HOST_REMOVED, FAILS, "kvm1", f->cluster.was_removed = true)
FINDS(the_socket_for_peers_is_disabled, PROBLEM_PEERS_NOT_CONNECTED, FAILS, "enable --now fence-virt-amqp.socket",
        connect_peer(BACKEND_AMQP, PEER_UNRESPONSIVE); disable(UNIT_AMQP))
FINDS(the_relay_has_old_settings, PROBLEM_RESTART_NEEDED, WARNS, "amqp.conf", connect_peer(BACKEND_AMQP, PEER_UNRESPONSIVE); f->cluster.amqp_conf_usec = 1)
FINDS(a_reload_has_missed_the_peers, PROBLEM_PEERS_IGNORED, FAILS, "backend cluster", listen_on(UNIT_CLUSTER))
FINDS(only_host_hides_the_peers, PROBLEM_PEERS_IGNORED_ONLY_HOST, FAILS, "only.conf has OnlyHost=yes",
        listen_on(UNIT_AMQP); fixture.settings.only_host = true; fixture.settings.only_host_origin = (char[]){ "only.conf" })
FINDS(the_backend_hides_the_peers, PROBLEM_PEERS_IGNORED_BACKEND, FAILS, "Backend=libvirt", listen_on(UNIT_AMQP); fixture.settings.backend_why = NULL)
FINDS(the_verdict_of_a_peer_is_incompatible, PROBLEM_HOST_NOT_CHECKED_INCOMPATIBLE, FAILS, "NEWS",
        connect_peer(BACKEND_CLUSTER, PEER_UP); fixture.verdicts[0].document = json("{'ready':true,'summary':'Ready: all','common':{}}"))
FINDS(a_peer_has_not_reported, PROBLEM_HOST_NOT_CHECKED, FAILS, "in time", connect_peer(BACKEND_CLUSTER, PEER_UP); fixture.verdicts[0] = (SiteVerdict){ "kvm2" })
FINDS(a_setting_differs, PROBLEM_SETTINGS_DIFFER, WARNS, "Never= differs on kvm2",
        connect_peer(BACKEND_CLUSTER, PEER_UP); fixture.verdicts[0].document = json("{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{'Never=':'1'}}"))

/* The loss of a host */
FINDS(a_device_fails, PROBLEM_POWER_DEVICE_FAILING, WARNS, "broken", add_device(POWER_DEVICE_FAILING))
FINDS(a_device_is_disabled, PROBLEM_POWER_DEVICE_DISABLED, WARNS, "fence_x\" followed by all of its options", add_device(POWER_DEVICE_DISABLED))
FINDS(a_device_is_untested, PROBLEM_POWER_DEVICE_UNTESTED, WARNS, "--test-by-power-off",
        HealthDevice *d = add_device(POWER_DEVICE_WORKING); d->may_power_off = true; d->tested = HEALTH_NO)
FINDS(a_switch_fails, PROBLEM_POWER_SWITCH_FAILING, WARNS, "switch kvm2 on",
        HealthHost *h = connect_peer(BACKEND_CLUSTER, PEER_DOWN); h->switching = "on"; h->switch_error = "silent")
FINDS(a_group_is_on_one_host, PROBLEM_GROUP_ON_ONE_HOST, WARNS, "are on kvm1", connect_peer(BACKEND_CLUSTER, PEER_UP); fixture.hosts[0].if_lost = IF_LOST_POWER_OFF)
FINDS(a_loss_needs_a_person, PROBLEM_LOSS_NEEDS_PERSON, WARNS, "host kvm2 confirm-off", connect_peer(BACKEND_CLUSTER, PEER_UP)->if_lost = IF_LOST_NEEDS_PERSON)
FINDS(a_device_is_of_no_peer, PROBLEM_POWER_HOST_UNKNOWN, WARNS, "power.conf:7",
        ONE(f->configuration.power_hosts, f->configuration.n_power_hosts, (PowerHost){ "kvm9", 7 }))
FINDS(a_device_was_not_checked, PROBLEM_POWER_NOT_CHECKED, WARNS, "slow",
        ONE(ask_doctor()->failed_power_checks, fixture.costly.n_failed_power_checks, (FailedPowerCheck){ (char[]){ "kvm2" }, (char[]){ "slow" } }))

/* The configuration */
FINDS(channels_conf_is_invalid, PROBLEM_CONFIGURATION_INVALID, FAILS, "line 2", f->configuration.channels_error = "line 2")
FINDS(a_file_is_invalid, PROBLEM_CONFIGURATION_INVALID, FAILS, "a.conf:3: typo", reject("/etc/a.conf:3: typo"))
FINDS(doctor_has_no_failure_of_its_own, PROBLEM_CONFIGURATION_INVALID, WARNS, "typo", reject("typo"); f->executor.n_findings = 0)
FINDS(a_file_is_doubtful, PROBLEM_CONFIGURATION_WARNING, WARNS, "odd",
        ONE(ask_doctor()->configuration.warnings, fixture.costly.configuration.n_warnings, (const char *){ "odd" }))
FINDS(a_file_is_unreadable, PROBLEM_FILE_UNREADABLE, FAILS, "chmod g+rX /etc/a.conf",
        ConfigurationCheck *c = reject("/etc/a.conf: denied"); ONE(c->files, c->n_files, (FileAccess){ "/etc/a.conf", FILE_OF_SETTINGS, 0, 0, S_IFREG | 0600 }))
FINDS(a_key_is_unreadable, PROBLEM_KEY_UNREADABLE, FAILS, "chown -h fence-virt:",
        ConfigurationCheck *c = reject("/etc/k.key: denied"); ONE(c->files, c->n_files, (FileAccess){ "/etc/k.key", FILE_OF_KEY, 0, 0, S_IFREG | 0600 }))
FINDS(a_key_is_exposed, PROBLEM_KEY_EXPOSED, FAILS, "mode 0644",
        ConfigurationCheck *c = reject("/etc/k.key: mode"); ONE(c->files, c->n_files, (FileAccess){ "/etc/k.key", FILE_OF_KEY, 900, 900, S_IFREG | 0644 }))
FINDS(a_password_is_exposed, PROBLEM_PASSWORD_EXPOSED, WARNS, "chmod 0600",
        ONE(f->configuration.password_files, f->configuration.n_password_files, (FileAccess){ "/etc/p.conf", FILE_OF_PASSWORDS, 0, 0, S_IFREG | 0644 }))
FINDS(a_group_file_is_misnamed, PROBLEM_GROUP_FILE_IGNORED, FAILS, "groups.d/web.conf", add_finding(PROBLEM_NO_GROUPS, "", "", "");
        ONE(ask_doctor()->configuration.misnamed_groups, fixture.costly.configuration.n_misnamed_groups, (const char *){ GROUP_FILES_DIR "/web.cfg" }))

/* Images, and the journal */
FINDS(an_image_is_shared, PROBLEM_IMAGE_OWNERSHIP, WARNS, "chown +107:+107 /nfs/a",
        ONE(ask_doctor()->images, fixture.costly.n_images, (SharedImage){ 1, "/nfs/a", "NFS", "+107:+107", true, "s/a/b/" }))
FINDS(a_stopped_image_has_commands, PROBLEM_IMAGE_OWNERSHIP_STOPPED, WARNS, "sed s/a/b/",
        stop(web2); ONE(ask_doctor()->images, fixture.costly.n_images, (SharedImage){ 1, "/nfs/a", "NFS", "+107:+107", true, "s/a/b/" }))
FINDS(an_image_does_not_answer, PROBLEM_IMAGE_UNRESPONSIVE, WARNS, "/nfs/a of web2", ONE(ask_doctor()->images, fixture.costly.n_images, (SharedImage){ 1, "/nfs/a" }))
FINDS(a_member_never_asked, PROBLEM_NEVER_HEARD, WARNS, "in web2", read_journal()[0].asked_usec = 1)
FINDS(a_group_never_fenced, PROBLEM_NEVER_PROVEN, WARNS, "test web --real", read_journal())

/* The checks that pass */
FINDS(the_configuration_is_valid, PROBLEM_CONFIGURATION, PASSES, "valid", ask_doctor())
FINDS(libvirt_answers, PROBLEM_LIBVIRT, PASSES, "has 1 domain", list_domains("web1"))
FINDS(a_socket_listens, PROBLEM_SOCKET, PASSES, "over serial", ask_doctor())
FINDS(the_channels_are_connected, PROBLEM_CHANNELS, PASSES, "2 members have", ask_doctor())
FINDS(the_peers_answer, PROBLEM_PEERS, PASSES, "all 2 hosts", ask_doctor(); connect_peer(BACKEND_CLUSTER, PEER_UP))
FINDS(a_device_works, PROBLEM_POWER_DEVICE, PASSES, "fence_x of kvm2", ask_doctor(); add_device(POWER_DEVICE_WORKING))
FINDS(a_loss_is_resolved, PROBLEM_HOST_LOSS, PASSES, "powered off automatically", ask_doctor(); add_device(POWER_DEVICE_WORKING); fixture.hosts[1].if_lost = IF_LOST_POWER_OFF)
FINDS(a_group_can_be_fenced, PROBLEM_FENCEABLE_GROUP, PASSES, "(2)", ask_doctor())
FINDS(a_group_was_proven, PROBLEM_PROVEN, PASSES, "3 min ago", read_journal()[1].proven_usec = NOW - 180 * USEC_PER_SEC)

/* test */
FINDS(a_member_does_not_exist_yet, PROBLEM_FENCEABLE_UNCREATED, PASSES, "web1 does not exist yet", f->group = "web"; refuse(web1, MEMBER_CAUSE_ELSEWHERE))
FINDS(a_member_can_be_fenced, PROBLEM_FENCEABLE, PASSES, "web1 is on", f->group = "web")
FINDS(a_member_cannot_be_fenced, PROBLEM_NOT_FENCEABLE, FAILS, "no requester", f->group = "web"; lose_channel(web2))
FINDS(no_member_runs_here, PROBLEM_NO_TARGET, FAILS, "start the member", test_really(REAL_TEST_NO_TARGET, TEST_UNRELATED, ""))
FINDS(the_test_is_declined, PROBLEM_NOT_CONFIRMED, FAILS, "--yes", test_really(REAL_TEST_NOT_CONFIRMED, TEST_UNRELATED, ""))
FINDS(there_is_no_journal, PROBLEM_FENCE_NOT_OBSERVED, FAILS, "journal", test_really(REAL_TEST_NO_JOURNAL, TEST_UNRELATED, "")->error = ENODATA)
FINDS(the_cluster_does_not_ask, PROBLEM_NOT_ASKED, FAILS, "pcs stonith update fence-web", test_really(REAL_TEST_TIMED_OUT, TEST_UNRELATED, ""))
FINDS(the_cluster_fences_another, PROBLEM_WRONG_TARGET_FENCED, FAILS, "web1:web1;web2:web2", test_really(REAL_TEST_DECIDED, TEST_WRONG_TARGET, "rebooted"))
FINDS(the_fence_fails, PROBLEM_FENCE_FAILED, FAILS, "why", test_really(REAL_TEST_DECIDED, TEST_FAILED, "failed"))
FINDS(the_target_was_off, PROBLEM_FENCE_NOT_OBSERVED_NO_PROOF, FAILS, "web2 was already off", test_really(REAL_TEST_DECIDED, TEST_NO_PROOF, "already-off"))
FINDS(the_proof_is_not_saved, PROBLEM_PROOF_NOT_SAVED, WARNS, "space", test_really(REAL_TEST_DECIDED, TEST_FENCED, "rebooted")->error = ENOSPC)
FINDS(the_guest_does_not_return, PROBLEM_NOT_RETURNED, WARNS, "rejoined", test_really(REAL_TEST_DECIDED, TEST_FENCED, "rebooted")->has_not_returned = true)
FINDS(the_guest_stays_off, PROBLEM_NOT_RETURNED_OFF, LIMITS, "virsh start web2", test_really(REAL_TEST_DECIDED, TEST_FENCED, "off-start-failed"))
FINDS(the_fence_is_proven, PROBLEM_FENCE_PROVEN, PASSES, "web1 can fence web2", test_really(REAL_TEST_DECIDED, TEST_FENCED, "rebooted"))

/* clang-format on */

Test(rules, a_libvirt_that_is_starting_its_guests_is_never_restarted) {
        static const ProblemKey kinds[] = { PROBLEM_BACKEND_UNREACHABLE, PROBLEM_BACKEND_TIMEOUT };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                fixture_set_up();
                (void) ask_doctor();
                fail_libvirt(kinds[i])->is_autostarting = true;
                _cleanup_(health_clear) Health h = judge();
                const Problem *p = problems_find(&h.problems, kinds[i], NULL);
                cr_assert_not_null(p);
                cr_expect(starts_with(p->cure, "wait"), "%s", p->cure);
                cr_expect_eq(p->n_commands, 0);
        }
        fixture_tear_down();
}

Test(rules, a_verdict_leaves_the_executors_answer_and_a_later_state_alone) {
        fixture_set_up();
        lose_channel(web2);
        web2->answer.state = member_state_from_string("later");
        web2->state_text = "later";
        _cleanup_(health_clear) Health h = judge();

        cr_expect_eq(h.members[0].verdict.cause, MEMBER_CAUSE_NO_REQUESTER);
        cr_expect_eq(h.members[0].verdict.fenceable, HEALTH_NO);
        cr_expect_eq(web1->answer.fenceable, HEALTH_YES);
        cr_expect_eq(h.members[1].verdict.fenceable, HEALTH_YES);
        cr_expect_str_eq(health_member_state(&h.members[1]), "later");
        fixture_tear_down();
}

Test(rules, a_member_that_has_stayed_off_is_to_be_started_where_it_last_ran) {
        fixture_set_up();
        (void) fence_off();
        hear_peer(STOPPED_THERE("'started':6,'defined':true"));
        _cleanup_(health_clear) Health h = judge();

        cr_assert_eq(h.problems.n, 1);
        cr_expect_str_eq(h.problems.list[0]->host, "kvm2");
        cr_expect(starts_with(h.summary, "Ready: "), "%s", h.summary);
        fixture_tear_down();
}
