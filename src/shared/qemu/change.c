/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/change.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/marker.h"
#include "basic/names.h"
#include "basic/xml.h"
#include "protocol/wire.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"

#include <dirent.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/pidfd.h>
#include <sys/stat.h>

/* The kernel has no event for a pending signal. */
#define POLL_USEC (25 * USEC_PER_MSEC)
/* A healthy QEMU has exited by then. */
#define EXIT_USEC (100 * USEC_PER_MSEC)

enum { GENERATIONS_MAX = 16 };

/* If the PID is reused, the files in /proc describe another process. That is harmless: the signal goes through the pidfd,
 * which was opened first and then refers to a dead one. */

static int sigterm_is_pending(const QemuDomain *qemu, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/status", qemu->proc, (int) pid);
        return process_has_pending(AT_FDCWD, path, SIGTERM);
}

static bool exits_within(int pidfd, uint64_t usec) {
        return poll(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, (int) (usec / USEC_PER_MSEC)) > 0;
}

static bool is_descendant(int proc, pid_t pid, pid_t ancestor) {
        ProcessStat stat;

        for (unsigned i = 0; i < GENERATIONS_MAX && pid > 1 && process_stat(proc, pid, &stat) >= 0; i++) {
                pid = stat.parent;
                if (pid == ancestor)
                        return true;
        }
        return false;
}

/* They can only be told from other processes while the wrapper is alive. */
static void open_children(HungQemu *hung) {
        _cleanup_(closedirp) DIR *proc = opendir(hung->domain->proc);
        pid_t pid = 0;

        while (proc && hung->n_children < HUNG_QEMU_CHILDREN_MAX && process_next(proc, &pid) > 0) {
                _cleanup_close_ int pidfd = pidfd_open(pid, 0);

                if (pidfd >= 0 && is_descendant(dirfd(proc), pid, hung->pid) &&
                        qemu_has_uuid(hung->domain, pid) == 1)
                        hung->children[hung->n_children++] = TAKE(pidfd, -1);
        }
}

int hung_qemu_open(const QemuDomain *qemu, HungQemu *ret) {
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(qemu, &pid);

        if (pidfd < 0)
                return pidfd;
        /* The PID file is found by name, which another libvirt daemon may use for a different domain. */
        if (qemu_has_uuid(qemu, pid) != 1)
                return -EBADMSG;
        *ret = (HungQemu){ qemu, pid, TAKE(pidfd, -1), .had_sigterm = sigterm_is_pending(qemu, pid) != 0 };
        if (!process_has_vcpu(qemu->proc, pid))
                open_children(ret);
        return 0;
}

void hung_qemu_close(HungQemu *hung) {
        hung->pidfd = safe_close(hung->pidfd);
        while (hung->n_children > 0)
                safe_close(hung->children[--hung->n_children]);
}

/* Returns false if the process exits or the destroy returns first. */
static bool wait_until_hung(const HungQemu *hung, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        uint64_t began = now_monotonic(), since = began;
        bool pending = false;

        for (;;) {
                uint64_t now = now_monotonic();
                DestroyProgress progress =
                        wait(now + POLL_USEC, !pending && now >= began + EXIT_USEC, userdata);

                if (progress == DESTROY_RETURNED || exits_within(hung->pidfd, 0))
                        return false;
                pending = !hung->had_sigterm && sigterm_is_pending(hung->domain, hung->pid) == 1;
                if (!pending && progress != DESTROY_LOCKED)
                        since = now_monotonic();
                else if (now_monotonic() - since >= grace_usec)
                        return true;
        }
}

static void kill_hung(const HungQemu *hung) {
        log_info("QEMU process %d of domain %s does not exit on SIGTERM, sending SIGKILL", (int) hung->pid,
                hung->domain->uuid);
        if (pidfd_send_signal(hung->pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to the hung QEMU process %d of domain %s, waiting for libvirt to do so: %m",
                        (int) hung->pid, hung->domain->uuid);
}

void hung_qemu_watch(const HungQemu *hung, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        if (wait_until_hung(hung, grace_usec, wait, userdata))
                kill_hung(hung);
        /* Now, because libvirt may take long to clean up, or die in the meantime. */
        if (hung->n_children > 0 && exits_within(hung->pidfd, EXIT_USEC))
                hung_qemu_kill_children(hung);
}

void hung_qemu_kill_children(const HungQemu *hung) {
        for (size_t i = 0; i < hung->n_children; i++) {
                if (exits_within(hung->children[i], 0))
                        continue;
                log_info("The emulator of domain %s has left a child process behind, sending SIGKILL",
                        hung->domain->uuid);
                if (pidfd_send_signal(hung->children[i], SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                        log_warning_errno(errno, "Cannot send SIGKILL to a process of domain %s: %m",
                                hung->domain->uuid);
        }
}

/* If a reboot takes longer, the domain may be running on another host by then. A held start asks the other hosts instead. */
enum { KEEP_SEC = 600, SIZE_MAX_XML = 4 * 1024 * 1024 };

static bool is_fresh(int directory, const char *name) {
        time_t now = time(NULL);
        struct stat st;

        if (fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
                return false;
        return llabs(now - st.st_mtime) < KEEP_SEC || marker_exists(GATE_HELD_DIR, name);
}

static void definitions_path(const char *directory, bool persistent, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s%s", directory, persistent ? "/persistent" : "");
}

static int open_directory(const char *directory, bool persistent) {
        char path[PATH_MAX];

        definitions_path(directory, persistent, path);
        (void) mkdir(path, 0700);
        return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static void remove_old_definitions(const char *directory, bool persistent) {
        char path[PATH_MAX];

        definitions_path(directory, persistent, path);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        const struct dirent *entry;

        while (dir && (entry = readdir(dir)))
                if (wire_is_uuid(entry->d_name) && !is_fresh(dirfd(dir), entry->d_name))
                        (void) unlinkat(dirfd(dir), entry->d_name, 0);
}

static void definition_forget(const char *directory, const char *uuid) {
        for (int persistent = 0; persistent <= 1; persistent++) {
                _cleanup_close_ int dir = open_directory(directory, persistent);

                if (dir >= 0)
                        (void) unlinkat(dir, uuid, 0);
        }
}

int definition_keep(const char *directory, bool persistent, const char *uuid, const char *xml) {
        _cleanup_close_ int dir = open_directory(directory, persistent), fd = -1;
        size_t size = strlen(xml);

        if (dir < 0)
                return -errno;
        remove_old_definitions(directory, persistent);
        definition_forget(directory, uuid);
        fd = openat(dir, uuid, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd < 0)
                return -errno;
        if (size <= SIZE_MAX_XML && write_all(fd, xml, size) >= 0)
                return 0;
        (void) unlinkat(dir, uuid, 0);
        return -EIO;
}

char *definition_find(const char *directory, bool persistent, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory, persistent), fd = -1;
        _cleanup_free_ char *xml = NULL;
        struct stat st;

        if (dir < 0 || !is_fresh(dir, uuid))
                return NULL;
        fd = open_readonly(dir, uuid, O_NOFOLLOW);
        if (fd < 0 || fstat(fd, &st) < 0 || st.st_size <= 0 || st.st_size > SIZE_MAX_XML)
                return NULL;
        xml = calloc(1, (size_t) st.st_size + 1);
        return xml && read_all(fd, xml, (size_t) st.st_size) == st.st_size ? TAKE(xml, NULL) : NULL;
}

/* Turns a live definition into one that can be started again. For a <transient/> disk it names the overlay, which libvirt
 * deletes when the domain stops, and has the configured disk as its backing store. */

#define OVERLAID_DISKS                                                \
        "/domain/devices/disk[transient and backingStore/source and " \
        "source/@file = concat(backingStore/source/@file, '.TRANSIENT-', /domain/name)]"

/* Replaces the disk's child of this name with that of its backing store. */
static void promote_child(xmlNodePtr disk, xmlNodePtr store, const char *name) {
        xmlNodePtr old = xml_child(disk, name), replacement = xml_child(store, name);

        if (replacement) {
                xmlUnlinkNode(replacement);
                (void) xmlReplaceNode(old, replacement);
        } else
                xmlUnlinkNode(old);
        xmlFreeNode(old);
}

static void remove_overlay(xmlNodePtr disk) {
        xmlNodePtr store = xml_child(disk, "backingStore"), driver = xml_child(disk, "driver");

        if (driver)
                (void) xmlSetProp(driver, (const xmlChar *) "type",
                        (const xmlChar *) xml_get(xml_child(store, "format"), "type"));
        promote_child(disk, store, "source");
        promote_child(disk, store, "backingStore"); /* frees the store */
}

char *definition_for_restart(const char *live_xml) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(live_xml, strlen(live_xml));
        _cleanup_(xmlFreep) xmlChar *text = NULL;
        xmlNodePtr disk;
        int size = 0;

        if (!doc)
                return NULL;
        while ((disk = xml_first(xmlDocGetRootElement(doc), OVERLAID_DISKS, "")))
                remove_overlay(disk);
        xmlDocDumpMemory(doc, &text, &size);
        if (!text)
                return NULL;
        char *copy = strdup((const char *) text);
        explicit_bzero(text, (size_t) size);
        return copy;
}

static void print_nothing(void *userdata, virErrorPtr error) {}

int libvirt_initialize(void) {
        virSetErrorFunc(NULL, print_nothing);
        return virInitialize() < 0 ? -EIO : 0;
}

ChangeReply change_refuse(int error, const char *format, ...) {
        ChangeReply reply = { .error = error };
        va_list ap;

        va_start(ap, format);
        ellipsize_v(reply.message, sizeof(reply.message), format, ap);
        va_end(ap);
        return reply;
}

ChangeReply change_libvirt_failed(void) {
        const virError *error = virGetLastError();

        return error && error->code != VIR_ERR_OK
                       ? change_refuse(
                                 error->code, "%s", error->message ? error->message : "no reason given")
                       : change_refuse(VIR_ERR_INTERNAL_ERROR, "no reason given");
}

static ChangeReply make_reply(int r) {
        return r < 0 ? change_libvirt_failed() : (ChangeReply){};
}

static ChangeReply reply_of(const LibvirtCall *call) {
        return call->value < 0 ? change_refuse(call->error, "%s", call->message) : (ChangeReply){};
}

static int call_destroy(LibvirtCall *call) {
        return virDomainDestroyFlags(call->domain, 0);
}

/* Needs the domain's lock, but not its job. */
static int call_is_active(LibvirtCall *call) {
        return virDomainIsActive(call->domain);
}

typedef struct Destroying {
        virDomainPtr domain;
        TimedCall *destroy, *probe;
} Destroying;

/* The domain is locked if libvirtd accepts a connection, but does not answer a query about the domain on it. */
static DestroyProgress wait_for_destroy(uint64_t deadline_usec, bool probes_lock, void *userdata) {
        Destroying *destroying = userdata;

        if (timed_call_wait(destroying->probe, 0))
                destroying->probe = timed_call_free(destroying->probe);
        if (probes_lock && !destroying->probe)
                destroying->probe = timed_call_start(call_is_active,
                        &(LibvirtCall){ .domain = destroying->domain, .how = CALL_ON_NEW_CONNECTION });
        if (timed_call_wait(destroying->destroy, deadline_usec))
                return DESTROY_RETURNED;
        return timed_call_is_connected(destroying->probe) && !timed_call_wait(destroying->probe, 0)
                       ? DESTROY_LOCKED
                       : DESTROY_CALLED;
}

static ChangeReply destroy_domain(virDomainPtr domain, const char *uuid, bool is_local) {
        const QemuDomain qemu = qemu_domain(virDomainGetName(domain), uuid);
        _cleanup_(hung_qemu_close) HungQemu process = { .pidfd = -1 };
        Destroying destroying = { domain };

        if (is_local && qemu.name && hung_qemu_open(&qemu, &process) >= 0)
                destroying.destroy = timed_call_start(
                        call_destroy, &(LibvirtCall){ .domain = domain, .how = CALL_ALONE });
        if (!destroying.destroy)
                return make_reply(virDomainDestroyFlags(domain, 0));
        hung_qemu_watch(&process, HUNG_QEMU_GRACE_USEC, wait_for_destroy, &destroying);
        ChangeReply reply = reply_of(timed_call_wait(destroying.destroy, UINT64_MAX));
        if (reply.error == 0)
                hung_qemu_kill_children(&process);
        timed_call_free(destroying.destroy);
        timed_call_free(destroying.probe);
        return reply;
}

static TimedCall *query_definition(virDomainPtr domain) {
        return timed_call_get_xml(&(LibvirtCall){ .domain = domain, .flags = LIVE_DEFINITION_FLAGS });
}

/* answer: NULL if there is none yet. */
static int keep_definition(
        const LibvirtCall *answer, const char *directory, bool persistent, const char *uuid) {
        return !answer       ? -ETIME
               : answer->xml ? definition_keep(directory, persistent, uuid, answer->xml)
                             : -EIO;
}

static ChangeReply keep_definition_early(
        virDomainPtr domain, const char *directory, const char *uuid, uint64_t budget_end_usec) {
        _cleanup_(timed_call_freep) TimedCall *query = directory ? query_definition(domain) : NULL;
        int r = keep_definition(timed_call_wait(query, budget_end_usec), directory,
                virDomainIsPersistent(domain) != 0, uuid);

        return r < 0 ? change_refuse(VIR_ERR_OPERATION_FAILED, "%s", strerror(-r)) : (ChangeReply){};
}

/* An external snapshot or a pivot changes the disks in both definitions. */
static bool stored_definition_has_changed(virDomainPtr domain, uint64_t since_usec) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, virDomainGetName(domain), ".xml");
        struct stat st;

        return fd >= 0 && fstat(fd, &st) >= 0 && timespec_usec(&st.st_mtim) >= since_usec &&
               timespec_usec(&st.st_mtim) <= clock_usec(CLOCK_REALTIME);
}

/* The domain is killed even without its definition, since staying off is safer than running on. An answer that is too late
 * for the budget may still arrive during the destroy. */
static ChangeReply destroy_for_reboot(
        virDomainPtr domain, const char *directory, const char *uuid, uint64_t budget_end_usec) {
        /* If the domain is off, this is a repeated request, and the first one has saved the live definition. */
        if (!directory || virDomainGetID(domain) == (unsigned) -1)
                return destroy_domain(domain, uuid, directory != NULL);

        bool persistent = virDomainIsPersistent(domain) != 0;
        uint64_t asked_usec = clock_usec(CLOCK_REALTIME_COARSE); /* the clock of file times */
        _cleanup_(timed_call_freep) TimedCall *query = query_definition(domain);
        int r = keep_definition(timed_call_wait(query, budget_end_usec), directory, persistent, uuid);
        ChangeReply reply = destroy_domain(domain, uuid, true);
        if (r == -ETIME)
                r = keep_definition(timed_call_wait(query, 0), directory, persistent, uuid);
        if (persistent && stored_definition_has_changed(domain, asked_usec)) {
                log_notice(
                        "Domain %s was changed during its kill, so it will restart from its stored definition.",
                        uuid);
                definition_forget(directory, uuid);
        } else if (r < 0)
                log_warning_errno(r,
                        "Cannot save the live definition of domain %s: %m. Unless it was saved before, it will %s.",
                        uuid, persistent ? "restart from its stored one" : "stay off after the reboot");
        return reply;
}

/* Aborts only a migration, not a backup or a dump. Returns 0 if there is none. */
static int call_abort_migration(LibvirtCall *call) {
        int operation = call_get_job_operation(call);

        if (operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
                return operation < 0 ? -1 : 0;
        return virDomainAbortJob(call->domain) < 0 ? -1 : 1;
}

static ChangeReply abort_migration(virDomainPtr domain, uint64_t budget_end_usec) {
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_abort_migration, &(LibvirtCall){ .domain = domain });
        const LibvirtCall *answer = timed_call_wait(call, budget_end_usec);

        if (!answer)
                return change_refuse(VIR_ERR_OPERATION_TIMEOUT, "libvirt did not answer in time");
        return answer->value == 0
                       ? change_refuse(VIR_ERR_OPERATION_INVALID, "No outgoing migration is active")
                       : reply_of(answer);
}

static ChangeReply read_job(virDomainPtr domain) {
        const char *name = virDomainGetName(domain);
        DomainStatus status;
        int r = name ? domain_status_read(name, &status) : -ENOENT;

        if (r < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR, "Cannot read its status file: %s", strerror(-r));
        if (streq(status.job, STATUS_JOB_MIGRATION_OUT) &&
                status_restart_state(&status) == RESTART_UNSETTLED)
                return change_refuse(0, CHANGE_JOB_SENT);
        return change_refuse(0, "%s", status.has_job ? status.job : "none");
}

/* An image that is older than a fence has been removed, or the hook refuses it. */
static ChangeReply start_domain(virDomainPtr domain) {
        return make_reply(virDomainCreate(domain));
}

/* libvirt unlinks the file whether or not it knows of an image. A missing one is a success: the domain may just have been
 * restored from it. */
static ChangeReply remove_managed_save(virDomainPtr domain) {
        if (virDomainManagedSaveRemove(domain, 0) >= 0)
                return (ChangeReply){};
        const virError *error = virGetLastError();
        bool no_file = error && error->code == VIR_ERR_SYSTEM_ERROR && error->int1 == ENOENT;
        ChangeReply reply = change_libvirt_failed();

        return no_file || virDomainHasManagedSaveImage(domain, 0) == 0 ? change_refuse(0, CHANGE_NO_IMAGE)
                                                                       : reply;
}

static virDomainPtr create_from(virConnectPtr connection, const char *live_xml) {
        _cleanup_free_ char *xml = definition_for_restart(live_xml);
        virDomainPtr domain = virDomainCreateXML(connection, xml ? xml : live_xml, 0);

        if (xml)
                explicit_bzero(xml, strlen(xml));
        return domain;
}

ChangeReply change_restart(virConnectPtr connection, const char *uuid, const char *xml) {
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, uuid), created = NULL;

        /* It was started and saved since the kill. Creating it would leave the image for a later start to resume. */
        if (domain && virDomainHasManagedSaveImage(domain, 0) > 0)
                return start_domain(domain);
        bool was_held = marker_exists(GATE_HELD_DIR, uuid);
        created = create_from(connection, xml);
        if (created)
                return (ChangeReply){};
        ChangeReply refused = change_libvirt_failed();
        /* An off request has ended the start, and would have to wait for a second one. */
        bool is_cancelled = was_held && !marker_exists(GATE_HELD_DIR, uuid);
        if (!domain || is_cancelled || virDomainIsActive(domain) != 0)
                return refused;
        log_warning("Cannot restart domain %s from its live definition, trying the stored one: %s", uuid,
                refused.message);
        return start_domain(domain);
}

/* A held restart can wait for days. Meanwhile the domain may get other disks. */
static bool was_edited_since_kill(virDomainPtr domain, const char *directory, const char *uuid) {
        char path[PATH_MAX];

        definitions_path(directory, true, path);
        return marker_exists(GATE_HELD_DIR, uuid) &&
               stored_definition_has_changed(domain, marker_time(path, uuid) + 1);
}

/* domain: NULL if libvirt does not know the domain. */
static ChangeReply restart_domain(
        virConnectPtr connection, virDomainPtr domain, const char *directory, const char *uuid) {
        bool is_usable = directory && !(domain && was_edited_since_kill(domain, directory, uuid));
        _cleanup_free_ char *xml = is_usable ? definition_find(directory, domain != NULL, uuid) : NULL;

        if (!xml)
                return domain ? start_domain(domain)
                              : change_refuse(VIR_ERR_NO_DOMAIN,
                                        "the domain is undefined, and no definition was saved");
        ChangeReply reply = change_restart(connection, uuid, xml);
        explicit_bzero(xml, strlen(xml));
        return reply;
}

const char *change_describe(ChangeKind kind) {
        static const char *const texts[_CHANGE_KIND_MAX] = {
                [CHANGE_KILL] = "kill",
                [CHANGE_KILL_FOR_REBOOT] = "kill",
                [CHANGE_ABORT_MIGRATION] = "abort the migration of",
                [CHANGE_REMOVE_MANAGED_SAVE] = "remove the managed save image of",
                [CHANGE_START] = "start",
                [CHANGE_FORGET_DEFINITION] = "forget the saved definition of",
                [CHANGE_RESTART] = "restart",
                [CHANGE_READ_JOB] = "report the job of",
                [CHANGE_KEEP_DEFINITION] = "save the definition of",
        };

        assert(kind < _CHANGE_KIND_MAX && texts[kind]);
        return texts[kind];
}

ChangeReply change_domain(virConnectPtr connection, const char *directory, ChangeKind kind, const char *uuid,
        uint64_t budget_end_usec) {
        if (kind == CHANGE_FORGET_DEFINITION) {
                if (directory)
                        definition_forget(directory, uuid);
                return (ChangeReply){};
        }
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, uuid);
        if (!domain) {
                ChangeReply reply = change_libvirt_failed();
                return (kind == CHANGE_START || kind == CHANGE_RESTART) && reply.error == VIR_ERR_NO_DOMAIN
                               ? restart_domain(connection, NULL, directory, uuid)
                               : reply;
        }
        switch (kind) {
        case CHANGE_KILL_FOR_REBOOT:
                return destroy_for_reboot(domain, directory, uuid, budget_end_usec);
        case CHANGE_KILL:
                return destroy_domain(domain, uuid, directory != NULL);
        case CHANGE_ABORT_MIGRATION:
                return abort_migration(domain, budget_end_usec);
        case CHANGE_KEEP_DEFINITION:
                return keep_definition_early(domain, directory, uuid, budget_end_usec);
        case CHANGE_READ_JOB:
                return read_job(domain);
        case CHANGE_REMOVE_MANAGED_SAVE:
                return remove_managed_save(domain);
        case CHANGE_START:
                return start_domain(domain);
        case CHANGE_RESTART:
                return restart_domain(connection, domain, directory, uuid);
        default:
                return change_refuse(VIR_ERR_INVALID_ARG, "Unknown request type");
        }
}
