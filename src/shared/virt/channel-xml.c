/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel-port.h"

#include <ctype.h>
#include <libxml/parser.h>
#include <string.h>

static bool is_element(const xmlNode *n, const char *name) {
        return n->type == XML_ELEMENT_NODE && !n->ns && strcmp((const char *) n->name, name) == 0;
}

/* The first such element among a node and its next siblings, or NULL. */
static const xmlNode *find(const xmlNode *n, const char *name) {
        while (n && !is_element(n, name))
                n = n->next;
        return n;
}

/* The value of an attribute, or NULL. n may be NULL. */
static const char *get(const xmlNode *n, const char *name) {
        const xmlAttr *a = xmlHasNsProp(n, (const xmlChar *) name, NULL);

        return !a ? NULL : a->children ? (const char *) a->children->content : "";
}

static bool has(const xmlNode *n, const char *name, const char *value) {
        const char *v = get(n, name);

        return v && strcmp(v, value) == 0;
}

static bool keeps_owner(const xmlNode *source) {
        for (const xmlNode *n = source ? source->children : NULL; n; n = n->next)
                if (is_element(n, "seclabel") && has(n, "model", "dac") && has(n, "relabel", "no"))
                        return true;
        return false;
}

/* Predicts filter_xml_is_clean() of the worker, which reads the port's binding. */
static bool has_clean_filter(const xmlNode *interface) {
        const xmlNode *filter = find(interface->children, "filterref");

        if (!has(filter, "filter", "clean-traffic") && !has(filter, "filter", "clean-traffic-gateway"))
                return false;
        for (const xmlNode *n = filter->children; n; n = n->next)
                if (is_element(n, "parameter") && has(n, "name", "IP") && get(n, "value"))
                        return true;
        return false;
}

static bool is_volatile_tpm(const xmlNode *tpm) {
        const xmlNode *backend = find(tpm->children, "backend");

        return has(backend, "type", "emulator") && !has(backend, "persistent_state", "yes");
}

static void read_device(const xmlNode *device, char *const *bind_directories, Channels *c) {
        const xmlNode *source = find(device->children, "source"), *target = NULL;
        Port p = { .is_unix = has(device, "type", "unix"), .path_error = -ENOENT };

        if (is_element(device, "controller") && has(device, "type", "virtio-serial"))
                c->has_controller = true;
        if (is_element(device, "vsock"))
                c->has_vsock = true;
        if (is_element(device, "tpm") && is_volatile_tpm(device))
                c->has_volatile_tpm = true;
        if (is_element(device, "interface") && (get(source, "bridge") || get(source, "network")) &&
                has_clean_filter(device))
                c->has_filter = true;
        if (is_element(device, "channel"))
                target = find(device->children, "target");
        else if (!is_element(device, "serial") && !is_element(device, "console"))
                return;
        p.connects = has(source, "mode", "connect");
        p.binds = !source || has(source, "mode", "bind"); /* libvirt omits a source that has no path yet */
        p.named = has(target, "type", "virtio") && has(target, "name", CHANNEL_NAME);
        p.reconnects = source && has(find(source->children, "reconnect"), "enabled", "yes");
        p.keeps_owner = keeps_owner(source);
        const char *path = get(source, "path");
        if (path)
                p.path_error = path_normalize(path, strlen(path), p.path);
        channels_add_port(c, &p, bind_directories);
}

static bool read_uuid(const xmlNode *n, char ret[static WIRE_UUID_SIZE + 1]) {
        xmlChar *text = xmlNodeGetContent(n);
        bool valid = text && wire_is_uuid((const char *) text);

        for (size_t i = 0; valid && i <= WIRE_UUID_SIZE; i++)
                ret[i] = (char) tolower(text[i]);
        xmlFree(text);
        return valid;
}

/* Returns NULL, or an error message. */
static const char *read_root(const xmlNode *root, char *const *bind_directories, Channels *ret) {
        const xmlNode *domain = is_element(root, "domstatus") ? root->children : root;

        domain = find(domain, "domain");
        if (domain && find(domain->next, "domain"))
                return "there is more than one domain";
        for (const xmlNode *n = domain ? domain->children : NULL; n; n = n->next)
                if (is_element(n, "uuid")) {
                        if (ret->uuid[0])
                                return "there is more than one UUID";
                        if (!read_uuid(n, ret->uuid))
                                return "the UUID is invalid";
                } else if (is_element(n, "devices")) {
                        if (!ret->uuid[0])
                                return "there is no UUID before the devices";
                        for (const xmlNode *device = n->children; device; device = device->next)
                                read_device(device, bind_directories, ret);
                }
        return ret->uuid[0] ? NULL : "there is no domain with a UUID";
}

/* Stops the parser before it reads a DTD, which could define entities. */
static void on_doctype(void *ctxt, const xmlChar *name, const xmlChar *external, const xmlChar *system) {
        xmlStopParser(ctxt);
}

/* libvirt does not escape tabs in a path, and the XML parser would normalize them to spaces. */
static char *escape_tabs(const char *xml, size_t size, size_t *ret_size) {
        static const char tab[] = "&#9;";
        char *copy, *to;
        size_t n = 0;

        for (size_t i = 0; i < size; i++)
                n += xml[i] == '\t';
        copy = to = malloc(size + n * strlen(tab) + 1);
        for (size_t i = 0; copy && i < size; i++)
                if (xml[i] == '\t')
                        to = stpcpy(to, tab);
                else
                        *to++ = xml[i];
        *ret_size = (size_t) (to - copy);
        return copy;
}

int channels_parse(const char *xml, size_t size, char *const *bind_directories, Channels *ret,
        const char **ret_reason) {
        /* NOENT decodes &amp;. There are no other entities without a document type. */
        static const int options = XML_PARSE_NONET | XML_PARSE_NOENT | XML_PARSE_IGNORE_ENC |
                                   XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
        _cleanup_free_ char *copy = NULL;
        const char *reason = "it is not well-formed";
        Channels c = {};

        if (size > DOMAIN_XML_MAX)
                return -EMSGSIZE;
        copy = escape_tabs(xml, size, &size);
        xmlParserCtxtPtr ctxt = copy ? xmlNewParserCtxt() : NULL;
        if (!ctxt)
                return -ENOMEM;
        ctxt->sax->internalSubset = on_doctype;
        xmlDocPtr document = xmlCtxtReadMemory(ctxt, copy, (int) size, NULL, NULL, options);
        if (ctxt->errNo == XML_ERR_USER_STOP)
                reason = "it has a document type, which libvirt never writes";
        else if (document)
                reason = read_root(xmlDocGetRootElement(document), bind_directories, &c);
        xmlFreeDoc(document);
        xmlFreeParserCtxt(ctxt);
        if (reason) {
                *ret_reason = reason;
                return -EBADMSG;
        }
        *ret = c;
        return 0;
}
