/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/group-digests.h"
#include "little-endian.h"
#include "peers/negotiation.h"
#include "worker-protocol.h"

enum { COUNT_SIZE = 2, NAME_SIZE = 4, DIGEST_SIZE = 8, ENTRY_SIZE = NAME_SIZE + DIGEST_SIZE };

static_assert(
        POLICY_GROUPS_MAX * ENTRY_SIZE + 2 * sizeof(WorkerEvent) < LINK_MESSAGE_MAX, "fits into a RESULT");

void group_digests_put(PeerMessage *m, const Policy *p) {
        size_t n = policy_n_groups(p), size = COUNT_SIZE + n * ENTRY_SIZE;
        _cleanup_free_ GroupSummary *groups = policy_summarize(p);
        _cleanup_free_ uint8_t *value = malloc(size);

        if (!groups || !value)
                return;
        le_write(value, n, COUNT_SIZE);
        for (size_t i = 0; i < n; i++) {
                uint8_t *entry = value + COUNT_SIZE + i * ENTRY_SIZE;

                le_write(entry, group_name_hash(groups[i].name), NAME_SIZE);
                le_write(entry + NAME_SIZE, groups[i].digest, DIGEST_SIZE);
        }
        message_put_extension(m, PEER_TAG_GROUPS, value, (uint16_t) size);
}

static int compare(const void *a, const void *b) {
        const GroupDigest *x = a, *y = b;

        return (x->name > y->name) - (x->name < y->name);
}

void group_digests_get(PeerMessage *m, GroupDigests *digests) {
        uint8_t count[COUNT_SIZE];

        free(TAKE(*digests, (GroupDigests){}).list);
        if (message_get_extension(m, PEER_TAG_GROUPS, count, sizeof(count)) <= 0)
                return;
        size_t n = le_read(count, sizeof(count)), size = COUNT_SIZE + n * ENTRY_SIZE;
        _cleanup_free_ GroupDigest *list = calloc(n + 1, sizeof(*list));
        _cleanup_free_ uint8_t *value = malloc(size);
        if (!list || !value || message_get_extension(m, PEER_TAG_GROUPS, value, size) <= 0)
                return;
        for (size_t i = 0; i < n; i++) {
                const uint8_t *entry = value + COUNT_SIZE + i * ENTRY_SIZE;

                list[i] = (GroupDigest){ (uint32_t) le_read(entry, NAME_SIZE),
                        le_read(entry + NAME_SIZE, DIGEST_SIZE) };
        }
        qsort(list, n, sizeof(*list), compare);
        *digests = (GroupDigests){ TAKE(list, NULL), n };
}

const GroupDigest *group_digests_find(const GroupDigests *digests, const char *group) {
        const GroupDigest key = { .name = group_name_hash(group) };

        return digests->list ? bsearch(&key, digests->list, digests->n, sizeof(key), compare) : NULL;
}
