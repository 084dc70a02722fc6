/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/libvirt-file.h"
#include "qemu/domain-files.h"

xmlDocPtr libvirt_file_parse(const char *directory, const char *name) {
        _cleanup_close_ int fd = domain_file_open(directory, name, ".xml");
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        return fd >= 0 && domain_file_read(fd, &xml, &size) >= 0 ? xml_parse(xml, size) : NULL;
}

const xmlNode *libvirt_file_domain(xmlDocPtr document) {
        const xmlNode *root = xmlDocGetRootElement(document);

        return xml_is_element(root, "domain") ? root : xml_child(root, "domain");
}

static xmlDocPtr read_pool(const char *directory, const char *name, const void *userdata) {
        return libvirt_file_parse(directory, name);
}

bool libvirt_file_find_volume(const xmlNode *source, PoolVolume *ret) {
        return pool_find_volume(source, read_pool, NULL, ret);
}

const xmlNode *libvirt_file_next_device(const xmlNode *domain, const char *name, const xmlNode *previous) {
        const xmlNode *node = previous ? previous->next : xml_child(xml_child(domain, "devices"), name);

        while (node && !xml_is_element(node, name))
                node = node->next;
        return node;
}
