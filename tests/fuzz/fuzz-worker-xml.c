/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes what a worker reads from libvirt's XML: the CID, labels, ports, filter and disks. Storage that is not known to be local has a printable reason. */

#include "fuzz-file.h"
#include "libvirt/domain-xml.h"
#include "qemu/labels-xml.h"
#include "storage/storage.h"

static bool check_port(const char *port, void *userdata) {
        check(port);
        return false;
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        return strcmp(pool, "default") == 0 ? strdup(volume) : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const char mounts[] =
                "22 1 0:1 / / rw - tmpfs tmpfs rw\n30 22 0:30 / /srv rw - nfs4 nas:/vm rw\n";
        _cleanup_free_ char *xml = fuzz_take_string(&data, &size);
        char labels[WORKER_LABELS_SIZE], why[STORAGE_WHY_SIZE];

        (void) fuzz_write("proc/1/mountinfo", mounts, strlen(mounts));
        (void) fuzz_write("web1.img", "", 0);
        (void) domain_xml_cid(xml);
        check(domain_xml_interfaces(xml, (DomainInterface[WORKER_MACS_MAX]){}) <= WORKER_MACS_MAX);
        check(!domain_xml_any_port(xml, check_port, NULL));
        labels_from_metadata(xml, labels);
        check(fuzz_is_printable(labels, sizeof(labels)) && labels_flaw(labels) != LABELS_UNREAD);
        if (!storage_is_local(
                    xml, &(StorageHost){ .root = fuzz_directory(), .find_volume = find_volume }, why))
                check(why[0] && fuzz_is_printable(why, sizeof(why)));
        return 0;
}
