/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Keeps the record of this host's maintenance. That outlasts the evidence, which this host drops as soon as it has left the cluster. */

#include "basic/log.h"
#include "gate/gate.h"
#include "peers/hosts-private.h"
#include "state/files.h"

static void store(Hosts *hosts) {
        int r = maintenance_store(hosts->paths->gate_dir, &hosts->maintenance);

        if (r < 0)
                log_warning_errno(r, "Failed to write " GATE_DIR "/" GATE_MAINTENANCE ", ignoring: %m");
        hosts_save_copies(hosts);
}

void hosts_load_maintenance(Hosts *hosts) {
        StateDir dir = hosts->paths->gate_dir;

        if (state_exists(dir, GATE_MAINTENANCE)) {
                hosts->maintenance = maintenance_load(dir);
                return;
        }
        /* After a boot. The peers count this host as in maintenance until its corosync starts. */
        if (hosts->paths->outage)
                hosts->maintenance = maintenance_load(hosts->paths->state_dir);
        store(hosts);
}

void hosts_begin_maintenance(Hosts *hosts) {
        Maintenance *m = &hosts->maintenance;

        *m = (Maintenance){ MAINTENANCE_ANNOUNCED, clock_usec(CLOCK_REALTIME) };
        COPY_STRING(m->user, hosts->leaving_user);
        hosts->leaving_user[0] = '\0';
        store(hosts);
        hosts_announce_event(
                hosts, "maintenance", m->user[0] ? m->user : NULL, "begun", "It starts no member");
}

static bool is_acknowledged(const HostStates *s) {
        for (size_t i = 0; i < s->n; i++)
                if (s->peers[i].synced)
                        return true;
        return false;
}

void hosts_update_maintenance(Hosts *hosts) {
        Maintenance *m = &hosts->maintenance;

        if (m->stage == MAINTENANCE_NONE)
                return;
        if (hosts->states.own.evidence == EVIDENCE_MAINTENANCE) {
                if (m->stage == MAINTENANCE_ANNOUNCED && is_acknowledged(&hosts->states)) {
                        m->stage = MAINTENANCE_ACKNOWLEDGED;
                        store(hosts);
                }
                return;
        }
        if (!hosts->states.gate_open && !hosts_transport_is_up(hosts))
                return;
        if (m->since_usec != 0)
                hosts_record_own_event(hosts, "maintenance", NULL, "ended", "It returns to service");
        *m = (Maintenance){};
        store(hosts);
}

const Maintenance *hosts_maintenance(const Hosts *hosts) {
        return &hosts->maintenance;
}
