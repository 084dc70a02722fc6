/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/doctor.h"

#define PROBE_TIMEOUT_USEC (10 * USEC_PER_SEC)

bool doctor_wants_group(const Doctor *d, const char *group) {
        return !d->group || streq(d->group, group);
}

const HealthMember *doctor_find_member(const Doctor *d, const char *word) {
        for (size_t i = 0; *word && i < d->health.n_members; i++) {
                const HealthMember *member = &d->health.members[i];

                if (doctor_wants_group(d, member->group) &&
                        (streq(member->name, word) || streq(member->uuid, word)))
                        return member;
        }
        return NULL;
}

static bool is_member(const char *uuid, const void *userdata) {
        return doctor_find_member(userdata, uuid);
}

int doctor_load(Doctor *d, const char *group) {
        *d = (Doctor){ .group = group };
        if (geteuid() != 0)
                return -EACCES;
        int r = health_load(DOCTOR_MODEL_TIMEOUT_USEC, &d->health);
        if (r < 0)
                return r;
        (void) group_files_load(GROUP_FILES_DIR, &d->groups); /* the check of the configuration reports it */
        bool libvirt_is_down = problems_find(&d->health.problems, "backend-unreachable", "qemu:///system");
        if (d->health.n_members > 0 && !libvirt_is_down)
                d->domains = domain_probe(PROBE_TIMEOUT_USEC, is_member, d);
        (void) history_open(&d->history);
        return 0;
}

void doctor_done(Doctor *d) {
        problems_done(&d->checks);
        domain_probe_free(d->domains);
        history_free(d->history);
        group_files_done(&d->groups);
        health_done(&d->health);
}

const char *doctor_if_masked(const Doctor *d, const char *unit) {
        return health_unit_state(&d->health, unit).masked ? unit : NULL;
}
