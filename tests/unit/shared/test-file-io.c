/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "scratch.h"

#include <limits.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>

TestSuite(file_io, .init = scratch_set_up, .fini = scratch_tear_down, .timeout = 60);

static void expect_contents(const char *name, const char *expected) {
        char text[64];

        cr_assert_eq(read_file_string(AT_FDCWD, scratch_path(name), O_NOFOLLOW, text, sizeof(text)),
                (ssize_t) strlen(expected), "%s", name);
        cr_expect_str_eq(text, expected);
}

static struct stat stat_of(const char *name) {
        struct stat st = {};

        cr_assert_eq(lstat(scratch_path(name), &st), 0, "%s", name);
        return st;
}

static int replace(const char *name, const char *text) {
        return write_file_atomic(scratch_path(name), &(FileContents){ .bytes = text, .size = strlen(text) });
}

Test(file_io, read_file_stops_at_the_end_of_the_file_or_buffer) {
        _cleanup_close_ int dir = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        cr_assert_geq(dir, 0);
        scratch_write_text("file", "abcd");
        for (size_t size = 0; size <= 5; size++) {
                char buffer[] = "......";
                size_t n = size < 4 ? size : 4;

                cr_expect_eq(read_file(dir, "file", 0, buffer, size), (ssize_t) n);
                cr_expect_arr_eq(buffer, "abcd", n);
                cr_expect_eq(buffer[n], '.');
        }
}

Test(file_io, read_file_string_always_terminates_the_buffer) {
        char text[] = "......";

        scratch_write_text("file", "abcd");
        cr_expect_eq(read_file_string(AT_FDCWD, scratch_path("file"), 0, text, 5), 4);
        cr_expect_str_eq(text, "abcd");
        cr_expect_eq(read_file_string(AT_FDCWD, scratch_path("file"), 0, text, 4), 3);
        cr_expect_str_eq(text, "abc");
        cr_expect_eq(read_file_string(AT_FDCWD, scratch_path("missing"), 0, text, 5), -ENOENT);
        cr_expect_str_eq(text, "");
        cr_expect_eq(read_file_string(AT_FDCWD, scratch, 0, text, 5), -EISDIR);
}

Test(file_io, read_all_continues_after_a_short_read) {
        char buffer[8];
        int fds[2];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds), 0);
        _cleanup_close_ int reader = fds[0], writer = fds[1];
        cr_assert_eq(write_all(writer, "ab", 2), 0);
        cr_assert_eq(write_all(writer, "cd", 2), 0);
        writer = safe_close(writer);
        cr_assert_eq(read_all(reader, buffer, sizeof(buffer)), 4);
        cr_expect_arr_eq(buffer, "abcd", 4);
}

/* The buffer starts at 4096 bytes and doubles. */
Test(file_io, read_all_alloc_accepts_exactly_max_bytes) {
        static const size_t limits[] = { 0, 1, 4095, 4096, 4097, 8191, 8192, 20000 };
        static char bytes[20001];

        for (size_t i = 0; i < sizeof(bytes); i++)
                bytes[i] = (char) (i % 127);
        for (size_t i = 0; i < ELEMENTSOF(limits); i++)
                for (size_t max = limits[i], size = max > 0 ? max - 1 : 0; size <= max + 1; size++) {
                        _cleanup_free_ char *text = NULL;

                        scratch_write("file", bytes, size, 0600);
                        _cleanup_close_ int fd = open_readonly(AT_FDCWD, scratch_path("file"), 0);
                        cr_assert_eq(read_all_alloc(fd, max, &text), size > max ? -EFBIG : (ssize_t) size,
                                "%zu of %zu", size, max);
                        cr_expect(size > max ? !text : text && memcmp(text, bytes, size) == 0 && !text[size],
                                "%zu of %zu", size, max);
                }
}

Test(file_io, a_fifo_does_not_block) {
        _cleanup_free_ char *text = NULL;
        char byte;

        cr_assert_eq(mkfifo(scratch_path("fifo"), 0600), 0);
        cr_expect_eq(read_file(AT_FDCWD, scratch_path("fifo"), 0, &byte, 1), 0, "no writer");
        _cleanup_close_ int reader = open_readonly(AT_FDCWD, scratch_path("fifo"), 0);
        _cleanup_close_ int writer = open(scratch_path("fifo"), O_WRONLY | O_CLOEXEC);
        cr_assert(reader >= 0 && writer >= 0);
        cr_expect_eq(fcntl(reader, F_GETFD), FD_CLOEXEC);
        cr_expect_eq(read_all(reader, &byte, 1), -EAGAIN, "an idle writer");
        cr_expect_eq(read_all_alloc(reader, 10, &text), -EAGAIN);
        cr_expect_null(text);
}

Test(file_io, a_symlink_is_followed_unless_forbidden) {
        char byte;

        scratch_write_text("file", "a");
        cr_assert_eq(symlink("file", scratch_path("link")), 0);
        cr_expect_eq(read_file(AT_FDCWD, scratch_path("link"), 0, &byte, 1), 1);
        cr_expect_eq(read_file(AT_FDCWD, scratch_path("link"), O_NOFOLLOW, &byte, 1), -ELOOP);
        cr_assert_eq(unlink(scratch_path("link")), 0);
}

Test(file_io, atomic_write_replaces_contents_and_mode) {
        FileContents c = { .bytes = "new", .size = 3, .trailer = "!", .trailer_size = 1, .durable = true };

        (void) umask(0);
        scratch_write("file", "old contents", 12, 0666);
        cr_assert_eq(write_file_atomic(scratch_path("file"), &c), 0);
        expect_contents("file", "new!");
        cr_expect_eq(stat_of("file").st_mode & 07777, 0600);
        cr_expect_eq(access(scratch_path("file~"), F_OK), -1);

        /* Only root can give the directory a foreign group. */
        cr_assert(geteuid() != 0 || chown(scratch, (uid_t) -1, 1) == 0);
        (void) umask(0077);
        c.mode = 0640;
        cr_assert_eq(write_file_atomic(scratch_path("file"), &c), 0);
        cr_expect_eq(stat_of("file").st_mode & 07777, 0640);
        cr_expect_eq(stat_of("file").st_gid, stat_of(".").st_gid);
}

Test(file_io, atomic_write_follows_no_symlink) {
        scratch_write_text("other", "untouched");
        cr_assert_eq(symlink("other", scratch_path("file")), 0);
        cr_assert_eq(symlink("other", scratch_path("file~")), 0);
        cr_assert_eq(replace("file", "new"), 0);
        expect_contents("file", "new");
        expect_contents("other", "untouched");
}

Test(file_io, a_failed_write_keeps_the_old_file) {
        struct rlimit before;

        scratch_write_text("file", "old");
        cr_assert_neq(signal(SIGXFSZ, SIG_IGN), SIG_ERR);
        cr_assert_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
        const struct rlimit small = { 2, before.rlim_max };
        cr_assert_eq(setrlimit(RLIMIT_FSIZE, &small), 0);
        int r = replace("file", "new");
        cr_assert_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
        cr_expect_eq(r, -EFBIG);
        expect_contents("file", "old");
        cr_expect_eq(access(scratch_path("file~"), F_OK), -1);
}

Test(file_io, atomic_write_reports_an_unusable_path) {
        char path[PATH_MAX] = "";

        scratch_mkdir("directory");
        cr_expect_eq(replace("directory", "new"), -EISDIR);
        cr_expect_eq(access(scratch_path("directory~"), F_OK), -1);
        cr_expect_eq(replace("missing/file", "new"), -ENOENT);
        /* Fits NAME_MAX, but not with the suffix. */
        int n = snprintf(path, sizeof(path), "%s/", scratch);
        memset(path + n, 'a', NAME_MAX);
        cr_expect_eq(write_file_atomic(path, &(FileContents){}), -ENAMETOOLONG);
}
