/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Real connections, on the loopback device of a network namespace for each test. */

#include "servers.h"

#include "basic/file-io.h"
#include "scratch.h"

#include <linux/filter.h>
#include <net/if.h>
#include <netdb.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define SERVER "127.0.0.2"

enum { QEMU_PID = 7 };

typedef struct Connection {
        int client, server;
} Connection;

static const QemuDomain domain = { .uuid = "00000000-0000-4000-8000-0000000000a1", .helpers = DIR_HELPERS };

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_HELPERS, ".");
        cr_assert_eq(unshare(CLONE_NEWNET), 0, "this test needs a network namespace: run it as root");
        _cleanup_close_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(ioctl(fd, SIOCSIFFLAGS, &(struct ifreq){ .ifr_name = "lo", .ifr_flags = IFF_UP }), 0);
}

TestSuite(servers, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static const char *server_port = "10809";

static int listen_at(const char *address) {
        const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM };
        struct addrinfo *a;

        cr_assert_eq(getaddrinfo(address, server_port, &hints, &a), 0);
        int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert(bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, 1) == 0, "%s: %s", address,
                strerror(errno));
        freeaddrinfo(a);
        return fd;
}

static Connection connect_to(const char *address) {
        _cleanup_close_ int listener = listen_at(address);
        struct sockaddr_storage server = {};
        socklen_t size = sizeof(server);

        cr_assert_eq(getsockname(listener, (struct sockaddr *) &server, &size), 0);
        int client = socket(server.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(
                connect(client, (struct sockaddr *) &server, size), 0, "%s: %s", address, strerror(errno));
        return (Connection){ client, accept4(listener, NULL, NULL, SOCK_CLOEXEC) };
}

static ConnectionWatch watch;

static int look_again(const char *server, uint16_t first_port, uint16_t last_port) {
        RecordedDisk disk = {
                .key.qemu_pid = QEMU_PID, .first_port = first_port, .last_port = last_port, .target = "vdb"
        };

        COPY_STRING(disk.place, server);
        cr_assert_eq(disk_record_add(&domain, &disk), 0);
        int r = server_end_connections(&domain, &disk, &watch);
        disk_record_remove(&domain, disk.key);
        return r;
}

static int end_at(const char *server, uint16_t first_port, uint16_t last_port) {
        connection_watch_done(&watch);
        watch = (ConnectionWatch){};
        return look_again(server, first_port, last_port);
}

static uint32_t own_cgroup(void) {
        char text[PATH_MAX] = "\n", path[2 * PATH_MAX];
        struct stat st;

        cr_assert_gt(read_file_string(AT_FDCWD, "/proc/self/cgroup", 0, text + 1, sizeof(text) - 1), 0);
        const char *cgroup = strstr(text, "\n0::");
        cr_assert_not_null(cgroup);
        (void) snprintf(path, sizeof(path), "/sys/fs/cgroup%s%.*s",
                access("/sys/fs/cgroup/unified", F_OK) == 0 ? "/unified" : "",
                (int) strcspn(cgroup + 4, "\n"), cgroup + 4);
        cr_assert_eq(stat(path, &st), 0, "%s", path);
        return (uint32_t) st.st_ino;
}

/* Without this, the owner of the test's connections is unknown. */
static void set_owner(bool is_guest) {
        disk_record_set_ids(&domain, QEMU_PID,
                &(InstanceIds){ .n_cgroups = 2, .cgroups = { 0, own_cgroup() + !is_guest } });
}

static int end(const char *server) {
        return end_at(server, 10809, 10809);
}

static void await_end(const char *server) {
        int r;

        while ((r = end(server)) == 0)
                ;
        cr_assert_eq(r, 1);
}

/* Writes more than a server that does not read can receive. */
static size_t fill(int fd) {
        static const char bytes[1 << 16];
        size_t total = 0;

        for (ssize_t n; (n = send(fd, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0;)
                total += (size_t) n;
        return total;
}

static size_t drain(int fd) {
        char bytes[1 << 16];
        size_t total = 0;

        for (ssize_t n; (n = recv(fd, bytes, sizeof(bytes), 0)) > 0;)
                total += (size_t) n;
        return total;
}

static void cut_path(int server) {
        struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
        const struct sock_fprog program = { 1, &drop };

        cr_assert_eq(setsockopt(server, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)), 0);
}

static void restore_path(int server) {
        cr_assert_eq(setsockopt(server, SOL_SOCKET, SO_DETACH_FILTER, &(int){ 0 }, sizeof(int)), 0);
}

Test(servers, the_connection_of_another_guest_does_not_count_and_is_not_aborted) {
        const Connection c = connect_to(SERVER);

        set_owner(false);
        cut_path(c.server);
        cr_assert_eq(send(c.client, "late", 4, 0), 4);
        cr_expect_eq(end(SERVER), 1);
        close(c.client);
        sleep(2);
        cr_expect(end(SERVER) == 1 && end(ANY_SERVER) == 1);
        restore_path(c.server);
        cr_expect_eq(drain(c.server), 4);
}

Test(servers, the_connection_of_the_guest_counts_while_it_is_still_open) {
        const Connection c = connect_to(SERVER);

        set_owner(true);
        cr_expect_eq(end(SERVER), 0);
        close(c.client);
        close(c.server);
        await_end(SERVER);
}

Test(servers, the_open_connection_of_the_guest_is_aborted_if_it_gets_no_answer) {
        const Connection c = connect_to(SERVER);

        set_owner(true);
        cut_path(c.server);
        cr_assert_eq(send(c.client, "late", 4, 0), 4);
        await_end(SERVER);
        cr_expect(recv(c.client, &(char){ 0 }, 1, 0) < 0 && errno == ECONNABORTED);
}

Test(servers, an_open_connection_of_unknown_owner_counts_for_what_it_held_at_first) {
        const Connection c = connect_to(SERVER);
        char bytes[1 << 16];

        cr_expect_eq(end(SERVER), 1, "it is idle");
        size_t size = fill(c.client);
        cr_expect_eq(end(SERVER), 0);
        for (ssize_t n; size > 0; size -= (size_t) n)
                cr_assert_gt(n = recv(c.server, bytes, sizeof(bytes), 0), 0);
        cr_assert_gt(fill(c.client), 0);
        cr_expect_eq(look_again(SERVER, 10809, 10809), 1);
        cr_expect_eq(end(SERVER), 0, "control: it holds new data");
}

Test(servers, a_slow_server_gets_all_data_and_is_awaited_until_it_closes) {
        const Connection c = connect_to(SERVER);
        size_t size = fill(c.client);

        close(c.client);
        cr_expect_eq(end(SERVER), 0);
        cr_expect_eq(drain(c.server), size);
        cr_expect_eq(end(SERVER), 0);
        close(c.server);
        await_end(SERVER);
}

Test(servers, only_the_address_and_ports_of_the_disk_count) {
        const Connection c = connect_to(SERVER);

        (void) fill(c.client);
        close(c.client);
        cr_expect_eq(end("127.0.0.3"), 1);
        cr_expect_eq(end("::1"), 1);
        cr_expect_eq(end_at(SERVER, 0, 10808), 1);
        cr_expect_eq(end_at(SERVER, 10810, UINT16_MAX), 1);
        cr_expect_eq(end_at(SERVER, 0, UINT16_MAX), 0);
}

Test(servers, an_unnamed_server_is_awaited_only_until_it_has_the_data) {
        const Connection c = connect_to(SERVER);
        size_t size = fill(c.client);

        close(c.client);
        cr_expect_eq(end(ANY_SERVER), 0);
        cr_expect_eq(drain(c.server), size);
        cr_expect_eq(end(ANY_SERVER), 1);
        cr_expect(disk_record_is_empty(&domain, 0));
}

Test(servers, a_referred_server_of_the_guest_may_have_any_port) {
        const Connection c = connect_to(SERVER);

        (void) fill(c.client);
        close(c.client);
        set_owner(true);
        cr_expect_eq(end_at(SERVER, 6800, 7568), 1, "control: a named server has only its own");
        cr_expect_eq(end_at(ANY_SERVER, 6800, 7568), 0);
}

Test(servers, a_connection_that_this_host_has_accepted_does_not_count) {
        const Connection c = connect_to(SERVER);

        (void) fill(c.server);
        close(c.server);
        set_owner(true);
        cr_expect_eq(end_at(ANY_SERVER, 6800, 7568), 1);
        cr_expect_eq(end_at("127.0.0.1", 20000, UINT16_MAX), 0, "control: it has data");
}

static Connection leave_write(const char *address) {
        const Connection c = connect_to(address);

        cut_path(c.server);
        cr_assert_eq(send(c.client, "late", 4, 0), 4);
        close(c.client);
        return c;
}

static void check_abort(const char *address, const char *server) {
        const Connection c = leave_write(address);

        await_end(server);
        restore_path(c.server);
        /* This draws a reset only from a client that has forgotten the connection. */
        cr_assert_eq(send(c.server, "?", 1, 0), 1);
        cr_expect_eq(drain(c.server), 0, "%s", address);
        close(c.server);
}

Test(servers, a_write_that_the_server_does_not_answer_is_aborted) {
        check_abort(SERVER, SERVER);
}

Test(servers, that_works_with_ipv6_and_with_mapped_addresses) {
        check_abort("::1", "::1");
        check_abort("::ffff:" SERVER, SERVER);
}

Test(servers, the_write_to_another_server_survives_an_abort) {
        const Connection other = leave_write("127.0.0.3");

        check_abort(SERVER, SERVER);
        restore_path(other.server);
        cr_expect_eq(drain(other.server), 4);
}

Test(servers, a_write_to_a_server_that_has_moved_is_aborted) {
        check_abort(SERVER, "localhost");
        set_owner(true);
        check_abort("127.0.0.3", "localhost");
}

Test(servers, the_server_drops_an_aborted_connection_once_the_path_is_back) {
        const Connection c = leave_write(SERVER);
        char byte;

        await_end(SERVER);
        restore_path(c.server);
        cr_assert(recv(c.server, &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN, "control: it is half open");
        server_reset_aborted(&watch);
        cr_expect(recv(c.server, &byte, 1, MSG_DONTWAIT) < 0 && errno == ECONNRESET);
}

Test(servers, an_idle_connection_to_a_dead_server_holds_nothing_up) {
        const Connection c = connect_to(SERVER);

        cut_path(c.server);
        close(c.client);
        await_end(SERVER);
}

static int take_disk(const QemuDomain *qemu, const RecordedDisk *disk, void *ret) {
        *(RecordedDisk *) ret = *disk;
        return 1;
}

Test(servers, a_server_that_keeps_the_connection_open_is_recorded_as_stalled) {
        const Connection c = connect_to(SERVER);
        RecordedDisk stalled;

        close(c.client);
        cr_expect_eq(end_at(SERVER, 0, UINT16_MAX), 0);
        cr_assert_eq(disk_record_each(&domain, take_disk, &stalled), 1);
        cr_expect(stalled.traits.medium == MEDIUM_STALLED_SERVER && stalled.first_port == 10809 &&
                  stalled.last_port == 10809);
        cr_expect_str_eq(stalled.place, SERVER);
        cr_expect_str_eq(stalled.target, "vdb");
        char text[128];
        disk_record_describe(&domain, 0, text, sizeof(text));
        cr_expect_str_eq(text, "vdb (" SERVER "), whose server has stalled and needs a restart");
}

Test(servers, a_stalled_server_is_recorded_without_any_orphan) {
        [[maybe_unused]] _cleanup_close_ int listener = listen_at(SERVER);
        RecordedDisk stalled;

        cr_expect_eq(end(SERVER), 1);
        cr_assert_eq(disk_record_each(&domain, take_disk, &stalled), 1);
        cr_expect_eq(stalled.traits.medium, MEDIUM_STALLED_SERVER);
}

Test(servers, a_server_that_has_closed_is_not_recorded) {
        const Connection c = connect_to(SERVER);

        close(c.client);
        cr_expect_eq(drain(c.server), 0);
        close(c.server);
        cr_expect_eq(end(SERVER), 1);
        cr_expect(disk_record_is_empty(&domain, 0));
}

static int ask_server(void) {
        return server_has_recovered(&(RecordedDisk){ .first_port = 10809, .place = SERVER });
}

Test(servers, a_stalled_server_has_not_answered_although_its_kernel_accepts) {
        [[maybe_unused]] _cleanup_close_ int listener = listen_at(SERVER);

        cr_expect_eq(ask_server(), 0);
        cr_expect_eq(end(SERVER), 1, "the question has left an orphan");
}

Test(servers, a_server_answers_by_refusing_greeting_or_closing) {
        cr_expect_eq(ask_server(), 1);
        _cleanup_close_ int listener = listen_at(SERVER);
        for (size_t size = 0; size <= 8; size += 8) {
                pid_t pid = fork();

                if (pid == 0)
                        _exit(write(accept(listener, NULL, NULL), "NBDMAGIC", size) < 0);
                cr_expect_eq(ask_server(), 1, "a greeting of %zu bytes", size);
                cr_assert_eq(waitpid(pid, NULL, 0), pid);
        }
}
