/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate.h"

#include "text-file.h"
#include "wire.h"
#include "xml.h"

#include <string.h>

#define DOMAIN "(/domain|/domstatus/domain)"

char *gate_load(void) {
        char *text = NULL;

        if (access(CLUSTER_ENABLED_PATH, F_OK) == 0 || access(AMQP_ENABLED_PATH, F_OK) == 0)
                (void) text_file_read(STATE_DIR "/" GATE_FENCEABLE, &text);
        return text;
}

static char *find_text(xmlDocPtr doc, const char *xpath) {
        _cleanup_(xmlXPathFreeContextp) xmlXPathContextPtr context = doc ? xmlXPathNewContext(doc) : NULL;
        _cleanup_(xmlXPathFreeObjectp) xmlXPathObjectPtr found =
                context ? xmlXPathEvalExpression((const xmlChar *) xpath, context) : NULL;

        return found && found->stringval ? strdup((const char *) found->stringval) : NULL;
}

/* Matches as policy_check() does: a name cannot stand for a UUID or a label. */
static bool is_listed(
        const char *list, const char *prefix, const char *name, const char *uuid, const char *labels) {
        char word[128];

        while (labels && *labels) {
                size_t n = strcspn(labels, " ");

                (void) snprintf(word, sizeof(word), "metadata:%.*s", (int) n, labels);
                if (text_has_line(list, prefix, word))
                        return true;
                labels += n + (labels[n] == ' ');
        }
        return text_has_line(list, prefix, uuid) ||
               (!wire_is_uuid(name) && strncmp(name, "metadata:", strlen("metadata:")) != 0 &&
                       text_has_line(list, prefix, name));
}

GateDomain gate_match(const char *fenceable, const char *name, const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        _cleanup_free_ char *uuid =
                find_text(doc, "translate(normalize-space(" DOMAIN "/uuid), 'ABCDEF', 'abcdef')");
        _cleanup_free_ char *labels =
                find_text(doc, "normalize-space(" DOMAIN
                               "/metadata/*[local-name()='labels' and namespace-uri()='" METADATA_URI "'])");
        GateDomain d = {};

        if (uuid && wire_is_uuid(uuid))
                memcpy(d.uuid, uuid, sizeof(d.uuid));
        d.fenceable = (text_has_line(fenceable, "", "all") ||
                              is_listed(fenceable, "member ", name, d.uuid, labels)) &&
                      !is_listed(fenceable, "never ", name, d.uuid, labels);
        return d;
}
