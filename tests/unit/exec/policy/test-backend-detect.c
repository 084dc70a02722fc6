/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "basic/names.h"
#include "policy/settings.h"
#include "scratch.h"

TestSuite(backend_detect, .init = scratch_set_up, .fini = scratch_tear_down);

/* As Red Hat has written it, and with as few quotes as possible. */
#define RHVH                                                                                                         \
        "NAME=\"Red Hat Enterprise Linux\"\nVERSION=\"7.3\"\nID=\"rhel\"\nVARIANT=\"Red Hat Virtualization Host\"\n" \
        "VARIANT_ID=\"ovirt-node\"\n"
#define RHVH_BARE "NAME='Red Hat Enterprise Linux'\nVARIANT_ID=ovirt-node\nID=rhel"
#define RHEL      "NAME=\"Red Hat Enterprise Linux\"\nID=\"rhel\"\nVERSION_ID=\"9.4\"\n"
#define NODE      "ID=\"centos\"\nVARIANT=\"oVirt Node 4.5\"\nVARIANT_ID=\"ovirt-node\"\n"
#define RHEVH     "/etc/rhev-hypervisor-release"

/* Writes a file of a host that has the directory `root`. */
static void make(const char *root, const char *path, const char *text) {
        char whole[256];

        (void) snprintf(whole, sizeof(whole), "%s%s", root, path);
        for (char *end = whole; (end = strchr(end, '/')); *end++ = '/') {
                *end = '\0';
                if (access(scratch_path(whole), F_OK) < 0)
                        scratch_mkdir(whole);
        }
        scratch_write_text(whole, text);
}

Test(backend_detect, the_order_of_the_backends) {
        static const struct {
                const char *os, *files[4];
                bool only_host;
                BackendKind choice;
                const char *why;
        } rows[] = {
                { RHEL, {}, false, BACKEND_LIBVIRT, "nothing else" },
                { RHEL, { CLUSTER_SOCKET_PATH }, false, BACKEND_CLUSTER, "fence-virt-cluster.socket" },
                { RHEL, { AMQP_CONF }, false, BACKEND_AMQP, AMQP_CONF },
                { RHEL, { AMQP_CONF }, true, BACKEND_LIBVIRT, "OnlyHost=yes" },
                { RHEL, { AMQP_CONF, CLUSTER_SOCKET_PATH }, false, BACKEND_CLUSTER,
                        "fence-virt-cluster.socket" },
                { RHEL, { CLUSTER_SOCKET_PATH, DELEGATE_CONF }, false, BACKEND_CLUSTER,
                        "fence-virt-cluster" },
                { RHEL, { DELEGATE_CONF }, false, BACKEND_DELEGATE, DELEGATE_CONF },
                { RHEL, { CLUSTER_SOCKET_PATH }, true, BACKEND_LIBVIRT, "OnlyHost=yes" },
                { RHEL, { CLUSTER_SOCKET_PATH, MANAGER_CONF }, false, BACKEND_OVIRT, MANAGER_CONF },
                { RHEL, { CLUSTER_SOCKET_PATH, "/etc/vdsm/vdsm.id" }, false, BACKEND_OVIRT, "manages" },
                { RHEL, { "/etc/ovirt-node-iso-release" }, false, BACKEND_OVIRT, "oVirt Node" },
                { RHEL, { RHEVH }, false, BACKEND_RHEVM, "RHEV-H" },
                { NODE, { CLUSTER_SOCKET_PATH }, false, BACKEND_OVIRT, "oVirt Node" },
                { RHVH, {}, false, BACKEND_RHEVM, "RHVH" },
                { RHVH_BARE, {}, false, BACKEND_RHEVM, "RHVH" },
                { "VARIANT='Red Hat Virtualization Host'\n", {}, false, BACKEND_RHEVM, "RHVH" },
                { RHVH, { CLUSTER_SOCKET_PATH, MANAGER_CONF, "/etc/vdsm/vdsm.id" }, true, BACKEND_RHEVM,
                        "RHVH" },
                { "VARIANT_ID=ovirt-node2\nID=rhel\n", {}, false, BACKEND_LIBVIRT, "nothing else" },
                { "VARIANT_ID=ovirt\n#VARIANT_ID=ovirt-node\n", {}, false, BACKEND_LIBVIRT, "nothing else" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const char *why = NULL;
                char root[8];

                (void) snprintf(root, sizeof(root), "%zu", i);
                make(root, "/etc/os-release", rows[i].os);
                for (size_t k = 0; k < ELEMENTSOF(rows[i].files) && rows[i].files[k]; k++)
                        make(root, rows[i].files[k], "");
                cr_expect_eq(backend_kind_detect(scratch_path(root), rows[i].only_host, &why),
                        rows[i].choice, "%zu", i);
                cr_expect_not_null(strstr(why, rows[i].why), "%zu: %s", i, why);
        }
}

Test(backend_detect, what_the_configuration_names_counts) {
        static const struct {
                BackendKind named;
                bool is_rhevh, good;
        } rows[] = {
                { BACKEND_LIBVIRT, true, true },
                { BACKEND_OVIRT, true, true },
                { BACKEND_RHEVM, true, true },
                { BACKEND_RHEVM, false, false },
                { BACKEND_CLUSTER, false, true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Settings s = { .backend = rows[i].named };
                ConfError error = {};

                make("rhevh", RHEVH, "");
                cr_expect_eq(settings_choose_backend(&s, rows[i].is_rhevh ? scratch_path("rhevh") : scratch,
                                     "fence-virt.conf", &error),
                        rows[i].good ? 0 : -EBADMSG, "%zu", i);
                cr_expect_eq(s.backend, rows[i].named);
                cr_expect_null(s.backend_why, "no reason is reported");
                cr_expect_eq(strstr(error.message, "write Backend=ovirt") != NULL, !rows[i].good, "%s",
                        error.message);
        }
}

/* A link to itself fails for root too, as a file does that SELinux hides. */
Test(backend_detect, a_file_that_cannot_be_checked_does_not_rule_out_peers) {
        static const struct {
                const char *hidden, *present;
                BackendKind named;
                bool only_host, may_have_peers;
        } rows[] = {
                { CLUSTER_SOCKET_PATH, .may_have_peers = true },
                { CLUSTER_ENABLED_PATH, .may_have_peers = true },
                { AMQP_CONF, .may_have_peers = true },
                { AMQP_CONF, DELEGATE_CONF, .may_have_peers = true },
                { AMQP_CONF, MANAGER_CONF },
                { AMQP_CONF, .named = BACKEND_LIBVIRT },
                { AMQP_CONF, .only_host = true },
                { "/etc/vdsm/vdsm.id" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Settings s = { .backend = rows[i].named, .only_host = rows[i].only_host };
                char root[8], path[256];

                (void) snprintf(root, sizeof(root), "%zu", i);
                if (rows[i].present)
                        make(root, rows[i].present, "");
                make(root, rows[i].hidden, "");
                (void) snprintf(path, sizeof(path), "%s%s", scratch_path(root), rows[i].hidden);
                cr_assert_eq(unlink(path), 0);
                cr_assert_eq(symlink(path, path), 0);
                cr_assert_eq(settings_choose_backend(&s, scratch_path(root), "", &(ConfError){}), 0);
                cr_expect_eq(
                        settings_may_have_peers(&s, scratch_path(root)), rows[i].may_have_peers, "%zu", i);
        }
}

Test(backend_detect, only_the_default_timeout_depends_on_the_backend) {
        static const struct {
                const char *text;
                uint64_t sec;
        } rows[] = {
                { "[Executor]\nBackend=libvirt\n", 28 },
                { "[Executor]\nBackend=ovirt\n", 148 },
                { "[Executor]\nBackend=delegate\n", 148 },
                { "[Executor]\nBackend=delegate\nOperationTimeoutSec=28\n", 28 },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(settings_freep) Settings *s = NULL;

                scratch_write_text("fence-virt.conf", rows[i].text);
                cr_assert_eq(settings_load_directory(scratch, &s, &(ConfError){}), 0);
                cr_expect_eq(s->operation_timeout_usec, rows[i].sec * USEC_PER_SEC, "row %zu", i);
        }
}
