/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "basic/log.h"
#include "peers/power/private.h"

int peer_control_new(Peer *p, PeerControl **ret) {
        PeerControl *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        c->turn_usec = p->hosts->dispatcher->rules.settings->turn_usec;
        c->up_usec = now_boottime();
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                c->devices[i] = (PeerDevice){ .peer = p, .index = i };
        *ret = c;
        return 0;
}

PeerControl *peer_control_free(PeerControl *c) {
        for (size_t i = 0; c && i < POWER_DEVICES_MAX; i++)
                device_cancel_job(&c->devices[i]);
        free(c);
        return NULL;
}

void peer_power_connect(Peer *p) {
        p->control->connected_usec = now_boottime();
        p->control->pinged_usec = 0;
        peer_state(p)->power.view = (PowerView){};
        peer_state(p)->power.view_asked_usec = 0;
        if (!p->hosts->power->is_configured)
                power_cancel(peer_state(p));
        peer_restart_checks(p);
}

void peer_power_disconnect(Peer *p) {
        peer_restart_checks(p);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        hosts_changed(userdata);
        return 0;
}

int hosts_power_new(Hosts *hosts, HostsPower **ret) {
        _cleanup_free_ HostsPower *power = calloc(1, sizeof(*power));

        if (!power)
                return -ENOMEM;
        power->pause_end_usec = power_pause_load();
        int r = sd_event_add_time(hosts->dispatcher->event, &power->timer, CLOCK_BOOTTIME, UINT64_MAX,
                10 * USEC_PER_MSEC, on_timer, hosts);
        if (r < 0)
                return r;
        *ret = TAKE(power, NULL);
        return 0;
}

HostsPower *hosts_power_free(HostsPower *power) {
        if (power)
                sd_event_source_disable_unref(power->timer);
        free(power);
        return NULL;
}

/* The file may be missing only for a moment, so a power-on stays wanted until the peer returns. */
static void forget_devices(Peer *p) {
        HostState *h = peer_state(p);

        FOR_EACH_PEER_DEVICE(device, p) {
                device_cancel_job(device);
                *device = (PeerDevice){ .peer = p, .index = device->index };
        }
        h->power.is_switching = false;
        power_withdraw_off(h);
        if (power_has_commanded(h) && !h->connected) {
                COPY_STRING(p->control->switch_error, "it has no power device any more");
                log_warning("Warning: %s may have been powered off, and %s. Switch it on yourself.", h->name,
                        p->control->switch_error);
        } else
                power_cancel(h);
        h->power.claim_usec = 0;
}

void hosts_power_configure(Hosts *hosts) {
        HostsPower *power = hosts->power;
        bool was_configured = power->is_configured;

        power->is_configured = hosts->paths->power && path_may_exist(hosts->paths->power_conf);
        for (size_t i = 0; i < hosts->n; i++) {
                Peer *p = hosts->peers[i];

                if (!power->is_configured)
                        forget_devices(p);
                p->control->reason[0] = '\0'; /* the new settings may have ended it */
                power_end_pauses(peer_state(p));
                peer_restart_checks(p);
        }
        if (was_configured && !power->is_configured)
                hosts_send_pings(hosts);
}

static void update_peer(Peer *p, uint64_t now_usec) {
        const HostState *h = peer_state(p);
        PeerControl *c = p->control;

        if (p->pacemaker_method != OUTAGE_METHOD_UNKNOWN || h->connected)
                c->had_method = p->pacemaker_method == OUTAGE_METHOD_ANY;
        if (h->connected) {
                c->up_usec = now_usec;
                /* A change counts only once the peer can learn of it. */
                c->turn_usec = p->hosts->dispatcher->rules.settings->turn_usec;
                peer_update_checks(p, now_usec);
        }
        peer_update_loss(p, now_usec);
}

void hosts_power_update(Hosts *hosts) {
        uint64_t now_usec = now_boottime();

        hosts->power->wake_usec = UINT64_MAX;
        hosts_update_pause(hosts, now_usec);
        if (hosts->power->is_configured) {
                for (size_t i = 0; i < hosts->n; i++)
                        update_peer(hosts->peers[i], now_usec);
                hosts_send_pings(hosts);
        }
        event_arm(hosts->power->timer, hosts->power->wake_usec);
}
