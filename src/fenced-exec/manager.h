/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Everything that the executor has. Only main() and manager.c know it. The folders get their own
 * part. */

#include "configuration.h"
#include "guests/session.h"
#include "management/member-check.h"
#include "management/storage-check.h"
#include "peers/hosts.h"

typedef struct ManagerPaths {
        const char *worker;
        const char *replay_run, *replay_state; /* replay-file.h */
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
        struct DomainEvents *events; /* the same */
        StorageCheck disks;
        MemberCheck members;
        sd_event_source *watches[MANAGER_WATCHES];
        sd_event_source *accepting; /* the process that copies the configuration */
        bool accepts_again; /* the configuration has changed meanwhile */
        char rejected[600]; /* why the configuration in the files is not in force, or "" */
        char status[1000]; /* what systemd was told last */
} Manager;

/* Borrows the paths. Nothing is loaded yet. */
int manager_new(
        sd_event *event, const ManagerPaths *paths, AuditSink sink, void *sink_userdata, Manager **ret);
Manager *manager_free(Manager *m);
DEFINE_CLEANUP(Manager *, manager_free)

/* Puts a configuration into force, and leaves the old one in *c. Requests that have begun keep it. After
 * an error nothing has changed. */
int manager_configure(Manager *m, Configuration *c);

/* Notices from now on when files of this configuration change. Call it before they are read. */
void manager_watch(Manager *m, const char *directory);

/* Reads corosync.conf again although the rest of the configuration was rejected. */
void manager_reload_nodes(Manager *m);

/* For STATUS=, which operators read. */
void manager_status(const Manager *m, char *buffer, size_t size);
