/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes what an operator decides about a domain that the gate holds back: fence-virtctl gate boot|resume|cancel. */

#include "basic/log.h"
#include "basic/wait.h"
#include "gate/held-start.h"
#include "gate/inventory-text.h"
#include "gate/start-lock.h"
#include "images.h"
#include "qemu/domain-lock.h"
#include "qemu/hook-state.h"
#include "state/files.h"
#include "verbs.h"

#include <stdio.h>

typedef struct Target {
        virConnectPtr connection;
        virDomainPtr domain;
        GateDomain gate;
} Target;

static void target_done(Target *target) {
        libvirt_domain_freep(&target->domain);
        virConnectClosep(&target->connection);
}

static int find_domain(const char *name, Target *target) {
        target->connection = libvirt_initialize() < 0 ? NULL : virConnectOpen("qemu:///system");
        if (target->connection)
                target->domain = virDomainLookupByName(target->connection, name);
        if (!target->domain || virDomainGetUUIDString(target->domain, target->gate.uuid) < 0)
                return log_error_errno(ENOENT, "Failed to look up %s: %s", name, virGetLastErrorMessage());
        return 0;
}

static int check_not_elsewhere(const char *uuid, const char *name, const char *way_out) {
        if (!held_was_seen_elsewhere(uuid, name))
                return 0;
        return log_error_errno(EBUSY,
                "Nothing was done, because %s was last seen running on another host. If it does not run there, %s",
                name, way_out);
}

/* xml: NULL if the definition is unknown. */
static int check_gate(const char *name, const char *xml) {
        _cleanup_(gate_done) Gate gate = {};

        if (gate_load(&gate) && !gate_is_open() &&
                (!xml || gate_match(&gate, name, xml, strlen(xml)).fenceable))
                return log_error_errno(EBUSY,
                        "Nothing was done, because the start gate is closed. For the cause, run: fence-virtctl gate");
        return 0;
}

/* Nothing is done to the image unless the start can follow. */
static int find_startable(const char *name, Target *target) {
        int r = find_domain(name, target);

        if (r < 0)
                return r;
        if (virDomainIsActive(target->domain) != 0)
                return log_error_errno(EALREADY, "%s is already running.", name);
        _cleanup_free_ char *xml = virDomainGetXMLDesc(target->domain, 0);
        return check_gate(name, xml)
                       ?: check_not_elsewhere(target->gate.uuid, name,
                                  "move its image out of " LIBVIRT_SAVE_DIR ", and use virsh start.");
}

static int start_domain(const char *name, const Target *target, const char *how) {
        if (virDomainCreate(target->domain) < 0)
                return log_error_errno(EIO, "Failed to start %s: %s", name, virGetLastErrorMessage());
        log_notice("%s has %s.", name, how);
        return 0;
}

typedef struct Search {
        const char *text;
        HeldStart found;
} Search;

static void match_held(const HeldStart *held, void *userdata) {
        Search *search = userdata;

        if (streq(held->name, search->text) || uuid_equal(held->uuid, search->text))
                search->found = *held;
}

static void match_dropped(const DroppedStart *dropped, void *userdata) {
        match_held(&dropped->held, userdata);
}

static void find_start(Search *search) {
        dropped_each(match_dropped, search);
        held_each(match_held, search);
}

/* Only we have its definition. */
static int create_transient(const HeldStart *held) {
        char way_out[sizeof("run: virsh create " CHANGE_RUN_DIR "/") + DOMAIN_UUID_SIZE] =
                "create it again with virsh create.";

        if (state_exists(DIR_CHANGE_RUN, held->uuid))
                (void) snprintf(
                        way_out, sizeof(way_out), "run: virsh create " CHANGE_RUN_DIR "/%s", held->uuid);
        int r = check_gate(held->name, NULL) ?: check_not_elsewhere(held->uuid, held->name, way_out);
        if (r < 0)
                return r;
        _cleanup_(virConnectClosep) virConnectPtr connection =
                libvirt_initialize() < 0 ? NULL : virConnectOpen("qemu:///system");
        const ChangeReply reply =
                connection ? change_domain(connection, &(ChangeContext){ .has_definitions = true },
                                     CHANGE_START, held->uuid)
                           : change_libvirt_failed();

        if (reply.error != 0)
                return log_error_errno(EIO, "Failed to start %s: %s.%s", held->name, reply.message,
                        reply.error == VIR_ERR_NO_DOMAIN ? " Use virsh create." : "");
        (void) dropped_remove(held->uuid);
        log_notice("%s has booted.", held->name);
        return 0;
}

int gate_boot_domain(const char *name) {
        _cleanup_(target_done) Target before = {}, target = {};
        Search search = { name };

        find_start(&search);
        if (search.found.is_transient)
                return create_transient(&search.found);
        int r = find_startable(name, &before);
        if (r < 0)
                return r;
        /* The child that moves the image must not share a connection. */
        target_done(&before);
        before = (Target){};
        if (!images_set_aside(name, true))
                return log_error_errno(EIO,
                        "%s was not started, because its managed save image could not be set aside.", name);
        r = find_domain(name, &target);
        return r < 0 ? r : start_domain(name, &target, "booted");
}

int gate_resume_domain(const char *name) {
        _cleanup_(target_done) Target target = {};
        int r = find_startable(name, &target);

        if (r < 0)
                return r;
        ImageState state = image_state(name, &target.gate);
        if (state == IMAGE_NONE || state == IMAGE_OUTDATED)
                return log_error_errno(EINVAL, "%s %s. To boot it, run: fence-virtctl gate boot %s", name,
                        state == IMAGE_NONE ? "has no managed save image"
                                            : "was fenced after it was saved, and must not resume",
                        name);
        int lease = start_lease_begin(DIR_RESUMING, target.gate.uuid, 0);
        if (lease < 0)
                return log_error_errno(lease, "Failed to write to " GATE_RESUMING_DIR ": %m");
        r = start_domain(name, &target, "resumed");
        start_lease_end(DIR_RESUMING, target.gate.uuid, lease);
        return r;
}

/* Far longer than the hook takes from its last check to its exit. */
#define CANCEL_WAIT_USEC (3 * USEC_PER_SEC)
#define CANCEL_POLL_USEC (50 * USEC_PER_MSEC)

/* For a start that libvirt has been asked for: true if the hook's last check is still to come. */
static bool hook_will_check(const QemuDomain *qemu) {
        const HookReport hook = hook_report_read(DIR_HOOK_RUN);

        return hook.state == HOOK_ACTIVE &&
               (state_time(DIR_HOOK_RUN, hook_job_file(qemu->uuid).name) == 0 ||
                       (!hook.later_script[0] && qemu_waits_for_hook(qemu, HOOKS_BEFORE_START)));
}

/* After the removal of the record, which makes the hook refuse an attempt unless it has admitted that already. The facts are read in the
 * order of a start. */
static int check_not_launched(const HeldStart *held, const char *name) {
        const QemuDomain qemu = qemu_domain(held->name, held->uuid);
        uint64_t deadline_usec = now_monotonic() + CANCEL_WAIT_USEC;
        bool was_attempted = start_lease_read(DIR_LEASES, held->uuid).exists, is_attempted = was_attempted;

        while (is_attempted && !qemu_has_process(&qemu) && wait_interval(CANCEL_POLL_USEC, deadline_usec))
                is_attempted = start_lease_read(DIR_LEASES, held->uuid).exists;
        bool may_launch = is_attempted && !hook_will_check(&qemu);
        /* Any other QEMU is the fenced one, which may hang on its storage. */
        if ((was_attempted || held_instance_age(held->uuid, held->name) < held_age(held)) &&
                qemu_has_process(&qemu))
                return log_error_errno(EALREADY,
                        "It is too late to cancel the start, because libvirt has launched %s. To stop it, run: virsh destroy %s",
                        name, held->uuid);
        if (may_launch)
                return log_error_errno(EINPROGRESS,
                        "libvirt is starting %s, and may still launch it. No further attempt follows. For the result, run: virsh domstate %s",
                        name, held->uuid);
        return 0;
}

int gate_cancel_start(const char *name) {
        Search search = { name };

        find_start(&search);
        if (search.found.kind == HELD_NONE)
                return log_error_errno(
                        ENOENT, "No start of %s is held. For a list, run: fence-virtctl gate", name);
        int r = held_remove(search.found.uuid);
        if (r < 0)
                return log_error_errno(r, "Failed to cancel the start of %s: %m", name);
        r = check_not_launched(&search.found, name);
        if (r >= 0)
                log_notice("The held start of %s is cancelled.", name);
        return r;
}
