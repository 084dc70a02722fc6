/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Turns a live definition into one that can be started again. For a <transient/> disk it names the overlay, which libvirt
 * deletes when the domain stops, and has the configured disk as its backing store. */

#include "change.h"
#include "xml.h"

#define OVERLAID_DISKS                                                \
        "/domain/devices/disk[transient and backingStore/source and " \
        "source/@file = concat(backingStore/source/@file, '.TRANSIENT-', /domain/name)]"

/* Replaces the disk's child of this name with that of its backing store. */
static void promote(xmlNodePtr disk, xmlNodePtr store, const char *name) {
        xmlNodePtr old = xml_child(disk, name), replacement = xml_child(store, name);

        if (replacement) {
                xmlUnlinkNode(replacement);
                (void) xmlReplaceNode(old, replacement);
        } else
                xmlUnlinkNode(old);
        xmlFreeNode(old);
}

static void remove_overlay(xmlNodePtr disk) {
        xmlNodePtr store = xml_child(disk, "backingStore"), driver = xml_child(disk, "driver");

        if (driver)
                (void) xmlSetProp(driver, (const xmlChar *) "type",
                        (const xmlChar *) xml_get(xml_child(store, "format"), "type"));
        promote(disk, store, "source");
        promote(disk, store, "backingStore"); /* frees the store */
}

char *definition_for_restart(const char *live_xml) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(live_xml, strlen(live_xml));
        _cleanup_(xmlFreep) xmlChar *text = NULL;
        xmlNodePtr disk;
        int size = 0;

        if (!doc)
                return NULL;
        while ((disk = xml_first(xmlDocGetRootElement(doc), OVERLAID_DISKS, "")))
                remove_overlay(disk);
        xmlDocDumpMemory(doc, &text, &size);
        if (!text)
                return NULL;
        char *copy = strdup((const char *) text);
        explicit_bzero(text, (size_t) size);
        return copy;
}
