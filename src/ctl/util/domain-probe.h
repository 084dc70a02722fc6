/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Lists the domains of qemu:///system. A child process does it, because calls to libvirt have no timeout. */

#include "util/group-file.h"

typedef struct ProbedDomain {
        char name[256], uuid[WIRE_UUID_SIZE + 1];
} ProbedDomain;

typedef struct DomainProbe {
        size_t n;
        uint64_t latency_usec; /* of connecting and listing */
        ProbedDomain list[];
} DomainProbe;

/* NULL if libvirt fails or does not answer in time. */
DomainProbe *domain_probe(uint64_t timeout_usec);
void domain_probe_free(DomainProbe *p);
DEFINE_CLEANUP(DomainProbe *, domain_probe_free)

/* Finds a domain by name or UUID. p may be NULL. */
const ProbedDomain *domain_probe_find(const DomainProbe *p, const char *word);
/* The same as NodeScope.identify. */
Identity domain_probe_identify(const void *probe, const char *word);
