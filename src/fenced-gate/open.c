/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Acts on the executor's files: sets aside the images of fenced domains, and opens the start gate. */

#include "basic/log.h"
#include "basic/text-file.h"
#include "gate/gate.h"
#include "images.h"
#include "verbs.h"

#include <fcntl.h>
#include <sys/file.h>

static int consume_fenced(const Gate *gate) {
        _cleanup_(fence_list_done) FenceList list = {};

        if (!fence_list_read(GATE_DIR "/" GATE_FENCED, &list))
                return 0;
        int r = images_set_aside(gate, &list);
        if (r < 0)
                return r;
        if (unlink(GATE_DIR "/" GATE_FENCED) < 0 && errno != ENOENT)
                return log_error_errno(errno, "Failed to remove " GATE_DIR "/" GATE_FENCED ": %m");
        return 0;
}

/* If an image can be neither removed nor marked, GATE_FENCED keeps the hook from restoring it, and causes another attempt. */
static int protect_images(const Gate *gate, const FenceList *list) {
        if (images_set_aside(gate, list) >= 0)
                return 0;
        int r = text_file_write(GATE_DIR "/" GATE_FENCED, FENCED_ALL, false);
        return r < 0 ? log_error_errno(r, "Failed to write " GATE_DIR "/" GATE_FENCED ": %m") : 0;
}

static int use_permit(const Gate *gate) {
        _cleanup_(fence_list_done) FenceList permit = {}, current = {};

        if (!fence_list_read(GATE_DIR "/" GATE_PERMIT, &permit))
                return 0;
        int r = protect_images(gate, &permit);
        if (r < 0)
                return r;
        /* The executor may have revoked or replaced it. */
        if (!fence_list_read(GATE_DIR "/" GATE_PERMIT, &current) || !streq(current.id, permit.id))
                return 0;
        if (rename(GATE_DIR "/" GATE_PERMIT, GATE_DIR "/" GATE_OPEN) < 0)
                return errno == ENOENT ? 0 : log_error_errno(errno, "Failed to open the start gate: %m");
        log_info("The start gate is open.");
        return 0;
}

static int open_regardless(const Gate *gate) {
        int r = protect_images(gate, &(FenceList){ .all = true });

        if (r < 0)
                return r;
        r = text_file_write(GATE_DIR "/" GATE_OPEN, GATE_OVERRIDDEN, false);
        if (r < 0)
                return log_error_errno(r, "Failed to open the start gate: %m");
        log_info("The start gate is open.");
        return 0;
}

int gate_open(const Gate *gate, bool override) {
        /* Otherwise the slower of two processes could remove a GATE_FENCED that it has not read. */
        _cleanup_close_ int lock = open(GATE_BOOTED_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (lock >= 0)
                (void) flock(lock, LOCK_EX);
        int fenced = consume_fenced(gate), opened = override ? open_regardless(gate) : use_permit(gate);
        return opened < 0 || override ? opened : fenced;
}
