/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A recorded dispute still keeps a silent peer from counting as consent. Its file is named after two hashes. */

#include "golden-tree.h"

#include "request/node-disputes.h"

/* One member is listed by its UUID. */
#define GROUP(nodes) "[Group]\nMembers=web1 " SAMPLE_UUID(2) " web3\nSources=key:web\nNodes=" nodes "\n"
#define PAIRS        GROUP("web1=node1 " SAMPLE_UUID(2) "=Node2")

/* web3 has no pair. */
static const struct {
        uint32_t peer;
        const char *node;
} samples[] = { { 2, "node1" }, { 2, "NODE2" }, { UINT32_MAX, "web3" } };

TestSuite(disputes, .init = set_up_exec_run, .fini = scratch_tear_down);

static Policy *parse_group(const char *text) {
        Policy *policy = NULL;
        ConfError e = {};

        cr_assert_geq(policy_parse(&(GroupText){ "web", "web.conf", text }, 1, POLICY_DEFAULT_DENY, NULL,
                              &policy, &e),
                0, "%s", e.message);
        return policy;
}

static NodeClaim claim_of(const char *node) {
        NodeClaim claim = { .requester = sample_request.requester };

        COPY_STRING(claim.node, node);
        return claim;
}

static bool is_disputed(const Policy *policy, uint32_t peer, const char *node) {
        const NodeClaim claim = claim_of(node);

        return node_dispute_exists(policy, peer, &claim);
}

Test(disputes, the_files_of_the_executor_keep_their_names) {
        static const InstalledPath paths[] = { { DIR_DISPUTES }, { DIR_EXEC_RUN, NODE_USERS_NAME } };

        golden_expect_paths("paths/nodes", paths, ELEMENTSOF(paths));
}

Test(disputes, each_applies_to_its_peer_and_to_the_same_pair) {
        _cleanup_(policy_unrefp) Policy *policy = parse_group(PAIRS),
                                        *corrected =
                                                parse_group(GROUP("web1=node2 " SAMPLE_UUID(2) "=node1"));

        golden_install_tree("disputes", "disputes");
        for (size_t i = 0; i < ELEMENTSOF(samples); i++) {
                cr_expect(is_disputed(policy, samples[i].peer, samples[i].node), "%s", samples[i].node);
                cr_expect_not(is_disputed(policy, 3, samples[i].node), "%s", samples[i].node);
        }
        cr_expect(is_disputed(policy, 2, "node2"), "the case of a node does not count");
        cr_expect_not(is_disputed(corrected, 2, "node1") || is_disputed(corrected, 2, "node2"));
}

Test(disputes, the_consent_of_its_peer_ends_each) {
        _cleanup_(policy_unrefp) Policy *policy = parse_group(PAIRS);

        golden_install_tree("disputes", "disputes");
        for (size_t i = 0; i < ELEMENTSOF(samples); i++) {
                const NodeClaim claim = claim_of(samples[i].node);

                node_dispute_set(policy, samples[i].peer, &claim, false);
        }
        cr_expect_eq(rmdir(scratch_path("disputes")), 0, "no file is left");
}
