/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/hash.h"
#include "policy/policy-data.h"

#include <arpa/inet.h>
#include <endian.h>
#include <stdarg.h>
#include <stdio.h>

enum { SHOWN = 40 }; /* bytes of a name in a reason, which has a fixed size */

Policy *policy_new(PolicyDefault policy_default) {
        Policy *p = calloc(1, sizeof(*p));

        if (p)
                *p = (Policy){ .n_ref = 1, .policy_default = policy_default };
        return p;
}

static void table_done(PolicyTable *t) {
        for (size_t i = 0; i < t->n; i++) {
                free(t->entries[i].text);
                free(t->entries[i].node);
        }
        free(t->entries);
}

Policy *policy_ref(Policy *p) {
        p->n_ref++;
        return p;
}

Policy *policy_unref(Policy *p) {
        if (!p || --p->n_ref > 0)
                return NULL;
        table_done(&p->members);
        table_done(&p->sources);
        table_done(&p->never);
        table_done(&p->absent);
        table_done(&p->nodes);
        free(p->groups);
        free(p);
        return NULL;
}

size_t policy_n_groups(const Policy *p) {
        return p->n_groups;
}

/* Iterates over a table of p, without its aliases. */
static bool table_next(
        const Policy *p, const PolicyTable *t, size_t *i, const char **ret_text, const char **ret_group) {
        while (*i < t->n && t->entries[*i].alias)
                (*i)++;
        if (*i >= t->n)
                return false;
        const PolicyEntry *e = &t->entries[(*i)++];
        *ret_text = e->text;
        *ret_group = p->groups[e->group].name;
        return true;
}

bool policy_next_key(const Policy *p, size_t *i, const char **ret_key, const char **ret_group) {
        const char *text, *group;

        while (table_next(p, &p->sources, i, &text, &group))
                if (starts_with(text, POLICY_KEY)) {
                        *ret_key = text + strlen(POLICY_KEY);
                        *ret_group = group;
                        return true;
                }
        return false;
}

bool policy_next_member(const Policy *p, size_t *i, const char **ret_name, const char **ret_group) {
        const char *text, *group;

        while (table_next(p, &p->members, i, &text, &group))
                if (!wire_is_uuid(text) && !starts_with(text, LABEL_PREFIX)) {
                        *ret_name = text;
                        *ret_group = group;
                        return true;
                }
        return false;
}

bool policy_uses_labels(const Policy *p) {
        return p->uses_labels;
}

void policy_network_text(
        int family, const uint8_t address[static 16], unsigned bits, char ret[static POLICY_TEXT_SIZE]) {
        uint8_t network[16] = {};
        char text[INET6_ADDRSTRLEN] = "";

        memcpy(network, address, bits / 8);
        if (bits % 8 != 0)
                network[bits / 8] = (uint8_t) (address[bits / 8] & 0xff << (8 - bits % 8));
        (void) inet_ntop(family, network, text, sizeof(text));
        (void) snprintf(ret, POLICY_TEXT_SIZE, "%s/%u", text, bits);
}

void policy_uuid_text(const char *uuid, char ret[static WIRE_UUID_SIZE + 1]) {
        for (size_t i = 0; i <= WIRE_UUID_SIZE; i++)
                ret[i] = uuid[i] >= 'A' && uuid[i] <= 'F' ? (char) (uuid[i] - 'A' + 'a') : uuid[i];
}

/* Big-endian, so that the numbers sort like the strings. */
static uint64_t head_of(const char *text) {
        uint64_t head = 0;

        (void) memccpy(&head, text, '\0', sizeof(head));
        return be64toh(head);
}

/* By text, then by group. */
static int compare_entries(const void *a, const void *b) {
        const PolicyEntry *x = a, *y = b;
        int r = x->head != y->head ? (x->head > y->head ? 1 : -1) : strcmp(x->text, y->text);

        return r != 0 ? r : (x->group > y->group) - (x->group < y->group);
}

static void table_sort(PolicyTable *t) {
        for (size_t i = 0; i < t->n; i++)
                t->entries[i].head = head_of(t->entries[i].text);
        if (t->n > 0)
                qsort(t->entries, t->n, sizeof(*t->entries), compare_entries);
        for (size_t i = 1; i < t->n; i++)
                t->entries[i].again = streq(t->entries[i].text, t->entries[i - 1].text);
}

void policy_sort(Policy *p) {
        table_sort(&p->members);
        table_sort(&p->sources);
        table_sort(&p->never);
        table_sort(&p->absent);
        table_sort(&p->nodes);
}

/* Sets one bit or flag, or makes one call, for each entry that matches. Each may be NULL. */
typedef struct Matches {
        PolicyGroupSet *groups;
        bool *entries;
        PolicyVisitor visit;
        void *userdata;
} Matches;

/* False if the table does not have this text. */
static bool match_text(const PolicyTable *t, const char *text, Matches m) {
        const PolicyEntry first = { .text = (char *) text, .head = head_of(text) };
        size_t i = 0, end = t->n;

        while (i < end) {
                size_t middle = i + (end - i) / 2;

                if (compare_entries(&t->entries[middle], &first) < 0)
                        i = middle + 1;
                else
                        end = middle;
        }
        if (i == t->n || !streq(t->entries[i].text, text))
                return false;
        do {
                if (m.groups)
                        policy_group_set_add(m.groups, t->entries[i].group);
                if (m.entries)
                        m.entries[i] = true;
                if (m.visit)
                        m.visit(&t->entries[i], m.userdata);
        } while (++i < t->n && t->entries[i].again);
        return true;
}

/* The same for a domain. A name that looks like a UUID or label is ignored, or whoever can name domains could give one
 * the rights of another. */
static bool match_domain(const PolicyTable *t, const PolicyDomain *d, Matches m) {
        char text[POLICY_TEXT_SIZE];
        bool found = false;

        if (!wire_is_uuid(d->name) && !starts_with(d->name, LABEL_PREFIX))
                found = match_text(t, d->name, m);
        if (wire_is_uuid(d->uuid)) {
                policy_uuid_text(d->uuid, text);
                found |= match_text(t, text, m);
        }
        for (const char *rest = d->labels; labels_next(&rest, text);)
                found |= match_text(t, text, m);
        return found;
}

void policy_table_visit(
        const PolicyTable *t, const PolicyDomain *domain, PolicyVisitor visit, void *userdata) {
        (void) match_domain(t, domain, (Matches){ .visit = visit, .userdata = userdata });
}

bool policy_word_is_label(const char *word) {
        return starts_with(word, LABEL_PREFIX);
}

const char *policy_member_text(const char *word, char buffer[static WIRE_UUID_SIZE + 1]) {
        return conf_list_dashless_uuid(word, buffer) ? buffer : word;
}

bool policy_alias_matches(const char *word, const PolicyDomain *domain) {
        char uuid[WIRE_UUID_SIZE + 1];

        if (wire_is_uuid(word)) {
                policy_uuid_text(word, uuid);
                word = uuid;
        }
        PolicyEntry entry = { .text = (char *) word, .head = head_of(word) };
        return match_domain(&(PolicyTable){ .entries = &entry, .n = 1 }, domain, (Matches){});
}

bool policy_word_matches(const char *word, const PolicyDomain *domain) {
        char buffer[WIRE_UUID_SIZE + 1];
        const char *text = policy_member_text(word, buffer);

        return policy_alias_matches(text, domain) || (text != word && policy_alias_matches(word, domain));
}

bool policy_label_may_match(const char *word, const PolicyDomain *domain) {
        return policy_word_is_label(word) && labels_flaw(domain->labels) != LABELS_COMPLETE;
}

static bool add_groups(const PolicyTable *t, const char *text, PolicyGroupSet *groups) {
        return match_text(t, text, (Matches){ .groups = groups });
}

static bool add_groups_of_domain(const PolicyTable *t, const PolicyDomain *d, PolicyGroupSet *groups) {
        return match_domain(t, d, (Matches){ .groups = groups });
}

size_t policy_n_never(const Policy *p) {
        return p->never.n;
}

void policy_mark_never(const Policy *p, const PolicyDomain *domain, bool *matched) {
        char uuid[WIRE_UUID_SIZE + 1];

        (void) match_domain(&p->never, domain, (Matches){ .entries = matched });
        /* 32 hex digits are reported as a UUID, but may have meant this name. */
        if (conf_list_dashless_uuid(domain->name, uuid) && match_text(&p->never, domain->name, (Matches){}))
                (void) match_text(&p->never, uuid, (Matches){ .entries = matched });
}

bool policy_next_never(const Policy *p, const bool *matched, size_t *i, const char **ret_entry) {
        while (*i < p->never.n) {
                size_t k = (*i)++;

                if (!p->never.entries[k].alias && !(matched && matched[k])) {
                        *ret_entry = p->never.entries[k].text;
                        return true;
                }
        }
        return false;
}

bool policy_groups_overlap(const Policy *p, const PolicyGroupSet *a, const PolicyGroupSet *b) {
        for (size_t i = 0; 64 * i < p->n_groups; i++)
                if (a->bits[i] & b->bits[i])
                        return true;
        return false;
}

PolicyGroupSet policy_groups_of(const Policy *p, const PolicyDomain *domain) {
        PolicyGroupSet groups = {};

        (void) add_groups_of_domain(&p->members, domain, &groups);
        return groups;
}

bool policy_next_group(const Policy *p, const PolicyGroupSet *groups, size_t *i, const char **ret_group) {
        while (*i < p->n_groups) {
                size_t k = (*i)++;

                if (policy_group_set_has(groups, k)) {
                        *ret_group = p->groups[k].name;
                        return true;
                }
        }
        return false;
}

bool policy_has_member(const Policy *p, const PolicyDomain *domain) {
        return p->n_groups > 0 ? add_groups_of_domain(&p->members, domain, &(PolicyGroupSet){})
                               : p->policy_default == POLICY_DEFAULT_ALLOW;
}

static bool group_fences(const Policy *p, size_t group) {
        return p->groups[group].actions & (1U << ACTION_OFF | 1U << ACTION_REBOOT);
}

bool policy_protects(const Policy *p, const PolicyDomain *domain) {
        return match_domain(&p->never, domain, (Matches){}) ||
               (p->never_has_labels && labels_flaw(domain->labels) != LABELS_COMPLETE);
}

bool policy_is_fenceable(const Policy *p, const PolicyDomain *domain) {
        const PolicyGroupSet groups = policy_groups_of(p, domain);

        if (policy_protects(p, domain))
                return false;
        for (size_t i = 0; i < p->n_groups; i++)
                if (policy_group_set_has(&groups, i) && group_fences(p, i))
                        return true;
        return p->n_groups == 0 && p->policy_default == POLICY_DEFAULT_ALLOW;
}

/* Only a channel or a CID proves a domain. The caller of Explain may name one beside an address. */
static bool has_proven_domain(const Requester *requester) {
        return *requester->uuid && requester->family != AF_INET && requester->family != AF_INET6;
}

void policy_add_groups_of_requester(const Policy *p, const Requester *requester, PolicyGroupSet *groups) {
        const bool *prefix_used = requester->family == AF_INET ? p->prefix_used : p->prefix6_used;
        unsigned n_bits = requester->family == AF_INET ? 32 : 128;
        char text[POLICY_TEXT_SIZE];

        if (*requester->key) {
                (void) snprintf(text, sizeof(text), "key:%s", requester->key);
                (void) add_groups(&p->sources, text, groups);
        }
        if (has_proven_domain(requester) && wire_is_uuid(requester->uuid)) {
                policy_uuid_text(requester->uuid, text);
                (void) add_groups(&p->sources, text, groups);
                (void) add_groups_of_domain(&p->members,
                        &(PolicyDomain){ requester->name, requester->uuid, requester->labels }, groups);
        }
        if (requester->family == AF_VSOCK) {
                (void) snprintf(text, sizeof(text), "cid:%u", requester->cid);
                (void) add_groups(&p->sources, text, groups);
        }
        if (requester->family != AF_INET && requester->family != AF_INET6)
                return;
        for (unsigned bits = 0; bits <= n_bits; bits++)
                if (prefix_used[bits]) {
                        policy_network_text(requester->family, requester->address, bits, text);
                        (void) add_groups(&p->sources, text, groups);
                }
}

static _printf_(4, 5) Verdict
        explain_verdict(Verdict v, Reason *ret, const char *group, const char *format, ...) {
        va_list ap;

        if (!ret)
                return v;
        ret->by_labels_flaw = ret->by_never = ret->by_nodes = false;
        ret->domain = (PolicyDomain){};
        COPY_STRING(ret->group, group);
        va_start(ap, format);
        (void) vsnprintf(ret->text, sizeof(ret->text), format, ap);
        va_end(ap);
        utf8_make_printable(ret->text, strlen(ret->text)); /* a name may have been cut inside a character */
        return v;
}

/* Of the groups in both sets, the first that allows the action decides. If none of them does, the
 * last one denies it. NULL if the sets have no group in common. */
static const PolicyGroup *deciding_group(
        const Policy *p, Action action, const PolicyGroupSet *a, const PolicyGroupSet *b) {
        const PolicyGroup *group = NULL;

        for (size_t i = 0; i < ELEMENTSOF(a->bits); i++)
                /* iterates over the set bits */
                for (uint64_t both = a->bits[i] & b->bits[i]; both != 0; both &= both - 1) {
                        group = &p->groups[64 * i + (size_t) __builtin_ctzll(both)];
                        if (group->actions & 1U << action)
                                return group;
                }
        return group;
}

static Verdict decide_by_group(const PolicyGroup *g, Action action, const char *to, Reason *ret_reason) {
        return g->actions & 1U << action
                       ? explain_verdict(VERDICT_ALLOW, ret_reason, g->name, "group %s allows %s%s", g->name,
                                 action_to_string(action), to)
                       : explain_verdict(VERDICT_DENY, ret_reason, g->name, "group %s does not allow %s",
                                 g->name, action_to_string(action));
}

static bool touches_domains(Action action) {
        return action != ACTION_MONITOR && action != ACTION_NULL;
}

static Verdict check_requester(const Policy *p, const Requester *requester, Action action,
        PolicyGroupSet *sources, Reason *ret_reason) {
        if (action == ACTION_NULL)
                return explain_verdict(VERDICT_ALLOW, ret_reason, "", "null touches no domain");
        if (!action_has_target(action) && action != ACTION_LIST)
                return explain_verdict(VERDICT_DENY, ret_reason, "", "unknown action");
        if (!*requester->key && !has_proven_domain(requester))
                return explain_verdict(VERDICT_DENY, ret_reason, "",
                        "the requester has neither a key nor a verified domain");
        if (p->n_groups == 0) {
                bool allow = p->policy_default == POLICY_DEFAULT_ALLOW;

                /* Domains have vsock for other purposes, too. */
                if (allow && requester->family == AF_VSOCK && !*requester->key)
                        return explain_verdict(VERDICT_DENY, ret_reason, "",
                                "there are no groups, and over vsock Default= needs a key");
                return explain_verdict(allow ? VERDICT_ALLOW : VERDICT_DENY, ret_reason, "",
                        "there are no groups, and Default= is %s", allow ? "allow" : "deny");
        }
        policy_add_groups_of_requester(p, requester, sources);
        const PolicyGroup *group = deciding_group(p, action, sources, sources);
        if (group)
                return decide_by_group(group, action, " to its members", ret_reason);
        return explain_verdict(VERDICT_DENY, ret_reason, "", "%.*s%s%.*s is not a source of any group",
                SHOWN, *requester->source ? requester->source : "the requester",
                *requester->key ? " with key:" : "", SHOWN, requester->key);
}

static PolicyScope scope_of(const Policy *p, const Requester *requester, Action action, Reason *ret_reason) {
        bool monitors = action == ACTION_MONITOR;
        PolicyScope s = { .policy = p, .action = action };

        s.verdict = check_requester(p, requester, monitors ? ACTION_OFF : action, &s.sources, ret_reason);
        if (monitors && s.verdict != VERDICT_ALLOW)
                s.verdict = check_requester(p, requester, ACTION_REBOOT, &s.sources, ret_reason);
        return s;
}

static const char *shown_name(const PolicyDomain *domain) {
        return *domain->name ? domain->name : domain->uuid;
}

static Verdict check_groups(const PolicyScope *s, const PolicyDomain *domain, Reason *ret_reason) {
        const Policy *p = s->policy;

        if (p->n_groups == 0)
                return s->verdict;
        const PolicyGroupSet groups = policy_groups_of(p, domain);
        const PolicyGroup *group = deciding_group(p, s->action, &s->sources, &groups);
        if (group)
                return decide_by_group(group, s->action, "", ret_reason);
        LabelsFlaw flaw = labels_flaw(domain->labels);
        bool explains = p->uses_labels && flaw != LABELS_COMPLETE;
        return explain_verdict(VERDICT_DENY, ret_reason, "",
                "%.*s is not in any of the requester's groups%s%s", SHOWN, shown_name(domain),
                explains ? ": " : "", explains ? labels_explain(domain->labels) : "");
}

static Verdict deny_by_never(const PolicyDomain *domain, bool by_labels_flaw, Reason *ret_reason) {
        if (!ret_reason)
                return VERDICT_DENY;
        if (by_labels_flaw)
                (void) explain_verdict(VERDICT_DENY, ret_reason, "", "%.*s may be protected by Never=: %s",
                        SHOWN, shown_name(domain), labels_explain(domain->labels));
        else
                (void) explain_verdict(VERDICT_DENY, ret_reason, "", "%.*s is protected by Never=", SHOWN,
                        shown_name(domain));
        ret_reason->by_never = true;
        ret_reason->by_labels_flaw = by_labels_flaw;
        return VERDICT_DENY;
}

static Verdict check_domain(const PolicyScope *s, const PolicyDomain *domain, Reason *ret_reason) {
        bool fences = action_kills(s->action);

        if (s->verdict != VERDICT_ALLOW || !touches_domains(s->action))
                return s->verdict;
        if (fences && match_domain(&s->policy->never, domain, (Matches){}))
                return deny_by_never(domain, false, ret_reason);
        Verdict v = check_groups(s, domain, ret_reason);
        if (v != VERDICT_ALLOW || !fences || !policy_protects(s->policy, domain))
                return v;
        return deny_by_never(domain, true, ret_reason);
}

Verdict policy_check(const Policy *p, const Requester *requester, Action action, const PolicyDomain *domain,
        Reason *ret_reason) {
        const PolicyScope s = scope_of(p, requester, action, ret_reason);
        Verdict v = check_domain(&s, domain, ret_reason);

        if (ret_reason)
                ret_reason->domain = *domain;
        return v;
}

Verdict policy_check_requester(
        const Policy *p, const Requester *requester, Action action, Reason *ret_reason) {
        return scope_of(p, requester, action, ret_reason).verdict;
}

void policy_scope(const Policy *p, const Requester *requester, Action action, PolicyScope *ret) {
        *ret = scope_of(p, requester, action, NULL);
}

Verdict policy_scope_check(const PolicyScope *s, const PolicyDomain *domain) {
        return check_domain(s, domain, NULL);
}

bool policy_uses_addresses(const Policy *p) {
        return memchr(p->prefix_used, true, sizeof(p->prefix_used)) ||
               memchr(p->prefix6_used, true, sizeof(p->prefix6_used));
}

bool policy_next_entry(const Policy *p, size_t *i, const char **ret_entry, const char **ret_group) {
        return table_next(p, &p->members, i, ret_entry, ret_group);
}

bool policy_allows_absent(const Policy *p, const char *group, const char *entry) {
        PolicyGroupSet groups = {};
        const char *name;

        (void) match_text(&p->absent, entry, (Matches){ .groups = &groups });
        for (size_t i = 0; policy_next_group(p, &groups, &i, &name);)
                if (streq(name, group))
                        return true;
        return false;
}

bool policy_may_be_absent(const Policy *p, const char *name, const char *uuid) {
        for (size_t i = 0; i < p->absent.n; i++)
                if (policy_word_is_label(p->absent.entries[i].text))
                        return true;
        return match_domain(&p->absent, &(PolicyDomain){ name, uuid, "" }, (Matches){});
}

const char *policy_name_reading(const Policy *p, const char *group, const char *uuid) {
        char dashed[WIRE_UUID_SIZE + 1];

        for (size_t i = 0; i < p->members.n; i++) {
                const PolicyEntry *e = &p->members.entries[i];

                if (e->alias && conf_list_dashless_uuid(e->text, dashed) && uuid_equal(dashed, uuid) &&
                        streq(p->groups[e->group].name, group))
                        return e->text;
        }
        return NULL;
}

static uint64_t hash_word(const char *setting, const char *word) {
        return hash64_add(hash64_add(hash64_add(HASH64_INIT, setting), "="), word);
}

uint32_t group_name_hash(const char *name) {
        return (uint32_t) hash_word("Group", name);
}

static void add_table(const PolicyTable *t, const char *setting, GroupSummary *groups) {
        for (size_t i = 0; i < t->n; i++) {
                const PolicyEntry *e = &t->entries[i];

                if (!e->alias && (!e->again || t->entries[i - 1].group != e->group))
                        groups[e->group].digest += hash_word(setting, e->text);
        }
}

GroupSummary *policy_summarize(const Policy *p) {
        static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON, ACTION_STATUS, ACTION_LIST };
        GroupSummary *groups = calloc(p->n_groups + 1, sizeof(*groups));

        if (!groups)
                return NULL;
        for (size_t i = 0; i < p->n_groups; i++) {
                groups[i].name = p->groups[i].name;
                for (size_t k = 0; k < ELEMENTSOF(actions); k++)
                        if (p->groups[i].actions & 1U << actions[k])
                                groups[i].digest += hash_word("Actions", action_to_string(actions[k]));
        }
        add_table(&p->members, "Members", groups);
        add_table(&p->sources, "Sources", groups);
        for (size_t i = 0; i < p->sources.n; i++) {
                const PolicyEntry *e = &p->sources.entries[i];

                if (wire_is_uuid(e->text) || starts_with(e->text, "cid:"))
                        groups[e->group].has_guest_sources = true;
                else
                        groups[e->group].has_network_sources = true;
        }
        return groups;
}
