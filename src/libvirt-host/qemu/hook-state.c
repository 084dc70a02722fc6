/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/hook-state.h"
#include "basic/file-io.h"
#include "basic/utf8.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"
#include "state/files.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define PROGRAM_TYPE "fence_virt_hook_exec_t" /* see selinux/fence_virt.fc */

enum {
        CONTEXT_SIZE = 4096,
        REPORT_SIZE = 32 + HOOK_FINGERPRINT_SIZE + NAME_MAX,
        FINGERPRINT_LEVELS = 3, /* hooks/qemu.d/script */
        DIRECTORY_LEVELS = 3, /* libvirt/hooks/qemu.d */
        ATTEMPTS_MAX = 3,
        RECORD_NAME_SIZE = 32,
};

typedef struct Inode {
        uint64_t device, number;
        int64_t ctime_sec, ctime_nsec;
} Inode;

/* The record of a call. It has no version, because an upgrade replaces the script and so invalidates it. */
typedef struct CallRecord {
        uint64_t pid, started_usec; /* of the daemon */
        Inode link, script;
        Inode directories[DIRECTORY_LEVELS]; /* upwards */
} CallRecord;

const HookPaths hook_paths = {
        .script = HOOK_SCRIPT_PATH,
        .daemon_script = HOOK_DAEMON_SCRIPT_PATH,
        .program = HOOK_PROGRAM_PATH,
        .driver_lock = LIBVIRT_DRIVER_PID_PATH,
        .needs_policy = true,
};

/* Each has a record of its own. virtnetworkd and others call the daemon hook too, which proves nothing. */
static const char *const daemons[] = { "libvirtd", "virtqemud" };

static const char *const state_names[] = {
        [HOOK_UNKNOWN] = "unknown",
        [HOOK_MISSING] = "missing",
        [HOOK_NOT_EXECUTABLE] = "not-executable",
        [HOOK_NO_POLICY] = "no-policy",
        [HOOK_NOT_LOADED] = "not-loaded",
        [HOOK_ACTIVE] = "active",
};

const char *hook_state_to_string(HookState state) {
        return state_names[state];
}

static HookState hook_state_from_string(const char *word) {
        for (size_t i = 0; i < ELEMENTSOF(state_names); i++)
                if (streq(word, state_names[i]))
                        return (HookState) i;
        return HOOK_UNKNOWN;
}

bool selinux_context_has_type(const char *context, const char *type) {
        char found[256];

        /* AppArmor's labels can have colons too, but only at the start, in a path or after a slash. */
        return sscanf(context, "%*[^:/ ]:%*[^:/ ]:%255[^:/ \n]", found) == 1 &&
               (!type || streq(found, type));
}

/* Sandboxes may hide /sys/fs/selinux, so this looks at the process's own label. */
/* Permissive mode counts, because setenforce can end it at any time. True if in doubt. */
static bool selinux_is_active(void) {
        char context[CONTEXT_SIZE];
        ssize_t n = read_file_string(AT_FDCWD, "/proc/self/attr/current", 0, context, sizeof(context));

        /* EINVAL and ENOENT: the kernel has no security module that labels processes. */
        return n < 0 ? n != -EINVAL && n != -ENOENT : selinux_context_has_type(context, NULL);
}

/* The kernel reports a type that the loaded policy does not define as unlabeled_t. */
bool hook_lacks_policy(const char *program) {
        char context[CONTEXT_SIZE] = "";

        return selinux_is_active() &&
               (getxattr(program, "security.selinux", context, sizeof(context) - 1) <= 0 ||
                       !selinux_context_has_type(context, PROGRAM_TYPE));
}

/* libvirt's own test. */
static HookState file_state(const char *path) {
        struct stat st;

        if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
                return HOOK_MISSING;
        return st.st_mode & 0111 ? HOOK_ACTIVE : HOOK_NOT_EXECUTABLE;
}

static int read_inode(const char *path, int flags, Inode *ret) {
        struct stat st;

        if (fstatat(AT_FDCWD, path, &st, flags) < 0)
                return -errno;
        *ret = (Inode){ st.st_dev, st.st_ino, st.st_ctim.tv_sec, st.st_ctim.tv_nsec };
        return 0;
}

/* The file, then the directories above it. */
static int read_inodes(const char *file, Inode inodes[], size_t n) {
        char copy[PATH_MAX], *path = copy;

        if (snprintf(copy, sizeof(copy), "%s", file) >= (int) sizeof(copy))
                return -ENAMETOOLONG;
        for (size_t i = 0; i < n; i++, path = dirname(path)) {
                int r = read_inode(path, 0, &inodes[i]);

                if (r < 0)
                        return r;
        }
        return 0;
}

int hook_fingerprint(const char *script, char ret[static HOOK_FINGERPRINT_SIZE]) {
        Inode inodes[FINGERPRINT_LEVELS] = {};
        size_t n = 0;
        int r = read_inodes(script, inodes, ELEMENTSOF(inodes));

        if (r < 0)
                return r;
        /* At most 69 characters each. */
        for (const Inode *i = inodes; i < inodes + ELEMENTSOF(inodes); i++)
                n += (size_t) snprintf(ret + n, HOOK_FINGERPRINT_SIZE - n, " %jx:%ju:%jd.%09jd",
                        (uintmax_t) i->device, (uintmax_t) i->number, (intmax_t) i->ctime_sec,
                        (intmax_t) i->ctime_nsec);
        return 0;
}

static const char *record_name(const char *daemon, char ret[static RECORD_NAME_SIZE]) {
        (void) snprintf(ret, RECORD_NAME_SIZE, "called-by-%.16s", daemon);
        return ret;
}

/* What a call by this process would record now, and where. Returns 0 if it is not one of the daemons. */
static int describe_call(
        const HookPaths *paths, pid_t pid, CallRecord *ret, char ret_name[static RECORD_NAME_SIZE]) {
        _cleanup_close_ int proc = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
        Inode inodes[1 + DIRECTORY_LEVELS] = {};
        ProcessStat process;
        bool is_daemon = false;

        if (proc < 0)
                return -errno;
        int r = process_stat(proc, pid, &process);
        if (r < 0)
                return r;
        for (size_t i = 0; i < ELEMENTSOF(daemons); i++)
                is_daemon = is_daemon || streq(process.comm, daemons[i]);
        if (!is_daemon)
                return 0;

        CallRecord call = { .pid = (uint64_t) pid, .started_usec = process.started_usec };
        r = read_inode(paths->script, AT_SYMLINK_NOFOLLOW, &call.link);
        if (r < 0)
                return r;
        r = read_inodes(paths->script, inodes, ELEMENTSOF(inodes));
        if (r < 0)
                return r;
        (void) record_name(process.comm, ret_name);
        call.script = inodes[0];
        memcpy(call.directories, inodes + 1, sizeof(call.directories));
        *ret = call;
        return 1;
}

/* Replaces the file unless it has these contents. */
static int update_file(StateDir dir, const char *name, const void *bytes, size_t size) {
        char old[REPORT_SIZE];

        if (state_read_bytes(dir, name, old, sizeof(old)) == (ssize_t) size && memcmp(old, bytes, size) == 0)
                return 0;
        return state_write_bytes(dir, name, &(FileContents){ .bytes = bytes, .size = size }, 0);
}

int hook_record_call(const HookPaths *paths, pid_t caller) {
        char name[RECORD_NAME_SIZE];
        CallRecord call;
        int r = describe_call(paths, caller, &call, name);

        if (r <= 0)
                return r;
        /* A call of the daemon hook proves only that libvirt has just looked for the script. */
        return file_state(paths->script) == HOOK_ACTIVE
                       ? update_file(DIR_HOOK_RUN, name, &call, sizeof(call))
                       : 0;
}

void hook_expire_calls(const HookPaths *paths) {
        char name[RECORD_NAME_SIZE];

        if (file_state(paths->script) == HOOK_ACTIVE)
                return;
        for (size_t i = 0; i < ELEMENTSOF(daemons); i++)
                (void) state_remove(DIR_HOOK_RUN, record_name(daemons[i], name));
}

static bool inode_equal(const Inode *a, const Inode *b) {
        return memcmp(a, b, sizeof(*a)) == 0;
}

/* Moving a directory changes the ctime of both it and its parent. Installing another hook changes only one. */
static bool has_stayed_in_place(const CallRecord *then, const CallRecord *now) {
        for (size_t i = 0; i + 1 < DIRECTORY_LEVELS; i++)
                if (!inode_equal(&then->directories[i], &now->directories[i]) &&
                        !inode_equal(&then->directories[i + 1], &now->directories[i + 1]))
                        return false;
        return inode_equal(&then->link, &now->link) && inode_equal(&then->script, &now->script);
}

static bool has_called(const HookPaths *paths, pid_t daemon) {
        char name[RECORD_NAME_SIZE];
        CallRecord then, now = {};

        return describe_call(paths, daemon, &now, name) > 0 &&
               state_read_bytes(DIR_HOOK_RUN, name, &then, sizeof(then)) == sizeof(then) &&
               then.pid == now.pid && then.started_usec == now.started_usec &&
               has_stayed_in_place(&then, &now);
}

int hook_find_daemon(const HookPaths *paths, pid_t *ret) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, paths->driver_lock, 0);
        struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

        if (fd < 0)
                return fd == -ENOENT ? 0 : fd;
        if (fcntl(fd, F_GETLK, &lock) < 0)
                return -errno;
        if (lock.l_type == F_UNLCK)
                return 0;
        *ret = lock.l_pid;
        return 1;
}

HookState hook_state(const HookPaths *paths) {
        const char *const files[] = { paths->script, paths->daemon_script, paths->program };

        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                HookState state = file_state(files[i]);

                if (state != HOOK_ACTIVE)
                        return state;
        }
        if (paths->needs_policy && hook_lacks_policy(paths->program))
                return HOOK_NO_POLICY;
        /* A daemon calls the hook before it takes the lock, so its start does not interrupt HOOK_ACTIVE. Neither must
         * its exit between these two steps. */
        for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
                pid_t daemon = 0;
                int r = hook_find_daemon(paths, &daemon);

                if (r == 0 || (r > 0 && has_called(paths, daemon)))
                        return HOOK_ACTIVE;
        }
        return HOOK_NOT_LOADED;
}

/* The last one, in libvirt's order. */
static void find_later_script(const char *script, char ret[static NAME_MAX + 1]) {
        const char *own = strrchr(script, '/') + 1;
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%.*s", (int) (own - script), script);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        for (const struct dirent *entry; dir && (entry = readdir(dir));) {
                if (strcmp(entry->d_name, ret[0] ? ret : own) <= 0)
                        continue;
                (void) snprintf(path, sizeof(path), "%.*s%s", (int) (own - script), script, entry->d_name);
                if (file_state(path) == HOOK_ACTIVE)
                        (void) snprintf(ret, NAME_MAX + 1, "%s", entry->d_name);
        }
        utf8_make_printable(ret, strlen(ret));
}

HookReport hook_report_make(const HookPaths *paths) {
        HookReport report = { .state = hook_state(paths) };

        if (report.state == HOOK_ACTIVE && hook_fingerprint(paths->script, report.fingerprint) < 0)
                report.state = HOOK_MISSING;
        if (report.state == HOOK_ACTIVE)
                find_later_script(paths->script, report.later_script);
        return report;
}

/* One line: the state, then the fingerprint, which begins with a space. The name of a later script follows that line. */
int hook_report_write(StateDir dir, const HookReport *report) {
        char text[REPORT_SIZE];

        (void) snprintf(text, sizeof(text), "%s%s\n%s", hook_state_to_string(report->state),
                report->fingerprint, report->later_script);
        return update_file(dir, HOOK_REPORT_NAME, text, strlen(text));
}

HookReport hook_report_read(StateDir dir) {
        char text[REPORT_SIZE] = "";
        HookReport report = {};

        if (state_read_bytes(dir, HOOK_REPORT_NAME, text, sizeof(text) - 1) <= 0)
                return report;
        char *rest = text + strcspn(text, " \n");
        size_t n = strcspn(rest, "\n");
        if (rest[n] != '\n' || n >= sizeof(report.fingerprint))
                return report;
        memcpy(report.fingerprint, rest, n);
        COPY_STRING(report.later_script, rest + n + 1);
        *rest = '\0';
        report.state = hook_state_from_string(text);
        return report.state == HOOK_ACTIVE ? report : (HookReport){ .state = report.state };
}

HookJobFile hook_job_file(const char *uuid) {
        HookJobFile file;

        (void) snprintf(file.name, sizeof(file.name), HOOK_JOB_PREFIX "%.36s", uuid);
        return file;
}

#define CLEANUP_PREFIX "cleanup-"
enum { CLEANUP_NAME_SIZE = sizeof(CLEANUP_PREFIX) + WIRE_UUID_SIZE };

static const char *cleanup_name(const char *uuid, char ret[static CLEANUP_NAME_SIZE]) {
        (void) snprintf(ret, CLEANUP_NAME_SIZE, CLEANUP_PREFIX "%.36s", uuid);
        return ret;
}

int hook_note_cleanup(const char *name, const char *uuid, bool is_running) {
        const char *file = cleanup_name(uuid, (char[CLEANUP_NAME_SIZE]){});

        if (!is_running)
                return state_remove(DIR_HOOK_RUN, file);
        /* An empty file needs no space in /run. */
        return state_write(DIR_HOOK_RUN, file, name, 0) >= 0 ? 0 : state_touch(DIR_HOOK_RUN, file, 0);
}

/* A daemon that has died, or has lost the hook, calls no "release". */
bool hook_sees_cleanup(const char *uuid) {
        uint64_t usec = state_time(DIR_HOOK_RUN, cleanup_name(uuid, (char[CLEANUP_NAME_SIZE]){}));

        return usec > file_time(AT_FDCWD, LIBVIRT_DRIVER_PID_PATH) && usec <= clock_usec(CLOCK_REALTIME) &&
               hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
}

static bool is_cleanup_of(const char *file, const char *domain) {
        if (!starts_with(file, CLEANUP_PREFIX))
                return false;
        const char *uuid = file + strlen(CLEANUP_PREFIX);
        _cleanup_free_ char *name = state_text(DIR_HOOK_RUN, file);
        return (!domain[0] || uuid_equal(uuid, domain) || (name && streq(name, domain))) &&
               hook_sees_cleanup(uuid);
}

bool hook_sees_cleanup_of(const char *domain) {
        _cleanup_listing_ StateListing listing = state_list(DIR_HOOK_RUN);

        for (const char *file; (file = state_next(&listing));)
                if (is_cleanup_of(file, domain))
                        return true;
        return false;
}
