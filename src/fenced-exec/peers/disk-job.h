/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Everything that the peers read from or write to /etc and /var while the executor runs. Any of it can stall. */

#include "peers/hosts.h"

#include <limits.h>

#define STATES_NAME    "hosts"
#define INVENTORY_NAME "inventory"
/* In /run, until the file in /var/lib has caught up with it. */
#define PENDING_INVENTORY_NAME "inventory.pending"

typedef struct Path {
        char text[PATH_MAX];
} Path;

Path path_join(const char *directory, const char *name);

/* Of the copy of a peer's declaration. */
Path declaration_path(const HostsPaths *paths, uint32_t node);

/* What decides whether the start gate is enforced. */
typedef struct GateFiles {
        bool enabled, has_hook, has_declaration;
} GateFiles;

typedef struct DeclarationCopy {
        uint32_t node;
        const char *text; /* NULL: there is none */
} DeclarationCopy;

/* The declarations are borrowed until the job is run or forked. */
typedef struct DiskJob {
        char *states; /* the text to write durably, or NULL */
        const char *declaration; /* likewise. Every job restores it if the file differs */
        bool has_copies; /* replace all copies of the peers' declarations */
        DeclarationCopy copies[NODES_MAX];
        size_t n_copies;
        bool inventory; /* copy the pending inventory. If that fails, the old one is removed */
} DiskJob;

void disk_job_done(DiskJob *job);

typedef struct DiskResult {
        GateFiles gate;
        int states, declaration, copies, inventory; /* 0 or a negative errno */
} DiskResult;

/* Blocks. Also waits for the job of an earlier executor, which must not overwrite a newer file. */
DiskResult disk_job_run(const HostsPaths *paths, const DiskJob *job);

/* Runs the job in a child process, which ends with its parent. Returns a pipe for disk_job_receive(). */
int disk_job_fork(const HostsPaths *paths, const DiskJob *job, pid_t *ret_pid);
/* Blocks until the child has finished. False if it died first. */
bool disk_job_receive(int fd, DiskResult *ret);
