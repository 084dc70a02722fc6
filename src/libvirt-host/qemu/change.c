/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/change.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/xml.h"
#include "protocol/wire.h"
#include "qemu/destroy.h"
#include "qemu/domain-files.h"
#include "state/files.h"

#include <dirent.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

static StateDir definitions_dir(bool persistent) {
        return persistent ? DIR_PERSISTENT : DIR_CHANGE_RUN;
}

static bool is_fresh(StateDir dir, const char *uuid) {
        struct stat st;

        if (state_stat(dir, uuid, &st) < 0)
                return false;
        return llabs(time(NULL) - st.st_mtime) < DEFINITION_KEEP_SEC || state_exists(DIR_HELD, uuid) ||
               state_exists(DIR_DROPPED, uuid);
}

static void remove_old_definitions(StateDir dir) {
        _cleanup_listing_ StateListing listing = state_list(dir);

        for (const char *name; (name = state_next(&listing));)
                if (wire_is_uuid(name) && !is_fresh(dir, name))
                        (void) state_remove(dir, name);
}

static void definition_forget(const char *uuid) {
        (void) state_remove(DIR_CHANGE_RUN, uuid);
        (void) state_remove(DIR_PERSISTENT, uuid);
}

int definition_keep(bool persistent, const char *uuid, const char *xml) {
        StateDir dir = definitions_dir(persistent);

        remove_old_definitions(dir);
        definition_forget(uuid);
        return strlen(xml) > state_dir_rules(dir)->size_max ? -EFBIG : state_write(dir, uuid, xml, 0);
}

char *definition_find(bool persistent, const char *uuid) {
        StateDir dir = definitions_dir(persistent);
        _cleanup_free_ char *xml = is_fresh(dir, uuid) ? state_text(dir, uuid) : NULL;

        return xml && xml[0] ? TAKE(xml, NULL) : NULL;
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

static ChangeReply destroy_domain(virDomainPtr domain, const char *uuid, const ChangeContext *context) {
        _cleanup_(timed_call_freep) TimedCall *call =
                context->has_definitions ? destroy_watched(domain, uuid, context->handler) : NULL;

        return call ? reply_of(timed_call_wait(call, 0)) : make_reply(virDomainDestroyFlags(domain, 0));
}

static TimedCall *query_definition(virDomainPtr domain) {
        return timed_call_get_xml(&(LibvirtCall){ .domain = domain, .flags = LIVE_DEFINITION_FLAGS });
}

/* answer: NULL if there is none yet. */
static int keep_definition(const LibvirtCall *answer, bool persistent, const char *uuid) {
        return !answer ? -ETIME : answer->xml ? definition_keep(persistent, uuid, answer->xml) : -EIO;
}

static ChangeReply keep_definition_early(
        virDomainPtr domain, const ChangeContext *context, const char *uuid) {
        _cleanup_(timed_call_freep) TimedCall *query =
                context->has_definitions ? query_definition(domain) : NULL;
        int r = keep_definition(
                timed_call_wait(query, context->budget_end_usec), virDomainIsPersistent(domain) != 0, uuid);

        return r < 0 ? change_refuse(VIR_ERR_OPERATION_FAILED, "%s", strerror(-r)) : (ChangeReply){};
}

/* The domain is killed even without its definition, since staying off is safer than running on. An answer that is too late
 * for the budget may still arrive during the destroy. */
static ChangeReply destroy_for_reboot(virDomainPtr domain, const char *uuid, const ChangeContext *context) {
        /* If the domain is off, this is a repeated request, and the first one has saved the live definition. */
        if (!context->has_definitions || virDomainGetID(domain) == (unsigned) -1)
                return destroy_domain(domain, uuid, context);

        bool persistent = virDomainIsPersistent(domain) != 0;
        uint64_t asked_usec = clock_usec(CLOCK_REALTIME_COARSE); /* the clock of file times */
        _cleanup_(timed_call_freep) TimedCall *query = query_definition(domain);
        int r = keep_definition(timed_call_wait(query, context->budget_end_usec), persistent, uuid);
        /* The destroy may remove the only definition of a transient domain before libvirt answers. */
        if (r < 0 && !persistent && context->keep_from_status)
                context->keep_from_status(uuid);
        ChangeReply reply = destroy_domain(domain, uuid, context);
        if (r == -ETIME)
                r = keep_definition(timed_call_wait(query, 0), persistent, uuid);
        /* An external snapshot or a pivot changes the disks in both definitions. */
        if (persistent && stored_definition_has_changed(virDomainGetName(domain), asked_usec)) {
                log_notice(
                        "Domain %s was changed during its kill, so it will restart from its stored definition.",
                        uuid);
                definition_forget(uuid);
        } else if (r < 0)
                log_warning_errno(r,
                        "Cannot get the live definition of domain %s: %m. Unless it was saved before, it will restart from its %s.",
                        uuid, persistent ? "stored one" : "status file");
        return reply;
}

enum { ABORTED_NOTHING, ABORTED, ABORTED_EARLY };

/* Aborts only a migration, not a backup or a dump. libvirt also accepts an abort that comes too late to have an effect. */
static int call_abort_migration(LibvirtCall *call) {
        int operation = call_get_job_operation(call);
        virDomainJobInfo info = {};

        if (operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
                return operation < 0 ? -1 : ABORTED_NOTHING;
        bool is_copying = virDomainGetJobInfo(call->domain, &info) >= 0 && info.memRemaining > 0;
        return virDomainAbortJob(call->domain) < 0 ? -1 : is_copying ? ABORTED_EARLY : ABORTED;
}

static ChangeReply abort_migration(virDomainPtr domain, uint64_t budget_end_usec) {
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_abort_migration, &(LibvirtCall){ .domain = domain });
        const LibvirtCall *answer = timed_call_wait(call, budget_end_usec);

        if (!answer)
                return change_refuse(VIR_ERR_OPERATION_TIMEOUT, "libvirt did not answer in time");
        if (answer->value == ABORTED_EARLY)
                return (ChangeReply){ .detail = CHANGE_ABORTED_EARLY,
                        .message = "aborted before all memory was sent" };
        return answer->value == ABORTED_NOTHING
                       ? change_refuse(VIR_ERR_OPERATION_INVALID, "No outgoing migration is active")
                       : reply_of(answer);
}

static ChangeReply start_failed(void) {
        bool was_killed = start_error_shows_kill(virGetLastErrorMessage());
        ChangeReply reply = change_libvirt_failed();

        if (was_killed)
                reply.error = VIR_ERR_OPERATION_ABORTED;
        return reply;
}

/* An image that is older than a fence has been removed, or the hook refuses it. */
static ChangeReply start_domain(virDomainPtr domain) {
        return virDomainCreate(domain) < 0 ? start_failed() : (ChangeReply){};
}

/* libvirt unlinks the file whether or not it knows of an image. A missing one is a success: the domain may just have been
 * restored from it. */
static ChangeReply remove_managed_save(virDomainPtr domain) {
        if (virDomainManagedSaveRemove(domain, 0) >= 0)
                return (ChangeReply){};
        const virError *error = virGetLastError();
        bool no_file = error && error->code == VIR_ERR_SYSTEM_ERROR && error->int1 == ENOENT;
        ChangeReply reply = change_libvirt_failed();

        return no_file || virDomainHasManagedSaveImage(domain, 0) == 0
                       ? (ChangeReply){ .detail = CHANGE_NO_IMAGE, .message = "there is none" }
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
        bool was_held = state_exists(DIR_HELD, uuid);
        created = create_from(connection, xml);
        if (created)
                return (ChangeReply){};
        ChangeReply refused = start_failed();
        /* An off request has ended the start, and would have to wait for a second one. */
        bool is_cancelled = was_held && !state_exists(DIR_HELD, uuid);
        if (!domain || is_cancelled || refused.error == VIR_ERR_OPERATION_ABORTED ||
                virDomainIsActive(domain) != 0)
                return refused;
        log_warning("Cannot restart domain %s from its live definition, trying the stored one: %s", uuid,
                refused.message);
        return start_domain(domain);
}

/* A held restart can wait for days. Meanwhile the domain may get other disks. */
static bool was_edited_since_kill(virDomainPtr domain, const char *uuid) {
        return state_exists(DIR_HELD, uuid) &&
               stored_definition_has_changed(virDomainGetName(domain), state_time(DIR_PERSISTENT, uuid) + 1);
}

/* A kill without libvirt takes a domain for persistent if it has NAME.xml. libvirt deletes that file when it undefines the domain. So if the
 * file is still there and libvirt does not know the domain, it was transient. */
static char *find_definition_of_transient(const char *uuid) {
        _cleanup_free_ char *xml = definition_find(true, uuid);
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml ? xml_parse(xml, strlen(xml)) : NULL;
        _cleanup_(xmlFreep) xmlChar *name =
                doc ? xmlNodeGetContent(xml_child(xmlDocGetRootElement(doc), "name")) : NULL;
        char path[PATH_MAX];

        if (!name)
                return NULL;
        (void) snprintf(path, sizeof(path), LIBVIRT_DEFINITION_DIR "/%s.xml", (const char *) name);
        if (lstat(path, &(struct stat){}) >= 0)
                return TAKE(xml, NULL);
        explicit_bzero(xml, strlen(xml));
        return NULL;
}

/* domain: NULL if libvirt does not know the domain. */
static ChangeReply restart_domain(
        virConnectPtr connection, virDomainPtr domain, const ChangeContext *context, const char *uuid) {
        bool is_usable = context->has_definitions && !(domain && was_edited_since_kill(domain, uuid));
        _cleanup_free_ char *xml = is_usable ? definition_find(domain != NULL, uuid) : NULL;

        if (!xml && is_usable && !domain)
                xml = find_definition_of_transient(uuid);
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
                [CHANGE_KEEP_DEFINITION] = "save the definition of",
                [CHANGE_SIGNAL] = "signal",
                [CHANGE_SIGNAL_FOR_REBOOT] = "signal",
        };

        assert(kind < _CHANGE_KIND_MAX && texts[kind]);
        return texts[kind];
}

ChangeReply change_domain(
        virConnectPtr connection, const ChangeContext *context, ChangeKind kind, const char *uuid) {
        if (kind == CHANGE_FORGET_DEFINITION) {
                if (context->has_definitions)
                        definition_forget(uuid);
                return (ChangeReply){};
        }
        if (kind == CHANGE_START || kind == CHANGE_RESTART)
                destroy_await(uuid);
        bool may_outlast_fence =
                context->handler.exited && (kind == CHANGE_KILL || kind == CHANGE_KILL_FOR_REBOOT);
        [[maybe_unused]] _cleanup_close_ int announcement = may_outlast_fence ? destroy_announce(uuid) : -1;
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, uuid);
        if (!domain) {
                ChangeReply reply = change_libvirt_failed();
                return (kind == CHANGE_START || kind == CHANGE_RESTART) && reply.error == VIR_ERR_NO_DOMAIN
                               ? restart_domain(connection, NULL, context, uuid)
                               : reply;
        }
        switch (kind) {
        case CHANGE_KILL_FOR_REBOOT:
                return destroy_for_reboot(domain, uuid, context);
        case CHANGE_KILL:
                return destroy_domain(domain, uuid, context);
        case CHANGE_ABORT_MIGRATION:
                return abort_migration(domain, context->budget_end_usec);
        case CHANGE_KEEP_DEFINITION:
                return keep_definition_early(domain, context, uuid);
        case CHANGE_REMOVE_MANAGED_SAVE:
                return remove_managed_save(domain);
        case CHANGE_START:
                return start_domain(domain);
        case CHANGE_RESTART:
                return restart_domain(connection, domain, context, uuid);
        default:
                return change_refuse(VIR_ERR_INVALID_ARG, "Unknown request type");
        }
}
