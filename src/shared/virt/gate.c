/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate.h"

#include "labels-xml.h"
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
        char word[sizeof(LABEL_PREFIX) + LABEL_MAX];

        while (labels_next(&labels, word))
                if (text_has_line(list, prefix, word))
                        return true;
        return text_has_line(list, prefix, uuid) ||
               (!wire_is_uuid(name) && !starts_with(name, LABEL_PREFIX) &&
                       text_has_line(list, prefix, name));
}

static bool protects_by_label(const char *list) {
        return starts_with(list, "never " LABEL_PREFIX) || strstr(list, "\nnever " LABEL_PREFIX);
}

GateDomain gate_match(const char *fenceable, const char *name, const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        _cleanup_free_ char *uuid =
                find_text(doc, "translate(normalize-space(" DOMAIN "/uuid), 'ABCDEF', 'abcdef')");
        char labels[LABELS_SIZE];
        GateDomain d = {};

        /* Invalid XML gives no flaw: the executor may have read the labels, and told the peers that the domain is held. */
        labels_from_domain(xml_first(doc ? xmlDocGetRootElement(doc) : NULL, DOMAIN, ""), labels);
        if (uuid && wire_is_uuid(uuid))
                memcpy(d.uuid, uuid, sizeof(d.uuid));
        d.fenceable = (text_has_line(fenceable, "", "all") ||
                              is_listed(fenceable, "member ", name, d.uuid, labels)) &&
                      !is_listed(fenceable, "never ", name, d.uuid, labels) &&
                      (labels_flaw(labels) == LABELS_COMPLETE || !protects_by_label(fenceable));
        return d;
}
