/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the file of host states. Whatever loads has unique nodes, and is the same after saving and loading it. */

#include "fuzz.h"
#include "peers/states/host-states.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *saved = NULL, *again = NULL;
        HostStates s;
        int r = host_states_parse(text, &s);

        check(r == 0 || r == -EBADMSG);
        if (r < 0)
                return 0;
        check(s.n <= NODES_MAX);
        for (size_t i = 0; i < s.n; i++)
                check(host_states_find(&s, s.peers[i].record.node) == &s.peers[i]);
        check(host_states_format(&s, &saved) == 0);
        _cleanup_free_ char *copy = strdup(saved);
        check(copy && host_states_parse(copy, &s) == 0 && host_states_format(&s, &again) == 0);
        check(strcmp(saved, again) == 0);
        return 0;
}
