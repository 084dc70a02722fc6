/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's part of the start gate (gate.h). */

#include "daemon-uri.h"
#include "gate.h"
#include "log.h"
#include "peers/hosts-private.h"
#include "text-file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

/* Once the gate may open, it waits this long for the remaining peers and for their domain lists. */
#define SETTLE_USEC (3 * USEC_PER_SEC)
/* If the host is still connected after this time, the stop was cancelled. */
#define MAINTENANCE_USEC (60 * USEC_PER_SEC)

static bool has_file(const char *directory, const char *name) {
        return access(path_join(directory, name).text, F_OK) == 0;
}

static int write_file(const HostsPaths *paths, const char *name, const char *text) {
        int r = text_file_write(path_join(paths->gate_dir, name).text, text, false);

        return r < 0 ? log_error_errno(r,
                               "Failed to write %s/%s: %m. Run: systemd-tmpfiles --create fence-virt.conf",
                               paths->gate_dir, name)
                     : 0;
}

/* True once after the socket was disabled while the gate was closed. That is an override, but does not open the gate. */
static bool take_lifting(const HostsPaths *paths) {
        if (unlink(path_join(paths->gate_dir, GATE_REASON).text) < 0 || has_file(paths->gate_dir, GATE_OPEN))
                return false;
        log_warning(
                "The start gate is lifted while the socket is disabled. If another host treats this one as down, run there now: fence-virtctl host NAME unknown");
        return true;
}

void hosts_gate_remove(const HostsPaths *paths, const char *enabled_socket) {
        char reason[200];

        if (!enabled_socket) {
                if (take_lifting(paths))
                        (void) write_file(paths, GATE_FENCED, "fenced all\n");
                return;
        }
        if (!has_file(paths->state_dir, GATE_DECLARATION))
                return;
        (void) snprintf(reason, sizeof(reason),
                "the backend has no other hosts to ask. If this host has left the cluster, run: systemctl disable --now %s",
                basename(enabled_socket));
        log_warning("Warning: the start gate will not open after a boot, because %s", reason);
        (void) write_file(paths, GATE_REASON, reason);
}

void hosts_gate_configure(Hosts *all) {
        DaemonUri u;

        all->can_gate = true;
        hosts_changed(all);
        /* The hook sees only the local QEMU driver. */
        for (char **uri = all->dispatcher->rules.settings->uris; *uri; uri++)
                if (!daemon_uri_parse(*uri, &u) || strcmp(u.driver, "qemu") != 0)
                        all->can_gate = false;
}

static int write_fenced(const HostsPaths *paths, const FencedSet *fenced) {
        char text[FENCED_MAX * sizeof("fenced 4294967295\n")] = "fenced all\n";

        for (size_t i = 0, n = 0; fenced->n <= FENCED_MAX && i < fenced->n; i++)
                n += (size_t) snprintf(text + n, sizeof(text) - n, "fenced %u\n", fenced->hashes[i]);
        return write_file(paths, GATE_FENCED, text);
}

/* Spares a run of fenced-gate. The inventory can be outdated after a boot, so only while the gate is open. */
static bool concerns_this_host(const Hosts *all) {
        const Inventory *inventory = &all->dispatcher->inventory;

        if (!all->states.gate_open || !inventory_is_complete(inventory, INVENTORY_LOCAL) ||
                all->inventory.stale || all->inventory.query)
                return true;
        for (size_t i = 0; i < inventory->n; i++)
                if (inventory->list[i].node == INVENTORY_LOCAL &&
                        fenced_set_has(&all->states.fenced, inventory->list[i].uuid))
                        return true;
        return false;
}

static void hand_over_records(Hosts *all) {
        HostStates *s = &all->states;

        if (!fence_records_are_pending(s) || has_file(all->paths->gate_dir, GATE_FENCED))
                return;
        if (s->fenced.n > 0 && !concerns_this_host(all))
                s->fenced.n = 0;
        if (s->fenced.n > 0 && write_fenced(all->paths, &s->fenced) < 0)
                return;
        fence_records_hand_over(s);
        all->report_due = true;
        /* There is no event for the removal of an image. */
        if (inventory_count(&all->dispatcher->inventory, INVENTORY_LOCAL, NULL, DOMAIN_SAVED) > 0) {
                all->generation++;
                inventory_sync_request(&all->inventory, 0);
        }
}

static int write_permit(const Hosts *all) {
        return write_file(
                all->paths, GATE_PERMIT, fence_records_are_complete(&all->states) ? "" : "fenced all\n");
}

static bool is_settled(Hosts *all, Admission admission) {
        uint64_t now = event_now(all->dispatcher->event);
        bool complete = admission != ADMISSION_MAJORITY;

        if (all->admitted_usec == 0)
                all->admitted_usec = now;
        for (size_t i = 0; i < all->n; i++)
                if (all->peers[i]->inventory.query || all->peers[i]->inventory.stale)
                        complete = false;
        return all->states.fenced.n == 0 && (complete || now >= all->admitted_usec + SETTLE_USEC);
}

static void explain(Hosts *all, bool final) {
        char reason[sizeof(all->gate_reason)];
        const Backend *missing = NULL;

        for (size_t i = 0; i < all->n && !missing; i++)
                if (!peer_state(all->peers[i])->acked && !host_backend(all->peers[i]->host)->off)
                        missing = host_backend(all->peers[i]->host);
        if (final)
                (void) snprintf(reason, sizeof(reason), "this host has announced its shutdown; reboot it");
        else if (all->states.own.evidence == EVIDENCE_MAINTENANCE)
                (void) snprintf(
                        reason, sizeof(reason), "this host is in maintenance until it rejoins the cluster");
        else if (!hosts_own_epoch_is_stored(all))
                (void) snprintf(reason, sizeof(reason),
                        "waiting for a write to %s. If this lasts, check its storage",
                        all->paths->state_dir);
        else if (all->admitted_usec > 0)
                (void) snprintf(reason, sizeof(reason), "waiting for fence-virt-gate.service to open it");
        else if (!missing || !all->link || all->cluster->nodes.n == 0)
                (void) snprintf(reason, sizeof(reason),
                        "the cluster configuration is missing or invalid. If this host has left the cluster, run: systemctl disable --now %s",
                        basename(all->paths->enabled));
        else
                (void) snprintf(reason, sizeof(reason),
                        "waiting for %s, which may still treat this host as down; quorum alone is not enough. %s%s",
                        missing->address,
                        all->paths->outage && all->ring == 0 ? "Make sure that corosync runs here. " : "",
                        missing->remedy);
        if (strcmp(reason, all->gate_reason) == 0)
                return;
        memcpy(all->gate_reason, reason, sizeof(reason));
        log_notice("The start gate is closed: %s", reason);
        (void) write_file(all->paths, GATE_REASON, reason);
}

void hosts_gate_update(Hosts *all) {
        const HostsPaths *paths = all->paths;
        HostStates *s = &all->states;
        const GateFiles *files = &all->store.gate;
        bool has_gate = all->can_gate && files->enabled && files->has_hook && files->has_declaration &&
                        s->own.digest != 0;
        bool is_open = has_file(paths->gate_dir, GATE_OPEN), final = has_file(paths->gate_dir, GATE_FINAL);

        host_states_declare(s, has_gate ? GATE_HOOK : GATE_NONE);
        if (s->own.evidence == EVIDENCE_MAINTENANCE &&
                (is_open || event_now(all->dispatcher->event) >= all->resume_usec))
                host_states_begin_epoch(s, s->own.boot);
        if (s->gate_open != is_open)
                all->report_due = true;
        host_states_set_gate_open(s, is_open);
        if ((is_open || !files->enabled) && take_lifting(paths))
                fenced_set_add_all(&s->fenced);
        hand_over_records(all);

        Admission admission = is_open || final || host_backend(all->unlisted)->unresponsive ||
                                              !hosts_own_epoch_is_stored(all)
                                      ? ADMISSION_NONE
                                      : host_states_admission(s, now_boottime());
        if (admission == ADMISSION_NONE) {
                all->admitted_usec = 0;
                all->gate_permitted = false;
                if (!is_open)
                        (void) unlink(path_join(paths->gate_dir, GATE_PERMIT).text);
        } else if (!all->gate_permitted && is_settled(all, admission))
                all->gate_permitted = write_permit(all) >= 0;
        if (is_open || !files->enabled)
                all->gate_reason[0] = '\0';
        else
                explain(all, final);
}

const char *hosts_gate_close(Hosts *all) {
        _cleanup_close_ int dir = open(all->paths->gate_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (dir < 0 || all->states.own.gate != GATE_HOOK)
                return "this host has no start gate";
        (void) unlinkat(dir, GATE_PERMIT, 0);
        all->gate_permitted = false;
        bool was_open = unlinkat(dir, GATE_OPEN, 0) >= 0;
        if (!was_open && errno != ENOENT)
                return "the start gate cannot be closed";
        /* If fenced-gate has released its lock, a domain may have started since its check. */
        if (flock(dir, LOCK_SH | LOCK_NB) >= 0) {
                if (was_open)
                        (void) write_file(all->paths, GATE_OPEN, "");
                return "the command arrived too late";
        }
        host_states_enter_maintenance(&all->states);
        all->resume_usec = event_now(all->dispatcher->event) + MAINTENANCE_USEC;
        return NULL;
}
