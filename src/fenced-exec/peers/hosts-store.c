/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The states are written twice. The copy in /run is read after a service restart. The one in /var/lib is read after a boot, without
 * its evidence, so a failed write there cannot revive a withdrawn "down". */

#include "log.h"
#include "peers/host-states-file.h"
#include "peers/hosts-private.h"
#include "peers/inventory-file.h"
#include "text-file.h"

#include <string.h>

#define STATES_NAME        "hosts"
#define INVENTORY_NAME     "inventory"
#define OLD_INVENTORY_NAME "census" /* of release 0.1.0, in /run */
#define SAVE_INTERVAL_USEC (200 * USEC_PER_MSEC)

Path path_join(const char *directory, const char *name) {
        Path p;

        (void) snprintf(p.text, sizeof(p.text), "%s/%s", directory, name);
        return p;
}

void hosts_save(Hosts *all) {
        const Path runtime = path_join(all->paths->run_dir, STATES_NAME);
        _cleanup_free_ char *text = NULL;
        int r = host_states_format(&all->states, &text);

        if (r >= 0 && all->saved && strcmp(text, all->saved) == 0)
                return;
        if (r < 0 || text_file_write(runtime.text, text, false) < 0)
                (void) unlink(runtime.text);
        if (r >= 0)
                r = text_file_write(path_join(all->paths->state_dir, STATES_NAME).text, text, true);
        if (r < 0 && !all->save_failed)
                log_error_errno(r, "Failed to write %s/" STATES_NAME ": %m", all->paths->state_dir);
        all->save_failed = r < 0;
        free(all->saved);
        all->saved = TAKE(text, NULL);
        all->report_due = true;
        hosts_changed(all);
}

void hosts_save_inventory(Hosts *all) {
        const Path path = path_join(all->paths->state_dir, INVENTORY_NAME);
        Inventory *c = &all->dispatcher->inventory;

        if (!TAKE(c->changed, false))
                return;
        all->inventory_saved_usec = now_monotonic();
        int r = inventory_save(c, path.text);
        if (r >= 0)
                return;
        /* An outdated list could lack a domain. Without a list, an unresponsive peer vetoes every domain. */
        log_warning_errno(r, "Failed to write %s, removing it: %m", path.text);
        (void) unlink(path.text);
}

static int on_inventory_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        hosts_save_inventory(userdata);
        return 0;
}

static int on_post(sd_event_source *s, void *userdata) {
        Hosts *all = userdata;

        if (all->dispatcher->inventory.changed)
                event_arm(all->inventory_timer, all->inventory_saved_usec + SAVE_INTERVAL_USEC);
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
        int r = inventory_load(c, path_join(all->paths->state_dir, INVENTORY_NAME).text);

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
                (void) unlink(old.text);
        }
}

int hosts_restore(Hosts *all) {
        HostStates *s = &all->states;
        bool restarted = load_states(all, all->paths->run_dir) >= 0;

        if (!restarted)
                (void) load_states(all, all->paths->state_dir);
        for (size_t i = 0; !restarted && i < s->n; i++)
                s->peers[i].fence_used = false;
        if (!restarted || s->own.boot != all->cluster->boot || s->own.evidence == EVIDENCE_MAINTENANCE)
                host_states_begin_epoch(s, all->cluster->boot);
        load_inventory(all);

        int r = sd_event_add_time(all->dispatcher->event, &all->inventory_timer, CLOCK_MONOTONIC, UINT64_MAX,
                USEC_PER_MSEC, on_inventory_timer, all);
        return r < 0 ? r : sd_event_add_post(all->dispatcher->event, &all->post, on_post, all);
}
