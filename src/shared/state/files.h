/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* All access to the files in the directories of state/directories.h.
 *
 * Root uses directories that services can write. So each function opens the directory, checks the name, and works relative to that
 * descriptor. None follows a link that a service can have made, opens anything but a regular file, or reads more than the directory's
 * limit. Hard links are left to fs.protected_hardlinks, which systemd sets.
 *
 * A file with an invalid name does not exist, and cannot be created (-EINVAL). The same goes for the files of a directory that a service has
 * replaced with something else, until a writer creates that directory again. Failures are a negative errno. */

#include "basic/file-io.h"
#include "state/directories.h"

#include <sys/stat.h>

typedef enum StateFlags {
        STATE_NO_SYNC = 1 << 0, /* in a SYNCED directory, for a caller that must not wait for the disk */
        STATE_PRIVATE = 1 << 1, /* mode 0600, whatever the directory's other files have */
} StateFlags;

/* Reading */

bool state_exists(StateDir dir, const char *name);
int state_stat(StateDir dir, const char *name, struct stat *ret);
/* When it was written (CLOCK_REALTIME). 0 if there is no such file, UINT64_MAX if that cannot be told. */
uint64_t state_time(StateDir dir, const char *name);

/* The caller frees *ret. -EBADMSG: it is no regular file, exceeds the limit, or contains a NUL. */
int state_read(StateDir dir, const char *name, char **ret);
/* The same. NULL after any failure. */
char *state_text(StateDir dir, const char *name);
/* The decimal number with which the file begins, or 0. */
uint64_t state_read_number(StateDir dir, const char *name);
/* Up to `size` bytes of a binary file. Returns their number. */
ssize_t state_read_bytes(StateDir dir, const char *name, void *buffer, size_t size);

/* Writing. These create the directory if the table allows that. */

/* Replace the file atomically. Outside /run, there may be only one writer at a time. */
int state_write(StateDir dir, const char *name, const char *text, StateFlags flags);
int state_write_number(StateDir dir, const char *name, uint64_t number);
/* Takes only the bytes and the trailer from `contents`. */
int state_write_bytes(StateDir dir, const char *name, const FileContents *contents, StateFlags flags);

/* Markers: files whose existence or time is the information, and which therefore need no free space. */

/* Creates the file or renews its time, and keeps its contents. */
int state_touch(StateDir dir, const char *name, StateFlags flags);
/* The same, but the contents become this line, if there is space for it. */
int state_mark(StateDir dir, const char *name, const char *line, StateFlags flags);
/* Creates it with this time, unless it has a later one. */
int state_advance(StateDir dir, const char *name, uint64_t usec);

/* These two write nothing, and succeed, if there is no such file. */
int state_remove(StateDir dir, const char *name);
/* On success, the file does not return after a power cut. */
int state_remove_synced(StateDir dir, const char *name);

/* flags: those of renameat2(). */
int state_rename(StateDir from_dir, const char *from, StateDir to_dir, const char *to, unsigned flags);

/* Descriptors */

/* For files that are locked, mapped or changed in place. flags: those of open(). -EBADMSG: it is no regular file. With O_CREAT, a link or
 * FIFO is replaced instead. */
int state_open(StateDir dir, const char *name, int flags);
/* A descriptor of the directory, for flock(). */
int state_dir_open(StateDir dir);
/* The same for a directory in it that the table lacks, because it is named after a domain. */
int state_subdir_open(StateDir dir, const char *name, bool create);
int state_subdir_remove(StateDir dir, const char *name);
/* unix_connect() for a socket in the directory. */
int state_connect(StateDir dir, const char *name, int type);

/* Listing */

typedef struct StateListing {
        StateDir dir;
        DIR *stream; /* NULL if the directory cannot be read */
        int error; /* then the cause, unless the directory is missing */
} StateListing;

StateListing state_list(StateDir dir);
void state_listing_done(StateListing *listing);
#define _cleanup_listing_ _cleanup_(state_listing_done)
/* The next valid name, or NULL. It lasts until the next call. */
const char *state_next(StateListing *listing);

/* For a directory that a path unit watches, and whose service would be started for ever. Removes all that the unit counts and `belongs`
 * rejects, and whatever a service has put in place of the directory. */
void state_remove_strays(StateDir dir, bool (*belongs)(const char *name));
