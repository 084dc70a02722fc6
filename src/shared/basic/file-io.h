/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads and writes whole files. All functions handle EINTR and partial transfers, and fail with a negative errno. */

#include "basic/base.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

DEFINE_CLEANUP(DIR *, closedir)

/* Opens a file for reading, without blocking on a FIFO. flags: further ones, such as O_NOFOLLOW. */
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
        mode_t mode; /* regardless of the umask; 0 for 0600. With 0640 and no `owner`, the file gets its directory's group */
        const struct stat *owner; /* the user and group, or NULL for ours */
        bool durable; /* on disk when the write returns */
        bool is_new; /* -EEXIST if there is such a file */
        bool has_other_writers; /* the draft has a unique_draft_name() in place of NAME~ */
} FileContents;

/* Writes a file through a draft, so that readers see the old or the new contents. Follows no link in place of either. */
int write_file_at(int dir, const char *name, const FileContents *c);
int write_file_atomic(const char *path, const FileContents *c);

enum { DRAFT_NAME_SIZE = 48 };

/* A hidden name with the suffix of a backup, which all our readers and systemd's path units ignore. */
const char *unique_draft_name(char ret[static DRAFT_NAME_SIZE]);

/* flock() for a file that a service can open too, and whose lock it could keep for ever. -EWOULDBLOCK after that time. */
#define LOCK_WAIT_USEC (5 * USEC_PER_SEC)
int lock_within(int fd, int operation, uint64_t usec);

/* dir may have O_PATH. */
int sync_directory(int dir);

/* When the file or link was written (CLOCK_REALTIME). 0 if there is none, UINT64_MAX if that cannot be told. */
uint64_t file_time(int dir, const char *path);

/* False only if the file system says that there is no such file. */
bool path_may_exist(const char *path);
