/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "channel.h"
#include "fake-executor.h"
#include "vectors.h"

enum { TIMEOUT_MS = 60000 };

typedef struct Fixture {
        char dir[64], path[100];
        int qemu; /* listens at path */
        FakeExecutor executor;
        pid_t listener;
} Fixture;

static void serve(const char *exec_path, const char *path) {
        ListenerOptions o = {
                .transport = transport_find("serial"), .exec_path = exec_path, .limits = LIMITS_DEFAULT
        };
        sd_event *event = NULL;
        Listener *l = NULL;
        Dial *d = NULL;

        (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (sd_event_new(&event) < 0 || listener_new(event, &o, &l) < 0 || dial_new(l, path, &d) < 0)
                _exit(99);
        _exit(sd_event_loop(event) < 0);
}

static int listen_at(const char *path) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

        memcpy(sa.sun_path, path, strlen(path));
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0, "%s", strerror(errno));
        cr_assert_eq(listen(fd, 1), 0);
        return fd;
}

static void setup(Fixture *f) {
        char exec_path[100];

        *f = (Fixture){ .dir = "/tmp/fenced-dial-XXXXXX" };
        cr_assert_not_null(mkdtemp(f->dir));
        (void) snprintf(exec_path, sizeof(exec_path), "%s/exec.sock", f->dir);
        (void) snprintf(f->path, sizeof(f->path), "%s/vm.sock", f->dir);
        fake_executor_start(&f->executor, exec_path);
        f->qemu = listen_at(f->path);
        f->listener = fork();
        cr_assert(f->listener >= 0);
        if (f->listener == 0)
                serve(exec_path, f->path);
}

static void end_listener(Fixture *f) {
        cr_assert_eq(kill(f->listener, SIGKILL), 0);
        cr_assert_eq(waitpid(f->listener, NULL, 0), f->listener);
        f->listener = 0;
}

static void teardown(Fixture *f) {
        if (f->listener > 0)
                end_listener(f);
        fake_executor_stop(&f->executor);
        (void) safe_close(f->qemu);
        (void) unlink(f->path);
        (void) rmdir(f->dir);
}

static int accept_channel(int listener) {
        struct pollfd p = { listener, POLLIN, 0 };
        int fd;

        cr_assert_eq(poll(&p, 1, TIMEOUT_MS), 1, "the listener did not connect");
        fd = accept(listener, NULL, NULL);
        cr_assert(fd >= 0);
        return fd;
}

Test(dial, reconnects_until_the_socket_is_removed) {
        Fixture f;
        int fd, status;

        setup(&f);
        for (int i = 0; i < 3; i++) {
                fd = accept_channel(f.qemu); /* the same QEMU, after another client has left */
                fence_by_channel(fd);
                close(fd);
        }
        fd = accept_channel(f.qemu);
        close(f.qemu);
        f.qemu = -1;
        cr_assert_eq(unlink(f.path), 0);
        fence_by_channel(fd);
        close(fd);
        cr_assert_eq(waitpid(f.listener, &status, 0), f.listener);
        f.listener = 0;
        cr_expect(WIFEXITED(status) && WEXITSTATUS(status) == 0, "%d", status);
        teardown(&f);
}

Test(dial, reconnects_after_a_refusal) {
        uint8_t frame[WIRE_SERIAL_SIZE];
        Fixture f;
        int fd;

        setup(&f);
        fd = accept_channel(f.qemu);
        fake_frame("refuse", 1, frame);
        guest_send(fd, frame, sizeof(frame));
        guest_expect_end(fd);
        close(fd);
        fd = accept_channel(f.qemu);
        fence_by_channel(fd);
        teardown(&f);
}

Test(dial, rarely_wakes_up_while_qemu_is_not_listening) {
        struct rusage before, after;
        Fixture f;

        setup(&f);
        close(accept_channel(f.qemu));
        close(f.qemu); /* as a QEMU that was killed leaves its socket */
        f.qemu = -1;
        cr_assert_eq(getrusage(RUSAGE_CHILDREN, &before), 0);
        (void) usleep(3000 * 1000);
        end_listener(&f);
        cr_assert_eq(getrusage(RUSAGE_CHILDREN, &after), 0);
        /* Each wait is a voluntary switch: a few at the start, and one for each attempt. */
        cr_expect_lt(after.ru_nvcsw - before.ru_nvcsw, 100);
        teardown(&f);
}

Test(dial, pauses_longer_and_longer_until_a_connection_lasts) {
        static const struct {
                uint64_t before, lasted, pause;
        } rows[] = { { 0, 0, 100000 }, { 100000, 0, 200000 }, { 200000, 5, 400000 }, { 1600000, 0, 2000000 },
                { 2000000, 0, 2000000 }, { 2000000, 2000000, 2000000 }, { 2000000, 2000001, 100000 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(dial_pause(rows[i].before, rows[i].lasted), rows[i].pause, "row %zu", i);
}

Test(dial, takes_absolute_paths_of_a_file_that_fit_into_an_address) {
        char path[120] = "/";

        cr_expect(dial_path_is_valid("/a"));
        cr_expect(dial_path_is_valid("/run/a b"));
        cr_expect_not(dial_path_is_valid(""));
        cr_expect_not(dial_path_is_valid("a"));
        cr_expect_not(dial_path_is_valid("a/b"));
        cr_expect_not(dial_path_is_valid("/"));
        cr_expect_not(dial_path_is_valid("/run/"));
        memset(path + 1, 'x', 106);
        cr_expect(dial_path_is_valid(path));
        path[107] = 'x';
        cr_expect_not(dial_path_is_valid(path));
}
