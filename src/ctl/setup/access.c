/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/access.h"

/* Only a domain with a UUID counts as identified. */
#define UNKNOWN_UUID "00000000-0000-0000-0000-000000000000"

enum { NAMED_MAX = 8 };

static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON, ACTION_STATUS, ACTION_LIST };

void access_done(Access *a) {
        for (size_t i = 0; i < a->n_parties; i++) {
                free(a->parties[i].name);
                free(a->parties[i].from);
        }
        for (size_t i = 0; i < a->n_rows; i++) {
                free(a->rows[i].requesters);
                free(a->rows[i].targets);
        }
        free(a->parties);
        free(a->rows);
        *a = (Access){};
}

/* The parties */

static Party *add_party(Access *a, PartyKind kind, const char *name, const Requester *requester) {
        a->parties = must(array_grow(a->parties, a->n_parties, sizeof(*a->parties)));
        Party *p = &a->parties[a->n_parties++];

        *p = (Party){ .kind = kind, .name = must(strdup(name)), .as = { *requester, *requester } };
        return p;
}

static void add_target(Access *a, PartyKind kind, const char *name, const char *uuid, const char *labels) {
        Requester requester = {};

        requester_set_domain(&requester, name, uuid, labels);
        (void) add_party(a, kind, name, &requester);
        a->n_targets++;
}

static PolicyDomain domain_of(const Party *p) {
        return (PolicyDomain){ p->name, p->as->uuid, p->as->labels };
}

static void add_domain_word(Access *a, const char *word) {
        bool is_label = policy_word_is_label(word), is_uuid = conf_list_is_uuid(word);
        char uuid[WIRE_UUID_SIZE + 1];

        for (size_t i = 0; i < a->n_targets; i++) {
                const PolicyDomain domain = domain_of(&a->parties[i]);

                if (is_uuid ? policy_word_matches(word, &domain) : streq(word, domain.name))
                        return;
        }
        if (is_label)
                add_target(a, PARTY_LABEL, word, UNKNOWN_UUID, word + strlen(LABEL_PREFIX));
        else if (conf_list_dashless_uuid(word, uuid))
                add_target(a, PARTY_DOMAIN, word, uuid, "");
        else
                add_target(a, PARTY_DOMAIN, word, wire_is_uuid(word) ? word : UNKNOWN_UUID, "");
}

static void add_uuid_source(Access *a, const char *word) {
        if (conf_list_is_uuid(word))
                add_domain_word(a, word);
}

static void add_keys(Access *a, const Keys *keys) {
        for (const Key *key = keys->list; key && key < keys->list + keys->n; key++) {
                const Key *first[] = { keys_first_equal(keys, key, BEFORE),
                        keys_first_equal(keys, key, AFTER) };

                if (key != (first[BEFORE] ?: first[AFTER]))
                        continue;
                Party *p = add_party(a, PARTY_KEY, key->name, &(Requester){});
                if (keys_find(keys, key->name, !key->next))
                        p->generation = key->next ? "new" : "old";
                for (Moment when = BEFORE; when < _MOMENT_MAX; when++)
                        COPY_STRING(p->as[when].key, first[when] ? first[when]->name : "");
        }
}

/* An address accepts every key. A CID identifies its domain, and needs none. */
static void add_address_source(Access *a, const char *word) {
        _cleanup_free_ char *address = must(strndup(word, strcspn(word, "/")));
        Requester from;

        for (size_t i = a->n_targets; i < a->n_parties; i++)
                if (a->parties[i].from && streq(a->parties[i].from, word))
                        return;
        if (requester_parse(address, &from, &(const char *){ NULL }) < 0 || from.family == AF_UNSPEC)
                return;
        if (from.family == AF_VSOCK) {
                requester_set_domain(&from, "", UNKNOWN_UUID, "");
                add_party(a, PARTY_CID, "", &from)->from = must(strdup(word));
                return;
        }
        for (size_t i = a->n_targets; i < a->n_parties && !a->parties[i].from; i++) {
                Party *p = add_party(a, PARTY_KEY, a->parties[i].name, &from);

                p->generation = a->parties[i].generation;
                p->from = must(strdup(word));
                p->anywhere = i;
                for (Moment when = BEFORE; when < _MOMENT_MAX; when++)
                        COPY_STRING(p->as[when].key, a->parties[i].as[when].key);
        }
}

static void add_words(Access *a, const AccessRules rules[static _MOMENT_MAX], GroupKey key,
        void (*add)(Access *a, const char *word)) {
        for (Moment when = BEFORE; when < _MOMENT_MAX; when++)
                for (size_t i = 0; i < rules[when].n_groups; i++)
                        for (size_t k = 0; k < rules[when].groups[i].words[key].n; k++)
                                add(a, rules[when].groups[i].words[key].list[k].text);
}

/* The comparison */

static int parse_rules(
        const AccessRules *rules, const NeverList *never, Policy **ret, ConfError *ret_error) {
        _cleanup_free_ GroupText *texts = must(calloc(rules->n_groups + 1, sizeof(*texts)));

        for (size_t i = 0; i < rules->n_groups; i++)
                texts[i] =
                        (GroupText){ rules->groups[i].name, rules->groups[i].path, rules->groups[i].text };
        int r = policy_parse(
                texts, rules->n_groups, rules->policy_default, never->entries.words, ret, ret_error);
        return r < 0 ? r : policy_add_never_aliases(*ret, never->aliases.words);
}

/* The actions that one requester may request for one target. */
typedef struct Rights {
        uint8_t at[_MOMENT_MAX];
} Rights;

/* groups: those of each target. Most are in none of the requester's, so the policy is not asked about them. */
static void ask_policy(const Access *a, const Policy *policy, Moment when, const PolicyGroupSet *groups,
        const Party *requester, Rights *rights) {
        size_t n_groups = policy_n_groups(policy);
        PolicyScope scopes[ELEMENTSOF(actions)];

        for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                policy_scope(policy, &requester->as[when], actions[i], &scopes[i]);
        for (size_t k = 0; k < a->n_targets; k++) {
                if (n_groups > 0 && !policy_groups_overlap(policy, &scopes->sources, &groups[k]))
                        continue;
                const PolicyDomain target = domain_of(&a->parties[k]);

                for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                        if (policy_scope_check(&scopes[i], &target) == VERDICT_ALLOW)
                                rights[k].at[when] |= (uint8_t) (1U << actions[i]);
        }
}

static void ask_about_all(const Access *a, const Policy *policy, Moment when, Rights *all) {
        _cleanup_free_ PolicyGroupSet *groups = must(calloc(a->n_targets, sizeof(*groups)));

        for (size_t k = 0; k < a->n_targets; k++) {
                const PolicyDomain target = domain_of(&a->parties[k]);

                groups[k] = policy_groups_of(policy, &target);
        }
        for (size_t i = 0; i < a->n_parties; i++)
                ask_policy(a, policy, when, groups, &a->parties[i], all + i * a->n_targets);
}

/* One line of n_targets for each party. A key from an address has only what differs from that key anywhere. */
static Rights *find_rights(const Access *a, const Policy *before, const Policy *after) {
        Rights *all = must(calloc(a->n_parties, a->n_targets * sizeof(*all)));

        ask_about_all(a, before, BEFORE, all);
        ask_about_all(a, after, AFTER, all);
        for (size_t i = 0; i < a->n_parties; i++) {
                const Party *p = &a->parties[i];
                Rights *line = all + i * a->n_targets;

                for (size_t k = 0; p->anywhere > 0 && k < a->n_targets; k++)
                        if (memcmp(&line[k], &all[p->anywhere * a->n_targets + k], sizeof(*line)) == 0)
                                line[k] = (Rights){};
        }
        return all;
}

static AccessRow *find_row(const Access *a, AccessChange change, unsigned mask, const bool *targets) {
        for (size_t i = 0; i < a->n_rows; i++)
                if (a->rows[i].change == change && a->rows[i].actions == mask &&
                        memcmp(a->rows[i].targets, targets, a->n_targets) == 0)
                        return &a->rows[i];
        return NULL;
}

static void add_to_row(
        Access *a, AccessChange change, unsigned mask, size_t requester, const bool *targets) {
        AccessRow *row = find_row(a, change, mask, targets);

        if (!row) {
                a->rows = must(array_grow(a->rows, a->n_rows, sizeof(*a->rows)));
                row = &a->rows[a->n_rows++];
                *row = (AccessRow){ change, mask, must(calloc(a->n_parties, sizeof(bool))),
                        must(calloc(a->n_parties, sizeof(bool))) };
                memcpy(row->targets, targets, a->n_targets);
        }
        row->requesters[requester] = true;
}

/* Uses up the masks, one for each target. */
static void add_rows(Access *a, AccessChange change, size_t requester, uint8_t *masks) {
        _cleanup_free_ bool *targets = must(calloc(a->n_targets, sizeof(*targets)));

        for (size_t first = 0; first < a->n_targets; first++) {
                unsigned mask = masks[first];

                if (mask == 0)
                        continue;
                for (size_t k = 0; k < a->n_targets; k++) {
                        targets[k] = masks[k] == mask;
                        masks[k] = targets[k] ? 0 : masks[k];
                }
                add_to_row(a, change, mask, requester, targets);
        }
}

static uint8_t changed_actions(Rights r, AccessChange change) {
        return (change == ACCESS_GAINS ? ~r.at[BEFORE] : r.at[BEFORE]) &
               (change == ACCESS_LOSES ? ~r.at[AFTER] : r.at[AFTER]);
}

static void find_rows(Access *a, const Rights *rights) {
        _cleanup_free_ bool *as_requester = must(calloc(a->n_parties, sizeof(bool))),
                            *as_target = must(calloc(a->n_targets, sizeof(bool)));
        _cleanup_free_ uint8_t *masks = must(calloc(a->n_targets, sizeof(*masks)));

        for (AccessChange change = 0; change < _ACCESS_CHANGE_MAX; change++)
                for (size_t i = 0; i < a->n_parties; i++) {
                        for (size_t k = 0; k < a->n_targets; k++) {
                                masks[k] = changed_actions(rights[i * a->n_targets + k], change);
                                if (change != ACCESS_KEEPS && masks[k] != 0)
                                        as_requester[i] = as_target[k] = true;
                                if (!as_requester[i] && !as_target[k])
                                        masks[k] = 0;
                        }
                        add_rows(a, change, i, masks);
                }
}

int access_compare(const AccessRules rules[static _MOMENT_MAX], const NeverList *never, const Keys *keys,
        const Domains *domains, Access *ret, ConfError *ret_error) {
        _cleanup_(policy_unrefp) Policy *before = NULL, *after = NULL;
        Access a = {};

        int r = parse_rules(&rules[AFTER], never, &after, ret_error);
        if (r < 0)
                return r;
        r = parse_rules(&rules[BEFORE], never, &before, ret_error);
        if (r < 0)
                return r;

        for (const Domain *d = domains->list; d && d < domains->list + domains->n; d++)
                add_target(&a, PARTY_DOMAIN, d->name, d->uuid, d->labels);
        add_words(&a, rules, GROUP_MEMBERS, add_domain_word);
        add_words(&a, rules, GROUP_SOURCES, add_uuid_source);
        add_target(&a, PARTY_OTHERS, "", UNKNOWN_UUID, "");
        add_keys(&a, keys);
        add_words(&a, rules, GROUP_SOURCES, add_address_source);

        _cleanup_free_ Rights *rights = find_rights(&a, before, after);
        find_rows(&a, rights);
        *ret = a;
        return 0;
}

bool access_has(const Access *a, AccessChange change, size_t party, size_t target) {
        for (size_t i = 0; i < a->n_rows; i++)
                if (a->rows[i].change == change && a->rows[i].requesters[party] &&
                        (target == SIZE_MAX || a->rows[i].targets[target]))
                        return true;
        return false;
}

/* The words */

static char *describe_party(const Party *p) {
        if (p->kind == PARTY_KEY)
                return text_format("key:%s%s%s%s%s%s", p->name, p->generation ? " (" : "",
                        p->generation ?: "", p->generation ? ")" : "", p->from ? " from " : "",
                        p->from ?: "");
        return text_format("%s", p->kind == PARTY_OTHERS ? "any other domain" : p->from ?: p->name);
}

static size_t count(const bool *set, size_t n) {
        size_t found = 0;

        for (size_t i = 0; i < n; i++)
                found += set[i];
        return found;
}

/* Only domains are left out of a long list. */
static char *describe_set(const Access *a, const bool *set) {
        bool has_all_domains = count(set, a->n_targets) == a->n_targets;
        char *list = has_all_domains ? text_format("any domain") : NULL;
        size_t n_domains = 0;

        for (size_t i = has_all_domains ? a->n_targets : 0; i < a->n_parties; i++) {
                if (!set[i] || (a->parties[i].kind == PARTY_DOMAIN && ++n_domains > NAMED_MAX))
                        continue;
                _cleanup_free_ char *name = describe_party(&a->parties[i]);
                text_append(&list, ", ", name);
        }
        if (n_domains > NAMED_MAX)
                free(TAKE(list, text_format("%s and %zu more", list, n_domains - NAMED_MAX)));
        return list;
}

static char *describe_actions(unsigned mask) {
        _cleanup_free_ char *list = NULL;
        size_t n = 0;

        for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                if (mask & 1U << actions[i]) {
                        text_append(&list, ", ", action_to_string(actions[i]));
                        n++;
                }
        return n == ELEMENTSOF(actions) ? text_format("fence") : text_format("request %s for", list);
}

char *access_describe(const Access *a, const AccessRow *row) {
        static const char *const adverbs[] = {
                [ACCESS_GAINS] = "now", [ACCESS_LOSES] = "no longer", [ACCESS_KEEPS] = "still"
        };
        _cleanup_free_ char *requesters = describe_set(a, row->requesters),
                            *targets = describe_set(a, row->targets), *verb = describe_actions(row->actions);
        const char *each = count(row->targets, a->n_targets) > 1 ? "each other" : "itself";
        bool mutual =
                memcmp(row->requesters, row->targets, a->n_parties) == 0 && !row->targets[a->n_targets - 1];

        for (size_t i = 0; i < a->n_targets; i++)
                if (row->targets[i] && a->parties[i].kind == PARTY_LABEL)
                        each = "each other";
        return text_format(
                "%s may %s %s %s.", requesters, adverbs[row->change], verb, mutual ? each : targets);
}

static void put_requester(json_object *requesters, const Party *p) {
        json_object *requester = put_object(requesters, NULL);

        if (p->kind != PARTY_CID)
                put_string(requester, p->kind == PARTY_KEY ? "key" : "domain", or_null(p->name));
        if (p->generation)
                put_string(requester, "generation", p->generation);
        if (p->from)
                put_string(requester, "from", p->from);
}

void access_put(const Access *a, json_object *document) {
        static const char *const changes[] = {
                [ACCESS_GAINS] = "gains", [ACCESS_LOSES] = "loses", [ACCESS_KEEPS] = "keeps"
        };
        json_object *rows = put_array(document, "access");

        for (size_t n = 0; n < a->n_rows; n++) {
                const AccessRow *row = &a->rows[n];
                json_object *object = put_object(rows, NULL);

                put_string(object, "change", changes[row->change]);
                json_object *names = put_array(object, "actions"),
                            *requesters = put_array(object, "requesters"),
                            *targets = put_array(object, "targets");
                for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                        if (row->actions & 1U << actions[i])
                                put_string(names, NULL, action_to_string(actions[i]));
                for (size_t i = 0; i < a->n_parties; i++) {
                        if (row->requesters[i])
                                put_requester(requesters, &a->parties[i]);
                        if (row->targets[i])
                                put_string(targets, NULL, or_null(a->parties[i].name));
                }
        }
}
