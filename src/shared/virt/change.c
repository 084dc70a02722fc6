/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "change.h"
#include "ellipsize.h"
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

/* Failure is not fatal: the domain is killed anyway, since staying off is safer than running on. */
static void keep_definition(virDomainPtr d, const char *directory, const char *uuid) {
        _cleanup_free_ char *xml = NULL;
        int r = -EIO;

        if (!directory || virDomainIsPersistent(d) != 0)
                return;
        xml = virDomainGetXMLDesc(d, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
        if (xml) {
                r = definition_keep(directory, uuid, xml);
                explicit_bzero(xml, strlen(xml));
        }
        if (r < 0)
                log_warning_errno(r,
                        "Cannot save the definition of domain %s, so it will stay off after the reboot: %m",
                        uuid);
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

static ChangeReply start_transient(virConnectPtr c, const char *directory, const char *uuid) {
        _cleanup_free_ char *xml = directory ? definition_find(directory, uuid) : NULL;
        _cleanup_domain_ virDomainPtr d = NULL;

        if (!xml)
                return change_refuse(
                        VIR_ERR_NO_DOMAIN, "the domain is undefined, and no definition was saved");
        d = virDomainCreateXML(c, xml, 0);
        explicit_bzero(xml, strlen(xml));
        return make_reply(d ? 0 : -1);
}

ChangeReply change_domain(virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid) {
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(c, uuid);

        if (!d) {
                ChangeReply reply = change_libvirt_failed();
                return kind == CHANGE_START && reply.error == VIR_ERR_NO_DOMAIN
                               ? start_transient(c, directory, uuid)
                               : reply;
        }
        switch (kind) {
        case CHANGE_KILL_FOR_REBOOT:
                keep_definition(d, directory, uuid);
                return make_reply(virDomainDestroyFlags(d, 0));
        case CHANGE_KILL:
                return make_reply(virDomainDestroyFlags(d, 0));
        case CHANGE_ABORT_MIGRATION:
                return abort_migration(d);
        case CHANGE_REMOVE_MANAGED_SAVE:
                return remove_managed_save(d);
        case CHANGE_START:
                return start(d);
        default:
                return change_refuse(VIR_ERR_INVALID_ARG, "Unknown request type");
        }
}
