/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-disks.h"
#include "gate/held-start.h"
#include "gate/saved-image.h"
#include "hook.h"

#include "basic/file-io.h"
#include "basic/text-file.h"
#include "basic/wait.h"
#include "gate/inventory-text.h"
#include "gate/start-lock.h"
#include "protocol/wire.h"
#include "qemu/domain-files.h"
#include "qemu/domain-lock.h"
#include "qemu/procfs.h"
#include "state/files.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>

/* Who asks libvirt for a start. libvirt does not tell its hooks. */

typedef enum StartOrigin {
        ORIGIN_CLIENT = 0, /* such as an administrator or Pacemaker */
        ORIGIN_AUTOSTART,
        ORIGIN_AUTOSTART_ONCE,
        ORIGIN_LIBVIRT_GUESTS,
} StartOrigin;

/* libvirt-guests.sh removes this file after it has tried to start every UUID in it. Nothing else shows when its starts end. */
#define LIBVIRT_GUESTS_LIST "/var/lib/libvirt/libvirt-guests"

static bool has_autostart_link(const char *name, const char *suffix) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), LIBVIRT_AUTOSTART_DIR "/%s%s", name, suffix);
        return access(path, F_OK) == 0;
}

static bool domain_has_autostart(const char *name) {
        return has_autostart_link(name, ".xml");
}

/* The daemon autostarts domains in its thread "daemon-init", whose last act is to admit clients. */
static bool daemon_is_initializing(void) {
        pid_t pid = qemu_daemon_pid();
        char path[64];
        ProcessStat thread;

        if (pid == 0)
                return false;
        (void) snprintf(path, sizeof(path), "/proc/%d/task", (int) pid);
        _cleanup_(closedirp) DIR *threads = opendir(path);
        while (threads && process_next(threads, &pid) > 0)
                if (process_stat(dirfd(threads), pid, &thread) >= 0 && streq(thread.comm, "daemon-init"))
                        return true;
        return false;
}

static bool libvirt_guests_is_starting(const char *uuid) {
        _cleanup_free_ char *list = NULL;

        return uuid[0] && state_exists(DIR_HOOK_RUN, GATE_GUESTS) &&
               text_file_read(LIBVIRT_GUESTS_LIST, &list) >= 0 && strstr(list, uuid);
}

static StartOrigin start_origin(const char *name, const char *uuid) {
        bool once = has_autostart_link(name, ".xml.once");

        if ((once || domain_has_autostart(name)) && daemon_is_initializing())
                return once ? ORIGIN_AUTOSTART_ONCE : ORIGIN_AUTOSTART;
        return libvirt_guests_is_starting(uuid) ? ORIGIN_LIBVIRT_GUESTS : ORIGIN_CLIENT;
}

/* Pacemaker starts a domain as soon as it has fenced the peer, just before the gate opens. "virsh list" blocks while a
 * hook waits, so after one timeout further starts are refused at once. */
#define WAIT_USEC   (3 * USEC_PER_SEC)
#define WAITED_NAME "waited"
#define POLL_USEC   (50 * USEC_PER_MSEC)
enum { WAIT_INTERVAL_SEC = 10 };

static bool is_open_and_unlocked(void) {
        _cleanup_close_ int dir = state_dir_open(DIR_GATE);

        return dir >= 0 && flock(dir, LOCK_SH | LOCK_NB) >= 0 && gate_is_open();
}

static bool wait_until_open(void) {
        uint64_t deadline = now_monotonic() + WAIT_USEC;
        struct stat st;

        if (state_stat(DIR_HOOK_RUN, WAITED_NAME, &st) >= 0 &&
                llabs(time(NULL) - st.st_mtime) < WAIT_INTERVAL_SEC)
                return false;
        while (wait_interval(POLL_USEC, deadline))
                if (is_open_and_unlocked())
                        return true;
        (void) state_touch(DIR_HOOK_RUN, WAITED_NAME, 0);
        return false;
}

static bool refuse_closed(bool held) {
        _cleanup_free_ char *reason = NULL;

        if (state_read(DIR_GATE, GATE_REASON, &reason) >= 0)
                utf8_make_printable(reason, strlen(reason));
        (void) fprintf(stderr, "fence-virt: the start gate is closed%s: %.500s\n",
                held ? ", and the domain will be started when it opens" : "",
                reason
                        ?: "waiting for " EXECUTOR_UNIT
                           " to contact the other hosts. For the cure, run: fence-virtctl");
        return false;
}

static bool refuse_start(const char *why) {
        (void) fprintf(stderr, "fence-virt: %s\n", why);
        return false;
}

void start_gate_end_start(const char *uuid) {
        (void) state_remove(DIR_STARTING, uuid);
        start_lease_tidy(DIR_LEASES, uuid);
}

/* The stored definition stands in for XML that cannot be read. */
static GateDomain identify_domain(const Gate *gate, const char *name, const char *xml, size_t size) {
        const GateDomain domain = gate_match(gate, name, xml ?: "", size);
        _cleanup_close_ int fd =
                domain.uuid[0] ? -1 : domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        _cleanup_free_ char *stored_xml = NULL;

        if (fd < 0 || domain_file_read(fd, &stored_xml, &size) < 0)
                return domain;
        GateDomain stored = gate_match(gate, name, stored_xml, size);
        stored.fenceable = stored.fenceable || domain.fenceable;
        return stored;
}

/* Keeps libvirt-guests.service from failing; see its drop-in. */
static void excuse_libvirt_guests(void) {
        _cleanup_close_ int fd = state_open(DIR_HOOK_RUN, GATE_GUESTS, O_WRONLY);

        if (fd >= 0)
                (void) write_all(fd, "held\n", strlen("held\n"));
}

/* The hook must not delay the boot by asking the other hosts, so it leaves these starts to fenced-gate even if the gate is open. After
 * the override, that program may not run. */
static bool admits_at_boot(const char *name, const GateDomain *domain, StartOrigin origin) {
        bool gate_open = is_open_and_unlocked();

        if (gate_open && gate_is_overridden() && image_state(name, domain) >= IMAGE_CURRENT)
                return !held_was_seen_elsewhere(domain->uuid, name) ||
                       refuse_start(
                               "the domain was last seen running on another host. To start it regardless, use virsh start.");
        bool held = held_add_automatic(domain->uuid, name, origin != ORIGIN_AUTOSTART) >= 0;
        if (!gate_open)
                return refuse_closed(held);
        return refuse_start(
                held ? "fence-virt-start.service will start the domain unless it runs on another host."
                     : "cannot check whether the domain runs on another host. Start it with virsh start.");
}

static bool admits_member(const char *name, const GateDomain *domain, bool is_ours) {
        StartOrigin origin = start_origin(name, domain->uuid);

        /* Also if the start is ours, because that of libvirt-guests then fails. */
        if (origin == ORIGIN_LIBVIRT_GUESTS)
                excuse_libvirt_guests();
        if (origin != ORIGIN_CLIENT && !is_ours)
                return admits_at_boot(name, domain, origin);
        if (is_open_and_unlocked())
                return true;
        /* fenced-gate cannot remove the image while we wait. */
        if (image_state(name, domain) != IMAGE_OUTDATED && wait_until_open())
                return true;
        return refuse_closed(!is_ours && domain_has_autostart(name) &&
                             held_add_automatic(domain->uuid, name, false) >= 0);
}

static bool admits_image(const char *name, const GateDomain *domain) {
        ImageState state = image_state(name, domain);
        char doubt[DOUBT_TEXT_SIZE];

        if (state >= IMAGE_CURRENT)
                return true;
        if (start_origin(name, domain->uuid) == ORIGIN_LIBVIRT_GUESTS)
                excuse_libvirt_guests();
        if (state == IMAGE_OUTDATED) {
                (void) fprintf(stderr,
                        "fence-virt: the managed save image is older than a fence of this domain, and must not be restored. To boot the domain and keep the image, run \"fence-virtctl gate boot %s\".\n",
                        domain_in_command(name));
                return false;
        }
        image_explain_doubt(name, doubt);
        (void) fprintf(stderr, "fence-virt: not resuming the domain: %s\n", doubt);
        return false;
}

/* For a start of fence-virt-start.service. */
static bool admits_attempt(const char *name, const char *uuid, const StartLease *lease) {
        const HeldStart held = held_read(uuid);
        StartFacts facts = { .was_edited = held_disks_have_become_shared(&held, name),
                .is_redefined = held_is_redefined(uuid, name) };

        if (start_relies_on_only_host(&held, facts.was_edited)) {
                facts.has_gate = gate_is_enforced();
                facts.is_only_host = gate_is_only_host();
        }
        facts.now_usec = now_boottime();
        switch (start_recheck(&held, lease->expiry_usec, &facts)) {
        case START_VETO_NONE:
                return true;
        case START_VETO_CANCELLED:
                return refuse_start("the held start was cancelled.");
        case START_VETO_REDEFINED:
                return refuse_start("the domain was changed or undefined as its restart began.");
        case START_VETO_NOT_ONLY_HOST:
                return refuse_start(start_cause_text(
                        held.permit == PERMIT_DISKS ? START_CAUSE_EDITED : START_CAUSE_NOT_ONLY_HOST));
        default:
                return refuse_start(
                        held.permit == PERMIT_KILL
                                ? "its request cannot wait any longer, so the domain may be started on another host."
                                : "the start lock on the other hosts has expired, because it could not be renewed.");
        }
}

/* A start cannot outlast the daemon that has taken it. */
static void forget_lost_attempt(const char *uuid) {
        if (state_time(DIR_LEASES, uuid) < file_time(AT_FDCWD, LIBVIRT_DRIVER_PID_PATH))
                start_lease_tidy(DIR_LEASES, uuid);
}

static bool admits_domain(const char *name, const GateDomain *domain, bool enforced) {
        const StartLease lease = start_lease_read(DIR_LEASES, domain->uuid);

        if (enforced && domain->fenceable && !admits_member(name, domain, lease.exists))
                return false;
        return admits_image(name, domain) && (!lease.exists || admits_attempt(name, domain->uuid, &lease));
}

bool start_gate_admits_launch(const char *name, const char *xml, size_t size) {
        const GateDomain domain = identify_domain(&(Gate){}, name, xml, size);
        const StartLease lease = start_lease_read(DIR_LEASES, domain.uuid);

        return !lease.exists || admits_attempt(name, domain.uuid, &lease);
}

/* libvirt does not tell its hooks which file it restores. But only a guest that has run since its last fence can have been saved since.
 * "prepare" judges a managed image. */
bool start_gate_admits_restore(const char *name, const char *xml, size_t size) {
        _cleanup_(gate_done) Gate gate = {};
        char doubt[DOUBT_CAUSE_SIZE];

        if (image_may_exist(name))
                return true;
        gate_load_lists(&gate);
        const GateDomain domain = identify_domain(&gate, name, xml, size);
        if (!domain.uuid[0])
                return true;
        uint64_t here_usec = state_time(DIR_STARTED, domain.uuid),
                 peers_usec = inventory_last_run(domain.uuid),
                 ran_usec = here_usec > peers_usec ? here_usec : peers_usec;
        ImageState state = image_state_at(name, &domain, ran_usec ?: 1);
        if (state >= IMAGE_CURRENT)
                return true;
        if (state == IMAGE_IN_DOUBT) {
                doubt_explain(doubt);
                (void) fprintf(stderr,
                        "fence-virt: not restoring the domain: it may have been fenced since it was saved, and %s. If it has not, ",
                        doubt);
        } else
                (void) fputs(
                        "fence-virt: the domain was fenced, and is not known to have run since, so its memory must not be restored. Boot it instead, with virsh start or virsh create. "
                        "If it has run and was saved after its last fence, ",
                        stderr);
        (void) fprintf(stderr, "run \"touch %s/%s\", and restore it again.\n", state_dir_path(DIR_STARTED),
                domain.uuid);
        return false;
}

bool start_gate_admits(const char *name, const char *xml, size_t size, GateDomain *ret) {
        _cleanup_(gate_done) Gate gate = {};
        bool enforced = gate_load(&gate);

        /* A doubt applies only to these domains. */
        if (!enforced && image_may_exist(name)) {
                gate_done(&gate);
                gate_load_lists(&gate);
        }
        const GateDomain domain = identify_domain(&gate, name, xml, size);

        forget_lost_attempt(domain.uuid);
        /* Set before the gate is read, so that fenced-gate sees it if it closes the gate now. */
        (void) (enforced && domain.fenceable ? state_touch(DIR_STARTING, domain.uuid, 0)
                                             : state_remove(DIR_STARTING, domain.uuid));
        if (!admits_domain(name, &domain, enforced)) {
                start_gate_end_start(domain.uuid);
                return false;
        }
        *ret = domain;
        return true;
}
