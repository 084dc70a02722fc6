/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "domain-xml.h"
#include "wire.h"
#include "xml.h"

#include <string.h>

/* Calls `each` with the value of every matching node, until it returns true. */
static bool any_value(const char *xml, const char *xpath, bool (*each)(const char *value, void *userdata),
        void *userdata) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        _cleanup_(xmlXPathFreeContextp) xmlXPathContextPtr context = doc ? xmlXPathNewContext(doc) : NULL;
        _cleanup_(xmlXPathFreeObjectp) xmlXPathObjectPtr found = NULL;

        if (context)
                found = xmlXPathEvalExpression((const xmlChar *) xpath, context);
        if (!found || !found->nodesetval)
                return false;
        for (int i = 0; i < found->nodesetval->nodeNr; i++) {
                _cleanup_(xmlFreep) xmlChar *value = xmlNodeGetContent(found->nodesetval->nodeTab[i]);

                if (value && each((const char *) value, userdata))
                        return true;
        }
        return false;
}

static bool take_cid(const char *value, void *userdata) {
        uint32_t *cid = userdata;
        char *end;

        errno = 0;
        unsigned long n = strtoul(value, &end, 10);
        if (errno != 0 || end == value || *end || n > UINT32_MAX)
                return false;
        *cid = (uint32_t) n;
        return true;
}

uint32_t domain_xml_cid(const char *xml) {
        uint32_t cid = 0;

        (void) any_value(xml, "/domain/devices/vsock/cid/@address", take_cid, &cid);
        return cid;
}

static bool has_only_text(const xmlNode *n) {
        for (const xmlNode *child = n->children; child; child = child->next)
                if (child->type != XML_TEXT_NODE)
                        return false;
        return true;
}

/* Returns false if a label is invalid. Modifies `words`. */
static bool take_labels(char *words, char ret[static WORKER_LABELS_SIZE]) {
        char *save = NULL;
        size_t used = 0;

        for (char *word = strtok_r(words, " \t\r\n", &save); word; word = strtok_r(NULL, " \t\r\n", &save)) {
                size_t n = strlen(word);

                if (!wire_target_is_valid(word) || used + (used > 0) + n >= WORKER_LABELS_SIZE)
                        return false;
                if (used > 0)
                        ret[used++] = ' ';
                memcpy(ret + used, word, n + 1);
                used += n;
        }
        return true;
}

void metadata_labels(const char *xml, char ret[static WORKER_LABELS_SIZE]) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;

        memset(ret, 0, WORKER_LABELS_SIZE);
        if (!root || !xml_is_element(root, "labels") || !has_only_text(root))
                return;
        _cleanup_(xmlFreep) xmlChar *content = xmlNodeGetContent(root);
        if (!content || !take_labels((char *) content, ret))
                memset(ret, 0, WORKER_LABELS_SIZE);
}

bool domain_xml_any_port(const char *xml, bool (*each)(const char *port, void *userdata), void *userdata) {
        return any_value(xml, "/domain/devices/interface[source/@bridge]/target/@dev", each, userdata);
}

static bool take_any(const char *value, void *userdata) {
        return true;
}

bool filter_xml_is_clean(const char *xml) {
        return any_value(xml,
                "/filterbinding/filterref[@filter='clean-traffic' or @filter='clean-traffic-gateway']"
                "/parameter[@name='IP']/@value",
                take_any, NULL);
}
