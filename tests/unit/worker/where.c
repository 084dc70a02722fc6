/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* For each path in argv, prints "here" if a disk at that path is local, or else the reason. Tests run this program in
 * the executor's sandbox. */

#include "storage/storage.h"

#include <stdio.h>

int main(int argc, char **argv) {
        const StorageHost host = { .root = "" };

        for (int i = 1; i < argc; i++) {
                char xml[8192], why[STORAGE_WHY_SIZE];

                (void) snprintf(xml, sizeof(xml),
                        "<domain><devices><disk type='file'><source file='%s'/><target dev='vda'/></disk></devices>"
                        "</domain>",
                        argv[i]);
                (void) puts(storage_is_local(xml, &host, why) ? "here" : why);
        }
        return 0;
}
