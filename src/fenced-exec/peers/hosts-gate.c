/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's part of the start gate (gate.h).
 *
 *   closed --> admitted by the peers --> settled --> permit written --> opened by fenced-gate --> closed for maintenance */

#include "basic/log.h"
#include "basic/text-file.h"
#include "gate/gate.h"
#include "peers/hosts-private.h"
#include "qemu/daemon-uri.h"

#include <fcntl.h>
#include <sys/file.h>

/* Once the gate may open, it waits this long for the remaining peers and for their domain lists. */
#define SETTLE_USEC (3 * USEC_PER_SEC)
/* If the host is still connected after this time, the stop was cancelled. */
#define MAINTENANCE_USEC (60 * USEC_PER_SEC)

static bool has_file(const char *directory, const char *name) {
        return access(path_join(directory, name).text, F_OK) == 0;
}

static int write_gate_file(const HostsPaths *paths, const char *name, const char *text) {
        int r = text_file_write(path_join(paths->gate_dir, name).text, text, false);

        if (r < 0)
                return log_error_errno(r,
                        "Failed to write %s/%s: %m. Run: systemd-tmpfiles --create fence-virt.conf",
                        paths->gate_dir, name);
        return 0;
}

/* True once after the socket was disabled while the gate was closed. That is an override, but does not open the gate. */
static bool was_lifted(const HostsPaths *paths) {
        if (unlink(path_join(paths->gate_dir, GATE_REASON).text) < 0 || has_file(paths->gate_dir, GATE_OPEN))
                return false;
        log_warning(
                "The start gate is lifted while the socket is disabled. If another host treats this one as down, run there now: fence-virtctl host NAME unknown");
        return true;
}

void hosts_gate_remove(const HostsPaths *paths, const char *enabled_socket) {
        char reason[200];

        if (!enabled_socket) {
                if (was_lifted(paths))
                        (void) write_gate_file(paths, GATE_FENCED, FENCED_ALL);
                return;
        }
        if (!has_file(paths->state_dir, GATE_DECLARATION))
                return;
        (void) snprintf(reason, sizeof(reason),
                "the backend has no other hosts to ask. If this host has left the cluster, run: systemctl disable --now %s",
                basename(enabled_socket));
        log_warning("Warning: the start gate will not open after a boot, because %s", reason);
        (void) write_gate_file(paths, GATE_REASON, reason);
}

void hosts_gate_configure(Hosts *hosts) {
        DaemonUri u;

        hosts->can_gate = true;
        hosts_changed(hosts);
        /* The hook sees only the local QEMU driver. */
        for (char **uri = hosts->dispatcher->rules.settings->uris; *uri; uri++)
                if (!daemon_uri_parse(*uri, &u) || !streq(u.driver, "qemu"))
                        hosts->can_gate = false;
}

static int write_fenced(const HostsPaths *paths, const FencedSet *fenced) {
        char text[FENCED_MAX * sizeof("fenced 4294967295\n")] = FENCED_ALL;

        for (size_t i = 0, n = 0; fenced->n <= FENCED_MAX && i < fenced->n; i++)
                n += (size_t) snprintf(text + n, sizeof(text) - n, "fenced %u\n", fenced->hashes[i]);
        return write_gate_file(paths, GATE_FENCED, text);
}

/* Spares a run of fenced-gate. The inventory can be outdated after a boot, so only while the gate is open. */
static bool concerns_this_host(const Hosts *hosts) {
        const Inventory *inventory = &hosts->dispatcher->inventory;

        if (!hosts->states.gate_open || !inventory_is_complete(inventory, INVENTORY_LOCAL) ||
                hosts->inventory.stale || hosts->inventory.query)
                return true;
        for (size_t i = 0; i < inventory->n; i++)
                if (inventory->list[i].node == INVENTORY_LOCAL &&
                        fenced_set_has(&hosts->states.fenced, inventory->list[i].uuid))
                        return true;
        return false;
}

static void hand_over_records(Hosts *hosts) {
        HostStates *s = &hosts->states;

        if (!fence_records_are_pending(s) || has_file(hosts->paths->gate_dir, GATE_FENCED))
                return;
        if (s->fenced.n > 0 && !concerns_this_host(hosts))
                s->fenced.n = 0;
        if (s->fenced.n > 0 && write_fenced(hosts->paths, &s->fenced) < 0)
                return;
        fence_records_hand_over(s);
        hosts->report_due = true;
        /* There is no event for the removal of an image. */
        if (inventory_count(&hosts->dispatcher->inventory, INVENTORY_LOCAL, NULL, DOMAIN_SAVED) > 0) {
                hosts->generation++;
                inventory_sync_request(&hosts->inventory, 0);
        }
}

static int write_permit(const Hosts *hosts) {
        return write_gate_file(
                hosts->paths, GATE_PERMIT, fence_records_are_complete(&hosts->states) ? "" : FENCED_ALL);
}

static bool is_settled(Hosts *hosts, Admission admission) {
        uint64_t now = event_now(hosts->dispatcher->event);
        bool complete = admission != ADMISSION_MAJORITY;

        if (hosts->admitted_usec == 0)
                hosts->admitted_usec = now;
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->inventory.query || hosts->peers[i]->inventory.stale)
                        complete = false;
        return hosts->states.fenced.n == 0 && (complete || now >= hosts->admitted_usec + SETTLE_USEC);
}

static void update_reason(Hosts *hosts, bool final) {
        char reason[sizeof(hosts->gate_reason)];
        const Backend *missing = NULL;

        for (size_t i = 0; i < hosts->n && !missing; i++)
                if (!peer_state(hosts->peers[i])->acked && !peer_backend(hosts->peers[i])->off)
                        missing = peer_backend(hosts->peers[i]);
        if (final)
                COPY_STRING(reason, "this host has announced its shutdown; reboot it");
        else if (hosts->states.own.evidence == EVIDENCE_MAINTENANCE)
                COPY_STRING(reason, "this host is in maintenance until it rejoins the cluster");
        else if (!hosts_own_epoch_is_stored(hosts))
                (void) snprintf(reason, sizeof(reason),
                        "waiting for a write to %s. If this lasts, check its storage",
                        hosts->paths->state_dir);
        else if (hosts->admitted_usec > 0)
                COPY_STRING(reason, "waiting for fence-virt-gate.service to open it");
        else if (!missing || !hosts->link || hosts->cluster->nodes.n == 0)
                (void) snprintf(reason, sizeof(reason),
                        "%s or %s is missing or invalid; see fence-virtctl check. If this host has left the cluster, run: systemctl disable --now %s",
                        hosts->cluster->kind->nodes, hosts->cluster->kind->key,
                        basename(hosts->paths->enabled));
        else
                (void) snprintf(reason, sizeof(reason),
                        "waiting for %s, which may still treat this host as down; quorum alone is not enough. %s%s",
                        missing->address,
                        hosts->paths->outage && hosts->ring == 0 ? "Make sure that corosync runs here. "
                                                                 : "",
                        missing->remedy);
        if (streq(reason, hosts->gate_reason))
                return;
        memcpy(hosts->gate_reason, reason, sizeof(reason));
        log_notice("The start gate is closed: %s", reason);
        (void) write_gate_file(hosts->paths, GATE_REASON, reason);
}

void hosts_gate_update(Hosts *hosts) {
        const HostsPaths *paths = hosts->paths;
        HostStates *s = &hosts->states;
        const GateFiles *files = &hosts->store.gate;
        bool has_gate = hosts->can_gate && files->enabled && files->has_hook && files->has_declaration &&
                        s->own.digest != 0;
        bool is_open = has_file(paths->gate_dir, GATE_OPEN), final = has_file(paths->gate_dir, GATE_FINAL);

        host_states_declare(s, has_gate ? GATE_HOOK : GATE_NONE);
        if (s->own.evidence == EVIDENCE_MAINTENANCE &&
                (is_open || event_now(hosts->dispatcher->event) >= hosts->resume_usec))
                host_states_begin_epoch(s, s->own.boot);
        if (s->gate_open != is_open)
                hosts->report_due = true;
        if (!is_open)
                hosts_distrust_absent_lists(hosts);
        host_states_set_gate_open(s, is_open);
        if ((is_open || !files->enabled) && was_lifted(paths))
                fenced_set_add_all(&s->fenced);
        hand_over_records(hosts);

        bool knows_all_hosts = !hosts->unlisted->backend.unresponsive;
        bool may_open = !is_open && !final && knows_all_hosts && hosts_own_epoch_is_stored(hosts);
        Admission admission = may_open ? host_states_admission(s, now_boottime()) : ADMISSION_NONE;
        if (admission == ADMISSION_NONE) {
                hosts->admitted_usec = 0;
                hosts->gate_permitted = false;
                if (!is_open)
                        (void) unlink(path_join(paths->gate_dir, GATE_PERMIT).text);
        } else if (!hosts->gate_permitted && is_settled(hosts, admission))
                hosts->gate_permitted = write_permit(hosts) >= 0;
        if (is_open || !files->enabled)
                hosts->gate_reason[0] = '\0';
        else
                update_reason(hosts, final);
}

const char *hosts_gate_close(Hosts *hosts) {
        _cleanup_close_ int dir = open(hosts->paths->gate_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (dir < 0 || hosts->states.own.gate != GATE_HOOK)
                return "this host has no start gate";
        (void) unlinkat(dir, GATE_PERMIT, 0);
        hosts->gate_permitted = false;
        bool was_open = unlinkat(dir, GATE_OPEN, 0) >= 0;
        if (!was_open && errno != ENOENT)
                return "the start gate cannot be closed";
        /* If fenced-gate has released its lock, a domain may have started since its check. */
        if (flock(dir, LOCK_SH | LOCK_NB) >= 0) {
                if (was_open)
                        (void) write_gate_file(hosts->paths, GATE_OPEN, "");
                return "the command arrived too late";
        }
        host_states_enter_maintenance(&hosts->states);
        hosts->resume_usec = event_now(hosts->dispatcher->event) + MAINTENANCE_USEC;
        return NULL;
}
