/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A worker's connections: to libvirt, and to fenced-change. */

#include "qemu/change.h"
#include "rules/facts.h"
#include "worker/job.h"

typedef struct DomainList {
        virDomainPtr *domains;
        int n; /* negative if the call failed */
} DomainList;

/* What the fenced-change at the other end of Libvirt.change_fd is doing. */
typedef enum HelperState {
        HELPER_STARTED = 0, /* it has not connected to libvirt */
        HELPER_CONNECTED,
        HELPER_DESTROYING, /* it has reported an exit, and owes the reply to the destroy */
} HelperState;

typedef struct Libvirt {
        const char *uri;
        virConnectPtr connection; /* NULL: libvirt is not asked */
        ProofMethod proof_method; /* valid while connected, as is `version` */
        unsigned long version; /* of the libvirt daemon */
        bool is_read_only; /* changes go through fenced-change */
        int change_fd; /* a socket to fenced-change; -1: not connected */
        HelperState helper;
        bool is_unreachable; /* the job's attempt to connect has failed, and was not cut off */
        int opener_fd; /* to the fenced-change that opened `connection` (restricted-socket.h), or -1 */
        /* By the last job. Freed after the reply is sent, since that takes as long as listing them. */
        DomainList listed;
        Trace trace; /* of the current job */
        uint64_t budget_end_usec; /* see KILL_BUDGET_USEC */
        TimedCall *job_query; /* unanswered, or NULL */
        /* The connection is replaced after this job: it has a stuck call, or may have lost another daemon. */
        bool is_spent;
} Libvirt;

/* Connects if necessary. On failure, sets WORKER_UNREACHABLE and returns a negative errno. */
int libvirt_connect(Libvirt *libvirt, Job *job);
void libvirt_disconnect(Libvirt *libvirt);

/* Call after a libvirt call has failed. Clears libvirt's last error. */
bool libvirt_is_lost(Libvirt *libvirt);

/* Text and code of libvirt's last error; never NULL. */
const char *libvirt_error(void);
int libvirt_error_code(void);

/* Sets WORKER_FAILED with libvirt's last error. Returns -ENOTCONN if the connection was lost, otherwise -EIO. */
int libvirt_fail(Libvirt *libvirt, Job *job, const char *what);

/* Sets WORKER_UNREACHABLE, and returns -ENOTCONN. why: a clause about the domain. */
int libvirt_fail_needed(Job *job, const char *why);

/* Selects the method by driver ("QEMU", ...), canonical URI and daemon version. */
ProofMethod libvirt_proof_method(const char *driver, const char *uri, unsigned long version);

/* Frees a call of this connection, which may not have returned. Accepts NULL, returns NULL. */
TimedCall *libvirt_abandon(Libvirt *libvirt, TimedCall *timed);

/* For a call about volumes that has failed. virtqemud connects to virtstoraged once for each client, and not again after
 * that has restarted. So with modular daemons, this has the connection replaced after the job, and returns true: the call may
 * succeed on a new one. */
bool libvirt_suspect_other_daemon(Libvirt *libvirt);

/* Checks that changes are possible, then does job_begin(). */
int libvirt_begin(Libvirt *libvirt, Job *job);

/* Sets the message if an off request for a running domain would be refused. Does not wait for a restart. */
void libvirt_check_change(Libvirt *libvirt, Job *job);

/* Every change of a domain goes through here. Calls change_domain(), directly or through fenced-change if the connection is
 * read-only. Only fenced-change saves live definitions. */
[[nodiscard]] ChangeReply libvirt_change(Libvirt *libvirt, const char *uuid, ChangeKind kind);

/* The same for a kill of a quiet domain. Its reply may be CHANGE_EXITED, and is an error if none comes by the deadline. */
[[nodiscard]] ChangeReply libvirt_kill_quiet(
        Libvirt *libvirt, const char *uuid, ChangeKind kind, uint64_t deadline_usec);

/* What is left until budget_end_usec. */
uint32_t libvirt_budget_msec(const Libvirt *libvirt);

/* True once libvirt has returned from that destroy, or no longer will to this worker. */
bool libvirt_await_destroy(Libvirt *libvirt, uint64_t deadline_usec);

/* For the requests to fenced-change that need no libvirt. ret_fd is optional. */
[[nodiscard]] ChangeReply libvirt_ask_helper(Libvirt *libvirt, const ChangeRequest *request, int *ret_fd);
