/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/cluster-key.h"

#include "corosync-conf.h"
#include "file-io.h"
#include "log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define COPY_PATH "/run/fence-virt-key/corosync.authkey"
#define MISSING \
        "Backend=cluster needs this key; make it with corosync-keygen, copy it to every host, and restart fence-virt-exec.service"

typedef struct Secret {
        CorosyncKey conf;
        uint8_t bytes[AUTH_KEY_MAX + 1];
        size_t size;
} Secret;

static void secret_done(Secret *s) {
        explicit_bzero(s, sizeof(*s));
}

static int read_original(Secret *s, ConfError *ret_error) {
        Nodes nodes = {};

        if (access(COROSYNC_KEY, F_OK) < 0)
                (void) nodes_read(COROSYNC_CONF, &nodes, &s->conf, ret_error);
        if (!s->conf.file[0] && s->conf.text[0]) {
                s->size = strlen(s->conf.text);
                memcpy(s->bytes, s->conf.text, s->size);
                return 0;
        }
        const char *path = s->conf.file[0] ? s->conf.file : COROSYNC_KEY;
        ssize_t n = read_file(AT_FDCWD, path, 0, s->bytes, sizeof(s->bytes));
        if (n <= 0)
                return conf_refuse(ret_error, path, 0, MISSING);
        s->size = (size_t) n;
        return 0;
}

int cluster_key_check(ConfError *ret_error) {
        _cleanup_(secret_done) Secret s = {};

        return read_original(&s, ret_error);
}

int cluster_key_copy(void) {
        _cleanup_(secret_done) Secret s = {};

        if (read_original(&s, &(ConfError){}) < 0)
                return 0;
        int r = write_file_atomic(
                COPY_PATH, &(FileContents){ .bytes = s.bytes, .size = s.size, .group_readable = true });
        return r < 0 ? log_error_errno(r, "Failed to write " COPY_PATH ": %m") : 0;
}

int cluster_key_load(const char *credentials, AuthKey **ret, ConfError *ret_error) {
        char path[PATH_MAX], start[4];
        unsigned warnings;

        (void) snprintf(path, sizeof(path), "%s/corosync.authkey", credentials);
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
        /* The unit sets the credential to "none" if the file does not exist. */
        if (fd < 0 ||
                (pread(fd, start, sizeof(start), 0) == sizeof(start) && memcmp(start, "none", 4) == 0)) {
                safe_close(fd);
                fd = open(COPY_PATH, O_RDONLY | O_CLOEXEC);
        }
        if (fd < 0)
                return conf_refuse(ret_error, COROSYNC_KEY, 0, MISSING);
        int r = auth_key_load_fd(fd, S_IWGRP | S_IXGRP | S_IRWXO, ret, &warnings);
        return r >= 0 || r == -ENOMEM
                       ? r
                       : conf_refuse(ret_error, COROSYNC_KEY, 0, "%s", auth_key_error_hint(r));
}
