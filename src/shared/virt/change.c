/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "change.h"
#include "ellipsize.h"
#include "hung-qemu.h"
#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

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

char *change_live_definition(virDomainPtr d) {
        return virDomainGetXMLDesc(d, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
}

/* Failure is not fatal: the domain is killed anyway, since staying off is safer than running on. */
static void keep_definition(virDomainPtr d, const char *directory, const char *uuid) {
        _cleanup_free_ char *xml = NULL;
        int r = -EIO;

        /* If the domain is off, this is a repeated request, and the first one has saved the live definition. */
        if (!directory || virDomainGetID(d) == (unsigned) -1)
                return;
        bool persistent = virDomainIsPersistent(d) != 0;
        xml = change_live_definition(d);
        if (xml) {
                r = definition_keep(directory, persistent, uuid, xml);
                explicit_bzero(xml, strlen(xml));
        }
        if (r < 0)
                log_warning_errno(r, "Cannot save the live definition of domain %s, so it will %s: %m", uuid,
                        persistent ? "restart from its stored one" : "stay off after the reboot");
}

static ChangeReply destroy(virDomainPtr d, const char *uuid, bool is_local) {
        const QemuDomain qemu = { PROC_DIR, QEMU_PIDS_DIR, virDomainGetName(d), uuid };
        pid_t watcher = is_local && qemu.name ? hung_qemu_watch(&qemu, HUNG_QEMU_GRACE_USEC) : -ESRCH;
        ChangeReply reply = make_reply(virDomainDestroyFlags(d, 0));

        hung_qemu_unwatch(watcher);
        return reply;
}

/* Aborts only a migration, not a backup or a dump. */
static ChangeReply abort_migration(virDomainPtr d) {
        int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
        virTypedParameterPtr parameters = NULL;

        if (virDomainGetJobStats(d, &type, &parameters, &n, 0) < 0)
                return change_libvirt_failed();
        (void) virTypedParamsGetInt(parameters, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(parameters, n);
        if (type == VIR_DOMAIN_JOB_NONE || operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
                return change_refuse(VIR_ERR_OPERATION_INVALID, "No outgoing migration is active");
        return make_reply(virDomainAbortJob(d));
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

/* A missing image is a success: the domain may just have been restored from it. */
static ChangeReply remove_managed_save(virDomainPtr d) {
        ChangeReply reply = make_reply(virDomainManagedSaveRemove(d, 0));

        return reply.error != 0 && virDomainHasManagedSaveImage(d, 0) == 0 ? (ChangeReply){} : reply;
}

ChangeReply change_restart(virConnectPtr c, const char *uuid, const char *xml) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(c, uuid), created = NULL;

        /* It was started and saved since the kill. Creating it would leave the image for a later start to resume. */
        if (d && virDomainHasManagedSaveImage(d, 0) > 0)
                return start(d);
        created = virDomainCreateXML(c, xml, 0);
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

ChangeReply change_domain(virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid) {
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
                keep_definition(d, directory, uuid);
                return destroy(d, uuid, directory != NULL);
        case CHANGE_KILL:
                return destroy(d, uuid, directory != NULL);
        case CHANGE_ABORT_MIGRATION:
                return abort_migration(d);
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
