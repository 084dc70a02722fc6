/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What fenced-change reads in libvirt's files about the domains of qemu:///system. */

#include "libvirt/connection.h"

typedef struct ReportedDomain {
        DomainReport report;
        const char *xml; /* "" if there is none */
} ReportedDomain;

typedef struct Reports {
        char *buffer;
        ReportedDomain *list;
        size_t n;
        bool can_signal;
} Reports;

/* See CHANGE_READ_FILES. Returns 0 or -ENOTCONN. */
int reports_read(Libvirt *libvirt, const char *target, ReadDepth depth, Reports *ret);
void reports_done(Reports *reports);
/* NULL if there is none. */
const ReportedDomain *reports_find(const Reports *reports, const char *uuid);
