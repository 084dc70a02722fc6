/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Exchanges PINGs and PONGs, which carry the views and compare the clocks. */

#include "peers/power/private.h"

/* Between PINGs: while an answer is needed, and to keep the clocks compared. */
#define URGENT_PING_USEC USEC_PER_SEC
#define PING_USEC        (15 * USEC_PER_SEC)

static PowerView make_view(const Hosts *hosts, uint64_t now_usec) {
        uint32_t common = hosts->link && peer_link_has_broker(hosts->link) ? VIEW_HAS_BROKER : 0;
        PowerView view;

        power_make_view(&hosts->states, now_usec, &view);
        for (size_t i = 0; i < hosts->n; i++) {
                const Peer *p = hosts->peers[i];

                view.hosts[peer_state(p) - hosts->states.peers].flags |=
                        peer_own_abilities(p) | common |
                        (p->pacemaker_method == OUTAGE_METHOD_ANY ? VIEW_PACEMAKER : 0);
        }
        return view;
}

/* The call ID tells when the PING was sent, and by which executor. */
static uint64_t mask_call_id(const Hosts *hosts, uint64_t value) {
        return value ^ peer_link_incarnation(hosts->link);
}

static bool awaits_pong(const Peer *p, uint64_t now_usec) {
        const HostStates *s = &p->hosts->states;

        for (size_t i = 0; i < s->n; i++)
                if (power_needs_witnesses(&s->peers[i], now_usec))
                        return true;
        FOR_EACH_PEER_DEVICE(device, p)
                if (device->step == DEVICE_AWAITS_PONG)
                        return true;
        return false;
}

void hosts_send_pings(Hosts *hosts) {
        uint64_t now_usec = now_boottime();
        const PowerView view = make_view(hosts, now_usec);
        bool has_changed = memcmp(&view, &hosts->power->view, sizeof(view)) != 0;

        hosts->power->view = view;
        for (size_t i = 0; i < hosts->n; i++) {
                Peer *p = hosts->peers[i];
                uint64_t pinged_usec = p->control->pinged_usec,
                         due_usec = pinged_usec + (awaits_pong(p, now_usec) ? URGENT_PING_USEC : PING_USEC);

                if (!p->host->connected)
                        continue;
                if (!has_changed && pinged_usec != 0 && now_usec < due_usec) {
                        power_wake_at(hosts, due_usec);
                        continue;
                }
                p->control->pinged_usec = now_usec;
                power_wake_at(hosts, now_usec + URGENT_PING_USEC);
                peer_write_view(p->host, MESSAGE_PING, &(PeerCall){ mask_call_id(hosts, now_usec) }, &view);
        }
}

/* The journal of a host that was powered off would not say why it has booted. */
static void receive_view(Peer *p, const PowerView *view, uint64_t asked_usec, uint64_t now_usec) {
        HostState *h = peer_state(p);
        bool was_known = h->power.struck_usec != 0;
        char reason[NODE_NAME_SIZE + 64];

        power_receive_view(&p->hosts->states, h, view, asked_usec, now_usec);
        if (was_known || h->power.struck_usec == 0)
                return;
        (void) snprintf(reason, sizeof(reason), "%s has powered it off, or has tried to", h->name);
        hosts_record_own_event(p->hosts, "power-off", NULL, "reported", reason);
}

void peer_receive_ping(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view)) {
                peer_write(p->host, MESSAGE_PONG, &(PeerCall){}, NULL, NULL);
                return;
        }
        receive_view(p, &view, 0, now_usec);
        hosts_changed(p->hosts);
        view = make_view(p->hosts, now_usec);
        peer_write_view(p->host, MESSAGE_PONG, &(PeerCall){ head->number, now_usec }, &view);
}

void peer_receive_pong(Peer *p, const MessageHeader *head, PeerMessage *m) {
        uint64_t sent_usec = mask_call_id(p->hosts, head->number), now_usec = now_boottime();
        PowerView view = {};

        if (!message_get_view(m, &view) || sent_usec < p->control->connected_usec || sent_usec > now_usec)
                return;
        receive_view(p, &view, sent_usec, now_usec);
        power_compare_clocks(
                peer_state(p), head->boot, sent_usec, head->arrived_usec, head->clock_usec, now_usec);
        hosts_changed(p->hosts);
}
