/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* For /etc/ld.so.preload: appends "DOMAIN OPERATION" to /run/calls when libvirt's hook for QEMU runs fence-virt-hook, of any release. */

#include <stdio.h>
#include <string.h>

__attribute__((constructor)) static void log_call(int argc, char *argv[]) {
        if (argc < 4 || strcmp(argv[0], "/usr/sbin/fence-virt-hook") != 0 || strcmp(argv[1], "-") == 0)
                return;
        FILE *calls = fopen("/run/calls", "ae");
        if (!calls)
                return;
        (void) fprintf(calls, "%s %s\n", argv[1], argv[2]);
        (void) fclose(calls);
}
