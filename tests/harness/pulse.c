/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Heartbeat for a Linux guest, the counterpart of pulse.S. To the second sector of its disk it
 * writes the first 8 bytes of its boot_id and a 4-byte counter. */

#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

enum { SECTOR = 512, TOKEN = 8, BEAT_USEC = 70000 };

int main(void) {
        static _Alignas(SECTOR) char record[SECTOR];
        int boot = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
        int disk = open("/dev/vda", O_WRONLY | O_DIRECT | O_CLOEXEC);

        if (boot < 0 || disk < 0 || read(boot, record, TOKEN) != TOKEN)
                return 1;
        for (uint32_t count = 1;; count++) {
                memcpy(record + TOKEN, &count, sizeof(count));
                if (pwrite(disk, record, SECTOR, SECTOR) != SECTOR)
                        return 1;
                (void) usleep(BEAT_USEC);
        }
}
