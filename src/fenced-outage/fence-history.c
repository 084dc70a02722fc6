/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fence-history.h"

/* How long corosync may take to notice a power cut. A node that remains a member longer was not powered off. */
#define DETECTION_USEC (30 * USEC_PER_SEC)

static const NodeHistory *find_node(const FenceHistory *history, uint32_t node) {
        for (size_t i = 0; i < history->n; i++)
                if (history->list[i].node == node)
                        return &history->list[i];
        return NULL;
}

static NodeHistory *add_node(FenceHistory *history, uint32_t node) {
        NodeHistory *h = (NodeHistory *) find_node(history, node);

        if (h || history->n == HISTORY_NODES_MAX)
                return h;
        history->list[history->n] = (NodeHistory){ .node = node };
        return &history->list[history->n++];
}

void history_set_members(
        FenceHistory *history, const uint32_t *members, size_t n, bool quorate, uint64_t now_usec) {
        for (size_t i = 0; i < n; i++)
                (void) add_node(history, members[i]);
        for (size_t i = 0; i < history->n; i++) {
                NodeHistory *h = &history->list[i];
                bool is_member = is_among(members, n, h->node);

                if (h->is_member && !is_member) {
                        h->left_usec = now_usec;
                        h->left_cleanly = false;
                }
                if ((is_member && !h->is_member) || !quorate)
                        h->settled = false;
                h->off = !is_member && quorate && h->off;
                h->is_member = is_member;
        }
        history->quorate = quorate;
        history->changed_usec = now_usec;
}

bool history_record_fence(FenceHistory *history, const FenceStatus *f, uint64_t now_usec) {
        NodeHistory *h = add_node(history, f->node);

        if (!h || !history->quorate || h->off)
                return false;
        if (!h->settled && !f->pending) {
                /* Start-up fencing can complete before the first poll. If this node requested it and no node has joined
                 * or left since, the target cannot have rejoined. Pacemaker's times are whole seconds. */
                bool is_new = !h->is_member && h->left_usec == 0 && f->requested_here &&
                              now_usec + USEC_PER_SEC >= history->changed_usec + f->ago_usec;

                h->settled = true;
                h->n_old = f->n - is_new;
                h->old_sec = f->last_sec;
        }
        /* An event is evaluated once: changing the devices later does not turn it into a power cut. */
        if (h->settled && f->rejection[0] && !f->manual) {
                h->n_old = f->n;
                h->old_sec = f->last_sec;
        }
        h->off = h->settled && !h->is_member && f->off &&
                 (f->last_sec > h->old_sec || (f->last_sec == h->old_sec && f->n > h->n_old)) &&
                 now_usec + DETECTION_USEC >= h->left_usec + f->ago_usec;
        h->left_cleanly = f->off && !f->pending;
        return h->off;
}

void history_record_joins(FenceHistory *history, const uint32_t *joined, size_t n) {
        for (size_t i = 0; i < history->n; i++)
                if (is_among(joined, n, history->list[i].node))
                        history->list[i].is_member = false;
}

bool history_is_member(const FenceHistory *history, uint32_t node) {
        const NodeHistory *h = find_node(history, node);

        return h && h->is_member;
}

bool history_is_off(const FenceHistory *history, uint32_t node) {
        const NodeHistory *h = find_node(history, node);

        return h && h->off;
}

bool history_is_pending(const FenceHistory *history, uint32_t node) {
        const NodeHistory *h = find_node(history, node);

        return history->quorate && !(h && (h->is_member || h->off || h->left_cleanly));
}

bool history_needs_poll(const FenceHistory *history) {
        for (size_t i = 0; i < history->n && history->quorate; i++)
                if (!history->list[i].settled || (!history->list[i].is_member && !history->list[i].off))
                        return true;
        return false;
}
