/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: the XML of crm_mon, cibadmin and stonith_admin, separated by NULs. A node counts as fenced only if the history has a successful event, and unusable output has a reason. */

#include "fuzz.h"
#include "pacemaker.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *status = fuzz_take_string(&data, &size);
        _cleanup_free_ char *configuration = fuzz_take_string(&data, &size);
        _cleanup_free_ char *registered = fuzz_take_string(&data, &size);
        const OutageQuery site = { .local_node = 1, .power_agents = "fence_site\n" };
        NodeStatus nodes[4];
        const char *why = NULL;
        size_t n = pacemaker_parse(&(PacemakerOutput){ status, configuration, registered }, &site,
                1798042200, nodes, ELEMENTSOF(nodes), &why);

        check(n <= ELEMENTSOF(nodes) && (!why || (n == 0 && *why)));
        for (size_t i = 0; i < n; i++) {
                const FenceStatus *f = &nodes[i].fence;

                check(memchr(f->rejection, 0, sizeof(f->rejection)));
                check(f->n > 0 || (f->last_sec == 0 && !f->manual && !f->requested_here));
                check(f->n == 0 || strstr(status, "success") || strchr(status, '&') ||
                        strstr(status, "encoding"));
        }
        return 0;
}
