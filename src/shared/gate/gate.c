/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/gate.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "basic/xml.h"
#include "policy/settings.h"
#include "protocol/wire.h"
#include "qemu/labels-xml.h"

#include <fcntl.h>

#define DOMAIN "(/domain|/domstatus/domain)"

static bool socket_is_enabled(void) {
        return path_may_exist(CLUSTER_ENABLED_PATH) || path_may_exist(AMQP_ENABLED_PATH);
}

/* False if there is no valid list. */
static bool load_stored(Gate *gate) {
        _cleanup_free_ char *declaration = NULL, *old_list = NULL;
        bool is_valid = false;

        if (text_file_read(STATE_DIR "/" GATE_DECLARATION, &declaration) >= 0) {
                is_valid = declaration_parse(declaration, &gate->declaration) >= 0;
                gate->digest = declaration_digest(declaration);
        }
        if (text_file_read(STATE_DIR "/" GATE_FENCEABLE, &old_list) >= 0)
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
        if (ret->old_list || path_may_exist(STATE_DIR "/" GATE_DECLARATION))
                return true;
        /* This host is new or reinstalled, so its peers may treat it as down. Nothing would open the gate of one without peers. */
        return rules.settings && settings_may_have_peers(rules.settings, "") &&
               access(EXEC_RUN_DIR "/" OLD_INVENTORY_NAME, F_OK) < 0;
}

bool gate_is_enforced(void) {
        _cleanup_(gate_done) Gate gate = {};

        return socket_is_enabled() && (path_may_exist(STATE_DIR "/" GATE_DECLARATION) || gate_load(&gate));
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
        return access(GATE_DIR "/" GATE_OPEN, F_OK) == 0;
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

/* See "Files" in docs/host-states.md. */
enum { INVENTORY_FLAG_RUNNING = 1 << 1 };

bool gate_is_overridden(void) {
        char text[sizeof(GATE_OVERRIDDEN)];

        return read_file_string(AT_FDCWD, GATE_DIR "/" GATE_OPEN, O_NOFOLLOW, text, sizeof(text)) > 0 &&
               streq(text, GATE_OVERRIDDEN);
}

typedef struct RunningDomain {
        const char *uuid, *name;
        uint64_t node;
} RunningDomain;

/* False unless the line is that of a running domain. */
static bool parse_running(char *line, RunningDomain *d) {
        d->uuid = strsep(&line, " ");
        char *numbers = strsep(&line, "\t");
        uint64_t seen, flags;

        (void) strsep(&line, "\t"); /* the labels */
        d->name = line;
        return line && text_take_number(&numbers, UINT64_MAX, &seen) &&
               text_take_number(&numbers, UINT32_MAX, &flags) &&
               text_take_number(&numbers, UINT32_MAX, &d->node) && flags & INVENTORY_FLAG_RUNNING;
}

static bool line_runs_elsewhere(char *line, const char *uuid, const char *name) {
        RunningDomain d;

        return parse_running(line, &d) && d.node != 0 && d.node != UINT32_MAX &&
               (uuid_equal(d.uuid, uuid) || streq(d.name, name));
}

bool inventory_text_runs_elsewhere(const char *text, const char *uuid, const char *name) {
        _cleanup_free_ char *copy = strdup(text);

        for (char *rest = copy; rest;)
                if (line_runs_elsewhere(strsep(&rest, "\n"), uuid, name))
                        return true;
        return !copy;
}

static bool read_inventory(char **ret) {
        return text_file_read(EXEC_RUN_DIR "/inventory.pending", ret) >= 0 ||
               text_file_read(STATE_DIR "/inventory", ret) >= 0;
}

bool held_was_seen_elsewhere(const char *uuid, const char *name) {
        _cleanup_free_ char *text = NULL;

        return read_inventory(&text) && inventory_text_runs_elsewhere(text, uuid, name);
}

int inventory_count_running(uint32_t node) {
        _cleanup_free_ char *text = NULL;
        char word[16];
        int n = 0;

        if (node == 0 || !read_inventory(&text))
                return -ENODATA;
        (void) snprintf(word, sizeof(word), " %u ", node);
        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                RunningDomain d;

                if (starts_with(line, "complete ") && strstr(line, word))
                        return n;
                n += parse_running(line, &d) && d.node == node;
        }
        return -ENODATA;
}
