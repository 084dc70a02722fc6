/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/procfs.h"
#include "basic/file-io.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>

/* PF_* in include/linux/sched.h; proc(5) shows them as "flags" */
#define PROCESS_KTHREAD    0x00200000U
#define PROCESS_FORKNOEXEC 0x00000040U
#define PROCESS_EXITING    0x00000004U
#define PROCESS_SIGNALED   0x00000400U

int process_next(DIR *dir, pid_t *ret) {
        for (;;) {
                errno = 0;
                const struct dirent *entry = readdir(dir);

                if (!entry)
                        return -errno;
                if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9') {
                        *ret = (pid_t) strtol(entry->d_name, NULL, 10);
                        return 1;
                }
        }
}

bool process_has_vcpu(const char *proc, pid_t pid) {
        char path[PATH_MAX];
        ProcessStat stat;
        pid_t thread = 0;

        (void) snprintf(path, sizeof(path), "%s/%d/task", proc, (int) pid);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        while (dir && process_next(dir, &thread) > 0)
                if (process_stat(dirfd(dir), thread, &stat) >= 0 &&
                        (starts_with(stat.comm, "CPU 0/") || starts_with(stat.comm, "ALL CPUs/")))
                        return true;
        return false;
}

/* Arguments are NUL-terminated, but a read may end anywhere. Long arguments are truncated; options and UUIDs fit. */
typedef struct CommandLine {
        char current[PROCESS_ARGUMENT_SIZE], first_uuid[PROCESS_ARGUMENT_SIZE];
        const char *wanted_uuid; /* may be NULL */
        size_t n;
        bool after_uuid, has_uuid, incoming;
} CommandLine;

static void take_argument(CommandLine *line) {
        line->current[line->n] = '\0';
        line->has_uuid = line->has_uuid || (line->after_uuid && line->wanted_uuid &&
                                                   uuid_equal(line->current, line->wanted_uuid));
        if (line->after_uuid && !line->first_uuid[0])
                memcpy(line->first_uuid, line->current, line->n + 1);
        line->after_uuid = streq(line->current, "-uuid");
        line->incoming = line->incoming || streq(line->current, "-incoming");
        line->n = 0;
}

static void take_bytes(CommandLine *line, const char *bytes, size_t n) {
        for (size_t i = 0; i < n; i++)
                if (bytes[i] == '\0')
                        take_argument(line);
                else if (line->n < sizeof(line->current) - 1)
                        line->current[line->n++] = bytes[i];
}

/* Stops once *done, a field of *a, is true, which saves a quarter of the time of a full process scan. NULL reads all. */
static int read_arguments(int dir, const char *path, CommandLine *line, const bool *done) {
        _cleanup_close_ int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
        char buffer[4096];
        bool any = false;
        ssize_t n;

        if (fd < 0)
                return -errno;
        do {
                n = TEMP_FAILURE_RETRY(read(fd, buffer, sizeof(buffer)));
                if (n < 0)
                        return -errno;
                any = any || n > 0;
                take_bytes(line, buffer, (size_t) n);
        } while (n == (ssize_t) sizeof(buffer) && !(done && *done));
        /* the last NUL may be missing if the process has changed its arguments */
        take_argument(line);
        return any ? 0 : -ENODATA;
}

int process_has_uuid(int dir, const char *path, const char *uuid) {
        CommandLine line = { .wanted_uuid = uuid && *uuid ? uuid : NULL };
        int r = read_arguments(dir, path, &line, &line.has_uuid);

        return r < 0 ? r : line.has_uuid;
}

int process_get_uuid(int dir, const char *path, char ret[static PROCESS_ARGUMENT_SIZE]) {
        CommandLine line = {};
        int r = read_arguments(dir, path, &line, NULL);

        memcpy(ret, line.first_uuid, sizeof(line.first_uuid));
        return r < 0 ? r : line.first_uuid[0] != '\0';
}

int process_is_incoming(int dir, const char *path) {
        CommandLine line = {};
        int r = read_arguments(dir, path, &line, &line.incoming);

        return r < 0 ? r : line.incoming;
}

int process_has_pending(int dir, const char *path, int signal_number) {
        static const char key[] = "\nShdPnd:\t";
        char text[8192];
        ssize_t n = read_file_string(dir, path, 0, text, sizeof(text));

        if (n < 0)
                return (int) n;
        const char *mask = strstr(text, key);
        if (!mask)
                return -EBADMSG;
        mask += strlen(key);
        /* The mask has 128 bits on MIPS. Its last 8 digits have the standard signals. */
        size_t digits = strspn(mask, "0123456789abcdef");
        if (digits < 8 || mask[digits] != '\n')
                return -EBADMSG;
        return (strtoul(mask + digits - 8, NULL, 16) >> (signal_number - 1) & 1) != 0;
}

int process_stat(int dir, pid_t pid, ProcessStat *ret) {
        char path[32], line[1024];
        ProcessStat s = {};
        const char *open_paren;
        char *close_paren;
        uint64_t ticks;
        ssize_t n;

        (void) snprintf(path, sizeof(path), "%d/stat", (int) pid);
        n = read_file_string(dir, path, 0, line, sizeof(line));
        if (n < 0)
                return (int) n;
        /* comm may contain parentheses and spaces, so it ends at the last ')' */
        open_paren = strchr(line, '(');
        close_paren = strrchr(line, ')');
        if (!open_paren || !close_paren || close_paren < open_paren)
                return -EBADMSG;
        *close_paren = '\0';
        COPY_STRING(s.comm, open_paren + 1);
        if (sscanf(close_paren + 1,
                    " %c %d %*d %d %*d %*d %u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %ld %*d %" SCNu64
                    " %*s %*s %*s %*s %*s %*s %*s %*s %lu",
                    &s.state, &s.parent, &s.session, &s.flags, &s.n_threads, &ticks, &s.pending) < 6)
                return -EBADMSG;
        s.started_usec = ticks * (USEC_PER_SEC / (uint64_t) sysconf(_SC_CLK_TCK));
        *ret = s;
        return 0;
}

bool process_exits_within(int pidfd, uint64_t usec) {
        int msec = usec == UINT64_MAX ? -1 : (int) (usec / USEC_PER_MSEC);

        return poll(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, msec) > 0;
}

bool process_is_kthread_or_zombie(const ProcessStat *s) {
        /* a zombie with other threads is alive: only its main thread has exited */
        return (s->flags & PROCESS_KTHREAD) || ((s->state == 'Z' || s->state == 'X') && s->n_threads <= 1);
}

/* A thread that is on a CPU may not have noticed its SIGKILL yet. */
static bool thread_is_doomed(const ProcessStat *s) {
        return s->flags & (PROCESS_EXITING | PROCESS_SIGNALED) ||
               (s->pending & 1UL << (SIGKILL - 1) && s->state != 'R');
}

bool process_is_doomed(int dir, pid_t pid, const ProcessStat *s) {
        char path[32];
        pid_t thread = 0;
        int r;

        (void) snprintf(path, sizeof(path), "%d/task", (int) pid);
        _cleanup_close_ int fd = thread_is_doomed(s) ? open_readonly(dir, path, O_DIRECTORY) : -1;
        _cleanup_(closedirp) DIR *threads = fd >= 0 ? fdopendir(fd) : NULL;
        if (!threads)
                return false;
        fd = -1;
        while ((r = process_next(threads, &thread)) > 0) {
                ProcessStat stat = {};
                int k = process_stat(dirfd(threads), thread, &stat);

                if (k != -ENOENT && k != -ESRCH && !thread_is_doomed(&stat))
                        return false;
        }
        return r == 0;
}

bool process_has_executed(const ProcessStat *s) {
        return !(s->flags & PROCESS_FORKNOEXEC);
}

bool process_is_qemu(const ProcessStat *s) {
        return strncmp(s->comm, "qemu", 4) == 0 || streq(s->comm, "kvm");
}

int process_read_pid(int fd, pid_t *ret) {
        char text[16];
        ssize_t n = TEMP_FAILURE_RETRY(pread(fd, text, sizeof(text), 0)), i;
        long pid = 0;

        if (n < 0)
                return -errno;
        for (i = 0; i < n && i < 10 && text[i] >= '0' && text[i] <= '9'; i++)
                pid = pid * 10 + (text[i] - '0');
        if (pid <= 0 || pid > INT32_MAX || (i < n && !(i == n - 1 && text[i] == '\n')))
                return -EBADMSG;
        *ret = (pid_t) pid;
        return 0;
}
