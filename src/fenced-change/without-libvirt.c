/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "without-libvirt.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "channel/channel.h"
#include "disks/locations.h"
#include "protocol/wire.h"
#include "qemu/activity.h"
#include "qemu/change.h"
#include "qemu/destroy.h"
#include "qemu/domain-files.h"
#include "qemu/hook-state.h"
#include "qemu/labels-xml.h"
#include "qemu/timed-call.h"

#include <limits.h>
#include <linux/capability.h>
#include <search.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#define DEFINITIONS_USEC (500 * USEC_PER_MSEC)

/* A status file or a definition. */
typedef struct DomainFile {
        xmlDocPtr doc;
        xmlNodePtr domain;
        char name[DOMAIN_NAME_SIZE], uuid[DOMAIN_UUID_SIZE];
} DomainFile;

static void domain_file_done(DomainFile *file) {
        xmlFreeDoc(TAKE(file->doc, NULL));
}

static bool child_has_text(const xmlNode *parent, const char *child, char *ret, size_t size) {
        _cleanup_(xmlFreep) xmlChar *text = xmlNodeGetContent(xml_child(parent, child));

        return text && snprintf(ret, size, "%s", (const char *) text) < (int) size;
}

static int domain_file_parse(const char *xml, size_t size, DomainFile *ret) {
        _cleanup_(domain_file_done) DomainFile file = { xml_parse(xml, size) };

        file.domain = file.doc ? xml_first(xmlDocGetRootElement(file.doc), "/domain | /domstatus/domain", "")
                               : NULL;
        if (!child_has_text(file.domain, "uuid", file.uuid, sizeof(file.uuid)) || !wire_is_uuid(file.uuid) ||
                !child_has_text(file.domain, "name", file.name, sizeof(file.name)))
                return -EBADMSG;
        *ret = TAKE(file, (DomainFile){});
        return 0;
}

/* Returns 1, 0 if there is no such file or it lacks this UUID, or a negative errno. uuid: NULL for any. */
static int domain_file_load(const char *directory, const char *name, const char *uuid, DomainFile *ret) {
        _cleanup_close_ int fd = domain_file_open(directory, name, ".xml");
        _cleanup_(domain_file_done) DomainFile file = {};
        _cleanup_free_ char *xml = NULL;

        if (fd == -ENOENT || fd == -EINVAL || fd == -ENAMETOOLONG)
                return 0;
        ssize_t size = fd < 0 ? fd : read_all_alloc(fd, DOMAIN_XML_MAX, &xml);
        if (size < 0)
                return (int) size;
        if (uuid && size > 0 && !strcasestr(xml, uuid))
                return 0; /* saves parsing all other domains */
        if (domain_file_parse(xml, (size_t) size, &file) < 0)
                return -EBADMSG;
        if (uuid && !uuid_equal(uuid, file.uuid))
                return 0;
        *ret = TAKE(file, (DomainFile){});
        return 1;
}

/* The caller frees the result. */
static char *format_domain(const DomainFile *file) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xmlNewDoc((const xmlChar *) "1.0");
        xmlNodePtr copy = doc ? xmlDocCopyNode(file->domain, doc, 1) : NULL;
        _cleanup_(xmlFreep) xmlChar *text = NULL;

        if (!copy)
                return NULL;
        (void) xmlDocSetRootElement(doc, copy);
        xmlDocDumpMemory(doc, &text, &(int){ 0 });
        return text ? strdup((const char *) text) : NULL;
}

/* xpath: selects only elements that have this attribute. */
static void remove_attributes(const DomainFile *file, const char *xpath, const char *name) {
        xmlNodePtr node;

        while ((node = xml_first(file->domain, xpath, "")) &&
                xmlUnsetProp(node, (const xmlChar *) name) == 0)
                ;
}

/* libvirt shows these only with VIR_DOMAIN_XML_SECURE, or not at all. */
static void remove_secrets(const DomainFile *file) {
        xml_remove(file->domain, "//cookies | //privateData");
        remove_attributes(file, "//*[@passwd]", "passwd");
}

/* libvirt chose these addresses for one instance. Given its own socket path, it would listen on TCP instead. */
static void remove_display_addresses(const DomainFile *file) {
        remove_attributes(file, "devices/graphics[@listen and listen/@fromConfig = '1']", "listen");
        xml_remove(file->domain, "devices/graphics/listen[@type = 'address' and @fromConfig = '1']");
        remove_attributes(file,
                "(devices/graphics | devices/graphics/listen)[contains(@socket, '/qemu/domain-')]",
                "socket");
}

typedef struct DomainEntry {
        char file[DOMAIN_NAME_SIZE]; /* without ".xml" */
        char name[DOMAIN_NAME_SIZE], uuid[DOMAIN_UUID_SIZE];
} DomainEntry;

typedef struct DomainList {
        DomainEntry *entries;
        size_t n;
} DomainList;

static int domain_list_add(DomainList *list, const char *file_name, const DomainFile *file) {
        DomainEntry *entries = array_grow(list->entries, list->n, sizeof(*entries));

        if (!entries)
                return -ENOMEM;
        list->entries = entries;
        DomainEntry *entry = &entries[list->n++];
        COPY_STRING(entry->file, file_name);
        COPY_STRING(entry->name, file->name);
        COPY_STRING(entry->uuid, file->uuid);
        return 0;
}

/* libvirt accepts no second domain with either. */
static bool domain_list_has(const DomainList *list, const char *name, const char *uuid) {
        for (size_t i = 0; i < list->n; i++)
                if (streq(list->entries[i].name, name) || uuid_equal(list->entries[i].uuid, uuid))
                        return true;
        return false;
}

/* Saves parsing the files that libvirt has written. */
static bool has_name_first(const char *xml, const char *name) {
        const char *text = strstr(xml, "<name>");

        return text && starts_with(text += strlen("<name>"), name) && text[strlen(name)] == '<';
}

static int add_if_misnamed(const char *name, int fd, void *userdata) {
        _cleanup_(domain_file_done) DomainFile file = {};
        _cleanup_free_ char *xml = NULL;
        ssize_t size = read_all_alloc(fd, DOMAIN_XML_MAX, &xml);

        if (size < 0)
                return (int) size;
        if (has_name_first(xml, name) || domain_file_parse(xml, (size_t) size, &file) < 0 ||
                streq(file.name, name))
                return 0;
        return domain_list_add(userdata, name, &file);
}

/* Returns the number of entries, which are in `xml`. */
static int call_find_misnamed(LibvirtCall *call) {
        DomainList list = {};
        int r = domain_files_each(LIBVIRT_DEFINITION_DIR, add_if_misnamed, &list);

        call->xml = (char *) list.entries;
        return r < 0 ? r : (int) list.n;
}

typedef struct Walk Walk;
struct Walk {
        const char *uuid; /* NULL for any */
        int (*visit)(Walk *walk, const char *name, const DomainFile *file, bool has_status);
        bool wants_all;
        ReadDepth depth;
        int fd;
        char found[DOMAIN_NAME_SIZE]; /* the last domain that was visited */
        void *names, *uuids; /* trees of tsearch(3), for the domains that were visited */
        TimedCall *misnamed;
};

static void walk_done(Walk *walk) {
        tdestroy(walk->names, free);
        tdestroy(walk->uuids, free);
        timed_call_free(walk->misnamed);
}

/* libvirt loads every definition in its directory, whatever the file is called. Any of them may be a link to storage that hangs. The list
 * belongs to the walk. */
static int find_misnamed(Walk *walk, DomainList *ret) {
        uint64_t deadline_usec = walk->misnamed ? 0 : now_monotonic() + DEFINITIONS_USEC;

        xmlInitParser(); /* before a second thread uses it */
        if (!walk->misnamed)
                walk->misnamed = timed_call_start(call_find_misnamed, &(LibvirtCall){});
        const LibvirtCall *answer = timed_call_wait(walk->misnamed, deadline_usec);
        if (!answer || answer->value < 0)
                return answer ? answer->value : -ETIME;
        *ret = (DomainList){ (void *) answer->xml, (size_t) answer->value };
        return 0;
}

/* Whether the domain has a definition file. Without one it is transient. With one it may be transient too, since libvirt reads the directory
 * only when it starts or reloads. A link counts even if it dangles or hangs by now. */
static Presence find_definition(Walk *walk, const DomainFile *file) {
        char path[PATH_MAX];
        DomainList misnamed = {};

        (void) snprintf(path, sizeof(path), LIBVIRT_DEFINITION_DIR "/%s.xml", file->name);
        if (lstat(path, &(struct stat){}) >= 0 || errno != ENOENT)
                return PRESENCE_YES;
        if (find_misnamed(walk, &misnamed) < 0)
                return PRESENCE_UNKNOWN;
        return domain_list_has(&misnamed, file->name, file->uuid) ? PRESENCE_YES : PRESENCE_NO;
}

static int compare_names(const void *a, const void *b) {
        return strcmp(a, b);
}

static int compare_uuids(const void *a, const void *b) {
        return strcasecmp(a, b);
}

/* The tree must not have the text yet. */
static int tree_add(void **tree, const char *text, int (*compare)(const void *a, const void *b)) {
        char *copy = strdup(text);

        if (copy && tsearch(copy, tree, compare))
                return 0;
        free(copy);
        return -ENOMEM;
}

/* Visits each domain once, so the file that takes precedence must come first. */
static int visit_once(Walk *walk, const DomainFile *file, bool is_status) {
        if (tfind(file->name, &walk->names, compare_names) || tfind(file->uuid, &walk->uuids, compare_uuids))
                return 0;
        COPY_STRING(walk->found, file->name);
        if (tree_add(&walk->names, file->name, compare_names) < 0 ||
                tree_add(&walk->uuids, file->uuid, compare_uuids) < 0)
                return -ENOMEM;
        int r = walk->visit(walk, file->name, file, is_status);
        return r < 0 ? r : 1;
}

static int visit_file(Walk *walk, const char *name, bool is_status) {
        _cleanup_(domain_file_done) DomainFile file = {};
        int r = domain_file_load(
                is_status ? LIBVIRT_STATUS_DIR : LIBVIRT_DEFINITION_DIR, name, walk->uuid, &file);

        /* libvirt does not load such a definition either. */
        if (r == -EBADMSG && !is_status && (walk->wants_all || walk->uuid))
                return 0;
        if (r <= 0)
                return r;
        if (!streq(file.name, name))
                return is_status ? -EBADMSG : 0; /* left to visit_misnamed() */
        return visit_once(walk, &file, is_status);
}

/* name: NULL for any. Comes last, because libvirt writes every change of a domain to NAME.xml, and leaves the other file as it is. */
static int visit_misnamed(Walk *walk, const char *name) {
        DomainList misnamed = {};
        int r = find_misnamed(walk, &misnamed);

        /* One link that hangs must not fail the lookup of every domain that is on another host. */
        if (r < 0 && name)
                return 0;
        for (size_t i = 0; r >= 0 && i < misnamed.n; i++) {
                const DomainEntry *entry = &misnamed.entries[i];
                _cleanup_(domain_file_done) DomainFile file = {};

                if (!name || streq(entry->name, name))
                        r = domain_file_load(LIBVIRT_DEFINITION_DIR, entry->file, walk->uuid, &file);
                if (file.doc)
                        r = visit_once(walk, &file, false);
        }
        return r;
}

static int visit_domain(Walk *walk, const char *name) {
        return visit_file(walk, name, true) ?: visit_file(walk, name, false) ?: visit_misnamed(walk, name);
}

static int on_status(const char *name, int fd, void *userdata) {
        return visit_file(userdata, name, true);
}

static int on_definition(const char *name, int fd, void *userdata) {
        Walk *walk = userdata;

        return tfind(name, &walk->names, compare_names) ? 0 : visit_file(walk, name, false);
}

/* All domains, or the one with the walk's UUID. */
static int visit_directories(Walk *walk) {
        int r = domain_files_each(LIBVIRT_STATUS_DIR, on_status, walk);

        if (r >= 0 && (walk->wants_all || !walk->found[0]))
                r = domain_files_each(LIBVIRT_DEFINITION_DIR, on_definition, walk);
        if (r >= 0 && (walk->wants_all || !walk->found[0]))
                r = visit_misnamed(walk, NULL);
        return r;
}

static void take_status(DomainReport *report) {
        static const char *const states[] = { [VIR_DOMAIN_RUNNING] = "running",
                [VIR_DOMAIN_PAUSED] = "paused",
                [VIR_DOMAIN_SHUTDOWN] = "shutdown",
                [VIR_DOMAIN_CRASHED] = "crashed",
                [VIR_DOMAIN_PMSUSPENDED] = "pmsuspended" };
        const DomainFiles sample = domain_files_read(report->name, report->uuid);

        for (size_t i = 0; i < ELEMENTSOF(states); i++)
                if (states[i] && streq(states[i], sample.status.state))
                        report->state = (uint8_t) i;
        report->activity = files_activity(&sample);
        report->job = files_job(&sample);
        report->pid = (int32_t) strtol(sample.status.pid, NULL, 10);
        report->is_incoming =
                report->state == VIR_DOMAIN_PAUSED && (streq(sample.status.job, STATUS_JOB_MIGRATION_IN) ||
                                                              streq(sample.status.reason, "starting up"));
}

static int write_report(Walk *walk, const char *name, const DomainFile *file, bool has_status) {
        DomainReport report = { .has_status = has_status,
                .is_persistent = !has_status || (walk->depth >= READ_DEFINITIONS &&
                                                        find_definition(walk, file) != PRESENCE_NO),
                .state = has_status ? VIR_DOMAIN_NOSTATE : VIR_DOMAIN_SHUTOFF };
        _cleanup_free_ char *xml = NULL;

        COPY_STRING(report.name, name);
        COPY_STRING(report.uuid, file->uuid);
        labels_from_domain(file->domain, report.labels);
        report.is_being_destroyed = destroy_is_pending(file->uuid) || hook_sees_cleanup(file->uuid);
        /* QEMU may have crashed, and the worker must know what it has left. */
        if (has_status && !walk->wants_all)
                (void) destroy_record_helpers(name, file->uuid);
        if (has_status)
                take_status(&report);
        if (walk->depth >= READ_IMAGES)
                report.image = domain_has_image(name);
        if (walk->depth >= READ_IMAGES && report.image == PRESENCE_UNKNOWN)
                walk->depth = READ_DEFINITIONS; /* each would wait as long */
        if (has_status || !walk->wants_all) {
                remove_secrets(file);
                xml = format_domain(file);
                if (!xml)
                        return -ENOMEM;
                report.xml_size = (uint32_t) strlen(xml) + 1;
        }
        int r = write_all(walk->fd, &report, sizeof(report));
        return r < 0 || !xml ? r : write_all(walk->fd, xml, report.xml_size);
}

/* A UUID may also be the name of another domain; the worker decides what that means. */
static int write_reports(Walk *walk, const char *target) {
        if (walk->depth == READ_STATUS)
                return visit_file(walk, target, true);
        if (access(LIBVIRT_DEFINITION_DIR, R_OK) < 0)
                return -errno;
        if (walk->wants_all)
                return visit_directories(walk);
        int r = visit_domain(walk, target);
        if (r < 0 || !wire_is_uuid(target))
                return r;
        _cleanup_(walk_done) Walk by_uuid = { target, write_report, .depth = walk->depth, .fd = walk->fd };
        return visit_directories(&by_uuid);
}

ChangeReply read_domain_files(const char *target, ReadDepth depth, int *ret_fd) {
        _cleanup_close_ int fd = memfd_create("domains", MFD_CLOEXEC);
        _cleanup_(walk_done)
                Walk walk = { .visit = write_report, .wants_all = !target[0], .depth = depth, .fd = fd };
        int r = fd < 0 ? -errno : write_reports(&walk, target);

        if (r >= 0 && lseek(fd, 0, SEEK_SET) < 0)
                r = -errno;
        if (r < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR,
                        "cannot read the files in " LIBVIRT_STATUS_DIR " and " LIBVIRT_DEFINITION_DIR ": %s",
                        strerror(-r));
        *ret_fd = TAKE(fd, -1);
        return (ChangeReply){ .detail = prctl(PR_CAPBSET_READ, CAP_KILL) == 1 ? CHANGE_PLAIN
                                                                              : CHANGE_CANNOT_SIGNAL };
}

/* Returns the size of the Locations, which are in `xml`. */
static int call_collect_locations(LibvirtCall *call) {
        Locations locations = {};
        int r = locations_collect("", call->uri, &locations);

        call->xml = locations.data;
        return r < 0 ? r : (int) locations.size;
}

/* In a thread, because a local file system can hang too. */
ChangeReply locate_disks(const char *name, uint64_t deadline_usec, int *ret_fd) {
        xmlInitParser(); /* before a second thread uses it */
        _cleanup_(timed_call_freep) TimedCall *call =
                timed_call_start(call_collect_locations, &(LibvirtCall){ .uri = (char *) name });
        const LibvirtCall *answer = timed_call_wait(call, deadline_usec);

        if (!answer)
                return change_refuse(
                        VIR_ERR_OPERATION_TIMEOUT, "a file system of this host does not answer");
        _cleanup_close_ int fd = memfd_create("locations", MFD_CLOEXEC);
        int r = fd < 0              ? -errno
                : answer->value < 0 ? answer->value
                                    : write_all(fd, answer->xml, (size_t) answer->value);
        if (r >= 0 && lseek(fd, 0, SEEK_SET) < 0)
                r = -errno;
        if (r < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR, "%s", strerror(-r));
        *ret_fd = TAKE(fd, -1);
        return (ChangeReply){};
}

static int keep_nothing(Walk *walk, const char *name, const DomainFile *file, bool has_status) {
        return 0;
}

/* An external snapshot or a pivot changes the disks in both files. If /run was full then, the status names a backing file. So it
 * does while the snapshot is being taken. */
static bool status_may_be_outdated(const char *name, bool is_persistent) {
        DomainStatus status;

        if (is_persistent && domain_status_read(name, &status) >= 0 && streq(status.job, "snapshot"))
                return true;
        return domain_file_time(LIBVIRT_DEFINITION_DIR, name) > domain_file_time(LIBVIRT_STATUS_DIR, name);
}

/* The domain is killed even without it, as through libvirt. */
static int keep_status_file(const DomainFile *file, bool is_persistent) {
        remove_display_addresses(file);
        _cleanup_free_ char *xml = format_domain(file);
        int r = xml ? definition_keep(is_persistent, file->uuid, xml) : -ENOMEM;

        if (xml)
                explicit_bzero(xml, strlen(xml));
        if (r < 0)
                log_warning_errno(r, "Cannot save the live definition of domain %s: %m", file->uuid);
        return 0;
}

static int keep_live_definition(Walk *walk, const char *name, const DomainFile *file, bool has_status) {
        /* A persistent domain that is taken for transient still restarts, from its stored definition. */
        bool is_persistent = find_definition(walk, file) == PRESENCE_YES;

        if (status_may_be_outdated(name, is_persistent)) {
                log_notice(
                        "The definition of domain %s may be newer than its status file, so it will restart from that definition.",
                        file->uuid);
                (void) change_domain(NULL, &(ChangeContext){ .has_definitions = true },
                        CHANGE_FORGET_DEFINITION, file->uuid);
                return 0;
        }
        return keep_status_file(file, is_persistent);
}

static int keep_as_transient(Walk *walk, const char *name, const DomainFile *file, bool has_status) {
        return keep_status_file(file, /* is_persistent= */ false);
}

void keep_definition_from_status(const char *uuid) {
        _cleanup_(walk_done) Walk walk = { uuid, keep_as_transient };

        (void) domain_files_each(LIBVIRT_STATUS_DIR, on_status, &walk);
}

ChangeReply signal_domain(const char *uuid, bool for_reboot, DestroyHandler handler) {
        _cleanup_(walk_done) Walk walk = { uuid, for_reboot ? keep_live_definition : keep_nothing };
        const char *why = "libvirt has no status file for it";

        (void) domain_files_each(LIBVIRT_STATUS_DIR, on_status, &walk);
        switch (walk.found[0] ? destroy_by_signals(walk.found, uuid, handler, &why) : SIGNAL_REFUSED) {
        case SIGNAL_PROVEN:
                return (ChangeReply){};
        case SIGNAL_UNPROVEN:
                return change_refuse(
                        VIR_ERR_OPERATION_FAILED, "a migration or a save may have begun before its exit");
        case SIGNAL_REFUSED:
                break;
        }
        return change_refuse(VIR_ERR_OPERATION_DENIED, "%s", why);
}
