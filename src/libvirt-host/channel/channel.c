/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel/channel.h"

#include <ctype.h>
#include <libxml/parser.h>
#include <stdio.h>

/* What libvirt and QEMU give a virtio-serial controller. */
enum { VIRTIO_PORTS_DEFAULT = 31 };

/* A serial, console or channel device. */
typedef struct ChannelPort {
        bool is_unix, connects, binds;
        bool named; /* a virtio channel named CHANNEL_NAME */
        bool reconnects, keeps_owner; /* <reconnect enabled='yes'>, and no relabelling by the DAC driver */
        char path[SOCKET_PATH_SIZE];
        int path_error; /* of path_normalize(). -ENOENT: libvirt has not chosen a path yet */
} ChannelPort;

/* The path relative to the directory, or NULL if it is not below it. */
static const char *path_below(const char *path, const char *directory) {
        size_t n = strlen(directory);

        return strncmp(path, directory, n) == 0 && path[n] == '/' ? path + n + 1 : NULL;
}

/* True if the port's name or directory assigns it to fencing. */
static bool is_fence_port(const ChannelPort *port, char *const *bind_directories) {
        for (char *const *d = bind_directories; d && *d; d++) {
                const char *name = path_below(port->path, *d);

                if (name && !strchr(name, '/'))
                        return true;
        }
        return port->named;
}

/* Adds each path once: the first console repeats the first serial port. */
static void sockets_add(Channels *channels, Sockets *s, const char *path) {
        for (size_t i = 0; i < s->n; i++)
                if (streq(s->paths[i], path))
                        return;
        if (s->n >= SOCKETS_MAX)
                channels->unserved = "it has more than 16 channels";
        else
                (void) snprintf(s->paths[s->n++], SOCKET_PATH_SIZE, "%s", path);
}

static void add_connect_port(Channels *channels, const ChannelPort *port, bool for_fencing) {
        const char *path = port->path;
        char own[SOCKET_PATH_SIZE];

        (void) snprintf(own, sizeof(own), CHANNEL_VM_DIR "/%s.sock", channels->uuid);
        if (streq(path, own))
                channels->own_socket = true;
        else if (path_below(path, CHANNEL_VM_DIR)) {
                channels->unserved =
                        "below " CHANNEL_VM_DIR " a domain may only use UUID.sock, with its own UUID "
                        "in lower case";
                return;
        }
        if (!for_fencing && !path_below(path, CHANNEL_DIR))
                return;
        sockets_add(channels, &channels->connects, path);
        if (!port->reconnects)
                channels->flaw =
                        "without <reconnect enabled='yes' timeout='1'/>, QEMU does not connect again after "
                        "the listener restarts";
        else if (streq(path, CHANNEL_SHARED) && !port->keeps_owner)
                channels->flaw =
                        "without <seclabel model='dac' relabel='no'/>, libvirt changes the owner of the "
                        "shared socket";
}

static void add_bind_port(Channels *channels, const char *path, bool for_fencing) {
        char unit[UNIT_NAME_SIZE];

        if (path_below(path, CHANNEL_DIR))
                channels->unserved =
                        "systemd creates the sockets below " CHANNEL_DIR ": change mode='bind' to "
                        "mode='connect'";
        else if (for_fencing && unit_name_dial(path, unit) < 0)
                channels->unserved = "its path is too long for a unit name";
        else if (for_fencing)
                sockets_add(channels, &channels->binds, path);
}

/* Adds the port if it is for fencing. channels->uuid must be set. */
static void channels_add_port(Channels *channels, const ChannelPort *port, char *const *bind_directories) {
        channels->has_name = channels->has_name || port->named;
        if (!port->is_unix || (!port->connects && !port->binds))
                return;
        if (port->path_error < 0) {
                if (port->binds && port->named && port->path_error == -ENOENT)
                        channels->unassigned = true;
                else if (port->binds && port->named)
                        channels->unserved = "its path is not a valid socket path";
                return;
        }
        if (port->connects)
                add_connect_port(channels, port, is_fence_port(port, bind_directories));
        else
                add_bind_port(channels, port->path, is_fence_port(port, bind_directories));
}

/* A restarted libvirtd reports a tab as a space, because it has parsed its own XML. */
static bool is_same_path(const char *reported, const char *path) {
        while (*reported && (*reported == *path || (*reported == ' ' && *path == '\t'))) {
                reported++;
                path++;
        }
        return *reported == *path;
}

static bool sockets_have(const Sockets *s, const char *path) {
        for (size_t i = 0; i < s->n; i++)
                if (is_same_path(s->paths[i], path))
                        return true;
        return false;
}

bool channels_any(const Channels *channels) {
        return channels->binds.n > 0 || channels->connects.n > 0 || channels->unassigned;
}

bool channels_have(const Channels *channels, const char *path) {
        char normal[SOCKET_PATH_SIZE];

        return path_normalize(path, strlen(path), normal) == 0 &&
               (sockets_have(&channels->binds, normal) || sockets_have(&channels->connects, normal));
}

static bool is_element(const xmlNode *n, const char *name) {
        return n->type == XML_ELEMENT_NODE && !n->ns && streq((const char *) n->name, name);
}

/* The first such element among a node and its next siblings, or NULL. */
static const xmlNode *find_element(const xmlNode *n, const char *name) {
        while (n && !is_element(n, name))
                n = n->next;
        return n;
}

/* The value of an attribute, or NULL. n may be NULL. */
static const char *get_attribute(const xmlNode *n, const char *name) {
        const xmlAttr *a = xmlHasNsProp(n, (const xmlChar *) name, NULL);

        return !a ? NULL : a->children ? (const char *) a->children->content : "";
}

static bool has_attribute(const xmlNode *n, const char *name, const char *value) {
        const char *v = get_attribute(n, name);

        return v && streq(v, value);
}

static bool keeps_owner(const xmlNode *source) {
        for (const xmlNode *n = source ? source->children : NULL; n; n = n->next)
                if (is_element(n, "seclabel") && has_attribute(n, "model", "dac") &&
                        has_attribute(n, "relabel", "no"))
                        return true;
        return false;
}

static bool is_volatile_tpm(const xmlNode *tpm) {
        const xmlNode *backend = find_element(tpm->children, "backend");

        return has_attribute(backend, "type", "emulator") &&
               !has_attribute(backend, "persistent_state", "yes");
}

/* Port 0 is reserved for a console. */
static bool has_free_port(const xmlNode *controller) {
        const char *ports = get_attribute(controller, "ports"),
                   *index = get_attribute(controller, "index") ?: "0";
        long n_free = (ports ? strtol(ports, NULL, 10) : VIRTIO_PORTS_DEFAULT) - 1;

        for (const xmlNode *device = controller->parent->children; device; device = device->next) {
                const xmlNode *address = find_element(device->children, "address");

                n_free -= has_attribute(address, "type", "virtio-serial") &&
                          has_attribute(address, "controller", index) &&
                          !has_attribute(address, "port", "0");
        }
        return n_free > 0;
}

static void read_device(const xmlNode *device, char *const *bind_directories, Channels *channels) {
        const xmlNode *source = find_element(device->children, "source"), *target = NULL;
        ChannelPort port = { .is_unix = has_attribute(device, "type", "unix"), .path_error = -ENOENT };

        if (is_element(device, "controller") && has_attribute(device, "type", "virtio-serial") &&
                has_free_port(device))
                channels->has_controller = true;
        if (is_element(device, "vsock"))
                channels->has_vsock = true;
        if (is_element(device, "tpm") && is_volatile_tpm(device))
                channels->has_volatile_tpm = true;
        if (is_element(device, "channel"))
                target = find_element(device->children, "target");
        else if (!is_element(device, "serial") && !is_element(device, "console"))
                return;
        port.connects = has_attribute(source, "mode", "connect");
        port.binds = !source ||
                     has_attribute(source, "mode", "bind"); /* libvirt omits a source that has no path yet */
        port.named = has_attribute(target, "type", "virtio") && has_attribute(target, "name", CHANNEL_NAME);
        port.reconnects =
                source && has_attribute(find_element(source->children, "reconnect"), "enabled", "yes");
        port.keeps_owner = keeps_owner(source);
        const char *path = get_attribute(source, "path");
        if (path)
                port.path_error = path_normalize(path, strlen(path), port.path);
        channels_add_port(channels, &port, bind_directories);
}

static bool read_uuid(const xmlNode *n, char ret[static WIRE_UUID_SIZE + 1]) {
        xmlChar *text = xmlNodeGetContent(n);
        bool valid = text && wire_is_uuid((const char *) text);

        for (size_t i = 0; valid && i <= WIRE_UUID_SIZE; i++)
                ret[i] = (char) tolower(text[i]);
        xmlFree(text);
        return valid;
}

static void read_dac_label(const xmlNode *seclabel, Channels *channels) {
        xmlChar *text = xmlNodeGetContent(find_element(seclabel->children, "label"));

        if (text && strlen((const char *) text) < sizeof(channels->dac_label))
                COPY_STRING(channels->dac_label, (const char *) text);
        xmlFree(text);
}

/* Returns NULL, or an error message. */
static const char *read_root(const xmlNode *root, char *const *bind_directories, Channels *ret) {
        const xmlNode *domain = is_element(root, "domstatus") ? root->children : root;

        domain = find_element(domain, "domain");
        if (domain && find_element(domain->next, "domain"))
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
                } else if (is_element(n, "seclabel") && has_attribute(n, "model", "dac"))
                        read_dac_label(n, ret);
        return ret->uuid[0] ? NULL : "there is no domain with a UUID";
}

const char *channels_read(xmlDocPtr document, char *const *bind_directories, Channels *ret) {
        Channels channels = {};
        const char *reason = read_root(xmlDocGetRootElement(document), bind_directories, &channels);

        if (!reason)
                *ret = channels;
        return reason;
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
        Channels channels = {};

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
                reason = read_root(xmlDocGetRootElement(document), bind_directories, &channels);
        xmlFreeDoc(document);
        xmlFreeParserCtxt(ctxt);
        if (reason) {
                *ret_reason = reason;
                return -EBADMSG;
        }
        *ret = channels;
        return 0;
}
