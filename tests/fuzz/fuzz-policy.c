/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the group file parser. An accepted group must allow its sources its actions on its members, and nothing else.
 * A rejected one must have an error message. */

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "basic/log.h"
#include "policy/nodes.h"
#include "policy/policy-data.h"
#include "policy/settings.h"
#include "protocol/wire.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

enum { PAIRS_MAX = 16 }; /* sources and members tried against each other */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_printable(const char *text) {
        return utf8_is_printable((const uint8_t *) text, strlen(text));
}

/* A requester that matches the source, with an unrelated key unless the source names one. */
static Requester requester_of(const char *source) {
        Requester i = { .key = "\001" };
        char address[INET6_ADDRSTRLEN];

        if (strncmp(source, "key:", 4) == 0)
                check((size_t) snprintf(i.key, sizeof(i.key), "%s", source + 4) < sizeof(i.key));
        else if (strncmp(source, "cid:", 4) == 0) {
                i.family = AF_VSOCK;
                i.cid = (uint32_t) strtoul(source + 4, NULL, 10);
                check(i.cid >= 3);
        } else if (strchr(source, '/')) {
                (void) snprintf(address, sizeof(address), "%.*s", (int) strcspn(source, "/"), source);
                i.family = strchr(address, ':') ? AF_INET6 : AF_INET;
                check(inet_pton(i.family, address, i.address) == 1);
        } else {
                check(wire_is_uuid(source));
                memcpy(i.uuid, source, sizeof(i.uuid));
        }
        return i;
}

static void check_pair(const Policy *p, const char *source, const char *member) {
        const Requester who = requester_of(source), nobody = { .key = "\001" };
        bool is_label = strncmp(member, LABEL_PREFIX, strlen(LABEL_PREFIX)) == 0;
        const PolicyDomain d = { is_label || wire_is_uuid(member) ? "" : member,
                wire_is_uuid(member) ? member : "", is_label ? member + strlen(LABEL_PREFIX) : "" },
                           other = { "\002", "", "" };

        check(*member && is_printable(member));
        const NodeNames names = node_names_for(p, &who);
        const char *node = node_name_of(&names, &d);
        NodeTarget target;
        Reason why = {};
        if (node && *node && !is_label) {
                check(node_is_domain(&names, node, &d, &why));
                check(node_find_target(&names, node, &target, &why) ? wire_target_is_valid(target.text)
                                                                    : why.text[0] && is_printable(why.text));
        }
        const unsigned kills = 1U << ACTION_OFF | 1U << ACTION_REBOOT;
        for (Action a = ACTION_OFF; a < _ACTION_MAX; a++) {
                bool allowed = p->groups[0].actions & (a == ACTION_MONITOR ? kills : 1U << a);
                PolicyScope scope;

                policy_scope(p, &who, a, &scope);
                check(policy_scope_check(&scope, &d) == (allowed ? VERDICT_ALLOW : VERDICT_DENY));
                check(policy_check(p, &who, a, &d, NULL) == (allowed ? VERDICT_ALLOW : VERDICT_DENY));
                check(policy_check_requester(p, &who, a, NULL) == (allowed ? VERDICT_ALLOW : VERDICT_DENY));
                check(policy_check(p, &who, a, &other, NULL) ==
                        (a == ACTION_MONITOR && allowed ? VERDICT_ALLOW : VERDICT_DENY));
                check(policy_check(p, &nobody, a, &d, NULL) == VERDICT_DENY);
        }
}

/* Whatever the parser of Never= accepts, a policy accepts too. It reads the values of Members=. */
static void check_never(const uint8_t *data, size_t size) {
        static const ConfItem item = { "Group", "Members", never_list_parse, 0,
                CONF_LIST | CONF_REPEATABLE };
        _cleanup_(never_list_done) NeverList l = {};
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_ALLOW);
        const char *reason = NULL;

        check(p);
        if (conf_parse("fuzz.conf", (const char *) data, size, &item, 1, &l, &(ConfError){}) == -ENOMEM)
                return;
        for (size_t i = 0; i < l.entries.n; i++)
                check(policy_add_never(p, l.entries.words[i], &reason) == 0);
        check(policy_add_never_aliases(p, l.aliases.words) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(policy_unrefp) Policy *p = policy_new(POLICY_DEFAULT_ALLOW);
        ConfError e = {};
        int r;

        check(p);
        log_set_max_level(LOG_ERR);
        check_never(data, size);
        r = policy_parse_group(p, "fuzz", "fuzz.conf", (const char *) data, size, &e);
        check(r == 0 || r == -EBADMSG);
        if (r < 0) {
                check(e.message[0] && is_printable(e.message));
                return 0;
        }
        policy_sort(p);
        check(p->groups[0].actions != 0);
        for (size_t s = 0; s < p->sources.n && s < PAIRS_MAX; s++)
                for (size_t m = 0; m < p->members.n && m < PAIRS_MAX; m++)
                        check_pair(p, p->sources.entries[s].text, p->members.entries[m].text);
        return 0;
}
