/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "auth-key.h"
#include "file-io.h"

#include <openssl/crypto.h>
#include <string.h>
#include <sys/stat.h>

/* The v1 MAC is open to length extension if the key's last hash block leaves space for the start of a packet. */
static unsigned size_warnings(size_t size) {
        bool extensible = (size % 64 >= 16 && size % 64 <= 55) || (size % 128 >= 16 && size % 128 <= 47);

        return (size < AUTH_KEY_RECOMMENDED ? AUTH_KEY_SHORT : 0) |
               (extensible ? AUTH_KEY_LENGTH_EXTENSION : 0);
}

static int base64_value(uint8_t c) {
        static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
        const char *p = c ? strchr(alphabet, c) : NULL;

        return p ? (int) (p - alphabet) : -1;
}

/* RFC 4648, with padding, in lines of any length. Accepts only the canonical encoding. */
static int decode_base64(const uint8_t *text, size_t n_text, uint8_t *ret, size_t *ret_size) {
        unsigned n_values = 0, n_padding = 0;
        uint32_t bits = 0;
        size_t n = 0;

        for (size_t i = 0; i < n_text; i++) {
                int value = base64_value(text[i]);

                if (text[i] == '\n')
                        continue;
                if (text[i] == '=')
                        n_padding++;
                else if (value < 0 || n_padding > 0)
                        return -EBADMSG;
                bits = bits << 6 | (uint32_t) (value < 0 ? 0 : value);
                if (++n_values % 4 != 0)
                        continue;
                for (int shift = 16; shift >= 0; shift -= 8)
                        ret[n++] = (uint8_t) (bits >> shift);
        }
        if (n_values % 4 != 0 || n_padding > 2 || n_padding > n)
                return -EBADMSG;
        for (unsigned i = 0; i < n_padding; i++)
                if (ret[--n] != 0)
                        return -EBADMSG;
        *ret_size = n;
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

static int parse_fx2_key(AuthKey *k, const uint8_t *text, size_t size) {
        size_t start = skip_comments(text, size);

        if (!begins_with(text + start, size - start, AUTH_KEY_FX2 "\n"))
                return -EBADMSG;
        start += strlen(AUTH_KEY_FX2);
        int r = decode_base64(text + start, size - start, k->bytes, &k->size);
        return r >= 0 && k->size < AUTH_KEY_RECOMMENDED ? -EBADMSG : r;
}

/* A file that contains AUTH_KEY_FX2 is never used as a raw key, which would compute v1 MACs. */
static int parse_key(AuthKey *k, const uint8_t *bytes, size_t size) {
        uint8_t text[AUTH_KEY_MAX];
        size_t n = normalize(bytes, size, text);
        int r = 0;

        k->fx2_only = memmem(text, n, AUTH_KEY_FX2, strlen(AUTH_KEY_FX2)) != NULL;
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

        if (size < AUTH_KEY_MIN || size > AUTH_KEY_MAX)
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
                [EISDIR] = "this is a directory; a key is a regular file of 16 to 4096 bytes",
                [EINVAL] = "this is not a regular file; a key is a regular file of 16 to 4096 bytes",
                [EPERM] =
                        "others may access the file; chmod 0600 it, and make a new key if they have read it",
                [EBADMSG] =
                        "this is not a valid FX2 key; copy it again, or make one with: fence-virt-keygen --fx2",
                [EMSGSIZE] = "a key has 16 to 4096 bytes; make one with: fence-virt-keygen",
                [EOPNOTSUPP] =
                        "OpenSSL does not provide SHA-2, HMAC or HKDF; check the providers in openssl.cnf",
        };
        size_t i = (size_t) abs(error);

        return i < ELEMENTSOF(hints) && hints[i] ? hints[i] : "the file cannot be read";
}
