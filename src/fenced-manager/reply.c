/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "reply.h"
#include "basic/xml.h"

#include <ctype.h>
#include <json.h>
#include <libxml/xmlreader.h>
#include <limits.h>
#include <stdio.h>

DEFINE_CLEANUP(json_object *, json_object_put)
DEFINE_CLEANUP(json_tokener *, json_tokener_free)
DEFINE_CLEANUP(xmlTextReader *, xmlFreeTextReader)

/* From VMStatus.java of ovirt-engine. Any other status is VM_UNKNOWN. */
static const struct {
        const char *word;
        VmState state;
} statuses[] = {
        { "up", VM_RUNNING },
        { "powering_up", VM_RUNNING },
        { "powering_down", VM_RUNNING },
        { "paused", VM_RUNNING },
        { "migrating", VM_RUNNING },
        { "not_responding", VM_RUNNING },
        { "reboot_in_progress", VM_RUNNING },
        { "wait_for_launch", VM_STARTING },
        { "restoring_state", VM_STARTING },
        { "saving_state", VM_SUSPENDING },
        { "suspended", VM_SUSPENDED },
        { "image_locked", VM_LOCKED },
        { "down", VM_DOWN },
};

VmState vm_state(const Vm *vm) {
        for (size_t i = 0; i < ELEMENTSOF(statuses); i++)
                if (streq(statuses[i].word, vm->status))
                        return statuses[i].state;
        return VM_UNKNOWN;
}

PowerState vm_power(const Vm *vm) {
        static const PowerState powers[_VM_STATE_MAX] = {
                [VM_RUNNING] = POWER_ON,
                [VM_STARTING] = POWER_ON,
                [VM_SUSPENDING] = POWER_ON,
                [VM_SUSPENDED] = POWER_OFF,
                [VM_LOCKED] = POWER_OFF,
                [VM_DOWN] = POWER_OFF,
        };

        return powers[vm_state(vm)];
}

/* The engine's clock may differ from ours, so only the uptime is used. The margin covers timestamps in whole seconds
 * and a Date header that may be one second old. */
bool vm_started_after(const Vm *vm, int64_t date, uint64_t call_usec, uint64_t fence_request_usec) {
        return vm->started > 0 && date >= vm->started &&
               call_usec > fence_request_usec + ((uint64_t) (date - vm->started) + 2) * USEC_PER_SEC;
}

bool vm_is_unsettled(const Vm *vm, int64_t date, uint64_t call_usec, uint64_t left_off_usec) {
        if (vm_state(vm) != VM_DOWN || vm->stopped <= 0) /* it has never run */
                return false;
        if (date < vm->stopped - 1) /* no Date header, or the engine's clock was set back */
                return true;
        int64_t age = date - vm->stopped;
        bool is_ours = left_off_usec > 0 && call_usec <= left_off_usec + (uint64_t) (age + 2) * USEC_PER_SEC;
        return age < VM_SETTLE_SEC && !is_ours;
}

/* Returns false and "" if the element is missing or its text does not fit. */
static bool take_text(const xmlNode *n, char *ret, size_t size) {
        _cleanup_(xmlFreep) xmlChar *text = n ? xmlNodeGetContent(n) : NULL;

        ret[0] = '\0';
        if (!text || strlen((const char *) text) >= size)
                return false;
        (void) snprintf(ret, size, "%s", (const char *) text);
        return true;
}

/* The same, but truncates a long text. */
static void take_beginning(const xmlNode *n, char *ret, size_t size) {
        _cleanup_(xmlFreep) xmlChar *text = n ? xmlNodeGetContent(n) : NULL;

        (void) snprintf(ret, size, "%s", text ? (const char *) text : "");
}

/* API 3 nests the status in <state>. */
static void take_status(const xmlNode *parent, char *ret, size_t size) {
        const xmlNode *status = xml_child(parent, "status"), *state = xml_child(status, "state");

        (void) take_text(state ? state : status, ret, size);
}

/* Parses a time such as 2018-01-21T11:38:59.513+02:00. Returns 0 on failure. */
static int64_t parse_time(const char *text) {
        struct tm tm = {};
        const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);

        if (rest && *rest == '.')
                rest += 1 + strspn(rest + 1, "0123456789");
        if (!rest || !strptime(rest, "%z", &tm))
                return 0;
        long offset = tm.tm_gmtoff;
        return timegm(&tm) - offset;
}

static bool take_vm(const xmlNode *n, Vm *ret) {
        _cleanup_(xmlFreep) xmlChar *id = xmlGetNoNsProp(n, (const xmlChar *) "id");
        char time[64];
        Vm vm = {};

        if (!id || !wire_is_uuid((const char *) id))
                return false;
        for (size_t i = 0; i < WIRE_UUID_SIZE; i++)
                vm.id[i] = (char) tolower(id[i]);
        (void) take_text(xml_child(n, "name"), vm.name, sizeof(vm.name));
        take_status(n, vm.status, sizeof(vm.status));
        take_beginning(xml_child(n, "stop_reason"), vm.stop_reason, sizeof(vm.stop_reason));
        if (take_text(xml_child(n, "start_time"), time, sizeof(time)))
                vm.started = parse_time(time);
        if (take_text(xml_child(n, "stop_time"), time, sizeof(time)))
                vm.stopped = parse_time(time);
        *ret = vm;
        return true;
}

/* Rejects a DOCTYPE: the engine never sends one, but a web server's error page does. */
static xmlDoc *parse_document(const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDoc *doc = xml_parse(xml, size);

        return doc && !doc->intSubset ? TAKE(doc, NULL) : NULL;
}

static int append_vm(xmlTextReader *reader, Vm **vms, size_t *n) {
        const xmlNode *node = xmlTextReaderExpand(reader);
        Vm *more = array_grow(*vms, *n, sizeof(**vms));

        if (!more)
                return -ENOMEM;
        *vms = more;
        return node && take_vm(node, &(*vms)[(*n)++]) ? 0 : -EBADMSG;
}

/* Reads one VM at a time: the tree of a long list would take ten times its size. */
int reply_vms(const char *xml, size_t size, Vm **ret, size_t *ret_n) {
        _cleanup_(xmlFreeTextReaderp) xmlTextReader *reader =
                size > INT_MAX ? NULL
                               : xmlReaderForMemory(xml, (int) size, NULL, NULL,
                                         XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
        _cleanup_free_ Vm *vms = NULL;
        size_t n = 0;
        int more = reader ? xmlTextReaderRead(reader) : -1;
        bool has_root = false;

        while (more > 0) {
                const xmlNode *node = xmlTextReaderCurrentNode(reader);
                int type = xmlTextReaderNodeType(reader), r = 0;
                bool is_element = type == XML_READER_TYPE_ELEMENT, is_root = is_element && !has_root,
                     is_list = is_root && xml_is_element(node, "vms");

                has_root = has_root || is_root;
                if (is_element && xml_is_element(node, "vm"))
                        r = append_vm(reader, &vms, &n);
                else if (type == XML_READER_TYPE_DOCUMENT_TYPE || (is_root && !is_list))
                        r = -EBADMSG;
                if (r < 0)
                        return r;
                more = is_list ? xmlTextReaderRead(reader) : xmlTextReaderNext(reader);
        }
        if (more < 0 || !has_root)
                return -EBADMSG;
        *ret = TAKE(vms, NULL);
        *ret_n = n;
        return 0;
}

bool reply_is_api(const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDoc *doc = parse_document(xml, size);

        return doc && xml_is_element(xmlDocGetRootElement(doc), "api");
}

/* API 4 has an element <major> instead of the attribute. */
bool reply_is_legacy_api(const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDoc *doc = parse_document(xml, size);
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;
        xmlNode *version = xml_child(xml_child(root, "product_info"), "version");
        _cleanup_(xmlFreep) xmlChar *major =
                version ? xmlGetNoNsProp(version, (const xmlChar *) "major") : NULL;

        return xml_is_element(root, "api") && major && streq((const char *) major, "3");
}

bool reply_is_accepted(const char *xml, size_t size, char ret[static REPLY_TEXT_SIZE]) {
        _cleanup_(xmlFreeDocp) xmlDoc *doc = parse_document(xml, size);
        const xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL,
                      *fault = xml_is_element(root, "fault") ? root : xml_child(root, "fault");
        char status[32], text[4096];

        if (!take_text(xml_child(fault, "detail"), text, sizeof(text)))
                (void) take_text(xml_child(fault, "reason"), text, sizeof(text));
        memcpy(ret, text, REPLY_TEXT_SIZE - 1);
        ret[REPLY_TEXT_SIZE - 1] = '\0';
        take_status(root, status, sizeof(status));
        return xml_is_element(root, "action") && !fault && !streq(status, "failed");
}

/* json-c decodes escapes, and a line break in a token would inject an HTTP header. */
static bool is_printable(const char *text, size_t n) {
        for (size_t i = 0; i < n; i++)
                if ((uint8_t) text[i] < ' ')
                        return false;
        return true;
}

bool reply_json_text(const char *json, const char *key, char *ret, size_t size) {
        _cleanup_(json_tokener_freep) json_tokener *tokener = json_tokener_new();
        json_object_iter member;
        bool found = false;

        if (!tokener)
                return false;
        json_tokener_set_flags(tokener, JSON_TOKENER_STRICT);
        _cleanup_(json_object_putp) json_object *root = json_tokener_parse_ex(tokener, json, -1);
        if (!json_object_is_type(root, json_type_object))
                return false;
        json_object_object_foreachC(root, member) {
                if (!json_object_is_type(member.val, json_type_string))
                        continue;
                char *text = (char *) json_object_get_string(member.val);
                size_t n = (size_t) json_object_get_string_len(member.val);
                if (streq(member.key, key) && n < size && is_printable(text, n)) {
                        memcpy(ret, text, n + 1);
                        found = true;
                }
                /* Any member may be the token. json-c has no API to wipe the tokener's scratch buffer as well. */
                explicit_bzero(text, n);
        }
        return found;
}
