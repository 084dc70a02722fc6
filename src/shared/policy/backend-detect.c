/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/backend-detect.h"
#include "names.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

static const char *const names[_BACKEND_KIND_MAX] = {
        [BACKEND_AUTO] = "auto",
        [BACKEND_RHEVM] = "rhevm",
        [BACKEND_OVIRT] = "ovirt",
        [BACKEND_CLUSTER] = "cluster",
        [BACKEND_AMQP] = "amqp",
        [BACKEND_DELEGATE] = "delegate",
        [BACKEND_LIBVIRT] = "libvirt",
};

/* The first match wins. An oVirt engine locks libvirt and restarts guests that were stopped behind its back, so its
 * backends come first. The later rules match only what an administrator has set up deliberately. */
static const struct DetectionRule {
        BackendKind backend;
        const char *path; /* a glob that must match a file */
        const char *os[2]; /* or os-release has these lines, with or without quotes */
        const char *why;
} rules[] = {
        { BACKEND_RHEVM, "/etc/rhev-hypervisor-release", {}, "this host is RHEV-H" },
        { BACKEND_RHEVM, NULL, { "ID=rhel", "VARIANT_ID=ovirt-node" }, "this host is RHVH" },
        { BACKEND_RHEVM, NULL, { "VARIANT=Red Hat Virtualization Host" }, "this host is RHVH" },
        { BACKEND_OVIRT, "/etc/ovirt-node-*-release", {}, "this host is an oVirt Node" },
        { BACKEND_OVIRT, NULL, { "VARIANT_ID=ovirt-node" }, "this host is an oVirt Node" },
        { BACKEND_OVIRT, "/etc/vdsm/vdsm.id", {}, "an oVirt engine manages this host" },
        { BACKEND_OVIRT, MANAGER_CONF, {}, MANAGER_CONF " exists" },
        { BACKEND_CLUSTER, CLUSTER_SOCKET_PATH, {}, "fence-virt-cluster.socket is active" },
        /* A stopped socket does not turn a cluster into a single host. */
        { BACKEND_CLUSTER, "/etc/systemd/system/*.wants/fence-virt-cluster.socket", {},
                "fence-virt-cluster.socket is enabled" },
        { BACKEND_AMQP, AMQP_CONF, {}, AMQP_CONF " exists" },
        { BACKEND_DELEGATE, DELEGATE_CONF, {}, DELEGATE_CONF " exists" },
};

const char *backend_kind_name(BackendKind c) {
        return names[c];
}

int backend_kind_parse(const char *value, void *target, const char **reason) {
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (strcmp(value, names[i]) == 0) {
                        *(BackendKind *) target = (BackendKind) i;
                        return 0;
                }
        *reason = "expected auto, rhevm, ovirt, cluster, amqp, delegate or libvirt";
        return -EINVAL;
}

const char *backend_kind_missing_feature(BackendKind c) {
        static const char *const missing[_BACKEND_KIND_MAX] = {
                [BACKEND_RHEVM] = HAVE_OVIRT ? NULL : "ovirt",
                [BACKEND_OVIRT] = HAVE_OVIRT ? NULL : "ovirt",
                [BACKEND_CLUSTER] = HAVE_COROSYNC ? NULL : "corosync",
                [BACKEND_AMQP] = HAVE_AMQP ? NULL : "amqp",
                [BACKEND_DELEGATE] = HAVE_DELEGATE ? NULL : "delegate",
        };

        return missing[c];
}

bool backend_kind_is_remote(BackendKind c) {
        return c == BACKEND_RHEVM || c == BACKEND_OVIRT || c == BACKEND_DELEGATE;
}

bool backend_kind_has_peers(BackendKind c) {
        return c == BACKEND_CLUSTER || c == BACKEND_AMQP;
}

static bool exists(const char *root, const char *pattern) {
        char path[4096];
        glob_t found;

        (void) snprintf(path, sizeof(path), "%s%s", root, pattern);
        if (glob(path, GLOB_NOSORT, NULL, &found) != 0)
                return false;
        globfree(&found);
        return true;
}

static bool is_line(const char *line, const char *wanted) {
        for (; *line && *line != '\n'; line++)
                if (*line != '"' && *line != '\'' && *line != *wanted++)
                        return false;
        return *wanted == '\0';
}

static bool os_release_has(const char *root, const char *wanted) {
        char path[4096], line[1024];
        bool found = false;

        (void) snprintf(path, sizeof(path), "%s/etc/os-release", root);
        FILE *f = fopen(path, "re");
        if (!f)
                return false;
        while (!found && fgets(line, sizeof(line), f))
                found = is_line(line, wanted);
        (void) fclose(f);
        return found;
}

static bool rule_matches(const struct DetectionRule *c, const char *root) {
        if (c->path)
                return exists(root, c->path);
        for (size_t i = 0; i < ELEMENTSOF(c->os) && c->os[i]; i++)
                if (!os_release_has(root, c->os[i]))
                        return false;
        return true;
}

BackendKind backend_kind_detect(const char *root, bool only_host, const char **ret_why) {
        for (size_t i = 0; i < ELEMENTSOF(rules); i++)
                if (!(backend_kind_has_peers(rules[i].backend) && only_host) &&
                        rule_matches(&rules[i], root)) {
                        *ret_why = rules[i].why;
                        return rules[i].backend;
                }
        *ret_why = only_host ? "of OnlyHost=yes" : "nothing else is set up";
        return BACKEND_LIBVIRT;
}

bool backend_kind_fits(BackendKind c, const char *root) {
        for (size_t i = 0; c == BACKEND_RHEVM && i < ELEMENTSOF(rules); i++)
                if (rules[i].backend == c && rule_matches(&rules[i], root))
                        return true;
        return c != BACKEND_RHEVM;
}
