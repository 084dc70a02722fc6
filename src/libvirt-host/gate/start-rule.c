/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/start-rule.h"

#include "gate/start-lock.h"

#include <assert.h>

/* The first attempts that were interrupted are repeated after this time. Otherwise the pause doubles with each attempt. */
#define RETRY_SOON_USEC (100 * USEC_PER_MSEC)
#define RETRY_USEC      (2 * USEC_PER_SEC)
enum { RETRIES_SOON = 2, DOUBLINGS_MAX = 5 };
/* When the last attempt within START_REFUSED_USEC is due. */
#define LAST_RETRY_USEC (START_REFUSED_USEC - 5 * USEC_PER_SEC)
/* For the reply of a request to reach the executor before its deadline. */
#define REPLY_USEC (200 * USEC_PER_MSEC)

static const struct {
        StartCauseClass class;
        const char *text;
} causes[_START_CAUSE_MAX] = {
        [START_CAUSE_NONE] = { START_WAITS_BRIEFLY, "fence-virt-start.service has yet to try." },
        [START_CAUSE_TOO_EARLY] = { START_WAITS_BRIEFLY, "its fence request is still in progress." },
        [START_CAUSE_NO_LIBVIRT] = { START_WAITS_BRIEFLY,
                "libvirt does not answer. Check libvirtd or virtqemud." },
        [START_CAUSE_CLEANUP] = { START_WAITS_BRIEFLY,
                "libvirt has yet to clean up after its last QEMU. Check its storage, and libvirt's hooks." },
        [START_CAUSE_HOOK_RUNS] = { START_WAITS_BRIEFLY, "libvirt waits for one of its hooks." },
        [START_CAUSE_IN_PROGRESS] = { START_WAITS_BRIEFLY, "libvirt is starting it." },
        [START_CAUSE_RESUMING] = { START_WAITS_BRIEFLY, "libvirt is restoring its managed save image." },
        [START_CAUSE_NO_QEMU] = { START_WAITS_BRIEFLY,
                "libvirt says running, but the domain has no QEMU. Remove its XML file in /run/libvirt/qemu, and restart libvirt's daemon." },
        [START_CAUSE_INTERRUPTED] = { START_WAITS_BRIEFLY, "the last attempt has failed:" },

        [START_CAUSE_FAILED] = { START_WAITS_LONG, "the last attempt has failed:" },
        [START_CAUSE_GATE_CLOSED] = { START_WAITS_LONG, "the start gate is closed." },
        [START_CAUSE_IMAGE_STAYS] = { START_WAITS_LONG,
                "its managed save image is outdated, and cannot be set aside. Delete it with virsh managedsave-remove." },
        [START_CAUSE_IMAGE_IN_DOUBT] = { START_WAITS_LONG, "" },
        [START_CAUSE_MAY_BE_OFF] = { START_WAITS_LONG, "" },
        [START_CAUSE_LOCKED] = { START_WAITS_LONG, "another host holds its start lock." },
        [START_CAUSE_PEERS] = { START_WAITS_LONG, "" },

        [START_CAUSE_ELSEWHERE] = { START_IS_OBSOLETE, "" },
        [START_CAUSE_SEEN_ELSEWHERE] = { START_IS_OBSOLETE, "it was last seen running on another host." },
        [START_CAUSE_NO_AUTOSTART] = { START_IS_OBSOLETE, "it no longer has autostart." },
        [START_CAUSE_UNDEFINED] = { START_IS_OBSOLETE,
                "the domain is undefined, and no definition was saved." },
        [START_CAUSE_REPLACED] = { START_IS_OBSOLETE, "another domain has its name now." },

        [START_CAUSE_TOO_LATE] = { START_IS_GIVEN_UP,
                "five seconds have passed since its fence, so it may have been started on another host." },
        [START_CAUSE_EDITED] = { START_IS_GIVEN_UP,
                "its disks are no longer known to be local, so another host may be able to run it." },
        [START_CAUSE_DISCONNECTED] = { START_IS_GIVEN_UP, "this host cannot ask the others any more." },
        [START_CAUSE_DEPARTED] = { START_IS_GIVEN_UP,
                "it has migrated away, and no connected host has reported its arrival." },
        [START_CAUSE_DEFINITION_LOST] = { START_IS_GIVEN_UP,
                "the domain is undefined, and no definition was saved." },
        [START_CAUSE_REQUEST_ENDED] = { START_IS_GIVEN_UP,
                "its request could not wait any longer, and after the reply it may be started on another host." },
        [START_CAUSE_NOT_ONLY_HOST] = { START_IS_GIVEN_UP,
                "OnlyHost=yes is no longer set, so another host may run it." },
        [START_CAUSE_REFUSED] = { START_IS_GIVEN_UP,
                "libvirt has not started it within a minute of its first refusal." },
        [START_CAUSE_KILLED] = { START_IS_GIVEN_UP,
                "its new QEMU was ended during the start, as by virsh destroy." },
        [START_CAUSE_REVERTED] = { START_IS_GIVEN_UP,
                "it seems to have been reverted since: its definition and an earlier snapshot have changed." },
};

StartCauseClass start_cause_class(StartCause cause) {
        assert(cause < _START_CAUSE_MAX);
        return causes[cause].class;
}

const char *start_cause_text(StartCause cause) {
        assert(cause < _START_CAUSE_MAX && causes[cause].text);
        return causes[cause].text;
}

StartPermit start_choose_permit(const PermitFacts *f) {
        if (f->has_peers)
                return f->has_local_disks && !f->may_have_copy ? PERMIT_DISKS : PERMIT_LOCK;
        if (f->has_local_disks)
                return PERMIT_DISKS;
        return f->is_only_host ? PERMIT_ONLY_HOST : PERMIT_KILL;
}

uint64_t start_permit_end(StartPermit permit, bool has_peers, uint64_t asked_usec, uint64_t reply_usec) {
        if (permit == PERMIT_KILL)
                return reply_usec > START_LAUNCH_USEC ? reply_usec - START_LAUNCH_USEC : 0;
        /* Peers may get the domain in the time that a lock would last. */
        return has_peers ? asked_usec + START_LOCK_USEC : UINT64_MAX;
}

uint64_t start_request_wait(uint64_t left_usec) {
        if (left_usec <= REPLY_USEC)
                return 0;
        return left_usec - REPLY_USEC < START_REQUEST_USEC ? left_usec - REPLY_USEC : START_REQUEST_USEC;
}

bool start_follows_off(uint64_t received_usec, uint64_t replied_usec) {
        return received_usec <= replied_usec + START_AFTER_OFF_USEC;
}

/* The permit ends with the last requester. Otherwise:
 * 1. The agent gives up, and the administrator finds the guest off.
 * 2. He starts it on another host.
 * 3. libvirt recovers, and starts a second instance here. */
bool start_keeps_permit(const StartProgress *progress, const WaitFacts *f) {
        if (!f->has_requester)
                return false;
        if (f->waited_usec + START_LAUNCH_USEC < START_REPORT_USEC)
                return true;
        return progress->refused_usec == 0 &&
               (f->libvirt_is_starting || progress->cause == START_CAUSE_HOOK_RUNS);
}

bool start_permit_was_ended(const HeldStart *held, uint64_t now_usec) {
        return held->permit == PERMIT_KILL && now_usec >= held->permit_end_usec;
}

bool start_relies_on_only_host(const HeldStart *held, bool was_edited) {
        return held->permit == PERMIT_ONLY_HOST || (held->permit == PERMIT_DISKS && was_edited);
}

static StartStep step(StartStepKind kind) {
        return (StartStep){ kind };
}

static StartStep wait_because(StartCause cause) {
        assert(start_cause_class(cause) <= START_WAITS_LONG);
        return (StartStep){ START_STEP_WAIT, cause };
}

static StartStep drop_because(StartCause cause) {
        assert(start_cause_class(cause) >= START_IS_OBSOLETE);
        return (StartStep){ START_STEP_DROP, cause };
}

static StartStep attempt_until(uint64_t expiry_usec) {
        return (StartStep){ START_STEP_ATTEMPT, .expiry_usec = expiry_usec };
}

static bool permit_holds(const HeldStart *held, const StartProgress *progress, const StartFacts *f) {
        if (f->now_usec + START_LEAD_USEC >= held->permit_end_usec)
                return false;
        switch (held->permit) {
        case PERMIT_LOCK:
                return progress->n_attempts == 0;
        /* Without the hook, an unanswered attempt ends the permit. A repetition could come too late:
         * 1. The attempt starts the domain, but libvirt's reply is lost.
         * 2. The domain migrates to another host. Only the hook would record either event.
         * 3. The next attempt finds the domain stopped here, and starts a second instance. */
        case PERMIT_KILL:
                return !progress->is_unanswered || f->hook_is_active;
        case PERMIT_DISKS:
        case PERMIT_ONLY_HOST:
                return f->is_only_host || !start_relies_on_only_host(held, f->was_edited);
        default:
                return false;
        }
}

/* For a start without a permit: why no other host can be asked instead, or START_CAUSE_NONE. */
static StartCause why_hopeless(const HeldStart *held, const StartFacts *f) {
        if (held->permit == PERMIT_KILL)
                return held->permit_end_usec == 0 ? START_CAUSE_TOO_LATE : START_CAUSE_REQUEST_ENDED;
        if (held_is_automatic(held) || f->has_peers)
                return START_CAUSE_NONE;
        if (held->permit == PERMIT_ONLY_HOST)
                return START_CAUSE_NOT_ONLY_HOST;
        return f->was_edited && held->permit == PERMIT_DISKS ? START_CAUSE_EDITED : START_CAUSE_DISCONNECTED;
}

/* The time counts from the first refusal, even if the start waits for another reason by now. Otherwise:
 * 1. libvirt refuses the start because a disk image is damaged.
 * 2. The administrator begins to restore the image from a backup.
 * 3. A late attempt succeeds, and boots the half-restored image.
 * An autostart has no such limit, since its storage may be mounted long after the boot. */
static bool was_refused_for_long(const HeldStart *held, const StartProgress *progress, const StartFacts *f) {
        return !held_is_automatic(held) && progress->refused_usec != 0 &&
               f->now_usec >= progress->refused_usec + START_REFUSED_USEC;
}

/* The override lets this host's own domains start without the other hosts. A request needs its lock as long as there are any. */
static bool needs_peers(const HeldStart *held, const StartFacts *f) {
        return !held_is_automatic(held) || (f->has_gate && !f->gate_is_overridden);
}

static StartStep decide_without_permit(const HeldStart *held, const StartFacts *f) {
        if (held->kind == HELD_RESTART && f->may_be_fenced)
                return wait_because(START_CAUSE_MAY_BE_OFF);
        if (!needs_peers(held, f)) {
                if (f->was_seen_elsewhere)
                        return drop_because(START_CAUSE_SEEN_ELSEWHERE);
        } else if (f->peers == START_PEERS_UNASKED)
                return step(START_STEP_ASK_PEERS);
        else if (f->peers == START_PEERS_HAVE_RUN_IT)
                return drop_because(START_CAUSE_ELSEWHERE);
        else if (f->peers != START_PEERS_GRANT)
                return wait_because(START_CAUSE_PEERS);
        return f->has_departed ? drop_because(START_CAUSE_DEPARTED) : attempt_until(f->lock_expiry_usec);
}

/* libvirt has answered, and the domain is not running here. */
static StartStep decide_stopped(const HeldStart *held, const StartFacts *f, bool has_permit) {
        if (f->domain == START_DOMAIN_REPLACED)
                return drop_because(START_CAUSE_REPLACED);
        if (f->domain == START_DOMAIN_UNDEFINED && held_is_automatic(held))
                return drop_because(START_CAUSE_UNDEFINED);
        if (held->kind == HELD_AUTOSTART && !f->has_autostart)
                return drop_because(START_CAUSE_NO_AUTOSTART);
        if (f->was_reverted)
                return drop_because(START_CAUSE_REVERTED);
        if (f->image == IMAGE_OUTDATED)
                return f->image_stays ? wait_because(START_CAUSE_IMAGE_STAYS) : step(START_STEP_SET_ASIDE);
        if (f->image == IMAGE_IN_DOUBT)
                return wait_because(START_CAUSE_IMAGE_IN_DOUBT);
        if (f->is_locked_by_peer)
                return wait_because(START_CAUSE_LOCKED);
        if (!has_permit)
                return decide_without_permit(held, f);
        bool expires = held->permit == PERMIT_LOCK || held->permit == PERMIT_KILL;
        return attempt_until(expires ? held->permit_end_usec : 0);
}

/* Why it is too early for an attempt, or START_CAUSE_NONE. */
static StartCause why_not_yet(
        const HeldStart *held, const StartProgress *progress, const StartFacts *f, bool has_permit) {
        /* With a permit, the hook decides whether the gate holds this domain. */
        if (!has_permit && f->has_gate && !f->gate_is_open)
                return START_CAUSE_GATE_CLOSED;
        if (f->now_usec < held->not_before_usec)
                return START_CAUSE_TOO_EARLY;
        if (f->now_usec < progress->retry_usec)
                return progress->cause == START_CAUSE_INTERRUPTED ? progress->cause : START_CAUSE_FAILED;
        return START_CAUSE_NONE;
}

StartStep start_decide(const HeldStart *held, const StartProgress *progress, const StartFacts *f) {
        assert(held->kind != HELD_NONE && progress->id == held->id);
        if (progress->stage == START_STAGE_DONE)
                return step(START_STEP_FINISH);
        if (progress->stage == START_STAGE_DROPPED)
                return drop_because(progress->cause);
        /* An instance that has begun here completes the start, even if it has ended again. This is checked
         * before the state of the domain. Otherwise:
         * 1. The administrator starts the domain, or an attempt does and libvirt's reply is lost.
         * 2. The domain migrates to another host, or is shut down on purpose.
         * 3. The starter finds it stopped, and starts a second instance or undoes the shutdown.
         * If libvirt has reported the last attempt as failed, the instance belongs to that failure, and the
         * start is still due. */
        if (f->has_started && (progress->n_attempts == 0 || progress->is_unanswered))
                return step(START_STEP_FINISH);

        bool has_permit = permit_holds(held, progress, f);
        StartCause hopeless = has_permit ? START_CAUSE_NONE : why_hopeless(held, f),
                   early = why_not_yet(held, progress, f, has_permit);
        if (hopeless == START_CAUSE_NONE && was_refused_for_long(held, progress, f))
                hopeless = START_CAUSE_REFUSED;
        /* While the domain has a QEMU, libvirt is asked before the start is dropped or delayed. Otherwise:
         * 1. An attempt launches QEMU, but gets no reply.
         * 2. The permit ends.
         * 3. The start is reported as given up, and the operator starts a running domain on another host. */
        if (!f->has_qemu && hopeless != START_CAUSE_NONE)
                return drop_because(hopeless);
        if (!f->has_qemu && early != START_CAUSE_NONE)
                return wait_because(early);

        if (f->daemon != START_DAEMON_ANSWERS)
                return f->daemon == START_DAEMON_UNASKED ? step(START_STEP_CONNECT)
                                                         : wait_because(START_CAUSE_NO_LIBVIRT);
        /* A lookup would wait for the domain's lock, and keep libvirt from creating any other domain meanwhile. */
        if (f->is_cleaning_up || f->hook_runs)
                return wait_because(f->is_cleaning_up ? START_CAUSE_CLEANUP : START_CAUSE_HOOK_RUNS);
        switch (f->domain) {
        case START_DOMAIN_UNASKED:
                return step(START_STEP_LOOK_UP);
        case START_DOMAIN_UNKNOWN:
                return wait_because(START_CAUSE_NO_LIBVIRT);
        case START_DOMAIN_STARTING:
                return wait_because(f->has_qemu ? START_CAUSE_IN_PROGRESS : START_CAUSE_NO_QEMU);
        case START_DOMAIN_ACTIVE:
                return f->has_qemu ? step(START_STEP_FINISH) : wait_because(START_CAUSE_NO_QEMU);
        default:
                /* A second QEMU would corrupt the disks. */
                return f->has_qemu ? wait_because(START_CAUSE_CLEANUP) : decide_stopped(held, f, has_permit);
        }
}

StartProgress start_note_step(StartProgress progress, StartStep next) {
        assert(next.kind == START_STEP_WAIT || next.kind == START_STEP_FINISH ||
                next.kind == START_STEP_DROP);
        progress.stage = next.kind == START_STEP_WAIT     ? START_STAGE_WAITING
                         : next.kind == START_STEP_FINISH ? START_STAGE_DONE
                                                          : START_STAGE_DROPPED;
        progress.cause = next.cause;
        return progress;
}

StartProgress start_attempt_begin(StartProgress progress, uint64_t now_usec) {
        return (StartProgress){ progress.id, START_STAGE_ATTEMPTING, START_CAUSE_IN_PROGRESS,
                progress.n_attempts + 1, now_usec, .is_unanswered = true,
                .refused_usec = progress.refused_usec };
}

StartProgress start_attempt_end(
        const HeldStart *held, StartProgress progress, StartResult result, uint64_t now_usec) {
        assert(progress.stage == START_STAGE_ATTEMPTING && progress.n_attempts > 0);
        progress.is_unanswered = result == START_RESULT_UNANSWERED;
        if (result == START_RESULT_STARTED)
                return start_note_step(progress, step(START_STEP_FINISH));
        if (result == START_RESULT_NO_DEFINITION)
                return start_note_step(progress,
                        drop_because(
                                held->is_transient ? START_CAUSE_DEFINITION_LOST : START_CAUSE_UNDEFINED));
        bool is_refusal = result == START_RESULT_REFUSED || result == START_RESULT_HELD_BACK;
        bool is_soon = !is_refusal && progress.n_attempts <= RETRIES_SOON;
        unsigned n_doublings =
                progress.n_attempts <= DOUBLINGS_MAX ? progress.n_attempts - 1 : DOUBLINGS_MAX;
        if (result == START_RESULT_KILLED)
                return start_note_step(progress, drop_because(START_CAUSE_KILLED));
        progress.retry_usec = now_usec + (is_soon ? RETRY_SOON_USEC : RETRY_USEC << n_doublings);
        if (!is_soon && !progress.is_unanswered && result != START_RESULT_HELD_BACK &&
                progress.refused_usec == 0)
                progress.refused_usec = now_usec;
        uint64_t last_usec = progress.refused_usec + LAST_RETRY_USEC;
        if (progress.refused_usec != 0 && now_usec + RETRY_USEC <= last_usec &&
                progress.retry_usec > last_usec)
                progress.retry_usec = last_usec;
        return start_note_step(
                progress, wait_because(is_soon ? START_CAUSE_INTERRUPTED : START_CAUSE_FAILED));
}

StartVeto start_recheck(const HeldStart *held, uint64_t expiry_usec, const StartFacts *f) {
        if (expiry_usec != 0 && f->now_usec >= expiry_usec)
                return START_VETO_EXPIRED;
        if (held->kind == HELD_NONE)
                return START_VETO_CANCELLED;
        if (start_permit_was_ended(held, f->now_usec))
                return START_VETO_EXPIRED;
        /* A restart brings its own definition, so libvirt would even create a domain that has just been deleted. */
        if (held->kind == HELD_RESTART && f->is_redefined)
                return START_VETO_REDEFINED;
        /* A host that has been connected since makes the attempt with the consent of its peers. */
        bool has_consent = expiry_usec != 0 || f->has_gate;
        return !has_consent && !f->is_only_host && start_relies_on_only_host(held, f->was_edited)
                       ? START_VETO_NOT_ONLY_HOST
                       : START_VETO_NONE;
}

bool start_may_own_instance(bool lease_is_held, const StartProgress *last) {
        return lease_is_held || last->is_unanswered;
}

HeldStart held_after_boot(HeldStart held) {
        if (held.permit_end_usec != UINT64_MAX)
                held.permit_end_usec = 0;
        held.not_before_usec = 0;
        return held;
}

HeldStart held_as_standby(HeldStart held, uint64_t now_usec) {
        held.kind = HELD_RESTART;
        held.id = now_usec;
        if (held.permit_end_usec != UINT64_MAX)
                held.permit_end_usec = now_usec;
        return held;
}

/* Whoever gets the reply may start the domain on another host, so the permit must be one that outlasts the request. Under PERMIT_KILL:
 * 1. The reboot is answered.
 * 2. The administrator starts the domain on a host that is not connected.
 * 3. This host starts a second instance.
 * After a recent migration, the result of the start decides whether the executor looks for a second instance:
 * 1. A failed migration has left one, whose disk lock makes the start fail.
 * 2. An early reply would report the domain as fenced, without that search. */
bool start_may_follow_reply(const HeldStart *held, const ReplyFacts *f) {
        if (held->kind != HELD_RESTART || !f->wants_early_reply || f->may_have_twin)
                return false;
        return held->permit == PERMIT_LOCK || held->permit == PERMIT_DISKS ||
               held->permit == PERMIT_ONLY_HOST;
}
