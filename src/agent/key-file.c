/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "key-file.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "io.h"
#include "transport-stream.h"
#include "transport.h"

#include <stdio.h>
#include <sys/stat.h>

KeySearchPath key_search_path(void) {
        return (KeySearchPath){
                .service_credentials = getenv("CREDENTIALS_DIRECTORY"),
                .system_credentials = KEY_SYSTEM_CREDENTIALS,
                .file = LEGACY_KEY_PATH,
        };
}

/* True also for a dangling symbolic link, and for a file in a directory that we may not search. */
static bool may_exist(const char *path) {
        struct stat st;

        return lstat(path, &st) >= 0 || errno != ENOENT;
}

int key_file_find(const KeySearchPath *search, char **ret) {
        const char *const directories[] = { search->service_credentials, search->system_credentials };

        for (size_t i = 0; i < ELEMENTSOF(directories); i++) {
                _cleanup_free_ char *path = NULL;

                if (!directories[i] || !*directories[i])
                        continue;
                if (asprintf(&path, "%s/" KEY_CREDENTIAL, directories[i]) < 0)
                        return -ENOMEM;
                if (may_exist(path)) {
                        *ret = TAKE(path, NULL);
                        return 1;
                }
        }
        if (!search->file || !may_exist(search->file))
                return 0;
        *ret = strdup(search->file);
        return *ret ? 1 : -ENOMEM;
}

/* systemd sets the mode of credentials, and the user cannot change it. */
static bool is_credential(const char *path) {
        return starts_with(path, "/run/credentials/");
}

/* vsock identifies the peer machine, but not the user: any user on the host can bind an unprivileged port. */
static int check_keyless(const Options *o) {
        if (o->cid != VSOCK_CID_HOST)
                return log_error_errno(ENOKEY,
                        "Without a key, only the host (CID 2) is trusted over vsock, not CID %u. Copy its key to %s",
                        o->cid, o->key_file);
        if (vsock_port(o, false) > VSOCK_PORT_RESERVED_MAX)
                return log_error_errno(ENOKEY,
                        "Refusing to use unprivileged vsock port %u without a key: any user on the host could reply; "
                        "use port %d, or copy the host's key to %s",
                        o->port, VSOCK_PORT_UNSIGNED, o->key_file);
        log_debug("%s does not exist, continuing without a key", o->key_file);
        return 0;
}

/* Accepts a world-readable key, as Debian's fence_xvm does: dd creates key files with mode 0644. */
int key_file_load(const Options *o, AuthKey **ret) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, o->key_file, 0);
        struct stat st;
        int r;

        if (fd < 0)
                r = fd;
        else if (o->task == TASK_VALIDATE)
                r = auth_key_load_fd(fd, 0, ret, NULL);
        else
                r = auth_key_load_fd_lazy(fd, ret);
        if (r == -ENOENT && !o->has_key_file && transport_choose(o)->key == KEY_UNLESS_ABSENT)
                return check_keyless(o);
        if (r < 0) {
                log_error("Invalid key file: '%s' (%s)", o->key_file, auth_key_error_hint(r));
                if (r == -ENOENT && o->program->multicast && discover_has_port())
                        log_error("This guest has the channel " DISCOVER_PORT
                                  ", which needs no key. To use it, run fence_virt instead of %s",
                                o->program->name);
                return r;
        }
        log_debug("Using key %s%s", o->key_file, auth_key_is_fx2_only(*ret) ? " (FX2-only)" : "");
        if (fstat(fd, &st) >= 0 && st.st_mode & (S_IRWXG | S_IRWXO) && !is_credential(o->key_file) &&
                (o->task == TASK_VALIDATE || o->debug > 0))
                log_warning(
                        "Other users can access key file %s. Run: chmod 0600 %s", o->key_file, o->key_file);
        return 0;
}
