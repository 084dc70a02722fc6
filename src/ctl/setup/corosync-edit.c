/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/corosync-edit.h"
#include "util/output.h"

#include <fnmatch.h>

/* restart-units looks for it, too. */
#define HEADING "# Written by fence-virtctl connect."
#define SPACE   " \t\r"

/* Without any white space. */
static char *squeeze(const char *line) {
        char *text = must(strdup(line));
        size_t n = 0;

        for (const char *c = line; *c; c++)
                if (!strchr(SPACE, *c))
                        text[n++] = *c;
        text[n] = '\0';
        return text;
}

bool corosync_conf_is_editable(const char *conf) {
        static const char *const foreign[] = { "device{", "expected_votes:*", "quorum_votes:*",
                "ring[1-7]_addr:*" };
        _cleanup_free_ char *copy = must(strdup(conf));

        for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
                _cleanup_free_ char *text = squeeze(line);

                for (size_t i = 0; i < ELEMENTSOF(foreign); i++)
                        if (fnmatch(foreign[i], text, 0) == 0)
                                return false;
        }
        return starts_with(conf, HEADING);
}

static void append_line(char **text, const char *line) {
        text_append(text, "", line);
        text_append(text, "", "\n");
}

typedef struct Editor {
        const Nodes *wanted;
        Nodes present;
        enum { IN_OTHER = 0, IN_QUORUM, IN_NODELIST } section;
        unsigned depth;
        char *result, *node; /* node: the lines of an unfinished node section */
        uint32_t id; /* in that */
} Editor;

static void end_section(Editor *e) {
        if (e->section == IN_QUORUM && e->wanted->n == 2)
                append_line(&e->result, "    two_node: 1");
        for (const Node *node = e->wanted->list;
                e->section == IN_NODELIST && node < e->wanted->list + e->wanted->n; node++) {
                if (nodes_get(&e->present, node->id))
                        continue;
                _cleanup_free_ char *text = text_format(
                        "    node {\n        name: %s\n        nodeid: %u\n        ring0_addr: %s\n    }",
                        node->name, node->id, node->addresses[0]);
                append_line(&e->result, text);
        }
        e->section = IN_OTHER;
}

/* lines: those of a node section, which it cuts up. */
static void keep_node(Editor *e, char *lines, const Node *present, const Node *wanted) {
        for (char *rest = lines; rest && *rest;) {
                const char *line = strsep(&rest, "\n");
                _cleanup_free_ char *text = squeeze(line), *changed = NULL;

                if (starts_with(text, "name:") && !streq(present->name, wanted->name))
                        changed = text_format("        name: %s", wanted->name);
                else if (starts_with(text, "ring0_addr:") &&
                         !streq(present->addresses[0], wanted->addresses[0]))
                        changed = text_format("        ring0_addr: %s", wanted->addresses[0]);
                append_line(&e->result, changed ?: line);
        }
}

static void edit_line(Editor *e, const char *line) {
        _cleanup_free_ char *text = squeeze(line);
        bool opens = *text && *text != '#' && text[strlen(text) - 1] == '{',
             closes = streq(text, "}") && e->depth > 0;

        if (opens && e->depth == 0)
                e->section = starts_with(text, "quorum")     ? IN_QUORUM
                             : starts_with(text, "nodelist") ? IN_NODELIST
                                                             : IN_OTHER;
        e->depth += opens;
        if (e->section == IN_NODELIST && e->depth > 1) {
                append_line(&e->node, line);
                if (starts_with(text, "nodeid:"))
                        e->id = node_id_parse(text + strlen("nodeid:"));
        } else if (e->section != IN_QUORUM || !starts_with(text, "two_node:")) {
                if (closes && e->depth == 1)
                        end_section(e);
                append_line(&e->result, line);
        }
        e->depth -= closes;
        if (e->node && e->depth == 1) {
                _cleanup_free_ char *node = TAKE(e->node, NULL);
                uint32_t id = TAKE(e->id, 0);
                const Node *present = nodes_get(&e->present, id), *wanted = nodes_get(e->wanted, id);

                if (wanted)
                        keep_node(e, node, present ?: wanted, wanted);
        }
}

char *corosync_conf_set_nodes(const char *conf, const Nodes *wanted) {
        _cleanup_free_ char *copy = must(strdup(conf));
        Editor e = { .wanted = wanted, .result = must(strdup("")) };

        (void) nodes_parse(conf, &e.present, NULL, &(unsigned){ 0 });
        for (char *rest = copy; rest && *rest;)
                edit_line(&e, strsep(&rest, "\n"));
        free(e.node);
        return e.result;
}

char *corosync_conf_new(const Nodes *nodes) {
        return corosync_conf_set_nodes(HEADING " Keep it the same on all hosts.\n"
                                               "totem {\n"
                                               "    version: 2\n"
                                               "    cluster_name: fence-virt\n"
                                               "    transport: knet\n"
                                               "    crypto_cipher: aes256\n"
                                               "    crypto_hash: sha256\n"
                                               "}\n"
                                               "logging {\n"
                                               "    to_syslog: yes\n"
                                               "}\n"
                                               "quorum {\n"
                                               "    provider: corosync_votequorum\n"
                                               "}\n"
                                               "nodelist {\n"
                                               "}\n",
                nodes);
}
