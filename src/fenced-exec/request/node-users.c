/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-users.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "state/files.h"

void node_users_load(NodeUsers *users, StateDir dir) {
        _cleanup_free_ Requester *list = calloc(NODE_USERS_MAX, sizeof(*list));
        ssize_t size =
                list ? state_read_bytes(dir, NODE_USERS_NAME, list, NODE_USERS_MAX * sizeof(*list)) : 0;

        users->dir = dir;
        if (size <= 0 || (size_t) size % sizeof(*list) != 0)
                return;
        for (size_t i = 0; i < (size_t) size / sizeof(*list); i++)
                if (requester_is_valid(&list[i]))
                        list[users->n++] = list[i];
        users->list = TAKE(list, NULL);
}

void node_users_done(NodeUsers *users) {
        free(users->list);
        *users = (NodeUsers){};
}

static void save_users(NodeUsers *users) {
        const FileContents contents = { .bytes = users->list, .size = users->n * sizeof(*users->list) };
        int r = users->dir == DIR_NONE ? 0 : state_write_bytes(users->dir, NODE_USERS_NAME, &contents, 0);

        users->is_saved = r >= 0;
        if (r < 0)
                log_full_errno(
                        LOG_DEBUG, r, "Failed to write " EXEC_RUN_DIR "/" NODE_USERS_NAME ", ignoring: %m");
}

static size_t find_cluster(const NodeUsers *users, const Policy *policy, const Requester *requester) {
        const NodeNames names = node_names_for(policy, requester);

        for (size_t i = 0; i < users->n; i++) {
                const NodeNames theirs = node_names_for(policy, &users->list[i]);

                if (node_names_equal(&names, &theirs))
                        return i;
        }
        return users->n < NODE_USERS_MAX ? users->n : NODE_USERS_MAX - 1;
}

void node_users_add(NodeUsers *users, const Policy *policy, const Requester *requester) {
        size_t i = find_cluster(users, policy, requester);

        /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): padding can only cause a needless write */
        if (i < users->n && users->is_saved && memcmp(&users->list[i], requester, sizeof(*requester)) == 0)
                return;
        if (i == users->n) {
                Requester *list = reallocarray(users->list, users->n + 1, sizeof(*list));

                if (!list)
                        return;
                users->list = list;
                users->n++;
        }
        users->list[i] = *requester;
        save_users(users);
}

void node_users_remove(NodeUsers *users, const Requester *requester) {
        size_t n = 0;

        for (size_t i = 0; i < users->n; i++)
                if (!streq(users->list[i].source, requester->source))
                        users->list[n++] = users->list[i];
        if (TAKE(users->n, n) != n)
                save_users(users);
}
