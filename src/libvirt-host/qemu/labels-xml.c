/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/labels-xml.h"
#include "basic/names.h"

static bool has_only_text(const xmlNode *element) {
        for (const xmlNode *child = element->children; child; child = child->next)
                if (child->type != XML_TEXT_NODE)
                        return false;
        return true;
}

static void read_element(const xmlNode *element, char ret[static LABELS_SIZE]) {
        if (!xml_is_element(element, "labels") || !has_only_text(element)) {
                labels_set_flaw(ret, LABELS_NOT_TEXT);
                return;
        }
        _cleanup_(xmlFreep) xmlChar *content = xmlNodeGetContent(element);
        if (!content) {
                labels_set_flaw(ret, LABELS_UNREAD);
                return;
        }
        /* &#13; survives the XML parser's conversion of line ends. */
        for (xmlChar *p = content; *p; p++)
                if (*p == '\r')
                        *p = '\n';
        labels_parse((const char *) content, ret);
        if (element->properties) /* <labels value="protected"/> */
                labels_add_doubt(ret);
}

void labels_from_metadata(const char *xml, char ret[static LABELS_SIZE]) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));

        read_element(doc ? xmlDocGetRootElement(doc) : NULL, ret);
}

void labels_from_domain(xmlNodePtr domain, char ret[static LABELS_SIZE]) {
        /* libvirt keeps the first element of each namespace, whatever its name. */
        const xmlNode *element = xml_first(domain, "metadata/*[namespace-uri()=$id]", METADATA_URI);

        if (element)
                read_element(element, ret);
        else
                memset(ret, 0, LABELS_SIZE);
}
