/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/system-uuid-file.h"

#include "file-io.h"
#include "log.h"
#include "names.h"

#include <ctype.h>

#define OVERRIDE_PATH CONFDIR "/system-uuid"
#define SMBIOS_PATH   "/sys/class/dmi/id/product_uuid"
#define COPY_PATH     "/run/fence-virt-key/system-uuid"

/* -EBADMSG: the file holds anything but one usable UUID. */
static int read_uuid(const char *path, char ret[static SYSTEM_UUID_SIZE]) {
        char text[2 * SYSTEM_UUID_SIZE];
        ssize_t n = read_file_string(AT_FDCWD, path, 0, text, sizeof(text));

        if (n < 0)
                return (int) n;
        while (n > 0 && isspace((unsigned char) text[n - 1]))
                text[--n] = '\0';
        if (n != SYSTEM_UUID_SIZE - 1 || !system_uuid_is_usable(text))
                return -EBADMSG;
        for (size_t i = 0; i < SYSTEM_UUID_SIZE; i++)
                ret[i] = (char) tolower((unsigned char) text[i]);
        return 0;
}

int system_uuid_copy(void) {
        char uuid[SYSTEM_UUID_SIZE] = "";
        int r = read_uuid(OVERRIDE_PATH, uuid);

        if (r == -ENOENT)
                (void) read_uuid(SMBIOS_PATH, uuid);
        else if (r < 0)
                log_warning("Ignoring " OVERRIDE_PATH
                            ": %s. The other hosts cannot verify this host's power devices.",
                        r == -EBADMSG
                                ? "it must contain one UUID that is unique to this machine, and nothing else"
                                : strerror(-r));
        r = write_file_atomic(
                COPY_PATH, &(FileContents){ .bytes = uuid, .size = strlen(uuid), .group_readable = true });
        return r < 0 ? log_error_errno(r, "Failed to write " COPY_PATH ": %m") : 0;
}

void system_uuid_load(char ret[static SYSTEM_UUID_SIZE]) {
        if (read_uuid(COPY_PATH, ret) < 0)
                ret[0] = '\0';
}
