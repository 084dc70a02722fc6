/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Makes the held starts (held-start.h). Runs apart from open.c, since a start can take minutes. */

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "images.h"
#include "ipc/host-command.h"
#include "protocol/wire.h"
#include "qemu/domain-files.h"
#include "qemu/migration-state.h"
#include "qemu/pid-file.h"
#include "verbs.h"
#include "worker/intent-log.h"

#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>

#define RETRY_USEC (2 * USEC_PER_SEC)
/* After each start that libvirt fails, the pause doubles up to this. */
#define RETRY_MAX_USEC (64 * USEC_PER_SEC)
#define LOCKED_BY_PEER "another host holds its start lock."
enum { POLL_MSEC = 200, PERMISSION_SEC = 15, HELD_MAX = 16384 };

typedef enum NextStep { STEP_LATER = 0, STEP_START, STEP_FINISHED } NextStep;

typedef struct Held {
        HeldStart start;
        uint64_t retry_usec, pause_usec;
        bool is_listed; /* in this round */
        bool stuck; /* finished, but its marker cannot be removed */
} Held;

typedef struct Starter {
        Held *list;
        size_t n;
        bool override; /* do not ask the executor */
} Starter;

static const char *name_of(const Held *held) {
        return held->start.name[0] ? held->start.name : held->start.uuid;
}

static const char *kind_of(const Held *held) {
        return held->start.kind == HELD_RESTART ? "rebooted" : "autostart";
}

static void set_reason(Held *held, const char *reason) {
        if (strncmp(held->start.reason, reason, sizeof(held->start.reason) - 1) == 0)
                return;
        log_notice("Not starting the domain %s yet: %s", name_of(held), reason);
        COPY_STRING(held->start.reason, reason);
        held_set_reason(&held->start);
}

static NextStep postpone(Held *held, const char *reason) {
        set_reason(held, reason);
        /* Two hosts that have locked each other out must not try again together. */
        held->retry_usec = now_monotonic() + RETRY_USEC + clock_usec(CLOCK_REALTIME) * 7919 % RETRY_USEC;
        return STEP_LATER;
}

static NextStep abandon(const Held *held, const char *reason) {
        log_warning("Not starting the %s domain %s: %s", kind_of(held), name_of(held), reason);
        return STEP_FINISHED;
}

static NextStep seen_elsewhere(const Held *held) {
        return abandon(held, "it was last seen running on another host.");
}

static NextStep use_last_knowledge(const Held *held) {
        if (now_boottime() < held->start.alone_until_usec)
                return STEP_START;
        if (held->start.alone_until_usec > 0)
                return abandon(held,
                        "too much time has passed, and another host may have started it. If it runs nowhere, use virsh start.");
        if (held->start.kind == HELD_RESTART)
                return abandon(held,
                        "this host cannot ask the others any more. If it runs nowhere, use virsh start.");
        return held_was_seen_elsewhere(held->start.uuid, held->start.name) ? seen_elsewhere(held)
                                                                           : STEP_START;
}

static NextStep ask_executor(Held *held, uint64_t *ret_expiry_usec) {
        HostCommand command = { HOST_START };
        HostReply reply;

        if (snprintf(command.name, sizeof(command.name), "%s %s", held->start.uuid, held->start.name) >=
                (int) sizeof(command.name))
                return abandon(held, "its name is too long. Start it with virsh.");
        if (host_command(&command, PERMISSION_SEC, &reply) < 0)
                return postpone(
                        held, EXECUTOR_UNIT " does not reply. Start that unit, or the domain with virsh.");
        if (reply.error == EOPNOTSUPP) /* the executor of an earlier release */
                return use_last_knowledge(held);
        if (reply.error == EEXIST)
                return abandon(held, reply.text);
        if (reply.error != 0)
                return postpone(held, reply.text);
        if (!text_take_number(&(char *){ reply.text }, UINT64_MAX, ret_expiry_usec))
                return postpone(
                        held, "the reply of " EXECUTOR_UNIT " is invalid. Start the domain with virsh.");
        return STEP_START;
}

static bool is_locked_by_peer(const Held *held) {
        _cleanup_close_ int dir = open(INTENT_LOG_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        return dir >= 0 && start_lock_is_held(dir, held->start.uuid);
}

static NextStep check_image(Held *held) {
        GateDomain domain = { .fenceable = true };
        char doubt[DOUBT_TEXT_SIZE];

        COPY_STRING(domain.uuid, held->start.uuid);
        ImageState state = image_state(held->start.name, &domain);
        if (state == IMAGE_OUTDATED && !images_set_aside(held->start.name, false))
                return postpone(held,
                        "its managed save image is outdated, and cannot be set aside. Delete it with virsh managedsave-remove.");
        if (state != IMAGE_IN_DOUBT)
                return STEP_START;
        image_explain_doubt(held->start.name, doubt);
        return postpone(held, doubt);
}

/* An off request may have cancelled the restart while this host was down. */
static NextStep check_records(Held *held) {
        char cause[DOUBT_CAUSE_SIZE], reason[sizeof(held->start.reason)];

        if (held->start.kind != HELD_RESTART || !doubt_covers(held->start.uuid, held_time(held->start.uuid)))
                return STEP_START;
        doubt_explain(cause);
        (void) snprintf(reason, sizeof(reason),
                "it may have been switched off since, and %s. To start it regardless, use virsh start.",
                cause);
        return postpone(held, reason);
}

/* The override lets this host's own domains start without the other hosts. A reboot needs its lock as long as there are any. */
static bool asks_peers(const Starter *starter, const Held *held) {
        _cleanup_(gate_done) Gate gate = {};

        if (held->start.kind == HELD_RESTART)
                return path_may_exist(CLUSTER_SOCKET_PATH) || path_may_exist(AMQP_SOCKET_PATH) ||
                       gate_load(&gate);
        return gate_load(&gate) && !(starter->override || gate_is_overridden());
}

static NextStep decide(const Starter *starter, Held *held, uint64_t *ret_expiry_usec) {
        _cleanup_free_ char *permit = NULL;

        if (check_image(held) != STEP_START || check_records(held) != STEP_START)
                return STEP_LATER;
        if (text_file_read(GATE_DIR "/" GATE_OPEN, &permit) >= 0 &&
                text_has_line(permit, "running ", held->start.uuid))
                return seen_elsewhere(held);
        if (is_locked_by_peer(held))
                return postpone(held, LOCKED_BY_PEER);
        NextStep step =
                asks_peers(starter, held) ? ask_executor(held, ret_expiry_usec) : use_last_knowledge(held);
        if (step == STEP_START && migration_state_is_unaccounted(&marker_paths, held->start.uuid))
                return abandon(held,
                        "it has migrated away, and no connected host has reported its arrival. If it runs nowhere, use virsh start.");
        return step;
}

static NextStep start(Held *held, virConnectPtr connection, uint64_t expiry_usec) {
        const char *uuid = held->start.uuid;
        char reason[sizeof(held->start.reason)];

        int lease = start_lease_begin(GATE_LEASE_DIR, uuid, expiry_usec);
        /* Again, for a lock that was taken before the lease could prevent that. */
        if (is_locked_by_peer(held)) {
                start_lease_end(GATE_LEASE_DIR, uuid, lease);
                return postpone(held, LOCKED_BY_PEER);
        }
        ChangeReply reply = held->start.kind == HELD_RESTART
                                    ? change_domain(connection, &(ChangeContext){ DEFINITIONS_DIR },
                                              CHANGE_RESTART, uuid)
                                    : change_domain(connection, &(ChangeContext){}, CHANGE_START, uuid);
        start_lease_end(GATE_LEASE_DIR, uuid, lease);
        if (reply.error == 0) {
                log_info("Started the %s domain %s.", kind_of(held), name_of(held));
                return STEP_FINISHED;
        }
        if (!held_exists(uuid)) /* it was cancelled, or someone else has started it */
                return STEP_LATER;
        if (reply.error == VIR_ERR_NO_DOMAIN)
                return abandon(held, reply.message);
        ellipsize(reason, sizeof(reason), "the last attempt has failed: %s", reply.message);
        (void) postpone(held, reason);
        held->retry_usec += held->pause_usec;
        held->pause_usec = held->pause_usec == 0               ? RETRY_USEC
                           : held->pause_usec < RETRY_MAX_USEC ? 2 * held->pause_usec
                                                               : RETRY_MAX_USEC;
        return STEP_LATER;
}

/* A worker is killing or starting the domain, and decides whether its start stays held. */
static bool is_being_changed(const Held *held) {
        IntentRecord record;

        intent_log_peek(INTENT_LOG_DIR, held->start.uuid, &record);
        return record.phase == INTENT_KILL || record.phase == INTENT_START;
}

/* After a kill, libvirt takes a while to notice the exit. */
static bool has_qemu(const Held *held) {
        const QemuDomain qemu = qemu_domain(held->start.name, held->start.uuid);
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &(pid_t){ 0 });

        return pidfd >= 0;
}

static NextStep try_to_start(const Starter *starter, Held *held) {
        uint64_t expiry_usec = 0;
        int autostart = 1;

        if (is_being_changed(held))
                return postpone(held, "a fence request for it is in progress.");
        _cleanup_(virConnectClosep) virConnectPtr connection = virConnectOpen("qemu:///system");
        _cleanup_domain_ virDomainPtr domain =
                connection ? virDomainLookupByUUIDString(connection, held->start.uuid) : NULL;
        bool is_undefined = !domain && connection && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;

        if (is_undefined && held->start.kind != HELD_RESTART)
                return STEP_FINISHED;
        if (!is_undefined && (!domain || (held->start.kind == HELD_AUTOSTART &&
                                                 virDomainGetAutostart(domain, &autostart) < 0)))
                return postpone(held, "libvirt does not answer.");
        if (domain)
                COPY_STRING(held->start.name, virDomainGetName(domain));
        bool is_active = domain && virDomainIsActive(domain) == 1;
        if (is_active && !has_qemu(held))
                return postpone(held, "libvirt reports it as running, but it has no QEMU.");
        if (!autostart || is_active)
                return is_being_changed(held) ? STEP_LATER : STEP_FINISHED;
        NextStep step = decide(starter, held, &expiry_usec);
        return step == STEP_START && held_exists(held->start.uuid) ? start(held, connection, expiry_usec)
                                                                   : step;
}

static Held *find_held(const Starter *starter, const char *uuid) {
        for (size_t i = 0; i < starter->n; i++)
                if (streq(starter->list[i].start.uuid, uuid))
                        return &starter->list[i];
        return NULL;
}

static void remember(const HeldStart *start, void *userdata) {
        Starter *starter = userdata;
        Held *held = find_held(starter, start->uuid);

        if (held && held->start.kind == start->kind) {
                held->start.alone_until_usec =
                        start->alone_until_usec; /* it may be that of a later reboot */
                held->is_listed = true;
                return;
        }
        if (!held) {
                Held *list =
                        starter->n < HELD_MAX ? array_grow(starter->list, starter->n, sizeof(*list)) : NULL;
                if (!list)
                        return;
                starter->list = list;
                held = &list[starter->n++];
        }
        /* The worker has just tried a restart, and its request may still be checking the other hosts. */
        *held = (Held){ *start, .retry_usec = start->kind == HELD_RESTART ? now_monotonic() + RETRY_USEC : 0,
                .is_listed = true };
        int r = held_store(start);
        if (r < 0)
                log_warning_errno(r,
                        "Failed to write to " GATE_HELD_ONCE_DIR
                        ": %m. A boot would cancel the restart of %s.",
                        start->name);
}

static void collect(Starter *starter) {
        size_t n = 0;

        held_each(remember, starter);
        for (size_t i = 0; i < starter->n; i++)
                if (TAKE(starter->list[i].is_listed, false))
                        starter->list[n++] = starter->list[i];
        starter->n = n;
}

/* Any file makes fence-virt-start.path start us again. */
static void remove_strays(void) {
        _cleanup_(closedirp) DIR *dir = opendir(GATE_HELD_DIR);

        for (const struct dirent *entry; dir && (entry = readdir(dir));)
                if (entry->d_name[0] != '.' && !wire_is_uuid(entry->d_name) && !strchr(entry->d_name, '~'))
                        (void) unlinkat(dirfd(dir), entry->d_name, 0);
}

static bool may_start(void) {
        _cleanup_(gate_done) Gate gate = {};

        return gate_is_open() || !gate_load(&gate);
}

/* Returns false if no domain is held. */
static bool start_due(Starter *starter) {
        /* The override runs beside fence-virt-start.service. */
        _cleanup_close_ int lock = open(GATE_LEASE_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (lock >= 0)
                (void) flock(lock, LOCK_EX);
        collect(starter);
        for (size_t i = 0; i < starter->n && may_start(); i++) {
                Held *held = &starter->list[i];

                if (held->stuck || now_monotonic() < held->retry_usec || !held_exists(held->start.uuid) ||
                        try_to_start(starter, held) != STEP_FINISHED)
                        continue;
                held->stuck = held_remove(held->start.uuid) < 0;
        }
        return starter->n > 0;
}

void gate_start_by_override(void) {
        Starter starter = { .override = true };

        (void) libvirt_initialize();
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

        (void) libvirt_initialize();
        remove_strays();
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
