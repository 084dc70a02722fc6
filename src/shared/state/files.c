/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state/files.h"

#include "basic/text-file.h"
#include "basic/unix-connect.h"

#include <inttypes.h>
#include <stdio.h>

enum { NUMBER_SIZE = 32 };

/* Directories. O_PATH, since some may be entered but not read. */

static bool is_replaceable(StateDir dir) {
        return state_dir_is_untrusted(state_dir_rules(dir)->parent);
}

/* All components but the last are root's, so an administrator may have moved them with a link. */
static int enter(StateDir dir) {
        if (dir == DIR_NONE)
                return -ENOENT;
        int fd = open(state_dir_path(dir),
                O_PATH | O_DIRECTORY | O_CLOEXEC | (is_replaceable(dir) ? O_NOFOLLOW : 0));
        if (fd >= 0)
                return fd;
        return is_replaceable(dir) && (errno == ENOTDIR || errno == ELOOP) ? -ENOENT : -errno;
}

/* Sets the mode regardless of the umask. */
static int make_directory(int parent, const char *path, mode_t mode) {
        if (mkdirat(parent, path, mode) < 0)
                return errno == EEXIST ? 0 : -errno;
        _cleanup_close_ int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
        if (fd >= 0)
                (void) fchmod(fd, mode);
        return 0;
}

/* The new directory has our group, which therefore must not get the rights of the group in the table. */
static int create_one(StateDir dir) {
        const StateDirRules *rules = state_dir_rules(dir);

        if (rules->creator == MADE_ONLY_BY_TMPFILES ||
                (rules->creator == MADE_BY_UNIT && state_dir_is_untrusted(dir)))
                return -ENOENT;
        if (is_replaceable(dir))
                (void) unlink(state_dir_path(dir));
        return make_directory(AT_FDCWD, state_dir_path(dir), rules->mode & 0755);
}

static int enter_or_create(StateDir dir) {
        int fd = enter(dir);

        if (fd != -ENOENT || dir == DIR_NONE)
                return fd;
        StateDir parent = state_dir_rules(dir)->parent;
        int r = create_one(dir);
        if (r == -ENOENT && parent != DIR_NONE && create_one(parent) >= 0)
                r = create_one(dir);
        return r < 0 ? r : enter(dir);
}

static int enter_to_read(StateDir dir, const char *name) {
        return state_name_is_valid(dir, name) ? enter(dir) : -ENOENT;
}

static int enter_to_write(StateDir dir, const char *name) {
        return state_name_is_valid(dir, name) ? enter_or_create(dir) : -EINVAL;
}

int state_dir_open(StateDir dir) {
        _cleanup_close_ int fd = enter(dir);

        return fd < 0 ? fd : open_readonly(fd, ".", O_DIRECTORY);
}

int state_subdir_open(StateDir dir, const char *name, bool create) {
        _cleanup_close_ int fd = create ? enter_to_write(dir, name) : enter_to_read(dir, name);
        int r = fd < 0 ? fd : create ? make_directory(fd, name, 0755) : 0;

        return r < 0 ? r : open_readonly(fd, name, O_DIRECTORY | O_NOFOLLOW);
}

int state_subdir_remove(StateDir dir, const char *name) {
        _cleanup_close_ int fd = enter_to_read(dir, name);

        return fd < 0 ? fd : unlinkat(fd, name, AT_REMOVEDIR) < 0 ? -errno : 0;
}

/* Opening */

/* Truncates nothing before it has seen what the file is. */
static int open_regular(int directory, const char *name, int flags, mode_t mode) {
        _cleanup_close_ int fd = openat(
                directory, name, (flags & ~O_TRUNC) | O_CLOEXEC | O_NOCTTY | O_NOFOLLOW | O_NONBLOCK, mode);
        struct stat st;

        if (fd < 0)
                return errno == ELOOP || errno == ENXIO || errno == EISDIR ? -EBADMSG : -errno;
        if (fstat(fd, &st) < 0)
                return -errno;
        if (!S_ISREG(st.st_mode))
                return -EBADMSG;
        if (flags & O_CREAT && (st.st_mode & mode) != mode) /* the umask */
                (void) fchmod(fd, mode);
        return flags & O_TRUNC && ftruncate(fd, 0) < 0 ? -errno : TAKE(fd, -1);
}

static int open_in(int directory, StateDir dir, const char *name, int flags) {
        mode_t mode = state_dir_rules(dir)->file_mode;
        int fd = open_regular(directory, name, flags, mode);

        if (fd != -EBADMSG || !(flags & O_CREAT))
                return fd;
        return unlinkat(directory, name, 0) < 0 ? -errno : open_regular(directory, name, flags, mode);
}

int state_open(StateDir dir, const char *name, int flags) {
        _cleanup_close_ int directory =
                flags & O_CREAT ? enter_to_write(dir, name) : enter_to_read(dir, name);

        return directory < 0 ? directory : open_in(directory, dir, name, flags);
}

/* connect() has no O_NOFOLLOW. */
int state_connect(StateDir dir, const char *name, int type) {
        _cleanup_close_ int directory = enter_to_read(dir, name), fd = -1;
        char path[sizeof("/proc/self/fd/") + NUMBER_SIZE];
        struct stat st;

        if (directory < 0)
                return directory;
        fd = openat(directory, name, O_PATH | O_CLOEXEC | O_NOFOLLOW);
        if (fd < 0 || fstat(fd, &st) < 0)
                return -errno;
        (void) snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
        return S_ISSOCK(st.st_mode) ? unix_connect(path, type) : -ENOTSOCK;
}

/* Reading */

int state_stat(StateDir dir, const char *name, struct stat *ret) {
        _cleanup_close_ int fd = enter_to_read(dir, name);

        return fd < 0 ? fd : fstatat(fd, name, ret, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

bool state_exists(StateDir dir, const char *name) {
        return state_stat(dir, name, &(struct stat){}) >= 0;
}

uint64_t state_time(StateDir dir, const char *name) {
        _cleanup_close_ int fd = enter_to_read(dir, name);

        return fd >= 0 ? file_time(fd, name) : fd == -ENOENT ? 0 : UINT64_MAX;
}

int state_read(StateDir dir, const char *name, char **ret) {
        _cleanup_close_ int fd = state_open(dir, name, O_RDONLY);

        return fd < 0 ? fd : text_read(fd, state_dir_rules(dir)->size_max, ret);
}

char *state_text(StateDir dir, const char *name) {
        char *text = NULL;

        return state_read(dir, name, &text) < 0 ? NULL : text;
}

uint64_t state_read_number(StateDir dir, const char *name) {
        _cleanup_free_ char *text = state_text(dir, name);

        return text ? strtoull(text, NULL, 10) : 0;
}

ssize_t state_read_bytes(StateDir dir, const char *name, void *buffer, size_t size) {
        _cleanup_close_ int fd = state_open(dir, name, O_RDONLY);

        return fd < 0 ? fd : read_all(fd, buffer, size);
}

/* Writing */

static bool needs_sync(StateDir dir, StateFlags flags) {
        return state_dir_rules(dir)->durability == SYNCED && !(flags & STATE_NO_SYNC);
}

int state_write_bytes(StateDir dir, const char *name, const FileContents *contents, StateFlags flags) {
        _cleanup_close_ int fd = enter_to_write(dir, name);

        if (fd < 0)
                return fd;
        const StateDirRules *rules = state_dir_rules(dir);
        const FileContents c = { .bytes = contents->bytes,
                .size = contents->size,
                .trailer = contents->trailer,
                .trailer_size = contents->trailer_size,
                .mode = flags & STATE_PRIVATE ? 0600 : rules->file_mode,
                .durable = needs_sync(dir, flags),
                /* A crash can leave such a draft behind, but only until the next boot. */
                .has_other_writers = rules->durability == UNTIL_BOOT };
        return write_file_at(fd, name, &c);
}

int state_write(StateDir dir, const char *name, const char *text, StateFlags flags) {
        return state_write_bytes(dir, name, &(FileContents){ .bytes = text, .size = strlen(text) }, flags);
}

int state_write_number(StateDir dir, const char *name, uint64_t number) {
        char text[NUMBER_SIZE];

        (void) snprintf(text, sizeof(text), "%" PRIu64, number);
        return state_write(dir, name, text, 0);
}

/* line: NULL to keep the contents. times: as for futimens(). */
static int set_marker(
        StateDir dir, const char *name, const char *line, const struct timespec *times, StateFlags flags) {
        _cleanup_close_ int directory = enter_to_write(dir, name), fd = -1;

        if (directory < 0)
                return directory;
        fd = open_in(directory, dir, name, O_WRONLY | O_CREAT | (line ? O_TRUNC : 0));
        if (fd < 0)
                return fd;
        if (line)
                (void) dprintf(fd, "%s\n", line);
        if (futimens(fd, times) < 0)
                return -errno;
        if (!needs_sync(dir, flags))
                return 0;
        return fsync(fd) < 0 ? -errno : sync_directory(directory);
}

int state_touch(StateDir dir, const char *name, StateFlags flags) {
        return set_marker(dir, name, NULL, NULL, flags);
}

int state_mark(StateDir dir, const char *name, const char *line, StateFlags flags) {
        return set_marker(dir, name, line, NULL, flags);
}

int state_advance(StateDir dir, const char *name, uint64_t usec) {
        const struct timespec time = { (time_t) (usec / USEC_PER_SEC), (long) (usec % USEC_PER_SEC * 1000) };
        uint64_t old_usec = state_time(dir, name);

        if (old_usec != UINT64_MAX && old_usec > usec)
                return 0;
        return set_marker(dir, name, NULL, (const struct timespec[]){ time, time }, 0);
}

/* Root does not descend into a service's directory, so it hides one that is not empty. */
static int remove_entry(int directory, const char *name) {
        char hidden[DRAFT_NAME_SIZE];

        if (unlinkat(directory, name, 0) >= 0 || errno == ENOENT)
                return 0;
        if (errno != EISDIR)
                return -errno;
        if (unlinkat(directory, name, AT_REMOVEDIR) >= 0)
                return 0;
        return renameat(directory, name, directory, unique_draft_name(hidden)) < 0 ? -errno : 0;
}

static int remove_file(StateDir dir, const char *name, bool sync) {
        _cleanup_close_ int fd = enter_to_read(dir, name);

        if (fd < 0)
                return fd == -ENOENT ? 0 : fd;
        /* On a read-only file system, unlinkat() fails even for a missing file. */
        if (file_time(fd, name) == 0)
                return 0;
        int r = remove_entry(fd, name);
        return r < 0 || !sync ? r : sync_directory(fd);
}

int state_remove(StateDir dir, const char *name) {
        return remove_file(dir, name, false);
}

int state_remove_synced(StateDir dir, const char *name) {
        return remove_file(dir, name, true);
}

int state_rename(StateDir from_dir, const char *from, StateDir to_dir, const char *to, unsigned flags) {
        _cleanup_close_ int source = enter_to_read(from_dir, from),
                            target = source < 0 ? source : enter_to_write(to_dir, to);

        if (target < 0)
                return target;
        return renameat2(source, from, target, to, flags) < 0 ? -errno : 0;
}

/* Listing */

StateListing state_list(StateDir dir) {
        _cleanup_close_ int fd = state_dir_open(dir);

        if (fd < 0)
                return (StateListing){ dir, .error = fd == -ENOENT ? 0 : fd };
        DIR *stream = fdopendir(fd);
        if (!stream)
                return (StateListing){ dir, .error = -errno };
        fd = -1;
        return (StateListing){ dir, stream };
}

void state_listing_done(StateListing *listing) {
        closedirp(&listing->stream);
        *listing = (StateListing){};
}

const char *state_next(StateListing *listing) {
        for (const struct dirent *entry; listing->stream && (entry = readdir(listing->stream));)
                if (state_name_is_valid(listing->dir, entry->d_name))
                        return entry->d_name;
        return NULL;
}

/* DirectoryNotEmpty= ignores these. They may be the drafts of a writer. */
static bool is_hidden_or_backup(const char *name) {
        return name[0] == '.' || name[strlen(name) - 1] == '~';
}

void state_remove_strays(StateDir dir, bool (*belongs)(const char *name)) {
        _cleanup_listing_ StateListing listing = state_list(dir);

        if (!listing.stream && is_replaceable(dir))
                (void) unlink(state_dir_path(dir));
        for (const struct dirent *entry; listing.stream && (entry = readdir(listing.stream));)
                if (!is_hidden_or_backup(entry->d_name) &&
                        !(state_name_is_valid(dir, entry->d_name) && belongs(entry->d_name)))
                        (void) remove_entry(dirfd(listing.stream), entry->d_name);
}
