/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tests the real program against a compromised executor. */

#include "qemu/change.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#define UUID "00000000-0000-4000-8000-000000000001"

TestSuite(program, .timeout = 60);

static pid_t start(int *ret_fd) {
        int fds[2];
        pid_t pid;

        cr_assert_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds), 0);
        pid = fork();
        if (pid == 0) {
                (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
                (void) dup2(fds[1], STDIN_FILENO);
                (void) execl(FENCED_CHANGE, "fenced-change", NULL);
                _exit(99);
        }
        cr_assert_gt(pid, 0);
        fds[1] = safe_close(fds[1]);
        *ret_fd = fds[0];
        return pid;
}

static int end(pid_t pid, int fd) {
        int status = -1;

        (void) safe_close(fd);
        cr_assert_eq(waitpid(pid, &status, 0), pid);
        return status;
}

static ChangeRequest request(ChangeKind kind, const char *uuid, const char *uri) {
        ChangeRequest q = { .kind = kind, .budget_msec = KILL_BUDGET_USEC / USEC_PER_MSEC };

        (void) snprintf(q.uuid, sizeof(q.uuid), "%s", uuid);
        (void) snprintf(q.uri, sizeof(q.uri), "%s", uri);
        return q;
}

/* The error of the answer, or -1 without an answer. */
static int ask(int fd, ChangeRequest q) {
        ChangeReply a;

        if (ipc_send(fd, IPC_CHANGE_REQUEST, &q, sizeof(q), 0) < 0 ||
                ipc_recv(fd, IPC_CHANGE_REPLY, &a, sizeof(a), 0) < 0)
                return -1;
        return a.error;
}

Test(program, only_daemons_of_this_host_are_connected_to) {
        static const char *const uris[] = { "", "test:///default", "qemu:///session",
                "qemu+ssh://host/system", "qemu+ext:///system?command=/tmp/x",
                "qemu:///system?socket=/tmp/x" };
        int fd;
        pid_t pid = start(&fd);

        for (size_t i = 0; i < ELEMENTSOF(uris); i++)
                cr_expect_eq(
                        ask(fd, request(CHANGE_CONNECT, "", uris[i])), VIR_ERR_INVALID_ARG, "%s", uris[i]);
        cr_expect_eq(
                ask(fd, request(CHANGE_FREE_SLOT, "", "qemu:///system?socket=/tmp/x")), VIR_ERR_INVALID_ARG);
        cr_expect_eq(ask(fd, request(CHANGE_KILL, UUID, "")), VIR_ERR_INVALID_ARG, "there is no connection");
        cr_expect_eq(end(pid, fd), 0);
}

/* The executor's exec.sock is in a root-owned directory. If it could impersonate libvirtd there, it could choose what
 * we start. */
Test(program, libvirt_cannot_be_impersonated) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        _cleanup_close_ int listening = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        char uri[200];
        int fd;
        pid_t pid = start(&fd);

        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "/run/test-change-%d.sock", (int) getpid());
        (void) snprintf(uri, sizeof(uri), "qemu:///system?socket=%s", sa.sun_path);
        cr_assert_eq(bind(listening, (const void *) &sa, sizeof(sa)), 0,
                "this test is about root's files: run it as root");
        cr_assert_eq(listen(listening, 8), 0);
        ChangeRequest q = request(CHANGE_CONNECT, "", uri);
        struct pollfd p[2] = { { .fd = fd, .events = POLLIN }, { .fd = listening, .events = POLLIN } };
        cr_assert_eq(send(fd, &q, sizeof(q), MSG_NOSIGNAL), sizeof(q));
        cr_expect_gt(poll(p, ELEMENTSOF(p), -1), 0);
        cr_expect_eq(p[1].revents, 0, "root connected to the fake daemon");
        (void) unlink(sa.sun_path);
        (void) close(listening);
        listening = -1;
        cr_expect_eq(end(pid, fd), 0);
}

static int listen_at(const char *path) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", path);
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0, "%s", path);
        cr_assert_eq(listen(fd, 1), 0);
        return fd;
}

Test(program, only_read_only_sockets_are_passed_on) {
        static const struct {
                const char *path;
                int error;
        } table[] = {
                { "/run/libvirt/libvirt-sock-ro", 0 },
                { "/run/libvirt/virtqemud-sock-ro", 0 },
                { "/run/libvirt/virtxend-sock-ro", ENOENT },
                { "/run/libvirt/libvirt-sock", EINVAL },
                { "/run/libvirt/libvirt-admin-sock", EINVAL },
                { "/run/libvirt/../other-sock-ro", EINVAL },
        };
        int fd;

        /* A private /run, so that all sockets are the test's own. */
        cr_assert_eq(unshare(CLONE_NEWNS), 0);
        cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
        cr_assert_eq(mount("tmpfs", "/run", "tmpfs", 0, NULL), 0);
        cr_assert_eq(mkdir("/run/libvirt", 0755), 0);
        pid_t pid = start(&fd);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_close_ int listening = table[i].error == ENOENT ? -1 : listen_at(table[i].path),
                                    passed = -1;
                ChangeRequest q = request(CHANGE_OPEN_READ_ONLY, "", table[i].path);
                ChangeReply a;
                char c;

                cr_assert_eq(ipc_send(fd, IPC_CHANGE_REQUEST, &q, sizeof(q), 0), 0);
                cr_assert_eq(ipc_recv_with_fd(fd, IPC_CHANGE_REPLY, &a, sizeof(a), 0, &passed), 0);
                _cleanup_close_ int accepted = accept4(listening, NULL, NULL, SOCK_CLOEXEC);
                cr_expect_eq(a.error, table[i].error, "%s", table[i].path);
                cr_expect_eq(passed >= 0, table[i].error == 0, "%s", table[i].path);
                cr_expect_eq(accepted >= 0, table[i].error == 0, "%s", table[i].path);
                if (accepted >= 0)
                        cr_expect(write(passed, "x", 1) == 1 && read(accepted, &c, 1) == 1);
        }
        cr_expect_eq(end(pid, fd), 0);
}

Test(program, a_malformed_request_ends_it) {
        ChangeRequest table[] = {
                request(0, UUID, ""),
                request(_CHANGE_KIND_MAX, UUID, ""),
                request(CHANGE_KILL, "", ""),
                request(CHANGE_KILL, "vm1", ""),
                request(CHANGE_KILL, UUID, "qemu:///system"),
                request(CHANGE_CONNECT, UUID, "qemu:///system"),
                request(CHANGE_KILL, UUID, ""),
                request(CHANGE_CONNECT, "", "qemu:///system"),
        };
        int fd;

        memset(table[6].uuid, 'a', sizeof(table[6].uuid));
        memset(table[7].uri, 'a', sizeof(table[7].uri));
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                pid_t pid = start(&fd);

                cr_expect_eq(ask(fd, table[i]), -1, "%zu", i);
                cr_expect_eq(end(pid, fd), 0);
        }
        for (size_t size = 1; size < sizeof(ChangeRequest) + 2;
                size += size + 99 < sizeof(ChangeRequest) ? 99 : 1) {
                uint8_t bytes[sizeof(ChangeRequest) + 1] = { CHANGE_KILL };
                pid_t pid = start(&fd);
                ChangeReply a;

                if (size != sizeof(ChangeRequest)) {
                        cr_assert_eq(ipc_send(fd, IPC_CHANGE_REQUEST, bytes, size, 0), 0);
                        cr_expect_leq(recv(fd, &a, sizeof(a), 0), 0, "%zu bytes", size);
                }
                cr_expect_eq(end(pid, fd), 0);
        }
}
