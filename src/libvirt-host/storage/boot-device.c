/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "storage/boot-device.h"

bool device_is_hard_disk(const xmlNode *device) {
        return xml_is_element(device, "disk") && !xml_is(device, "device", "cdrom") &&
               !xml_is(device, "device", "floppy");
}

static const char *target_of(const xmlNode *device, const char *attribute) {
        return xml_get(xml_child(device, "target"), attribute);
}

/* The value of root= for a direct kernel boot, or NULL. The caller frees it. */
static char *kernel_root(const xmlNode *domain) {
        const xmlNode *os = xml_child(domain, "os");
        _cleanup_(xmlFreep) xmlChar *line =
                xml_child(os, "kernel") ? xmlNodeGetContent(xml_child(os, "cmdline")) : NULL;
        const char *root = NULL;

        for (char *rest = (char *) line, *word; (word = strsep(&rest, " \t\n"));)
                if (starts_with(word, "root="))
                        root = word + strlen("root=");
        return root ? strdup(root) : NULL;
}

/* The disk that root=/dev/vdb1 names. */
static const xmlNode *find_kernel_root(const xmlNode *domain, const xmlNode *first) {
        _cleanup_free_ char *root = kernel_root(domain);

        if (!root || !starts_with(root, "/dev/"))
                return NULL;
        root[strcspn(root, "0123456789")] = '\0';
        for (const xmlNode *n = first; n; n = n->next)
                if (device_is_hard_disk(n) && streq(target_of(n, "dev"), root + strlen("/dev/")))
                        return n;
        return NULL;
}

static const xmlNode *find_by_order(const xmlNode *first) {
        const xmlNode *found = NULL;
        unsigned long lowest = 0;

        for (const xmlNode *n = first; n; n = n->next) {
                if (!device_is_hard_disk(n) && !xml_is_element(n, "hostdev") &&
                        !xml_is_element(n, "redirdev"))
                        continue;
                unsigned long order = strtoul(xml_get(xml_child(n, "boot"), "order"), NULL, 10);
                if (order > 0 && (!found || order < lowest)) {
                        found = n;
                        lowest = order;
                }
        }
        return found;
}

/* vda, ..., vdz, vdaa */
static bool precedes_on_its_bus(const xmlNode *a, const xmlNode *b) {
        const char *x = target_of(a, "dev"), *y = target_of(b, "dev");

        return streq(target_of(a, "bus"), target_of(b, "bus")) && strncmp(x, y, 2) == 0 &&
               (strlen(x) != strlen(y) ? strlen(x) < strlen(y) : strcmp(x, y) < 0);
}

/* libvirt sorts the disks of each bus by their targets, and keeps the order of the buses. */
static const xmlNode *find_first_disk(const xmlNode *first) {
        const xmlNode *found = NULL;

        for (const xmlNode *n = first; n; n = n->next)
                if (device_is_hard_disk(n) && (!found || precedes_on_its_bus(n, found)))
                        found = n;
        return found;
}

/* libvirt's default, if the definition has neither kind of <boot>, is <boot dev='hd'/>. */
static bool boots_first_disk(const xmlNode *domain, const xmlNode *first) {
        const xmlNode *os = xml_child(domain, "os");

        if (xml_child(os, "kernel"))
                return true;
        for (const xmlNode *n = os ? os->children : NULL; n; n = n->next)
                if (xml_is_element(n, "boot") && xml_is(n, "dev", "hd"))
                        return true;
        for (const xmlNode *n = first; n; n = n->next)
                if (xml_child(n, "boot"))
                        return false;
        return !xml_child(os, "boot");
}

const xmlNode *boot_device_find(const xmlNode *domain) {
        const xmlNode *devices = xml_child(domain, "devices"), *first = devices ? devices->children : NULL;
        const xmlNode *found = find_kernel_root(domain, first) ?: find_by_order(first);

        return found || !boots_first_disk(domain, first) ? found : find_first_disk(first);
}

bool folder_may_be_root(const xmlNode *filesystem) {
        _cleanup_free_ char *root = kernel_root(filesystem->parent->parent);
        const char *tag = target_of(filesystem, "dir"), *colon = root ? strchr(root, ':') : NULL;

        /* a container's root; root=TAG; dracut's root=virtiofs:TAG */
        return streq(tag, "/") || (root && streq(colon ? colon + 1 : root, tag));
}
