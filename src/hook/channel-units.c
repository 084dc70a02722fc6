/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "channel/socket-access.h"
#include "hook.h"
#include "qemu/domain-files.h"

#include <stdio.h>

int channel_units_parse(
        const ChannelsConf *conf, const char *name, const char *xml, size_t size, Channels *ret) {
        const char *reason = NULL;
        int r = channels_parse(xml, size, conf->bind_directories, ret, &reason);
        if (r == -EBADMSG)
                return log_error_errno(r, "Domain %s: invalid XML: %s", name, reason);
        return r < 0 ? log_error_errno(r, "Domain %s: cannot read its XML: %m", name) : 0;
}

int channel_units_read(const ChannelsConf *conf, const char *name, int fd, Channels *ret) {
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;
        int r = domain_file_read(fd, &xml, &size);

        return r < 0 ? log_error_errno(r, "Domain %s: cannot read its XML: %m", name)
                     : channel_units_parse(conf, name, xml, size, ret);
}

static int start_or_stop(Systemd *s, const char *unit, bool wait, ChannelUnitFlags flags) {
        return flags & UNITS_STOP ? systemd_stop(s, unit) : systemd_start(s, unit, wait);
}

/* The path contains the domain's name. systemd 255 to 257 cannot expose a path with a quote or a tab to the listener,
 * so it gets a symlink instead. */
static int update_link(
        const Channels *channels, size_t i, ChannelUnitFlags flags, char ret[static SOCKET_PATH_SIZE]) {
        (void) snprintf(ret, SOCKET_PATH_SIZE, CHANNEL_DIR "/%s.%zu", channels->uuid, i);
        if ((unlink(ret) < 0 && errno != ENOENT) ||
                (!(flags & UNITS_STOP) && symlink(channels->binds.paths[i], ret) < 0))
                return log_error_errno(
                        errno, "Cannot update the link %s to %s: %m", ret, channels->binds.paths[i]);
        return 0;
}

static int apply_dial_unit(Systemd *s, const Channels *channels, size_t i, ChannelUnitFlags flags) {
        char unit[UNIT_NAME_SIZE], link[SOCKET_PATH_SIZE];
        const char *path = channels->binds.paths[i];
        int r;

        if (strpbrk(path, "\"'\t")) {
                r = update_link(channels, i, flags, link);
                if (r < 0)
                        return r;
                path = link;
        }
        r = unit_name_dial(path, unit);
        return r < 0 ? r : start_or_stop(s, unit, false, flags);
}

static int first_error(int r, int k) {
        return r < 0 ? r : k;
}

int channel_units_apply(Systemd *s, const char *name, const Channels *channels, ChannelUnitFlags flags) {
        char unit[UNIT_NAME_SIZE];
        int r = 0;

        if (channels->own_socket && flags & UNITS_SOCKET) {
                unit_name_vm(channels->uuid, ".socket", unit);
                r = start_or_stop(s, unit, true, flags);
        }
        if (channels->own_socket && flags & UNITS_STOP) {
                unit_name_vm(channels->uuid, ".service", unit);
                r = first_error(r, systemd_stop(s, unit));
        }
        for (size_t i = 0; i < channels->binds.n && flags & UNITS_DIAL; i++)
                r = first_error(r, apply_dial_unit(s, channels, i, flags));
        if (r < 0)
                log_error("Domain %s: cannot %s the listeners of its fence channels", name,
                        flags & UNITS_STOP ? "stop" : "start");
        return r;
}

typedef struct StartContext {
        Systemd *systemd;
        const ChannelsConf *conf;
        uid_t *users; /* that the shared socket must admit */
        size_t n_users;
} StartContext;

bool channel_units_need_access(const Channels *channels) {
        return (channels->own_socket || channels_have(channels, CHANNEL_SHARED)) &&
               socket_access_is_needed(CHANNEL_SHARED, channels);
}

static int admit_users(const char *path, const uid_t *users, size_t n) {
        int r = socket_access_set(path, users, n, false);

        return r < 0 ? log_error_errno(r, "Cannot admit the users of QEMU to %s by an ACL: %m", path) : 0;
}

static int admit_domain(StartContext *context, const char *name, const Channels *channels) {
        char path[SOCKET_PATH_SIZE];
        uid_t user;

        if (!channel_units_need_access(channels))
                return 0;
        int r = socket_access_find_user(channels, &user);
        if (r < 0)
                return log_error_errno(
                        r, "Domain %s: cannot find the user of its DAC label %s", name, channels->dac_label);
        if (channels_have(channels, CHANNEL_SHARED)) {
                uid_t *users = array_grow(context->users, context->n_users, sizeof(*users));

                if (!users)
                        return log_error_errno(ENOMEM, "Domain %s: cannot admit its user: %m", name);
                context->users = users;
                users[context->n_users++] = user;
        }
        /* libvirt changes the owner of this socket, but not after it has been created again. */
        (void) snprintf(path, sizeof(path), CHANNEL_VM_DIR "/%s.sock", channels->uuid);
        return channels->own_socket ? admit_users(path, &user, 1) : 0;
}

static int start_for_domain(const char *name, int fd, void *userdata) {
        StartContext *context = userdata;
        Channels channels = {};
        int r = channel_units_read(context->conf, name, fd, &channels);

        if (r < 0)
                return r;
        if (channels.unserved)
                log_warning("Domain %s: a fence channel is not served: %s", name, channels.unserved);
        r = channel_units_apply(context->systemd, name, &channels, UNITS_SOCKET | UNITS_DIAL);
        return first_error(r, admit_domain(context, name, &channels));
}

int channel_units_start_all(const ChannelsConf *conf, const char *directory, uint64_t deadline_usec) {
        _cleanup_(systemd_freep) Systemd *s = NULL;
        int r = systemd_connect(SYSTEMD_SOCKET, deadline_usec, &s);

        if (r < 0)
                return r;
        r = systemd_is_active(s, SERIAL_SOCKET_UNIT);
        if (r <= 0)
                return r;

        StartContext context = { .systemd = s, .conf = conf };
        r = domain_files_each(directory, start_for_domain, &context);
        r = first_error(r, admit_users(CHANNEL_SHARED, context.users, context.n_users));
        free(context.users);
        return r;
}
