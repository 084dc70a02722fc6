/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Processes that are started as libvirt starts a helper, and what the record makes of them. */

#include "basic/pidfd.h"
#include "qemu/helper-record.h"
#include "qemu/helper-search.h"
#include "qemu/procfs.h"

#include "scratch.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define UUID  "00000000-0000-4000-8000-0000000000a1"
#define OTHER "00000000-0000-4000-8000-0000000000a2"

#define VIRTIOFS "<filesystem><driver type='virtiofs'/><source dir='/srv'/><alias name='fs0'/></filesystem>"

enum { QEMU_PID = 4242 };

#define SURVIVES_USEC (100 * USEC_PER_MSEC)
#define DIES_USEC     (60 * USEC_PER_SEC)

static const QemuDomain domain = { PROC_DIR, scratch, "a&b", UUID, DIR_HELPERS };
static int lifeline[2]; /* the processes exit with the test */

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_HELPERS, ".");
        scratch_mkdir("swtpm");
        scratch_mkdir("domain-7-a&b");
        cr_assert(pipe(lifeline) == 0 && chdir(scratch) == 0);
}

TestSuite(helper_search, .init = set_up, .fini = scratch_tear_down, .timeout = 120);

static void write_status(const char *uuid, const char *devices) {
        char xml[1024];

        (void) snprintf(xml, sizeof(xml),
                "<domstatus state='running' pid='%d'><libDir path='%s/domain-7-a&amp;b'/>"
                "<domain id='7'><uuid>%s</uuid><devices>%s</devices></domain></domstatus>",
                QEMU_PID, scratch, uuid, devices);
        scratch_write_text("a&b.xml", xml);
}

typedef enum Family {
        ALONE = 0,
        WITH_CHILD, /* which has a session of its own */
        WITH_ORPHAN,
        IN_OUR_SESSION,
} Family;

typedef struct Daemon {
        pid_t pid;
        int pidfd, relative; /* pidfds */
} Daemon;

[[noreturn]] static void report_and_stay(int fd) {
        pid_t pid = getpid();

        (void) close(lifeline[1]);
        _exit(write(fd, &pid, sizeof(pid)) < 0 || read(lifeline[0], &pid, 1) < 0);
}

[[noreturn]] static void run_daemon(const char *pid_file, Family family, int own, int relative) {
        struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1 };
        int fd = open(scratch_path(pid_file), O_WRONLY | O_CREAT | O_TRUNC, 0644);

        if (fd < 0 || dprintf(fd, "%d", (int) getpid()) < 0 || fcntl(fd, F_SETLK, &lock) < 0)
                _exit(1);
        if (family == WITH_CHILD && fork() == 0) {
                (void) setsid();
                report_and_stay(relative);
        }
        if (family == WITH_ORPHAN && fork() == 0) {
                if (fork() == 0)
                        report_and_stay(relative);
                _exit(0);
        }
        if (family == WITH_ORPHAN)
                (void) wait(NULL);
        report_and_stay(own);
}

static pid_t read_pid(int fd) {
        pid_t pid = 0;

        cr_assert_eq(read(fd, &pid, sizeof(pid)), (ssize_t) sizeof(pid));
        return pid;
}

static Daemon start_daemon(const char *pid_file, Family family) {
        int own[2], relative[2];

        cr_assert(pipe(own) == 0 && pipe(relative) == 0);
        pid_t leader = fork();
        if (leader == 0) {
                if (family != IN_OUR_SESSION)
                        (void) setsid();
                if (fork() == 0)
                        run_daemon(pid_file, family, own[1], relative[1]);
                _exit(0);
        }
        cr_assert_eq(waitpid(leader, NULL, 0), leader);
        pid_t pid = read_pid(own[0]);
        return (Daemon){ pid, pidfd_open(pid, 0),
                family == WITH_CHILD || family == WITH_ORPHAN ? pidfd_open(read_pid(relative[0]), 0) : -1 };
}

static int find_any(void) {
        return helper_record_find(&domain, 0, &(pid_t){ 0 });
}

static void kill_and_wait(void) {
        helper_record_kill(&domain, QEMU_PID, now_boottime());
        cr_assert_eq(helper_record_wait(&domain, QEMU_PID, DIES_USEC), 1);
}

Test(helper_search, the_teardown_process_counts_if_the_guest_has_a_device_of_the_host) {
        cr_assert_eq(prctl(PR_SET_NAME, "cleanup/4242"), 0);
        Daemon teardown = start_daemon("unrelated.pid", ALONE);
        cr_assert_eq(prctl(PR_SET_NAME, "test"), 0);

        write_status(UUID, "</devices><features><async-teardown enabled='yes'/></features><devices>");
        cr_expect(helper_search(&domain, false) == 0 && find_any() == 0);
        write_status(UUID,
                "</devices><features><async-teardown enabled='yes'/></features><devices><hostdev type='pci'/>");
        cr_expect(helper_search(&domain, false) == 0 && find_any() == 1);
        kill_and_wait();
        cr_expect(process_exits_within(teardown.pidfd, 0));
}

Test(helper_search, every_kind_of_helper_is_found_and_ended) {
        static const struct {
                const char *pid_file, *devices;
                bool is_in_lib_dir;
        } table[] = {
                { "7-a&amp;b-fs0-fs.pid", VIRTIOFS },
                { "domain-7-a&b/fs0-fs.pid", VIRTIOFS, true },
                { "swtpm/7-a&amp;b-swtpm.pid", "<tpm><backend type='emulator'/></tpm>" },
                { "domain-7-a&b/pr-helper0.pid",
                        "<disk><source><reservations managed='yes'/></source></disk>", true },
                { "domain-7-a&b/nbdkit-libvirt-1-storage.pid",
                        "<disk><source><privateData><nbdkit><pidfile>/proc/self/cwd/domain-7-a&amp;b/"
                        "nbdkit-libvirt-1-storage.pid</pidfile></nbdkit></privateData></source></disk>",
                        true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Daemon helper = start_daemon(table[i].pid_file, ALONE);
                pid_t found = 0;

                write_status(UUID, table[i].devices);
                cr_expect_eq(helper_search(&domain, false), table[i].is_in_lib_dir ? -EWOULDBLOCK : 0,
                        "row %zu", i);
                cr_expect_eq(find_any(), !table[i].is_in_lib_dir, "row %zu", i);
                cr_expect_eq(helper_search(&domain, true), 0, "row %zu", i);
                cr_expect(helper_record_find(&domain, 0, &found) == 1 && found == helper.pid, "row %zu", i);
                cr_expect_eq(helper_record_wait(&domain, QEMU_PID, 0), 0, "row %zu", i);
                kill_and_wait();
                cr_expect(process_exits_within(helper.pidfd, 0), "row %zu", i);
        }
        helper_record_prune(&domain);
        cr_expect_lt(access(scratch_path(UUID), F_OK), 0, "nothing is left of the record");
}

Test(helper_search, what_a_helper_has_forked_counts_after_it_and_its_pid_file_have_gone) {
        write_status(UUID, VIRTIOFS);
        for (Family family = WITH_CHILD; family <= WITH_ORPHAN; family++) {
                Daemon helper = start_daemon("7-a&amp;b-fs0-fs.pid", family);

                cr_assert_eq(helper_search(&domain, true), 0);
                cr_assert_eq(pidfd_send_signal(helper.pidfd, SIGKILL, NULL, 0), 0);
                cr_assert(process_exits_within(helper.pidfd, DIES_USEC));
                cr_assert_eq(unlink(scratch_path("7-a&amp;b-fs0-fs.pid")), 0);
                cr_assert_eq(helper_search(&domain, true), 0);
                cr_expect_eq(find_any(), 1, "family %d", family);
                kill_and_wait();
                cr_expect(process_exits_within(helper.relative, 0), "family %d", family);
        }
}

Test(helper_search, the_session_of_another_process_is_not_taken) {
        pid_t found = 0;

        (void) setsid();
        Daemon helper = start_daemon("7-a&amp;b-fs0-fs.pid", IN_OUR_SESSION);
        write_status(UUID, VIRTIOFS);
        cr_assert_eq(helper_search(&domain, true), 0);
        cr_expect(helper_record_find(&domain, 0, &found) == 1 && found == helper.pid);
        cr_assert_eq(pidfd_send_signal(helper.pidfd, SIGKILL, NULL, 0), 0);
        cr_assert(process_exits_within(helper.pidfd, DIES_USEC));
        cr_expect_eq(find_any(), 0);
}

Test(helper_search, processes_of_other_domains_and_instances_are_not_recorded) {
        char text[16];

        Daemon later = start_daemon("8-a&amp;b-fs0-fs.pid", ALONE);
        (void) start_daemon("7-a&amp;b-x-fs.pid", ALONE); /* the QEMU of a domain with such a name */
        (void) snprintf(text, sizeof(text), "%d", (int) later.pid);
        scratch_write_text("7-a&amp;b-fs0-fs.pid", text);
        cr_assert_eq(symlink("../8-a&amp;b-fs0-fs.pid", scratch_path("domain-7-a&b/fs0-fs.pid")), 0);
        write_status(UUID, VIRTIOFS);
        cr_expect_eq(helper_search(&domain, true), 0);
        cr_expect_eq(find_any(), 0, "neither an unlocked PID file nor a link is followed");

        (void) start_daemon("7-a&amp;b-fs0-fs.pid", ALONE);
        write_status(OTHER, VIRTIOFS);
        cr_expect_eq(helper_search(&domain, true), 0);
        cr_expect_eq(find_any(), 0, "the name belongs to another domain by now");
}

Test(helper_search, only_the_helpers_of_the_killed_instance_get_a_signal) {
        Daemon helper = start_daemon("7-a&amp;b-fs0-fs.pid", ALONE);

        cr_assert_eq(helper_record_add(&domain, &(Helper){ helper.pid, 1, QEMU_PID }), 0);
        cr_expect_eq(find_any(), 0, "its PID was reused");
        kill_and_wait();
        write_status(UUID, VIRTIOFS);
        cr_assert_eq(helper_search(&domain, true), 0);
        helper_record_kill(&domain, QEMU_PID + 1, now_boottime());
        helper_record_kill(&domain, QEMU_PID, 1); /* an earlier QEMU had that PID */
        cr_expect_eq(helper_record_wait(&domain, QEMU_PID + 1, 0), 1);
        cr_expect_not(process_exits_within(helper.pidfd, SURVIVES_USEC));
}

Test(helper_search, a_record_that_cannot_be_written_is_an_error) {
        (void) start_daemon("7-a&amp;b-fs0-fs.pid", ALONE);
        scratch_write_text(UUID, "");
        write_status(UUID, "");
        cr_expect_eq(helper_search(&domain, false), 0, "an ordinary domain needs none");
        write_status(UUID, VIRTIOFS);
        cr_expect_eq(helper_search(&domain, false), -ENOTDIR);
}
