/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "problems/causes.h"

#include <criterion/criterion.h>

typedef struct Given {
        const char *key, *subject, *host;
} Given;

/* The keys of the roots, each with the number of its effects. */
static char *roots_of(const Given *given) {
        _cleanup_(problems_done) Problems all = {};
        char *text = NULL;

        for (; given->key; given++)
                problem_add(&all, problem_key_from_string(given->key), given->subject)->host =
                        given->host ? must(strdup(given->host)) : NULL;
        problems_relate(&all, "kvm1");
        for (size_t i = 0; i < all.n; i++) {
                size_t n = 0;

                for (size_t k = 0; k < all.n; k++)
                        n += all.list[k]->root == all.list[i];
                _cleanup_free_ char *word = text_format("%s+%zu", problem_type(all.list[i]->key)->name, n);
                if (!all.list[i]->root)
                        text_append(&text, " ", word);
        }
        return text;
}

Test(causes, one_cause_is_one_root_and_two_causes_are_two) {
        static const struct {
                Given given[6];
                const char *roots;
        } rows[] = {
                { { { "peer-unreachable", "kvm2" }, { "member-unreachable", "" },
                          { "backend-unreachable", "qemu:///system", "kvm2" } },
                        "backend-unreachable+2" },
                { { { "peer-unreachable", "kvm2" }, { "gate-closed", "kvm1" },
                          { "host-isolated/carrier", "kvm1" }, { "member-unreachable", "" },
                          { "start-held", "web1" } },
                        "host-isolated/carrier+4" },
                { { { "peer-unreachable", "kvm2" }, { "peer-unreachable", "kvm3" },
                          { "host-isolated", "kvm1" } },
                        "peer-unreachable+0 peer-unreachable+0 host-isolated+0" },
                { { { "peer-unreachable/broker-login", "kvm2" },
                          { "peer-unreachable/broker-login", "kvm3" } },
                        "peer-unreachable/broker-login+1" },
                { { { "peer-unreachable/blocked", "kvm2" }, { "peer-unreachable", "kvm3" },
                          { "firewall-blocks/corosync", "kvm1" } },
                        "peer-unreachable+0 firewall-blocks/corosync+1" },
                { { { "backend-unreachable", "qemu:///system" },
                          { "backend-unreachable", "qemu:///system", "kvm2" } },
                        "backend-unreachable+0 backend-unreachable+0" },
                { { { "groups-differ", "kvm2" }, { "groups-differ", "kvm1", "kvm2" } }, "groups-differ+1" },
                { { { "groups-differ/unused", "kvm2" }, { "groups-differ", "kvm1", "kvm2" } },
                        "groups-differ/unused+0 groups-differ+0" },
                { { { "loss-needs-person", "kvm1" }, { "power-device-failing", "kvm1", "kvm2" } },
                        "power-device-failing+1" },
                { { { "socket-stopped/failed", "fence-virt-listen@tcp.socket" }, { "no-listener", "" },
                          { "unit-failed", "fence-virt-listen@tcp.socket" } },
                        "socket-stopped/failed+2" },
                { { { "socket-stopped", "fence-virt-amqp.socket" }, { "no-listener", "" } },
                        "socket-stopped+0 no-listener+0" },
                { { { "wrong-node", "node2" }, { "wrong-node/unknown", "node3" },
                          { "last-fence-failed", "web1" }, { "member-runs-elsewhere", "web2" } },
                        "wrong-node+3" },
                { { { "last-fence-failed/attempt", "web1" }, { "member-runs-elsewhere", "web2" } },
                        "member-runs-elsewhere+1" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ char *roots = roots_of(rows[i].given);

                cr_expect_str_eq(roots, rows[i].roots, "row %zu: %s", i, roots);
        }
}

Test(causes, the_json_keeps_each_effect_with_the_index_of_its_root) {
        _cleanup_(problems_done) Problems all = {};
        json_object *document = output_document();

        problem_add(&all, PROBLEM_MEMBER_UNREACHABLE, "");
        problem_add(&all, PROBLEM_PEER_UNREACHABLE, "kvm2");
        problems_relate(&all, "kvm1");
        problems_put(document, "problems", &all);
        const char *text = json_object_to_json_string_ext(document, JSON_C_TO_STRING_PLAIN);
        cr_expect(strstr(text, "\"follows_from\":1},{\"id\":\"peer-unreachable\"") &&
                          strstr(text, "\"follows_from\":null}]"),
                "%s", text);
        json_object_put(document);
}
