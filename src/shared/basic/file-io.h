/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads and writes whole files. All functions handle EINTR and partial transfers, and fail with a negative errno. */

#include "basic/base.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/types.h>

DEFINE_CLEANUP(DIR *, closedir)

/* Opens a file for reading, without blocking on a FIFO. flags: 0 or O_NOFOLLOW. */
int open_readonly(int dir, const char *path, int flags);

/* Reads until end of file or until the buffer is full. Returns the number of bytes. */
ssize_t read_all(int fd, void *buffer, size_t size);

/* open_readonly() and read_all(). */
ssize_t read_file(int dir, const char *path, int flags, void *buffer, size_t size);

/* The same for at most size - 1 bytes, followed by a NUL. The buffer is "" on failure. */
ssize_t read_file_string(int dir, const char *path, int flags, char *buffer, size_t size);

/* Reads until end of file into a new NUL-terminated buffer. Returns its length, or -EFBIG beyond max bytes. */
ssize_t read_all_alloc(int fd, size_t max, char **ret);

/* open_readonly() without flags, and read_all_alloc(). */
ssize_t read_file_alloc(int dir, const char *path, size_t max, char **ret);

int write_all(int fd, const void *buffer, size_t size);

typedef struct FileContents {
        const void *bytes, *trailer; /* trailer: optional, follows the bytes */
        size_t size, trailer_size;
        bool group_readable; /* mode 0640 and the directory's group, instead of 0600 */
        bool world_readable; /* mode 0644 */
        bool durable; /* on disk when write_file_atomic() returns */
} FileContents;

/* Replaces a file through PATH~, so that readers see the old or the new contents. One writer at a time. */
int write_file_atomic(const char *path, const FileContents *c);

/* False only if the file system says that there is no such file. */
bool path_may_exist(const char *path);
