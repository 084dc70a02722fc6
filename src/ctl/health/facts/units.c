/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/facts/units.h"
#include "basic/names.h"

const char *const unit_names[_UNIT_MAX] = {
        [UNIT_SERIAL] = SERIAL_SOCKET_UNIT,
        [UNIT_VSOCK] = VSOCK_SOCKET_UNIT,
        [UNIT_TCP] = TCP_SOCKET_UNIT,
        [UNIT_MULTICAST] = MULTICAST_SOCKET_UNIT,
        [UNIT_CLUSTER] = "fence-virt-cluster.socket",
        [UNIT_AMQP] = "fence-virt-amqp.socket",
        [UNIT_EXECUTOR] = EXECUTOR_UNIT,
        [UNIT_EXECUTOR_SOCKET] = "fence-virt-exec.socket",
        [UNIT_MULTICAST_SERVICE] = MULTICAST_SERVICE_UNIT,
        [UNIT_CALLBACK_SOCKET] = "fence-virt-callback.socket",
        [UNIT_AMQP_SERVICE] = "fence-virt-amqp.service",
        [UNIT_VERDICT_SOCKET] = "fence-virt-verdict.socket",
        [UNIT_CHANGE_SOCKET] = "fence-virt-change.socket",
        [UNIT_MANAGER_SOCKET] = "fence-virt-manager.socket",
        [UNIT_DELEGATE_SOCKET] = "fence-virt-delegate.socket",
        [UNIT_START_PATH] = "fence-virt-start.path",
        [UNIT_START_SERVICE] = START_SERVICE_UNIT,
        [UNIT_GATE_PATH] = "fence-virt-gate.path",
        [UNIT_GATE_SERVICE] = GATE_SERVICE_UNIT,
        [UNIT_COROSYNC] = COROSYNC_UNIT,
        [UNIT_FIREWALLD] = "firewalld.service",
};

const char *const transport_names[_UNIT_TRANSPORT_MAX] = {
        [UNIT_SERIAL] = "serial",
        [UNIT_VSOCK] = "vsock",
        [UNIT_TCP] = "tcp",
        [UNIT_MULTICAST] = "multicast",
        [UNIT_CLUSTER] = "corosync",
        [UNIT_AMQP] = "AMQP",
};

const char *const unit_activity_names[_UNIT_ACTIVITY_MAX] = {
        [UNIT_ACTIVITY_UNKNOWN] = "",
        [UNIT_INACTIVE] = "inactive",
        [UNIT_FAILED] = "failed",
        [UNIT_ACTIVATING] = "activating",
        [UNIT_DEACTIVATING] = "deactivating",
        [UNIT_RELOADING] = "reloading",
        [UNIT_ACTIVE] = "active",
};
