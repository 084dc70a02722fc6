/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: a line of /proc/net/udp, /etc/hosts, or the output of corosync-cmapctl or cibadmin. What is found in the first two is an IP address. */

#include "cluster-links.h"
#include "cluster-map.h"
#include "fuzz.h"
#include "race-settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        unsigned long inode;
        Address a;

        if (udp_socket_parse(text, &a, &inode))
                check(a.any.sa_family == AF_INET || a.any.sa_family == AF_INET6);
        if (hosts_find(text, "node1", AF_INET, &a))
                check(a.any.sa_family == AF_INET);
        check(race_settings_parse(text).max_attempts > 0);
        check(cluster_map_parse(text).n <= NODES_MAX);
        return 0;
}
