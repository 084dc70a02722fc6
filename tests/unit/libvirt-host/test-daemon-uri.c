/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "qemu/daemon-uri.h"
#include "scratch.h"

Test(daemon_uri, accepts_local_system_daemons) {
        static const struct {
                const char *uri, *driver, *socket, *read_only;
        } table[] = {
                { "qemu:///system", "qemu", "", "qemu:///system" },
                { "qemu+unix:///system", "qemu", "", "qemu+unix:///system" },
                { "lxc:///", "lxc", "", "lxc:///" },
                { "qemu:///system?mode=direct", "qemu", "", "qemu:///system?mode=direct" },
                { "test+unix:///default?socket=/run/libvirt/libvirt-sock", "test",
                        "/run/libvirt/libvirt-sock",
                        "test+unix:///default?socket=/run/libvirt/libvirt-sock-ro" },
                { "qemu:///system?socket=/var/run/libvirt/x-sock&mode=legacy", "qemu",
                        "/var/run/libvirt/x-sock",
                        "qemu:///system?socket=/var/run/libvirt/x-sock-ro&mode=legacy" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ char *read_only = daemon_uri_read_only(table[i].uri);
                DaemonUri u;

                cr_assert(daemon_uri_parse(table[i].uri, &u), "%s", table[i].uri);
                cr_expect_str_eq(u.driver, table[i].driver);
                cr_expect_str_eq(u.socket, table[i].socket);
                cr_expect_str_eq(read_only, table[i].read_only);
        }
}

Test(daemon_uri, rejects_all_other_uris) {
        static const char *const table[] = {
                "",
                "qemu",
                "://system",
                ":///system",
                "test:///default",
                "test:///system",
                "test:///tmp/domains.xml",
                "qemu:///session",
                "qemu+unix:///session",
                "qemu:///embed?root=/tmp",
                "qemu:///sys",
                "qemu:///system/",
                "qemu://host/system",
                "qemu+unix://host/system",
                "qemu+ssh:///system",
                "qemu+ssh://host/system",
                "qemu+ext:///system?command=/tmp/x",
                "qemu+tcp:///system",
                "qemu+unix+ssh:///system",
                "qemu+unix:///system?command=/tmp/x",
                "qemu:///system?socket=run/x",
                "qemu:///system?socket=",
                "qemu:///system?socket=%2Ftmp%2Fx",
                "qemu:///system?socket=/tmp/x",
                "qemu:///system?socket=/run/fence-virt/exec.sock",
                "qemu:///system?socket=/run/libvirt/",
                "qemu:///system?socket=/run/libvirt/../fence-virt/exec.sock",
                "qemu:///system?socket=/run/libvirt/qemu/channel",
                "qemu:///system?socket=/run/libvirt/x&socket=/run/libvirt/y",
                "qemu:///system?socket=/run/libvirt/x;socket=/run/libvirt/y",
                "qemu:///system?socket=/run/libvirt/x#y",
                "test+unix:///var/lib/fence-virt/domains.xml",
                "qemu:///system?authfile=/etc/shadow",
                "qemu:///system?mode=legacy&pkipath=/tmp",
                "averyveryverylongdriver:///system",
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                DaemonUri u = { .driver = "untouched" };

                cr_expect_not(daemon_uri_parse(table[i], &u), "%s", table[i]);
                cr_expect_str_eq(u.driver, "untouched");
        }
}

Test(daemon_uri, only_read_only_sockets_of_libvirt_count_as_read_only) {
        static const struct {
                const char *path;
                bool read_only;
        } table[] = {
                { "/run/libvirt/libvirt-sock-ro", true },
                { "/var/run/libvirt/libvirt-sock-ro", true },
                { "/run/libvirt/virtqemud-sock-ro", true },
                { "", false },
                { "libvirt-sock-ro", false },
                { "/run/libvirt/libvirt-sock", false },
                { "/run/libvirt/libvirt-admin-sock", false },
                { "/run/libvirt/virtlogd-sock", false },
                { "/run/libvirt/libvirt-sock-ro.old", false },
                { "/run/libvirt/libvirt-sock-ro/../libvirt-sock", false },
                { "/run/libvirt/../fence-virt/libvirt-sock-ro", false },
                { "/run/libvirt/qemu/libvirt-sock-ro", false },
                { "/tmp/libvirt-sock-ro", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(
                        daemon_socket_is_read_only(table[i].path), table[i].read_only, "%s", table[i].path);
}

#define BOTH    "usr/sbin/libvirtd", "usr/sbin/virtqemud"
#define ENABLED "etc/systemd/system/sockets.target.wants/"
#define MASK    "etc/systemd/system/libvirtd.socket"

static void make_file(const char *name) {
        char path[256];

        for (const char *slash = strchr(name, '/'); slash; slash = strchr(slash + 1, '/')) {
                (void) snprintf(path, sizeof(path), "root/%.*s", (int) (slash - name), name);
                (void) mkdir(scratch_path(path), 0700);
        }
        (void) snprintf(path, sizeof(path), "root/%s", name);
        if (streq(name, MASK))
                cr_assert_eq(symlink("/dev/null", scratch_path(path)), 0);
        else
                scratch_write_text(path, "");
}

Test(daemon_uri, names_the_daemon_that_the_host_uses, .init = scratch_set_up, .fini = scratch_tear_down) {
        static const struct {
                const char *uri, *daemon, *files[5];
        } table[] = {
                { "qemu:///system", "libvirtd", {} },
                { "qemu:///system", "libvirtd", { "usr/sbin/libvirtd" } },
                { "qemu:///system", "virtqemud", { "usr/sbin/virtqemud" } },
                { "qemu:///system", "libvirtd", { BOTH, "run/libvirt/virtlogd-sock" } },
                { "qemu:///system", "virtqemud", { BOTH, ENABLED "virtqemud.socket" } },
                { "qemu:///system", "virtqemud", { BOTH, "run/libvirt/virtqemud-sock" } },
                { "qemu:///system", "virtqemud", { BOTH, "run/libvirt/virtnetworkd-sock" } },
                { "qemu:///system", "libvirtd",
                        { BOTH, ENABLED "virtnetworkd.socket", ENABLED "libvirtd.socket" } },
                { "qemu:///system", "virtqemud", { BOTH, MASK } },
                { "lxc:///", "virtlxcd", { "usr/sbin/virtlxcd" } },
                { "qemu:///system?socket=/run/libvirt/virtqemud-sock", "virtqemud", { BOTH } },
                { "qemu:///system?socket=/run/libvirt/libvirt-sock", "libvirtd", { BOTH } },
                { "qemu:///system?socket=/run/libvirt/libvirt-sock", "virtproxyd", { BOTH, MASK } },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char daemon[DAEMON_NAME_SIZE];
                DaemonUri uri;

                scratch_mkdir("root");
                for (const char *const *file = table[i].files; *file; file++)
                        make_file(*file);
                cr_assert(daemon_uri_parse(table[i].uri, &uri));
                daemon_uri_daemon(&uri, scratch_path("root"), daemon);
                cr_expect_str_eq(daemon, table[i].daemon, "row %zu: %s", i, daemon);
                scratch_remove(scratch_path("root"));
        }
}
