/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "auth.h"
#include "auth-key.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>
#include <string.h>
#include <sys/random.h>

enum { TAG_SIZE = 32 };

DEFINE_CLEANUP(EVP_KDF *, EVP_KDF_free)
DEFINE_CLEANUP(EVP_KDF_CTX *, EVP_KDF_CTX_free)
DEFINE_CLEANUP(EVP_MAC *, EVP_MAC_free)
DEFINE_CLEANUP(EVP_MAC_CTX *, EVP_MAC_CTX_free)
DEFINE_CLEANUP(EVP_MD_CTX *, EVP_MD_CTX_free)

bool auth_equal(const void *a, const void *b, size_t size) {
        return CRYPTO_memcmp(a, b, size) == 0;
}

int random_bytes(void *buffer, size_t size) {
        uint8_t *p = buffer;

        while (size > 0) {
                ssize_t n = getrandom(p, size, 0);

                if (n < 0 && errno != EINTR)
                        return -errno;
                if (n > 0) {
                        p += n;
                        size -= (size_t) n;
                }
        }
        return 0;
}

void auth_init(bool load_configuration) {
        (void) OPENSSL_init_crypto((load_configuration ? 0 : OPENSSL_INIT_NO_LOAD_CONFIG) |
                                           OPENSSL_INIT_NO_ADD_ALL_CIPHERS |
                                           OPENSSL_INIT_NO_ADD_ALL_DIGESTS |
                                           OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS | OPENSSL_INIT_NO_ATEXIT,
                NULL);
}

/* Algorithms are fetched once and kept until exit, since a fetch costs more than hashing a packet. Not thread-safe. */
static const EVP_MD *get_digest(HashType h) {
        static const char *const names[_HASH_MAX] = {
                [HASH_SHA1] = "SHA1", [HASH_SHA256] = "SHA256", [HASH_SHA512] = "SHA512"
        };
        static EVP_MD *digests[_HASH_MAX];

        if (!digests[h])
                digests[h] = EVP_MD_fetch(NULL, names[h], NULL);
        return digests[h];
}

/* Copying this context avoids fetching HMAC and its digest. Some versions of OpenSSL copy only keyed contexts. */
static const EVP_MAC_CTX *get_hmac_template(void) {
        static const uint8_t placeholder[64] = {};
        static EVP_MAC_CTX *template;

        if (template)
                return template;
        const OSSL_PARAM params[] = {
                OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, (char *) "SHA512", 0), OSSL_PARAM_END
        };
        _cleanup_(EVP_MAC_freep) EVP_MAC *mac = EVP_MAC_fetch(NULL, "HMAC", NULL);
        _cleanup_(EVP_MAC_CTX_freep) EVP_MAC_CTX *c = mac ? EVP_MAC_CTX_new(mac) : NULL;
        if (c && EVP_MAC_init(c, placeholder, sizeof(placeholder), params) == 1)
                template = TAKE(c, NULL);
        return template;
}

bool auth_has_sha256(void) {
        return get_digest(HASH_SHA256);
}

/* Derives a separate 64-byte key for each purpose, with HKDF-SHA-512 (RFC 5869). The labels are part of the
 * protocol. */
static int derive(AuthKey *k) {
        static const char salt[] = "fence-fx2";
        const struct {
                const char *info;
                uint8_t *key;
        } purposes[] = {
                { "fx2 tag", k->tag_key },
                { "fx2 host", k->host_key },
                { "fx2 guest", k->guest_key },
                { "fx2 result", k->result_key },
                { "fx2 packet", k->packet_key },
                { "hosts letter", k->message_key },
        };
        _cleanup_(EVP_KDF_freep) EVP_KDF *kdf = EVP_KDF_fetch(NULL, "HKDF", NULL);

        for (size_t i = 0; i < ELEMENTSOF(purposes); i++) {
                const char *info = purposes[i].info;
                const OSSL_PARAM params[] = {
                        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, (char *) "SHA512", 0),
                        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, k->bytes, k->size),
                        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, (char *) salt, strlen(salt)),
                        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, (char *) info, strlen(info)),
                        OSSL_PARAM_END,
                };
                _cleanup_(EVP_KDF_CTX_freep) EVP_KDF_CTX *c = kdf ? EVP_KDF_CTX_new(kdf) : NULL;

                if (!c || EVP_KDF_derive(c, purposes[i].key, 64, params) != 1)
                        return -EOPNOTSUPP;
        }
        k->derived = true;
        return 0;
}

int auth_key_derive(const AuthKey *k) {
        if (k->derived)
                return 0;
        return get_hmac_template() ? derive((AuthKey *) k) : -EOPNOTSUPP;
}

const AuthKey *auth_key_derived(const AuthKey *k) {
        if (auth_key_derive(k) < 0)
                abort();
        return k;
}

EVP_MAC_CTX *auth_hmac_new(const void *key, size_t n_key) {
        const EVP_MAC_CTX *template = get_hmac_template();
        _cleanup_(EVP_MAC_CTX_freep) EVP_MAC_CTX *c = template ? EVP_MAC_CTX_dup(template) : NULL;

        /* Without a key, EVP_MAC_init() would keep the placeholder. */
        return c && key && EVP_MAC_init(c, key, n_key, NULL) == 1 ? TAKE(c, NULL) : NULL;
}

bool auth_hmac_final(EVP_MAC_CTX *c, uint8_t ret[static 64]) {
        size_t n;

        return c && EVP_MAC_final(c, ret, &n, 64) == 1 && n == 64;
}

static bool hmac(const void *key, size_t n_key, const void *data, size_t n_data, uint8_t ret[static 64]) {
        _cleanup_(EVP_MAC_CTX_freep) EVP_MAC_CTX *c = auth_hmac_new(key, n_key);

        return c && EVP_MAC_update(c, data, n_data) == 1 && auth_hmac_final(c, ret);
}

void auth_hmac_sha512(
        const void *key, size_t n_key, const void *data, size_t n_data, uint8_t ret[static 64]) {
        if (!hmac(key, n_key, data, n_data, ret))
                abort();
}

void auth_sha256(const void *data, size_t size, uint8_t ret[static 32]) {
        const EVP_MD *digest = get_digest(HASH_SHA256);

        if (!digest || EVP_Digest(data, size, ret, NULL, digest, NULL) != 1)
                abort();
}

/* The v1 MAC: H(key || message), padded with zeros. Never computed with an FX2-only key. */
static int prefix_mac(
        HashType h, const AuthKey *k, const void *message, size_t n, uint8_t ret[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE] = {};

        if (k->fx2_only || h == HASH_NONE || (unsigned) h >= _HASH_MAX)
                return -EINVAL;
        const EVP_MD *digest = get_digest(h);
        _cleanup_(EVP_MD_CTX_freep) EVP_MD_CTX *c = EVP_MD_CTX_new();
        bool ok = digest && c && EVP_DigestInit_ex2(c, digest, NULL) == 1 &&
                  EVP_DigestUpdate(c, k->bytes, k->size) == 1 && EVP_DigestUpdate(c, message, n) == 1 &&
                  EVP_DigestFinal_ex(c, mac, NULL) == 1;
        if (ok)
                memcpy(ret, mac, sizeof(mac));
        OPENSSL_cleanse(mac, sizeof(mac));
        return ok ? 0 : -EOPNOTSUPP;
}

static int packet_mac(
        const AuthKey *k, const uint8_t packet[static WIRE_PACKET_SIZE], uint8_t ret[static WIRE_MAC_SIZE]) {
        uint8_t message[WIRE_PACKET_SIZE] = {};

        memcpy(message, packet, WIRE_MAC_OFFSET);
        if (packet[1] != HASH_FX2)
                return prefix_mac((HashType) packet[1], k, message, sizeof(message), ret);
        if (!k->fx2_only)
                return -EINVAL;
        if (auth_key_derive(k) < 0 ||
                !hmac(k->packet_key, sizeof(k->packet_key), message, sizeof(message), ret))
                return -EOPNOTSUPP;
        return 0;
}

bool auth_matches(uint8_t expected[static WIRE_MAC_SIZE], const uint8_t given[static WIRE_MAC_SIZE]) {
        bool equal = auth_equal(expected, given, WIRE_MAC_SIZE);

        OPENSSL_cleanse(expected, WIRE_MAC_SIZE);
        return equal;
}

int auth_sign_packet(const AuthKey *k, uint8_t packet[static WIRE_PACKET_SIZE]) {
        return packet_mac(k, packet, packet + WIRE_MAC_OFFSET);
}

int auth_verify_packet(const AuthKey *k, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];

        return packet_mac(k, packet, mac) >= 0 && auth_matches(mac, packet + WIRE_MAC_OFFSET) ? 0 : -EBADMSG;
}

int auth_respond(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret[static WIRE_MAC_SIZE]) {
        if (wire_is_fx2_challenge(challenge))
                return -EINVAL;
        return prefix_mac(h, k, challenge, WIRE_CHALLENGE_SIZE, ret);
}

int auth_verify_response(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t response[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];
        int r = prefix_mac(h, k, challenge, WIRE_CHALLENGE_SIZE, mac);

        return r >= 0 && auth_matches(mac, response) ? 0 : -EBADMSG;
}

void auth_peer_mac(const AuthKey *k, const void *data, size_t size, uint8_t ret[static 64]) {
        auth_hmac_sha512(auth_key_derived(k)->message_key, sizeof(k->message_key), data, size, ret);
}

void auth_host_challenge(
        const AuthKey *k, const uint8_t random[static 32], uint8_t ret[static WIRE_CHALLENGE_SIZE]) {
        uint8_t tag[64];

        auth_hmac_sha512(auth_key_derived(k)->tag_key, sizeof(k->tag_key), random, 32, tag);
        memcpy(ret, random, 32);
        memcpy(ret + 32, tag, TAG_SIZE);
}

bool auth_is_host_challenge(const AuthKey *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]) {
        uint8_t tag[64];

        auth_hmac_sha512(auth_key_derived(k)->tag_key, sizeof(k->tag_key), challenge, 32, tag);
        return auth_equal(tag, challenge + 32, TAG_SIZE);
}
