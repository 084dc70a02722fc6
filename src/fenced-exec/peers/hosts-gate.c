/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's part of the start gate (gate.h). */

#include "basic/log.h"
#include "gate/gate.h"
#include "gate/saved-image.h"
#include "peers/hosts-private.h"
#include "qemu/daemon-uri.h"
#include "state/files.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>

/* Once the gate may open, it waits this long for the remaining peers and for their domain lists. */
#define SETTLE_USEC (3 * USEC_PER_SEC)
/* If the host is still connected after this time, the stop was cancelled. */
#define MAINTENANCE_USEC (60 * USEC_PER_SEC)

typedef enum GateStage {
        STAGE_WAITING = 0, /* for the peers, or for the disk */
        STAGE_SETTLING, /* the peers have admitted this host */
        STAGE_PERMITTED, /* fenced-gate is to open it */
        STAGE_OPEN,
        STAGE_MAINTENANCE,
} GateStage;

struct HostsGate {
        GateStage stage;
        uint64_t stage_usec; /* when it began (CLOCK_MONOTONIC) */
        bool is_possible; /* with this configuration */
        bool was_enabled; /* the socket, at the last update */
        bool has_left; /* the cluster, during this maintenance */
        size_t n_absent; /* the most peers that counted as down during the last maintenance, at whose end that evidence is dropped */
        char reason[500];
};

static void set_stage(Hosts *hosts, GateStage stage) {
        static const char *const names[] = { [STAGE_WAITING] = "waiting",
                [STAGE_SETTLING] = "settling",
                [STAGE_PERMITTED] = "permitted",
                [STAGE_OPEN] = "open",
                [STAGE_MAINTENANCE] = "maintenance" };
        HostsGate *gate = hosts->gate;

        if (gate->stage == stage)
                return;
        assert(stage != STAGE_PERMITTED || gate->stage == STAGE_SETTLING);
        log_debug("Start gate: %s -> %s.", names[gate->stage], names[stage]);
        gate->stage = stage;
        gate->stage_usec = event_now(hosts->dispatcher->event);
        gate->has_left = false;
}

static bool stage_has_lasted(const Hosts *hosts, uint64_t usec) {
        return event_now(hosts->dispatcher->event) >= hosts->gate->stage_usec + usec;
}

static int write_gate_file(const HostsPaths *paths, const char *name, const char *text) {
        int r = state_write(paths->gate_dir, name, text, 0);

        if (r < 0)
                return log_error_errno(r,
                        "Failed to write " GATE_DIR
                        "/%s: %m. Run: systemd-tmpfiles --create fence-virt.conf",
                        name);
        return 0;
}

int hosts_gate_new(Hosts *hosts) {
        hosts->gate = calloc(1, sizeof(*hosts->gate));
        if (!hosts->gate)
                return -ENOMEM;
        hosts->gate->was_enabled = state_exists(hosts->paths->gate_dir, GATE_REASON) ||
                                   state_exists(hosts->paths->gate_dir, GATE_DOUBT);
        return 0;
}

/* The socket was disabled. For a closed gate that is an override, but does not open it. */
static void note_lifting(const HostsPaths *paths) {
        if (state_exists(paths->gate_dir, GATE_REASON) && !state_exists(paths->gate_dir, GATE_OPEN))
                log_warning("The start gate is lifted while the socket is disabled. " GATE_WITHDRAW_HINT);
        (void) state_remove(paths->gate_dir, GATE_REASON);
}

void hosts_gate_remove(const HostsPaths *paths, const char *enabled_socket) {
        char reason[200];

        (void) state_remove(paths->gate_dir, GATE_MAINTENANCE);
        (void) state_remove(paths->state_dir, GATE_MAINTENANCE);
        if (!enabled_socket) {
                note_lifting(paths);
                /* No peer will send its records any more. If fenced-gate is still busy with a list, the doubt lasts for this boot. */
                if (state_exists(paths->gate_dir, GATE_DOUBT) &&
                        !state_exists(paths->gate_dir, GATE_FENCED) &&
                        write_gate_file(paths, GATE_FENCED, FENCED_ALL) >= 0)
                        (void) state_remove(paths->gate_dir, GATE_DOUBT);
                return;
        }
        if (!state_exists(paths->state_dir, GATE_DECLARATION))
                return;
        (void) snprintf(reason, sizeof(reason),
                "the backend has no other hosts to ask. If this host has left the cluster, undefine the cluster's guests here, then run: systemctl disable --now %s",
                basename(enabled_socket));
        log_warning("Warning: the start gate will not open after a boot, because %s", reason);
        (void) write_gate_file(paths, GATE_REASON, reason);
}

void hosts_gate_configure(Hosts *hosts, bool uses_peers) {
        DaemonUri u;

        hosts->gate->is_possible = uses_peers;
        hosts_changed(hosts);
        /* The hook sees only the local QEMU driver. */
        for (char **uri = hosts->dispatcher->rules.settings->uris; *uri; uri++)
                if (!daemon_uri_parse(*uri, &u) || !streq(u.driver, "qemu"))
                        hosts->gate->is_possible = false;
}

/* A record that a peer has owed for weeks says nothing about what was saved or rebooted here since. */
static int write_fenced(const HostsPaths *paths, const HostStates *s) {
        char text[(FENCED_MAX + 2) * sizeof("fenced 4294967295\n")];
        uint64_t before_usec = s->fenced_were_owed ? doubt_began(paths->gate_dir) : 0;
        size_t n = 0;

        if (before_usec != 0)
                n = (size_t) snprintf(text, sizeof(text), FENCED_BEFORE "%" PRIu64 "\n", before_usec);
        if (s->fenced.n > FENCED_MAX)
                (void) snprintf(text + n, sizeof(text) - n, FENCED_ALL);
        for (size_t i = 0; s->fenced.n <= FENCED_MAX && i < s->fenced.n; i++)
                n += (size_t) snprintf(text + n, sizeof(text) - n, "fenced %u\n", s->fenced.hashes[i]);
        return write_gate_file(paths, GATE_FENCED, text);
}

static void hand_over_records(Hosts *hosts) {
        HostStates *s = &hosts->states;

        if (!fence_records_are_pending(s) || state_exists(hosts->paths->gate_dir, GATE_FENCED))
                return;
        if (s->fenced.n > 0 && write_fenced(hosts->paths, s) < 0)
                return;
        fence_records_hand_over(s);
        hosts_report_soon(hosts);
        /* There is no event for the removal of an image. */
        if (inventory_count(&hosts->dispatcher->inventory, INVENTORY_LOCAL, NULL, DOMAIN_SAVED) > 0) {
                hosts->generation++;
                inventory_sync_request(&hosts->inventory, 0);
        }
}

/* Call this after the records that have arrived were handed over. */
static void update_doubt(const Hosts *hosts, bool enabled) {
        const HostStates *s = &hosts->states;
        char names[128] = "";

        if (!enabled || fence_records_are_complete(s)) {
                if (s->fenced.n == 0)
                        (void) state_remove(hosts->paths->gate_dir, GATE_DOUBT);
                return;
        }
        for (size_t i = 0, n = 0; i < s->n && n < sizeof(names); i++)
                if (s->peers[i].owes_records)
                        n += (size_t) snprintf(
                                names + n, sizeof(names) - n, "%s%s", n > 0 ? " or " : "", s->peers[i].name);
        (void) doubt_write(hosts->paths->gate_dir, names);
}

static bool is_settled(const Hosts *hosts, Admission admission) {
        bool complete = admission != ADMISSION_MAJORITY;

        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->inventory.query || hosts->peers[i]->inventory.stale)
                        complete = false;
        return hosts->states.fenced.n == 0 && (complete || stage_has_lasted(hosts, SETTLE_USEC));
}

/* If GATE_DOUBT cannot be written, the doubt is stored for good instead. */
static int write_permit(const Hosts *hosts) {
        bool is_covered = !hosts->gate->was_enabled || fence_records_are_complete(&hosts->states) ||
                          state_exists(hosts->paths->gate_dir, GATE_DOUBT);

        return write_gate_file(hosts->paths, GATE_PERMIT, is_covered ? "" : FENCED_ALL);
}

static void advance_closed_gate(Hosts *hosts) {
        bool may_open = !hosts->unlisted->backend.unresponsive && hosts_own_epoch_is_stored(hosts);
        Admission admission =
                may_open ? host_states_admission(&hosts->states, now_boottime()) : ADMISSION_NONE;

        if (hosts->states.own.evidence == EVIDENCE_MAINTENANCE)
                set_stage(hosts, STAGE_MAINTENANCE);
        else if (admission == ADMISSION_NONE)
                set_stage(hosts, STAGE_WAITING);
        else if (hosts->gate->stage != STAGE_PERMITTED)
                set_stage(hosts, STAGE_SETTLING);

        if (!hosts_gate_is_opening(hosts))
                (void) state_remove(hosts->paths->gate_dir, GATE_PERMIT);
        if (hosts->gate->stage == STAGE_SETTLING && is_settled(hosts, admission) && write_permit(hosts) >= 0)
                set_stage(hosts, STAGE_PERMITTED);
}

static void update_reason(Hosts *hosts) {
        char reason[sizeof(hosts->gate->reason)];
        const HostState *missing = NULL;

        for (size_t i = 0; i < hosts->n && !missing; i++)
                if (!peer_state(hosts->peers[i])->acked && !peer_backend(hosts->peers[i])->off)
                        missing = peer_state(hosts->peers[i]);
        if (hosts->maintenance.stage != MAINTENANCE_NONE && hosts->cluster->nodes.n > 0)
                COPY_STRING(reason, "this host is in maintenance until it rejoins the cluster");
        else if (!hosts_own_epoch_is_stored(hosts))
                (void) snprintf(reason, sizeof(reason),
                        "waiting for a write to %s. If this lasts, check its storage", STATE_DIR);
        else if (hosts_gate_is_opening(hosts))
                COPY_STRING(reason, "waiting for fence-virt-gate.service to open it");
        else if (hosts->n_unlisted > 0)
                (void) snprintf(reason, sizeof(reason), "an unlisted node is connected to the broker. %s",
                        hosts->unlisted->backend.remedy);
        else if (!missing || !hosts->link || hosts->cluster->nodes.n == 0)
                (void) snprintf(reason, sizeof(reason),
                        "%s or %s is missing or invalid; see fence-virtctl check. If this host has left the cluster, undefine the cluster's guests here, then run: systemctl disable --now %s",
                        hosts->cluster->kind->nodes, hosts->cluster->kind->key,
                        basename(hosts->paths->enabled));
        else if (!host_has_reported(missing))
                (void) snprintf(reason, sizeof(reason),
                        "this host has not reached %s yet. For the cure, run: fence-virtctl", missing->name);
        else
                (void) snprintf(reason, sizeof(reason),
                        "waiting for %s, which may still treat this host as down. For the cure, run: fence-virtctl",
                        missing->name);
        if (streq(reason, hosts->gate->reason))
                return;
        memcpy(hosts->gate->reason, reason, sizeof(reason));
        log_notice("The start gate is closed: %s", reason);
        (void) write_gate_file(hosts->paths, GATE_REASON, reason);
}

static void note_absent_peers(const Hosts *hosts) {
        size_t n = 0;

        for (size_t i = 0; i < hosts->states.n; i++)
                n += hosts->states.peers[i].record.evidence != EVIDENCE_NONE;
        if (n > hosts->gate->n_absent)
                hosts->gate->n_absent = n;
}

size_t hosts_gate_count_serving(const Hosts *hosts) {
        return hosts->states.n > hosts->gate->n_absent ? hosts->states.n - hosts->gate->n_absent : 0;
}

void hosts_gate_update(Hosts *hosts) {
        const GateFiles files = hosts_gate_files(hosts);
        HostsGate *gate = hosts->gate;
        HostStates *s = &hosts->states;
        bool has_gate = gate->is_possible && files.enabled && files.has_hook && files.has_declaration &&
                        s->own.digest != 0;
        bool is_open = state_exists(hosts->paths->gate_dir, GATE_OPEN);

        host_states_declare(s, has_gate ? GATE_HOOK : GATE_NONE);
        if (s->own.evidence == EVIDENCE_MAINTENANCE)
                note_absent_peers(hosts);
        if (s->own.evidence == EVIDENCE_MAINTENANCE &&
                (is_open || gate->has_left || stage_has_lasted(hosts, MAINTENANCE_USEC)))
                host_states_begin_epoch(s, s->own.boot);
        if (s->gate_open != is_open)
                hosts_report_soon(hosts);
        if (!is_open)
                distrust_absent_lists(s, &hosts->dispatcher->inventory);
        host_states_set_gate_open(s, is_open);
        hosts_update_maintenance(hosts);
        if (TAKE(gate->was_enabled, files.enabled) && !files.enabled) {
                note_lifting(hosts->paths);
                /* The next boot would forget the doubt. */
                if (!fence_records_are_complete(s))
                        fenced_set_add_all(&s->fenced);
        }
        hand_over_records(hosts);
        update_doubt(hosts, files.enabled);

        if (is_open)
                set_stage(hosts, STAGE_OPEN);
        else
                advance_closed_gate(hosts);
        if (!is_open && files.enabled)
                update_reason(hosts);
        else {
                gate->reason[0] = '\0';
                (void) state_remove(hosts->paths->gate_dir, GATE_REASON);
        }
}

const char *hosts_gate_reason(const Hosts *hosts) {
        return hosts->gate->reason;
}

bool hosts_gate_is_opening(const Hosts *hosts) {
        return hosts->gate->stage == STAGE_SETTLING || hosts->gate->stage == STAGE_PERMITTED;
}

void hosts_gate_note_departure(Hosts *hosts) {
        hosts->gate->has_left = true;
}

const char *hosts_gate_close(Hosts *hosts) {
        _cleanup_close_ int dir = state_dir_open(hosts->paths->gate_dir);

        if (dir < 0 || hosts->states.own.gate != GATE_HOOK)
                return "this host has no start gate";
        (void) state_remove(hosts->paths->gate_dir, GATE_PERMIT);
        set_stage(hosts, STAGE_WAITING);
        bool was_open = unlinkat(dir, GATE_OPEN, 0) >= 0;
        if (!was_open && errno != ENOENT)
                return "the start gate cannot be closed";
        /* If fenced-gate has released its lock, a domain may have started since its check. */
        if (flock(dir, LOCK_SH | LOCK_NB) >= 0) {
                if (was_open)
                        (void) write_gate_file(hosts->paths, GATE_OPEN, "");
                return "the command arrived too late";
        }
        /* A doubt that has lasted since the boot would date the coming fences before what was saved meanwhile. */
        (void) state_remove(hosts->paths->gate_dir, GATE_DOUBT);
        (void) doubt_write(hosts->paths->gate_dir, NULL);
        host_states_enter_maintenance(&hosts->states);
        hosts->gate->n_absent = 0;
        set_stage(hosts, STAGE_MAINTENANCE);
        hosts_begin_maintenance(hosts);
        return NULL;
}
