/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/gate.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/xml.h"
#include "policy/settings.h"
#include "protocol/wire.h"
#include "qemu/labels-xml.h"
#include "state/files.h"

#define DOMAIN "(/domain|/domstatus/domain)"

static bool socket_is_enabled(void) {
        return path_may_exist(CLUSTER_ENABLED_PATH) || path_may_exist(AMQP_ENABLED_PATH);
}

static bool may_have_declaration(void) {
        return state_time(DIR_EXEC_STATE, GATE_DECLARATION) != 0;
}

/* False if there is no valid list. */
static bool load_stored(Gate *gate) {
        _cleanup_free_ char *declaration = NULL, *old_list = NULL;
        bool is_valid = false;

        if (state_read(DIR_EXEC_STATE, GATE_DECLARATION, &declaration) >= 0) {
                is_valid = declaration_parse(declaration, &gate->declaration) >= 0;
                gate->digest = declaration_digest(declaration);
        }
        if (state_read(DIR_EXEC_STATE, GATE_FENCEABLE, &old_list) >= 0)
                (void) policy_parse_fenceable(old_list, &gate->old_list);
        return is_valid || gate->old_list;
}

/* Without a stored list, one invalid group must not let the members of the others pass. */
static void load_lists(Gate *gate, Rules *rules) {
        InvalidGroups invalid = load_stored(gate) ? INVALID_GROUPS_FAIL : INVALID_GROUPS_SKIP;

        /* The executor reports the mistakes in these files. */
        int level = log_mute_warnings();
        (void) rules_load(CONFDIR, invalid, rules, &(ConfError){});
        log_set_max_level(level);
        gate->groups = TAKE(rules->policy, NULL);
}

void gate_load_lists(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        load_lists(ret, &rules);
}

bool gate_load(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        if (!socket_is_enabled())
                return false;
        load_lists(ret, &rules);
        if (ret->old_list || may_have_declaration())
                return true;
        /* This host is new or reinstalled, so its peers may treat it as down. Nothing would open the gate of one without peers. */
        return rules.settings && settings_may_have_peers(rules.settings, "");
}

bool gate_is_enforced(void) {
        _cleanup_(gate_done) Gate gate = {};

        return socket_is_enabled() && (may_have_declaration() || gate_load(&gate));
}

void gate_done(Gate *gate) {
        declaration_done(&gate->declaration);
        gate->groups = policy_unref(gate->groups);
        gate->old_list = policy_unref(gate->old_list);
}

bool gate_is_only_host(void) {
        Settings *settings = NULL;
        int level = log_mute_warnings();

        if (settings_load_directory(CONFDIR, &settings, &(ConfError){}) < 0)
                (void) settings_load_directory(LAST_GOOD_CONF_DIR, &settings, &(ConfError){});
        log_set_max_level(level);
        bool is_only_host = settings && settings->only_host;
        settings_free(settings);
        return is_only_host;
}

bool gate_is_open(void) {
        return state_exists(DIR_GATE, GATE_OPEN);
}

GateDomain gate_match(const Gate *gate, const char *name, const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        xmlNodePtr root = doc ? xmlDocGetRootElement(doc) : NULL;
        _cleanup_nodes_ xmlXPathObjectPtr found =
                xml_select(root, "translate(normalize-space(" DOMAIN "/uuid), 'ABCDEF', 'abcdef')", "");
        const char *uuid = found ? (const char *) found->stringval : NULL;
        char labels[LABELS_SIZE];
        GateDomain d = {};

        /* Invalid XML gives no flaw: the executor may have read the labels, and told the peers that the domain is held. */
        labels_from_domain(xml_first(root, DOMAIN, ""), labels);
        if (uuid && wire_is_uuid(uuid))
                memcpy(d.uuid, uuid, sizeof(d.uuid));
        const PolicyDomain domain = { name, d.uuid, labels };
        d.fenceable = declaration_lists(&gate->declaration, d.uuid, name) ||
                      (gate->groups && policy_is_fenceable(gate->groups, &domain)) ||
                      (gate->old_list && policy_is_fenceable(gate->old_list, &domain));
        return d;
}

bool gate_is_overridden(void) {
        _cleanup_free_ char *text = state_text(DIR_GATE, GATE_OPEN);

        return text && streq(text, GATE_OVERRIDDEN);
}
