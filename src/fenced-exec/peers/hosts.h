/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* All other hosts of the cluster. */

#include "peers/cluster.h"
#include "peers/host.h"

typedef struct Hosts Hosts;

typedef struct HostsHandler {
        /* This host wants something: a QUESTION, an ORDER, and what follows an ORDER */
        void (*asked)(Host *from, const MessageHeader *head, PeerMessage *l, void *userdata);
        /* This host can be asked now */
        void (*met)(Host *h, void *userdata);
        /* This host cannot be reached any more */
        void (*lost)(Host *h, void *userdata);
} HostsHandler;

typedef struct HostsPaths {
        const char *link; /* the socket of fenced-cluster, or of fenced-amqp */
        const char *host_state; /* of fenced-outage */
        bool alone; /* there is no fenced-outage. This executor serves its socket: confirmations.h */
} HostsPaths;

/* Borrows the paths. Takes the cluster over, if it succeeds. Calls nobody before it returns. */
int hosts_new(sd_event *event, const HostsPaths *paths, Cluster *cluster, const HostsHandler *handler,
        void *userdata, Hosts **ret);
/* Whoever still has a reference to a host finds that it cannot be reached. */
Hosts *hosts_free(Hosts *h);
DEFINE_CLEANUP(Hosts *, hosts_free)

/* Tells all hosts what is in this file (Goodbye), if it exists. Only hosts_free() may follow. */
void hosts_announce_shutdown(const Hosts *h, const char *path);

/* Is this the same cluster? */
bool hosts_are(const Hosts *h, const Cluster *c);
uint64_t hosts_incarnation(const Hosts *h); /* of this host's executor: see MessageHeader */
void hosts_configure(Hosts *h, uint64_t connect_timeout_usec);

/* Each node of the configuration. One of them is this host; once that is known, it is not asked. The last one
 * stands for nodes that are not in the configuration. */
size_t hosts_count(const Hosts *h);
Host *hosts_get(const Hosts *h, size_t i);
