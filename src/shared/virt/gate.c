/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate.h"

#include "labels-xml.h"
#include "log.h"
#include "policy/settings.h"
#include "text-file.h"
#include "wire.h"
#include "xml.h"

#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#define DOMAIN "(/domain|/domstatus/domain)"

static bool may_exist(const char *path) {
        return access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

static bool socket_is_enabled(void) {
        return may_exist(CLUSTER_ENABLED_PATH) || may_exist(AMQP_ENABLED_PATH);
}

static void load_stored(Gate *gate) {
        _cleanup_free_ char *declaration = NULL, *old_list = NULL;

        if (text_file_read(STATE_DIR "/" GATE_DECLARATION, &declaration) >= 0) {
                (void) declaration_parse(declaration, &gate->declaration);
                gate->digest = declaration_digest(declaration);
        }
        if (text_file_read(STATE_DIR "/" GATE_FENCEABLE, &old_list) >= 0)
                (void) policy_parse_fenceable(old_list, &gate->old_list);
}

static void load(Gate *gate, Rules *rules) {
        load_stored(gate);
        /* The executor reports the mistakes in these files. */
        log_set_max_level(LOG_ERR);
        (void) rules_load(CONFDIR, rules, &(ConfError){});
        log_set_max_level(LOG_INFO);
        gate->groups = TAKE(rules->policy, NULL);
}

void gate_load_lists(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        load(ret, &rules);
}

bool gate_load(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        if (!socket_is_enabled())
                return false;
        load(ret, &rules);
        if (ret->old_list || may_exist(STATE_DIR "/" GATE_DECLARATION))
                return true;
        /* This host is new or reinstalled, so its peers may treat it as down. Nothing would open the gate of one without peers. */
        return rules.settings && backend_kind_has_peers(rules.settings->backend) &&
               access(EXEC_RUN_DIR "/" OLD_INVENTORY_NAME, F_OK) < 0;
}

void gate_done(Gate *gate) {
        declaration_done(&gate->declaration);
        gate->groups = policy_unref(gate->groups);
        gate->old_list = policy_unref(gate->old_list);
}

bool gate_is_open(void) {
        return access(GATE_DIR "/" GATE_OPEN, F_OK) == 0;
}

bool gate_lifting_is_unnoticed(void) {
        return access(GATE_DIR "/" GATE_REASON, F_OK) == 0 && !gate_is_open() && !socket_is_enabled();
}

int gate_marker_create(const char *path, bool durable) {
        _cleanup_free_ char *copy = strdup(path);

        if (!copy)
                return -ENOMEM;
        const char *directory = dirname(copy);
        (void) mkdir(directory, 0755);
        _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
        if (fd < 0)
                return -errno;
        if (!durable)
                return 0;
        _cleanup_close_ int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        return dir < 0 || fsync(fd) < 0 || fsync(dir) < 0 ? -errno : 0;
}

static char *find_text(xmlDocPtr doc, const char *xpath) {
        _cleanup_(xmlXPathFreeContextp) xmlXPathContextPtr context = doc ? xmlXPathNewContext(doc) : NULL;
        _cleanup_(xmlXPathFreeObjectp) xmlXPathObjectPtr found =
                context ? xmlXPathEvalExpression((const xmlChar *) xpath, context) : NULL;

        return found && found->stringval ? strdup((const char *) found->stringval) : NULL;
}

GateDomain gate_match(const Gate *gate, const char *name, const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        _cleanup_free_ char *uuid =
                find_text(doc, "translate(normalize-space(" DOMAIN "/uuid), 'ABCDEF', 'abcdef')");
        char labels[LABELS_SIZE];
        GateDomain d = {};

        /* Invalid XML gives no flaw: the executor may have read the labels, and told the peers that the domain is held. */
        labels_from_domain(xml_first(doc ? xmlDocGetRootElement(doc) : NULL, DOMAIN, ""), labels);
        if (uuid && wire_is_uuid(uuid))
                memcpy(d.uuid, uuid, sizeof(d.uuid));
        const PolicyDomain domain = { name, d.uuid, labels };
        d.fenceable = declaration_lists(&gate->declaration, d.uuid, name) ||
                      (gate->groups && policy_is_fenceable(gate->groups, &domain)) ||
                      (gate->old_list && policy_is_fenceable(gate->old_list, &domain));
        return d;
}
