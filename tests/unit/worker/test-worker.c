/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Every kind of job and result that libvirt's test driver can give. tests/lab/states does QEMU. */

#include "basic/pidfd.h"
#include "drive.h"

#include <criterion/criterion.h>
#include <libvirt/libvirt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define RUNNING   "00000000-0000-4000-8000-000000000001"
#define OFF       "00000000-0000-4000-8000-000000000002"
#define PAUSED    "00000000-0000-4000-8000-000000000003"
#define SUSPENDED "abcdef00-0000-4000-8000-000000000004"
#define TRANSIENT "00000000-0000-4000-8000-000000000005"
#define NOBODY    "00000000-0000-4000-8000-00000000ffff"
#define SELFNAMED "00000000-0000-4000-8000-000000000008"

TestSuite(worker, .timeout = 120);

static WorkerEvent ask(Drive *d, WorkerJobKind kind, Action action, const char *target, bool *ret_started) {
        WorkerJob j = drive_job(kind, action, target);

        return drive_send(d, &j, ret_started, NULL);
}

Test(worker, answers_a_ping) {
        Drive d = drive_test_domains();

        cr_assert_eq(ask(&d, WORKER_JOB_PING, ACTION_NULL, "", NULL).result, WORKER_OK);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, resolves_names_and_uuids) {
        static const struct {
                const char *target;
                WorkerResult result;
                const char *name;
                const char *uuid;
                PowerState power;
                bool is_executing;
        } table[] = {
                { "web1", WORKER_FOUND, "web1", RUNNING, POWER_ON, true },
                { "Web1", WORKER_FOUND, "Web1", OFF, POWER_OFF, false },
                { "WEB1", WORKER_NOT_FOUND, "", "", POWER_UNKNOWN, false },
                { "nobody", WORKER_NOT_FOUND, "", "", POWER_UNKNOWN, false },
                { RUNNING, WORKER_FOUND, "web1", RUNNING, POWER_ON, true },
                { "ABCDEF00-0000-4000-8000-000000000004", WORKER_FOUND, "suspended", SUSPENDED, POWER_ON,
                        false },
                { "paused", WORKER_FOUND, "paused", PAUSED, POWER_ON, false },
                { PAUSED, WORKER_AMBIGUOUS, "", "", POWER_UNKNOWN, false },
                { NOBODY, WORKER_NOT_FOUND, "", "", POWER_UNKNOWN, false },
                { SELFNAMED, WORKER_FOUND, SELFNAMED, SELFNAMED, POWER_OFF, false },
        };
        Drive d = drive_test_domains();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                bool started;
                WorkerEvent e = ask(&d, WORKER_JOB_RESOLVE, ACTION_NULL, table[i].target, &started);

                cr_expect_eq(e.result, table[i].result, "%s: %u", table[i].target, e.result);
                cr_expect_str_eq(e.name, table[i].name);
                cr_expect_str_eq(e.uuid, table[i].uuid);
                cr_expect_eq(e.power, table[i].power, "%s: power %u", table[i].target, e.power);
                cr_expect_eq(e.resolve.is_executing, table[i].is_executing, "%s", table[i].target);
                cr_expect_not(started);
        }
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, executes_actions_and_reports_results) {
        static const struct {
                Action action;
                const char *uuid;
                WorkerResult result;
                const char *proof;
                bool started;
                PowerState after;
        } table[] = {
                { ACTION_OFF, RUNNING, WORKER_OFF_PROVEN, "state", true, POWER_OFF },
                { ACTION_OFF, RUNNING, WORKER_ALREADY_OFF, "state", false, POWER_OFF },
                { ACTION_REBOOT, RUNNING, WORKER_ALREADY_OFF, "state", false, POWER_OFF },
                { ACTION_ON, RUNNING, WORKER_ON, "", true, POWER_ON },
                { ACTION_ON, RUNNING, WORKER_ALREADY_ON, "", false, POWER_ON },
                { ACTION_REBOOT, RUNNING, WORKER_REBOOTED, "state", true, POWER_ON },
                { ACTION_REBOOT, OFF, WORKER_ALREADY_OFF, "state", false, POWER_OFF },
                { ACTION_ON, PAUSED, WORKER_ALREADY_ON, "", false, POWER_ON },
                { ACTION_OFF, PAUSED, WORKER_OFF_PROVEN, "state", true, POWER_OFF },
                { ACTION_REBOOT, SUSPENDED, WORKER_REBOOTED, "state", true, POWER_ON },
                { ACTION_OFF, SUSPENDED, WORKER_OFF_PROVEN, "state", true, POWER_OFF },
                { ACTION_REBOOT, TRANSIENT, WORKER_REBOOTED, "state", true, POWER_ON },
                { ACTION_OFF, TRANSIENT, WORKER_OFF_PROVEN, "state", true, POWER_UNKNOWN },
                { ACTION_OFF, TRANSIENT, WORKER_NOT_FOUND, "", false, POWER_UNKNOWN },
                { ACTION_REBOOT, TRANSIENT, WORKER_NOT_FOUND, "", false, POWER_UNKNOWN },
                { ACTION_ON, TRANSIENT, WORKER_NOT_FOUND, "", false, POWER_UNKNOWN },
                { ACTION_OFF, NOBODY, WORKER_NOT_FOUND, "", false, POWER_UNKNOWN },
        };
        Drive d = drive_test_domains();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                bool started;
                WorkerEvent e = ask(&d, WORKER_JOB_ACT, table[i].action, table[i].uuid, &started);
                const char *name = e.name;

                cr_expect_eq(e.result, table[i].result, "row %zu: result %u, %s", i, e.result, e.message);
                cr_expect_str_eq(e.act.proof, table[i].proof, "row %zu: proof %s", i, e.act.proof);
                cr_expect_eq(started, table[i].started, "row %zu: started %d", i, started);
                if (e.result == WORKER_NOT_FOUND)
                        continue;
                /* by name, since the UUID of one domain is another one's name */
                e = ask(&d, WORKER_JOB_RESOLVE, ACTION_NULL, name, NULL);
                cr_expect_eq(e.power, table[i].after, "row %zu: power %u", i, e.power);
        }
        cr_assert_eq(drive_stop(&d), 0);
}

/* None of these domains has a disk, so somebody may have started them on another host. */
Test(worker, distrusts_shut_off_when_there_are_other_hosts) {
        static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON };
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_RESOLVE, ACTION_NULL, "Web1");
        WorkerEvent e;

        j.flags = 0;
        e = drive_send(&d, &j, NULL, NULL);
        cr_expect_eq(e.result, WORKER_FOUND);
        cr_expect_eq(e.power, POWER_NOT_HERE);
        cr_expect_not_null(strstr(e.message, "no writable disk"), "%s", e.message);
        cr_expect_not_null(strstr(e.message, "OnlyHost=yes"), "%s", e.message);
        for (size_t i = 0; i < ELEMENTSOF(actions); i++) {
                bool started;

                j = drive_job(WORKER_JOB_ACT, actions[i], OFF);
                j.flags = 0;
                e = drive_send(&d, &j, &started, NULL);
                cr_expect_eq(e.result, WORKER_FAILED);
                cr_expect_not(started);
                cr_expect_not_null(strstr(e.message, "OnlyHost=yes"), "%s", e.message);
        }
        /* beside AllowAbsent=, that setting is refused */
        j = drive_job(WORKER_JOB_ACT, ACTION_OFF, OFF);
        j.flags = WORKER_JOB_MAY_BE_ABSENT;
        e = drive_send(&d, &j, NULL, NULL);
        cr_expect_eq(e.result, WORKER_FAILED);
        cr_expect(strstr(e.message, "Start it") && !strstr(e.message, "OnlyHost"), "%s", e.message);
        /* a running domain can be fenced all the same */
        j = drive_job(WORKER_JOB_ACT, ACTION_REBOOT, RUNNING);
        j.flags = 0;
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_REBOOTED);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, marks_transient_domains_for_peers_and_the_health_model) {
        static const uint32_t flags[] = { WORKER_JOB_HAS_PEERS, WORKER_JOB_CHECK_CHANGE };
        Drive d = drive_test_domains();

        for (size_t i = 0; i < ELEMENTSOF(flags); i++) {
                _cleanup_free_ WorkerRecord *records = NULL;
                WorkerJob j = drive_job(WORKER_JOB_LIST, ACTION_NULL, "");

                j.flags |= flags[i];
                WorkerEvent e = drive_send(&d, &j, NULL, &records);
                cr_assert_gt(e.n_records, 0);
                for (size_t k = 0; k < e.n_records; k++)
                        cr_expect_eq(records[k].transient, strcmp(records[k].uuid, TRANSIENT) == 0, "%s",
                                records[k].name);
        }
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, lists_all_domains_in_order) {
        static const struct {
                const char *name;
                uint8_t state;
        } table[] = {
                { PAUSED, VIR_DOMAIN_RUNNING },
                { SELFNAMED, VIR_DOMAIN_SHUTOFF },
                { NOBODY, VIR_DOMAIN_RUNNING },
                { "paused", VIR_DOMAIN_RUNNING },
                { "suspended", VIR_DOMAIN_RUNNING },
                { "transient", VIR_DOMAIN_RUNNING },
                { "Web1", VIR_DOMAIN_SHUTOFF },
                { "web1", VIR_DOMAIN_RUNNING },
        };
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_LIST, ACTION_NULL, "");
        WorkerRecord *records = NULL;
        WorkerEvent e = drive_send(&d, &j, NULL, &records);

        cr_assert_eq(e.result, WORKER_OK);
        cr_assert_eq(e.n_records, ELEMENTSOF(table));
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_str_eq(records[i].name, table[i].name);
                cr_expect_eq(strlen(records[i].uuid), WORKER_UUID_SIZE - 1);
                cr_expect_eq(records[i].state, table[i].state, "%s: %u", records[i].name, records[i].state);
        }
        cr_expect_str_eq(records[7].uuid, RUNNING);
        free(records);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, reads_labels_when_they_are_wanted) {
        static const struct {
                WorkerJobKind kind;
                const char *target;
                bool wanted;
                const char *labels;
        } table[] = {
                { WORKER_JOB_RESOLVE, "web1", true, "web db" },
                { WORKER_JOB_RESOLVE, "web1", false, " unread" },
                { WORKER_JOB_RESOLVE, RUNNING, true, "web db" },
                { WORKER_JOB_RESOLVE, "Web1", true, "" }, /* has none */
                { WORKER_JOB_LIST, "", true, "web db" },
                { WORKER_JOB_LIST, "", false, "" },
        };
        Drive d = drive_test_domains();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                WorkerJob j = drive_job(table[i].kind, ACTION_NULL, table[i].target);
                _cleanup_free_ WorkerRecord *records = NULL;

                j.flags |= table[i].wanted ? WORKER_JOB_LABELS : 0;
                WorkerEvent e = drive_send(&d, &j, NULL, &records);
                cr_assert_neq(e.result, WORKER_FAILED, "row %zu: %s", i, e.message);
                if (table[i].kind != WORKER_JOB_LIST) {
                        cr_expect_str_eq(e.labels, table[i].labels, "row %zu", i);
                        continue;
                }
                /* only "web1" has labels, and it comes last */
                cr_assert_eq(e.n_records, 8, "row %zu", i);
                cr_expect_str_eq(records[7].name, "web1");
                cr_expect_str_eq(records[7].labels, table[i].wanted ? table[i].labels : "");
        }
        cr_assert_eq(drive_stop(&d), 0);
}

/* Under AddressSanitizer, libvirt needs minutes of processor time to parse this many domains. */
Test(worker, refuses_to_list_more_than_the_executor_takes, .timeout = 900) {
        char path[] = "/tmp/worker-domains-XXXXXX", uri[64];
        FILE *f = fdopen(mkstemp(path), "w");
        Drive d;
        WorkerEvent e;

        cr_assert_not_null(f);
        (void) fputs("<node>", f);
        for (int i = 0; i <= WORKER_DOMAINS_MAX; i++)
                (void) fprintf(f,
                        "<domain type='test'><name>%d</name><uuid>%08x-0000-4000-8000-000000000000</uuid>"
                        "<memory>1024</memory><os><type>hvm</type></os></domain>",
                        i, (unsigned) i);
        (void) fputs("</node>", f);
        cr_assert_eq(fclose(f), 0);
        (void) snprintf(uri, sizeof(uri), "test://%s", path);
        d = drive_start(uri);
        e = ask(&d, WORKER_JOB_LIST, ACTION_NULL, "", NULL);
        (void) unlink(path);
        cr_expect_eq(e.result, WORKER_FAILED);
        cr_expect_not_null(strstr(e.message, "16384"), "%s", e.message);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, reports_an_unreachable_daemon_at_once_with_a_remedy) {
        Drive d = drive_start("qemu+unix:///system?socket=/nonexistent/libvirt-sock");
        bool started;

        for (int i = 0; i < 2; i++) {
                WorkerEvent e = ask(&d, WORKER_JOB_ACT, ACTION_OFF, RUNNING, &started);

                cr_expect_eq(e.result, WORKER_UNREACHABLE);
                cr_expect_not(started);
                cr_expect_not_null(strstr(e.message, "Check libvirtd or virtqemud"), "%s", e.message);
        }
        cr_expect_eq(ask(&d, WORKER_JOB_PING, ACTION_NULL, "", NULL).result, WORKER_UNREACHABLE);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, names_the_socket_unit_of_a_modular_daemon) {
        Drive d = drive_start("none+unix:///system?socket=/run/libvirt/virtnoned-sock");
        WorkerEvent e = ask(&d, WORKER_JOB_PING, ACTION_NULL, "", NULL);

        cr_expect_eq(e.result, WORKER_UNREACHABLE);
        cr_expect_not_null(strstr(e.message, "systemctl start virtnoned.socket"), "%s", e.message);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, starts_nothing_when_the_deadline_has_passed) {
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_ACT, ACTION_OFF, RUNNING);
        bool started = true;
        WorkerEvent e;

        j.deadline_usec = 1;
        e = drive_send(&d, &j, &started, NULL);
        cr_expect_eq(e.result, WORKER_FAILED);
        cr_expect_not(started);
        cr_expect_eq(ask(&d, WORKER_JOB_RESOLVE, ACTION_NULL, "web1", NULL).power, POWER_ON);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, refuses_malformed_jobs_and_serves_on) {
        Drive d = drive_test_domains();
        static const struct {
                uint32_t kind, action;
                const char *target;
                uint64_t subject;
        } table[] = {
                { 0, 0, "" },
                { _WORKER_JOB_MAX, 0, "" },
                { UINT32_MAX, 0, "" },
                { WORKER_JOB_ACT, ACTION_NULL, RUNNING },
                { WORKER_JOB_ACT, ACTION_STATUS, RUNNING },
                { WORKER_JOB_ACT, UINT32_MAX, RUNNING },
                { WORKER_JOB_ACT, ACTION_OFF, "web1" },
                { WORKER_JOB_ACT, ACTION_OFF, "" },
                { WORKER_JOB_RESOLVE, 0, "" },
                { WORKER_JOB_RESOLVE, 0, "we\nb1" },
                { WORKER_JOB_RESOLVE, 0, "we\xff" },
                { WORKER_JOB_RESOLVE, ACTION_OFF, "web1" },
                { WORKER_JOB_PING, 0, "web1" },
                { WORKER_JOB_LIST, ACTION_LIST, "" },
                { WORKER_JOB_ACT, ACTION_OFF, RUNNING, 1 },
                { WORKER_JOB_IDENTIFY_PROCESS, 0, "/path", 0 },
                { WORKER_JOB_IDENTIFY_PROCESS, 0, "/path", (uint64_t) INT32_MAX + 1 },
                { WORKER_JOB_IDENTIFY_PROCESS, 0, "path", 1 },
                { WORKER_JOB_IDENTIFY_CID, 0, "web1", 3 },
                { WORKER_JOB_IDENTIFY_PORT, 0, "", 0 },
                { WORKER_JOB_IDENTIFY_PORT, 0, "vnet0", 3 },
                { WORKER_JOB_IDENTIFY_PORT, 0, "0123456789abcdef", 0 },
                { WORKER_JOB_LIST_PORTS, 0, "web1", 0 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                WorkerJob j =
                        drive_job((WorkerJobKind) table[i].kind, (Action) table[i].action, table[i].target);
                bool started;
                WorkerEvent e;

                j.subject = table[i].subject;
                e = drive_send(&d, &j, &started, NULL);
                cr_expect_eq(e.result, WORKER_FAILED, "row %zu: %u", i, e.result);
                cr_expect_not_null(strstr(e.message, "Malformed"), "row %zu: %s", i, e.message);
                cr_expect_not(started);
        }
        cr_expect_eq(ask(&d, WORKER_JOB_RESOLVE, ACTION_NULL, "web1", NULL).power, POWER_ON);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, knows_ports_and_cids_of_this_hosts_qemu_only) {
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_IDENTIFY_PORT, ACTION_NULL, "vnet0");
        WorkerRecord *records = NULL;

        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_NOT_FOUND);
        (void) snprintf(j.domain, sizeof(j.domain), "%s", RUNNING);
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_NOT_FOUND);
        (void) snprintf(j.domain, sizeof(j.domain), "web1");
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_FAILED, "no UUID");
        j = drive_job(WORKER_JOB_IDENTIFY_CID, ACTION_NULL, "");
        j.subject = 3;
        (void) snprintf(j.domain, sizeof(j.domain), "%s", RUNNING);
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_NOT_FOUND);
        j = drive_job(WORKER_JOB_RESOLVE, ACTION_NULL, "web1");
        (void) snprintf(j.domain, sizeof(j.domain), "%s", RUNNING);
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_FAILED, "is for IDENTIFY only");
        j = drive_job(WORKER_JOB_LIST_PORTS, ACTION_NULL, "");
        WorkerEvent e = drive_send(&d, &j, NULL, &records);
        cr_expect_eq(e.result, WORKER_OK);
        cr_expect_eq(e.n_records, 0);
        free(records);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, refuses_an_unterminated_target) {
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_RESOLVE, ACTION_NULL, "");

        memset(j.target, 'a', sizeof(j.target));
        cr_expect_eq(drive_send(&d, &j, NULL, NULL).result, WORKER_FAILED);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, takes_a_job_that_comes_in_pieces) {
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_PING, ACTION_NULL, "");
        IpcHeader h = ipc_header(IPC_WORKER_JOB, sizeof(j));
        WorkerEvent e;

        for (size_t i = 0; i < sizeof(h); i++)
                cr_assert_eq(send(d.fd, (const char *) &h + i, 1, 0), 1);
        for (size_t i = 0; i < sizeof(j); i++)
                cr_assert_eq(send(d.fd, (const char *) &j + i, 1, 0), 1);
        cr_assert_eq(recv(d.fd, &h, sizeof(h), MSG_WAITALL), (ssize_t) sizeof(h));
        cr_assert_eq(recv(d.fd, &e, sizeof(e), MSG_WAITALL), (ssize_t) sizeof(e));
        cr_expect_eq(e.result, WORKER_OK);
        cr_assert_eq(drive_stop(&d), 0);
}

Test(worker, fails_when_the_executor_hangs_up_within_a_job) {
        Drive d = drive_test_domains();
        WorkerJob j = drive_job(WORKER_JOB_PING, ACTION_NULL, "");
        const IpcHeader h = ipc_header(IPC_WORKER_JOB, sizeof(j));
        int status;

        cr_assert_eq(send(d.fd, &h, sizeof(h), 0), (ssize_t) sizeof(h));
        cr_assert_eq(send(d.fd, &j, sizeof(j) - 1, 0), (ssize_t) sizeof(j) - 1);
        status = drive_stop(&d);
        cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAILURE);
}

/* A process in between starts the worker and is killed. We keep that process's end of the socket,
 * so that the worker does not die of EOF, and wait for the orphan. */
Test(worker, dies_with_its_executor, .timeout = 60) {
        int report[2], status, pidfd, kept;
        pid_t executor;
        Drive d;

        cr_assert_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
        cr_assert_eq(pipe(report), 0);
        executor = fork();
        if (executor == 0) {
                WorkerJob j = drive_job(WORKER_JOB_PING, ACTION_NULL, "");

                (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
                d = drive_test_domains();
                (void) drive_send(&d, &j, NULL, NULL);
                (void) !write(report[1], &d, sizeof(d));
                (void) pause();
                _exit(0);
        }
        cr_assert_eq(read(report[0], &d, sizeof(d)), (ssize_t) sizeof(d));
        pidfd = pidfd_open(executor, 0);
        kept = pidfd_getfd(pidfd, d.fd, 0);
        cr_assert_geq(kept, 0);
        cr_assert_eq(kill(executor, SIGKILL), 0);
        cr_assert_eq(waitpid(executor, &status, 0), executor);
        cr_assert_eq(waitpid(d.pid, &status, 0), d.pid);
        cr_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL, "status %#x", (unsigned) status);
}

static int run_with(const char *a, const char *b) {
        pid_t pid = fork();
        int status = -1;

        if (pid == 0) {
                (void) close(WORKER_FD);
                (void) close(STDERR_FILENO);
                (void) execl(WORKER_PROGRAM, WORKER_PROGRAM, a, b, NULL);
                _exit(127);
        }
        cr_assert_eq(waitpid(pid, &status, 0), pid);
        return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

Test(worker, refuses_wrong_options_and_a_start_by_hand) {
        cr_expect_eq(run_with(NULL, NULL), EXIT_FAILURE);
        cr_expect_eq(run_with("--uri=test:///default", "more"), EXIT_FAILURE);
        cr_expect_eq(run_with("--uri=test:///default", "--frob"), EXIT_FAILURE);
        cr_expect_eq(run_with("--uri=test:///default", NULL), EXIT_FAILURE);
}
