/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/domain-xml.h"
#include "basic/xml.h"

#include <netinet/ether.h>

/* Calls `each` with the value of every matching node, until it returns true. */
static bool any_value(const char *xml, const char *xpath, bool (*each)(const char *value, void *userdata),
        void *userdata) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        _cleanup_nodes_ xmlXPathObjectPtr found =
                xml_select(doc ? xmlDocGetRootElement(doc) : NULL, xpath, "");

        for (int i = 0; xml_item(found, i); i++) {
                _cleanup_(xmlFreep) xmlChar *value = xmlNodeGetContent(xml_item(found, i));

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

bool domain_xml_any_port(const char *xml, bool (*each)(const char *port, void *userdata), void *userdata) {
        return any_value(xml, "/domain/devices/interface[source/@bridge]/target/@dev", each, userdata);
}

/* libvirt writes MAC addresses in lower case. */
static bool is_same_mac(const char *value, void *userdata) {
        const char *digit = userdata;

        for (const char *p = value; *p; p++)
                if (*p != ':' && *p != *digit++)
                        return false;
        return *digit == '\0';
}

bool domain_xml_has_mac(const char *xml, const char *digits) {
        return any_value(xml, "/domain/devices/interface/mac/@address", is_same_mac, (void *) digits);
}

size_t domain_xml_interfaces(const char *xml, DomainInterface ret[static WORKER_MACS_MAX]) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
        _cleanup_nodes_ xmlXPathObjectPtr found =
                xml_select(doc ? xmlDocGetRootElement(doc) : NULL, "/domain/devices/interface", "");
        const xmlNode *interface;
        size_t n = 0;

        for (int i = 0; n < WORKER_MACS_MAX && (interface = xml_item(found, i)); i++) {
                if (!ether_aton_r(xml_get(xml_child(interface, "mac"), "address"), &ret[n].mac))
                        continue;
                COPY_STRING(ret[n].bridge, xml_get(xml_child(interface, "source"), "bridge"));
                COPY_STRING(ret[n].network, xml_get(xml_child(interface, "source"), "network"));
                n++;
        }
        return n;
}
