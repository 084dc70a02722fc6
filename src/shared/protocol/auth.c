/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/auth.h"
#include "basic/file-io.h"
#include "protocol/auth-fx2.h"
#include "protocol/auth-key.h"

#include <assert.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>
#include <sys/stat.h>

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
        return getentropy(buffer, size) < 0 ? -errno : 0;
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

/* True if OpenSSL provides SHA-256, without which auth_sha256() aborts. */
static bool auth_has_sha256(void) {
        return get_digest(HASH_SHA256);
}

/* Derives a separate 64-byte key for each purpose, with HKDF-SHA-512 (RFC 5869). The labels are part of the
 * protocol. */
static int derive_keys(AuthKey *k) {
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
        return get_hmac_template() ? derive_keys((AuthKey *) k) : -EOPNOTSUPP;
}

/* Returns k after auth_key_derive(). Aborts on failure. */
static const AuthKey *auth_key_derived(const AuthKey *k) {
        if (auth_key_derive(k) < 0)
                abort();
        return k;
}

/* The same in steps, with EVP_MAC_update() in between. NULL or false on failure. The caller frees the context. */
static EVP_MAC_CTX *auth_hmac_new(const void *key, size_t n_key) {
        const EVP_MAC_CTX *template = get_hmac_template();
        _cleanup_(EVP_MAC_CTX_freep) EVP_MAC_CTX *c = template ? EVP_MAC_CTX_dup(template) : NULL;

        /* Without a key, EVP_MAC_init() would keep the placeholder. */
        return c && key && EVP_MAC_init(c, key, n_key, NULL) == 1 ? TAKE(c, NULL) : NULL;
}

static bool auth_hmac_final(EVP_MAC_CTX *c, uint8_t ret[static 64]) {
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

/* Compares two MACs, then wipes the expected one, which would validate a forged message. */
static bool auth_matches(uint8_t expected[static WIRE_MAC_SIZE], const uint8_t given[static WIRE_MAC_SIZE]) {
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

/* --- key files --- */

/* The v1 MAC is open to length extension if the key's last hash block leaves space for the start of a packet. */
static unsigned size_warnings(size_t size) {
        bool extensible = (size % 64 >= 16 && size % 64 <= 55) || (size % 128 >= 16 && size % 128 <= 47);

        return (size < AUTH_KEY_RECOMMENDED ? AUTH_KEY_SHORT : 0) |
               (extensible ? AUTH_KEY_LENGTH_EXTENSION : 0);
}

/* RFC 4648, with padding, in lines of any length. Removes the line breaks from the text. libcrypto tolerates misplaced padding and stray
 * bits, so this accepts only a text that the result encodes to again. */
static int decode_base64(uint8_t *text, size_t n_text, uint8_t *ret, size_t *ret_size) {
        uint8_t canonical[AUTH_KEY_MAX + 1];
        int n = 0;

        assert(n_text <= AUTH_KEY_MAX);
        for (size_t i = 0; i < n_text; i++)
                if (text[i] != '\n')
                        text[n++] = text[i];
        int size = EVP_DecodeBlock(ret, text, n);
        if (size <= 0)
                return -EBADMSG;
        size -= (text[n - 1] == '=') + (text[n - 2] == '=');
        bool is_canonical =
                EVP_EncodeBlock(canonical, ret, size) == n && auth_equal(canonical, text, (size_t) n);
        OPENSSL_cleanse(canonical, sizeof(canonical));
        if (!is_canonical)
                return -EBADMSG;
        *ret_size = (size_t) size;
        return 0;
}

static bool begins_with(const uint8_t *bytes, size_t size, const char *prefix) {
        return size >= strlen(prefix) && memcmp(bytes, prefix, strlen(prefix)) == 0;
}

/* Copies a text without what editors add: byte order marks, blanks, and the zero bytes of UTF-16. CR becomes LF. */
static size_t normalize(const uint8_t *bytes, size_t size, uint8_t *ret) {
        bool utf16 = begins_with(bytes, size, "\xff\xfe") || begins_with(bytes, size, "\xfe\xff");
        size_t n = 0;

        for (size_t i = utf16 ? 2 : 0; i < size; i++)
                if (begins_with(bytes + i, size - i, "\xef\xbb\xbf"))
                        i += 2;
                else if (begins_with(bytes + i, size - i, "\xc2\xa0"))
                        i++;
                else if (bytes[i] != ' ' && bytes[i] != '\t' && !(utf16 && bytes[i] == 0))
                        ret[n++] = bytes[i] == '\r' ? '\n' : bytes[i];
        return n;
}

/* Returns the length of the empty lines and comments at the start. */
static size_t skip_comments(const uint8_t *text, size_t size) {
        size_t i = 0;

        for (bool comment = false; i < size && (comment || text[i] == '\n' || text[i] == '#'); i++)
                comment = text[i] != '\n';
        return i;
}

static int parse_fx2_key(AuthKey *k, uint8_t *text, size_t size) {
        size_t start = skip_comments(text, size);

        if (!begins_with(text + start, size - start, AUTH_KEY_FX2 "\n"))
                return -EBADMSG;
        start += strlen(AUTH_KEY_FX2);
        int r = decode_base64(text + start, size - start, k->bytes, &k->size);
        return r >= 0 && k->size < AUTH_KEY_RECOMMENDED ? -EBADMSG : r;
}

static bool has_fx2_header(const uint8_t *bytes, size_t size) {
        uint8_t text[AUTH_KEY_MAX];
        size_t n = normalize(bytes, size, text);
        bool found = memmem(text, n, AUTH_KEY_FX2, strlen(AUTH_KEY_FX2));

        OPENSSL_cleanse(text, n);
        return found;
}

/* A file that contains AUTH_KEY_FX2 is never used as a raw key, which would compute v1 MACs. */
static int parse_key(AuthKey *k, const uint8_t *bytes, size_t size) {
        uint8_t text[AUTH_KEY_MAX];
        size_t n = normalize(bytes, size, text);
        int r = 0;

        k->fx2_only = has_fx2_header(bytes, size);
        if (k->fx2_only)
                r = parse_fx2_key(k, text, n);
        else {
                memcpy(k->bytes, bytes, size);
                k->size = size;
        }
        OPENSSL_cleanse(text, n);
        return r;
}

static int key_new(const void *bytes, size_t size, bool lazy, AuthKey **ret, unsigned *ret_warnings) {
        _cleanup_(auth_key_freep) AuthKey *k = NULL;

        if (size == 0 || size > AUTH_KEY_MAX)
                return -EINVAL;
        k = calloc(1, sizeof(*k));
        if (!k)
                return -ENOMEM;
        int r = parse_key(k, bytes, size);
        if (r >= 0 && !auth_has_sha256())
                r = -EOPNOTSUPP;
        if (r >= 0 && (!lazy || k->fx2_only))
                r = auth_key_derive(k);
        if (r < 0)
                return r;
        if (ret_warnings)
                *ret_warnings = k->fx2_only ? 0 : size_warnings(size);
        *ret = TAKE(k, NULL);
        return 0;
}

int auth_key_new(const void *bytes, size_t size, AuthKey **ret, unsigned *ret_warnings) {
        return key_new(bytes, size, false, ret, ret_warnings);
}

size_t auth_key_size(const AuthKey *k) {
        return k->size;
}

bool auth_key_is_fx2_only(const AuthKey *k) {
        return k->fx2_only;
}

AuthKey *auth_key_free(AuthKey *k) {
        if (k)
                OPENSSL_cleanse(k, sizeof(*k));
        free(k);
        return NULL;
}

bool auth_key_same_bytes(const AuthKey *a, const AuthKey *b) {
        return a->size == b->size && auth_equal(a->bytes, b->bytes, a->size);
}

bool auth_key_equal(const AuthKey *a, const AuthKey *b) {
        return auth_key_same_bytes(a, b) && a->fx2_only == b->fx2_only;
}

/* The limits are so low that a random key practically never fails. */
static bool looks_random(const AuthKey *k) {
        size_t n_values = 0, n_binary = 0;

        for (size_t i = 0; i < k->size; i++)
                n_values += !memchr(k->bytes, k->bytes[i], i);
        for (size_t i = 0; i < k->size;) {
                size_t n = utf8_char_length(k->bytes + i, k->size - i);

                n_binary += n == 0;
                i += n ?: 1;
        }
        return k->size >= AUTH_KEY_RECOMMENDED && n_values >= 20 && n_binary >= 2;
}

static void key_digest(const AuthKey *k, uint8_t ret[static 64]) {
        const char *label = k->fx2_only ? "fingerprint of an FX2-only key" : "fingerprint of a raw key";

        auth_hmac_sha512(label, strlen(label), k->bytes, k->size, ret);
}

bool auth_key_fingerprint(const AuthKey *k, uint8_t ret[static AUTH_FINGERPRINT_SIZE]) {
        uint8_t digest[64];

        if (!looks_random(k))
                return false;
        key_digest(k, digest);
        memcpy(ret, digest, AUTH_FINGERPRINT_SIZE);
        return true;
}

/* The digest is the MAC's key, so that the result is never a part of the MAC of a peer message. */
void auth_key_peer_fingerprint(
        const AuthKey *k, const AuthKey *hosts_key, uint8_t ret[static AUTH_FINGERPRINT_SIZE]) {
        uint8_t digest[64], mac[64];

        key_digest(k, digest);
        auth_hmac_sha512(digest, sizeof(digest), hosts_key->bytes, hosts_key->size, mac);
        memcpy(ret, mac, AUTH_FINGERPRINT_SIZE);
        OPENSSL_cleanse(digest, sizeof(digest));
}

static int key_load(int fd, mode_t forbidden, bool lazy, AuthKey **ret, unsigned *ret_warnings) {
        uint8_t buffer[AUTH_KEY_MAX + 1];
        struct stat st;

        if (fstat(fd, &st) < 0)
                return -errno;
        if (S_ISDIR(st.st_mode))
                return -EISDIR;
        if (!S_ISREG(st.st_mode))
                return -EINVAL;
        if (st.st_mode & forbidden)
                return -EPERM;
        ssize_t n = read_all(fd, buffer, sizeof(buffer)); /* one byte more than a key may have */
        if (n > AUTH_KEY_MAX && !has_fx2_header(buffer, AUTH_KEY_MAX))
                n = AUTH_KEY_MAX;
        int r = n < 0 ? (int) n : key_new(buffer, (size_t) n, lazy, ret, ret_warnings);
        OPENSSL_cleanse(buffer, sizeof(buffer));
        return n >= 0 && r == -EINVAL ? -EMSGSIZE : r;
}

int auth_key_load_fd(int fd, mode_t forbidden, AuthKey **ret, unsigned *ret_warnings) {
        return key_load(fd, forbidden, false, ret, ret_warnings);
}

int auth_key_load_fd_lazy(int fd, AuthKey **ret) {
        return key_load(fd, 0, true, ret, NULL);
}

const char *auth_key_error_hint(int error) {
        static const char *const hints[] = {
                [ENOENT] = "the file does not exist; copy the shared key to this path, with mode 0600",
                [EACCES] = "this user may not read the file; make the user its owner, with mode 0600",
                [EISDIR] = "this is a directory; a key is a regular file",
                [ELOOP] =
                        "this is a link that loops or does not belong to root; if its target is right, run chown -h root on the link",
                [EINVAL] = "this is not a regular file, as a key must be",
                [EPERM] =
                        "others may access the file; chmod 0600 it, and make a new key if they have read it",
                [EBADMSG] =
                        "this is not a valid FX2 key; copy it again, or make one with: fence-virt-keygen --fx2",
                [EMSGSIZE] = "a key has 1 to 4096 bytes; make one with: fence-virt-keygen",
                [EOPNOTSUPP] =
                        "OpenSSL does not provide SHA-2, HMAC or HKDF; check the providers in openssl.cnf",
        };
        size_t i = (size_t) abs(error);

        return i < ELEMENTSOF(hints) && hints[i] ? hints[i] : "the file cannot be read";
}

/* --- FX2 --- */

void fx2_transcript(const uint8_t packet[static WIRE_PACKET_SIZE],
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t host_challenge[static WIRE_CHALLENGE_SIZE], Fx2Transcript *ret) {
        memcpy(ret->bytes, packet, WIRE_PACKET_SIZE);
        memcpy(ret->bytes + WIRE_PACKET_SIZE, guest_challenge, WIRE_CHALLENGE_SIZE);
        memcpy(ret->bytes + WIRE_PACKET_SIZE + WIRE_CHALLENGE_SIZE, host_challenge, WIRE_CHALLENGE_SIZE);
}

static bool fx2_verify(
        const uint8_t key[static 64], const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];

        auth_hmac_sha512(key, 64, t->bytes, sizeof(t->bytes), mac);
        return auth_matches(mac, proof);
}

void fx2_host_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]) {
        auth_hmac_sha512(
                auth_key_derived(k)->host_key, sizeof(k->host_key), t->bytes, sizeof(t->bytes), ret);
}

bool fx2_verify_host_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        return fx2_verify(auth_key_derived(k)->host_key, t, proof);
}

void fx2_guest_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]) {
        auth_hmac_sha512(
                auth_key_derived(k)->guest_key, sizeof(k->guest_key), t->bytes, sizeof(t->bytes), ret);
}

bool fx2_verify_guest_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        return fx2_verify(auth_key_derived(k)->guest_key, t, proof);
}

void fx2_tag_begin(const AuthKey *k, const Fx2Transcript *t, Fx2Tag *ret) {
        ret->hmac = auth_hmac_new(auth_key_derived(k)->result_key, sizeof(k->result_key));
        fx2_tag_add(ret, t->bytes, sizeof(t->bytes));
}

void fx2_tag_add(Fx2Tag *g, const void *bytes, size_t size) {
        if (size > 0 && (!g->hmac || EVP_MAC_update(g->hmac, bytes, size) != 1))
                abort();
}

void fx2_tag_done(Fx2Tag *g) {
        EVP_MAC_CTX_free(TAKE(g->hmac, NULL));
}

void fx2_tag_end(Fx2Tag *g, uint8_t ret[static WIRE_MAC_SIZE]) {
        if (!auth_hmac_final(g->hmac, ret))
                abort();
        fx2_tag_done(g);
}

bool fx2_tag_verify(Fx2Tag *g, const uint8_t tag[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];
        bool valid = auth_hmac_final(g->hmac, mac) && auth_matches(mac, tag);

        fx2_tag_done(g);
        return valid;
}
