/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/host-states.h"

#include "peers/states/fence-records.h"

#include <stdio.h>

HostState *host_states_find(const HostStates *s, uint32_t node) {
        for (size_t i = 0; i < s->n; i++)
                if (s->peers[i].record.node == node)
                        return (HostState *) &s->peers[i];
        return NULL;
}

HostState *host_states_add(HostStates *s, uint32_t node) {
        HostState *h = host_states_find(s, node);

        if (h || node == 0 || node == s->own.node || s->n == NODES_MAX)
                return h;
        h = &s->peers[s->n++];
        *h = (HostState){ .record.node = node, .fenced_unknown = true };
        (void) snprintf(h->name, sizeof(h->name), "node %u", node);
        return h;
}

void host_states_remove(HostStates *s, HostState *h) {
        if (h->owes_records && !h->acked)
                s->records_lost = true;
        s->n--;
        memmove(h, h + 1, (size_t) (s->peers + s->n - h) * sizeof(*h));
}

/* A voting-only node stays a member of corosync. */
static bool is_in_use(const HostState *h) {
        return h->voting_only ? h->connected : host_is_running(h);
}

bool host_states_may_remove(const HostStates *s, const HostState *h, bool has_guests, uint64_t now_usec) {
        if (h->configured || is_in_use(h))
                return false;
        if (h->record.evidence == EVIDENCE_FORGOTTEN || host_states_is_down(s, h, now_usec))
                return true;
        /* A host without guests may still answer requests, and rely on this host's gate to wait for it. */
        return !host_has_reported(h) && (!h->seen || !has_guests);
}

HostSet host_states_hosts(const HostStates *s) {
        HostSet hosts = {};

        if (s->own.node != 0)
                host_set_add(&hosts, s->own.node);
        for (size_t i = 0; i < s->n; i++)
                host_set_add(&hosts, s->peers[i].record.node);
        return hosts;
}

bool host_states_counts_others(const HostStates *s, const HostState *h) {
        const HostSet hosts = host_states_hosts(s);

        return host_has_current_copy(h) && !host_set_equal(&h->copy_hosts, &hosts);
}

static void set_evidence(HostRecord *r, uint32_t version, Evidence evidence, bool lasting) {
        r->version = version;
        r->evidence = evidence;
        r->lasting = lasting;
        r->until_usec = 0;
}

static void next_epoch(HostStates *s) {
        s->own.epoch++;
        for (size_t i = 0; i < s->n; i++)
                s->peers[i].synced = s->peers[i].has_our_declaration = false;
}

static uint64_t generation_of(const HostRecord *r) {
        return r->epoch >> GENERATION_SHIFT;
}

void host_states_begin_generation(HostStates *s, uint64_t generation) {
        s->own.epoch = generation << GENERATION_SHIFT;
        s->is_new = true;
        next_epoch(s);
}

void host_states_begin_epoch(HostStates *s, uint64_t boot) {
        next_epoch(s);
        s->own.boot = boot;
        set_evidence(&s->own, 0, EVIDENCE_NONE, false);
        s->gate_open = false;
        s->fenced.n = 0;
        for (size_t i = 0; i < s->n; i++) {
                HostRecord *r = &s->peers[i].record;

                s->peers[i].acked = false;
                s->peers[i].owes_records = fence_records_may_exist(&s->peers[i]);
                s->peers[i].power.signs_of_life++;
                s->peers[i].delivery = (RecordDelivery){};
                /* The lower version lets a peer that was up all the time supply the evidence again. */
                if (r->evidence != EVIDENCE_NONE)
                        set_evidence(r, r->version - 1, EVIDENCE_NONE, false);
        }
}

void host_states_declare(HostStates *s, GateKind gate) {
        if (s->own.gate == gate)
                return;
        s->own.gate = gate;
        if (s->own.evidence == EVIDENCE_MAINTENANCE)
                host_states_begin_epoch(s, s->own.boot);
        else
                next_epoch(s);
}

void host_states_set_declaration(HostStates *s, uint64_t digest) {
        if (s->own.digest == digest)
                return;
        s->own.digest = digest;
        s->own.serial++;
        for (size_t i = 0; i < s->n; i++)
                s->peers[i].has_our_declaration = false;
}

void host_states_revoke_declaration(HostStates *s) {
        if (s->own.digest == 0)
                return;
        host_states_set_declaration(s, 0);
        host_states_declare(s, GATE_NONE);
}

void host_states_enter_maintenance(HostStates *s) {
        next_epoch(s);
        s->gate_open = false;
        set_evidence(&s->own, 1, EVIDENCE_MAINTENANCE, true);
}

void host_states_withdraw(HostState *h) {
        h->power.signs_of_life++;
        if (h->record.evidence != EVIDENCE_NONE)
                set_evidence(&h->record, h->record.version + 1, EVIDENCE_NONE, false);
}

void host_states_doubt(HostState *h) {
        host_states_withdraw(h);
        h->awaits_report = !h->connected;
}

void host_states_set_gate_open(HostStates *s, bool is_open) {
        s->gate_open = is_open;
        if (is_open)
                s->is_new = false;
        fence_records_update(s);
}

void host_states_connect(HostState *h) {
        h->connected = h->seen = true;
        h->synced = h->fence_used = false;
        h->fenced_serial++;
        h->power.clocks = (Clocks){}; /* it may have rebooted */
        host_states_withdraw(h);
}

void host_states_disconnect(HostState *h) {
        h->connected = h->synced = false;
}

void host_states_set_membership(HostState *h, Membership membership) {
        /* A host announces maintenance while it is still a member. */
        bool leaving = h->membership == MEMBERSHIP_UNKNOWN && h->record.evidence == EVIDENCE_MAINTENANCE;

        if (membership == MEMBERSHIP_PRESENT && h->membership != MEMBERSHIP_PRESENT && !leaving) {
                h->seen = true;
                host_states_doubt(h);
        }
        h->membership = membership;
}

void host_states_resume_membership(HostState *h) {
        bool awaits_report = h->awaits_report;

        host_states_set_membership(h, MEMBERSHIP_PRESENT);
        h->awaits_report = awaits_report;
}

/* With two hosts, the only majority that can admit the peer includes this host. */
bool host_states_has_majority(const HostStates *s) {
        size_t n = 1;

        for (size_t i = 0; i < s->n; i++)
                n += s->peers[i].synced;
        return s->n == 1 || 2 * n > s->n + 1;
}

/* Majorities of different sets need not share a host. */
static bool has_reliable_gate(const HostStates *s, const HostState *h) {
        if (h->record.gate != GATE_HOOK)
                return false;
        return host_has_current_copy(h) && !h->awaits_report && !host_states_counts_others(s, h);
}

bool host_states_can_last(const HostStates *s, const HostState *h) {
        return has_reliable_gate(s, h) && host_states_has_majority(s);
}

bool host_states_is_down(const HostStates *s, const HostState *h, uint64_t now_usec) {
        if (host_is_running(h))
                return false;
        return now_usec < h->record.until_usec || (h->record.lasting && host_states_can_last(s, h));
}

void host_states_set_fenced(HostStates *s, HostState *h, bool fenced) {
        if (!fenced)
                h->fence_used = false;
        else if (!h->fence_used && !host_is_running(h) && host_states_can_last(s, h)) {
                h->fence_used = true;
                if (!h->record.lasting)
                        set_evidence(&h->record, h->record.version + 1, EVIDENCE_FENCED, true);
        }
}

void host_states_set_powered_off(HostStates *s, HostState *h) {
        if (!host_is_running(h) && host_states_can_last(s, h) && !h->record.lasting)
                set_evidence(&h->record, h->record.version + 1, EVIDENCE_POWERED_OFF, true);
}

int host_states_confirm(HostStates *s, HostState *h, uint64_t now_usec) {
        if (host_is_running(h))
                return -EBUSY;
        set_evidence(&h->record, h->record.version + 1, EVIDENCE_CONFIRMED, host_states_can_last(s, h));
        if (!h->record.lasting)
                h->record.until_usec = now_usec + CONFIRMATION_USEC;
        return 0;
}

int host_states_forget(HostState *h) {
        if (is_in_use(h))
                return -EBUSY;
        set_evidence(&h->record, h->record.version + 1, EVIDENCE_FORGOTTEN, false);
        return 0;
}

void host_states_report(const HostStates *s, const HostState *to, int64_t offset_usec, HostReport *ret) {
        *ret = (HostReport){ .gate_open = s->gate_open,
                .n = (uint32_t) s->n,
                .own = s->own,
                .fenced = to->fenced,
                .wants_declaration = to->copy_is_outdated || !host_has_current_copy(to),
                .fenced_unknown = to->fenced_unknown,
                .fenced_serial = to->fenced_serial,
                .fenced_cleared = to->delivery.cleared };
        for (size_t i = 0; i < s->n; i++) {
                HostRecord *r = &ret->peers[i];

                *r = s->peers[i].record;
                int64_t until = (int64_t) r->until_usec + offset_usec;
                r->until_usec = r->until_usec > 0 && until > 0 ? (uint64_t) until : 0;
        }
}

static bool is_other_generation(const HostRecord *a, const HostRecord *b) {
        return a->epoch > 0 && b->epoch > 0 && generation_of(a) != generation_of(b);
}

/* A host that has lost its state may have been the only one in a majority that knew of another host's newer epoch. So that ends all
 * lasting evidence. Returns false if the sender has yet to learn of such a loss. */
static bool merge_epoch(HostStates *s, HostState *h, const HostRecord *theirs) {
        bool has_lost_state = is_other_generation(&h->record, theirs);

        if (theirs->epoch <= h->record.epoch)
                return !has_lost_state;
        for (size_t i = 0; has_lost_state && i < s->n; i++) {
                s->peers[i].power.signs_of_life++;
                if (s->peers[i].record.lasting)
                        host_states_withdraw(&s->peers[i]);
        }
        h->record = *theirs;
        set_evidence(&h->record, 0, EVIDENCE_NONE, false);
        h->seen = true;
        return true;
}

/* current: the sender knew our epoch. An older report may date from when the sender treated this host as down. */
static void merge_evidence(HostState *h, const HostRecord *theirs, bool current) {
        HostRecord *ours = &h->record;

        if (theirs->epoch != ours->epoch || theirs->boot != ours->boot)
                return;
        if (theirs->evidence == EVIDENCE_NONE && theirs->version >= ours->version)
                set_evidence(ours, theirs->version, EVIDENCE_NONE, false);
        else if (current && theirs->version > ours->version) {
                set_evidence(ours, theirs->version, (Evidence) theirs->evidence, theirs->lasting);
                ours->until_usec = theirs->until_usec;
        }
}

/* Returns the sender's record of this host if it names our epoch. */
static const HostRecord *find_acknowledgement(HostStates *s, const HostReport *report) {
        for (size_t i = 0; i < report->n; i++) {
                const HostRecord *r = &report->peers[i];

                if (r->node != s->own.node || r->epoch < s->own.epoch)
                        continue;
                if (r->epoch == s->own.epoch && r->boot == s->own.boot)
                        return r;
                /* This host has lost its state file, or was restored from a backup. */
                host_states_begin_generation(s, generation_of(r) + 1);
        }
        return NULL;
}

static void merge(HostStates *s, HostState *from, const HostReport *report, bool current) {
        HostState *named[NODES_MAX];

        (void) merge_epoch(s, from, &report->own);
        for (size_t i = 0; i < report->n; i++) {
                HostState *h = host_states_find(s, report->peers[i].node);

                named[i] = h != from ? h : NULL;
                if (named[i] && !merge_epoch(s, h, &report->peers[i]))
                        current = false;
        }
        merge_evidence(from, &report->own, current);
        for (size_t i = 0; i < report->n; i++)
                if (named[i])
                        merge_evidence(named[i], &report->peers[i], current);
}

/* Within an epoch, the copy keeps counting until the text of a later declaration has arrived. */
static void receive_own_record(HostState *from, const HostRecord *theirs) {
        HostRecord *ours = &from->record;

        ours->gate = theirs->gate;
        if (ours->digest == 0)
                ours->digest = theirs->digest;
        from->copy_is_outdated = theirs->serial > ours->serial;
        from->awaits_report = false;
        if (theirs->evidence == EVIDENCE_NONE)
                host_states_withdraw(from);
}

void host_states_receive(HostStates *s, HostState *from, const HostReport *report, uint64_t now_usec) {
        const HostRecord *ack = find_acknowledgement(s, report);

        if (report->own.epoch < from->record.epoch ||
                (report->own.epoch == from->record.epoch && report->own.boot != from->record.boot))
                return;
        merge(s, from, report, ack);
        receive_own_record(from, &report->own);
        if (!ack)
                return;

        from->synced = ack->evidence == s->own.evidence;
        from->acked = from->acked || from->synced;
        if (ack->serial == s->own.serial)
                from->has_our_declaration = true;
        fence_records_receive(s, from, report);
        for (size_t i = 0; i < s->n; i++)
                if (now_usec < s->peers[i].record.until_usec && host_states_can_last(s, &s->peers[i]))
                        s->peers[i].record.lasting = true;
}

Admission host_states_admission(const HostStates *s, uint64_t now_usec) {
        size_t n_acked = 0, n_down = 0;
        bool majority_suffices = !s->is_new;

        if (s->own.evidence == EVIDENCE_MAINTENANCE)
                return ADMISSION_NONE;
        for (size_t i = 0; i < s->n; i++)
                if (s->peers[i].acked)
                        n_acked++;
                else if (host_states_is_down(s, &s->peers[i], now_usec))
                        n_down++;
                else if (s->hosts_changed && host_has_reported(&s->peers[i]))
                        majority_suffices = false;
        if (n_acked + n_down == s->n)
                return n_down == 0 ? ADMISSION_ALL : ADMISSION_REST_DOWN;
        return majority_suffices && 2 * (n_acked + 1) > s->n + 1 ? ADMISSION_MAJORITY : ADMISSION_NONE;
}
