/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the members that have no job, but whose log keeps them from being fenced while libvirt or their storage hangs. */

#include "health/quiet.h"
#include "qemu/activity.h"

/* A domain is a member once for each of its groups. */
static bool is_repeated(const Health *h, const HealthMember *member) {
        for (const HealthMember *earlier = h->members; earlier < member; earlier++)
                if (streq(earlier->uuid, member->uuid))
                        return true;
        return false;
}

void health_check_quiet(Health *h) {
        for (size_t i = 0; i < h->n_members; i++) {
                const HealthMember *member = &h->members[i];

                if (!streq(member->state, "on") || (h->n_hosts > 1 && !streq(member->host, h->host)))
                        continue;
                const DomainFiles files = domain_files_read(member->name, member->uuid);
                if (files.has_status != PRESENCE_YES || files.is_split ||
                        status_activity(&files.status) != ACTIVITY_QUIET ||
                        files_activity(&files) == ACTIVITY_QUIET || is_repeated(h, member))
                        continue;
                if (!files.log.is_read)
                        problem_add(&h->problems, "needs-libvirt", member->name);
                else if (!streq(files.status.state, "running"))
                        problem_add(&h->problems, "needs-libvirt/paused", member->name);
        }
}
