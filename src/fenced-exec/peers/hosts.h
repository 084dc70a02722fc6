/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The peers of this host: their states, their inventory, and a backend for each. */

#include "peers/cluster-config.h"
#include "peers/host.h"
#include "request/pipeline.h"

typedef struct Hosts Hosts;

typedef struct HostsPaths {
        const char *link; /* the socket of fenced-cluster or fenced-amqp */
        const char *outage; /* that of fenced-outage; NULL with AMQP */
        const char *enabled; /* exists if the socket unit of the link is enabled */
        const char *hook; /* for hook_report_read() */
        const char *state_dir, *run_dir, *gate_dir;
        const char *power, *power_conf; /* the socket of fenced-power, and its configuration; may be NULL */
} HostsPaths;

/* Borrows the dispatcher and the paths. Takes over the cluster, also if it fails. hosts_configure() must follow.
 * This, that first hosts_configure(), hosts_remove_gate() and hosts_free() wait for the disk. Nothing else does. */
int hosts_new(Dispatcher *dispatcher, const HostsPaths *paths, Cluster *cluster, Hosts **ret);
/* Remaining references to a peer's backend find it unreachable. */
Hosts *hosts_free(Hosts *all);
DEFINE_CLEANUP(Hosts *, hosts_free)

/* Adopts the node list of this cluster. False if it has a different transport or key, which needs a new Hosts. */
bool hosts_set_nodes(Hosts *all, const Cluster *c);
/* Applies the node list and the dispatcher's rules, and sets the dispatcher's backends. */
void hosts_configure(Hosts *all);

/* This host stops using peers. Tells them that it has no start gate any more (all may be NULL). The declaration stays in
 * force whenever a socket is enabled. */
void hosts_remove_gate(Hosts *all, const HostsPaths *cluster, const HostsPaths *amqp);

/* A lifecycle event of a local domain, as for inventory_event(). NULL: events may have been missed. */
void hosts_domain_changed(Hosts *all, const WorkerRecord *record);

/* For the status line: why the start gate is closed, and what would prevent recovery from a host failure. "" for nothing. */
const char *hosts_gate_reason(const Hosts *all);
const char *hosts_warning(const Hosts *all);
