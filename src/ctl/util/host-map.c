/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/host-map.h"
#include "basic/text-file.h"
#include "protocol/wire.h"
#include "util/output.h"

static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

bool host_map_is_plain(const char *name) {
        return name && *name && name[strspn(name, plain)] == '\0';
}

/* A request has room for WIRE_TARGET_MAX bytes. */
static const char *target_of(const HostMapEntry *e) {
        return host_map_is_plain(e->name) && wire_target_is_valid(e->name) ? e->name : e->uuid;
}

const char *host_map_node(const HostMapEntry *e) {
        const char *node = e->node ? e->node : e->name;

        return host_map_is_plain(node) && target_of(e) ? node : NULL;
}

char *host_map_format(const HostMapEntry *entries, size_t n) {
        const char *separator = "";
        char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return NULL;
        for (const HostMapEntry *e = entries; e && e < entries + n; e++)
                if (host_map_node(e)) {
                        (void) fprintf(f, "%s%s:%s", separator, host_map_node(e), target_of(e));
                        separator = ";";
                }
        if (text_stream_close(f) >= 0)
                return text;
        free(text);
        return NULL;
}

void host_map_device_id(const char *group, char ret[static DEVICE_ID_SIZE]) {
        (void) snprintf(ret, DEVICE_ID_SIZE, "fence-%s", group);
        for (char *p = ret; *p; p++)
                if (!strchr(plain, *p))
                        *p = '_';
}

static Identity identify(const NodeScope *scope, const char *word) {
        return scope->identify ? scope->identify(scope->userdata, word) : identity_of_word(word);
}

static bool is_in_scope(const NodeScope *scope, const GroupFile *g) {
        return !scope->group || streq(scope->group, g->name);
}

static bool names_domain(const NodeScope *scope, const char *word) {
        if (identify(scope, word).uuid || policy_word_is_label(word))
                return true;
        for (size_t i = 0; i < scope->groups->n; i++)
                if (is_in_scope(scope, &scope->groups->list[i]) &&
                        group_file_member(&scope->groups->list[i], identity_of_word(word)))
                        return true;
        return false;
}

/* For a word of Nodes=: its domain if it has this node, else NULL. Pacemaker ignores the case of node names. */
static char *domain_of_node(const char *pair, const char *node) {
        const char *separator = strrchr(pair, '=');

        if (!separator || separator == pair || !*node || strcasecmp(separator + 1, node) != 0)
                return NULL;
        return must(strndup(pair, (size_t) (separator - pair)));
}

int host_map_resolve(const NodeScope *scope, const char *word, char **ret_domain, char **ret_error) {
        size_t n_groups = names_domain(scope, word) ? 0 : scope->groups->n;
        _cleanup_free_ char *found = NULL;
        const char *found_in = NULL;

        for (size_t i = 0; i < n_groups; i++) {
                const GroupFile *g = &scope->groups->list[i];

                for (size_t k = 0; is_in_scope(scope, g) && k < g->words[GROUP_NODES].n; k++) {
                        _cleanup_free_ char *domain =
                                domain_of_node(g->words[GROUP_NODES].list[k].text, word);

                        if (domain && !found) {
                                found = TAKE(domain, NULL);
                                found_in = g->name;
                        } else if (domain && !group_word_is_domain(domain, identify(scope, found))) {
                                *ret_error = text_format(
                                        "The node %s is %s in the group %s, and %s in the group %s. Give the domain instead.",
                                        word, found, found_in, domain, g->name);
                                return -ENOTUNIQ;
                        }
                }
        }
        *ret_domain = must(strdup(found ? found : word));
        return found != NULL;
}
