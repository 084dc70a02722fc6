/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A handler executes one job and sets its result. It asks libvirt only if that is connected; see run.c. If it returns -ENOTCONN, it needs a
 * libvirt that answers, has changed nothing, and may be run once more. */

#include "libvirt/connection.h"

/* Resolves a name or UUID to a domain and its verified power state. */
int libvirt_resolve(Libvirt *libvirt, Job *job);

/* Sets WORKER_NOT_FOUND if the domain was not running here before, during or after job_wait_for_peers(). */
int libvirt_absence(Libvirt *libvirt, Job *job);

int libvirt_act(Libvirt *libvirt, Job *job);
int libvirt_finish(Libvirt *libvirt, Job *job);

int libvirt_list(Libvirt *libvirt, Job *job);
int libvirt_list_shared(Libvirt *libvirt, Job *job);

/* The result is WORKER_NOT_FOUND unless the requester is certainly a running local domain. */
int libvirt_identify_process(Libvirt *libvirt, Job *job);
int libvirt_identify_cid(Libvirt *libvirt, Job *job);
int libvirt_identify_port(Libvirt *libvirt, Job *job);
int libvirt_identify_mac(Libvirt *libvirt, Job *job);
int libvirt_list_ports(Libvirt *libvirt, Job *job);
