/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Makes up for the starts that the hook has refused (gate.h). Runs apart from open.c, since a start can take minutes. */

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "gate/gate.h"
#include "gate/start-lock.h"
#include "images.h"
#include "ipc/host-command.h"
#include "protocol/wire.h"
#include "qemu/domain-files.h"
#include "verbs.h"

#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>

#define RETRY_USEC (2 * USEC_PER_SEC)
enum { POLL_MSEC = 200, PERMISSION_SEC = 15, REFUSALS_MAX = 5, HELD_MAX = 16384 };

typedef enum NextStep { STEP_LATER = 0, STEP_START, STEP_FINISHED } NextStep;

typedef struct Held {
        char uuid[WIRE_UUID_SIZE + 1], name[256];
        char reason[600]; /* why it waits, as last logged */
        uint64_t retry_usec;
        unsigned n_refusals;
        bool presumed_fenced;
        bool stuck; /* finished, but its marker cannot be removed */
} Held;

typedef struct Starter {
        Held *list;
        size_t n;
        bool override; /* do not ask the executor */
} Starter;

static NextStep postpone(Held *held, const char *reason) {
        if (strncmp(held->reason, reason, sizeof(held->reason) - 1) != 0)
                log_notice("Not starting the domain %s yet: %s", held->name[0] ? held->name : held->uuid,
                        reason);
        COPY_STRING(held->reason, reason);
        /* Two hosts that have locked each other out must not try again together. */
        held->retry_usec = now_monotonic() + RETRY_USEC + clock_usec(CLOCK_REALTIME) * 7919 % RETRY_USEC;
        return STEP_LATER;
}

static NextStep seen_elsewhere(const Held *held) {
        log_warning("Not starting the autostart domain %s: it was last seen running on another host.",
                held->name);
        return STEP_FINISHED;
}

static NextStep use_last_knowledge(const Held *held) {
        return held_was_seen_elsewhere(held->uuid, held->name) ? seen_elsewhere(held) : STEP_START;
}

static NextStep ask_executor(Held *held, uint64_t *ret_expiry_usec) {
        HostCommand command = { HOST_START };
        HostReply reply;

        if (snprintf(command.name, sizeof(command.name), "%s %s", held->uuid, held->name) >=
                (int) sizeof(command.name)) {
                log_warning(
                        "Not starting the autostart domain %s: its name is too long. Start it with virsh.",
                        held->name);
                return STEP_FINISHED;
        }
        if (host_command(&command, PERMISSION_SEC, &reply) < 0)
                return postpone(
                        held, EXECUTOR_UNIT " does not reply. Start that unit, or the domain with virsh.");
        if (reply.error == EOPNOTSUPP) /* the executor of an earlier release */
                return use_last_knowledge(held);
        if (reply.error == EEXIST) {
                log_warning("Not starting the autostart domain %s: %s", held->name, reply.text);
                return STEP_FINISHED;
        }
        if (reply.error != 0)
                return postpone(held, reply.text);
        if (!text_take_number(&(char *){ reply.text }, UINT64_MAX, ret_expiry_usec))
                return postpone(
                        held, "the reply of " EXECUTOR_UNIT " is invalid. Start the domain with virsh.");
        return STEP_START;
}

static bool is_locked_by_peer(const Held *held) {
        _cleanup_close_ int dir = open(INTENT_LOG_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        return dir >= 0 && start_lock_is_held(dir, held->uuid);
}

static NextStep decide(const Starter *starter, Held *held, uint64_t *ret_expiry_usec) {
        _cleanup_(gate_done) Gate gate = {};
        _cleanup_free_ char *permit = NULL;
        bool enforced = gate_load(&gate);

        /* Disabling the socket is an override, and may come to our notice before the executor's GATE_FENCED. */
        if (!enforced && !gate_is_open() && !held->presumed_fenced) {
                if (image_mark_outdated(held->name) < 0)
                        return postpone(held, "writing to " GATE_OUTDATED_DIR " fails. Check its storage.");
                held->presumed_fenced = true;
        }
        if (image_is_marked(held->name) && !images_retry(held->name))
                return postpone(held,
                        "its managed save image is outdated. Remove it with virsh managedsave-remove.");
        if (text_file_read(GATE_DIR "/" GATE_OPEN, &permit) >= 0 &&
                text_has_line(permit, "running ", held->uuid))
                return seen_elsewhere(held);
        if (is_locked_by_peer(held))
                return postpone(held, "another host holds its start lock.");
        if (starter->override || !enforced || gate_is_overridden())
                return use_last_knowledge(held);
        return ask_executor(held, ret_expiry_usec);
}

static NextStep start(Held *held, virDomainPtr domain, uint64_t expiry_usec) {
        char error[sizeof(held->reason)];

        start_lease_write(GATE_LEASE_DIR, held->uuid, expiry_usec);
        int r = virDomainCreate(domain);
        start_lease_remove(GATE_LEASE_DIR, held->uuid);
        if (r >= 0) {
                log_info("Started the autostart domain %s.", held->name);
                return STEP_FINISHED;
        }
        ellipsize(error, sizeof(error), "%s", virGetLastErrorMessage());
        /* Our hook removes the marker when it admits a start. */
        if (virGetLastErrorCode() == VIR_ERR_HOOK_SCRIPT_FAILED && held_exists(held->uuid) &&
                ++held->n_refusals < REFUSALS_MAX)
                return postpone(held, error);
        if (virDomainIsActive(domain) != 1)
                log_error("Failed to start the autostart domain %s: %s. Start it with virsh.", held->name,
                        error);
        return STEP_FINISHED;
}

static NextStep try_to_start(const Starter *starter, Held *held) {
        _cleanup_(virConnectClosep) virConnectPtr connection = virConnectOpen("qemu:///system");
        _cleanup_domain_ virDomainPtr domain =
                connection ? virDomainLookupByUUIDString(connection, held->uuid) : NULL;
        uint64_t expiry_usec = 0;
        int autostart = 1;

        if (!domain && connection && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN)
                return STEP_FINISHED;
        if (!domain || (!held_is_once(held->uuid) && virDomainGetAutostart(domain, &autostart) < 0))
                return postpone(held, "libvirt does not answer.");
        COPY_STRING(held->name, virDomainGetName(domain));
        if (!autostart || virDomainIsActive(domain) == 1)
                return STEP_FINISHED;
        NextStep step = decide(starter, held, &expiry_usec);
        return step == STEP_START && held_exists(held->uuid) ? start(held, domain, expiry_usec) : step;
}

static void remember(Starter *starter, const char *uuid) {
        for (size_t i = 0; i < starter->n; i++)
                if (streq(starter->list[i].uuid, uuid))
                        return;
        Held *list = starter->n < HELD_MAX ? array_grow(starter->list, starter->n, sizeof(*list)) : NULL;
        if (!list)
                return;
        starter->list = list;
        list[starter->n] = (Held){};
        memcpy(list[starter->n++].uuid, uuid, WIRE_UUID_SIZE);
}

/* Returns false if the directory is empty. Any file there makes fence-virt-start.path start us again. */
static bool collect(Starter *starter, const char *directory) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        const struct dirent *entry;
        bool any = false;

        while (dir && (entry = readdir(dir))) {
                any = any || entry->d_name[0] != '.';
                if (wire_is_uuid(entry->d_name))
                        remember(starter, entry->d_name);
                else if (entry->d_name[0] != '.')
                        (void) unlinkat(dirfd(dir), entry->d_name, 0);
        }
        return any;
}

static bool may_start(void) {
        _cleanup_(gate_done) Gate gate = {};

        return gate_is_open() || !gate_load(&gate);
}

/* Returns false if no domain is held. */
static bool start_due(Starter *starter) {
        /* The override runs beside fence-virt-start.service. */
        _cleanup_close_ int lock = open(GATE_HELD_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (lock >= 0)
                (void) flock(lock, LOCK_EX);
        bool any = collect(starter, GATE_HELD_DIR);
        any = collect(starter, GATE_HELD_ONCE_DIR) || any;
        for (size_t i = 0; i < starter->n && may_start(); i++) {
                Held *held = &starter->list[i];

                if (held->stuck || now_monotonic() < held->retry_usec || !held_exists(held->uuid) ||
                        try_to_start(starter, held) != STEP_FINISHED)
                        continue;
                held_remove(held->uuid);
                held->stuck = held_exists(held->uuid);
        }
        return any;
}

/* The reasons are logged once by us, instead of by libvirt for every attempt. */
static void ignore_error(void *userdata, virErrorPtr error) {}

void gate_start_by_override(void) {
        Starter starter = { .override = true };

        virSetErrorFunc(NULL, ignore_error);
        (void) images_retry_all();
        (void) start_due(&starter);
        free(starter.list);
}

static uint64_t marks_changed_usec(void) {
        struct stat st;

        return stat(GATE_OUTDATED_DIR, &st) < 0 ? 0 : timespec_usec(&st.st_mtim);
}

void gate_start_held(void) {
        uint64_t retried_usec = 0, retry_usec = 0;
        Starter starter = {};

        virSetErrorFunc(NULL, ignore_error);
        for (;;) {
                uint64_t changed_usec = marks_changed_usec();

                if (changed_usec != retried_usec && now_monotonic() >= retry_usec) {
                        if (images_retry_all())
                                retried_usec = changed_usec;
                        else
                                retry_usec = now_monotonic() + RETRY_USEC;
                }
                if (!start_due(&starter) && marks_changed_usec() == retried_usec)
                        break;
                (void) poll(NULL, 0, POLL_MSEC);
        }
        free(starter.list);
}

static bool has_files(const char *directory) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        const struct dirent *entry;

        while (dir && (entry = readdir(dir)))
                if (!streq(entry->d_name, ".") && !streq(entry->d_name, ".."))
                        return true;
        return false;
}

bool gate_has_unfinished_work(void) {
        return has_files(GATE_HELD_DIR) || has_files(GATE_HELD_ONCE_DIR) || has_files(GATE_OUTDATED_DIR);
}
