/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/secret-file.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "state/directories.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>

void secret_cleanse(Secret *s) {
        explicit_bzero(s, sizeof(*s));
}

int secret_parse(const char *value, void *target, const char **reason) {
        Secret *s = target;
        size_t n = strlen(value);

        /* A stored file with such a password must still open, so it counts as unset. */
        *reason = "the password is longer than 4095 bytes";
        if (n >= sizeof(s->text))
                return CONF_OBJECTION;
        memcpy(s->text, value, n + 1);
        *reason = "the quotes count as part of the password; remove them if they are not";
        return n >= 2 && (*value == '"' || *value == '\'') && value[n - 1] == *value ? CONF_WARNING : 0;
}

int secret_parse_text(const char *value, void *target, const char **reason) {
        char **text = target;

        *reason = "the value must not be empty";
        if (!*value)
                return -EINVAL;
        *text = strdup(value);
        return *text ? 0 : -ENOMEM;
}

int secret_source_parse(
        const SecretSource *s, const ConfItem *items, size_t n_items, void *userdata, ConfError *ret_error) {
        int r = conf_parse_file_as(s->path, s->shown, items, n_items, userdata, ret_error);

        return r == -ENOENT ? 0 : r;
}

int secret_verify_ca_file(const char *path, ConfError *ret_error) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);

        return fd < 0 ? conf_refuse_access(ret_error, path, "CaFile= cannot be opened", fd) : 0;
}

/* A removed file must not come back from its copy. */
static bool is_missing(const char *path) {
        char text[3];
        ssize_t n = read_file(AT_FDCWD, path, 0, text, sizeof(text));

        return n < 0 || (n == 1 && text[0] == '#');
}

int secret_file_load(const SecretFile *f, const char *directory, void *ret, ConfError *ret_error) {
        char path[PATH_MAX], copy[PATH_MAX], shown[PATH_MAX], copy_shown[PATH_MAX], why[CONF_ERROR_SIZE];
        const SecretSource current = { directory, path, shown }, accepted = { directory, copy, copy_shown };
        ConfError e = {};

        (void) snprintf(path, sizeof(path), "%s/%s", directory, f->name);
        (void) snprintf(copy, sizeof(copy), "%s/%s.accepted", directory, f->name);
        (void) snprintf(shown, sizeof(shown), CONFDIR "/%s", f->name);
        (void) snprintf(copy_shown, sizeof(copy_shown), ROOT_ACCEPTED_DIR "/%s", f->name);
        int r = f->read(&current, ret, &e);
        if (r == 0 && f->verify(ret, &e) < 0)
                r = CONF_OBJECTION;
        if (r == 0 || r == -ENOMEM)
                return r;
        (void) conf_error_format(&e, why, sizeof(why));
        if (!is_missing(path) && !is_missing(copy)) {
                if (r > 0)
                        f->done(ret);
                if (f->read(&accepted, ret, &(ConfError){}) >= 0) {
                        log_error("Keeping the old %s. %s", f->name, why);
                        return 0;
                }
                r = f->read(&current, ret, &e);
        }
        if (r < 0) {
                *ret_error = e;
                return r;
        }
        log_warning("%s", why);
        return 0;
}

static int become_user(const char *user, const char *path, ConfError *ret_error) {
        const struct passwd *p = getpwnam(user);

        if (p && initgroups(p->pw_name, p->pw_gid) >= 0 && setgid(p->pw_gid) >= 0 && setuid(p->pw_uid) >= 0)
                return 0;
        return conf_refuse(ret_error, path, 0, "cannot be checked as the user %s: %s", user,
                p ? strerror(errno) : "there is no such user; run systemd-sysusers");
}

int secret_file_check(const SecretFile *f, const char *directory, void *scratch) {
        char path[PATH_MAX];
        ConfError e = {};
        struct stat st;

        (void) prctl(PR_SET_DUMPABLE, 0);
        (void) snprintf(path, sizeof(path), "%s/%s", directory, f->name);
        if (!getenv(DOCTOR_VARIABLE) && stat(path, &st) >= 0 && S_ISREG(st.st_mode) &&
                (st.st_mode & (S_IRWXG | S_IRWXO)))
                log_warning("%s: users other than root can access the passwords in it; run: chmod 0600 %s",
                        path, path);
        int r = f->read(&(SecretSource){ directory, path, path, true }, scratch, &e);
        bool filled = r >= 0;
        if (r == 0 && geteuid() == 0)
                r = become_user(f->user, path, &e);
        if (r == 0)
                r = f->verify(scratch, &e);
        if (r == -ENOMEM)
                (void) conf_refuse(&e, path, 0, "cannot be checked: out of memory");
        if (r != 0)
                (void) printf("%s\n%u\n%s\n", e.path, e.line, e.message);
        else if (f->host_name)
                (void) puts(f->host_name(scratch));
        if (filled)
                f->done(scratch);
        return r == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

bool secret_file_parse_error(char *output, ConfError *ret_error) {
        const char *path = strsep(&output, "\n"), *number = strsep(&output, "\n"),
                   *message = strsep(&output, "\n");
        unsigned line = 0;

        if (!message || conf_parse_unsigned(number, &line, &(const char *){ NULL }) < 0)
                return false;
        (void) conf_refuse(ret_error, path, line, "%s", message);
        return true;
}
