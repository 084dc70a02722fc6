/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sbd.h"

/* A fast power device can finish before a poll has seen the node unclean. A fence that completes this soon after the node
 * left is either that, or began while sbd still ran: Pacemaker waits longer than the watchdog's timeout, 5 s by default. */
#define PROMPT_FENCE_USEC (4 * USEC_PER_SEC)

void sbd_record_joins(SbdEvidence *e, const FenceHistory *history, const uint32_t *joined, size_t n) {
        for (size_t i = 0; i < history->n; i++)
                if (is_among(joined, n, history->list[i].node))
                        e->states[i] = SBD_UNKNOWN;
}

void sbd_record_quorum(SbdEvidence *e, const FenceHistory *history) {
        for (size_t i = 0; i < history->n; i++)
                if (!history->quorate && !history->list[i].is_member)
                        e->states[i] = SBD_UNKNOWN;
}

void sbd_record_sample(SbdEvidence *e, const FenceHistory *history, const uint32_t *running, size_t n) {
        for (size_t i = 0; i < history->n; i++) {
                if (!history->list[i].is_member)
                        continue;
                if (is_among(running, n, history->list[i].node))
                        e->states[i] = SBD_RUNNING;
                else
                        e->states[i] = e->states[i] == SBD_RUNNING ? SBD_MISSED_ONCE : SBD_UNKNOWN;
        }
}

static bool was_fenced_promptly(const NodeHistory *h, const FenceStatus *f, uint64_t now_usec) {
        bool is_new = f->last_sec > h->old_sec || (f->last_sec == h->old_sec && f->n > h->n_old);

        return is_new && now_usec <= h->left_usec + PROMPT_FENCE_USEC + f->ago_usec;
}

/* Returns why a fence by sbd would prove nothing about a node that has left, or NULL. */
static const char *check_absent(
        uint8_t *state, const NodeHistory *h, const NodeStatus *status, uint64_t now_usec) {
        if (h->off || *state == SBD_LOST_RUNNING)
                return NULL;
        if (*state != SBD_RUNNING && *state != SBD_MISSED_ONCE)
                return "it depends on sbd, which was not seen running there; start the cluster on it, or if it is off, use confirm-off of fence-virtctl host";
        if (status->failed) {
                *state = SBD_LOST_RUNNING;
                return NULL;
        }
        /* While Pacemaker shows it online, no fence counts yet. */
        if (status->online || was_fenced_promptly(h, &status->fence, now_usec))
                return NULL;
        return "it depends on sbd, which stops with the cluster; start the cluster on it, or if it is off, use confirm-off of fence-virtctl host";
}

bool sbd_check(SbdEvidence *e, const FenceHistory *history, NodeStatus *status, uint64_t now_usec) {
        static const NodeHistory never_seen;
        const NodeHistory *h = &never_seen;
        uint8_t unknown = SBD_UNKNOWN, *state = &unknown;
        const char *why = NULL;

        for (size_t i = 0; i < history->n; i++)
                if (history->list[i].node == status->fence.node) {
                        h = &history->list[i];
                        state = &e->states[i];
                }
        if (!h->is_member)
                why = check_absent(state, h, status, now_usec);
        else if (*state == SBD_UNKNOWN && !status->fence.off) /* sbd starts before Pacemaker */
                why = "it depends on sbd, which is not connected to corosync there; enable sbd with SBD_PACEMAKER=yes and restart the cluster on it";

        if (!status->needs_sbd)
                return false;
        if (why && !status->fence.rejection[0])
                COPY_STRING(status->fence.rejection, why);
        return h->is_member && *state != SBD_RUNNING;
}
