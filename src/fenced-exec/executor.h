/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor's top-level state. Only main.c and executor.c see all of it; each subfolder gets its own part. */

#include "configuration.h"
#include "guests/steps.h"
#include "management/health.h"
#include "management/load-check.h"
#include "peers/hosts.h"
#include "state/directories.h"

typedef struct ExecutorPaths {
        const char *worker;
        StateDir replay_run, replay_state; /* replay.h */
        const char *callback; /* the socket of fenced-callback */
        HostsPaths cluster, amqp;

        const char *manager; /* the socket of fenced-manager */
        const char *delegate; /* the socket of fenced-delegate */
} ExecutorPaths;

enum { EXECUTOR_WATCHES = 4 }; /* the directories of a configuration */

typedef struct Executor {
        sd_event *event;
        ExecutorPaths paths; /* borrowed */
        Dispatcher dispatcher;
        Guests guests;
        Hosts *hosts; /* NULL unless Backend=cluster or amqp */
        struct DomainEvents *events; /* likewise */
        LoadCheck load_check;
        sd_event_source *watches[EXECUTOR_WATCHES];
        sd_event_source *accepting; /* the accept-configuration process */
        bool accepts_again; /* the configuration changed while it was running */
        char rejected[600]; /* why the files on disk were rejected, or "" */
        char status[1000]; /* the last STATUS= sent */
        ExecutorView view;
} Executor;

/* Borrows the paths. Loads no configuration. */
int executor_new(
        sd_event *event, const ExecutorPaths *paths, AuditSink sink, void *sink_userdata, Executor **ret);
Executor *executor_free(Executor *executor);
DEFINE_CLEANUP(Executor *, executor_free)

/* Applies a configuration and leaves the old one in *c. Requests in progress keep the old one. Changes nothing on
 * error. */
int executor_configure(Executor *executor, Configuration *c);

/* Watches the configuration files for changes. Call it before reading them. */
void executor_watch(Executor *executor, const char *directory);

/* Reloads corosync.conf even though the rest of the configuration was rejected. */
void executor_reload_nodes(Executor *executor);

/* Formats the text for STATUS=. */
void executor_status(const Executor *executor, char *buffer, size_t size);
