/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Queries of libvirt that several jobs share. */

#include "libvirt/connection.h"

/* Returns 1 and sets *ret, 0 if libvirt does not know the domain, or fails like libvirt_fail(). */
int libvirt_lookup(Libvirt *libvirt, Job *job, virDomainPtr (*lookup)(virConnectPtr, const char *),
        const char *text, virDomainPtr *ret);

/* The same for the domain of an ACT job. */
int libvirt_lookup_target(Libvirt *libvirt, Job *job, virDomainPtr *ret);

/* Sets libvirt->listed, or fails like libvirt_fail(). flags: for virConnectListAllDomains(). */
int libvirt_list_domains(Libvirt *libvirt, Job *job, unsigned flags);
void domain_list_done(DomainList *list);

/* Reads the labels from the domain's metadata if the job requests them. Otherwise, and on failure, they are LABELS_UNREAD. */
void libvirt_labels(const Job *job, virDomainPtr domain, char ret[static WORKER_LABELS_SIZE]);

/* Like virDomainGetXMLDesc(), but gives up on a domain whose job is stuck, and then sets the optional *ret_stuck. */
char *libvirt_xml_unless_stuck(Libvirt *libvirt, virDomainPtr domain, unsigned flags, bool *ret_stuck);
