/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "job-instance.h"
#include "text-file.h"

#include <limits.h>
#include <string.h>

/* The file has one of these texts, or a Status.job_id. */
#define UNKNOWN_JOB "" /* needs no space in /run */
#define ABANDONED   "abandoned"

static const char *make_path(const char *directory, const char *uuid, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/job-%.36s", directory, uuid);
        return ret;
}

static int store(const char *directory, const char *uuid, const char *text) {
        char path[PATH_MAX];

        return text_file_write(make_path(directory, uuid, path), text, false);
}

/* True if in doubt, which keeps the migration markers. */
static bool belongs_to_job(const char *directory, const char *uuid, const Status *s) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX];
        int r = text_file_read(make_path(directory, uuid, path), &text);

        if (r < 0)
                return r != -ENOENT && status_has_local_job(s);
        return strcmp(text, ABANDONED) == 0 ||
               (status_has_local_job(s) && (strcmp(text, UNKNOWN_JOB) == 0 || strcmp(text, s->job_id) == 0));
}

int job_instance_prepare(const char *directory, const char *uuid) {
        return store(directory, uuid, UNKNOWN_JOB);
}

int job_instance_bind(const char *directory, const char *uuid, const Status *s) {
        return store(directory, uuid, s->job_id);
}

int job_instance_abandon(const char *directory, const char *uuid, const Status *s) {
        return belongs_to_job(directory, uuid, s) ? store(directory, uuid, ABANDONED) : 0;
}

void job_instance_forget(const char *directory, const char *uuid) {
        char path[PATH_MAX];

        (void) unlink(make_path(directory, uuid, path));
}

StopKind job_instance_stop_kind(const char *directory, const char *uuid, const Status *s) {
        StopKind end = status_stop_kind(s);

        return (end == STOP_HERE || end == STOP_UNSEEN) && belongs_to_job(directory, uuid, s)
                       ? STOP_BEFORE_START
                       : end;
}
