/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as a process's stat, status, cmdline and SELinux context, which its owner controls, and as a PID file. */

#include "fuzz-file.h"
#include "qemu/hook-state.h"
#include "qemu/procfs.h"

#include <signal.h>

#define UUID "00000000-0000-4000-8000-000000000001"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, fuzz_write("1/stat", data, size), 0);
        _cleanup_close_ int dir = open_readonly(AT_FDCWD, fuzz_directory(), 0);
        char uuid[PROCESS_ARGUMENT_SIZE];
        ProcessStat s;
        pid_t pid;

        check(fd >= 0 && dir >= 0);
        if (process_stat(dir, 1, &s) == 0)
                check(memchr(s.comm, 0, sizeof(s.comm)));
        if (process_read_pid(fd, &pid) == 0)
                check(pid > 0);
        if (process_has_uuid(dir, "1/stat", UUID) > 0)
                check(memmem(data, size, "-uuid\0" UUID, sizeof("-uuid\0" UUID) - 1));
        if (process_get_uuid(dir, "1/stat", uuid) > 0)
                check(memmem(data, size, uuid, strlen(uuid)) && process_has_uuid(dir, "1/stat", uuid) > 0);
        if (process_is_incoming(dir, "1/stat") > 0)
                check(memmem(data, size, "-incoming", strlen("-incoming")));
        if (process_has_pending(dir, "1/stat", SIGKILL) >= 0)
                check(memmem(data, size, "\nShdPnd:\t", strlen("\nShdPnd:\t")));

        _cleanup_free_ char *context = fuzz_take_string(&data, &size);
        if (selinux_context_has_type(context, "virtd_t"))
                check(strstr(context, ":virtd_t") && selinux_context_has_type(context, NULL));
        return 0;
}
