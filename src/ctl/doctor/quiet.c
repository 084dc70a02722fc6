/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the members that have no job, but whose log keeps them from being fenced while libvirt or their storage hangs. */

#include "doctor/doctor.h"
#include "qemu/activity.h"

void doctor_check_quiet(Doctor *d) {
        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];

                if (!domain->running || !doctor_find_member(d, domain->uuid))
                        continue;
                const DomainFiles files = domain_files_read(domain->name, domain->uuid);
                if (files.has_status != PRESENCE_YES || files.is_split ||
                        status_activity(&files.status) != ACTIVITY_QUIET ||
                        files_activity(&files) == ACTIVITY_QUIET)
                        continue;
                if (!files.log.is_read)
                        problem_add(&d->checks, "needs-libvirt", domain->name);
                else if (!streq(files.status.state, "running"))
                        problem_add(&d->checks, "needs-libvirt/paused", domain->name);
        }
}
