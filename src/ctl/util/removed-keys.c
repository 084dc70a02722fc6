/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/removed-keys.h"
#include "basic/file-io.h"
#include "state/files.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <sys/mman.h>

static char *format_hex(const uint8_t bytes[static AUTH_FINGERPRINT_SIZE]) {
        char text[2 * AUTH_FINGERPRINT_SIZE + 1];

        for (size_t i = 0; i < AUTH_FINGERPRINT_SIZE; i++)
                (void) snprintf(text + 2 * i, 3, "%02x", bytes[i]);
        return must(strdup(text));
}

char *key_fingerprint(const AuthKey *key) {
        uint8_t bytes[AUTH_FINGERPRINT_SIZE];

        return key && auth_key_fingerprint(key, bytes) ? format_hex(bytes) : NULL;
}

char *key_file_fingerprint(const void *bytes, size_t size) {
        _cleanup_close_ int fd = memfd_create("key", MFD_CLOEXEC);
        _cleanup_(auth_key_freep) AuthKey *key = NULL;

        if (fd < 0 || write_all(fd, bytes, size) < 0 || lseek(fd, 0, SEEK_SET) < 0 ||
                auth_key_load_fd(fd, 0, &key, NULL) < 0)
                return NULL;
        char *fingerprint = key_fingerprint(key);
        return fingerprint ?: format_hex(SHA256(bytes, size, (uint8_t[SHA256_DIGEST_LENGTH]){}));
}

char *removed_keys_read(void) {
        char *text = NULL;
        int r = state_read(DIR_CTL_STATE, REMOVED_KEYS_NAME, &text);

        return r == -ENOENT ? must(strdup("")) : text;
}

bool removed_keys_have(const char *text, const char *fingerprint) {
        for (const char *line = text; fingerprint && line; line = strchr(line, '\n')) {
                line += *line == '\n';
                if (starts_with(line, fingerprint) && line[strlen(fingerprint)] == ' ')
                        return true;
        }
        return false;
}

void removed_keys_put(json_object *array) {
        _cleanup_free_ char *text = removed_keys_read();

        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                const char *fingerprint = strsep(&line, " ");

                if (!line)
                        continue;
                json_object *key = put_object(array, NULL);
                put_string(key, "name", line);
                put_string(key, "fingerprint", fingerprint);
        }
}
