/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares the guests' keys with those of the peers, by fingerprints that depend on the key of the hosts. */

#include "basic/hash.h"
#include "basic/little-endian.h"
#include "peers/hosts-private.h"

static_assert(KEY_DIGESTS_MAX > 2 * KEYRING_MAX, "each key has a digest, and so has that of the hosts");

void hosts_set_keyring(Hosts *hosts, Keyring *keyring) {
        keyring_unref(TAKE(hosts->keyring, keyring_ref(keyring)));
}

static Digest digest_for(const Peer *p, const char *name, const AuthKey *key) {
        uint8_t fingerprint[AUTH_FINGERPRINT_SIZE];

        auth_key_peer_fingerprint(key, peer_link_key(p->hosts->link, peer_node(p)), fingerprint);
        return (Digest){ hash32_add(HASH32_INIT, name), le_read(fingerprint, sizeof(fingerprint)) };
}

/* Shows which key of the hosts the other fingerprints depend on, since that can change while they are in transit. */
static Digest hosts_key_digest(const Peer *p) {
        return digest_for(p, "", peer_link_key(p->hosts->link, peer_node(p)));
}

void peer_put_keys(const Peer *p, PeerMessage *m) {
        const Keyring *keyring = p->hosts->keyring;
        Digest list[KEY_DIGESTS_MAX] = { hosts_key_digest(p) };

        if (!keyring)
                return;
        for (size_t i = 0; i < keyring_size(keyring); i++)
                list[1 + i] = digest_for(p, keyring_at(keyring, i)->name, keyring_at(keyring, i)->auth);
        message_put_digests(m, PEER_TAG_KEYS, list, 1 + keyring_size(keyring));
}

typedef enum Match { MATCH_NONE = 0, MATCH_NAME, MATCH_KEY } Match;

static Match find_match(const Peer *p, Digest ours) {
        const Digests *theirs = &p->host->keys;
        Match match = MATCH_NONE;

        for (size_t i = 0; i < theirs->n && match != MATCH_KEY; i++)
                if (theirs->list[i].name == ours.name)
                        match = theirs->list[i].digest == ours.digest ? MATCH_KEY : MATCH_NAME;
        return match;
}

/* next: the second key of that name, or NULL. Returns NULL if the peer has both. */
static const char *compare_key(const Peer *p, const KeyringKey *key, const KeyringKey *next) {
        Match first = find_match(p, digest_for(p, key->name, key->auth)),
              second = next ? find_match(p, digest_for(p, key->name, next->auth)) : first;

        if (first == MATCH_KEY)
                return second == MATCH_KEY ? NULL : "next";
        if (second == MATCH_KEY)
                return "previous";
        if (streq(key->name, KEYRING_LEGACY))
                return "legacy";
        return first == MATCH_NAME ? "different" : "missing";
}

/* Each host generates a default key of its own, which is rarely used beside another key. */
static bool is_used(const Hosts *hosts, const char *name) {
        const Rules *rules = &hosts->dispatcher->rules;
        size_t n_guest_keys = keyring_size(hosts->keyring) - keyring_has(hosts->keyring, "amqp");
        const char *key, *group;

        for (size_t i = 0; policy_next_key(rules->policy, &i, &key, &group);)
                if (streq(key, name))
                        return true;
        if (policy_n_groups(rules->policy) > 0 || rules->settings->policy_default != POLICY_DEFAULT_ALLOW)
                return false;
        return !streq(name, "amqp") && (!streq(name, "default") || n_guest_keys == 1);
}

size_t hosts_compare_keys(const Hosts *hosts, uint32_t node, KeyDifference ret[static KEY_DIGESTS_MAX]) {
        const Peer *p = hosts_find(hosts, node);
        size_t n = 0;

        if (!p || !p->host->connected)
                return 0;
        if (peer_has_previous_key(p))
                ret[n++] = (KeyDifference){ hosts->cluster->kind->common, "hosts" };
        if (!hosts->keyring || find_match(p, hosts_key_digest(p)) != MATCH_KEY)
                return n;
        for (size_t i = 0; i < keyring_size(hosts->keyring); i++) {
                const KeyringKey *key = keyring_at(hosts->keyring, i),
                                 *next = keyring_at(hosts->keyring, i + 1);

                if (next && streq(next->name, key->name))
                        i++;
                else
                        next = NULL;
                const char *kind = is_used(hosts, key->name) ? compare_key(p, key, next) : NULL;
                if (kind)
                        ret[n++] = (KeyDifference){ key->name, kind };
        }
        return n;
}
