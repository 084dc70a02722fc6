/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Each source fills in its part of the facts, and may read those of the sources before it in health.c. None judges, and none fails: what it
 * cannot read stays zero. */

#include "health/sources/gathering.h"

typedef void Source(Gathering *g);

Source gather_cluster; /* cluster.c */
Source gather_configuration, gather_host_files; /* configuration.c */
Source gather_departures, gather_domains; /* domains.c */
Source gather_directories; /* directories.c */
Source gather_firewall; /* firewall.c */
Source gather_imported, gather_fence_virtd; /* imported.c */
Source gather_libvirt_daemons; /* libvirt-daemon.c */
Source gather_links; /* links.c */
Source gather_lost_peers; /* lost-peers.c */
Source gather_requests; /* requests.c */
Source gather_starts; /* held-starts.c */
Source gather_stayed_off; /* stayed-off.c */
Source gather_trials; /* trials.c */
Source gather_units; /* units.c */
Source gather_waiting; /* waiting.c */

/* query.c: asks systemd and the executor in parallel, and fills in the replies. Fails only without a bus. */
int gathering_query(Gathering *g, uint64_t timeout_usec);

/* trials.c: starts services while the executor works on its reply. It needs only the list of units, and may be repeated with a newer one. */
void gathering_begin_trials(Gathering *g);

/* executor.c: reads those of the executor. bus_error: the result of gathering_query(). -EBADMSG. */
int gather_executor(Gathering *g, int bus_error);

/* firewalld.c: FirewallFacts.firewalld, or NULL. */
json_object *gather_firewalld(Gathering *g);

/* The last change of the file or its inode (CLOCK_REALTIME), or 0 if that cannot be read. */
uint64_t changed_usec(const char *path);
