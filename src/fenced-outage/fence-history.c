/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fence-history.h"

/* How long corosync may take to notice a power cut. A node that remains a member longer was not powered off. */
#define DETECTION_USEC (30 * USEC_PER_SEC)

static const NodeHistory *find(const FenceHistory *o, uint32_t node) {
        for (size_t i = 0; i < o->n; i++)
                if (o->list[i].node == node)
                        return &o->list[i];
        return NULL;
}

static NodeHistory *get(FenceHistory *o, uint32_t node) {
        NodeHistory *h = (NodeHistory *) find(o, node);

        if (h || o->n == HISTORY_NODES_MAX)
                return h;
        o->list[o->n] = (NodeHistory){ .node = node, .joined_ring = UINT64_MAX };
        return &o->list[o->n++];
}

static bool is_among(const uint32_t *members, size_t n, uint32_t node) {
        for (size_t i = 0; i < n; i++)
                if (members[i] == node)
                        return true;
        return false;
}

static bool has_shutdown_notice(const NodeHistory *h) {
        return h->shutdown_ring > 0 && h->shutdown_ring >= h->joined_ring;
}

void history_set_members(
        FenceHistory *o, const uint32_t *members, size_t n, bool quorate, uint64_t now_usec) {
        for (size_t i = 0; i < n; i++)
                (void) get(o, members[i]);
        for (size_t i = 0; i < o->n; i++) {
                NodeHistory *h = &o->list[i];
                bool is_member = is_among(members, n, h->node);

                if (h->is_member && !is_member) {
                        h->left_usec = now_usec;
                        h->left_cleanly = false;
                }
                if (is_member && !h->is_member)
                        h->joined_ring = o->ring;
                else if (!is_member && !quorate)
                        h->joined_ring = UINT64_MAX;
                if ((is_member && !h->is_member) || !quorate)
                        h->settled = false;
                h->off = !is_member && quorate && (h->off || has_shutdown_notice(h));
                h->is_member = is_member;
        }
        o->quorate = quorate;
        o->changed_usec = now_usec;
}

bool history_record_fence(FenceHistory *o, const FenceStatus *f, uint64_t now_usec) {
        NodeHistory *h = get(o, f->node);

        if (!h || !o->quorate || h->off)
                return false;
        if (!h->settled && !f->pending) {
                /* Start-up fencing can complete before the first poll. If this node requested it and no node has joined
                 * or left since, the target cannot have rejoined. Pacemaker's times are whole seconds. */
                bool is_new = !h->is_member && h->left_usec == 0 && f->requested_here &&
                              now_usec + USEC_PER_SEC >= o->changed_usec + f->ago_usec;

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

bool history_record_shutdown(FenceHistory *o, uint32_t node, uint64_t ring) {
        NodeHistory *h = (NodeHistory *) find(o, node);

        if (!h || h->off)
                return false;
        h->shutdown_ring = ring;
        h->off = !h->is_member && o->quorate && has_shutdown_notice(h);
        return h->off;
}

void history_record_joins(FenceHistory *o, const uint32_t *joined, size_t n) {
        for (size_t i = 0; i < o->n; i++)
                if (is_among(joined, n, o->list[i].node))
                        o->list[i].is_member = false;
}

bool history_is_member(const FenceHistory *o, uint32_t node) {
        const NodeHistory *h = find(o, node);

        return h && h->is_member;
}

bool history_is_off(const FenceHistory *o, uint32_t node) {
        const NodeHistory *h = find(o, node);

        return h && h->off;
}

bool history_is_pending(const FenceHistory *o, uint32_t node) {
        const NodeHistory *h = find(o, node);

        return o->quorate && !(h && (h->is_member || h->off || h->left_cleanly));
}

bool history_needs_poll(const FenceHistory *o) {
        for (size_t i = 0; i < o->n && o->quorate; i++)
                if (!o->list[i].settled || (!o->list[i].is_member && !o->list[i].off))
                        return true;
        return false;
}
