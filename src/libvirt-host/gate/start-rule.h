/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The one rule for the starts that fence-virt makes: from the record, its progress and the facts to the next step. No I/O: fenced-gate runs it
 * for the local QEMU driver, a worker for other drivers and hosts, and the simulator too. Times are CLOCK_BOOTTIME unless noted. */

#include "audit/fence-request.h"
#include "gate/image-rule.h"

/* A single host cannot know who starts a shared domain elsewhere once its fence is known. So it starts one only for a request that is still
 * open, and keeps that open for at most this long. */
#define START_REQUEST_USEC (25 * USEC_PER_SEC)
/* After this time, only a libvirt that is at work on starts holds the reply to a reboot any longer. */
#define START_REPORT_USEC (10 * USEC_PER_SEC)
/* An on request counts as the second half of a reboot if it arrives within this time of the reply to the off request. */
#define START_AFTER_OFF_USEC (5 * USEC_PER_SEC)
/* From the hook's last check to the launch of QEMU, which must precede the reply. */
#define START_LAUNCH_USEC (500 * USEC_PER_MSEC)
/* A restart is given up after libvirt has refused for this long, since a person may be repairing the guest by then. */
#define START_REFUSED_USEC (60 * USEC_PER_SEC)
/* An attempt needs this much of a permit to reach the hook. */
#define START_LEAD_USEC (300 * USEC_PER_MSEC)

/* The values of this enum and the next are stored. */
typedef enum HeldKind {
        HELD_NONE = 0,
        HELD_AUTOSTART = 1, /* counts only while the domain has autostart */
        HELD_ONCE = 2, /* of autostart-once or libvirt-guests */
        HELD_RESTART = 3, /* of a reboot request, from the definition of the killed instance */
        HELD_ON = 4, /* of an on request, which withdraws it if it cannot be made */
        _HELD_KIND_MAX,
} HeldKind;

/* Why the start need not ask the other hosts. */
typedef enum StartPermit {
        PERMIT_NONE = 0,
        PERMIT_LOCK = 1, /* the request has taken the start lock, which the first attempt releases */
        PERMIT_KILL = 2, /* a single host has killed the domain, and the request is still open */
        PERMIT_DISKS = 3, /* no other host can reach the disks that it had then */
        PERMIT_ONLY_HOST = 4, /* OnlyHost=yes, for as long as that is set */
        _PERMIT_MAX,
} StartPermit;

/* The record of a start. Only PERMIT_KILL can be ended early; otherwise a later record replaces it. */
typedef struct HeldStart { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        HeldKind kind;
        char uuid[DOMAIN_UUID_SIZE];
        char name[DOMAIN_NAME_SIZE]; /* "" if unknown */
        uint64_t id; /* tells it from the domain's other records. Not 0 */
        uint64_t accepted_usec; /* CLOCK_REALTIME. It follows the instances that began before this */
        StartPermit permit;
        uint64_t permit_end_usec;
        uint64_t not_before_usec;
        bool is_transient; /* false if unknown */
} HeldStart;

static inline bool held_is_automatic(const HeldStart *held) {
        return held->kind == HELD_AUTOSTART || held->kind == HELD_ONCE;
}

typedef struct PermitFacts {
        bool has_peers, is_only_host;
        bool has_local_disks;
        bool may_have_copy; /* a peer lists the domain, or has run it */
} PermitFacts;

/* The permit that the start of any request needs. */
[[nodiscard]] StartPermit start_choose_permit(const PermitFacts *facts);
/* When it ends. asked_usec: before the start lock was asked for. reply_usec: the request stays open until then; 0 if it came too late. */
uint64_t start_permit_end(StartPermit permit, bool has_peers, uint64_t asked_usec, uint64_t reply_usec);
/* How long a request can wait for a start, given the time that is left until its deadline. */
uint64_t start_request_wait(uint64_t left_usec);
/* True if an on request is in time for PERMIT_KILL. replied_usec: when the kill was reported. */
[[nodiscard]] bool start_follows_off(uint64_t received_usec, uint64_t replied_usec);

/* The values of this enum and the next pass from fenced-gate to the workers, so new ones go last. */
typedef enum StartStage {
        START_STAGE_WAITING = 0,
        START_STAGE_ATTEMPTING, /* libvirt has been asked to start the domain */
        START_STAGE_DONE, /* the domain has run here */
        START_STAGE_DROPPED,
        _START_STAGE_MAX,
} StartStage;

typedef enum StartCause {
        START_CAUSE_NONE = 0,

        START_CAUSE_TOO_EARLY,
        START_CAUSE_NO_LIBVIRT,
        START_CAUSE_CLEANUP,
        START_CAUSE_HOOK_RUNS,
        START_CAUSE_IN_PROGRESS,
        START_CAUSE_RESUMING, /* instead, for an attempt with a managed save image */
        START_CAUSE_NO_QEMU,
        START_CAUSE_INTERRUPTED,

        START_CAUSE_FAILED,
        START_CAUSE_GATE_CLOSED,
        START_CAUSE_IMAGE_STAYS,
        START_CAUSE_IMAGE_IN_DOUBT,
        START_CAUSE_MAY_BE_OFF,
        START_CAUSE_LOCKED,
        START_CAUSE_PEERS,

        START_CAUSE_ELSEWHERE,
        START_CAUSE_SEEN_ELSEWHERE,
        START_CAUSE_NO_AUTOSTART,
        START_CAUSE_UNDEFINED,
        START_CAUSE_REPLACED,

        START_CAUSE_TOO_LATE,
        START_CAUSE_EDITED,
        START_CAUSE_DISCONNECTED,
        START_CAUSE_DEPARTED,
        START_CAUSE_DEFINITION_LOST,

        START_CAUSE_REQUEST_ENDED,
        START_CAUSE_NOT_ONLY_HOST,
        START_CAUSE_REFUSED,
        START_CAUSE_KILLED,
        START_CAUSE_REVERTED,
        _START_CAUSE_MAX,
} StartCause;

typedef enum StartCauseClass {
        START_WAITS_BRIEFLY = 0, /* a request waits for the end of that */
        START_WAITS_LONG,
        START_IS_OBSOLETE, /* someone has decided otherwise since */
        START_IS_GIVEN_UP, /* the operator has to start the domain */
} StartCauseClass;

StartCauseClass start_cause_class(StartCause cause);
/* A clause with its full stop. It is "" if only the source of the fact can tell, and ends with a colon if libvirt's error follows. */
const char *start_cause_text(StartCause cause);
/* Follows the text of a start that has outlasted PERMIT_KILL. */
#define START_ONLY_HOST_ADVICE " If no other host runs these guests, set OnlyHost=yes."

typedef struct StartProgress {
        uint64_t id; /* of the record */
        StartStage stage;
        StartCause cause;
        unsigned n_attempts;
        uint64_t attempt_usec; /* when the last one began */
        bool is_unanswered; /* it may have succeeded */
        uint64_t retry_usec;
        int32_t pid; /* START_STAGE_DONE: of the QEMU that an attempt has started, or 0 */
        uint64_t refused_usec; /* when libvirt first refused, or 0 */
} StartProgress;

/* What a reboot sees while it waits for a start under PERMIT_KILL. */
typedef struct WaitFacts {
        uint64_t waited_usec; /* since the kill */
        bool has_requester;
        bool libvirt_is_starting; /* any domain, for fence-virt */
} WaitFacts;

/* False if the permit is to end now, before its time. */
[[nodiscard]] bool start_keeps_permit(const StartProgress *progress, const WaitFacts *facts);

typedef enum StartDaemon { START_DAEMON_UNASKED = 0, START_DAEMON_SILENT, START_DAEMON_ANSWERS } StartDaemon;

typedef enum StartDomain {
        START_DOMAIN_UNASKED = 0,
        START_DOMAIN_UNKNOWN, /* libvirt has failed to answer */
        START_DOMAIN_UNDEFINED,
        START_DOMAIN_REPLACED, /* undefined, and another domain has its name */
        START_DOMAIN_STOPPED,
        START_DOMAIN_STARTING,
        START_DOMAIN_ACTIVE,
} StartDomain;

typedef enum StartPeers {
        START_PEERS_UNASKED = 0,
        START_PEERS_WAIT,
        START_PEERS_HAVE_RUN_IT, /* one runs the domain, or has started it since the record was accepted */
        START_PEERS_GRANT,
} StartPeers;

typedef struct StartFacts {
        uint64_t now_usec;

        /* Observed anew for each decision. These need neither libvirt nor the other hosts. */
        bool has_peers;
        bool is_only_host; /* may be false unless start_relies_on_only_host() */
        bool has_gate, gate_is_open, gate_is_overridden;
        bool hook_is_active;
        bool has_qemu;
        bool is_cleaning_up,
                hook_runs; /* libvirt holds the domain's lock then, unless the hook has outlived its daemon */
        bool has_started; /* here, since the last attempt began, or else since the record was accepted */
        bool is_locked_by_peer;
        bool may_be_fenced; /* since it was accepted, by a host whose fence records are missing */
        bool was_seen_elsewhere; /* by the stored inventory */
        bool has_departed; /* for a host that may not be a peer */

        /* A step asks for each of these. They must not outlast a wait or an attempt. */
        StartDaemon daemon;
        StartDomain domain;
        bool has_autostart, was_edited; /* with `domain`. The second: see held-disks.h */
        bool was_reverted; /* likewise: to a snapshot, since a restart was accepted */
        ImageState image; /* likewise */
        bool image_stays; /* START_STEP_SET_ASIDE has failed */
        StartPeers peers;
        uint64_t lock_expiry_usec; /* with START_PEERS_GRANT; 0 if no lock was needed */

        /* Only for start_recheck(). */
        bool is_redefined; /* or undefined, since the lookup that has led to the attempt */
} StartFacts;

typedef enum StartStepKind {
        START_STEP_WAIT = 0, /* then forget the facts */
        START_STEP_CONNECT, /* sets `daemon`. That also makes systemd start libvirt, which then cleans up */
        START_STEP_LOOK_UP, /* sets `domain` */
        START_STEP_SET_ASIDE, /* sets `image` or `image_stays` */
        START_STEP_ASK_PEERS, /* sets `peers` */
        START_STEP_ATTEMPT, /* between start_attempt_begin() and start_attempt_end() */
        START_STEP_FINISH, /* the domain has run here */
        START_STEP_DROP,
} StartStepKind;

typedef struct StartStep {
        StartStepKind kind;
        StartCause cause; /* of a wait or a drop */
        uint64_t expiry_usec; /* START_STEP_ATTEMPT: of the lease; 0 for never */
} StartStep;

[[nodiscard]] StartStep start_decide(
        const HeldStart *held, const StartProgress *progress, const StartFacts *facts);

/* The progress after a step that waits, finishes or drops. */
StartProgress start_note_step(StartProgress progress, StartStep step);

typedef enum StartResult {
        START_RESULT_UNANSWERED = 0,
        START_RESULT_REFUSED,
        START_RESULT_HELD_BACK, /* our own hook has refused it, for the gate or a start lock */
        START_RESULT_INTERRUPTED, /* libvirt 9.0 may have killed the new QEMU in place of the old one */
        START_RESULT_KILLED, /* by someone else, as with virsh destroy */
        START_RESULT_NO_DEFINITION,
        START_RESULT_STARTED,
} StartResult;

StartProgress start_attempt_begin(StartProgress progress, uint64_t now_usec);
StartProgress start_attempt_end(
        const HeldStart *held, StartProgress progress, StartResult result, uint64_t now_usec);

/* The lease of an attempt does not show that. */
[[nodiscard]] bool start_permit_was_ended(const HeldStart *held, uint64_t now_usec);

/* True if the permit of the record holds only with OnlyHost=yes. */
[[nodiscard]] bool start_relies_on_only_host(const HeldStart *held, bool was_edited);

typedef enum StartVeto {
        START_VETO_NONE = 0,
        START_VETO_CANCELLED,
        START_VETO_EXPIRED,
        START_VETO_NOT_ONLY_HOST,
        START_VETO_REDEFINED,
} StartVeto;

/* For the hook, each time that it can refuse an attempt. expiry_usec: of the lease, with its renewals. Reads now_usec, was_edited,
 * is_redefined, is_only_host and has_gate of the facts. */
[[nodiscard]] StartVeto start_recheck(const HeldStart *held, uint64_t expiry_usec, const StartFacts *facts);

/* For the hook, when an instance runs under a lease: false if another client must have started it, since the lease's writer has died
 * without a call that libvirt has yet to answer. last: the domain's last progress. */
[[nodiscard]] bool start_may_own_instance(bool lease_is_held, const StartProgress *last);

/* What remains of a record after a boot. */
HeldStart held_after_boot(HeldStart held);

/* The record that repeats a start which has just succeeded. Its request is answered by then, so only an unlimited permit remains. */
HeldStart held_as_standby(HeldStart held, uint64_t now_usec);

/* What a request knows when it begins to wait for its start. */
typedef struct ReplyFacts {
        bool wants_early_reply; /* the requester is Pacemaker, which needs only the kill */
        bool may_have_twin; /* the killed instance was part of a recent migration */
} ReplyFacts;

/* True if the reboot may be answered now, before its start. held is on record, so the start is made even if the worker is lost. */
[[nodiscard]] bool start_may_follow_reply(const HeldStart *held, const ReplyFacts *facts);
