/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Opens the start gate, and starts the autostart domains that it held. */

#include "change.h"
#include "domain-files.h"
#include "file-io.h"
#include "log.h"
#include "node-number.h"
#include "text-file.h"
#include "verbs.h"
#include "wire.h"

#include <dirent.h>
#include <limits.h>

DEFINE_CLEANUP(virConnectPtr, virConnectClose)

typedef struct Opening {
        const Gate *gate;
        const char *permit;
} Opening;

/* The domain keeps its connection alive. */
static virDomainPtr look_up(const char *uuid) {
        _cleanup_(virConnectClosep) virConnectPtr c = virConnectOpen("qemu:///system");

        return c ? virDomainLookupByUUIDString(c, uuid) : NULL;
}

static int set_aside(const char *name, int fd, void *userdata) {
        const Opening *o = userdata;
        _cleanup_free_ char *xml = NULL;
        char image[PATH_MAX], aside[PATH_MAX], hash[16];
        size_t size = 0;

        (void) snprintf(image, sizeof(image), LIBVIRT_SAVE_DIR "/%s.save", name);
        if (access(image, F_OK) < 0 && errno == ENOENT)
                return 0;
        int r = domain_file_read(fd, &xml, &size);
        if (r < 0)
                return log_error_errno(r, "Failed to read the definition of %s: %m", name);
        const GateDomain d = gate_match(o->gate, name, xml, size);
        (void) snprintf(hash, sizeof(hash), "%u", node_number(d.uuid));
        if (!d.fenceable ||
                !(text_has_line(o->permit, "fenced ", "all") || text_has_line(o->permit, "fenced ", hash)))
                return 0;

        (void) snprintf(aside, sizeof(aside), LIBVIRT_SAVE_DIR "/%s.fenced", name);
        (void) unlink(aside);
        if (link(image, aside) < 0)
                return log_error_errno(errno,
                        "Failed to set aside %s: %m. Remove it with virsh managedsave-remove.", image);
        /* Through libvirt if possible, which caches whether an image exists. */
        _cleanup_domain_ virDomainPtr domain = look_up(d.uuid);
        if ((!domain || virDomainManagedSaveRemove(domain, 0) < 0) && unlink(image) < 0)
                return log_error_errno(errno, "Failed to remove %s: %m", image);
        log_warning(
                "%s may have been reported as fenced, so it will boot instead of resuming. Its managed save image is now %s.",
                name, aside);

        /* The peers discard their record of the fence once the gate is open. */
        _cleanup_(closedirp) DIR *dir = opendir(LIBVIRT_SAVE_DIR);
        return dir && fsync(dirfd(dir)) >= 0
                       ? 0
                       : log_error_errno(errno, "Failed to sync " LIBVIRT_SAVE_DIR ": %m");
}

static void start(const char *uuid, const char *permit) {
        _cleanup_domain_ virDomainPtr d = look_up(uuid);
        int autostart = 0;

        if (!d)
                log_warning("Failed to look up the held autostart domain %s. Start it with virsh.", uuid);
        if (!d || virDomainGetAutostart(d, &autostart) < 0 || !autostart)
                return;
        if (text_has_line(permit, "running ", uuid))
                log_warning(
                        "Not starting the autostart domain %s: it was last seen running on another host.",
                        virDomainGetName(d));
        else if (virDomainCreate(d) >= 0)
                log_info("Started the autostart domain %s.", virDomainGetName(d));
}

static void start_held(const char *permit) {
        _cleanup_(closedirp) DIR *dir = opendir(GATE_HELD_DIR);
        const struct dirent *e;

        while (dir && (e = readdir(dir)))
                if (wire_is_uuid(e->d_name) && unlinkat(dirfd(dir), e->d_name, 0) >= 0)
                        start(e->d_name, permit);
}

int gate_open(const Gate *gate, bool override) {
        _cleanup_free_ char *permit = NULL;
        int r = override ? 0 : text_file_read(GATE_DIR "/" GATE_PERMIT, &permit);

        if (r < 0)
                return r == -ENOENT ? 0
                                    : log_error_errno(r, "Failed to read " GATE_DIR "/" GATE_PERMIT ": %m");
        Opening o = { gate, override ? "fenced all\n" : permit };
        if (gate && access(GATE_DIR "/" GATE_OPEN, F_OK) < 0)
                r = domain_files_each(LIBVIRT_DEFINITION_DIR, set_aside, &o);
        if (override)
                r = text_file_write(GATE_DIR "/" GATE_OPEN, "", false);
        else if (r >= 0 && rename(GATE_DIR "/" GATE_PERMIT, GATE_DIR "/" GATE_OPEN) < 0) {
                if (errno == ENOENT) /* the executor has revoked the permit */
                        return 0;
                r = -errno;
        }
        if (r < 0)
                return log_error_errno(r, "Failed to open the start gate: %m");
        log_info("The start gate is open.");
        start_held(o.permit);
        return 0;
}
