/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "other-files.h"
#include "channels-conf.h"
#include "file-io.h"
#include "log.h"
#include "names.h"
#include "policy/backend-detect.h"
#include "secret-file.h"
#include "subprocess.h"
#include "text-file.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define RESULT_PATH "/run/fence-virt-key/objection"
#define GROUPS_PATH "/run/fence-virt-key/groups" /* a credential of fenced-manager */

/* systemd refuses to start a service whose credentials exceed 1 MiB together. */
enum { SECRET_FILE_MAX = 1000 * 1024 };

typedef struct OtherFile {
        const char *name;
        const char *program; /* NULL: it has no passwords */
        BackendKind backend;
} OtherFile;

static const OtherFile files[] = {
        { "manager.conf", LIBEXECDIR "/fenced-manager", BACKEND_OVIRT },
        { "delegate.conf", LIBEXECDIR "/fenced-delegate", BACKEND_DELEGATE },
        { "amqp.conf", LIBEXECDIR "/fenced-amqp", BACKEND_AMQP },
        { "channels.conf" },
        { "power.conf", LIBEXECDIR "/fenced-power", BACKEND_DELEGATE },
};

/* The contents of RESULT_PATH. */
typedef struct Result {
        OtherFiles files;
        size_t index; /* of the invalid file */
        struct timespec changed; /* its ctime */
} Result;

static const char *join(const char *directory, const OtherFile *f, char path[static PATH_MAX]) {
        (void) snprintf(path, PATH_MAX, "%s/%s", directory, f->name);
        return path;
}

static bool is_missing(const char *path) {
        return faccessat(AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT;
}

/* Returns the wait status. */
static int run_check(const OtherFile *f, const char *directory, char *output, size_t size) {
        char *const arguments[] = { (char *) f->program, (char *) "--check", (char *) directory, NULL };
        int fds[2], status = 0;
        pid_t pid = 0;

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        _cleanup_close_ int from = fds[0], to = fds[1];
        int r = subprocess_spawn(arguments, environ, to, STDOUT_FILENO, &pid);
        if (r < 0)
                return r;
        (void) safe_close(TAKE(to, -1));
        ssize_t n = read_all(from, output, size - 1);
        output[n < 0 ? 0 : n] = '\0';
        (void) safe_close(TAKE(from, -1));
        return waitpid(pid, &status, 0) < 0 ? -errno : status;
}

static int check_secret(const OtherFile *f, const char *directory, OtherFiles *o, ConfError *ret_error) {
        char path[PATH_MAX], output[CONF_ERROR_SIZE] = "";
        struct stat st;

        if (stat(join(directory, f, path), &st) >= 0 && st.st_size > SECRET_FILE_MAX)
                return conf_refuse(ret_error, path, 0, "the file is larger than %d bytes", SECRET_FILE_MAX);
        int status = run_check(f, directory, output, sizeof(output));
        if (status == 0) {
                output[strcspn(output, "\n")] = '\0';
                if (f->backend == BACKEND_AMQP)
                        (void) snprintf(o->amqp_name, sizeof(o->amqp_name), "%.*s", NODE_NAME_SIZE, output);
                return 0;
        }
        if (secret_file_parse_error(output, ret_error))
                return -EBADMSG;
        return conf_refuse(ret_error, path, 0, "cannot be checked, because %s failed: %s", f->program,
                status < 0 ? strerror(-status) : "it gave no result");
}

static int check_channels(const char *path, ConfError *ret_error) {
        _cleanup_(channels_conf_done) ChannelsConf c = {};
        int r = channels_conf_read(path, &c, ret_error);

        return r == -ENOMEM ? conf_refuse(ret_error, path, 0, "cannot be checked: out of memory") : r;
}

/* False if the file is invalid. */
static bool check(const OtherFile *f, const char *directory, OtherFiles *o) {
        char path[PATH_MAX];
        ConfError e = {};

        if (is_missing(join(directory, f, path)) || backend_kind_missing_feature(f->backend))
                return true;
        if ((f->program ? check_secret(f, directory, o, &e) : check_channels(path, &e)) >= 0)
                return true;
        if (!o->objection.message[0]) {
                o->objection = e;
                o->has_copy = !is_missing(join(ROOT_ACCEPTED_DIR, f, path));
        }
        return false;
}

void other_files_check_secret(const char *directory, OtherFiles *o) {
        for (size_t i = 0; i < ELEMENTSOF(files); i++)
                if (files[i].program)
                        (void) check(&files[i], directory, o);
}

void other_files_check_channels(const char *directory, OtherFiles *o) {
        for (size_t i = 0; i < ELEMENTSOF(files); i++)
                if (!files[i].program)
                        (void) check(&files[i], directory, o);
}

/* A file that cannot be examined, such as the target of a link into a closed directory, counts as unchanged. */
static bool has_changed(const char *path, const struct timespec *t) {
        struct stat st;

        if (stat(path, &st) < 0)
                return is_missing(path);
        return st.st_ctim.tv_sec != t->tv_sec || st.st_ctim.tv_nsec != t->tv_nsec;
}

void other_files_recall_secret(OtherFiles *o) {
        char path[PATH_MAX];
        Result r = {};

        if (read_file(AT_FDCWD, RESULT_PATH, 0, &r, sizeof(r)) != sizeof(r) || r.index >= ELEMENTSOF(files))
                return;
        if (!r.files.objection.message[0] || !has_changed(join(CONFDIR, &files[r.index], path), &r.changed))
                *o = r.files;
}

/* changed: the ctime of the file before it was checked. */
static int save_copy(const OtherFile *f, const struct timespec *changed) {
        _cleanup_free_ char *text = NULL, *old = NULL;
        char path[PATH_MAX], copy[PATH_MAX];
        ssize_t n = read_file_alloc(AT_FDCWD, join(CONFDIR, f, path), CONF_FILE_MAX, &text);
        bool too_large = f->program && n > SECRET_FILE_MAX / 2;

        (void) join(ROOT_ACCEPTED_DIR, f, copy);
        if (too_large)
                log_warning("%s is larger than %d bytes, so no copy is kept in case it becomes invalid.",
                        path, SECRET_FILE_MAX / 2);
        if (n == -ENOENT || too_large)
                return is_missing(copy) || unlink(copy) >= 0 ? 0 : -errno;
        if (!text)
                return (int) n;
        if (has_changed(path, changed) || (read_file_alloc(AT_FDCWD, copy, CONF_FILE_MAX, &old) == n &&
                                                  old && memcmp(old, text, (size_t) n) == 0))
                return 0;
        const FileContents c = {
                .bytes = text, .size = (size_t) n, .group_readable = !f->program, .durable = true
        };
        return write_file_atomic(copy, &c);
}

static int print_group(const char *path, const char *name, void *userdata) {
        return fprintf(userdata, "%s\n", name) < 0 ? -ENOMEM : 0;
}

/* fenced-manager cannot read groups.d, but must recognize a Group= that names no group. */
static int save_group_names(void) {
        _cleanup_free_ char *text = NULL;
        size_t size = 0;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return -ENOMEM;
        int r = conf_each_file(CONFDIR "/groups.d", ".conf", print_group, f), k = text_stream_close(f);
        if (r < 0 || k < 0)
                return r < 0 ? r : k;
        return text_file_write(GROUPS_PATH, text, false);
}

int other_files_prepare(bool starting) {
        Result result = {};
        int r;

        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                const OtherFile *f = &files[i];
                bool first = !result.files.objection.message[0];
                char path[PATH_MAX];
                struct stat st = {};

                (void) stat(join(CONFDIR, f, path), &st);
                /* The executor checks channels.conf itself. */
                if (check(f, CONFDIR, f->program ? &result.files : &(OtherFiles){})) {
                        r = save_copy(f, &st.st_ctim);
                        if (r < 0)
                                log_warning_errno(
                                        r, "Cannot save a copy of %s in " ROOT_ACCEPTED_DIR ": %m", path);
                } else if (first) {
                        result.index = i;
                        result.changed = st.st_ctim;
                }
        }
        /* After a refused reload, the old groups stay in force. */
        if (starting || !result.files.objection.message[0]) {
                r = save_group_names();
                if (r < 0)
                        log_warning_errno(r, "Cannot write " GROUPS_PATH ": %m");
        }
        r = write_file_atomic(RESULT_PATH,
                &(FileContents){ .bytes = &result, .size = sizeof(result), .group_readable = true });
        return r < 0 ? log_error_errno(r, "Cannot write " RESULT_PATH ": %m") : 0;
}
