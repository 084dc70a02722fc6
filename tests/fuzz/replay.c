/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs a fuzz target once on each file of a directory, without libFuzzer. */

#include <err.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>

#include "basic/base.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv) __attribute__((weak));

static unsigned n_replayed;

static int replay(const char *path, const struct stat *st, int type) {
        if (type == FTW_D)
                return 0;
        size_t size = (size_t) st->st_size;
        _cleanup_free_ uint8_t *data =
                malloc(size > 0 ? size : 1); /* no slack, so that sanitizers see an overrun */
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);

        if (!data || fd < 0 || read(fd, data, size) != (ssize_t) size)
                err(EXIT_FAILURE, "Cannot read %s", path);
        (void) fprintf(stderr, "%s\n", path);
        (void) LLVMFuzzerTestOneInput(data, size);
        n_replayed++;
        return 0;
}

int main(int argc, char *argv[]) {
        if (argc != 2)
                errx(EXIT_FAILURE, "Expected the directory of a corpus");
        if (LLVMFuzzerInitialize)
                (void) LLVMFuzzerInitialize(&argc, &argv);
        if (ftw(argv[1], replay, 4) < 0)
                err(EXIT_FAILURE, "Cannot read %s", argv[1]);
        if (n_replayed == 0)
                errx(EXIT_FAILURE, "%s is empty", argv[1]);
        return EXIT_SUCCESS;
}
