/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/host-power.h"

#include <stdio.h>

void audit_host_power(Audit *audit, const FenceRequest *cause, const char *host, const char *agent,
        HostPowerStep step, const char *detail) {
        static const struct {
                const char *action, *result, *words;
        } steps[] = {
                [HOST_POWER_OFF_BEGUN] = { "host-off", "begun", "Powering off" },
                [HOST_POWER_FOUND_OFF] = { "host-off", "already-off", "Found no power at" },
                [HOST_POWER_OFF] = { "host-off", "off", "Powered off" },
                [HOST_POWER_OFF_FAILED] = { "host-off", "failed", "Failed to confirm the power-off of" },
                [HOST_POWER_ON] = { "host-on", "on", "Powered on" },
                [HOST_POWER_ON_FAILED] = { "host-on", "failed", "Failed to power on" },
        };
        char reason[AUDIT_REASON_MAX + 1];
        AuditRecord r = { .kind = AUDIT_HOST_POWER,
                .source = cause->requester.source,
                .source_uuid = requester_uuid(&cause->requester),
                .key = cause->requester.key,
                .action = steps[step].action,
                .target = cause->name[0] ? cause->name : cause->target,
                .target_uuid = cause->uuid,
                .reason = reason,
                .result = steps[step].result,
                .host = host,
                .agent = agent };

        memcpy(r.request_id, cause->id, sizeof(r.request_id));
        (void) snprintf(reason, sizeof(reason), "%s %s with %s%s%s%s", steps[step].words, host, agent,
                *detail ? " (" : "", detail, *detail ? ")" : "");
        audit_write(audit, &r, now_monotonic());
}
