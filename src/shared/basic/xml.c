/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/xml.h"

#include <libxml/xpathInternals.h>
#include <limits.h>

xmlDocPtr xml_parse(const char *text, size_t size) {
        const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_BIG_LINES;

        return size > INT_MAX ? NULL : xmlReadMemory(text, (int) size, NULL, NULL, options);
}

bool xml_is_element(const xmlNode *node, const char *name) {
        return node && node->type == XML_ELEMENT_NODE && streq((const char *) node->name, name);
}

xmlNodePtr xml_child(const xmlNode *parent, const char *name) {
        xmlNodePtr node = parent ? parent->children : NULL;

        while (node && !xml_is_element(node, name))
                node = node->next;
        return node;
}

xmlXPathObjectPtr xml_select(xmlNodePtr at, const char *xpath, const char *id) {
        if (!at)
                return NULL;
        _cleanup_(xmlXPathFreeContextp) xmlXPathContextPtr context = xmlXPathNewContext(at->doc);
        xmlXPathObjectPtr nodes = NULL;

        if (context &&
                xmlXPathRegisterVariable(context, (const xmlChar *) "id", xmlXPathNewCString(id)) == 0)
                nodes = xmlXPathNodeEval(at, (const xmlChar *) xpath, context);
        if (!nodes) /* out of memory must not look like "no such device" */
                abort();
        return nodes;
}

xmlNodePtr xml_item(xmlXPathObjectPtr nodes, int i) {
        return nodes && nodes->nodesetval && i < nodes->nodesetval->nodeNr ? nodes->nodesetval->nodeTab[i]
                                                                           : NULL;
}

xmlNodePtr xml_first(xmlNodePtr at, const char *xpath, const char *id) {
        _cleanup_nodes_ xmlXPathObjectPtr nodes = xml_select(at, xpath, id);

        return xml_item(nodes, 0);
}

void xml_remove(xmlNodePtr at, const char *xpath) {
        _cleanup_nodes_ xmlXPathObjectPtr nodes = xml_select(at, xpath, "");

        /* One of them may contain another. */
        for (int i = 0; xml_item(nodes, i); i++)
                xmlUnlinkNode(xml_item(nodes, i));
        for (int i = 0; xml_item(nodes, i); i++)
                xmlFreeNode(TAKE(nodes->nodesetval->nodeTab[i], NULL));
}

const char *xml_get(const xmlNode *node, const char *name) {
        const xmlAttr *a = node ? xmlHasProp(node, (const xmlChar *) name) : NULL;

        return a && a->children && a->children->content ? (const char *) a->children->content : "";
}

bool xml_is(const xmlNode *node, const char *name, const char *value) {
        return streq(xml_get(node, name), value);
}
