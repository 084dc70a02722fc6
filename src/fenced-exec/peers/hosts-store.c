/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The states are written twice. The copy in /run is read after a service restart. The one in /var/lib is read after a boot, without
 * its evidence, so a failed write there cannot revive a withdrawn "down". A child process writes to /var/lib. */

#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "gate/gate.h"
#include "peers/hosts-private.h"
#include "peers/inventory-file.h"
#include "peers/power/rules.h"
#include "qemu/hook-state.h"
#include "state/files.h"

#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>

#define RING_NAME "ring"
#define LOCK_NAME "disk.lock"

#define SAVE_INTERVAL_USEC (200 * USEC_PER_MSEC)
#define STALL_USEC         (10 * USEC_PER_SEC)
#define RETRY_USEC         USEC_PER_SEC

/* Everything that the peers read from or write to /etc and /var while the executor runs. Any of it can stall. */

typedef struct DeclarationCopy {
        uint32_t node;
        const char *text; /* NULL: there is none */
        uint64_t tested_digest;
} DeclarationCopy;

/* The declarations are borrowed until the job is run or forked. */
typedef struct DiskJob {
        char *states; /* the text to write durably, or NULL */
        const char *declaration; /* likewise. Every job restores it if the file differs */
        bool has_copies; /* replace all copies of the peers' declarations */
        DeclarationCopy copies[NODES_MAX];
        size_t n_copies;
        const UuidOwners *uuid_owners; /* written with the copies */
        Maintenance maintenance; /* likewise */
        bool inventory; /* copy the pending inventory. If that fails, the old one is removed */
        const Inventory *arrivals; /* confirms the departures of this host's domains */
} DiskJob;

/* One DiskJob runs at a time. What becomes due meanwhile goes into the next. */
struct HostsStore {
        bool states_due, copies_due, inventory_due;
        bool check_due; /* every job checks the GateFiles and the declaration */
        DiskJob job;
        sd_event_source *timer; /* timer: notices a stall, or repeats a job that could not run */
        int pipe; /* valid with Hosts.disk_child */
        uint64_t retry_usec;
        HostStates stored, writing; /* either may be on disk. A write that has failed counts, too */
        uint64_t declaration_digest; /* of the job */
        bool stalled, states_failed, declaration_failed, copies_failed;
        GateFiles gate;
        sd_event_source *inventory_timer, *post;
        uint64_t inventory_saved_usec;
        char *saved; /* the states as last written to /run */
        uint64_t saved_ring;
        bool report_withheld;
};

typedef struct DiskResult {
        GateFiles gate;
        int states, declaration, copies, inventory; /* 0 or a negative errno */
} DiskResult;

DeclarationName declaration_name(uint32_t node) {
        DeclarationName name;

        (void) snprintf(name.text, sizeof(name.text), GATE_DECLARATION ".%u", node);
        return name;
}

DeclarationName tested_device_name(uint32_t node) {
        DeclarationName name;

        (void) snprintf(name.text, sizeof(name.text), "tested-device.%u", node);
        return name;
}

static void disk_job_done(DiskJob *job) {
        free(job->states);
        *job = (DiskJob){};
}

static int write_if_changed(const HostsPaths *paths, const char *name, const char *text) {
        _cleanup_free_ char *old = state_text(paths->state_dir, name);

        return old && streq(old, text) ? 0 : state_write(paths->state_dir, name, text, 0);
}

static int write_declaration(const HostsPaths *paths, const char *text) {
        int r = write_if_changed(paths, GATE_DECLARATION, text);

        if (r < 0)
                return r;
        (void) state_remove(paths->state_dir, GATE_FENCEABLE);
        return 0;
}

static bool is_obsolete_copy(const DiskJob *job, const char *name) {
        if (!starts_with(name, GATE_DECLARATION ".") ||
                !isdigit((unsigned char) name[sizeof(GATE_DECLARATION)]))
                return false;
        for (size_t i = 0; i < job->n_copies; i++)
                if (job->copies[i].text && streq(declaration_name(job->copies[i].node).text, name))
                        return false;
        return true;
}

static int write_uuid_owners(const HostsPaths *paths, const UuidOwners *owners) {
        _cleanup_free_ char *text = NULL;
        int r = uuid_owners_format(owners, &text);

        return r < 0 || owners->n == 0 ? r : write_if_changed(paths, UUID_OWNERS_NAME, text);
}

static int write_copies(const HostsPaths *paths, const DiskJob *job) {
        int r = write_uuid_owners(paths, job->uuid_owners);
        _cleanup_listing_ StateListing listing = state_list(paths->state_dir);

        if (job->maintenance.stage == MAINTENANCE_NONE)
                (void) state_remove(paths->state_dir, GATE_MAINTENANCE);
        else
                (void) maintenance_store(paths->state_dir, &job->maintenance);
        for (const char *name; (name = state_next(&listing));)
                if (is_obsolete_copy(job, name))
                        (void) state_remove(paths->state_dir, name);
        for (const DeclarationCopy *copy = job->copies; copy < job->copies + job->n_copies; copy++) {
                int k = copy->text ? write_if_changed(paths, declaration_name(copy->node).text, copy->text)
                                   : 0;

                r = r < 0 ? r : k;
                const DeclarationName tested = tested_device_name(copy->node);
                if (copy->tested_digest != 0 &&
                        copy->tested_digest != state_read_number(paths->state_dir, tested.text))
                        (void) state_write_number(paths->state_dir, tested.text, copy->tested_digest);
        }
        return r;
}

static int copy_inventory(const HostsPaths *paths) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(paths->run_dir, PENDING_INVENTORY_NAME, &text);

        if (r >= 0)
                r = state_write(paths->state_dir, INVENTORY_NAME, text, 0);
        /* An outdated list could lack a domain. Without a list, an unresponsive peer vetoes every domain. */
        if (r < 0)
                (void) state_remove(paths->state_dir, INVENTORY_NAME);
        return r;
}

static void confirm_departures(const Inventory *inventory) {
        _cleanup_listing_ StateListing listing = state_list(DIR_DEPARTED);

        for (const char *uuid; (uuid = state_next(&listing));) {
                uint64_t departed_usec = state_time(DIR_DEPARTED, uuid);

                if (departed_usec != 0 && inventory_has_arrived(inventory, uuid, departed_usec))
                        (void) state_remove_synced(DIR_DEPARTED, uuid);
        }
}

/* Without the lock file, /run is full or broken, and writing is still better than not. */
static int take_lock(const HostsPaths *paths) {
        int fd = state_open(paths->run_dir, LOCK_NAME, O_RDWR | O_CREAT);

        if (fd >= 0)
                (void) TEMP_FAILURE_RETRY(flock(fd, LOCK_EX));
        return fd;
}

/* Blocks. Also waits for the job of an earlier executor, which must not overwrite a newer file. */
static DiskResult disk_job_run(const HostsPaths *paths, const DiskJob *job) {
        int lock = take_lock(paths);
        DiskResult result = { .gate = { .enabled = access(paths->enabled, F_OK) == 0,
                                      .has_hook = hook_report_read(paths->hook_dir).state == HOOK_ACTIVE } };

        confirm_departures(job->arrivals);
        if (job->states)
                result.states = state_write(paths->state_dir, GATE_HOST_STATES, job->states, 0);
        if (job->declaration)
                result.declaration = write_declaration(paths, job->declaration);
        result.gate.has_declaration = state_exists(paths->state_dir, GATE_DECLARATION);
        if (job->has_copies)
                result.copies = write_copies(paths, job);
        if (job->inventory)
                result.inventory = copy_inventory(paths);
        safe_close(lock);
        return result;
}

/* Returns a pipe for the DiskResult. The child ends with its parent. No exec: the parent would wait for it, and it reads from disk. */
static int disk_job_fork(const HostsPaths *paths, const DiskJob *job, pid_t *ret_pid) {
        int fds[2];

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        _cleanup_close_ int reading = fds[0], writing = fds[1];
        pid_t pid = child_fork(writing);
        if (pid < 0)
                return pid;
        if (pid == 0) {
                const DiskResult result = disk_job_run(paths, job);

                _exit(write_all(writing, &result, sizeof(result)) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
        }
        *ret_pid = pid;
        return TAKE(reading, -1);
}

/* The executor's side */

void hosts_save(Hosts *hosts) {
        _cleanup_free_ char *text = NULL;
        int r = host_states_format(&hosts->states, &text);

        if (r >= 0 && hosts->store->saved && streq(text, hosts->store->saved))
                return;
        if (r < 0 || state_write(hosts->paths->run_dir, GATE_HOST_STATES, text, 0) < 0)
                (void) state_remove(hosts->paths->run_dir, GATE_HOST_STATES);
        free(hosts->store->saved);
        hosts->store->saved = TAKE(text, NULL);
        hosts->store->states_due = true;
        hosts_report_soon(hosts);
}

bool hosts_ring_is_saved(const Hosts *hosts) {
        return hosts->ring != 0 && hosts->ring == hosts->store->saved_ring;
}

void hosts_save_ring(Hosts *hosts) {
        if (hosts->ring == 0 || hosts_ring_is_saved(hosts))
                return;
        hosts_save(hosts);
        hosts->store->saved_ring = hosts->ring;
        (void) state_write_number(hosts->paths->run_dir, RING_NAME, hosts->ring);
}

void hosts_save_inventory(Hosts *hosts) {
        Inventory *inventory = &hosts->dispatcher->inventory;

        if (!TAKE(inventory->changed, false))
                return;
        hosts->store->inventory_saved_usec = now_monotonic();
        hosts->store->inventory_due = hosts->declaration_is_outdated = true;
        hosts_changed(hosts);
        int r = inventory_save(inventory, hosts->paths->run_dir, PENDING_INVENTORY_NAME);
        if (r >= 0)
                return;
        log_warning_errno(r, "Failed to write " EXEC_RUN_DIR "/" PENDING_INVENTORY_NAME ", removing it: %m");
        (void) state_remove(hosts->paths->run_dir, PENDING_INVENTORY_NAME);
}

void hosts_check_files(Hosts *hosts) {
        hosts->store->check_due = true;
        hosts_changed(hosts);
}

void hosts_save_copies(Hosts *hosts) {
        if (!hosts->store) /* the peers are being freed */
                return;
        hosts->store->copies_due = true;
        hosts_changed(hosts);
}

void hosts_retry_files(Hosts *hosts) {
        HostsStore *store = hosts->store;

        store->check_due = true;
        store->states_due = store->states_due || store->states_failed;
        store->copies_due = store->copies_due || store->copies_failed;
}

GateFiles hosts_gate_files(const Hosts *hosts) {
        return hosts->store->gate;
}

void hosts_report_when_stored(Hosts *hosts) {
        hosts->store->report_withheld = true;
}

bool hosts_save_failed(const Hosts *hosts) {
        const HostsStore *store = hosts->store;

        return store->stalled || store->states_failed || store->declaration_failed || store->copies_failed;
}

bool hosts_own_epoch_is_stored(const Hosts *hosts) {
        return hosts->store->stored.own.epoch == hosts->states.own.epoch;
}

/* uuid: NULL to compare only the epoch. */
static bool has_peer(const HostStates *s, const HostState *peer, const char *uuid) {
        const HostState *h = host_states_find(s, peer->record.node);

        return h && h->record.epoch == peer->record.epoch && h->record.boot == peer->record.boot &&
               (!uuid || fence_records_have(h, uuid));
}

bool hosts_epoch_is_stored(const Hosts *hosts, const HostState *peer) {
        return has_peer(&hosts->store->stored, peer, NULL) && has_peer(&hosts->store->writing, peer, NULL);
}

bool hosts_off_is_stored(const Hosts *hosts, const HostState *peer, const char *uuid) {
        return has_peer(&hosts->store->stored, peer, uuid) && has_peer(&hosts->store->writing, peer, uuid);
}

uint64_t hosts_stored_serial(const Hosts *hosts, const HostState *peer) {
        if (hosts->store->states_failed || !hosts_epoch_is_stored(hosts, peer))
                return 0;
        /* Within an epoch it only grows, so the write in progress cannot lower it. */
        return host_states_find(&hosts->store->stored, peer->record.node)->record.serial;
}

static bool is_due(const HostsStore *store) {
        return store->states_due || store->copies_due || store->inventory_due || store->check_due;
}

static int prepare_job(Hosts *hosts) {
        OwnDeclaration *own = &hosts->declaration;
        HostsStore *store = hosts->store;
        int r = store->states_due ? host_states_format(&hosts->states, &store->job.states) : 0;

        if (r < 0)
                return r;
        if (store->states_due)
                store->writing = hosts->states;
        store->job.declaration = own->held_text;
        store->declaration_digest = own->held_digest;
        if (own->stored_digest != own->held_digest)
                own->stored_digest = 0;
        store->job.has_copies = store->copies_due;
        for (size_t i = 0; i < hosts->n; i++)
                store->job.copies[i] = (DeclarationCopy){ peer_node(hosts->peers[i]),
                        hosts->peers[i]->declaration.text, hosts->peers[i]->tested_digest };
        store->job.n_copies = hosts->n;
        store->job.uuid_owners = &hosts->uuid_owners;
        store->job.maintenance = hosts->maintenance;
        store->job.inventory = store->inventory_due;
        store->job.arrivals = &hosts->dispatcher->inventory;
        store->states_due = store->copies_due = store->inventory_due = store->check_due = false;
        return 0;
}

static void repeat_job(Hosts *hosts, int error) {
        HostsStore *store = hosts->store;

        if (!TAKE(store->stalled, true))
                log_error_errno(error, "Failed to run the process that writes %s, retrying: %m", STATE_DIR);
        store->states_due = store->states_due || store->job.states;
        store->copies_due = store->copies_due || store->job.has_copies;
        store->inventory_due = store->inventory_due || store->job.inventory;
        store->check_due = true;
        disk_job_done(&store->job);
        store->retry_usec = now_monotonic() + RETRY_USEC;
        event_arm(store->timer, store->retry_usec);
}

static void apply_states(Hosts *hosts, int error) {
        HostsStore *store = hosts->store;

        if (error < 0 && !store->states_failed)
                log_error_errno(error, "Failed to write %s/" GATE_HOST_STATES ": %m", STATE_DIR);
        store->states_failed = error < 0;
        store->stored = store->writing;
        if (TAKE(hosts->store->report_withheld, false))
                hosts_report_soon(hosts);
}

static void apply_declaration(Hosts *hosts, int error) {
        HostsStore *store = hosts->store;

        if (error < 0 && !store->declaration_failed)
                log_error_errno(error,
                        "Failed to write %s/" GATE_DECLARATION
                        ": %m. The other hosts will not rely on this host's start gate for new members.",
                        STATE_DIR);
        store->declaration_failed = error < 0;
        hosts->declaration.stored_digest = error < 0 ? 0 : store->declaration_digest;
}

static void apply_copies(Hosts *hosts, int error) {
        if (error < 0 && !hosts->store->copies_failed)
                log_error_errno(
                        error, "Failed to write the declaration of another host to %s: %m", STATE_DIR);
        hosts->store->copies_failed = error < 0;
}

static void finish_job(Hosts *hosts, const DiskResult *result) {
        HostsStore *store = hosts->store;

        (void) sd_event_source_set_enabled(store->timer, SD_EVENT_OFF);
        if (TAKE(store->stalled, false))
                log_notice("Access to %s works again.", STATE_DIR);
        store->gate = result->gate;
        if (store->job.states)
                apply_states(hosts, result->states);
        if (store->job.declaration)
                apply_declaration(hosts, result->declaration);
        if (store->job.has_copies)
                apply_copies(hosts, result->copies);
        if (result->inventory < 0)
                log_warning_errno(result->inventory,
                        "Failed to write %s/" INVENTORY_NAME ", removing it: %m", STATE_DIR);
        if (store->job.inventory && !store->inventory_due)
                (void) state_remove(hosts->paths->run_dir, PENDING_INVENTORY_NAME);
        disk_job_done(&store->job);
        hosts_changed(hosts);
}

/* Blocks unless the child has exited. */
static void collect_child(Hosts *hosts) {
        HostsStore *store = hosts->store;
        DiskResult result;
        bool finished = read_all(store->pipe, &result, sizeof(result)) == sizeof(result);

        store->pipe = safe_close(store->pipe);
        hosts->disk_child = sd_event_source_disable_unref(hosts->disk_child);
        if (finished)
                finish_job(hosts, &result);
        else
                repeat_job(hosts, -ECHILD);
}

static int on_child(sd_event_source *source, const siginfo_t *si, void *userdata) {
        collect_child(userdata);
        return 0;
}

static int start_child(Hosts *hosts) {
        sd_event *event = hosts->dispatcher->event;
        HostsStore *store = hosts->store;
        pid_t pid = 0;
        int r = prepare_job(hosts);

        if (r < 0)
                return r;
        _cleanup_close_ int fd = disk_job_fork(hosts->paths, &store->job, &pid);
        if (fd < 0)
                return fd;
        r = event_add_exit(event, &hosts->disk_child, pid, on_child, hosts);
        if (r < 0) {
                /* The next child must not overtake one that cannot be watched. */
                (void) sd_event_exit(event, r);
                return r;
        }
        (void) sd_event_source_set_child_process_own(hosts->disk_child, true);
        store->pipe = TAKE(fd, -1);
        event_arm(store->timer, now_monotonic() + STALL_USEC);
        return 0;
}

static int on_job_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        Hosts *hosts = userdata;

        if (hosts->disk_child && !TAKE(hosts->store->stalled, true))
                log_warning(
                        "Access to %s or /etc is stalled. Until it completes, no host can rejoin, and the guests "
                        "of a host that is down cannot be confirmed off. Check the storage.",
                        STATE_DIR);
        return 0;
}

void hosts_flush(Hosts *hosts) {
        HostsStore *store = hosts->store;

        if (hosts->disk_child)
                collect_child(hosts);
        if (!is_due(store))
                return;
        int r = prepare_job(hosts);
        if (r < 0) {
                repeat_job(hosts, r);
                return;
        }
        const DiskResult result = disk_job_run(hosts->paths, &store->job);
        finish_job(hosts, &result);
}

void hosts_store_done(Hosts *hosts) {
        if (!hosts->store)
                return;
        if (hosts->store->saved)
                hosts_save(hosts);
        hosts_save_inventory(hosts);
        hosts->store->check_due = false;
        hosts_flush(hosts);
        sd_event_source_disable_unref(hosts->store->timer);
        sd_event_source_disable_unref(hosts->store->inventory_timer);
        sd_event_source_disable_unref(hosts->store->post);
        free(hosts->store->saved);
        free(TAKE(hosts->store, NULL));
}

static int on_inventory_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        hosts_save_inventory(userdata);
        return 0;
}

static int on_post(sd_event_source *s, void *userdata) {
        Hosts *hosts = userdata;

        if (hosts->dispatcher->inventory.changed)
                event_arm(hosts->store->inventory_timer,
                        hosts->store->inventory_saved_usec + SAVE_INTERVAL_USEC);
        if (hosts->disk_child || !is_due(hosts->store) || now_monotonic() < hosts->store->retry_usec)
                return 0;
        int r = start_child(hosts);
        if (r < 0)
                repeat_job(hosts, r);
        return 0;
}

static int load_states(Hosts *hosts, StateDir dir) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(dir, GATE_HOST_STATES, &text);

        if (r >= 0)
                r = host_states_parse(text, &hosts->states);
        if (r < 0 && r != -ENOENT) {
                log_error_errno(r,
                        "Failed to read %s/" GATE_HOST_STATES ", renaming it to " GATE_HOST_STATES
                        ".damaged: %m. Check that \"fence-virtctl host\" lists every host.",
                        state_dir_path(dir));
                (void) state_rename(dir, GATE_HOST_STATES, dir, GATE_HOST_STATES ".damaged", 0);
        }
        return r;
}

static void load_inventory(Hosts *hosts) {
        Inventory *inventory = &hosts->dispatcher->inventory;
        int r = inventory_load(inventory, hosts->paths->run_dir, PENDING_INVENTORY_NAME);

        if (r == -ENOENT)
                r = inventory_load(inventory, hosts->paths->state_dir, INVENTORY_NAME);
        else
                inventory->changed = true;
        if (r < 0 && r != -ENOENT)
                log_warning_errno(r,
                        "Failed to read %s/" INVENTORY_NAME
                        ": %m. Every host must answer or be down until it has been listed again.",
                        STATE_DIR);
        inventory->backends = &hosts->dispatcher->backends;
}

int hosts_restore(Hosts *hosts) {
        sd_event *event = hosts->dispatcher->event;
        HostStates *s = &hosts->states;

        hosts->store = calloc(1, sizeof(*hosts->store));
        if (!hosts->store)
                return -ENOMEM;
        bool restarted = load_states(hosts, hosts->paths->run_dir) >= 0;
        if (restarted)
                hosts->store->saved_ring = state_read_number(hosts->paths->run_dir, RING_NAME);
        else
                (void) load_states(hosts, hosts->paths->state_dir);
        for (size_t i = 0; !restarted && i < s->n; i++) {
                s->peers[i].fence_used = false;
                power_after_boot(&s->peers[i], now_boottime());
        }
        if (s->own.epoch == 0)
                host_states_begin_generation(s, clock_usec(CLOCK_REALTIME) / USEC_PER_SEC);
        load_inventory(hosts);
        if (!restarted || s->own.boot != hosts->cluster->boot || s->own.evidence == EVIDENCE_MAINTENANCE) {
                host_states_begin_epoch(s, hosts->cluster->boot);
                distrust_absent_lists(s, &hosts->dispatcher->inventory);
        }

        int r = event_add_timer(
                event, &hosts->store->inventory_timer, USEC_PER_MSEC, on_inventory_timer, hosts);
        if (r < 0)
                return r;
        r = event_add_timer(event, &hosts->store->timer, USEC_PER_MSEC, on_job_timer, hosts);
        if (r < 0)
                return r;
        hosts_check_files(hosts);
        hosts_flush(hosts);
        return sd_event_add_post(event, &hosts->store->post, on_post, hosts);
}
