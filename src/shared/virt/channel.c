/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel-port.h"

#include <stdio.h>
#include <string.h>

/* The path relative to the directory, or NULL if it is not below it. */
static const char *below(const char *path, const char *directory) {
        size_t n = strlen(directory);

        return strncmp(path, directory, n) == 0 && path[n] == '/' ? path + n + 1 : NULL;
}

/* True if the port's name or directory assigns it to fencing. */
static bool is_fence_port(const Port *p, char *const *bind_directories) {
        for (char *const *d = bind_directories; d && *d; d++) {
                const char *name = below(p->path, *d);

                if (name && !strchr(name, '/'))
                        return true;
        }
        return p->named;
}

/* Adds each path once: the first console repeats the first serial port. */
static void add(Channels *c, Sockets *s, const char *path) {
        for (size_t i = 0; i < s->n; i++)
                if (strcmp(s->paths[i], path) == 0)
                        return;
        if (s->n >= SOCKETS_MAX)
                c->unserved = "it has more than 16 channels";
        else
                (void) snprintf(s->paths[s->n++], SOCKET_PATH_SIZE, "%s", path);
}

static void add_connect_port(Channels *c, const Port *p, bool for_fencing) {
        const char *path = p->path;
        char own[SOCKET_PATH_SIZE];

        (void) snprintf(own, sizeof(own), CHANNEL_VM_DIR "/%s.sock", c->uuid);
        if (strcmp(path, own) == 0)
                c->own_socket = true;
        else if (below(path, CHANNEL_VM_DIR)) {
                c->unserved = "below " CHANNEL_VM_DIR " a domain may only use UUID.sock, with its own UUID "
                              "in lower case";
                return;
        }
        if (!for_fencing && !below(path, CHANNEL_DIR))
                return;
        add(c, &c->connects, path);
        if (!p->reconnects)
                c->flaw =
                        "without <reconnect enabled='yes' timeout='1'/>, QEMU does not connect again after "
                        "the listener restarts";
        else if (strcmp(path, CHANNEL_SHARED) == 0 && !p->keeps_owner)
                c->flaw = "without <seclabel model='dac' relabel='no'/>, libvirt changes the owner of the "
                          "shared socket";
}

static void add_bind_port(Channels *c, const char *path, bool for_fencing) {
        char unit[UNIT_NAME_SIZE];

        if (below(path, CHANNEL_DIR))
                c->unserved = "systemd creates the sockets below " CHANNEL_DIR ": change mode='bind' to "
                              "mode='connect'";
        else if (for_fencing && unit_name_dial(path, unit) < 0)
                c->unserved = "its path is too long for a unit name";
        else if (for_fencing)
                add(c, &c->binds, path);
}

void channels_add_port(Channels *c, const Port *p, char *const *bind_directories) {
        c->has_name = c->has_name || p->named;
        if (!p->is_unix || (!p->connects && !p->binds))
                return;
        if (p->path_error < 0) {
                if (p->binds && p->named && p->path_error == -ENOENT)
                        c->unassigned = true;
                else if (p->binds && p->named)
                        c->unserved = "its path is not a valid socket path";
                return;
        }
        if (p->connects)
                add_connect_port(c, p, is_fence_port(p, bind_directories));
        else
                add_bind_port(c, p->path, is_fence_port(p, bind_directories));
}

/* A restarted libvirtd reports a tab as a space, because it has parsed its own XML. */
static bool is_same(const char *reported, const char *path) {
        while (*reported && (*reported == *path || (*reported == ' ' && *path == '\t'))) {
                reported++;
                path++;
        }
        return *reported == *path;
}

static bool has(const Sockets *s, const char *path) {
        for (size_t i = 0; i < s->n; i++)
                if (is_same(s->paths[i], path))
                        return true;
        return false;
}

bool channels_any(const Channels *c) {
        return c->binds.n > 0 || c->connects.n > 0 || c->unassigned;
}

bool channels_have(const Channels *c, const char *path) {
        char normal[SOCKET_PATH_SIZE];

        return path_normalize(path, strlen(path), normal) == 0 &&
               (has(&c->binds, normal) || has(&c->connects, normal));
}
