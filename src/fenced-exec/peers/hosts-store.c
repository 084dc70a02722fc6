/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The states are written twice. The copy in /run is read after a service restart. The one in /var/lib is read after a boot, without
 * its evidence, so a failed write there cannot revive a withdrawn "down". A child process writes to /var/lib (disk-job.h). */

#include "gate.h"
#include "log.h"
#include "peers/host-states-file.h"
#include "peers/hosts-private.h"
#include "peers/inventory-file.h"
#include "text-file.h"

#include <string.h>
#include <sys/wait.h>

#define SAVE_INTERVAL_USEC (200 * USEC_PER_MSEC)
#define STALL_USEC         (10 * USEC_PER_SEC)
#define RETRY_USEC         USEC_PER_SEC

void hosts_save(Hosts *all) {
        const Path runtime = path_join(all->paths->run_dir, STATES_NAME);
        _cleanup_free_ char *text = NULL;
        int r = host_states_format(&all->states, &text);

        if (r >= 0 && all->saved && strcmp(text, all->saved) == 0)
                return;
        if (r < 0 || text_file_write(runtime.text, text, false) < 0)
                (void) unlink(runtime.text);
        free(all->saved);
        all->saved = TAKE(text, NULL);
        all->store.states_due = all->report_due = true;
        hosts_changed(all);
}

void hosts_save_inventory(Hosts *all) {
        const Path path = path_join(all->paths->run_dir, PENDING_INVENTORY_NAME);
        Inventory *c = &all->dispatcher->inventory;

        if (!TAKE(c->changed, false))
                return;
        all->inventory_saved_usec = now_monotonic();
        all->store.inventory_due = all->declaration_is_outdated = true;
        hosts_changed(all);
        int r = inventory_save(c, path.text);
        if (r >= 0)
                return;
        log_warning_errno(r, "Failed to write %s, removing it: %m", path.text);
        (void) unlink(path.text);
}

void hosts_check_files(Hosts *all) {
        all->store.check_due = true;
        hosts_changed(all);
}

bool hosts_own_epoch_is_stored(const Hosts *all) {
        return all->store.stored.own.epoch == all->states.own.epoch;
}

/* uuid: NULL to compare only the epoch. */
static bool has_peer(const HostStates *s, const HostState *peer, const char *uuid) {
        const HostState *h = host_states_find(s, peer->record.node);

        return h && h->record.epoch == peer->record.epoch && h->record.boot == peer->record.boot &&
               (!uuid || fence_records_have(h, uuid));
}

bool hosts_epoch_is_stored(const Hosts *all, const HostState *peer) {
        return has_peer(&all->store.stored, peer, NULL) && has_peer(&all->store.writing, peer, NULL);
}

bool hosts_off_is_stored(const Hosts *all, const HostState *peer, const char *uuid) {
        return has_peer(&all->store.stored, peer, uuid) && has_peer(&all->store.writing, peer, uuid);
}

uint64_t hosts_stored_serial(const Hosts *all, const HostState *peer) {
        if (all->store.states_failed || !hosts_epoch_is_stored(all, peer))
                return 0;
        /* Within an epoch it only grows, so the write in progress cannot lower it. */
        return host_states_find(&all->store.stored, peer->record.node)->record.serial;
}

static bool is_due(const Store *s) {
        return s->states_due || s->copies_due || s->inventory_due || s->check_due;
}

static int prepare_job(Hosts *all) {
        OwnDeclaration *own = &all->declaration;
        Store *s = &all->store;
        int r = s->states_due ? host_states_format(&all->states, &s->job.states) : 0;

        if (r < 0)
                return r;
        if (s->states_due)
                s->writing = all->states;
        s->job.declaration = own->held_text;
        s->declaration_digest = own->held_digest;
        if (own->stored_digest != own->held_digest)
                own->stored_digest = 0;
        s->job.has_copies = s->copies_due;
        for (size_t i = 0; i < all->n; i++)
                s->job.copies[i] =
                        (DeclarationCopy){ host_node(all->peers[i]->host), all->peers[i]->declaration.text };
        s->job.n_copies = all->n;
        s->job.inventory = s->inventory_due;
        s->states_due = s->copies_due = s->inventory_due = s->check_due = false;
        return 0;
}

static void repeat_job(Hosts *all, int error) {
        Store *s = &all->store;

        if (!TAKE(s->stalled, true))
                log_error_errno(error, "Failed to run the process that writes %s, retrying: %m",
                        all->paths->state_dir);
        s->states_due = s->states_due || s->job.states;
        s->copies_due = s->copies_due || s->job.has_copies;
        s->inventory_due = s->inventory_due || s->job.inventory;
        s->check_due = true;
        disk_job_done(&s->job);
        s->retry_usec = now_monotonic() + RETRY_USEC;
        event_arm(s->timer, s->retry_usec);
}

static void apply_states(Hosts *all, int error) {
        Store *s = &all->store;

        if (error < 0 && !s->states_failed)
                log_error_errno(error, "Failed to write %s/" STATES_NAME ": %m", all->paths->state_dir);
        s->states_failed = error < 0;
        s->stored = s->writing;
        if (TAKE(all->report_withheld, false))
                all->report_due = true;
}

static void apply_declaration(Hosts *all, int error) {
        Store *s = &all->store;

        if (error < 0 && !s->declaration_failed)
                log_error_errno(error,
                        "Failed to write %s/" GATE_DECLARATION
                        ": %m. The other hosts will not rely on this host's start gate for new members.",
                        all->paths->state_dir);
        s->declaration_failed = error < 0;
        all->declaration.stored_digest = error < 0 ? 0 : s->declaration_digest;
}

static void apply_copies(Hosts *all, int error) {
        if (error < 0 && !all->store.copies_failed)
                log_error_errno(error, "Failed to write the declaration of another host to %s: %m",
                        all->paths->state_dir);
        all->store.copies_failed = error < 0;
}

static void finish_job(Hosts *all, const DiskResult *result) {
        Store *s = &all->store;

        (void) sd_event_source_set_enabled(s->timer, SD_EVENT_OFF);
        if (TAKE(s->stalled, false))
                log_notice("Access to %s works again.", all->paths->state_dir);
        s->gate = result->gate;
        if (s->job.states)
                apply_states(all, result->states);
        if (s->job.declaration)
                apply_declaration(all, result->declaration);
        if (s->job.has_copies)
                apply_copies(all, result->copies);
        if (result->inventory < 0)
                log_warning_errno(result->inventory,
                        "Failed to write %s/" INVENTORY_NAME ", removing it: %m", all->paths->state_dir);
        if (s->job.inventory && !s->inventory_due)
                (void) unlink(path_join(all->paths->run_dir, PENDING_INVENTORY_NAME).text);
        disk_job_done(&s->job);
        hosts_changed(all);
}

/* Blocks unless the child has exited. */
static void collect_child(Hosts *all) {
        Store *s = &all->store;
        DiskResult result;
        bool finished = disk_job_receive(s->pipe, &result);

        s->pipe = safe_close(s->pipe);
        s->child = sd_event_source_disable_unref(s->child);
        if (finished)
                finish_job(all, &result);
        else
                repeat_job(all, -ECHILD);
}

static int on_child(sd_event_source *source, const siginfo_t *si, void *userdata) {
        collect_child(userdata);
        return 0;
}

static int start_child(Hosts *all) {
        sd_event *event = all->dispatcher->event;
        Store *s = &all->store;
        pid_t pid;
        _cleanup_close_ int fd = disk_job_fork(all->paths, &s->job, &pid);

        if (fd < 0)
                return fd;
        int r = event_add_exit(event, &s->child, pid, on_child, all);
        if (r < 0) {
                /* The next child must not overtake one that cannot be watched. */
                (void) sd_event_exit(event, r);
                return r;
        }
        (void) sd_event_source_set_child_process_own(s->child, true);
        s->pipe = TAKE(fd, -1);
        event_arm(s->timer, now_monotonic() + STALL_USEC);
        return 0;
}

static int on_job_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        Hosts *all = userdata;

        if (all->store.child && !TAKE(all->store.stalled, true))
                log_warning(
                        "Access to %s or /etc is stalled. Until it completes, no host can rejoin, and the guests "
                        "of a host that is down cannot be confirmed off. Check the storage.",
                        all->paths->state_dir);
        return 0;
}

void hosts_flush(Hosts *all) {
        Store *s = &all->store;

        if (s->child)
                collect_child(all);
        if (!is_due(s))
                return;
        int r = prepare_job(all);
        if (r < 0) {
                repeat_job(all, r);
                return;
        }
        const DiskResult result = disk_job_run(all->paths, &s->job);
        finish_job(all, &result);
}

void hosts_store_done(Hosts *all) {
        if (all->saved)
                hosts_save(all);
        hosts_save_inventory(all);
        all->store.check_due = false;
        hosts_flush(all);
        sd_event_source_disable_unref(all->store.timer);
        sd_event_source_disable_unref(all->inventory_timer);
        sd_event_source_disable_unref(all->post);
        free(all->saved);
}

static int on_inventory_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        hosts_save_inventory(userdata);
        return 0;
}

static int on_post(sd_event_source *s, void *userdata) {
        Hosts *all = userdata;

        if (all->dispatcher->inventory.changed)
                event_arm(all->inventory_timer, all->inventory_saved_usec + SAVE_INTERVAL_USEC);
        if (all->store.child || !is_due(&all->store) || now_monotonic() < all->store.retry_usec)
                return 0;
        int r = prepare_job(all);
        if (r >= 0)
                r = start_child(all);
        if (r < 0)
                repeat_job(all, r);
        return 0;
}

static int load_states(Hosts *all, const char *directory) {
        const Path path = path_join(directory, STATES_NAME);
        _cleanup_free_ char *text = NULL;
        int r = text_file_read(path.text, &text);

        if (r >= 0)
                r = host_states_parse(text, &all->states);
        if (r < 0 && r != -ENOENT) {
                log_error_errno(r,
                        "Failed to read %s, renaming it to " STATES_NAME
                        ".damaged: %m. Check that \"fence-virtctl host\" lists every host.",
                        path.text);
                (void) rename(path.text, path_join(directory, STATES_NAME ".damaged").text);
        }
        return r;
}

static void load_inventory(Hosts *all) {
        Inventory *c = &all->dispatcher->inventory;
        const Path old = path_join(all->paths->run_dir, OLD_INVENTORY_NAME);
        int r = inventory_load(c, path_join(all->paths->run_dir, PENDING_INVENTORY_NAME).text);

        if (r == -ENOENT)
                r = inventory_load(c, path_join(all->paths->state_dir, INVENTORY_NAME).text);
        else
                c->changed = true;
        if (r < 0 && r != -ENOENT)
                log_warning_errno(r,
                        "Failed to read %s/" INVENTORY_NAME
                        ": %m. Every host must answer or be down until it has been listed again.",
                        all->paths->state_dir);
        c->where = &all->dispatcher->backends;
        all->upgraded = inventory_load(c, old.text) != -ENOENT;
        if (all->upgraded) {
                c->n_complete = 0;
                hosts_save_inventory(all);
                /* The peers of that release have seen this host, and its guests could start until now. */
                (void) text_file_write(path_join(all->paths->gate_dir, GATE_OPEN).text, "", false);
                (void) unlink(old.text);
        }
}

int hosts_restore(Hosts *all) {
        HostStates *s = &all->states;
        bool restarted = load_states(all, all->paths->run_dir) >= 0;

        if (!restarted)
                (void) load_states(all, all->paths->state_dir);
        for (size_t i = 0; !restarted && i < s->n; i++) {
                s->peers[i].fence_used = false;
                power_after_boot(&s->peers[i], now_boottime());
        }
        if (s->own.epoch == 0)
                host_states_begin_generation(s, clock_usec(CLOCK_REALTIME) / USEC_PER_SEC);
        if (!restarted || s->own.boot != all->cluster->boot || s->own.evidence == EVIDENCE_MAINTENANCE)
                host_states_begin_epoch(s, all->cluster->boot);
        load_inventory(all);

        int r = sd_event_add_time(all->dispatcher->event, &all->inventory_timer, CLOCK_MONOTONIC, UINT64_MAX,
                USEC_PER_MSEC, on_inventory_timer, all);
        if (r >= 0)
                r = sd_event_add_time(all->dispatcher->event, &all->store.timer, CLOCK_MONOTONIC, UINT64_MAX,
                        USEC_PER_MSEC, on_job_timer, all);
        if (r < 0)
                return r;
        hosts_check_files(all);
        hosts_flush(all);
        return sd_event_add_post(all->dispatcher->event, &all->post, on_post, all);
}
