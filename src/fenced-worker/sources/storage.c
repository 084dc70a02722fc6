/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/storage.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/xml.h"
#include "libvirt/lookup.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>

/* No earlier libvirt has shared_filesystems in its qemu.conf. */
#define VERSION_SHARED_FILESYSTEMS 10000000UL

/* Paths only mean something if libvirt and we see the same files. */
static bool is_this_host(const Libvirt *libvirt) {
        const char *authority = strstr(libvirt->uri, "://");

        return authority && authority[3] == '/';
}

static bool is_system_qemu(const Libvirt *libvirt) {
        DaemonUri uri;

        return daemon_uri_parse(libvirt->uri, &uri) && streq(uri.driver, "qemu");
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        const Libvirt *libvirt = userdata;
        virStoragePoolPtr storage_pool =
                libvirt->connection ? virStoragePoolLookupByName(libvirt->connection, pool) : NULL;
        virStorageVolPtr storage_volume =
                storage_pool ? virStorageVolLookupByName(storage_pool, volume) : NULL;
        char *path = storage_volume ? virStorageVolGetPath(storage_volume) : NULL;

        if (storage_volume)
                (void) virStorageVolFree(storage_volume);
        if (storage_pool)
                (void) virStoragePoolFree(storage_pool);
        return path;
}

static ChangeReply ask_for_locations(Libvirt *libvirt, const char *name, uint8_t budget, Locations *ret) {
        ChangeRequest request = { .kind = CHANGE_LOCATE_DISKS, .budget = budget };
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
                        name ? (const char *) name : "", 0, ret);

        safe_close(other.change_fd);
        return reply;
}

/* The worker's own view lacks qemu.conf, and would hang where that of fenced-change has. */
static bool can_do_without_helper(const Libvirt *libvirt, const ChangeReply *failure) {
        return failure->error != VIR_ERR_OPERATION_TIMEOUT && libvirt->connection &&
               libvirt->version < VERSION_SHARED_FILESYSTEMS;
}

/* known: may be NULL or empty. */
static bool has_local_storage(const Libvirt *libvirt, Libvirt *helper, const char *xml, bool is_stored,
        const Locations *known, char why[static STORAGE_WHY_SIZE]) {
        StorageHost host = {
                .root = "", .find_volume = find_volume, .userdata = (void *) libvirt, .is_stored = is_stored
        };
        _cleanup_(locations_done) Locations asked = {};
        bool here = is_this_host(libvirt);

        (void) snprintf(why, STORAGE_WHY_SIZE, "%s",
                here ? "libvirt did not report its disks" : "its disks are on another host");
        if (!here || !xml)
                return false;
        if (known && known->data)
                host.locations = known;
        else if (is_system_qemu(libvirt)) {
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
        uint64_t now_usec = now_monotonic();
        Locations locations = {};

        if (is_system_qemu(libvirt) && now_usec < libvirt->budget_end_usec)
                (void) ask_for_locations(libvirt, name,
                        (uint8_t) (1 + (libvirt->budget_end_usec - now_usec) / CHANGE_BUDGET_UNIT_USEC),
                        &locations);
        return locations;
}

bool libvirt_located_is_shared(const Libvirt *libvirt, const char *xml, const Locations *locations) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(libvirt, NULL, xml, false, locations, why);
}

bool libvirt_definition_is_shared(const Libvirt *libvirt, const char *xml) {
        return libvirt_located_is_shared(libvirt, xml, NULL);
}

static char *stored_definition(Libvirt *libvirt, virDomainPtr domain) {
        return is_this_host(libvirt)
                       ? libvirt_xml_unless_stuck(libvirt, domain, VIR_DOMAIN_XML_INACTIVE, NULL)
                       : NULL;
}

static bool is_domain_local(Libvirt *libvirt, virDomainPtr domain, char why[static STORAGE_WHY_SIZE]) {
        _cleanup_free_ char *stored = stored_definition(libvirt, domain), *live = NULL;
        bool is_active = virDomainGetID(domain) != (unsigned) -1,
             is_stored = !is_active || (stored && virDomainIsPersistent(domain) != 0);

        if (!has_local_storage(libvirt, libvirt, stored, is_stored, NULL, why))
                return false;
        /* With qemu:///system, the live definition has come with the locations. */
        if (is_system_qemu(libvirt) || !is_active)
                return true;
        live = libvirt_xml_unless_stuck(libvirt, domain, 0, NULL);
        return has_local_storage(libvirt, libvirt, live, false, NULL, why);
}

bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain) {
        char why[STORAGE_WHY_SIZE];

        return !is_domain_local(libvirt, domain, why);
}

Locations libvirt_locate_host(Libvirt *libvirt) {
        Locations locations = {};

        if (is_system_qemu(libvirt) && libvirt->helper != HELPER_DESTROYING)
                (void) ask_for_locations(libvirt, "", 0, &locations);
        return locations;
}

/* The worker resolves the paths itself. fenced-change is asked about a domain only if that does not show its disks to be local. */
bool libvirt_is_shared_among(Libvirt *libvirt, virDomainPtr domain, const Locations *host) {
        _cleanup_free_ char *stored = host->data ? stored_definition(libvirt, domain) : NULL, *live = NULL;
        bool is_active = virDomainGetID(domain) != (unsigned) -1;
        char why[STORAGE_WHY_SIZE];

        if (stored && is_active)
                live = libvirt_xml_unless_stuck(libvirt, domain, 0, NULL);
        if (stored && has_local_storage(libvirt, libvirt, stored, true, host, why) &&
                (!is_active || has_local_storage(libvirt, libvirt, live, false, host, why)))
                return false;
        return libvirt_is_shared(libvirt, domain);
}

void observe_storage(Observer *o) {
        const char *xml = o->reported ? o->reported->xml : NULL;
        bool is_stored = o->reported && !o->reported->report.has_status;

        o->facts.has_local_storage =
                o->domain ? is_domain_local(o->libvirt, o->domain, o->storage)
                          : has_local_storage(o->libvirt, o->libvirt, xml, is_stored, NULL, o->storage);
}
