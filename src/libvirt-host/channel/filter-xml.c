/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel/filter-xml.h"

bool filterref_is_clean(const xmlNode *filterref) {
        if (!xml_is(filterref, "filter", "clean-traffic") &&
                !xml_is(filterref, "filter", "clean-traffic-gateway"))
                return false;
        for (const xmlNode *n = filterref->children; n; n = n->next)
                if (xml_is_element(n, "parameter") && xml_is(n, "name", "IP") && *xml_get(n, "value"))
                        return true;
        return false;
}
