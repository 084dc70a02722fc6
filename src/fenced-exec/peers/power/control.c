/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "basic/log.h"
#include "peers/power/private.h"
#include "state/files.h"

int peer_control_new(Peer *p, PeerControl **ret) {
        PeerControl *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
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

typedef struct TurnName {
        char text[32];
} TurnName;

static TurnName turn_name(const Peer *p) {
        TurnName name;

        (void) snprintf(name.text, sizeof(name.text), "turn.%u", peer_node(p));
        return name;
}

static void save_turn(const Peer *p) {
        int r = state_write_number(
                p->hosts->paths->run_dir, turn_name(p).text, peer_state(p)->power.turn_usec);

        if (r < 0)
                log_warning_errno(r, "Failed to write " EXEC_RUN_DIR "/%s, ignoring: %m", turn_name(p).text);
}

void peer_power_load_turn(const Peer *p) {
        StateDir dir = p->hosts->paths->run_dir;

        if (state_exists(dir, turn_name(p).text)) {
                peer_state(p)->power.turn_usec = state_read_number(dir, turn_name(p).text);
                return;
        }
        peer_state(p)->power.turn_usec = p->hosts->declaration.held.turn_usec;
        save_turn(p);
}

static void update_turn(const Peer *p) {
        const Hosts *hosts = p->hosts;
        HostState *h = peer_state(p);
        uint64_t before_usec = h->power.turn_usec;

        power_update_turn(h, hosts->dispatcher->rules.settings->turn_usec,
                !hosts->declaration_is_outdated &&
                        own_declaration_is_declared(&hosts->declaration, &hosts->states));
        if (h->power.turn_usec != before_usec)
                save_turn(p);
}

static void update_peer(Peer *p, uint64_t now_usec) {
        const HostState *h = peer_state(p);
        PeerControl *c = p->control;

        if (p->pacemaker_method != OUTAGE_METHOD_UNKNOWN || h->connected)
                c->had_method = p->pacemaker_method == OUTAGE_METHOD_ANY;
        if (h->connected) {
                c->up_usec = now_usec;
                peer_update_checks(p, now_usec);
        }
        peer_update_loss(p, now_usec);
}

void hosts_power_update(Hosts *hosts) {
        uint64_t now_usec = now_boottime();

        hosts->power->wake_usec = UINT64_MAX;
        hosts_update_pause(hosts, now_usec);
        for (size_t i = 0; i < hosts->n; i++)
                update_turn(hosts->peers[i]);
        if (hosts->power->is_configured) {
                for (size_t i = 0; i < hosts->n; i++)
                        update_peer(hosts->peers[i], now_usec);
                hosts_send_pings(hosts);
        }
        event_arm(hosts->power->timer, hosts->power->wake_usec);
}
