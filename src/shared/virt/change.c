/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "change.h"

#include "domain-files.h"
#include "ellipsize.h"
#include "file-io.h"
#include "log.h"
#include "procfs.h"
#include "wire.h"
#include "xml.h"

#include <dirent.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <time.h>

/* The kernel has no event for a pending signal. */
#define POLL_USEC (25 * USEC_PER_MSEC)
/* A healthy QEMU has exited by then. */
#define EXIT_USEC (100 * USEC_PER_MSEC)

enum { GENERATIONS_MAX = 16 };

/* If the PID is reused, the files in /proc describe another process. That is harmless: the signal goes through the pidfd,
 * which was opened first and then refers to a dead one. */

static int sigterm_is_pending(const QemuDomain *d, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/status", d->proc, (int) pid);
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
static void open_children(HungQemu *q) {
        _cleanup_(closedirp) DIR *proc = opendir(q->domain->proc);
        pid_t pid = 0;

        while (proc && q->n_children < HUNG_QEMU_CHILDREN_MAX && process_next(proc, &pid) > 0) {
                _cleanup_close_ int pidfd = pidfd_open(pid, 0);

                if (pidfd >= 0 && is_descendant(dirfd(proc), pid, q->pid) &&
                        qemu_has_uuid(q->domain, pid) == 1)
                        q->children[q->n_children++] = TAKE(pidfd, -1);
        }
}

int hung_qemu_open(const QemuDomain *d, HungQemu *ret) {
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(d, &pid);

        if (pidfd < 0)
                return pidfd;
        /* The PID file is found by name, which another libvirt daemon may use for a different domain. */
        if (qemu_has_uuid(d, pid) != 1)
                return -EBADMSG;
        *ret = (HungQemu){ d, pid, TAKE(pidfd, -1), .had_sigterm = sigterm_is_pending(d, pid) != 0 };
        if (!process_has_vcpu(d->proc, pid))
                open_children(ret);
        return 0;
}

void hung_qemu_close(HungQemu *q) {
        q->pidfd = safe_close(q->pidfd);
        while (q->n_children > 0)
                safe_close(q->children[--q->n_children]);
}

/* Returns false if the process exits or the destroy returns first. */
static bool wait_until_hung(const HungQemu *q, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        uint64_t began = now_monotonic(), since = began;
        bool pending = false;

        for (;;) {
                uint64_t now = now_monotonic();
                DestroyProgress progress =
                        wait(now + POLL_USEC, !pending && now >= began + EXIT_USEC, userdata);

                if (progress == DESTROY_RETURNED || exits_within(q->pidfd, 0))
                        return false;
                pending = !q->had_sigterm && sigterm_is_pending(q->domain, q->pid) == 1;
                if (!pending && progress != DESTROY_LOCKED)
                        since = now_monotonic();
                else if (now_monotonic() - since >= grace_usec)
                        return true;
        }
}

static void kill_hung(const HungQemu *q) {
        log_info("QEMU process %d of domain %s does not exit on SIGTERM, sending SIGKILL", (int) q->pid,
                q->domain->uuid);
        if (pidfd_send_signal(q->pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to the hung QEMU process %d of domain %s, waiting for libvirt to do so: %m",
                        (int) q->pid, q->domain->uuid);
}

void hung_qemu_watch(const HungQemu *q, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        if (wait_until_hung(q, grace_usec, wait, userdata))
                kill_hung(q);
        /* Now, because libvirt may take long to clean up, or die in the meantime. */
        if (q->n_children > 0 && exits_within(q->pidfd, EXIT_USEC))
                hung_qemu_kill_children(q);
}

void hung_qemu_kill_children(const HungQemu *q) {
        for (size_t i = 0; i < q->n_children; i++) {
                if (exits_within(q->children[i], 0))
                        continue;
                log_info("The emulator of domain %s has left a child process behind, sending SIGKILL",
                        q->domain->uuid);
                if (pidfd_send_signal(q->children[i], SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                        log_warning_errno(
                                errno, "Cannot send SIGKILL to a process of domain %s: %m", q->domain->uuid);
        }
}

/* If a reboot takes longer, the domain may be running on another host by then, so it is not restarted. */
enum { KEEP_SEC = 600, SIZE_MAX_XML = 4 * 1024 * 1024 };

static bool is_fresh(int directory, const char *name) {
        time_t now = time(NULL);
        struct stat st;

        return fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) >= 0 &&
               (now > st.st_mtime ? now - st.st_mtime : st.st_mtime - now) < KEEP_SEC;
}

static void make_path(const char *directory, bool persistent, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s%s", directory, persistent ? "/persistent" : "");
}

static int open_directory(const char *directory, bool persistent) {
        char path[PATH_MAX];

        make_path(directory, persistent, path);
        (void) mkdir(path, 0700);
        return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static void sweep(const char *directory, bool persistent) {
        char path[PATH_MAX];

        make_path(directory, persistent, path);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        const struct dirent *e;

        while (dir && (e = readdir(dir)))
                if (wire_is_uuid(e->d_name) && !is_fresh(dirfd(dir), e->d_name))
                        (void) unlinkat(dirfd(dir), e->d_name, 0);
}

void definition_forget(const char *directory, const char *uuid) {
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
        sweep(directory, persistent);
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
static void promote(xmlNodePtr disk, xmlNodePtr store, const char *name) {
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
        promote(disk, store, "source");
        promote(disk, store, "backingStore"); /* frees the store */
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
        const virError *e = virGetLastError();

        return e && e->code != VIR_ERR_OK
                       ? change_refuse(e->code, "%s", e->message ? e->message : "no reason given")
                       : change_refuse(VIR_ERR_INTERNAL_ERROR, "no reason given");
}

static ChangeReply make_reply(int r) {
        return r < 0 ? change_libvirt_failed() : (ChangeReply){};
}

static ChangeReply reply_of(const Call *c) {
        return c->value < 0 ? change_refuse(c->error, "%s", c->message) : (ChangeReply){};
}

static int call_destroy(Call *c) {
        return virDomainDestroyFlags(c->domain, 0);
}

/* Needs the domain's lock, but not its job. */
static int call_is_active(Call *c) {
        return virDomainIsActive(c->domain);
}

typedef struct Destroying {
        virDomainPtr domain;
        TimedCall *destroy, *probe;
} Destroying;

/* The domain is locked if libvirtd accepts a connection, but does not answer a query about the domain on it. */
static DestroyProgress wait_for_destroy(uint64_t deadline_usec, bool ask, void *userdata) {
        Destroying *x = userdata;

        if (timed_call_wait(x->probe, 0))
                x->probe = timed_call_free(x->probe);
        if (ask && !x->probe)
                x->probe = timed_call_start(
                        call_is_active, &(Call){ .domain = x->domain, .how = CALL_ON_NEW_CONNECTION });
        if (timed_call_wait(x->destroy, deadline_usec))
                return DESTROY_RETURNED;
        return timed_call_is_connected(x->probe) && !timed_call_wait(x->probe, 0) ? DESTROY_LOCKED
                                                                                  : DESTROY_CALLED;
}

static ChangeReply destroy(virDomainPtr d, const char *uuid, bool is_local) {
        const QemuDomain qemu = qemu_domain(virDomainGetName(d), uuid);
        _cleanup_(hung_qemu_close) HungQemu process = { .pidfd = -1 };
        Destroying x = { d };

        if (is_local && qemu.name && hung_qemu_open(&qemu, &process) >= 0)
                x.destroy = timed_call_start(call_destroy, &(Call){ .domain = d, .how = CALL_ALONE });
        if (!x.destroy)
                return make_reply(virDomainDestroyFlags(d, 0));
        hung_qemu_watch(&process, HUNG_QEMU_GRACE_USEC, wait_for_destroy, &x);
        ChangeReply reply = reply_of(timed_call_wait(x.destroy, UINT64_MAX));
        if (reply.error == 0)
                hung_qemu_kill_children(&process);
        timed_call_free(x.destroy);
        timed_call_free(x.probe);
        return reply;
}

static TimedCall *query_definition(virDomainPtr d) {
        return timed_call_get_xml(&(Call){ .domain = d, .flags = LIVE_DEFINITION_FLAGS });
}

/* answer: NULL if there is none yet. */
static int keep_definition(const Call *answer, const char *directory, bool persistent, const char *uuid) {
        return !answer       ? -ETIME
               : answer->xml ? definition_keep(directory, persistent, uuid, answer->xml)
                             : -EIO;
}

static ChangeReply keep_definition_early(
        virDomainPtr d, const char *directory, const char *uuid, uint64_t budget_end_usec) {
        _cleanup_(timed_call_freep) TimedCall *query = directory ? query_definition(d) : NULL;
        int r = keep_definition(
                timed_call_wait(query, budget_end_usec), directory, virDomainIsPersistent(d) != 0, uuid);

        return r < 0 ? change_refuse(VIR_ERR_OPERATION_FAILED, "%s", strerror(-r)) : (ChangeReply){};
}

/* An external snapshot or a pivot changes the disks in both definitions. */
static bool stored_definition_has_changed(virDomainPtr d, uint64_t since_usec) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, virDomainGetName(d), ".xml");
        struct stat st;

        return fd >= 0 && fstat(fd, &st) >= 0 && timespec_usec(&st.st_mtim) >= since_usec &&
               timespec_usec(&st.st_mtim) <= clock_usec(CLOCK_REALTIME);
}

/* The domain is killed even without its definition, since staying off is safer than running on. An answer that is too late
 * for the budget may still arrive during the destroy. */
static ChangeReply destroy_for_reboot(
        virDomainPtr d, const char *directory, const char *uuid, uint64_t budget_end_usec) {
        /* If the domain is off, this is a repeated request, and the first one has saved the live definition. */
        if (!directory || virDomainGetID(d) == (unsigned) -1)
                return destroy(d, uuid, directory != NULL);

        bool persistent = virDomainIsPersistent(d) != 0;
        uint64_t asked_usec = clock_usec(CLOCK_REALTIME_COARSE); /* the clock of file times */
        _cleanup_(timed_call_freep) TimedCall *query = query_definition(d);
        int r = keep_definition(timed_call_wait(query, budget_end_usec), directory, persistent, uuid);
        ChangeReply reply = destroy(d, uuid, true);
        if (r == -ETIME)
                r = keep_definition(timed_call_wait(query, 0), directory, persistent, uuid);
        if (persistent && stored_definition_has_changed(d, asked_usec)) {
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
static int call_abort_migration(Call *c) {
        int operation = call_get_job_operation(c);

        if (operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
                return operation < 0 ? -1 : 0;
        return virDomainAbortJob(c->domain) < 0 ? -1 : 1;
}

static ChangeReply abort_migration(virDomainPtr d, uint64_t budget_end_usec) {
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_abort_migration, &(Call){ .domain = d });
        const Call *c = timed_call_wait(call, budget_end_usec);

        if (!c)
                return change_refuse(VIR_ERR_OPERATION_TIMEOUT, "libvirt did not answer in time");
        return c->value == 0 ? change_refuse(VIR_ERR_OPERATION_INVALID, "No outgoing migration is active")
                             : reply_of(c);
}

static ChangeReply read_job(virDomainPtr d) {
        const char *name = virDomainGetName(d);
        Status status;
        int r = name ? domain_status_read(name, &status) : -ENOENT;

        if (r < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR, "Cannot read its status file: %s", strerror(-r));
        if (strcmp(status.job, STATUS_JOB_MIGRATION_OUT) == 0 &&
                status_restart_state(&status) == RESTART_UNSETTLED)
                return change_refuse(0, CHANGE_JOB_SENT);
        return change_refuse(0, "%s", status.has_job ? status.job : "none");
}

/* FORCE_BOOT discards the managed save image, from which the guest would resume unaware that it was fenced. Some
 * drivers reject the flag; a normal start will do if there is no image. */
static ChangeReply start(virDomainPtr d) {
        ChangeReply reply = make_reply(virDomainCreateWithFlags(d, VIR_DOMAIN_START_FORCE_BOOT));

        if ((reply.error != VIR_ERR_INVALID_ARG && reply.error != VIR_ERR_NO_SUPPORT) ||
                virDomainHasManagedSaveImage(d, 0) > 0)
                return reply;
        return make_reply(virDomainCreateWithFlags(d, 0));
}

/* libvirt unlinks the file whether or not it knows of an image. A missing one is a success: the domain may just have been
 * restored from it. */
static ChangeReply remove_managed_save(virDomainPtr d) {
        if (virDomainManagedSaveRemove(d, 0) >= 0)
                return (ChangeReply){};
        const virError *e = virGetLastError();
        bool no_file = e && e->code == VIR_ERR_SYSTEM_ERROR && e->int1 == ENOENT;
        ChangeReply reply = change_libvirt_failed();

        return no_file || virDomainHasManagedSaveImage(d, 0) == 0 ? change_refuse(0, CHANGE_NO_IMAGE)
                                                                  : reply;
}

static virDomainPtr create_from(virConnectPtr c, const char *live_xml) {
        _cleanup_free_ char *xml = definition_for_restart(live_xml);
        virDomainPtr d = virDomainCreateXML(c, xml ? xml : live_xml, 0);

        if (xml)
                explicit_bzero(xml, strlen(xml));
        return d;
}

ChangeReply change_restart(virConnectPtr c, const char *uuid, const char *xml) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(c, uuid), created = NULL;

        /* It was started and saved since the kill. Creating it would leave the image for a later start to resume. */
        if (d && virDomainHasManagedSaveImage(d, 0) > 0)
                return start(d);
        created = create_from(c, xml);
        if (created)
                return (ChangeReply){};
        ChangeReply refused = change_libvirt_failed();
        if (!d || virDomainIsActive(d) != 0)
                return refused;
        log_warning("Cannot restart domain %s from its live definition, trying the stored one: %s", uuid,
                refused.message);
        return start(d);
}

/* d: NULL if libvirt does not know the domain. */
static ChangeReply restart(virConnectPtr c, virDomainPtr d, const char *directory, const char *uuid) {
        _cleanup_free_ char *xml = directory ? definition_find(directory, d != NULL, uuid) : NULL;

        if (!xml)
                return d ? start(d)
                         : change_refuse(VIR_ERR_NO_DOMAIN,
                                   "the domain is undefined, and no definition was saved");
        ChangeReply reply = change_restart(c, uuid, xml);
        explicit_bzero(xml, strlen(xml));
        return reply;
}

ChangeReply change_domain(virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid,
        uint64_t budget_end_usec) {
        if (kind == CHANGE_FORGET_DEFINITION) {
                if (directory)
                        definition_forget(directory, uuid);
                return (ChangeReply){};
        }
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(c, uuid);
        if (!d) {
                ChangeReply reply = change_libvirt_failed();
                return (kind == CHANGE_START || kind == CHANGE_RESTART) && reply.error == VIR_ERR_NO_DOMAIN
                               ? restart(c, NULL, directory, uuid)
                               : reply;
        }
        switch (kind) {
        case CHANGE_KILL_FOR_REBOOT:
                return destroy_for_reboot(d, directory, uuid, budget_end_usec);
        case CHANGE_KILL:
                return destroy(d, uuid, directory != NULL);
        case CHANGE_ABORT_MIGRATION:
                return abort_migration(d, budget_end_usec);
        case CHANGE_KEEP_DEFINITION:
                return keep_definition_early(d, directory, uuid, budget_end_usec);
        case CHANGE_READ_JOB:
                return read_job(d);
        case CHANGE_REMOVE_MANAGED_SAVE:
                return remove_managed_save(d);
        case CHANGE_START:
                return start(d);
        case CHANGE_RESTART:
                return restart(c, d, directory, uuid);
        default:
                return change_refuse(VIR_ERR_INVALID_ARG, "Unknown request type");
        }
}
