/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/start-lock.h"
#include "state/files.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { LOCK_NAME_SIZE = 64, NUMBER_SIZE = 32 };
enum { LONG_AGO_USEC = 1 };

static const char *lock_name(const char *uuid, char ret[static LOCK_NAME_SIZE]) {
        (void) snprintf(ret, LOCK_NAME_SIZE, "%.36s" START_LOCK_SUFFIX, uuid);
        return ret;
}

static int write_lock(const char *uuid, uint64_t usec) {
        char name[LOCK_NAME_SIZE];
        /* A renewal must leave no moment without the file. */
        _cleanup_close_ int fd =
                state_open(DIR_INTENTS, lock_name(uuid, name), O_WRONLY | O_CREAT | O_TRUNC);

        if (fd < 0)
                return fd;
        (void) dprintf(fd, "%" PRIu64, usec);
        return 0;
}

int start_lock_take(const char *uuid) {
        return write_lock(uuid, now_boottime());
}

/* The file is empty if /run is full; its time has to do then. */
uint64_t start_lock_time(const char *uuid) {
        char name[LOCK_NAME_SIZE], text[NUMBER_SIZE] = "";
        struct stat st;

        if (state_read_bytes(DIR_INTENTS, lock_name(uuid, name), text, sizeof(text) - 1) > 0)
                return strtoull(text, NULL, 10) ?: LONG_AGO_USEC;
        if (state_stat(DIR_INTENTS, name, &st) < 0)
                return 0;
        int64_t age_usec = (int64_t) (clock_usec(CLOCK_REALTIME) - timespec_usec(&st.st_mtim));
        return llabs(age_usec) < (int64_t) START_LOCK_USEC
                       ? now_boottime() - (uint64_t) (age_usec > 0 ? age_usec : 0)
                       : LONG_AGO_USEC;
}

LockStage start_lock_stage(const char *uuid) {
        uint64_t taken_usec = start_lock_time(uuid);

        if (taken_usec == 0)
                return LOCK_GONE;
        return now_boottime() - taken_usec < START_LOCK_USEC ? LOCK_HELD : LOCK_ENDED;
}

bool start_lock_is_held(const char *uuid) {
        return start_lock_stage(uuid) == LOCK_HELD;
}

void start_lock_remove(const char *uuid, uint64_t until_usec) {
        char name[LOCK_NAME_SIZE];

        if (start_lock_time(uuid) <= until_usec)
                (void) state_remove(DIR_INTENTS, lock_name(uuid, name));
}

void start_lock_restore(const char *uuid, uint64_t usec) {
        if (usec == 0)
                start_lock_remove(uuid, UINT64_MAX);
        else
                (void) write_lock(uuid, usec);
}

bool start_lock_parse_name(const char *name, char ret_uuid[static WIRE_UUID_SIZE + 1]) {
        if (strlen(name) <= WIRE_UUID_SIZE || !streq(name + WIRE_UUID_SIZE, START_LOCK_SUFFIX))
                return false;
        (void) snprintf(ret_uuid, WIRE_UUID_SIZE + 1, "%.*s", (int) WIRE_UUID_SIZE, name);
        return wire_is_uuid(ret_uuid);
}

int start_lease_begin(StateDir dir, const char *uuid, uint64_t expiry_usec) {
        _cleanup_close_ int fd = state_open(dir, uuid, O_WRONLY | O_CREAT | O_TRUNC);

        if (fd < 0)
                return fd;
        /* Only the executor's group can open it, and so delay this. */
        int r = lock_within(fd, LOCK_EX, LOCK_WAIT_USEC);
        if (r < 0) {
                (void) state_remove(dir, uuid);
                return r;
        }
        return expiry_usec > 0 && dprintf(fd, "%" PRIu64, expiry_usec) < 0 ? -errno : TAKE(fd, -1);
}

void start_lease_end(StateDir dir, const char *uuid, int fd) {
        (void) state_remove(dir, uuid);
        safe_close(fd);
}

StartLease start_lease_read(StateDir dir, const char *uuid) {
        _cleanup_close_ int fd = state_open(dir, uuid, O_RDONLY);
        char expiry[NUMBER_SIZE] = "";

        if (fd < 0 || read_all(fd, expiry, sizeof(expiry) - 1) < 0)
                return (StartLease){};
        StartLease lease = { true, strtoull(expiry, NULL, 10), flock(fd, LOCK_SH | LOCK_NB) < 0 };
        if (lease.expiry_usec == 0)
                return lease;
        uint64_t renewed_usec = state_read_number(DIR_RENEWALS, uuid);
        if (renewed_usec > lease.expiry_usec)
                lease.expiry_usec = renewed_usec;
        return lease;
}

void start_lease_tidy(StateDir dir, const char *uuid) {
        const StartLease lease = start_lease_read(dir, uuid);

        if (lease.exists && !lease.is_held)
                start_lease_end(dir, uuid, -1);
}

void start_lease_renew(const char *uuid, uint64_t expiry_usec) {
        (void) (expiry_usec == 0 ? state_remove(DIR_RENEWALS, uuid)
                                 : state_write_number(DIR_RENEWALS, uuid, expiry_usec));
}
