/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/saved-image.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/text-file.h"
#include "gate/start-lock.h"
#include "protocol/wire.h"
#include "state/files.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>

#define LIST_PREFIX "fenced "
#define ALL         "all"
#define DISCARD     "discard "
/* A fence may be stored between two readings of the clock. */
#define CLOCK_SLACK_USEC (5 * USEC_PER_SEC)

/* No release lists as many. A longer list counts as "all". */
enum { LIST_HASHES_MAX = 256 };

typedef struct FileName {
        char text[DOMAIN_NAME_SIZE + 16];
} FileName;

static FileName image_file(const char *name) {
        FileName file;

        (void) snprintf(file.text, sizeof(file.text), "%s" IMAGE_SUFFIX, name);
        return file;
}

static FileName hash_file(const char *uuid) {
        FileName file;

        (void) snprintf(file.text, sizeof(file.text), "%u", node_number(uuid));
        return file;
}

static uint64_t realtime_of(uint64_t boottime_usec) {
        return clock_usec(CLOCK_REALTIME) - (now_boottime() - boottime_usec);
}

/* Lists of the executor */

bool fence_list_read(const char *name, FenceList *ret) {
        *ret = (FenceList){ .usec = state_time(DIR_GATE, name) };
        if (ret->usec == 0)
                return false;
        ret->text = state_text(DIR_GATE, name);
        if (!ret->text && state_time(DIR_GATE, name) == 0)
                return false;
        ret->was_owed = ret->text && starts_with(ret->text, FENCED_BEFORE);
        if (ret->was_owed)
                ret->usec = realtime_of(strtoull(ret->text + strlen(FENCED_BEFORE), NULL, 10));
        ret->all = !ret->text || text_has_line(ret->text, LIST_PREFIX, ALL);
        return true;
}

void fence_list_done(FenceList *list) {
        free(TAKE(list->text, NULL));
}

bool fence_list_has(const FenceList *list, const GateDomain *domain) {
        return list->text && domain->uuid[0] &&
               text_has_line(list->text, LIST_PREFIX, hash_file(domain->uuid).text);
}

static int store_time(const char *file, uint64_t usec) {
        if (usec == UINT64_MAX)
                usec = clock_usec(CLOCK_REALTIME);
        if (state_advance(DIR_FENCE_TIMES, file, usec) >= 0)
                return 0;
        return state_advance(DIR_FENCE_TIMES_RUN, file, usec);
}

int fence_time_store(const char *uuid, uint64_t usec) {
        return store_time(hash_file(uuid).text, usec);
}

/* Each hash costs a file and a sync. */
int fence_list_store(const FenceList *list) {
        _cleanup_free_ char *copy = strdup(list->text ?: "");
        int r = !copy ? -ENOMEM : list->all ? store_time(ALL, list->usec) : 0;
        size_t n = 0;

        for (char *rest = copy, *line; r >= 0 && (line = strsep(&rest, "\n"));) {
                if (!starts_with(line, LIST_PREFIX))
                        continue;
                char *hash = line + strlen(LIST_PREFIX), *end = hash;
                if (!text_take_number(&end, UINT32_MAX, &(uint64_t){ 0 }) ||
                        !state_name_is_valid(DIR_FENCE_TIMES, hash))
                        continue;
                if (++n > LIST_HASHES_MAX)
                        return store_time(ALL, list->usec);
                r = store_time(hash, list->usec);
        }
        return r;
}

/* GATE_DOUBT has the time at which it began, a space, and the hosts. That is CLOCK_BOOTTIME, since the other clock may still be wrong. */

typedef struct Doubt {
        uint64_t usec; /* 0: there is none */
        char hosts[128];
} Doubt;

static Doubt doubt_read(StateDir gate_dir) {
        _cleanup_free_ char *text = state_text(gate_dir, GATE_DOUBT);
        char *hosts = text;
        Doubt doubt = {};

        if (text && text_take_number(&hosts, now_boottime(), &doubt.usec))
                COPY_STRING(doubt.hosts, hosts);
        else
                doubt.usec = state_time(gate_dir, GATE_DOUBT) != 0 ? now_boottime() : 0;
        return doubt;
}

uint64_t doubt_began(StateDir gate_dir) {
        return doubt_read(gate_dir).usec;
}

int doubt_write(StateDir gate_dir, const char *hosts) {
        const Doubt old = doubt_read(gate_dir);
        char text[sizeof(old.hosts) + 32];

        if (old.usec != 0 && (!hosts || strncmp(old.hosts, hosts, sizeof(old.hosts) - 1) == 0))
                return 0;
        (void) snprintf(text, sizeof(text), "%" PRIu64 " %s", old.usec ?: now_boottime(), hosts ?: "");
        return state_write(gate_dir, GATE_DOUBT, text, 0);
}

const char *domain_in_command(const char *name) {
        static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
        size_t n = strspn(name, plain);

        return n > 0 && n <= NAME_IN_COMMAND_MAX && !name[n] && name[0] != '-' ? name : "DOMAIN";
}

void doubt_explain(char ret[static DOUBT_CAUSE_SIZE]) {
        Doubt doubt = doubt_read(DIR_GATE);

        utf8_make_printable(doubt.hosts, strlen(doubt.hosts));
        if (doubt.usec == 0)
                (void) snprintf(ret, DOUBT_CAUSE_SIZE,
                        "the records of that are incomplete, or the clock has gone back");
        else
                (void) snprintf(ret, DOUBT_CAUSE_SIZE, "%s has yet to send its records",
                        doubt.hosts[0] ? doubt.hosts : "another host");
}

void image_explain_doubt(const char *name, char ret[static DOUBT_TEXT_SIZE]) {
        char cause[DOUBT_CAUSE_SIZE];

        doubt_explain(cause);
        (void) snprintf(ret, DOUBT_TEXT_SIZE,
                "it may have been fenced since it was saved, and %s. To boot it now and keep the image, run \"fence-virtctl gate boot %s\". "
                "If it has neither been fenced nor run elsewhere since, run \"fence-virtctl gate resume %s\".",
                cause, domain_in_command(name), domain_in_command(name));
}

/* The rule */

static uint64_t statx_usec(const struct statx_timestamp *time) {
        return time->tv_sec > 0 ? (uint64_t) time->tv_sec * USEC_PER_SEC + time->tv_nsec / 1000 : 1;
}

/* "virsh managedsave-edit" modifies the file, and a copy that keeps its times is created anew. */
static uint64_t saved_time(const char *name) {
        char path[PATH_MAX];
        struct statx st;

        if (strchr(name, '/'))
                return 0;
        (void) snprintf(path, sizeof(path), LIBVIRT_SAVE_DIR "/%s", image_file(name).text);
        if (statx(AT_FDCWD, path, 0, STATX_MTIME | STATX_BTIME, &st) < 0)
                return errno == ENOENT || errno == ENAMETOOLONG ? 0 : UINT64_MAX;
        uint64_t modified_usec = statx_usec(&st.stx_mtime);
        bool has_birth = st.stx_mask & STATX_BTIME && st.stx_btime.tv_sec > 0;
        return has_birth && statx_usec(&st.stx_btime) < modified_usec ? statx_usec(&st.stx_btime)
                                                                      : modified_usec;
}

bool image_may_exist(const char *name) {
        return saved_time(name) != 0;
}

static void take_later(uint64_t *usec, uint64_t other_usec) {
        if (other_usec > *usec)
                *usec = other_usec;
}

/* For a time that was taken a moment ago. If the image is from the future, the clock has gone back since it was saved. */
static void take_recent(uint64_t *usec, uint64_t recent_usec, uint64_t saved_usec) {
        take_later(usec, recent_usec);
        if (recent_usec != 0 && saved_usec > clock_usec(CLOCK_REALTIME))
                take_later(usec, saved_usec);
}

static void apply_list(const char *name, const GateDomain *domain, ImageTimes *times) {
        _cleanup_(fence_list_done) FenceList list = {};

        if (!fence_list_read(name, &list))
                return;
        if (fence_list_has(&list, domain))
                take_recent(&times->fenced_usec, list.usec, times->saved_usec);
        /* Any hash may be that of a domain whose UUID is unknown. */
        if (list.all || (!domain->uuid[0] && strstr(list.text, LIST_PREFIX)))
                take_recent(&times->doubt_usec, list.usec, times->saved_usec);
}

static void apply_stored(const char *file, uint64_t *usec) {
        take_later(usec, state_time(DIR_FENCE_TIMES_RUN, file));
        take_later(usec, state_time(DIR_FENCE_TIMES, file));
}

uint64_t fence_time_read(const char *uuid) {
        uint64_t usec = 0;

        apply_stored(hash_file(uuid).text, &usec);
        return usec;
}

/* A fence from the future was stored by a clock that was ahead, so it may be older than the image. */
static void apply_last_fence(const GateDomain *domain, ImageTimes *times) {
        uint64_t usec = fence_time_read(domain->uuid), now_usec = clock_usec(CLOCK_REALTIME);
        bool is_unordered =
                domain->fenceable && usec > now_usec + CLOCK_SLACK_USEC && times->saved_usec <= now_usec;
        take_later(is_unordered ? &times->doubt_usec : &times->fenced_usec, usec);
}

/* In this order, because what is read later is written before what is read earlier is removed. */
static void apply_records(const GateDomain *domain, ImageTimes *times) {
        uint64_t doubt_usec = doubt_read(DIR_GATE).usec;

        if (doubt_usec != 0)
                take_recent(&times->doubt_usec, realtime_of(doubt_usec), times->saved_usec);
        apply_list(GATE_PERMIT, domain, times);
        apply_list(GATE_FENCED, domain, times);
        apply_stored(ALL, &times->doubt_usec);
}

bool doubt_covers(const char *uuid, uint64_t usec) {
        ImageTimes times = { .saved_usec = usec };
        GateDomain domain = {};

        COPY_STRING(domain.uuid, uuid);
        apply_records(&domain, &times);
        return times.doubt_usec != 0 && usec <= times.doubt_usec;
}

ImageState image_state_at(const char *name, const GateDomain *domain, uint64_t saved_usec) {
        ImageTimes times = { .saved_usec = saved_usec };

        if (times.saved_usec == 0)
                return IMAGE_NONE;
        apply_records(domain, &times);
        if (domain->uuid[0]) {
                take_recent(&times.fenced_usec, state_time(DIR_IMAGE_JOBS, domain->uuid), times.saved_usec);
                apply_last_fence(domain, &times);
        }
        take_later(&times.fenced_usec, state_time(DIR_OUTDATED, image_file(name).text));
        /* The clock has gone back, so the fence may be the later of the two. */
        if (times.fenced_usec != 0 && times.saved_usec > clock_usec(CLOCK_REALTIME))
                take_later(&times.doubt_usec, times.saved_usec);
        if (!domain->fenceable || (domain->uuid[0] && start_lease_read(DIR_RESUMING, domain->uuid).is_held))
                times.doubt_usec = 0;
        return image_judge(&times);
}

ImageState image_state(const char *name, const GateDomain *domain) {
        return image_state_at(name, domain, saved_time(name));
}

int image_mark_outdated(const char *name) {
        if (state_time(DIR_OUTDATED, image_file(name).text) > clock_usec(CLOCK_REALTIME))
                return 0;
        return state_touch(DIR_OUTDATED, image_file(name).text, 0);
}

void image_mark_if_ahead(const char *name) {
        uint64_t saved_usec = saved_time(name);

        if (saved_usec != UINT64_MAX && saved_usec > clock_usec(CLOCK_REALTIME))
                (void) state_advance(DIR_OUTDATED, image_file(name).text, saved_usec);
}

void image_unmark(const char *name) {
        (void) state_remove(DIR_OUTDATED, image_file(name).text);
}

/* The queue. A job's file has the domain's name. A hidden one remains after a failure; systemd ignores those. */

static FileName job_file(const char *uuid, const char *prefix) {
        FileName file;

        (void) snprintf(file.text, sizeof(file.text), "%s%s", prefix, uuid);
        return file;
}

int image_job_add(ImageJobKind kind, const char *uuid, const char *name) {
        char text[sizeof(DISCARD) + DOMAIN_NAME_SIZE + 1];
        _cleanup_close_ int lock = state_dir_open(DIR_IMAGE_JOBS);

        if (lock >= 0)
                (void) TEMP_FAILURE_RETRY(flock(lock, LOCK_EX));
        (void) snprintf(text, sizeof(text), "%s/%s", kind == IMAGE_JOB_DISCARD ? DISCARD : "", name);
        (void) state_remove(DIR_IMAGE_JOBS, job_file(uuid, ".").text);
        int r = state_write(DIR_IMAGE_JOBS, job_file(uuid, "").text, text, 0);
        /* The time alone needs no space in /run. */
        if (r == -ENOSPC && kind == IMAGE_JOB_FENCED)
                r = state_touch(DIR_IMAGE_JOBS, uuid, 0);
        return r;
}

int image_job_result(const char *uuid) {
        if (state_exists(DIR_IMAGE_JOBS, job_file(uuid, "").text))
                return -EINPROGRESS;
        return state_exists(DIR_IMAGE_JOBS, job_file(uuid, ".").text) ? -EIO : 0;
}

bool image_job_read(const char *file, ImageJob *ret) {
        ImageJob job = { .kind = IMAGE_JOB_FENCED, .usec = state_time(DIR_IMAGE_JOBS, file) };

        COPY_STRING(job.uuid, file);
        if (!wire_is_uuid(file) || job.usec == 0)
                return false;
        _cleanup_free_ char *text = state_text(DIR_IMAGE_JOBS, file);
        const char *slash = text ? strrchr(text, '/') : NULL;
        if (text && starts_with(text, DISCARD "/"))
                job.kind = IMAGE_JOB_DISCARD;
        COPY_STRING(job.name, slash ? slash + 1 : "");
        *ret = job;
        return true;
}

void image_job_finish(const ImageJob *job, bool succeeded) {
        const FileName file = job_file(job->uuid, "");
        _cleanup_close_ int lock = state_dir_open(DIR_IMAGE_JOBS);
        ImageJob current;

        if (lock < 0 || lock_within(lock, LOCK_EX, LOCK_WAIT_USEC) < 0 ||
                !image_job_read(file.text, &current) || current.usec != job->usec ||
                current.kind != job->kind)
                return;
        if (!succeeded)
                (void) state_touch(DIR_IMAGE_JOBS, job_file(job->uuid, ".").text, 0);
        (void) state_remove(DIR_IMAGE_JOBS, file.text);
}
