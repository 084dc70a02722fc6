/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/libvirt-units.h"
#include "health/bus.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>

enum { UNIT_SIZE = 64 };

/* Like libvirt's client, prefers the driver's own daemon if its socket file exists. Also if other modular daemons are in use. */
static void choose_daemon(const Health *h, const DaemonUri *uri, char ret[static UNIT_SIZE]) {
        char path[DAEMON_SOCKET_SIZE], socket[2 * UNIT_SIZE], by_files[DAEMON_NAME_SIZE];

        (void) snprintf(ret, UNIT_SIZE, "virt%sd", uri->driver);
        (void) snprintf(socket, sizeof(socket), "%s.socket", ret);
        daemon_uri_socket(uri, path);
        daemon_uri_daemon(uri, "", by_files);

        UnitState modular = health_unit_state(h, socket),
                  monolithic = health_unit_state(h, "libvirtd.socket");
        if (!modular.exists || modular.masked ||
                !(strstr(path, ret) || streq(by_files, ret) || modular.enabled || !monolithic.exists ||
                        monolithic.masked))
                (void) snprintf(ret, UNIT_SIZE, "libvirtd");
}

void health_name_libvirt_units(const Health *h, Problem *p) {
        char daemon[UNIT_SIZE];
        DaemonUri uri;

        if (strstr(p->subject, ":///session")) {
                problem_amend(p, "any/libvirt-session");
                return;
        }
        if (!daemon_uri_parse(p->subject, &uri))
                return;
        choose_daemon(h, &uri, daemon);
        _cleanup_free_ char *service_name = text_format("%s.service", daemon),
                            *socket_name = text_format("%s.socket", daemon),
                            *read_only_name = text_format("%s-ro.socket", daemon);
        UnitState service = health_unit_state(h, service_name), socket = health_unit_state(h, socket_name),
                  read_only = health_unit_state(h, read_only_name);
        if (!socket.exists)
                return;

        if (!service.active && (!socket.active || !read_only.active))
                problem_amend(p, "any/libvirt-not-running", "host", h->host);
        bool is_masked = service.masked || socket.masked || read_only.masked;
        problem_amend(p, socket.active && read_only.active ? "any/libvirt-hangs" : "any/libvirt-stopped",
                "daemon", daemon, "socket", socket_name, "read_only_socket", read_only_name,
                "masked_service", is_masked ? service_name : NULL, "running_service",
                service.active ? service_name : NULL, "stopped_socket",
                socket.active ? read_only_name : socket_name,
                socket.enabled ? "enabled_socket" : "disabled_socket", socket_name);
}
