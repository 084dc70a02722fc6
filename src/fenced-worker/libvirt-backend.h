/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the files of the libvirt backend share. A step does one job, and sets the answer. But if it
 * returns -ENOTCONN, the connection broke before anything was started, and it may run once more. */

#include "base.h"
#include "change.h"
#include "intent-file.h"
#include "job.h"
#include "migration-state.h"
#include "qemu-process.h"
#include "serve.h"

extern const Backend backend_libvirt;

/* What proves that a domain of this connection is dead. Zero proves nothing. */
typedef enum ProofMethod {
        /* another QEMU than this host's qemu:///system, with a libvirt too old to be trusted */
        PROOF_UNAVAILABLE = 0,
        PROOF_BY_PIDFD, /* the exit of its QEMU process */
        PROOF_BY_STATE, /* its state, asked again after the kill */
} ProofMethod;

typedef struct Libvirt {
        const char *uri;
        virConnectPtr connection; /* NULL: not connected */
        ProofMethod proof_method; /* valid while connected, as is `version` */
        unsigned long version; /* of the libvirt at the other end */
        bool is_read_only; /* the connection may only read; fenced-change makes the changes */
        int change_fd; /* a socket to fenced-change; -1: not connected */
        virDomainPtr *listed; /* by the last job; freed when its answer is out */
        int n_listed;
} Libvirt;

/* libvirt-connection.c */

/* Connects unless connected. 0, or negative errno with the answer WORKER_UNREACHABLE. */
int libvirt_connect(Libvirt *l, Job *j);
void libvirt_disconnect(Libvirt *l);

/* Has the connection broken? Ask after a call failed. Clears libvirt's last error. */
bool libvirt_is_lost(Libvirt *l);

/* Text and code of libvirt's last error; never NULL. */
const char *libvirt_error(void);
int libvirt_error_code(void);

/* Answers WORKER_FAILED with libvirt's last error. -ENOTCONN when the connection broke, or -EIO. */
int libvirt_fail(Libvirt *l, Job *j, const char *what);

/* What proves death, by driver ("QEMU", ...), canonical URI, and the libvirt at the other end. */
ProofMethod libvirt_proof_method(const char *driver, const char *uri, unsigned long version);

/* libvirt-change-client.c: every change of a domain goes through here. */

/* Checks that changes are possible, then does job_begin(). */
int libvirt_begin(Libvirt *l, Job *j);

/* Has fenced-change connect to libvirt. */
bool libvirt_activate_daemon(Libvirt *l);

/* change_domain(), done by whoever has the right to. Only fenced-change (`guarded`) keeps the
 * definition of a domain that libvirt forgets. */
ChangeReply libvirt_change(Libvirt *l, const char *uuid, ChangeKind kind);

/* libvirt-lookup.c */

/* Looks up a domain. 1: *ret. 0: libvirt does not know it. Otherwise as libvirt_fail(). */
int libvirt_lookup(Libvirt *l, Job *j, virDomainPtr (*lookup)(virConnectPtr, const char *), const char *text,
        virDomainPtr *ret);

/* Asks for the state, and sets name, UUID, labels, state and power of the answer. POWER_OFF is only
 * libvirt's word, and only for this host. POWER_UNKNOWN and POWER_NOT_HERE come with a message.
 * ret_reason: as in virDomainGetState(), may be NULL. 0, -ENOENT with the answer WORKER_FAILED (the
 * domain no longer exists), or as libvirt_fail(). */
int libvirt_describe(Libvirt *l, Job *j, virDomainPtr d, int *ret_reason);

/* The labels in the domain's metadata, if the job wants them. Also "" when libvirt does not tell.
 * The domain then belongs to no group by label, but other rules still apply. */
void libvirt_labels(const Job *j, virDomainPtr d, char ret[static WORKER_LABELS_SIZE]);

/* The domain of the answer, for qemu-process.h. Valid as long as j. */
QemuDomain libvirt_qemu_domain(const Job *j);

/* Answers WORKER_FAILED: libvirt says that the domain is off, but this was found. Returns 0. */
int libvirt_fail_found(Job *j, QemuFound found, pid_t pid);

/* libvirt-resolve.c */
int libvirt_resolve(Libvirt *l, Job *j);

/* libvirt-shut-off.c */

/* For a domain that libvirt calls off. Sets `power` to POWER_OFF if the domain runs nowhere,
 * otherwise to POWER_NOT_HERE with the reason. to_start: starting it here needs stronger evidence.
 * begun: what we last did to it, for an order to switch it off; else NULL. If only that tells that
 * the domain is off, `result` is WORKER_ALREADY_FENCED. */
void libvirt_check_shut_off(Libvirt *l, Job *j, virDomainPtr d, bool to_start, const IntentRecord *intent);

/* As migration_state_read(), but UNKNOWN without our hook, and without notes known to be wrong. */
MigrationState libvirt_migration_state(const Libvirt *l, const char *uuid, uint64_t *ret_usec);

/* Could another host run it, with its disks? */
bool libvirt_is_shared(const Libvirt *l, virDomainPtr d);

/* libvirt-absence.c */

/* Answers NOT_FOUND if the domain ran here neither before nor after the executor's word, nor in between. */
int libvirt_absence(Libvirt *l, Job *j);

/* libvirt-migration.c: domains that migrate. */

/* What happened to a domain since libvirt_watch() or libvirt_watch_reset(). */
typedef struct Watch {
        int id; /* -1: this driver has no events */
        bool got_event; /* any event */
        bool stopped;
        bool migrated; /* its memory went to another host, and it has not run here since */
        int state, reason; /* as in virDomainGetState(), when libvirt_settle() last looked */
} Watch;

void libvirt_watch(Libvirt *l, virDomainPtr d, Watch *ret);
void libvirt_watch_reset(Watch *w);
void libvirt_unwatch(Libvirt *l, Watch *w);

typedef enum Settled {
        SETTLED_FAILED = 0, /* it keeps migrating, or may run elsewhere; the answer says why */
        SETTLED_ACTIVE, /* it runs here, and nowhere else */
        SETTLED_INACTIVE, /* it does not run here; power and message say more */
} Settled;

/* May it be arriving from another host, where it runs until then? After libvirt_describe(). */
bool libvirt_is_incoming(const Job *j, virDomainPtr d, int reason);

/* Waits until an arriving domain is here. With may_stop, ends the migration of a leaving domain.
 * Without it, a leaving domain counts as SETTLED_ACTIVE, because its migration can be ended. Returns a
 * Rest, -ENOTCONN, or -ENOENT with an answer when the domain no longer exists. */
int libvirt_settle(Libvirt *l, Job *j, virDomainPtr d, Watch *w, bool may_stop);

/* Does QEMU leave a command unanswered, as a stopped process does? Then questions about its job
 * block for up to 30 s, and with newer libvirt those about its definition, too. Takes up to a
 * second. */
bool libvirt_command_hangs(virDomainPtr d);

/* libvirt-off.c */

typedef enum Off {
        OFF_REPLIED = 0, /* not proven; the answer says why */
        OFF_TERMINATED, /* it ran, and was seen to die */
        OFF_ALREADY, /* it did not run */
} Off;

/* Makes sure that the domain is dead, and that libvirt keeps no saved memory to start it from.
 * Continues a kill whose worker died. d: NULL when libvirt no longer knows the domain. Returns an
 * Off, with proof and message in j->result, or a negative value as a step does. */
int libvirt_off(Libvirt *l, Job *j, virDomainPtr d, IntentFile *f);

/* libvirt-power.c */
int libvirt_act(Libvirt *l, Job *j);
int libvirt_finish(Libvirt *l, Job *j);

/* libvirt-list.c */
int libvirt_list(Libvirt *l, Job *j);
int libvirt_list_shared(Libvirt *l, Job *j);

/* libvirt-identify.c: who asks? NOT_FOUND unless it is certainly a running domain of this host. */
int libvirt_identify_process(Libvirt *l, Job *j);
int libvirt_identify_cid(Libvirt *l, Job *j);

/* Answers NOT_FOUND. Returns 0. */
int libvirt_refuse(Job *j, const char *why);

/* Only a running domain may ask: the incoming side of a migration is paused, and has the same UUID.
 * 1: it runs. 0: it does not, and the answer says so. Negative as libvirt_describe(). */
int libvirt_check_running(Libvirt *l, Job *j, virDomainPtr d);

/* Finds the running domain for which is_it() is true. The caller frees it. While libvirt ends a
 * QEMU that does not obey, for ten seconds and more, it answers no question about that domain, nor
 * about all domains. So the domain that the job names is asked first, and the others only if it is
 * not the right one. 1: *ret. 0: not found. Otherwise as libvirt_fail(). */
int libvirt_find(
        Libvirt *l, Job *j, bool (*is_it)(virDomainPtr d, const WorkerJob *what), virDomainPtr *ret);

/* libvirt-port.c */
int libvirt_identify_port(Libvirt *l, Job *j);
int libvirt_list_ports(Libvirt *l, Job *j);

/* libvirt-events.c */

/* Returns when the connection to libvirt or to the executor is closed. state: a Libvirt. */
int libvirt_report_events(void *state);
