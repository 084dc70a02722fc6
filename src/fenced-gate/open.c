/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Acts on the files of the executor and its workers: applies fences, and opens the start gate. */

#include "basic/log.h"
#include "gate/held-start.h"
#include "images.h"
#include "state/files.h"
#include "verbs.h"

#include <sys/file.h>

/* The autostart of a host that was down begins when its gate opens, and so after the fences of that time. */
static bool precedes(const HeldStart *held, const FenceList *list) {
        if (held_is_automatic(held))
                return gate_is_open() && !list->was_owed;
        uint64_t usec = held->accepted_usec;
        return !list->was_owed || usec <= list->usec || usec > clock_usec(CLOCK_REALTIME);
}

static void cancel_if_fenced(const HeldStart *held, void *userdata) {
        GateDomain domain = {};

        COPY_STRING(domain.uuid, held->uuid);
        if (!fence_list_has(userdata, &domain) || !precedes(held, userdata))
                return;
        int r = held_remove(held->uuid);
        if (r < 0)
                log_error_errno(r, "Failed to cancel the held start of %s: %m",
                        held->name[0] ? held->name : held->uuid);
        else
                log_notice("Cancelled the held start of %s, which another host has reported off.",
                        held->name[0] ? held->name : held->uuid);
}

static int consume_fenced(void) {
        _cleanup_(fence_list_done) FenceList list = {};

        if (!fence_list_read(GATE_FENCED, &list))
                return 0;
        held_each(cancel_if_fenced, &list);
        int r = images_apply_list(&list);
        if (r < 0)
                return r;
        r = state_remove(DIR_GATE, GATE_FENCED);
        return r < 0 ? log_error_errno(r, "Failed to remove " GATE_DIR "/" GATE_FENCED ": %m") : 0;
}

static int use_permit(void) {
        _cleanup_(fence_list_done) FenceList permit = {}, current = {};

        if (!fence_list_read(GATE_PERMIT, &permit))
                return 0;
        int r = permit.text && !permit.text[0] ? 0 : images_apply_list(&permit);
        if (r < 0)
                return r;
        /* The executor may have revoked or replaced it. */
        if (!fence_list_read(GATE_PERMIT, &current) || current.usec != permit.usec)
                return 0;
        /* It writes the list first. */
        (void) consume_fenced();
        r = state_rename(DIR_GATE, GATE_PERMIT, DIR_GATE, GATE_OPEN, 0);
        if (r < 0)
                return r == -ENOENT ? 0 : log_error_errno(r, "Failed to open the start gate: %m");
        log_info("The start gate is open.");
        return 0;
}

int gate_doubt_images(void) {
        /* Without that file, this host knows of no peer. */
        int r = state_time(DIR_EXEC_STATE, GATE_HOST_STATES) != 0 ? doubt_write(DIR_GATE, NULL) : 0;

        return r < 0 ? log_error_errno(r, "Failed to write " GATE_DIR "/" GATE_DOUBT ": %m") : 0;
}

static int open_regardless(void) {
        int r = gate_doubt_images();

        if (r < 0)
                return r;
        r = state_write(DIR_GATE, GATE_OPEN, GATE_OVERRIDDEN, 0);
        if (r < 0)
                return log_error_errno(r, "Failed to open the start gate: %m");
        log_info("The start gate is open.");
        return 0;
}

int gate_open(bool override) {
        /* Otherwise the slower of two processes could remove a GATE_FENCED that it has not read. */
        _cleanup_close_ int lock = state_dir_open(DIR_FENCE_TIMES_RUN);

        if (lock >= 0)
                (void) flock(lock, LOCK_EX);
        int jobs = images_run_jobs(), fenced = consume_fenced(),
            opened = override ? open_regardless() : use_permit();
        return opened < 0 || override ? opened : fenced ?: jobs;
}
