/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/declaration.h"

#include "basic/hash.h"
#include "basic/text-file.h"
#include "policy/policy-data.h"

#include <inttypes.h>

#define HEADER  "fence-virt declaration 1"
#define TRAILER "end"

/* Sets of words */

static void word_set_done(WordSet *set) {
        for (size_t i = 0; i < set->n; i++)
                free(set->list[i]);
        free(set->list);
        *set = (WordSet){};
}

/* word_set_sort() must follow. A word that cannot be a line of the text is left out. */
static int word_set_add(WordSet *set, const char *word) {
        if (!word[0] || strchr(word, '\n'))
                return 0;
        char **list = array_grow(set->list, set->n, sizeof(*list));
        if (!list)
                return -ENOMEM;
        set->list = list;
        char *copy = strdup(word);
        if (!copy)
                return -ENOMEM;
        set->list[set->n++] = copy;
        return 0;
}

static int compare_words(const void *a, const void *b) {
        return strcmp(*(char *const *) a, *(char *const *) b);
}

static void word_set_sort(WordSet *set) {
        size_t n = 0;

        if (set->n > 0)
                qsort(set->list, set->n, sizeof(*set->list), compare_words);
        for (size_t i = 0; i < set->n; i++)
                if (n > 0 && streq(set->list[n - 1], set->list[i]))
                        free(set->list[i]);
                else
                        set->list[n++] = set->list[i];
        set->n = n;
}

static bool word_set_has(const WordSet *set, const char *word) {
        return set->n > 0 && bsearch(&word, set->list, set->n, sizeof(*set->list), compare_words);
}

/* Adds the words of `from`; with `filter`, only those that it has (or lacks, if `wanted` is false). */
static int word_set_add_all(WordSet *set, const WordSet *from, const WordSet *filter, bool wanted) {
        for (size_t i = 0; i < from->n; i++) {
                if (filter && word_set_has(filter, from->list[i]) != wanted)
                        continue;
                if (word_set_add(set, from->list[i]) < 0)
                        return -ENOMEM;
        }
        word_set_sort(set);
        return 0;
}

/* Sets of domains. UUIDs are in lower case. */

static void domain_set_done(DomainSet *set) {
        word_set_done(&set->uuids);
        word_set_done(&set->names);
}

static void domain_set_sort(DomainSet *set) {
        word_set_sort(&set->uuids);
        word_set_sort(&set->names);
}

static int add_uuid(DomainSet *set, const char *uuid) {
        char lower[WIRE_UUID_SIZE + 1];

        if (!wire_is_uuid(uuid))
                return 0;
        policy_uuid_text(uuid, lower);
        return word_set_add(&set->uuids, lower);
}

static bool has_uuid(const DomainSet *set, const char *uuid) {
        char lower[WIRE_UUID_SIZE + 1];

        if (!wire_is_uuid(uuid))
                return false;
        policy_uuid_text(uuid, lower);
        return word_set_has(&set->uuids, lower);
}

static int add_domain(DomainSet *set, const PolicyDomain *domain) {
        return add_uuid(set, domain->uuid) < 0 ? -ENOMEM : word_set_add(&set->names, domain->name);
}

static bool has_domain(const DomainSet *set, const char *uuid, const char *name) {
        return has_uuid(set, uuid) || word_set_has(&set->names, name);
}

/* Adds the domains of `from`; with `filter`, only those words that it has too. */
static int domain_set_add_all(DomainSet *set, const DomainSet *from, const DomainSet *filter) {
        if (word_set_add_all(&set->uuids, &from->uuids, filter ? &filter->uuids : NULL, true) < 0)
                return -ENOMEM;
        return word_set_add_all(&set->names, &from->names, filter ? &filter->names : NULL, true);
}

/* Sets of hosts */

bool host_set_has(const HostSet *set, uint32_t node) {
        for (size_t i = 0; i < set->n; i++)
                if (set->nodes[i] == node)
                        return true;
        return false;
}

void host_set_add(HostSet *set, uint32_t node) {
        size_t i = set->n;

        if (set->n == ELEMENTSOF(set->nodes) || host_set_has(set, node))
                return;
        for (; i > 0 && set->nodes[i - 1] > node; i--)
                set->nodes[i] = set->nodes[i - 1];
        set->nodes[i] = node;
        set->n++;
}

bool host_set_equal(const HostSet *a, const HostSet *b) {
        return a->n == b->n && memcmp(a->nodes, b->nodes, a->n * sizeof(*a->nodes)) == 0;
}

/* Declarations */

void declaration_done(Declaration *d) {
        domain_set_done(&d->listed);
        domain_set_done(&d->excepted);
        *d = (Declaration){};
}

/* A word of Members= or Never= as a domain of which nothing else is known. A label gives one that nothing matches. */
static PolicyDomain domain_of_word(const char *word) {
        if (wire_is_uuid(word))
                return (PolicyDomain){ "", word, "" };
        return (PolicyDomain){ starts_with(word, LABEL_PREFIX) ? "" : word, "", "" };
}

static int collect_fenceable(const Policy *policy, const DeclaredDomain *domains, size_t n, DomainSet *set) {
        for (size_t i = 0; i < policy->members.n; i++) {
                const PolicyDomain member = domain_of_word(policy->members.entries[i].text);

                if (policy_is_fenceable(policy, &member) && add_domain(set, &member) < 0)
                        return -ENOMEM;
        }
        for (size_t i = 0; i < n; i++)
                if (policy_is_fenceable(policy, &domains[i].domain) &&
                        add_domain(set, &domains[i].domain) < 0)
                        return -ENOMEM;
        domain_set_sort(set);
        return 0;
}

/* The words under which the gate would hold a local domain that cannot be fenced. One that has the UUID of a member is that member,
 * even if its definition here lacks the label. */
static int collect_spared(const Policy *policy, const DeclaredDomain *domains, size_t n,
        const DomainSet *fenceable, DomainSet *set) {
        for (size_t i = 0; i < n; i++) {
                const PolicyDomain *domain = &domains[i].domain;

                if (!domains[i].is_local)
                        continue;
                if ((policy_protects(policy, domain) || !has_uuid(fenceable, domain->uuid)) &&
                        add_domain(set, domain) < 0)
                        return -ENOMEM;
        }
        domain_set_sort(set);
        return 0;
}

static int collect_protected(const Policy *policy, const DeclaredDomain *domains, size_t n, DomainSet *set) {
        for (size_t i = 0; i < policy->never.n; i++) {
                const PolicyDomain word = domain_of_word(policy->never.entries[i].text);

                if (add_domain(set, &word) < 0)
                        return -ENOMEM;
        }
        for (size_t i = 0; i < n; i++)
                if (policy_protects(policy, &domains[i].domain) && add_uuid(set, domains[i].domain.uuid) < 0)
                        return -ENOMEM;
        domain_set_sort(set);
        return 0;
}

int declaration_build(const Policy *policy, const DeclaredDomain *domains, size_t n, Declaration *ret) {
        _cleanup_(domain_set_done) DomainSet fenceable = {}, spared = {};
        _cleanup_(declaration_done) Declaration d = {
                .all = policy->n_groups == 0 && policy->policy_default == POLICY_DEFAULT_ALLOW,
        };

        if (collect_fenceable(policy, domains, n, &fenceable) < 0 ||
                collect_spared(policy, domains, n, &fenceable, &spared) < 0 ||
                word_set_add_all(&d.listed.uuids, &fenceable.uuids, &spared.uuids, false) < 0 ||
                word_set_add_all(&d.listed.names, &fenceable.names, &spared.names, false) < 0 ||
                (d.all && collect_protected(policy, domains, n, &d.excepted) < 0))
                return -ENOMEM;
        *ret = TAKE(d, (Declaration){});
        return 0;
}

int declaration_merge(const Declaration *older, const Declaration *newer, Declaration *ret) {
        _cleanup_(declaration_done) Declaration d = {
                .turn_usec = newer->turn_usec,
                .hosts = newer->hosts,
                .hosts_changed = older->hosts_changed ||
                                 (older->hosts.n > 0 && !host_set_equal(&older->hosts, &newer->hosts)),
                .all = older->all || newer->all,
        };
        const DomainSet *excepted = newer->all ? &newer->excepted : &older->excepted;

        memcpy(d.machine, newer->machine, sizeof(d.machine));
        memcpy(d.system_uuid, newer->system_uuid, sizeof(d.system_uuid));
        d.uuid_is_from_firmware = newer->uuid_is_from_firmware;
        if (domain_set_add_all(&d.listed, &older->listed, NULL) < 0 ||
                domain_set_add_all(&d.listed, &newer->listed, NULL) < 0 ||
                (d.all &&
                        domain_set_add_all(&d.excepted, excepted, older->all ? &older->excepted : NULL) < 0))
                return -ENOMEM;
        *ret = TAKE(d, (Declaration){});
        return 0;
}

int declaration_add_uuid_of_name(Declaration *d, const char *uuid, const char *name) {
        if (!word_set_has(&d->listed.names, name) || has_uuid(&d->listed, uuid))
                return 0;
        int r = add_uuid(&d->listed, uuid);
        word_set_sort(&d->listed.uuids);
        return r;
}

bool declaration_lists(const Declaration *d, const char *uuid, const char *name) {
        bool may_be_excepted = has_domain(&d->excepted, uuid, name) || (!name[0] && d->excepted.names.n > 0);

        return has_domain(&d->listed, uuid, name) || (d->all && !may_be_excepted);
}

bool declaration_covers(const Declaration *d, const Policy *policy, const char *uuid, const char *name) {
        if (!declaration_lists(d, uuid, name))
                return false;
        return !name[0] || !policy_is_fenceable(policy, &(PolicyDomain){ name, "", "" }) ||
               declaration_lists(d, "", name);
}

/* The text */

typedef struct Section {
        const char *prefix;
        size_t offset; /* of its WordSet */
} Section;

/* Exceptions come first: a truncated text must not list more than was declared. */
static const Section sections[] = {
        { "except-uuid ", offsetof(Declaration, excepted.uuids) },
        { "except-name ", offsetof(Declaration, excepted.names) },
        { "uuid ", offsetof(Declaration, listed.uuids) },
        { "name ", offsetof(Declaration, listed.names) },
};

static WordSet *words_of(const Declaration *d, const Section *section) {
        return (WordSet *) ((const char *) d + section->offset);
}

int declaration_format(const Declaration *d, char **ret) {
        _cleanup_free_ char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return -ENOMEM;
        (void) fprintf(f, HEADER "\nmachine %s\n", d->machine);
        /* Declaration 1 has no keyword for the source of the UUID, so a repeated line stands for the firmware. */
        for (int i = 0; d->system_uuid[0] && i < (d->uuid_is_from_firmware ? 2 : 1); i++)
                (void) fprintf(f, "system %s\n", d->system_uuid);
        if (d->turn_usec > 0)
                (void) fprintf(f, "turn %" PRIu64 "\n", d->turn_usec);
        for (size_t i = 0; i < d->hosts.n; i++)
                (void) fprintf(f, "host %u\n", d->hosts.nodes[i]);
        if (d->hosts_changed)
                (void) fputs("hosts-changed\n", f);
        for (const Section *section = sections; section < sections + ELEMENTSOF(sections); section++)
                for (size_t i = 0; i < words_of(d, section)->n; i++)
                        (void) fprintf(f, "%s%s\n", section->prefix, words_of(d, section)->list[i]);
        (void) fprintf(f, "%s" TRAILER "\n", d->all ? "all\n" : "");
        int r = text_stream_close(f);
        if (r < 0)
                return r;
        *ret = TAKE(text, NULL);
        return 0;
}

static int parse_line(char *line, Declaration *d) {
        uint64_t number;

        for (const Section *section = sections; section < sections + ELEMENTSOF(sections); section++)
                if (starts_with(line, section->prefix))
                        return word_set_add(words_of(d, section), line + strlen(section->prefix));
        char *keyword = strsep(&line, " ");
        if (!line && streq(keyword, "all"))
                d->all = true;
        else if (!line && streq(keyword, "hosts-changed"))
                d->hosts_changed = true;
        else if (line && streq(keyword, "machine") && strlen(line) < sizeof(d->machine))
                memcpy(d->machine, line, strlen(line) + 1);
        else if (line && streq(keyword, "system") && system_uuid_is_usable(line)) {
                d->uuid_is_from_firmware = streq(d->system_uuid, line);
                memcpy(d->system_uuid, line, sizeof(d->system_uuid));
        } else if (line && streq(keyword, "turn") && text_take_number(&line, UINT32_MAX, &number) && !*line)
                d->turn_usec = number;
        else if (line && streq(keyword, "host") && text_take_number(&line, UINT32_MAX, &number) && !*line &&
                 d->hosts.n < ELEMENTSOF(d->hosts.nodes))
                host_set_add(&d->hosts, (uint32_t) number);
        else
                return -EBADMSG;
        return 0;
}

int declaration_parse(const char *text, Declaration *ret) {
        _cleanup_free_ char *copy = strdup(text);
        char *rest = copy;

        *ret = (Declaration){};
        if (!copy)
                return -ENOMEM;
        int r = streq(strsep(&rest, "\n"), HEADER) ? 0 : -EBADMSG;
        while (rest && !streq(rest, TRAILER "\n")) {
                char *line = strsep(&rest, "\n");
                int k = rest ? parse_line(line, ret) : -EBADMSG;

                r = r < 0 ? r : k;
        }
        domain_set_sort(&ret->listed);
        domain_set_sort(&ret->excepted);
        return rest ? r : -EBADMSG;
}

uint64_t declaration_digest(const char *text) {
        return hash64_add(HASH64_INIT, text) ?: 1;
}
