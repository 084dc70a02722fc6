/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sbd-group.h"

#include <corosync/cpg.h>
#include <string.h>

/* Never join it: with two_node, sbd counts the members to decide whether to reset its host. */
static const char group[] = "sbd:cluster";

/* Pacemaker's library includes the NUL in the length. */
static bool is_sbd(const struct cpg_name *name) {
        return name->length == sizeof(group) && memcmp(name->value, group, sizeof(group)) == 0;
}

static size_t read_members(cpg_handle_t corosync, uint32_t *ret, size_t max) {
        struct cpg_iteration_description_t member;
        cpg_iteration_handle_t iteration;
        size_t n = 0;

        if (cpg_iteration_initialize(corosync, CPG_ITERATION_ALL, NULL, &iteration) != CS_OK)
                return 0;
        while (n < max && cpg_iteration_next(iteration, &member) == CS_OK)
                if (is_sbd(&member.group))
                        ret[n++] = member.nodeid;
        (void) cpg_iteration_finalize(iteration);
        return n;
}

size_t sbd_group_read(uint32_t *ret, size_t max) {
        cpg_handle_t corosync;

        if (cpg_initialize(&corosync, &(cpg_callbacks_t){}) != CS_OK)
                return 0;
        size_t n = read_members(corosync, ret, max);
        (void) cpg_finalize(corosync);
        return n;
}
