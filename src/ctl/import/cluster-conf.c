/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads cluster.conf. A host's may contain <fence_xvmd>; a guest cluster's has fence devices (cluster-devices.c). */

#include "import/cluster-xml.h"

#include <string.h>

/* Strips the values in place. Refuses entities, whose contents would be left out. */
static int clean_up(LegacyReader *r, const xmlNode *root) {
        for (const xmlNode *node = root; node; node = cluster_next(node)) {
                bool has_entity = node->type == XML_ENTITY_REF_NODE;

                for (xmlAttr *a = node->type == XML_ELEMENT_NODE ? node->properties : NULL; a; a = a->next) {
                        if (a->children && (a->children->type != XML_TEXT_NODE || a->children->next)) {
                                has_entity = true;
                                continue;
                        }
                        StringView all = string_view(cluster_value(a)), value = string_view_strip(all);
                        if (value.size == all.size)
                                continue;
                        _cleanup_free_ char *copy = strndup(value.text, value.size);
                        if (!copy)
                                return -ENOMEM;
                        xmlNodeSetContent(a->children, (const xmlChar *) copy);
                }
                if (has_entity)
                        return conf_refuse(r->error, r->path,
                                cluster_line(r, node->type == XML_ELEMENT_NODE ? node : node->parent),
                                "this element uses an XML entity; import the output of xmllint --noent instead");
        }
        return 0;
}

static int read_xvmd(LegacyReader *r, const xmlNode *root, const xmlNode *xvmd) {
        unsigned line = cluster_line(r, xvmd);
        LegacyBlocks b;
        int k = legacy_xvmd_begin(r, "multicast", line, b);

        for (const xmlAttr *a = xvmd->properties; a && k >= 0; a = a->next)
                k = legacy_xvmd_add(r, b, (const char *) a->name, cluster_value(a), line);
        for (const xmlNode *node = root; node && k >= 0; node = cluster_next(node))
                if (xml_is_element(node, "fence_xvmd") && node != xvmd)
                        k = legacy_note(r, cluster_line(r, node),
                                "fence_xvmd: only the first one, in line %u, is imported", line);
                else if (xml_is_element(node, "fencedevice"))
                        k = legacy_note(r, cluster_line(r, node),
                                "fencedevice: %s is not imported: with <fence_xvmd>, the nodes of this cluster are hosts",
                                xml_get(node, "name"));
        return k < 0 ? k : legacy_xvmd_end(r, b, false, line);
}

int legacy_cluster_read(LegacyReader *r, const char *text, size_t size) {
        xmlResetLastError();
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(text, size);
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;

        if (!doc) {
                const xmlError *error = xmlGetLastError();
                const char *why = error && error->message ? error->message : "no reason given";

                return conf_refuse(r->error, r->path,
                        r->skipped_lines + (error && error->line > 0 ? (unsigned) error->line : 1),
                        "this is not valid XML: %.*s", (int) strcspn(why, "\n"), why);
        }
        if (!xml_is_element(root, "cluster"))
                return conf_refuse(
                        r->error, r->path, cluster_line(r, root), "the root element is not <cluster>");
        int k = clean_up(r, root);
        if (k < 0)
                return k;
        for (const xmlNode *node = root; node; node = cluster_next(node))
                if (xml_is_element(node, "fence_xvmd"))
                        return read_xvmd(r, root, node);
        return cluster_read_devices(r, root);
}
