/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Explains why the executor rejects or ignores files in CONFDIR. */

#include "check.h"
#include "doctor/checks.h"
#include "doctor/misspelling.h"
#include "doctor/sed-command.h"
#include "file-io.h"

#include <ctype.h>
#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

typedef struct Inspection {
        Doctor *doctor;
        uid_t uid; /* of the executor */
        gid_t gid;
} Inspection;

static Problem *add(Doctor *d, const char *id, const char *path, const struct stat *st, const char *what) {
        Problem *p = problem_add(&d->checks, SEVERITY_FAIL, id, path, "%s %s", path, what);

        problem_cause(p,
                "it belongs to user %u and group %u, and has mode %04o. The executor runs as " EXEC_USER
                ", and loads no change while a file is rejected",
                (unsigned) st->st_uid, (unsigned) st->st_gid, st->st_mode & 07777);
        return p;
}

/* `bits` are those for others. */
static bool may(const Inspection *i, const struct stat *st, mode_t bits) {
        unsigned shift = st->st_uid == i->uid ? 6 : st->st_gid == i->gid ? 3 : 0;

        return (st->st_mode >> shift & bits) == bits;
}

static int inspect_readable(const char *path, const char *stem, void *userdata) {
        const Inspection *i = userdata;
        _cleanup_free_ char *quoted = shell_quote(path);
        struct stat st;

        if (stat(path, &st) < 0 || may(i, &st, S_ISDIR(st.st_mode) ? S_IROTH | S_IXOTH : S_IROTH))
                return 0;
        Problem *p = add(i->doctor, "file-unreadable", path, &st, "cannot be read by the executor");
        problem_command(p, "chgrp " EXEC_USER " %s", quoted);
        problem_command(p, "chmod %s+rX %s", st.st_uid == i->uid ? "u" : "g", quoted);
        problem_command(p, RELOAD_COMMAND);
        return 0;
}

static void inspect_key_mode(Doctor *d, const char *path, const struct stat *st, const char *owner) {
        _cleanup_free_ char *quoted = shell_quote(path);
        bool exposed = st->st_mode & (S_IRWXG | S_IRWXO);
        Problem *p = exposed ? add(d, "key-exposed", path, st, "can be accessed by other users")
                             : add(d, "key-unreadable", path, st, "cannot be read by the executor");

        if (exposed)
                problem_cure(p,
                        "restrict the file. If another user may have read it, also run fence-virtctl key rotate");
        problem_command(p, "chown -h %s: %s", owner, quoted);
        problem_command(p, "chmod 0600 %s", quoted);
        problem_command(p, RELOAD_COMMAND);
}

static int inspect_key(const char *path, const char *stem, void *userdata) {
        const Inspection *i = userdata;
        struct stat st;

        if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
                (st.st_uid != i->uid || (st.st_mode & 0477) != 0400))
                inspect_key_mode(i->doctor, path, &st, EXEC_USER);
        return 0;
}

/* Reports all such files at once, whereas the executor stops at the first. */
static void inspect_permissions(Doctor *d) {
        static const char *const paths[] = { CONFDIR, CONFDIR "/fence-virt.conf",
                CONFDIR "/fence-virt.conf.d", GROUP_FILES_DIR, CONFDIR "/keys" };
        const struct passwd *user = getpwnam(EXEC_USER);
        struct stat st;

        if (!user)
                return;
        Inspection i = { d, user->pw_uid, user->pw_gid };
        for (size_t k = 0; k < ELEMENTSOF(paths); k++)
                (void) inspect_readable(paths[k], NULL, &i);
        (void) conf_each_file(CONFDIR "/fence-virt.conf.d", ".conf", inspect_readable, &i);
        (void) conf_each_file(GROUP_FILES_DIR, ".conf", inspect_readable, &i);
        (void) conf_each_file(CONFDIR "/keys", ".key", inspect_key, &i);
        if (stat(LEGACY_KEY_PATH, &st) == 0 && S_ISREG(st.st_mode) && st.st_mode & (S_IRWXG | S_IRWXO))
                inspect_key_mode(d, LEGACY_KEY_PATH, &st, "root");
}

/* Adds a command if the message is about a misspelled key or section. */
static void correct_spelling(Problem *p, const char *path, const char *message) {
        _cleanup_free_ char *text = NULL;
        Misspelling m;

        if (!strstr(message, MISSPELLING_MARKER) ||
                read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &text) < 0 ||
                !misspelling_find(text, message, &m))
                return;
        _cleanup_free_ char *command = sed_command(path, text, m.start, m.end, m.right.name);
        if (!command)
                return;
        problem_cure(p, "write %s instead of %.*s", m.right.name, (int) (m.end - m.start), text + m.start);
        problem_command(p, "%s", command);
        problem_command(p, RELOAD_COMMAND);
}

/* A bundle that includes a private key must not be made readable. */
static void correct_ca_file(const Doctor *d, Problem *p, const char *path) {
        _cleanup_free_ char *quoted = shell_quote(path), *text = NULL;
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);
        struct stat st;

        if (fd < 0 || fstat(fd, &st) < 0 || st.st_mode & S_IROTH ||
                read_all_alloc(fd, CONF_FILE_MAX, &text) < 0 || !strstr(text, "BEGIN CERTIFICATE") ||
                strstr(text, "PRIVATE KEY"))
                return;
        problem_cure(p, "make the certificate readable");
        problem_command(p, "chmod a+r %s", quoted);
        if (strcmp(d->health.backend, "amqp") == 0)
                problem_command(p, "systemctl try-restart fence-virt-amqp.service");
        problem_command(p, RELOAD_COMMAND);
}

/* The message is "PATH: TEXT" or "PATH:LINE: TEXT". */
static void report_error(Doctor *d, const char *message) {
        _cleanup_free_ char *path = must(strndup(message, *message == '/' ? strcspn(message, ":") : 0));
        Problem *p = problem_add(&d->checks, SEVERITY_FAIL, "configuration-invalid", path,
                "the configuration is invalid, so no change to it takes effect");
        const char *rest = message + strlen(path);

        problem_cause(p, "%s", message);
        problem_cure(p, "correct the file, then run " RELOAD_COMMAND);
        if (*path && rest[0] == ':' && isdigit((unsigned char) rest[1]))
                correct_spelling(p, path, rest + 1);
        else if (*path && strstr(rest, "CaFile= cannot be opened"))
                correct_ca_file(d, p, path);
}

/* A file of another name is a backup, unless there is no group at all. */
static void find_misnamed_groups(Doctor *d) {
        _cleanup_(globfree) glob_t files = {};
        char text[4096];

        if (!doctor_find_problem(d, "no-groups") || glob(GROUP_FILES_DIR "/*", 0, NULL, &files) != 0)
                return;
        for (size_t i = 0; i < files.gl_pathc; i++) {
                const char *path = files.gl_pathv[i], *name = strrchr(path, '/') + 1;

                if (strstr(name, ".conf") || read_file_string(AT_FDCWD, path, 0, text, sizeof(text)) < 0 ||
                        !strstr(text, "[Group]"))
                        continue;
                _cleanup_free_ char *right = text_format(
                                            GROUP_FILES_DIR "/%.*s.conf", (int) strcspn(name, "."), name),
                                    *from = shell_quote(path), *to = shell_quote(right);
                Problem *p = problem_add(
                        &d->checks, SEVERITY_FAIL, "group-file-ignored", path, "%s is ignored", path);
                problem_cause(p, "the name of a group file must end in .conf");
                problem_command(p, "mv -n %s %s", from, to);
                problem_command(p, RELOAD_COMMAND);
        }
}

static bool is_reported(const Doctor *d, size_t first, const char *message) {
        for (size_t i = first; i < d->checks.n; i++) {
                const char *path = d->checks.list[i]->subject;

                if (starts_with(message, path))
                        return true;
        }
        return false;
}

/* Missing keys and exposed passwords have checks of their own. */
static void report_warnings(Doctor *d, char *messages) {
        for (char *line; (line = strsep(&messages, "\n"));) {
                if (!*line || strstr(line, "but there is no such key") ||
                        strstr(line, "can access the passwords"))
                        continue;
                Problem *p = problem_add(&d->checks, SEVERITY_WARN, "configuration-warning", "",
                        "the configuration may not mean what was intended");
                problem_cause(p, "%s", line);
                problem_cure(p, "correct the file, then run " RELOAD_COMMAND);
        }
}

void doctor_check_configuration(Doctor *d) {
        _cleanup_free_ char *messages = NULL;
        size_t first = d->checks.n;
        int r = check_configuration(&messages);

        if (r < 0) {
                Problem *p = problem_add(&d->checks, SEVERITY_FAIL, "configuration-invalid", "",
                        "the configuration cannot be checked");

                problem_cause(p, "cannot run " LIBEXECDIR "/fenced-exec: %s", strerror(-r));
                problem_cure(p, "reinstall the package");
                return;
        }
        if (r > 0) {
                problem_add(&d->checks, SEVERITY_OK, "configuration", "",
                        "the configuration in " CONFDIR " is valid");
                report_warnings(d, messages);
                find_misnamed_groups(d);
                return;
        }
        /* Warnings precede the error. */
        const char *error = "";
        for (char *rest = messages, *line; (line = strsep(&rest, "\n"));)
                error = *line ? line : error;
        inspect_permissions(d);
        if (!is_reported(d, first, error))
                report_error(d, error);
        /* Their cure is a reload, which would fail. */
        doctor_drop_problem(d, "configuration-rejected");
        doctor_drop_problem(d, "configuration-outdated");
}
