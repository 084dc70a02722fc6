/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/key-users.h"
#include "journal/history.h"
#include "setup/site.h"
#include "state/paths.h"

#include <fcntl.h>
#include <sys/stat.h>

enum { KEY_USERS_DAYS = 7, KEY_USERS_MAX = 4096 };

void key_users_done(KeyUsers *users) {
        for (size_t i = 0; i < users->n; i++) {
                free(users->list[i].source);
                free(users->list[i].uuid);
        }
        free(users->list);
}

/* AF_UNSPEC for what is neither an address nor a CID. */
static Requester address_of(const KeyUser *user) {
        Requester address = {};

        (void) requester_parse(user->source, &address, &(const char *){ NULL });
        return address;
}

static int add_user(KeyUsers *users, const HistoryRecord *record, bool has_new_key) {
        for (size_t i = 0; i < users->n; i++)
                if (streq(users->list[i].source, record->source))
                        return 0;
        if (users->n >= KEY_USERS_MAX)
                return -E2BIG;
        users->list = must(array_grow(users->list, users->n, sizeof(*users->list)));
        KeyUser *user = &users->list[users->n++];
        *user = (KeyUser){ must(strdup(record->source)), must(strdup(record->source_uuid)), has_new_key };
        int family = address_of(user).family;
        user->is_this_host = (family == AF_INET || family == AF_INET6) && site_is_local(user->source, NULL);
        return 0;
}

int key_users_load(const char *name, KeyUsers *ret) {
        _cleanup_free_ char *path = key_path(name, true), *match = text_format("FENCE_KEY=%s", name);
        _cleanup_(history_freep) History *history = NULL;
        _cleanup_(key_users_done) KeyUsers users = {};
        HistoryRecord record;
        struct stat st;

        _cleanup_close_ int fd = state_open_path(path, O_PATH);
        if (fd < 0 || fstat(fd, &st) < 0)
                return fd < 0 ? fd : -errno;
        uint64_t created = timespec_usec(&st.st_mtim), window = USEC_PER_SEC * KEY_USERS_DAYS * 24 * 3600;
        int r = history_open(&history);
        /* A refused request may be a replay from any address. */
        if (r >= 0)
                r = history_select(history,
                        (const char *const[]){ match, "FENCE_DECISION=allow", "FENCE_DECISION=deny", NULL });
        /* Before it was created, NAME.next was the key that is now the old one. */
        while (r >= 0 && (r = history_previous(history, &record)) > 0 && record.usec + window >= created)
                r = add_user(&users, &record, record.usec >= created && !streq(record.key_file, name));
        if (r < 0)
                return r;
        *ret = TAKE(users, (KeyUsers){});
        return 0;
}

char *key_users_join(const KeyUsers *users, bool with_new_key) {
        char *joined = NULL;

        for (size_t i = 0; i < users->n; i++)
                if (users->list[i].has_new_key == with_new_key)
                        text_append(&joined, " ", users->list[i].source);
        return joined;
}

static bool is_single_address(const Party *p) {
        return p->from && !strchr(p->from, '/');
}

static bool has_switched_from(const KeyUsers *users, const Party *p) {
        for (size_t i = 0; i < users->n; i++) {
                const Requester address = address_of(&users->list[i]);

                if (users->list[i].has_new_key && requester_same_address(&address, &p->as[BEFORE]))
                        return true;
        }
        return false;
}

static bool has_switched(const KeyUsers *users, const Party *guest, int family) {
        for (const KeyUser *user = users->list; user < users->list + users->n; user++)
                if (user->has_new_key && uuid_equal(user->uuid, guest->as->uuid) &&
                        (family == AF_UNSPEC || address_of(user).family == family))
                        return true;
        return false;
}

static bool is_guest(const Access *a, size_t target) {
        for (size_t i = a->n_targets; i < a->n_parties; i++)
                if (!is_single_address(&a->parties[i]) && access_has(a, ACCESS_LOSES, i, target))
                        return true;
        return false;
}

/* A guest may ask from one address of each family, so they are counted apart. AF_UNSPEC counts identified guests only. */
static size_t count_switched(const KeyUsers *users, const Access *a, int family) {
        size_t n = 0;

        for (size_t i = 0; i < a->n_targets; i++)
                n += is_guest(a, i) && has_switched(users, &a->parties[i], family);
        for (const KeyUser *user = users->list; family != AF_UNSPEC && user < users->list + users->n; user++)
                n += user->has_new_key && !user->is_this_host && !*user->uuid &&
                     address_of(user).family == family;
        return n;
}

char *key_users_lack(const KeyUsers *users, const Access *a, bool complete) {
        static const int families[] = { AF_UNSPEC, AF_INET, AF_INET6, AF_VSOCK };
        _cleanup_free_ char *new = key_users_join(users, true), *guests = NULL;
        size_t n_guests = 0, n_switched = 0;

        if (!new)
                return text_format("No guest has used the new key yet");
        for (size_t i = 0; i < a->n_parties; i++) {
                const Party *p = &a->parties[i];

                if (is_single_address(p) && access_has(a, ACCESS_LOSES, i, SIZE_MAX) &&
                        !has_switched_from(users, p))
                        return text_format("%s has not used the new key yet", p->from);
                if (i >= a->n_targets || !is_guest(a, i))
                        continue;
                if (p->kind == PARTY_DOMAIN) {
                        text_append(&guests, ", ", p->name);
                        n_guests++;
                } else if (!complete)
                        return text_format(
                                "The guests cannot be listed, because %s may cover domains elsewhere",
                                p->kind == PARTY_LABEL ? p->name : "Default=allow");
        }
        for (size_t i = 0; i < ELEMENTSOF(families); i++) {
                size_t n = count_switched(users, a, families[i]);

                n_switched = n > n_switched ? n : n_switched;
        }
        if (n_switched >= n_guests)
                return NULL;
        return text_format("Only %zu of %zu guests (%s) used the new key: it came from %s", n_switched,
                n_guests, guests, new);
}
