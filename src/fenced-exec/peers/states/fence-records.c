/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/fence-records.h"

#include "basic/hash.h"

static bool has_hash(const FencedSet *set, uint32_t hash) {
        if (set->n > FENCED_MAX)
                return true;
        for (size_t i = 0; i < set->n; i++)
                if (set->hashes[i] == hash)
                        return true;
        return false;
}

static void fenced_set_add(FencedSet *set, uint32_t hash) {
        if (has_hash(set, hash))
                return;
        if (set->n < FENCED_MAX)
                set->hashes[set->n] = hash;
        set->n++;
}

void fenced_set_add_all(FencedSet *set) {
        set->n = FENCED_MAX + 1;
}

bool fenced_set_has(const FencedSet *set, const char *uuid) {
        return has_hash(set, node_number(uuid));
}

void fence_records_add(HostState *h, const char *uuid) {
        fenced_set_add(&h->fenced, node_number(uuid));
        h->fenced_epoch = h->record.epoch;
        h->fenced_serial++;
}

bool fence_records_have(const HostState *h, const char *uuid) {
        return h->fenced_epoch == h->record.epoch && fenced_set_has(&h->fenced, uuid);
}

/* The sender has lost its records if it takes this host for new although they have met. */
static bool are_lost(const HostStates *s, const HostState *from, const HostReport *report) {
        if (s->gate_open && !from->owes_records)
                return false;
        return report->fenced_unknown && !from->fenced_unknown;
}

static void receive_theirs(HostStates *s, HostState *from, const HostReport *report) {
        if (are_lost(s, from, report) && !from->delivery.is_lost) {
                from->delivery.is_lost = true;
                fenced_set_add_all(&s->fenced);
        }
        if (TAKE(from->delivery.received, report->fenced_serial) == report->fenced_serial)
                return;
        if (report->fenced.n > 0)
                s->fenced_were_owed = from->owes_records && (s->fenced.n == 0 || s->fenced_were_owed);
        if (report->fenced.n > FENCED_MAX)
                fenced_set_add_all(&s->fenced);
        else
                for (size_t i = 0; i < report->fenced.n; i++)
                        fenced_set_add(&s->fenced, report->fenced.hashes[i]);
}

void fence_records_receive(HostStates *s, HostState *from, const HostReport *report) {
        receive_theirs(s, from, report);
        if (report->fenced_cleared == from->fenced_serial) {
                from->fenced.n = 0;
                from->fenced_unknown = false;
        }
}

void fence_records_hand_over(HostStates *s) {
        for (size_t i = 0; i < s->n; i++) {
                RecordDelivery *delivery = &s->peers[i].delivery;

                delivery->cleared = s->fenced.n > 0 ? delivery->handed : delivery->received;
                delivery->handed = delivery->received;
        }
        s->fenced.n = 0;
        s->records_lost = false;
}

bool fence_records_are_pending(const HostStates *s) {
        for (size_t i = 0; i < s->n; i++)
                if (s->peers[i].delivery.cleared != s->peers[i].delivery.received)
                        return true;
        return s->fenced.n > 0;
}

/* A reinstalled host knows of a peer's past only from other peers, or from its operator. */
bool fence_records_may_exist(const HostState *h) {
        return host_has_reported(h) || h->record.evidence != EVIDENCE_NONE;
}

void fence_records_update(HostStates *s) {
        for (HostState *h = s->peers; h < s->peers + s->n; h++)
                if (h->acked)
                        h->owes_records = false;
                else if (!s->gate_open && fence_records_may_exist(h))
                        h->owes_records = true;
        if (!s->records_lost)
                return;
        s->fenced_were_owed = s->fenced.n == 0 || s->fenced_were_owed;
        fenced_set_add_all(&s->fenced);
}

bool fence_records_are_complete(const HostStates *s) {
        for (const HostState *h = s->peers; h < s->peers + s->n; h++)
                /* In maintenance, the peers already count this host as down. */
                if (h->owes_records ||
                        (s->own.evidence == EVIDENCE_MAINTENANCE && fence_records_may_exist(h)))
                        return false;
        return true;
}
