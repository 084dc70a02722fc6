/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/common-settings.h"
#include "basic/file-io.h"
#include "basic/hash.h"
#include "conf/corosync-conf.h"
#include "util/command.h"

#include <ctype.h>
#include <inttypes.h>
#include <openssl/sha.h>

static void put_digest(json_object *digests, const char *what, uint64_t digest) {
        _cleanup_free_ char *text = text_format("%" PRIx64, digest);

        put_string(digests, what, text);
}

static uint64_t digest_of_list(const ConfList *list) {
        uint64_t sum = 0;

        for (size_t i = 0; i < list->n; i++) {
                size_t first = 0;

                while (!streq(list->words[first], list->words[i]))
                        first++;
                if (first == i)
                        sum += hash64_add(HASH64_INIT, list->words[i]);
        }
        return sum;
}

void common_settings_put(json_object *digests, const Settings *s) {
        put_digest(digests, "Default=", s->policy_default);
        put_digest(digests, "IsolationDelaySec=", s->isolation_usec);
        put_digest(digests, "KdumpSec=", s->kdump_usec);
        put_digest(digests, "MinimumHash=", s->minimum_hash);
        put_digest(digests, "Never=", digest_of_list(&s->never.entries));
        put_digest(digests, "PowerAgents=", digest_of_list(&s->power_agents));
        put_digest(digests, "TurnSec=", s->turn_usec);
        put_digest(digests, "UnknownIsOff=", s->status_unknown_is_off);
        put_digest(digests, "VotingOnly=", digest_of_list(&s->voting_only));
}

void common_nodes_put(json_object *digests, const GroupFile *g) {
        _cleanup_free_ char *what = text_format(COMMON_NODES_PREFIX "%s", g->name);
        uint64_t sum = 0;

        for (size_t i = 0; i < g->words[GROUP_NODES].n; i++)
                sum += hash64_add(HASH64_INIT, g->words[GROUP_NODES].list[i].text);
        if (g->error >= 0)
                put_digest(digests, what, sum);
}

/* Short enough to be of no use for guessing a key. */
static uint32_t digest_of_secret(const void *bytes, size_t size) {
        uint8_t hash[SHA256_DIGEST_LENGTH] = {};

        (void) SHA256(bytes, size, hash);
        return (uint32_t) hash[0] << 24 | (uint32_t) hash[1] << 16 | (uint32_t) hash[2] << 8 | hash[3];
}

/* Without comments, white space and the order of the lines, which may include key:. */
static uint32_t digest_of_conf(char *text) {
        uint32_t sum = 0;

        for (char *line; (line = strsep(&text, "\n"));) {
                size_t n = 0;

                for (const char *c = line; *c; c++)
                        if (!isspace((unsigned char) *c))
                                line[n++] = *c;
                if (n > 0 && line[0] != '#')
                        sum += digest_of_secret(line, n);
        }
        return sum;
}

static bool read_bytes(const char *path, Bytes *ret) {
        ssize_t n = read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &ret->data);

        ret->size = n < 0 ? 0 : (size_t) n;
        return n >= 0;
}

void common_corosync_put(json_object *digests) {
        _cleanup_(bytes_done) Bytes conf = {}, key = {};

        if (read_bytes(COROSYNC_CONF, &conf))
                put_digest(digests, COROSYNC_CONF, digest_of_conf(conf.data));
        if (read_bytes(COROSYNC_KEY, &key))
                put_digest(digests, COROSYNC_KEY, digest_of_secret(key.data, key.size));
}

const char *common_find_difference(json_object *a, json_object *b) {
        json_object_object_foreach(
                a, what, digest) if (*get_string(b, what) &&
                                     !streq(get_string(b, what), get_string(digest, NULL))) return what;
        return NULL;
}
