/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/key-users.h"
#include "history.h"
#include "setup/key-files.h"

#include <string.h>
#include <sys/stat.h>

static int add_user(KeyUsers *users, const char *source, bool has_new_key) {
        for (size_t i = 0; i < users->n; i++)
                if (strcmp(users->list[i].source, source) == 0)
                        return 0;
        if (users->n >= KEY_USERS_MAX)
                return -E2BIG;
        users->list = must(reallocarray(users->list, users->n + 1, sizeof(*users->list)));
        users->list[users->n++] = (KeyUser){ must(strdup(source)), has_new_key };
        return 0;
}

int key_users_load(const char *name, KeyUsers *ret) {
        _cleanup_free_ char *path = key_path(name, true), *match = text_format("FENCE_KEY=%s", name);
        _cleanup_(history_freep) History *history = NULL;
        _cleanup_(key_users_done) KeyUsers users = {};
        HistoryRecord record;
        struct stat st;

        if (stat(path, &st) < 0)
                return -errno;
        uint64_t created = timespec_usec(&st.st_mtim), window = USEC_PER_SEC * KEY_USERS_DAYS * 24 * 3600;
        int r = history_open(&history);
        /* A refused request may be a replay from any address. */
        if (r >= 0)
                r = history_select(history,
                        (const char *const[]){ match, "FENCE_DECISION=allow", "FENCE_DECISION=deny", NULL });
        /* Before it was created, NAME.next was the key that is now the old one. */
        while (r >= 0 && (r = history_previous(history, &record)) > 0 && record.usec + window >= created)
                r = add_user(
                        &users, record.source, record.usec >= created && strcmp(record.key_file, name) != 0);
        if (r < 0)
                return r;
        *ret = TAKE(users, (KeyUsers){});
        return 0;
}

void key_users_done(KeyUsers *users) {
        for (size_t i = 0; i < users->n; i++)
                free(users->list[i].source);
        free(users->list);
}

char *key_users_join(const KeyUsers *users, bool with_new_key) {
        char *joined = must(strdup(""));

        for (size_t i = 0; i < users->n; i++)
                if (users->list[i].has_new_key == with_new_key) {
                        _cleanup_free_ char *before = joined;

                        joined = text_format("%s%s%s", before, *before ? " " : "", users->list[i].source);
                }
        return joined;
}
