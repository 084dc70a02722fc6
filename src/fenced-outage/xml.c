/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "xml.h"

#include <libxml/xpathInternals.h>
#include <string.h>

DEFINE_CLEANUP(xmlXPathContextPtr, xmlXPathFreeContext)

xmlDocPtr xml_parse(const char *text) {
        return xmlReadMemory(text, (int) strlen(text), "pacemaker.xml", NULL,
                XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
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

const char *xml_get(xmlNodePtr node, const char *name) {
        const xmlAttr *a = node ? xmlHasProp(node, (const xmlChar *) name) : NULL;

        return a && a->children && a->children->content ? (const char *) a->children->content : "";
}

bool xml_is(xmlNodePtr node, const char *name, const char *value) {
        return strcmp(xml_get(node, name), value) == 0;
}
