/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/pidfd.h"
#include "libvirt/event-loop.h"
#include "qemu-process.h"
#include "qemu/helper-record.h"
#include "worker/job.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "scratch.h"

static const char uuid[] = "11111111-aaaa-4111-8111-111111111111",
                  other[] = "11111111-aaaa-4111-8111-222222222222";

/* A test sees only the processes that are linked here. Any QEMU of the machine would count while it exits. */
static char proc[PATH_MAX];

static void show_process(pid_t pid) {
        char path[32];

        (void) snprintf(path, sizeof(path), "/proc/%d", (int) pid);
        cr_assert_eq(symlink(path, scratch_path(path + 1)), 0);
}

static void setup(void) {
        scratch_set_up();
        (void) snprintf(proc, sizeof(proc), "%s", scratch_path("proc"));
        cr_assert_eq(mkdir(proc, 0700), 0);
        show_process(1);
        scratch_relocate(DIR_HELPERS, ".");
        cr_assert_eq(loop_init(), 0);
}

TestSuite(qemu_process, .init = setup, .fini = scratch_tear_down, .timeout = 120);

static QemuDomain domain(void) {
        return (QemuDomain){
                .proc = proc, .pids = scratch, .name = "vm", .uuid = uuid, .helpers = DIR_HELPERS
        };
}

static void put(const char *path, const void *bytes, size_t n) {
        char directory[64];

        for (const char *slash = path; (slash = strchr(slash, '/')); slash++) {
                (void) snprintf(directory, sizeof(directory), "%.*s", (int) (slash - path), path);
                (void) mkdir(scratch_path(directory), 0700);
        }
        scratch_write(path, bytes, n, 0600);
}

static void put_text(const char *path, const char *text) {
        put(path, text, strlen(text));
}

static void put_pid(const char *path, pid_t pid) {
        char text[16];

        (void) snprintf(text, sizeof(text), "%d", (int) pid);
        put_text(path, text);
}

/* A child with "-uuid" and this UUID among its arguments. It lives until `*ret_end` is closed. */
static pid_t start(const char *its_uuid, int *ret_end) {
        int fds[2], ready[2];
        pid_t pid;
        char c;

        cr_assert_eq(pipe2(fds, O_CLOEXEC), 0);
        cr_assert_eq(pipe2(ready, O_CLOEXEC), 0);
        pid = fork();
        if (pid == 0) {
                (void) dup2(fds[0], STDIN_FILENO);
                (void) dup2(ready[1], STDOUT_FILENO);
                (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
                (void) execl("/bin/sh", "qemu-test", "-c", "echo; read x", "sh", "-uuid", its_uuid, NULL);
                _exit(127);
        }
        cr_assert_geq(pid, 0);
        show_process(pid);
        (void) close(ready[1]);
        cr_assert_eq(read(ready[0], &c, 1), 1); /* during exec, its command line is still empty */
        (void) close(ready[0]);
        (void) close(fds[0]);
        *ret_end = fds[1];
        return pid;
}

static void finish(pid_t pid, int end) {
        int status;

        (void) close(end);
        (void) kill(pid, SIGKILL);
        cr_assert_eq(waitpid(pid, &status, 0), pid);
}

Test(qemu_process, opens_the_process_that_carries_the_uuid_and_sees_it_exit) {
        QemuDomain d = domain();
        int end, pidfd;
        pid_t pid, named = 0;

        pid = start(uuid, &end);
        put_pid("vm.pid", pid);
        pidfd = qemu_pidfd_open(&d, &named);
        cr_assert_geq(pidfd, 0, "%s", strerror(-pidfd));
        cr_expect_eq(named, pid);
        cr_expect_eq(loop_wait(pidfd, NULL, 0), 0, "it lives");
        cr_expect_eq(loop_wait(pidfd, NULL, now_monotonic() + 20 * USEC_PER_MSEC), 0, "it lives");
        cr_assert_eq(kill(pid, SIGSTOP), 0);
        cr_expect_eq(
                loop_wait(pidfd, NULL, now_monotonic() + 20 * USEC_PER_MSEC), 0, "it is stopped, not dead");
        cr_assert_eq(kill(pid, SIGKILL), 0);
        cr_expect_eq(loop_wait(pidfd, NULL, now_monotonic() + 60 * USEC_PER_SEC), 1);
        finish(pid, end);
}

Test(qemu_process, trusts_the_lock_on_the_pid_file) {
        QemuDomain d = domain();
        int ready[2], pidfd;
        pid_t pid, named;
        char c;

        put_text("vm.pid", "");
        cr_assert_eq(pipe(ready), 0);
        pid = fork();
        if (pid == 0) {
                struct flock l = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
                int fd = open(scratch_path("vm.pid"), O_WRONLY);

                if (fd < 0 || dprintf(fd, "%d", (int) getpid()) < 0 || fcntl(fd, F_SETLK, &l) < 0)
                        _exit(1);
                (void) !write(ready[1], "x", 1);
                (void) pause();
                _exit(0);
        }
        show_process(pid);
        show_process(getpid());
        cr_assert_eq(read(ready[0], &c, 1), 1);
        pidfd = qemu_pidfd_open(&d, &named);
        cr_expect_geq(pidfd, 0, "%s", strerror(-pidfd));
        cr_expect_eq(named, pid);
        /* the text names another process than the holder of the lock */
        put_pid("vm.pid", getpid());
        cr_expect_eq(qemu_pidfd_open(&d, &named), -EBADMSG);
        finish(pid, -1);
}

/* As libvirt 9.0 names them. */
Test(qemu_process, finds_the_pid_file_of_any_name) {
        static const struct {
                const char *domain, *file;
        } table[] = {
                { "web1", "web1.pid" },
                { "a b", "a b.pid" },
                { "R&D", "R&amp;D.pid" },
                { "<a> \"b\" 'c'", "&lt;a&gt; &quot;b&quot; &apos;c&apos;.pid" },
                { "&amp;", "&amp;amp;.pid" },
                { "m\xc3\xa4rz.pid", "m\xc3\xa4rz.pid.pid" },
        };
        char file[256];

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_assert_eq(qemu_pid_file_name(table[i].domain, file, sizeof(file)), 0);
                cr_expect_str_eq(file, table[i].file);
                cr_expect(qemu_domain_name(file));
                cr_expect_str_eq(file, table[i].domain);
        }
        memset(file, '&', 60);
        file[60] = '\0';
        char small[256];
        cr_expect_eq(qemu_pid_file_name(file, small, sizeof(small)), -ENAMETOOLONG);
        (void) snprintf(file, sizeof(file), "web1.xml");
        cr_expect_not(qemu_domain_name(file));
        (void) snprintf(file, sizeof(file), ".pid");
        cr_expect_not(qemu_domain_name(file));
}

Test(qemu_process, does_not_open_an_unconfirmed_process) {
        QemuDomain d = domain();
        int end;
        pid_t pid, named = 4242;

        cr_expect_eq(qemu_pidfd_open(&d, &named), -ENOENT);
        pid = start(other, &end);
        put_pid("vm.pid", pid);
        cr_expect_eq(qemu_pidfd_open(&d, &named), -EBADMSG, "another domain's process");
        finish(pid, end);
        cr_expect_eq(qemu_pidfd_open(&d, &named), -ESRCH, "a process that is gone");
        put_text("vm.pid", "12 34");
        cr_expect_eq(qemu_pidfd_open(&d, &named), -EBADMSG);
        cr_expect_eq(named, 4242, "*ret was touched");
}

Test(qemu_process, does_not_follow_links) {
        QemuDomain d = domain();
        int end;
        pid_t pid, named;

        pid = start(uuid, &end);
        put_pid("real", pid);
        cr_assert_eq(symlink("real", scratch_path("vm.pid")), 0);
        cr_expect_eq(qemu_pidfd_open(&d, &named), -ELOOP);
        finish(pid, end);
}

Test(qemu_process, finds_a_process_until_it_is_gone) {
        QemuDomain d = domain();
        int end;
        pid_t pid, killer, found = 0;

        cr_expect_eq(qemu_find(&d, &found), QEMU_NONE);
        cr_expect_eq(qemu_wait_for_exit(&d, NULL, 0, &found), QEMU_NONE);
        pid = start(uuid, &end);
        cr_expect_eq(qemu_find(&d, &found), QEMU_RUNNING);
        cr_expect_eq(found, pid);
        found = 0;
        cr_expect_eq(qemu_wait_for_exit(&d, NULL, 0, &found), QEMU_RUNNING);
        cr_expect_eq(
                qemu_wait_for_exit(&d, NULL, now_monotonic() + 20 * USEC_PER_MSEC, &found), QEMU_RUNNING);
        cr_expect_eq(found, pid);
        killer = fork();
        if (killer == 0) {
                (void) poll(NULL, 0, 1000); /* it must still live during the first search */
                _exit(kill(pid, SIGKILL) < 0);
        }
        cr_expect_eq(qemu_wait_for_exit(&d, NULL, now_monotonic() + 60 * USEC_PER_SEC, &found), QEMU_NONE);
        finish(killer, -1);
        finish(pid, end); /* until here it was a zombie, which counts as dead */
}

Test(qemu_process, after_a_kill_every_process_but_those_of_a_later_instance_counts) {
        QemuDomain d = domain();
        QemuKilled killed = {};
        pid_t found = 0;
        int end;

        pid_t pid = start(uuid, &end);
        cr_assert_eq(qemu_instance(&d, pid, &killed.instance), 0);
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_RUNNING, "the child of a wrapper");
        cr_expect_eq(found, pid);
        put_pid("other.pid", pid);
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_RUNNING,
                "an unlocked PID file hides nothing");
        put_pid("vm.pid", pid);
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_RUNNING, "the killed one itself");
        killed.instance.started_usec--;
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_NONE, "a later instance");
        finish(pid, end);
}

static void record_helper(const QemuDomain *d, pid_t pid, pid_t qemu_pid) {
        DomainInstance helper;

        cr_assert_eq(qemu_instance(d, pid, &helper), 0);
        cr_assert_eq(helper_record_add(d, &(Helper){ pid, helper.started_usec, qemu_pid }), 0);
}

Test(qemu_process, a_helper_counts_for_its_own_domain_until_it_has_exited) {
        QemuDomain d = domain(), neighbour = domain();
        pid_t found = 0;
        int end;

        neighbour.uuid = other;
        pid_t pid = start("", &end);
        record_helper(&d, pid, INT32_MAX);
        cr_expect_eq(qemu_find(&d, &found), QEMU_EXITING);
        cr_expect_eq(found, pid);
        cr_expect_eq(qemu_wait_for_exit(&d, &(QemuKilled){ .had_vcpu = true },
                             now_monotonic() + 20 * USEC_PER_MSEC, &found),
                QEMU_EXITING);
        cr_expect_eq(qemu_find(&neighbour, &found), QEMU_NONE);
        cr_assert_eq(kill(pid, SIGKILL), 0);
        cr_expect_eq(qemu_wait_for_exit(&d, NULL, now_monotonic() + 60 * USEC_PER_SEC, &found), QEMU_NONE);
        finish(pid, end);
}

Test(qemu_process, after_a_kill_the_helpers_of_a_later_instance_do_not_count) {
        QemuDomain d = domain();
        const QemuKilled killed = { { INT32_MAX, 1 } };
        pid_t found = 0;
        int ends[2];

        pid_t helper = start("", &ends[0]), later = start(uuid, &ends[1]);
        put_pid("vm.pid", later);
        record_helper(&d, helper, later);
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_NONE);
        record_helper(&d, helper, killed.instance.pid);
        cr_expect_eq(qemu_wait_for_exit(&d, &killed, 0, &found), QEMU_EXITING, "those of the killed one do");
        finish(helper, ends[0]);
        finish(later, ends[1]);
}

Test(qemu_process, cannot_tell_when_the_record_of_helpers_is_unreadable) {
        QemuDomain d = domain();
        pid_t pid;

        put_text(uuid, "");
        cr_expect_eq(qemu_find(&d, &pid), QEMU_UNKNOWN);
        cr_expect_eq(errno, ENOTDIR);
}

/* When QEMU is killed, its first thread may be a zombie while another one waits for its disk. */
Test(qemu_process, finds_a_process_whose_main_thread_has_exited) {
        QemuDomain d = domain();
        pid_t pid, found = 0;
        int in[2], out[2], pidfd;
        char c;

        cr_assert_eq(pipe2(in, O_CLOEXEC), 0);
        cr_assert_eq(pipe2(out, O_CLOEXEC), 0);
        pid = fork();
        if (pid == 0) {
                (void) dup2(in[0], STDIN_FILENO);
                (void) dup2(out[1], STDOUT_FILENO);
                (void) execl(HEADLESS_PROGRAM, "qemu-test", "-uuid", uuid, NULL);
                _exit(127);
        }
        show_process(pid);
        (void) close(out[1]);
        cr_assert_eq(read(out[0], &c, 1), 1);
        put_pid("vm.pid", pid);
        cr_expect_eq(qemu_find(&d, &found), QEMU_RUNNING);
        cr_expect_eq(found, pid);
        pidfd = pidfd_open(pid, 0);
        cr_assert_geq(pidfd, 0);
        cr_expect_eq(
                loop_wait(pidfd, NULL, now_monotonic() + 20 * USEC_PER_MSEC), 0, "a thread of it lives");
        (void) close(in[1]);
        cr_expect_eq(loop_wait(pidfd, NULL, now_monotonic() + 60 * USEC_PER_SEC), 1);
        cr_expect_eq(qemu_find(&d, &found), QEMU_NONE);
        finish(pid, -1);
}

/* Processes in such states cannot be made here, so /proc is a directory of files. */
static QemuFound find_in_files(const char *stat, pid_t *ret_pid) {
        QemuDomain d = domain();

        d.proc = scratch;
        put_text("1/cmdline", "init");
        put_text("77/cmdline", "");
        put_text("77/stat", stat);
        put_text("77/task/77/cmdline", "");
        return qemu_find(&d, ret_pid);
}

Test(qemu_process, reports_an_exiting_qemu_of_an_unknown_domain) {
        static const struct {
                const char *stat;
                QemuFound found;
        } table[] = {
                { "77 (qemu-system-x86) D 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0", QEMU_EXITING },
                { "77 (qemu-system-x86) Z 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 2 0 9 0 0", QEMU_EXITING },
                { "77 (qemu-system-x86) Z 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0", QEMU_NONE },
                { "77 (bash) D 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0", QEMU_NONE },
                { "77 (qemu-kthread) S 2 0 0 0 -1 2129984 0 0 0 0 0 0 0 0 20 0 1 0 9 0 0", QEMU_NONE },
                { "what is this", QEMU_UNKNOWN },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                pid_t pid = 0;

                cr_expect_eq(find_in_files(table[i].stat, &pid), table[i].found, "row %zu", i);
                cr_expect_eq(pid, table[i].found == QEMU_EXITING ? 77 : 0, "row %zu", i);
        }
}

Test(qemu_process, ignores_an_exiting_qemu_of_another_domain) {
        static const char ending[] =
                "77 (qemu-system-x86) D 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0";
        pid_t pid;

        put_text("vm.pid", "77");
        cr_expect_eq(find_in_files(ending, &pid), QEMU_EXITING, "it is our own");
        put_text("vm2.pid", "78");
        cr_expect_eq(find_in_files(ending, &pid), QEMU_EXITING);
        put_text("vm2.pid", "77");
        cr_expect_eq(find_in_files(ending, &pid), QEMU_NONE);
}

Test(qemu_process, prefers_the_process_with_the_uuid) {
        static const char ending[] =
                "77 (qemu-system-x86) D 1 6 6 0 -1 4194564 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0";
        char arguments[sizeof("qemu\0-uuid\0") + sizeof(uuid)] = "qemu\0-uuid\0";
        pid_t pid;

        memcpy(arguments + sizeof("qemu\0-uuid"), uuid, sizeof(uuid));
        put("9/cmdline", arguments, sizeof(arguments));
        cr_expect_eq(find_in_files(ending, &pid), QEMU_RUNNING);
        cr_expect_eq(pid, 9);
}

Test(qemu_process, cannot_tell_when_processes_are_hidden) {
        QemuDomain d = domain();
        pid_t pid;

        d.proc = scratch;
        errno = 0;
        cr_expect_eq(qemu_find(&d, &pid), QEMU_UNKNOWN, "no process 1");
        cr_expect_eq(errno, EACCES);
        d.proc = "/nonexistent";
        errno = 0;
        cr_expect_eq(qemu_find(&d, &pid), QEMU_UNKNOWN);
        cr_expect_eq(errno, ENOENT);
}
