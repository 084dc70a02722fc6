/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/qemu-conf.h"

#include "basic/file-io.h"

#include <ctype.h>
#include <fcntl.h>

enum { QEMU_CONF_MAX = 1024 * 1024 };

ssize_t qemu_conf_read(char **ret) {
        return read_file_alloc(AT_FDCWD, QEMU_CONF_PATH, QEMU_CONF_MAX, ret);
}

uint32_t qemu_conf_number(const char *text, const char *key, uint32_t fallback) {
        uint32_t value = fallback;

        for (const char *p = text; *p; p += strcspn(p, "\r\n")) {
                p += strspn(p, " \t\r\n");
                if (!starts_with(p, key))
                        continue;
                p += strlen(key);
                p += strspn(p, " \t");
                if (*p != '=')
                        continue;
                p += 1 + strspn(p + 1, " \t");
                if (isdigit((unsigned char) *p) && strtoull(p, NULL, 10) <= UINT32_MAX)
                        value = (uint32_t) strtoull(p, NULL, 10);
        }
        return value;
}
