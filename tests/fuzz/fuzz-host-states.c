/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the files of host states and of system UUIDs. Whatever loads has unique nodes, and is the same after saving and loading it. */

#include "fuzz.h"
#include "peers/states/host-states.h"
#include "peers/states/uuid-owners.h"

static void parse_owners(const char *text) {
        _cleanup_free_ char *copy = strdup(text), *saved = NULL;
        static UuidOwners owners;

        check(copy);
        (void) uuid_owners_parse(copy, &owners);
        size_t n = owners.n;
        check(n <= UUID_OWNERS_MAX && uuid_owners_format(&owners, &saved) == 0);
        check(uuid_owners_parse(saved, &owners) && owners.n <= n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *saved = NULL, *again = NULL;
        HostStates s;

        parse_owners(text);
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
