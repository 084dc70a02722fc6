/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/daemon-uri.h"
#include "basic/names.h"

#include <limits.h>
#include <stdio.h>

#define SOCKET_PARAMETER "socket="

static bool text_equals(const char *text, size_t n, const char *what) {
        return n == strlen(what) && memcmp(text, what, n) == 0;
}

/* Only libvirt creates sockets there. A program posing as libvirt could control what we start. */
static bool is_libvirt_socket(const char *path, size_t n) {
        static const char *const directories[] = { "/run/libvirt/", "/var/run/libvirt/" };
        size_t k = 0;

        for (size_t i = 0; i < ELEMENTSOF(directories); i++)
                if (n > strlen(directories[i]) && text_equals(path, strlen(directories[i]), directories[i]))
                        k = strlen(directories[i]);
        return k > 0 && !memchr(path + k, '/', n - k);
}

static bool copy_text(char *to, size_t size, const char *from, size_t n) {
        if (n == 0 || n >= size)
                return false;
        memcpy(to, from, n);
        to[n] = '\0';
        return true;
}

/* The URI has no escapes, so libvirt opens exactly what is checked here. */
static bool parse_parameters(const char *p, DaemonUri *u) {
        while (*p) {
                size_t n = strcspn(p, "&;");

                if (starts_with(p, SOCKET_PARAMETER)) {
                        p += strlen(SOCKET_PARAMETER);
                        n -= strlen(SOCKET_PARAMETER);
                        if (u->socket[0] || !is_libvirt_socket(p, n) ||
                                !copy_text(u->socket, sizeof(u->socket), p, n))
                                return false;
                } else if (!starts_with(p, "mode="))
                        return false;
                p += n + (p[n] != '\0');
        }
        return true;
}

bool daemon_uri_parse(const char *uri, DaemonUri *ret) {
        const char *authority = strstr(uri, ":///"), *path = authority ? authority + 3 : NULL, *transport;
        DaemonUri u = {};
        size_t n;

        if (!path || strpbrk(uri, "%#") ||
                !copy_text(u.driver, sizeof(u.driver), uri, strspn(uri, "abcdefghijklmnopqrstuvwxyz")))
                return false;
        transport = uri + strlen(u.driver);
        if (transport == authority ? streq(u.driver, "test")
                                   : !text_equals(transport, (size_t) (authority - transport), "+unix"))
                return false;
        /* The test driver would load any other path as a file of domains. */
        n = strcspn(path, "?");
        if ((!text_equals(path, n, "/") && !text_equals(path, n, "/system") &&
                    !text_equals(path, n, "/default")) ||
                (path[n] && !parse_parameters(path + n + 1, &u)))
                return false;
        *ret = u;
        return true;
}

void daemon_uri_socket(const DaemonUri *u, char ret[static DAEMON_SOCKET_SIZE]) {
        (void) snprintf(ret, DAEMON_SOCKET_SIZE, "%s", u->socket);
        if (u->socket[0])
                return;
        (void) snprintf(ret, DAEMON_SOCKET_SIZE, "/run/libvirt/virt%sd-sock", u->driver);
        if (access(ret, F_OK) < 0)
                (void) snprintf(ret, DAEMON_SOCKET_SIZE, "/run/libvirt/libvirt-sock");
}

static bool has_file(const char *root, const char *prefix, const char *daemon, const char *suffix) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s%s%s%s", root, prefix, daemon, suffix);
        return access(path, F_OK) >= 0;
}

static bool is_libvirtd_usable(const char *root) {
        char path[PATH_MAX], target[sizeof("/dev/null") + 1] = "";

        (void) snprintf(path, sizeof(path), "%s/etc/systemd/system/libvirtd.socket", root);
        if (readlink(path, target, sizeof(target) - 1) > 0 && streq(target, "/dev/null"))
                return false;
        return has_file(root, "/usr/sbin/", "libvirtd", "");
}

static bool is_in_use(const char *root, const char *daemon) {
        return has_file(root, "/run/libvirt/", daemon, "-sock") ||
               has_file(root, ENABLED_DIR "/", daemon, ".socket");
}

/* Both kinds may be installed. virtlogd and virtlockd tell nothing, since they serve libvirtd too. */
static bool is_modular(const char *root, const char *own) {
        static const char *const daemons[] = { "virtnetworkd", "virtnwfilterd", "virtstoraged" };

        if (!has_file(root, "/usr/sbin/", own, ""))
                return false;
        if (is_in_use(root, own))
                return true;
        /* One of these may be left over from a trial. */
        for (size_t i = 0; i < ELEMENTSOF(daemons); i++)
                if (is_in_use(root, daemons[i]) && !is_in_use(root, "libvirtd"))
                        return true;
        return !is_libvirtd_usable(root);
}

void daemon_uri_daemon(const DaemonUri *u, const char *root, char ret[static DAEMON_NAME_SIZE]) {
        (void) snprintf(ret, DAEMON_NAME_SIZE, "virt%sd", u->driver);
        if (strstr(u->socket, ret))
                return;
        if (!is_modular(root, ret))
                (void) snprintf(ret, DAEMON_NAME_SIZE, "libvirtd");
        else if (u->socket[0])
                (void) snprintf(ret, DAEMON_NAME_SIZE, "virtproxyd"); /* it has libvirtd's socket */
}

char *daemon_uri_read_only(const char *uri) {
        const char *parameter = strstr(uri, SOCKET_PARAMETER);
        size_t n = parameter ? (size_t) (parameter - uri) + strcspn(parameter, "&;") : strlen(uri);
        char *r;

        return asprintf(&r, "%.*s%s%s", (int) n, uri, parameter ? "-ro" : "", uri + n) < 0 ? NULL : r;
}

bool daemon_socket_is_read_only(const char *path) {
        const char *suffix = strstr(path, "-sock-ro");

        return suffix && streq(suffix, "-sock-ro") && is_libvirt_socket(path, strlen(path));
}

bool uri_is_local_qemu(const char *uri) {
        return streq(uri, "qemu:///system") || streq(uri, "qemu+unix:///system");
}
