/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The real program as systemd starts it, in a network of its own. */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "ipc/callback-protocol.h"

enum { TIMEOUT_MS = 60000, PORT = 1229, MANY = 100 };

#define OWN "10.99.0.1"

typedef struct Host {
        char dir[64];
        struct sockaddr_un address;
        int tcp; /* listens on every address */
        pid_t program;
} Host;

static void start(Host *h, const int fds[2], const char *option) {
        char *const argv[] = { (char *) "fenced-callback", (char *) option, NULL };
        char pid[16];

        h->program = fork();
        cr_assert(h->program >= 0);
        if (h->program > 0)
                return;
        (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (int i = 0; i < 2; i++)
                if (fcntl(fds[i], F_DUPFD, 100 + i) != 100 + i)
                        _exit(97);
        for (int i = 0; i < 2; i++)
                if (dup2(100 + i, 3 + i) < 0)
                        _exit(97);
        (void) close_range(5, ~0U, 0);
        (void) snprintf(pid, sizeof(pid), "%d", (int) getpid());
        (void) setenv("LISTEN_PID", pid, 1);
        (void) setenv("LISTEN_FDS", "2", 1);
        (void) execv(FENCED_CALLBACK, argv);
        _exit(96);
}

static void setup(Host *h, const char *option) {
        struct sockaddr_in6 any = { .sin6_family = AF_INET6, .sin6_port = htons(PORT) };
        struct sockaddr_nl nl = { .nl_family = AF_NETLINK };
        int fds[2];

        *h = (Host){ .dir = "/tmp/fenced-callback-XXXXXX", .address = { .sun_family = AF_UNIX } };
        cr_assert_eq(geteuid(), 0, "this test makes a namespace: run it as root");
        cr_assert_eq(unshare(CLONE_NEWNET), 0, "%s", strerror(errno));
        cr_assert_eq(system("ip link set lo up && ip addr add " OWN "/24 dev lo"), 0);
        cr_assert_not_null(mkdtemp(h->dir));
        cr_assert_eq(chmod(h->dir, 0755), 0);
        (void) snprintf(h->address.sun_path, sizeof(h->address.sun_path), "%s/sock", h->dir);
        fds[0] = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
        cr_assert_eq(bind(fds[0], (const void *) &h->address, sizeof(h->address)), 0);
        cr_assert_eq(chmod(h->address.sun_path, 0666), 0);
        cr_assert_eq(listen(fds[0], 1024), 0);
        fds[1] = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
        cr_assert_eq(bind(fds[1], (const void *) &nl, sizeof(nl)), 0);
        h->tcp = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        cr_assert_eq(bind(h->tcp, (const void *) &any, sizeof(any)), 0);
        cr_assert_eq(listen(h->tcp, 16), 0);
        start(h, fds, option);
        close(fds[0]);
        close(fds[1]);
}

static void teardown(Host *h) {
        int status;

        cr_expect_eq(waitpid(h->program, &status, WNOHANG), 0, "it has ended: %d", status);
        cr_assert_eq(kill(h->program, SIGKILL), 0);
        cr_assert_eq(waitpid(h->program, &status, 0), h->program);
        (void) unlink(h->address.sun_path);
        (void) rmdir(h->dir);
}

static int ask_bytes(const Host *h, const void *bytes, size_t size) {
        int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

        cr_assert_eq(connect(fd, (const void *) &h->address, sizeof(h->address)), 0, "%s", strerror(errno));
        if (size > 0)
                cr_assert_eq(ipc_send(fd, IPC_CALLBACK_REQUEST, bytes, size, 0), 0);
        return fd;
}

static int ask_link_local(const Host *h, const char *address, const char *interface) {
        CallbackRequest r = { .family = AF_INET6,
                .port = PORT,
                .ifindex = if_nametoindex(interface),
                .deadline_usec = UINT64_MAX };

        cr_assert_eq(inet_pton(AF_INET6, address, r.address), 1);
        return ask_bytes(h, &r, sizeof(r));
}

static int ask(const Host *h, const char *address, uint16_t port) {
        CallbackRequest r = { .family = AF_INET, .port = port, .deadline_usec = UINT64_MAX };

        cr_assert_eq(inet_pton(AF_INET, address, r.address), 1);
        return ask_bytes(h, &r, sizeof(r));
}

/* Closes fd. Returns the errno of the answer, or -1 without an answer. */
static int answer(int fd, int *ret_socket) {
        CallbackReply a = {};
        struct pollfd p = { fd, POLLIN, 0 };

        *ret_socket = -1;
        cr_assert_eq(poll(&p, 1, TIMEOUT_MS), 1, "no answer");
        int r = ipc_recv_with_fd(fd, IPC_CALLBACK_REPLY, &a, sizeof(a), 0, ret_socket);
        close(fd);
        if (r == -ECONNRESET)
                return -1;
        cr_assert_eq(r, 0);
        cr_expect_eq(a.error == 0, *ret_socket >= 0);
        return a.error;
}

static void expect_error(int fd, int error) {
        int s;

        cr_expect_eq(answer(fd, &s), error);
        cr_expect_eq(s, -1);
}

static void expect_call(Host *h, int fd) {
        struct pollfd p = { h->tcp, POLLIN, 0 };
        int called, s;
        char c = 0;

        cr_assert_eq(answer(fd, &s), 0);
        cr_assert_eq(poll(&p, 1, TIMEOUT_MS), 1, "not called");
        called = accept(h->tcp, NULL, NULL);
        cr_assert(called >= 0);
        cr_expect(fcntl(s, F_GETFL) & O_NONBLOCK);
        cr_assert_eq(send(s, "x", 1, MSG_NOSIGNAL), 1, "%s", strerror(errno));
        cr_assert_eq(recv(called, &c, 1, 0), 1);
        cr_expect_eq(c, 'x');
        close(called);
        close(s);
}

Test(program, answers_with_a_socket_that_connects) {
        Host h;

        setup(&h, "--allow-local");
        expect_call(&h, ask(&h, "127.0.0.1", PORT));
        expect_call(&h, ask(&h, OWN, PORT));
        cr_assert_eq(
                system("ip link add fv0 type veth peer name fv1 && ip link set fv0 up && ip link set fv1 up && "
                       "ip addr add fe80::a/64 dev fv0 nodad && ip addr add fe80::b/64 dev fv1 nodad"),
                0);
        expect_call(&h, ask_link_local(&h, "fe80::a", "fv0"));
        teardown(&h);
}

Test(program, does_not_connect_after_the_deadline) {
        const CallbackRequest request = { .family = AF_INET,
                .port = PORT,
                .address = { 127, 0, 0, 1 },
                .deadline_usec = now_monotonic() };
        Host h;

        setup(&h, "--allow-local");
        expect_error(ask_bytes(&h, &request, sizeof(request)), ETIME);
        cr_expect_eq(accept(h.tcp, NULL, NULL), -1);
        teardown(&h);
}

Test(program, refuses_local_and_unroutable_addresses_and_privileged_ports) {
        Host h;

        setup(&h, NULL);
        expect_error(ask(&h, "127.0.0.1", PORT), EPERM);
        expect_error(ask(&h, OWN, PORT), EPERM);
        expect_error(ask(&h, "10.99.0.255", PORT), EPERM); /* a broadcast address */
        expect_error(ask(&h, "225.0.0.12", PORT), EPERM);
        expect_error(ask(&h, "10.99.0.2", 22), EPERM);
        expect_error(ask(&h, "10.98.0.2", PORT), ENETUNREACH);
        cr_expect_eq(accept(h.tcp, NULL, NULL), -1);
        teardown(&h);
}

Test(program, closes_only_the_connection_of_a_malformed_message) {
        uint8_t rubbish[sizeof(CallbackRequest) + 1] = {};
        static const size_t sizes[] = { 1, sizeof(CallbackRequest) - 1, sizeof(CallbackRequest) + 1 };
        Host h;

        setup(&h, "--allow-local");
        for (size_t i = 0; i < ELEMENTSOF(sizes); i++) {
                int good = ask(&h, OWN, PORT);

                expect_error(ask_bytes(&h, rubbish, sizes[i]), -1);
                expect_call(&h, good);
        }
        teardown(&h);
}

Test(program, is_not_blocked_by_idle_connections) {
        int idle[MANY];
        Host h;

        setup(&h, "--allow-local");
        for (size_t i = 0; i < MANY; i++)
                idle[i] = ask_bytes(&h, NULL, 0);
        expect_call(&h, ask(&h, OWN, PORT));
        expect_error(idle[0], -1); /* the oldest connection was evicted */
        teardown(&h);
}

Test(program, serves_the_owner_of_the_socket_only) {
        int fd;
        Host h;

        setup(&h, "--allow-local");
        cr_assert_eq(seteuid(65534), 0);
        fd = ask(&h, OWN, PORT);
        cr_assert_eq(seteuid(0), 0);
        expect_error(fd, -1);
        cr_expect_eq(accept(h.tcp, NULL, NULL), -1);
        expect_call(&h, ask(&h, OWN, PORT));
        teardown(&h);
}

Test(program, skips_the_callback_when_the_client_has_hung_up) {
        Host h;

        setup(&h, "--allow-local");
        expect_call(&h, ask(&h, OWN, PORT));
        cr_assert_eq(kill(h.program, SIGSTOP), 0);
        cr_assert_eq(waitpid(h.program, NULL, WUNTRACED), h.program);
        close(ask(&h, OWN, PORT));
        cr_assert_eq(kill(h.program, SIGCONT), 0);
        expect_call(&h, ask(&h, OWN, PORT)); /* answered after the other call */
        cr_expect_eq(accept(h.tcp, NULL, NULL), -1);
        teardown(&h);
}
