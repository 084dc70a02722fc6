/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/manager/delegate.h"
#include "backends/workers/queue.h"
#include "backends/workers/service.h"

/* Longer than any request: one slow agent says nothing about other platforms, so their requests must not fail. */
#define CONNECT_TIMEOUT_USEC (3600 * USEC_PER_SEC)

int delegate_new(sd_event *event, const char *socket_path, const Settings *s, Backend **ret) {
        static const QueueKind kind = { .name = "delegate",
                .can = SERVICE_CAN,
                .spawn_error = "fence-virt-delegate.socket is not running",
                .unresponsive_error = "no fence agent answers",
                .spawn = service_spawn };
        Settings settings = *s;
        int r = queue_new(event, &kind, socket_path, "Fence agents", ret);

        settings.connect_timeout_usec = CONNECT_TIMEOUT_USEC;
        if (r >= 0)
                queue_configure(*ret, &settings);
        return r;
}
