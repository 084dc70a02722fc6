/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files that say when a domain was last fenced, and so whether its managed save image may be restored. The executor lists the
 * fences of other hosts in GATE_FENCED, and workers queue those of this host. fenced-gate stores their times, and sets the images
 * aside. The hook reads all three places. Functions that write return 0 or a negative errno.
 *
 *   DIR_IMAGE_JOBS       a file for each ImageJob. fence-virt-gate.path watches it
 *   DIR_FENCE_TIMES      the time of the file HASH, as in GATE_FENCED, is that of the domain's last fence. Until that of "all", fences may be
 *                        unknown
 *   DIR_FENCE_TIMES_RUN  the same, in case that directory cannot be written
 *   DIR_OUTDATED         NAME.save: the image could not be set aside yet. The time of this file counts as a fence
 *   DIR_RESUMING         a lease (start-lock.h) while the operator is resuming the domain in spite of a doubt */

#include "audit/fence-request.h"
#include "gate/gate.h"
#include "gate/image-rule.h"

#define FENCED_ALL "fenced all\n"
/* Begins a list whose fences are older than its file. A time of CLOCK_BOOTTIME follows. */
#define FENCED_BEFORE "before "

[[nodiscard]] ImageState image_state(const char *name, const GateDomain *domain);
/* The same for an image that was saved at that time (CLOCK_REALTIME). */
[[nodiscard]] ImageState image_state_at(const char *name, const GateDomain *domain, uint64_t saved_usec);
/* False only if the directory shows that there is none. */
[[nodiscard]] bool image_may_exist(const char *name);
/* For IMAGE_IN_DOUBT: the cause and the remedies, as a clause and further sentences. */
enum { DOUBT_TEXT_SIZE = 600, DOUBT_CAUSE_SIZE = 160, NAME_IN_COMMAND_MAX = 64 };
void image_explain_doubt(const char *name, char ret[static DOUBT_TEXT_SIZE]);

/* "DOMAIN" for a name that is long, or that a shell would need quoted. */
const char *domain_in_command(const char *name);

/* Creates GATE_DOUBT, or replaces only its list of hosts. hosts: NULL if unknown, which keeps an existing list. */
int doubt_write(StateDir gate_dir, const char *hosts);
/* True if a fence of the domain after that time (CLOCK_REALTIME) may be unknown here. */
[[nodiscard]] bool doubt_covers(const char *uuid, uint64_t usec);
/* The cause, as a clause. */
void doubt_explain(char ret[static DOUBT_CAUSE_SIZE]);
/* CLOCK_BOOTTIME, or 0 if there is no doubt. */
uint64_t doubt_began(StateDir gate_dir);

/* GATE_FENCED or GATE_PERMIT. */
typedef struct FenceList {
        char *text;
        bool all;
        bool was_owed; /* see FENCED_BEFORE */
        uint64_t usec;
} FenceList;

/* False if there is no such file in GATE_DIR. One that cannot be read lists all domains. */
[[nodiscard]] bool fence_list_read(const char *name, FenceList *ret);
void fence_list_done(FenceList *list);
/* "fenced all" does not count here. */
[[nodiscard]] bool fence_list_has(const FenceList *list, const GateDomain *domain);

/* These two are durable where possible. */
int fence_list_store(const FenceList *list);
int fence_time_store(const char *uuid, uint64_t usec);

/* The stored time of the domain's last fence, or 0. */
uint64_t fence_time_read(const char *uuid);

int image_mark_outdated(const char *name);
/* For an outdated image. If it is dated ahead of the clock, the time of its fence would not keep it outdated. */
void image_mark_if_ahead(const char *name);
void image_unmark(const char *name);

/* The workers' requests to fenced-gate */

typedef enum ImageJobKind {
        IMAGE_JOB_FENCED =
                0, /* set the image aside if it is outdated, after a fence that has just taken place */
        IMAGE_JOB_DISCARD, /* after such a fence, and whatever the time of the image */
} ImageJobKind;

typedef struct ImageJob {
        ImageJobKind kind;
        char uuid[DOMAIN_UUID_SIZE], name[DOMAIN_NAME_SIZE];
        uint64_t usec; /* when it was queued */
} ImageJob;

int image_job_add(ImageJobKind kind, const char *uuid, const char *name);
/* -EINPROGRESS, -EIO if the image could not be set aside, or 0. */
int image_job_result(const char *uuid);

/* For fenced-gate. file: in IMAGE_QUEUE_DIR. False if it is no job. */
[[nodiscard]] bool image_job_read(const char *file, ImageJob *ret);
/* Leaves a later job for the same domain in the queue. */
void image_job_finish(const ImageJob *job, bool succeeded);
