/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "corosync-conf.h"
#include "import/translation.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Settings without a counterpart, and why they are not needed. */
static const struct {
        const char *block, *name, *why;
} dropped[] = {
        { "fence_virtd", "module_path", "fence-virt has no modules" },
        { "fence_virtd", "debug", "every request is logged to the journal: journalctl -t fence-virt" },
        { "fence_virtd", "foreground", "systemd runs fence-virt" },
        { "fence_virtd", "wait_for_init", "fence-virt always waits for libvirt" },
        { "fence_virtd", "wait_for_backend", "fence-virt always waits for libvirt" },
        { "fence_virtd", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "fence_virtd", "use_uuid", "fence-virt accepts both domain names and UUIDs" },
        { "fence_virtd", "log_facility", "fence-virt writes to the journal" },
        { "fence_virtd", "log_level", "fence-virt writes to the journal" },
        { "cpg", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "checkpoint", "name_mode", "fence-virt accepts both domain names and UUIDs" },
        { "serial", "mode", "fence-virt serves serial ports and channels" },
        { "serial", "uri", "fence-virt serves all domains of the local libvirtd" },
};

/* Returns false if fence-virt cannot use it. */
static bool translate_uri(Translation *t, const LegacyNode *uri) {
        const char *authority = strstr(uri->value, "://");

        if (authority && authority[3] != '/') {
                plan_note(t->plan, uri->line,
                        "%s: fence-virt has no network access to a remote libvirtd; install it on that host too",
                        uri->name);
                return false;
        }
        if (strpbrk(uri->value, " \\")) {
                plan_note(t->plan, uri->line,
                        "%s: \"%s\" is not valid in URI=: it contains a space or a backslash", uri->name,
                        uri->value);
                return false;
        }
        _cleanup_free_ char *word = translation_quote(t, uri->value);
        plan_write(t->plan, IMPORTED_CONF, "URI=%s\n", word ? word : "");
        if (strstr(uri->value, ":///session"))
                plan_note(t->plan, uri->line,
                        "%s: off and reboot fail for domains of a session libvirtd, because fence-virt "
                        "cannot verify that their processes have exited",
                        uri->name);
        return true;
}

/* fence_virtd reads uri, uri1, uri2 and so on, up to the first gap. */
static int translate_backend(Translation *t, const LegacyNode *daemon) {
        const LegacyNode *backend = translation_find(t, daemon, "backend"),
                         *backends = translation_find_block(t, legacy_top(t->old), "backends"),
                         *block = NULL, *uri;
        char name[16] = "uri";

        if (!backend)
                return conf_refuse(t->error, t->path, daemon->line,
                        "missing backend = in this block; fence_virtd does not start without it");
        if (strcasecmp(backend->value, "libvirt") != 0) {
                plan_note(t->plan, backend->line,
                        "%s: to also fence domains on the other hosts in " COROSYNC_CONF
                        ", install fence-virt there and run on every host: systemctl enable --now "
                        "fence-virt-cluster.socket",
                        backend->name);
                block = translation_find_block(t, backends, backend->value);
        }
        if (!block)
                block = translation_find_block(t, backends, "libvirt");
        unsigned n_usable = 0, i = 1;
        for (; (uri = translation_find(t, block, name)); i++) {
                if (i == 1)
                        translation_section(t, "Libvirt");
                n_usable += translate_uri(t, uri);
                (void) snprintf(name, sizeof(name), "uri%u", i);
        }
        /* Without any URI=, fence-virt would default to the domains of this host. */
        return i == 1 || n_usable > 0
                       ? 0
                       : conf_refuse(t->error, t->path, daemon->line,
                                 "no uri in this file is usable; install fence-virt on the hosts that they refer to");
}

static const char *why_dropped(const Translation *t, const LegacyNode *node) {
        const LegacyNode *parent = &t->old->nodes[node->parent];

        for (size_t i = 0; i < ELEMENTSOF(dropped); i++)
                if (strcasecmp(dropped[i].name, node->name) == 0 &&
                        strcasecmp(dropped[i].block, parent->name) == 0)
                        return dropped[i].why;
        return "not used by fence_virtd";
}

/* Adds a note for each unhandled node. An unhandled block gets one note for all its contents. */
static void note_dropped(Translation *t) {
        for (size_t i = 1; i < t->old->n; i++) {
                const LegacyNode *node = &t->old->nodes[i], *parent = &t->old->nodes[node->parent];

                if (t->handled[i] || !t->handled[node->parent])
                        continue;
                if (strcmp(node->name, LEGACY_NOTE) == 0) {
                        plan_note(t->plan, node->line, "%s", node->value);
                        continue;
                }
                const LegacyNode *last = node->is_block ? legacy_conf_find_block(t->old, parent, node->name)
                                                        : legacy_conf_find(t->old, parent, node->name);
                if (last != node)
                        plan_note(t->plan, node->line, "%s: overridden by line %u", node->name, last->line);
                else
                        plan_note(t->plan, node->line, "%s: %s", node->name, why_dropped(t, node));
        }
}

static int translate_all(Translation *t) {
        const LegacyNode *daemon = translation_find_block(t, legacy_top(t->old), "fence_virtd"),
                         *listener = translation_find(t, daemon, "listener");

        if (!listener)
                return conf_refuse(t->error, t->path, daemon ? daemon->line : 0,
                        "missing fence_virtd { listener = ...; }; fence_virtd does not start without it");
        int r = translate_backend(t, daemon);
        if (r >= 0)
                r = translate_listener(t, listener);
        if (r >= 0)
                r = translate_groups(t);
        return r;
}

int translate(const char *path, const LegacyConf *old, Plan *ret, ConfError *ret_error) {
        _cleanup_free_ bool *handled = calloc(old->n, sizeof(bool));
        _cleanup_(plan_done) Plan plan = {};
        Translation t = { .path = path, .old = old, .handled = handled, .plan = &plan, .error = ret_error };

        if (!handled)
                return -ENOMEM;
        handled[LEGACY_TOP] = true;
        int r = translate_all(&t);
        if (r < 0)
                return r;
        note_dropped(&t);
        plan_sort_notes(&plan);
        if (plan.out_of_memory)
                return -ENOMEM;
        *ret = TAKE(plan, (Plan){});
        return 0;
}
