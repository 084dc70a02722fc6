/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/storage.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/xml.h"
#include "libvirt/call-limit.h"
#include "libvirt/lookup.h"
#include "libvirt/restricted-socket.h"
#include "qemu/daemon-uri.h"
#include "sources/records.h"

#include <stdio.h>

/* No earlier libvirt has shared_filesystems in its qemu.conf. */
#define VERSION_SHARED_FILESYSTEMS 10000000UL
/* Long enough for a cluster to notice the loss of a node and to ask. Too short for a person to copy the guest to another host, and for that
 * copy to boot, rejoin and fail. */
#define RAN_HERE_LAST_USEC (120 * USEC_PER_SEC)

/* Paths only mean something if libvirt and we see the same files. */
static bool is_this_host(const Libvirt *libvirt) {
        const char *authority = strstr(libvirt->uri, "://");

        return authority && authority[3] == '/';
}

static bool is_system_qemu(const Libvirt *libvirt) {
        DaemonUri uri;

        return daemon_uri_parse(libvirt->uri, &uri) && streq(uri.driver, "qemu");
}

static char *ask_for_volume(virConnectPtr connection, const char *pool, const char *volume) {
        virStoragePoolPtr storage_pool = virStoragePoolLookupByName(connection, pool);
        virStorageVolPtr storage_volume =
                storage_pool ? virStorageVolLookupByName(storage_pool, volume) : NULL;
        char *path = storage_volume ? virStorageVolGetPath(storage_volume) : NULL;

        if (storage_volume)
                (void) virStorageVolFree(storage_volume);
        if (storage_pool)
                (void) virStoragePoolFree(storage_pool);
        return path;
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        Libvirt *libvirt = userdata;
        _cleanup_close_ int opener_fd = -1;

        if (!libvirt->connection)
                return NULL;
        char *path = ask_for_volume(libvirt->connection, pool, volume);
        if (path || call_limit_is_exceeded() || !libvirt_suspect_other_daemon(libvirt))
                return path;
        _cleanup_free_ char *uri = daemon_uri_read_only(libvirt->uri);
        virConnectPtr connection = uri ? restricted_socket_open(uri, &opener_fd) : NULL;
        if (!connection)
                return NULL;
        path = ask_for_volume(connection, pool, volume);
        (void) virConnectClose(connection);
        return path;
}

static ChangeReply ask_for_locations(
        Libvirt *libvirt, const char *name, uint32_t budget_msec, Locations *ret) {
        ChangeRequest request = { .kind = CHANGE_LOCATE_DISKS, .budget_msec = budget_msec };
        _cleanup_(locations_done) Locations locations = {};
        _cleanup_close_ int fd = -1;

        COPY_STRING(request.uri, name);
        trace_log(libvirt->trace, "Waiting for fenced-change to locate the disks of the domain.");
        const ChangeReply reply = libvirt_ask_helper(libvirt, &request, &fd);
        if (reply.error != 0)
                return reply;
        ssize_t size = read_all_alloc(fd, LOCATIONS_SIZE_MAX, &locations.data);
        locations.size = size > 0 ? (size_t) size : 0;
        if (size < 0 || !locations_are_complete(&locations))
                return change_refuse(VIR_ERR_INTERNAL_ERROR, "the reply of fenced-change is not valid");
        *ret = TAKE(locations, (Locations){});
        return reply;
}

/* helper: whose connection to fenced-change may be used, or NULL. One that is destroying a domain owes another reply. */
static ChangeReply locate_disks(const Libvirt *libvirt, Libvirt *helper, const char *xml, Locations *ret) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        const xmlNode *element = xml_child(xmlDocGetRootElement(doc), "name");
        _cleanup_(xmlFreep) xmlChar *name = element ? xmlNodeGetContent(element) : NULL;
        Libvirt other = { .uri = libvirt->uri, .change_fd = -1, .trace = libvirt->trace };
        const ChangeReply reply =
                ask_for_locations(helper && helper->helper != HELPER_DESTROYING ? helper : &other,
                        name ? (const char *) name : "", LOCATE_USEC / USEC_PER_MSEC, ret);

        safe_close(other.change_fd);
        return reply;
}

/* The worker's own view lacks qemu.conf, and would hang where that of fenced-change has. */
static bool can_do_without_helper(const Libvirt *libvirt, const ChangeReply *failure) {
        return failure->error != VIR_ERR_OPERATION_TIMEOUT && libvirt->connection &&
               libvirt->version < VERSION_SHARED_FILESYSTEMS;
}

/* host: only is_stored, may_have_copy, the mounts and the locations, which may be NULL or empty. */
static bool has_local_storage(Libvirt *libvirt, Libvirt *helper, const char *xml, StorageHost host,
        char why[static STORAGE_WHY_SIZE]) {
        _cleanup_(locations_done) Locations asked = {};
        bool here = is_this_host(libvirt);

        (void) snprintf(why, STORAGE_WHY_SIZE, "%s",
                here ? "libvirt did not report its disks" : "its disks are on another host");
        if (!here || !xml)
                return false;
        host.root = "";
        host.find_volume = find_volume;
        host.userdata = libvirt;
        if (host.locations && !host.locations->data)
                host.locations = NULL;
        if (!host.locations && is_system_qemu(libvirt)) {
                const ChangeReply reply = locate_disks(libvirt, helper, xml, &asked);

                if (reply.error == 0)
                        host.locations = &asked;
                else if (!can_do_without_helper(libvirt, &reply)) {
                        ellipsize(why, STORAGE_WHY_SIZE, "its disks cannot be located: %s", reply.message);
                        return false;
                }
        }
        return storage_is_local(xml, &host, why);
}

Locations libvirt_locate_before_kill(Libvirt *libvirt, const char *name) {
        uint32_t budget_msec = libvirt_budget_msec(libvirt);
        Locations locations = {};

        if (is_system_qemu(libvirt) && budget_msec > 0)
                (void) ask_for_locations(libvirt, name, budget_msec, &locations);
        return locations;
}

bool libvirt_located_is_shared(Libvirt *libvirt, const char *xml, const Locations *locations) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(libvirt, NULL, xml, (StorageHost){ .locations = locations }, why);
}

bool libvirt_definition_is_shared(Libvirt *libvirt, const char *xml, bool may_have_copy) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(libvirt, NULL, xml, (StorageHost){ .may_have_copy = may_have_copy }, why);
}

static char *stored_definition(Libvirt *libvirt, virDomainPtr domain) {
        return is_this_host(libvirt)
                       ? libvirt_xml_unless_stuck(libvirt, domain, VIR_DOMAIN_XML_INACTIVE, NULL)
                       : NULL;
}

/* stored: from stored_definition(). host: as above, without is_stored. */
static bool is_domain_local(Libvirt *libvirt, virDomainPtr domain, const char *stored, StorageHost host,
        char why[static STORAGE_WHY_SIZE]) {
        _cleanup_free_ char *live = NULL;
        bool is_active = virDomainGetID(domain) != (unsigned) -1;

        /* The question takes a call, and matters only to make more disks count. */
        host.is_stored = !is_active || host.locations || (stored && virDomainIsPersistent(domain) != 0);
        if (!has_local_storage(libvirt, libvirt, stored, host, why))
                return false;
        /* The locations that fenced-change reports for a domain include its live definition. */
        if (!is_active || (is_system_qemu(libvirt) && !host.locations))
                return true;
        live = libvirt_xml_unless_stuck(libvirt, domain, 0, NULL);
        host.is_stored = false;
        return has_local_storage(libvirt, libvirt, live, host, why);
}

Locations libvirt_locate_host(Libvirt *libvirt) {
        Locations locations = {};

        if (is_system_qemu(libvirt))
                (void) ask_for_locations(libvirt, "", LOCATE_USEC / USEC_PER_MSEC, &locations);
        return locations;
}

/* As a transient domain does when it stops. */
static bool has_vanished(virDomainPtr domain) {
        return virDomainIsPersistent(domain) < 0 && libvirt_error_code() == VIR_ERR_NO_DOMAIN;
}

/* The worker resolves the paths itself. fenced-change is asked about a domain only if that does not show its disks to be local. */
bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain, const StorageHost *host) {
        _cleanup_free_ char *stored = stored_definition(libvirt, domain);
        char why[STORAGE_WHY_SIZE];

        return !(host->locations->data && is_domain_local(libvirt, domain, stored, *host, why)) &&
               !is_domain_local(libvirt, domain, stored, (StorageHost){}, why) && !has_vanished(domain);
}

/* A guest that was saved may have been restored anywhere. */
static bool has_run_here_last(const Observer *o) {
        bool is_active = o->domain ? virDomainGetID(o->domain) != (unsigned) -1
                                   : o->reported && o->reported->report.has_status;

        return is_active || (o->facts.libvirt.condition != CONDITION_SHUT_OFF_SAVED &&
                                    markers_say_stopped_within(o, RAN_HERE_LAST_USEC));
}

void observe_storage(Observer *o) {
        const char *xml = o->reported ? o->reported->xml : NULL;
        const StorageHost host = { .is_stored = o->reported && !o->reported->report.has_status,
                .may_have_copy = o->job->input.flags & WORKER_JOB_MAY_BE_ABSENT && !has_run_here_last(o) };

        free(TAKE(o->stored_xml, o->domain ? stored_definition(o->libvirt, o->domain) : NULL));
        o->facts.has_local_storage =
                o->domain ? is_domain_local(o->libvirt, o->domain, o->stored_xml, host, o->storage)
                          : has_local_storage(o->libvirt, o->libvirt, xml, host, o->storage);
}
