/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "peers/link/cluster-config.h"

#include <systemd/sd-id128.h>

/* Replaces the function of libsystemd: a build root has no /etc/machine-id. */
int sd_id128_get_machine_app_specific(sd_id128_t app_id, sd_id128_t *ret) {
        *ret = app_id;
        return 0;
}

Test(cluster, only_a_first_key_or_another_transport_needs_a_new_link) {
        Cluster a = { .nodes = { 1, { { 1, "kvm1" } } } }, b = a;

        cr_expect(cluster_has_same_link(&a, &b));
        b.nodes.list[0].id = 2;
        cr_expect(cluster_has_same_link(&a, &b));
        b = a;
        b.kind = &cluster_amqp;
        cr_expect_not(cluster_has_same_link(&a, &b));
        b = a;
        cr_assert_eq(auth_key_new("0123456789abcdef", 16, &b.key, NULL), 0);
        cr_expect_not(cluster_has_same_link(&a, &b));
        auth_key_free(b.key);
}

static Cluster *load(const char *const *names, const AuthKey *key, ConfError *ret_error) {
        Cluster *c = NULL;

        (void) cluster_load_amqp((char *const *) names, key, &c, ret_error);
        return c;
}

Test(cluster, different_host_lists_yield_different_keys) {
        static const char *const two[] = { "kvm1", "kvm2", NULL }, *const same[] = { "kvm2", "kvm1", NULL },
                                 *const three[] = { "kvm1", "kvm2", "kvm3", NULL };
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        ConfError e = {};

        cr_assert_eq(auth_key_new("0123456789abcdef", 16, &key, &(unsigned){ 0 }), 0);
        _cleanup_(cluster_freep) Cluster *a = load(two, key, &e), *b = load(same, key, &e),
                                         *c = load(three, key, &e);
        cr_assert(a && b && c, "%s", e.message);
        cr_expect(cluster_has_same_link(a, b), "the order does not matter");
        cr_expect(auth_key_equal(a->key, b->key));
        cr_expect_not(cluster_has_same_link(a, c));
        cr_expect_not(auth_key_equal(a->key, c->key));
        cr_expect_not(auth_key_equal(a->key, key));
}

Test(cluster, hosts_with_a_broker_need_names_and_a_key) {
        static const char *const none[] = { NULL }, *const one[] = { "kvm1", NULL },
                                 *const two[] = { "kvm1", "kvm2", NULL },
                                 *const twice[] = { "kvm1", "kvm2", "kvm1", NULL };
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        cr_assert_eq(auth_key_new("0123456789abcdef", 16, &key, &(unsigned){ 0 }), 0);
        const struct {
                const char *const *names;
                const AuthKey *key;
                const char *why;
        } rows[] = { { NULL, key, "names of all hosts" }, { none, key, "names of all hosts" },
                { one, key, "names of all hosts" }, { twice, key, "the same host" },
                { two, NULL, "fence-virt-keygen" } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                ConfError e = {};

                cr_expect_null(load(rows[i].names, rows[i].key, &e), "%zu", i);
                cr_expect(strstr(e.message, rows[i].why), "%zu: %s", i, e.message);
        }
}
