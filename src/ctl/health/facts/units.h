/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The systemd units on which fencing depends. */

#include "basic/base.h"

#define COROSYNC_UNIT "corosync.service"

typedef enum UnitId {
        /* The sockets of the transports */
        UNIT_SERIAL,
        UNIT_VSOCK,
        UNIT_TCP,
        UNIT_MULTICAST,
        UNIT_CLUSTER,
        UNIT_AMQP,

        UNIT_EXECUTOR,
        UNIT_EXECUTOR_SOCKET,
        UNIT_MULTICAST_SERVICE,
        UNIT_CALLBACK_SOCKET,
        UNIT_AMQP_SERVICE,
        UNIT_VERDICT_SOCKET,
        UNIT_CHANGE_SOCKET,
        UNIT_MANAGER_SOCKET,
        UNIT_DELEGATE_SOCKET,
        UNIT_START_PATH,
        UNIT_START_SERVICE,
        UNIT_GATE_PATH,
        UNIT_GATE_SERVICE,
        UNIT_COROSYNC,
        UNIT_FIREWALLD,
        _UNIT_MAX,
        _UNIT_TRANSPORT_MAX = UNIT_EXECUTOR,
} UnitId;

extern const char *const unit_names[_UNIT_MAX];
extern const char *const transport_names[_UNIT_TRANSPORT_MAX];

static inline bool transport_has_port(UnitId transport) {
        return transport == UNIT_VSOCK || transport == UNIT_TCP || transport == UNIT_MULTICAST;
}

typedef enum UnitLoad {
        UNIT_LOAD_UNKNOWN = 0, /* systemd was not asked, or does not answer */
        UNIT_NOT_FOUND,
        UNIT_MASKED,
        UNIT_INVALID,
        UNIT_LOADED,
} UnitLoad;

typedef enum UnitActivity {
        UNIT_ACTIVITY_UNKNOWN = 0,
        UNIT_INACTIVE,
        UNIT_FAILED,
        UNIT_ACTIVATING,
        UNIT_DEACTIVATING,
        UNIT_RELOADING,
        UNIT_ACTIVE,
        _UNIT_ACTIVITY_MAX,
} UnitActivity;

extern const char *const unit_activity_names[_UNIT_ACTIVITY_MAX];

typedef struct ListenAddress {
        char host[64]; /* such as "::" or "225.0.0.12" */
        unsigned port;
} ListenAddress;

static inline bool listen_address_is_loopback(const ListenAddress *a) {
        return starts_with(a->host, "127.") || streq(a->host, "::1");
}

typedef enum ProgramState {
        PROGRAM_UNKNOWN = 0,
        PROGRAM_MISSING,
        PROGRAM_NOT_EXECUTABLE,
        PROGRAM_USABLE
} ProgramState;

/* The fields after the first two are read only for the units whose rules need them. */
typedef struct UnitState { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        UnitLoad load;
        UnitActivity activity;
        bool is_enabled;
        uint64_t active_since_usec; /* its last start in this boot (CLOCK_REALTIME), or 0 */
        uint64_t tried_usec; /* likewise, whether it has succeeded or not. A boot tries each enabled unit */
        int error; /* the last ERRNO= of a service */
        ListenAddress address; /* of a socket; see unit_query_address(). The port is 0 if there is none */
        const char *program; /* of the first ExecStart=, or NULL */
        ProgramState program_state;
} UnitState;

static inline bool unit_exists(const UnitState *u) {
        return u->load > UNIT_NOT_FOUND;
}

static inline bool unit_is_active(const UnitState *u) {
        return u->activity == UNIT_ACTIVE || u->activity == UNIT_RELOADING;
}

/* One that is starting is neither. */
static inline bool unit_is_down(const UnitState *u) {
        return u->activity == UNIT_INACTIVE || u->activity == UNIT_FAILED;
}

typedef struct SystemdFacts {
        bool has_answered;
        UnitState units[_UNIT_MAX];
        bool has_own_channel; /* a socket for one domain is active */
        bool is_helper_masked; /* the template of the backend's helper. Only if the executor cannot use it */
        const char *awaited; /* the unit behind whose start that of the executor is queued, or NULL */
        const char **failed; /* the failed units of fence-virt */
        size_t n_failed;
} SystemdFacts;

/* The daemon of a local libvirt that does not answer. */
typedef struct LibvirtDaemon {
        const char *name; /* such as "libvirtd" */
        UnitState service, socket, read_only_socket;
        bool is_autostarting;
        bool waits_for_hook;
} LibvirtDaemon;
