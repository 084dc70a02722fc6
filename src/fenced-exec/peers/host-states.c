/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/host-states.h"

#include "node-number.h"

#include <stdio.h>
#include <string.h>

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
        /* It may have been in the set before, and any of its guests reported off since. */
        *h = (HostState){ .record.node = node, .fenced.n = FENCED_MAX + 1 };
        (void) snprintf(h->name, sizeof(h->name), "node %u", node);
        return h;
}

void host_states_remove(HostStates *s, HostState *h) {
        s->n--;
        memmove(h, h + 1, (size_t) (s->peers + s->n - h) * sizeof(*h));
}

static bool is_running(const HostState *h) {
        return h->connected || h->membership == MEMBERSHIP_PRESENT;
}

bool host_states_may_remove(const HostStates *s, const HostState *h, bool has_guests, uint64_t now_usec) {
        if (h->configured || is_running(h))
                return false;
        return !h->seen || !has_guests || h->record.evidence == EVIDENCE_FORGOTTEN ||
               host_states_is_down(s, h, now_usec);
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
                s->peers[i].synced = false;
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

void host_states_enter_maintenance(HostStates *s) {
        next_epoch(s);
        s->gate_open = false;
        set_evidence(&s->own, 1, EVIDENCE_MAINTENANCE, true);
}

void host_states_withdraw(HostState *h) {
        if (h->record.evidence != EVIDENCE_NONE)
                set_evidence(&h->record, h->record.version + 1, EVIDENCE_NONE, false);
}

/* An older release starts its guests once it has quorum, which a host without quorum would not notice. */
void host_states_set_quorate(HostStates *s, bool quorate) {
        s->quorate = quorate;
        for (size_t i = 0; !quorate && i < s->n; i++)
                if (s->peers[i].record.gate == GATE_QUORUM && s->peers[i].record.lasting)
                        host_states_withdraw(&s->peers[i]);
}

void host_states_connect(HostState *h) {
        h->connected = h->seen = true;
        h->synced = h->fence_used = false;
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
                host_states_withdraw(h);
        }
        h->membership = membership;
}

/* With two hosts, the only majority that can admit the peer includes this host. */
static bool has_majority(const HostStates *s) {
        size_t n = 1;

        for (size_t i = 0; i < s->n; i++)
                n += s->peers[i].synced;
        return s->n == 1 || 2 * n > s->n + 1;
}

/* True if the peer's gate cannot have opened without our knowledge. */
static bool can_last(const HostStates *s, const HostState *h) {
        return h->record.gate == GATE_QUORUM ? s->quorate : h->record.gate == GATE_HOOK && has_majority(s);
}

bool host_states_is_down(const HostStates *s, const HostState *h, uint64_t now_usec) {
        if (is_running(h))
                return false;
        return now_usec < h->record.until_usec || (h->record.lasting && can_last(s, h));
}

void host_states_set_fenced(HostStates *s, HostState *h, bool fenced) {
        if (!fenced)
                h->fence_used = false;
        else if (!h->fence_used && !is_running(h) && can_last(s, h)) {
                h->fence_used = true;
                if (!h->record.lasting)
                        set_evidence(&h->record, h->record.version + 1, EVIDENCE_FENCED, true);
        }
}

int host_states_confirm(HostStates *s, HostState *h, uint64_t now_usec) {
        if (is_running(h))
                return -EBUSY;
        set_evidence(&h->record, h->record.version + 1, EVIDENCE_CONFIRMED, can_last(s, h));
        if (!h->record.lasting)
                h->record.until_usec = now_usec + CONFIRMATION_USEC;
        return 0;
}

int host_states_forget(HostState *h) {
        if (is_running(h))
                return -EBUSY;
        set_evidence(&h->record, h->record.version + 1, EVIDENCE_FORGOTTEN, false);
        return 0;
}

static bool fenced_has(const FencedSet *set, uint32_t hash) {
        if (set->n > FENCED_MAX)
                return true;
        for (size_t i = 0; i < set->n; i++)
                if (set->hashes[i] == hash)
                        return true;
        return false;
}

static void fenced_add(FencedSet *set, uint32_t hash) {
        if (fenced_has(set, hash))
                return;
        if (set->n < FENCED_MAX)
                set->hashes[set->n] = hash;
        set->n++;
}

void host_states_record_off(HostState *h, const char *uuid) {
        fenced_add(&h->fenced, node_number(uuid));
        h->fenced_epoch = h->record.epoch;
}

bool host_states_has_off(const HostState *h, const char *uuid) {
        return h->fenced_epoch == h->record.epoch && fenced_has(&h->fenced, node_number(uuid));
}

void host_states_report(const HostStates *s, const HostState *to, int64_t offset_usec, HostReport *ret) {
        *ret = (HostReport){
                .gate_open = s->gate_open, .n = (uint32_t) s->n, .own = s->own, .fenced = to->fenced
        };
        for (size_t i = 0; i < s->n; i++) {
                HostRecord *r = &ret->peers[i];

                *r = s->peers[i].record;
                int64_t until = (int64_t) r->until_usec + offset_usec;
                r->until_usec = r->until_usec > 0 && until > 0 ? (uint64_t) until : 0;
        }
}

/* current: the sender knew our epoch. An older report may date from when the sender treated this host as down. */
static void merge(HostState *h, const HostRecord *theirs, bool current) {
        HostRecord *ours = &h->record;

        if (theirs->epoch > ours->epoch) {
                *ours = *theirs;
                set_evidence(ours, 0, EVIDENCE_NONE, false);
                h->seen = true;
        }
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
                s->own.epoch = r->epoch;
                next_epoch(s);
        }
        return NULL;
}

void host_states_receive(HostStates *s, HostState *from, const HostReport *report, uint64_t now_usec) {
        const HostRecord *ack = find_acknowledgement(s, report);

        if (report->own.epoch < from->record.epoch)
                return;
        merge(from, &report->own, ack);
        from->record.gate = report->own.gate;
        if (report->own.evidence == EVIDENCE_NONE)
                host_states_withdraw(from);
        for (size_t i = 0; i < report->n; i++) {
                HostState *h = host_states_find(s, report->peers[i].node);

                if (h && h != from)
                        merge(h, &report->peers[i], ack);
        }
        if (!ack)
                return;

        from->synced = ack->evidence == s->own.evidence;
        from->acked = from->acked || from->synced;
        if (report->gate_open && report->own.epoch > from->fenced_epoch)
                from->fenced.n = 0;
        if (report->fenced.n > FENCED_MAX)
                s->fenced.n = FENCED_MAX + 1;
        else
                for (size_t i = 0; i < report->fenced.n; i++)
                        fenced_add(&s->fenced, report->fenced.hashes[i]);
        for (size_t i = 0; i < s->n; i++)
                if (now_usec < s->peers[i].record.until_usec && can_last(s, &s->peers[i]))
                        s->peers[i].record.lasting = true;
}

Admission host_states_admission(const HostStates *s, uint64_t now_usec) {
        size_t n_acked = 0, n_down = 0;

        if (s->own.evidence == EVIDENCE_MAINTENANCE)
                return ADMISSION_NONE;
        for (size_t i = 0; i < s->n; i++)
                if (s->peers[i].acked)
                        n_acked++;
                else if (host_states_is_down(s, &s->peers[i], now_usec))
                        n_down++;
        if (n_acked + n_down == s->n)
                return n_down == 0 ? ADMISSION_ALL : ADMISSION_REST_DOWN;
        return 2 * (n_acked + 1) > s->n + 1 ? ADMISSION_MAJORITY : ADMISSION_NONE;
}
