/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "write-all.h"

int write_all(int fd, const void *buffer, size_t size) {
        for (size_t done = 0; done < size;) {
                ssize_t n = write(fd, (const uint8_t *) buffer + done, size - done);

                if (n < 0 && errno != EINTR)
                        return -errno;
                done += n > 0 ? (size_t) n : 0;
        }
        return 0;
}
