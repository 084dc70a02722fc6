/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Our hook, as in src/hook/start-gate.c and lifecycle.c. */

#include "world.h"

bool gate_holds(const Host *h) {
        return h->world->site == SITE_CONNECTED && h->world->is_gated && !h->gate_is_open;
}

bool hook_admits(Host *h) {
        if (!h->world->has_hook)
                return true;
        if (h->phase == PHASE_PREPARE_BEFORE &&
                (gate_holds(h) || image_judge(&h->image) < IMAGE_CURRENT || lock_refuses(h))) {
                trace(h, "hook: refuses because of the gate, the image or the start lock");
                return false;
        }
        if (!h->lease.exists)
                return true;
        const StartFacts facts = { host_clock(h), .is_only_host = h->world->site == SITE_ONLY_HOST,
                .has_gate = h->world->site == SITE_CONNECTED,
                .was_edited = h->edited_usec > h->record.accepted_usec,
                .is_redefined = h->reverted_usec >= h->lease_usec };
        StartVeto veto = start_recheck(&h->record, h->lease.expiry_usec, &facts);
        h->call.checked_usec = host_clock(h);
        h->call.expiry_usec = h->lease.expiry_usec;
        if (veto != START_VETO_NONE)
                trace(h, "hook: the attempt %s",
                        veto == START_VETO_CANCELLED ? "was cancelled" : "has lost its permit");
        return veto == START_VETO_NONE;
}

void hook_note_instance(Host *h) {
        if (!h->world->has_hook)
                return;
        h->started_usec = world_now(h->world);
        h->has_departed = false;
        h->was_noted_in_attempt = h->lease.is_held || (h->lease.exists && h->wish.lacks_answer);
        if (!h->lease.exists || !start_may_own_instance(h->lease.is_held, &h->report))
                record_cancel(h);
        else if (h->call.record_id == 0)
                h->wish.has_run = true; /* a later instance, even if libvirt fails it */
        hook_end_start(h);
}

void hook_end_start(Host *h) {
        if (!h->world->has_hook || !h->lease.exists || h->lease.is_held)
                return;
        h->lease = (StartLease){};
        if (h->queued.exists && h->queued.record_id != 0)
                h->queued.gaps |= gap_enter(h, GAP_LOST_LEASE);
}

void hook_settle_standby(Host *h) {
        if (h->was_killed_by_mistake && h->standby.kind != HELD_NONE && h->record.kind == HELD_NONE)
                record_activate_standby(h);
        else
                check_standby(h);
        h->standby.kind = HELD_NONE;
        h->was_killed_by_mistake = false;
}
