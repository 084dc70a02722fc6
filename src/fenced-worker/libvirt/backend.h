/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Internal interface of the libvirt backend. A job handler executes one job and sets its result. If it returns
 * -ENOTCONN, it needs a libvirt that answers, has changed nothing, and may be run once more. run.c chooses between the handlers. */

#include "intent-file.h"
#include "qemu-process.h"
#include "qemu/activity.h"
#include "qemu/change.h"
#include "qemu/migration-state.h"
#include "worker/job.h"
#include "worker/serve.h"

/* How the termination of a domain on this connection is proven. */
typedef enum ProofMethod {
        /* QEMU other than the local qemu:///system, with a libvirt too old to report a failed kill */
        PROOF_UNAVAILABLE = 0,
        PROOF_BY_PIDFD, /* the QEMU process has exited */
        PROOF_BY_STATE, /* the domain state, queried again after the kill */
} ProofMethod;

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
        virConnectPtr connection; /* NULL: not connected */
        ProofMethod proof_method; /* valid while connected, as is `version` */
        unsigned long version; /* of the libvirt daemon */
        bool is_read_only; /* changes go through fenced-change */
        int change_fd; /* a socket to fenced-change; -1: not connected */
        HelperState helper;
        bool is_direct; /* the job is served without libvirt: see direct.c */
        bool is_unreachable; /* then: because no connection could be made */
        int opener_fd; /* to the fenced-change that opened `connection` (restricted-socket.h), or -1 */
        /* By the last job. Freed after the reply is sent, since that takes as long as listing them. */
        DomainList listed;
        Trace trace; /* of the current job */
        uint64_t budget_end_usec; /* see KILL_BUDGET_USEC */
        TimedCall *job_query; /* unanswered, or NULL */
        bool has_stuck_call; /* so the connection is replaced after this job */
} Libvirt;

/* run.c */

/* Executes a job through libvirt or, if that does not answer in time, without it. */
void libvirt_run(Libvirt *libvirt, Job *job);

/* connection.c */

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

/* Selects the method by driver ("QEMU", ...), canonical URI and daemon version. */
ProofMethod libvirt_proof_method(const char *driver, const char *uri, unsigned long version);

/* Frees a call of this connection, which may not have returned. Accepts NULL, returns NULL. */
TimedCall *libvirt_abandon(Libvirt *libvirt, TimedCall *timed);

/* Checks that changes are possible, then does job_begin(). */
int libvirt_begin(Libvirt *libvirt, Job *job);

/* Sets the message if an off request for a running domain would be refused. Does not wait for a restart. */
void libvirt_check_change(Libvirt *libvirt, Job *job);

/* Every change of a domain goes through here. Calls change_domain(), directly or through fenced-change if the connection is
 * read-only. Only fenced-change saves live definitions. */
ChangeReply libvirt_change(Libvirt *libvirt, const char *uuid, ChangeKind kind);

/* The same for a kill of a quiet domain. Its reply may be CHANGE_EXITED, and is an error if none comes by the deadline. */
ChangeReply libvirt_kill_quiet(Libvirt *libvirt, const char *uuid, ChangeKind kind, uint64_t deadline_usec);

/* True once libvirt has returned from that destroy, or no longer will to this worker. */
bool libvirt_await_destroy(Libvirt *libvirt, uint64_t deadline_usec);

/* For the requests to fenced-change that need no libvirt. ret_fd is optional. */
ChangeReply libvirt_ask_helper(Libvirt *libvirt, const ChangeRequest *request, int *ret_fd);

/* lookup.c */

/* Returns 1 and sets *ret, 0 if libvirt does not know the domain, or fails like libvirt_fail(). */
int libvirt_lookup(Libvirt *libvirt, Job *job, virDomainPtr (*lookup)(virConnectPtr, const char *),
        const char *text, virDomainPtr *ret);

/* The same for the domain of an ACT job. */
int libvirt_lookup_target(Libvirt *libvirt, Job *job, virDomainPtr *ret);

/* Sets libvirt->listed, or fails like libvirt_fail(). flags: for virConnectListAllDomains(). */
int libvirt_list_domains(Libvirt *libvirt, Job *job, unsigned flags);
void domain_list_done(DomainList *list);

#define MIGRATED_AWAY "The domain has migrated to another host and may be running there"

/* Sets name, UUID, labels, state and power of the result. POWER_OFF is unverified and applies to this host only.
 * POWER_UNKNOWN and POWER_NOT_HERE come with a message. ret_reason is optional; see virDomainGetState(). Returns 0,
 * -ENOENT with WORKER_FAILED if the domain no longer exists, or fails like libvirt_fail(). */
int libvirt_describe(Libvirt *libvirt, Job *job, virDomainPtr domain, int *ret_reason);

/* Reads the labels from the domain's metadata if the job requests them. Otherwise, and on failure, they are LABELS_UNREAD. */
void libvirt_labels(const Job *job, virDomainPtr domain, char ret[static WORKER_LABELS_SIZE]);

/* Like virDomainGetXMLDesc(), but gives up on a domain whose job is stuck, and then sets the optional *ret_stuck. */
char *libvirt_xml_unless_stuck(Libvirt *libvirt, virDomainPtr domain, unsigned flags, bool *ret_stuck);

/* The domain in job->result, for qemu-process.h. Valid as long as job. */
QemuDomain libvirt_qemu_domain(const Job *job);

/* Sets WORKER_FAILED because libvirt reports the domain as off, but qemu_find() disagrees. Returns 0. */
int libvirt_fail_found(Job *job, QemuFound found, pid_t pid);

/* direct.c: knows the domains of qemu:///system from libvirt's files and the process table. */

typedef struct DirectDomain {
        DomainReport report;
        const char *xml; /* "" if there is none */
} DirectDomain;

typedef struct DirectDomains {
        char *buffer;
        DirectDomain *list;
        size_t n;
        bool can_signal;
} DirectDomains;

/* Has fenced-change read the files; see CHANGE_READ_FILES. Returns 0, or -ENOTCONN without touching the result. */
int direct_read(Libvirt *libvirt, const char *target, ReadDepth depth, DirectDomains *ret);
void direct_domains_done(DirectDomains *domains);
/* NULL if there is none. */
const DirectDomain *direct_find(const DirectDomains *domains, const char *uuid);

/* Sets WORKER_UNREACHABLE, and returns -ENOTCONN. why: a clause about the domain. */
int direct_refuse(Job *job, const char *why);

/* Like libvirt_describe(), but verified: POWER_ON with a process, POWER_OFF or POWER_NOT_HERE if the domain has none.
 * Else direct_refuse(). */
int direct_describe(const Libvirt *libvirt, Job *job, const DirectDomain *domain);

/* For a domain that is to be fenced: 0 if it cannot resume from a managed save image once the fence is noted, else direct_refuse(). */
int direct_check_image(Job *job, const DirectDomain *domain);

/* For a domain without a process: direct_refuse() if libvirt may be starting it, else 0. is_cleaned_up: the end of its last instance does
 * not explain why libvirt is busy with it. */
int direct_check_start(const Libvirt *libvirt, Job *job, const QemuDomain *qemu, bool is_cleaned_up);

/* silence.c. "Recent" is five seconds. domain: a name, a UUID, or "". */

void silence_record(const char *domain);
bool silence_is_recent(void);
bool silence_was_about(const char *domain);
/* False if libvirt accepts a connection, and so is only busy with a domain. May take CALL_LIMIT_USEC. */
bool silence_is_total(const Libvirt *libvirt);

/* cleanup.c */

/* True if the domain's QEMU has exited, and libvirt has yet to clean up. It then blocks on the domain, or reports it as running. */
bool cleanup_is_pending(const char *name);
/* False if it is still pending at the deadline. */
bool cleanup_await(const Job *job, const char *name, uint64_t deadline_usec);
/* After a kill by this job: true once libvirt answers, and is ready to start the domain. */
bool cleanup_await_own(Libvirt *libvirt, Job *job);

/* resolve.c */
int libvirt_resolve(Libvirt *libvirt, Job *job);
int direct_resolve(Libvirt *libvirt, Job *job);

/* shut-off.c */

/* For a domain that libvirt reports as shut off: sets `power` to POWER_OFF if it cannot be running on another host,
 * otherwise to POWER_NOT_HERE with the reason. to_start requires stronger evidence. intent is the domain's last
 * operation for an off request, otherwise NULL; if it is the only evidence, `result` is WORKER_ALREADY_FENCED. */
void libvirt_check_shut_off(
        Libvirt *libvirt, Job *job, virDomainPtr domain, bool to_start, const IntentRecord *intent);

/* The same for an off or status request without libvirt. */
void direct_check_shut_off(
        Libvirt *libvirt, Job *job, const DirectDomain *domain, const IntentRecord *intent);

/* Like migration_state_read(), but ignores stale markers, and is MIGRATION_UNKNOWN where our hook does not run. */
MigrationState libvirt_migration_state(const Libvirt *libvirt, const char *uuid, uint64_t *ret_usec);

/* True if the hook has seen the domain leave for another host. */
bool libvirt_has_migrated_away(const Libvirt *libvirt, const char *uuid);

/* True if another host may have access to the domain's disks, or if libvirt does not tell them in time. */
bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain);
/* The same for a definition, which may be NULL. */
bool libvirt_definition_is_shared(const Libvirt *libvirt, const char *xml);

/* For a domain that is not running here. True, with a message, if it has migrated to a host that may not be a peer. */
bool libvirt_may_run_outside(const Libvirt *libvirt, Job *job, const char *uuid);

/* images.c: the managed save images of this host's QEMU driver, which fenced-gate sets aside. */

/* Keeps the hook from restoring any image that the domain has now. Does not wait for that image to go. Logs a failure. */
int libvirt_note_fence(const char *uuid, const char *name);
/* These two wait for fenced-gate. They return 0, -ETIME if it does not answer, or another negative errno. */
int libvirt_discard_image(Job *job, virDomainPtr domain);
int libvirt_tidy_image(Job *job, virDomainPtr domain);

/* absence.c */

/* Sets WORKER_NOT_FOUND if the domain was not running here before, during or after job_wait_for_peers(). */
int libvirt_absence(Libvirt *libvirt, Job *job);

/* migration.c */

/* Lifecycle events of a domain since libvirt_watch() or libvirt_watch_reset(). */
typedef struct DomainWatch {
        int id; /* -1: this driver has no events */
        bool got_event;
        bool stopped;
        bool migrated; /* its memory was sent to another host, and it has not resumed here since */
        bool suspended; /* its CPUs were stopped, as for a save */
        bool saved; /* a save has completed */
        /* from the last libvirt_settle() */
        int state, reason;
        bool may_migrate; /* it is paused, so it can leave without an event, and a migration was not ruled out */
} DomainWatch;

void libvirt_watch(Libvirt *libvirt, virDomainPtr domain, DomainWatch *ret);
void libvirt_watch_reset(DomainWatch *watch);
/* True if the state of the last libvirt_settle() is none of a migration, save, restore or snapshot. */
bool watch_is_quiet(const DomainWatch *watch);
void libvirt_unwatch(Libvirt *libvirt, DomainWatch *watch);

typedef enum Settled {
        SETTLED_FAILED = 0, /* still migrating, or may run on another host; the result says why */
        SETTLED_ACTIVE, /* running here and, unless DomainWatch.may_migrate, nowhere else */
        SETTLED_INACTIVE, /* not running here; see power and message */
        SETTLED_GONE, /* libvirt no longer knows it; the result is a failure */
        SETTLED_LOST, /* so is it if the connection was lost */
} Settled;

/* True if this may be an incoming migration, still running on the source host. Call after libvirt_describe(). */
bool libvirt_is_incoming(Libvirt *libvirt, const Job *job, virDomainPtr domain, int reason);

/* Why a migration would make an off request fail now, or NULL. Call after libvirt_describe(). */
const char *libvirt_migration_obstacle(Libvirt *libvirt, const Job *job, virDomainPtr domain, int reason);

/* Waits for an incoming migration to complete. With may_stop, aborts an outgoing migration; without it, such a domain
 * counts as SETTLED_ACTIVE because the migration can still be aborted. Waits for no other job. */
Settled libvirt_settle(Libvirt *libvirt, Job *job, virDomainPtr domain, DomainWatch *watch, bool may_stop);

/* off.c */

typedef enum OffResult {
        OFF_FAILED = 0, /* not proven; the result says why */
        OFF_NEEDS_LIBVIRT, /* nothing more was done, because libvirt does not answer */
        OFF_VANISHED, /* nothing was done, because libvirt has just dropped the transient domain */
        OFF_TERMINATED, /* it was running, and its termination was observed */
        OFF_ALREADY, /* it was not running */
        OFF_SUPERSEDED, /* it was off, and an instance that was started after the request is left alone */
} OffResult;

/* Ensures that the domain is terminated and cannot resume from a managed save image. Resumes the kill of a worker that died. `domain` is
 * NULL if libvirt no longer knows it, or does not answer. Sets the proof and the message in job->result. */
OffResult libvirt_off(Libvirt *libvirt, Job *job, virDomainPtr domain, IntentFile *intent);

/* slow-start.c */

/* Bracket the start of a domain, so that other workers, the executor and the hook know of it. The first returns the lease for the second. */
int libvirt_start_begins(IntentFile *intent, uint64_t lock_expiry_usec);
void libvirt_start_has_ended(IntentFile *intent, int lease);

/* Answers a lookup from the intent log if the target's start is slow. */
bool libvirt_resolve_slow_start(const Libvirt *libvirt, Job *job);

/* True if the instance began after the request was received. For an off request, one that fence-virt has started begins when that
 * start was accepted. last: the domain's last operation. */
bool instance_is_later(
        const DomainInstance *instance, const FenceRequest *request, const IntentRecord *last);

typedef enum LockResult {
        LOCK_FAILED = 0, /* the result says why */
        LOCK_NEEDS_LIBVIRT, /* another worker is starting the domain, and only libvirt can end that */
        LOCK_TAKEN,
        LOCK_AFTER_KILL, /* taken, after this off request has destroyed the domain during its start */
        LOCK_NOT_NEEDED, /* the guest has not run since the operation in ret->content found or left it off */
} LockResult;

/* Waits for the domain's intent file. An off or reboot request does not wait for another worker's start. */
LockResult libvirt_lock_domain(Libvirt *libvirt, Job *job, IntentFile *ret);

/* power.c */
int libvirt_act(Libvirt *libvirt, Job *job);
int libvirt_finish(Libvirt *libvirt, Job *job);

/* list.c */
int libvirt_list(Libvirt *libvirt, Job *job);
int direct_list(Libvirt *libvirt, Job *job);
int libvirt_list_shared(Libvirt *libvirt, Job *job);

/* identify.c: the result is WORKER_NOT_FOUND unless the requester is certainly a running local domain. */
int libvirt_identify_process(Libvirt *libvirt, Job *job);
int libvirt_identify_cid(Libvirt *libvirt, Job *job);
int libvirt_identify_port(Libvirt *libvirt, Job *job);
int libvirt_list_ports(Libvirt *libvirt, Job *job);
int direct_identify_process(Libvirt *libvirt, Job *job);
int direct_identify_cid(Libvirt *libvirt, Job *job);
int direct_identify_port(Libvirt *libvirt, Job *job);

/* events.c */

/* Returns when the connection to libvirt or to the executor is closed. */
int libvirt_report_events(Libvirt *libvirt);
