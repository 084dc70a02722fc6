/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/manager/ovirt.h"
#include "backends/workers/queue.h"
#include "backends/workers/service.h"

int ovirt_new(sd_event *event, const char *socket_path, const Settings *s, Backend **ret) {
        static const char no_socket[] = "fence-virt-manager.socket is not running",
                          no_answer[] = "the engine does not answer";
        static const QueueKind ovirt = { "ovirt", SERVICE_CAN, no_socket, no_answer, service_spawn, NULL },
                               rhevm = { "rhevm", SERVICE_CAN, no_socket, no_answer, service_spawn, NULL };
        bool is_rhevm = s->backend == BACKEND_RHEVM;
        int r = queue_new(
                event, is_rhevm ? &rhevm : &ovirt, socket_path, is_rhevm ? "RHEV-M" : "oVirt", ret);

        if (r >= 0)
                queue_configure(*ret, s);
        return r;
}
