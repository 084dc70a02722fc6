/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "change.h"
#include "domain-files.h"
#include "ellipsize.h"
#include "hung-qemu.h"
#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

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
        const QemuDomain qemu = { PROC_DIR, QEMU_PIDS_DIR, virDomainGetName(d), uuid };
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
