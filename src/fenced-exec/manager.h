/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor's top-level state. Only main.c and manager.c see all of it; each subfolder gets its own part. */

#include "configuration.h"
#include "guests/session.h"
#include "management/health.h"
#include "management/member-check.h"
#include "management/storage-check.h"
#include "peers/hosts.h"

typedef struct ManagerPaths {
        const char *worker;
        const char *replay_run, *replay_state; /* replay.h */
        const char *callback; /* the socket of fenced-callback */
        HostsPaths cluster, amqp;

        const char *manager; /* the socket of fenced-manager */
        const char *delegate; /* the socket of fenced-delegate */
} ManagerPaths;

enum { MANAGER_WATCHES = 4 }; /* the directories of a configuration */

typedef struct Manager {
        sd_event *event;
        ManagerPaths paths; /* borrowed */
        Dispatcher dispatcher;
        Guests guests;
        Hosts *hosts; /* NULL unless Backend=cluster or amqp */
        struct DomainEvents *events; /* likewise */
        StorageCheck disks;
        MemberCheck members;
        sd_event_source *watches[MANAGER_WATCHES];
        sd_event_source *accepting; /* the accept-configuration process */
        bool accepts_again; /* the configuration changed while it was running */
        char rejected[600]; /* why the files on disk were rejected, or "" */
        char status[1000]; /* the last STATUS= sent */
        ExecutorView view;
} Manager;

/* Borrows the paths. Loads no configuration. */
int manager_new(
        sd_event *event, const ManagerPaths *paths, AuditSink sink, void *sink_userdata, Manager **ret);
Manager *manager_free(Manager *m);
DEFINE_CLEANUP(Manager *, manager_free)

/* Applies a configuration and leaves the old one in *c. Requests in progress keep the old one. Changes nothing on
 * error. */
int manager_configure(Manager *m, Configuration *c);

/* Watches the configuration files for changes. Call it before reading them. */
void manager_watch(Manager *m, const char *directory);

/* Reloads corosync.conf even though the rest of the configuration was rejected. */
void manager_reload_nodes(Manager *m);

/* Formats the text for STATUS=. */
void manager_status(const Manager *m, char *buffer, size_t size);
