/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes key files. One with the FX2 marker is never a raw key, a raw key keeps every byte, and what an editor adds does not change an FX2-only key. */

#include "fuzz.h"
#include "protocol/auth-key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const uint8_t before[] = { 0xef, 0xbb, 0xbf, '\r', '\n' }, after[] = { ' ', '\r', '\n' };
        _cleanup_(auth_key_freep) AuthKey *key = NULL, *edited = NULL;
        uint8_t file[AUTH_KEY_MAX];
        int r = auth_key_new(data, size, &key, NULL);

        check(r == 0 || r == -EINVAL || r == -EBADMSG);
        if (r < 0)
                return 0;
        if (!auth_key_is_fx2_only(key)) {
                check(!memmem(data, size, AUTH_KEY_FX2, strlen(AUTH_KEY_FX2)));
                check(key->size == size && memcmp(key->bytes, data, size) == 0);
                return 0;
        }
        check(key->size >= AUTH_KEY_RECOMMENDED);
        if (data[0] >= 0xfe /* UTF-16 */ || sizeof(before) + size + sizeof(after) > sizeof(file))
                return 0;
        memcpy(mempcpy(mempcpy(file, before, sizeof(before)), data, size), after, sizeof(after));
        check(auth_key_new(file, sizeof(before) + size + sizeof(after), &edited, NULL) == 0);
        check(auth_key_equal(key, edited));
        return 0;
}
