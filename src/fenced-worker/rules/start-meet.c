/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/start-meet.h"

#include <assert.h>

/* Another host may run the guest once the hook would refuse the attempt for its permit:
 * 1. A site's hook delays the attempt, and its start lock cannot be renewed. Or OnlyHost=yes is withdrawn.
 * 2. The administrator starts the guest on another host.
 * 3. A reboot finds that the guest has not run here, and reports it as off. */
static bool lease_excludes_others(PendingEvaluation *e, const Meeting *m) {
        uint64_t expiry_usec = pending_lease(e).expiry_usec;
        const HeldStart held = pending_record(e);
        const StartFacts facts = { e->facts->now_usec, .is_only_host = m->is_only_host,
                .has_gate = m->has_peers };
        StartVeto veto = start_recheck(&held, expiry_usec, &facts);

        /* A cancellation ends neither the start lock nor a permit without a limit. */
        return veto == START_VETO_NONE ||
               (veto == START_VETO_CANCELLED && (m->has_peers || expiry_usec == 0));
}

/* True if the guest has executed nothing here since the attempt began, and will boot if at all. */
static bool is_still_off(PendingEvaluation *e) {
        return pending_report(e).cause == START_CAUSE_IN_PROGRESS && pending_has_yet_to_boot(e);
}

MeetStep start_meet_awaited(PendingEvaluation *e, const Meeting *m) {
        if (m->wants_off)
                return MEET_CANCEL_START;
        if (m->action == ACTION_ON)
                return MEET_PAUSE;
        /* A start under PERMIT_KILL ends with its request, and this one must not reply before it. Otherwise:
         * 1. This request reports the kill, while the other still waits for libvirt.
         * 2. Its requester starts the guest on another host.
         * 3. libvirt launches the guest here, under a permit that is still valid. */
        if (m->may_hold_reply && e->facts->now_usec < m->began_usec + START_REQUEST_USEC)
                return MEET_PAUSE;
        if (m->killed_usec > m->received_usec || m->is_repeated)
                return MEET_REPORT_OFF;
        if (!pending_is_attempted(e))
                return MEET_PAUSE;
        if (!m->has_libvirt)
                return MEET_NEED_LIBVIRT;
        return lease_excludes_others(e, m) && is_still_off(e) ? MEET_REPORT_OFF : MEET_PAUSE;
}

/* The attempt follows a kill of ours, and the guest has run nowhere since. */
static bool is_off_since_kill(PendingEvaluation *e, const Meeting *m) {
        assert(m->action == ACTION_REBOOT);
        return m->is_last_kill && !pending_has_later_instance(e) &&
               (lease_excludes_others(e, m) || (!m->has_peers && pending_can_repeat_kill(e))) &&
               is_still_off(e);
}

MeetStep start_meet_held(PendingEvaluation *e, const Meeting *m) {
        /* An off request cancels the start. An unfinished operation is resumed, with its wait. */
        if (m->wants_off || m->is_unfinished)
                return MEET_PROCEED;
        if (!pending_is_attempted(e) || !m->has_libvirt)
                return MEET_PROCEED;
        if (m->action == ACTION_REBOOT && is_off_since_kill(e, m))
                return MEET_REPORT_OFF;
        return e->facts->left_usec <= 2 * PENDING_SLOW_POLL_USEC ? MEET_NEED_LIBVIRT : MEET_PAUSE;
}
