/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "basic/names.h"
#include "conf/conf.h"
#include "state/paths.h"

#include <dirent.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>

/* Truncates the path to its first component that this process may not pass. */
static void find_obstacle(char *path) {
        for (char *slash = path; *slash && (slash = strchr(slash + 1, '/'));) {
                *slash = '\0';
                if (faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) < 0)
                        return;
                *slash = '/';
        }
}

int conf_refuse_access(ConfError *ret_error, const char *path, const char *what, int error) {
        const struct passwd *user = abs(error) == EACCES ? getpwuid(geteuid()) : NULL;
        const struct group *group = user ? getgrgid(user->pw_gid) : NULL;
        char obstacle[4096];
        struct stat st;

        if (!group || geteuid() == 0)
                return conf_refuse(ret_error, path, 0, "%s: %s", what, strerror(abs(error)));
        if (!starts_with(user->pw_name, EXEC_USER)) /* not one of our services */
                return conf_refuse(ret_error, path, 0, "%s: %s for the user %s; run the command as root",
                        what, strerror(EACCES), user->pw_name);
        COPY_STRING(obstacle, path);
        find_obstacle(obstacle);
        if (stat(obstacle, &st) < 0 || strchr(obstacle, '\''))
                return conf_refuse(ret_error, path, 0,
                        "%s: %s for the user %s; replace a link by a copy that this user can read", what,
                        strerror(EACCES), user->pw_name);
        /* Several users need our directories, and which others need a foreign one is unknown. */
        if (S_ISDIR(st.st_mode) && !starts_with(obstacle, CONFDIR "/"))
                return conf_refuse(ret_error, path, 0, "%s: %s for the user %s; run: chmod %s '%s'", what,
                        strerror(EACCES), user->pw_name, streq(obstacle, CONFDIR) ? "a+rx" : "a+x",
                        obstacle);
        return conf_refuse(ret_error, path, 0,
                "%s: %s for the user %s; run: chgrp %s '%s' && chmod g+rX '%s'", what, strerror(EACCES),
                user->pw_name, group->gr_name, obstacle, obstacle);
}

static int read_conf(const char *path, int fd, char **ret, size_t *ret_size, ConfError *ret_error) {
        _cleanup_free_ char *text = NULL;
        struct stat st;

        if (fstat(fd, &st) < 0)
                return conf_refuse(ret_error, path, 0, "cannot be read: %m");
        if (!S_ISREG(st.st_mode))
                return conf_refuse(ret_error, path, 0, "is not a regular file");
        if (st.st_size > CONF_FILE_MAX)
                return conf_refuse(ret_error, path, 0, "the file is larger than %d bytes", CONF_FILE_MAX);
        text = malloc((size_t) st.st_size + 1);
        if (!text)
                return -ENOMEM;
        ssize_t n = read_all(fd, text, (size_t) st.st_size);
        if (n < 0)
                return conf_refuse(ret_error, path, 0, "cannot be read: %s", strerror((int) -n));
        *ret_size = (size_t) n;
        *ret = TAKE(text, NULL);
        return 0;
}

/* A dangling symlink is a configuration error, not a missing file. */
static bool is_symlink(const char *path) {
        struct stat st;
        bool yes = lstat(path, &st) == 0 && S_ISLNK(st.st_mode);

        errno = ENOENT;
        return yes;
}

int conf_parse_file(
        const char *path, const ConfItem *items, size_t n_items, void *userdata, ConfError *ret_error) {
        return conf_parse_file_as(path, path, items, n_items, userdata, ret_error);
}

int conf_parse_file_as(const char *path, const char *shown, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error) {
        _cleanup_close_ int fd = state_open_path(path, 0);
        _cleanup_free_ char *text = NULL;
        size_t size = 0;

        if (fd == -ENOENT && !is_symlink(path))
                return -ENOENT;
        if (fd < 0)
                return conf_refuse_access(ret_error, path, "cannot be opened", fd);
        int r = read_conf(shown, fd, &text, &size, ret_error);
        if (text) {
                r = conf_parse(shown, text, size, items, n_items, userdata, ret_error);
                explicit_bzero(text, size); /* some files have passwords */
        }
        return r;
}

/* alphasort() would follow the user's locale. */
static int compare_names(const struct dirent **a, const struct dirent **b) {
        return strcmp((*a)->d_name, (*b)->d_name);
}

static int call_each(const char *directory, const char *name, size_t n_stem,
        int (*each)(const char *path, const char *stem, void *userdata), void *userdata) {
        char path[4096], stem[256];
        int n = snprintf(path, sizeof(path), "%s/%s", directory, name);

        if (n < 0 || (size_t) n >= sizeof(path) || n_stem >= sizeof(stem))
                return -ENAMETOOLONG;
        memcpy(stem, name, n_stem);
        stem[n_stem] = '\0';
        return each(path, stem, userdata);
}

int conf_each_file(const char *directory, const char *suffix,
        int (*each)(const char *path, const char *stem, void *userdata), void *userdata) {
        size_t n_suffix = strlen(suffix);
        _cleanup_close_ int fd = state_open_path(directory, O_DIRECTORY);
        struct dirent **entries;

        if (fd < 0)
                return fd == -ENOENT ? 0 : fd;
        int n = scandirat(fd, ".", &entries, NULL, compare_names), r = 0;
        if (n < 0)
                return -errno;
        for (int i = 0; i < n; i++) {
                const char *name = entries[i]->d_name;
                size_t length = strlen(name);

                if (r >= 0 && name[0] != '.' && length > n_suffix && streq(name + length - n_suffix, suffix))
                        r = call_each(directory, name, length - n_suffix, each, userdata);
                free(entries[i]);
        }
        free(entries);
        return r < 0 ? r : 0;
}
