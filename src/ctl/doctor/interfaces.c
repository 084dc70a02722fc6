/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/interfaces.h"
#include "file-io.h"
#include "output.h"

#include <glob.h>
#include <net/if.h>
#include <string.h>

#define NET_DIR "/sys/class/net/"

DEFINE_CLEANUP(struct if_nameindex *, if_freenameindex)

bool interface_has(const char *interface, const char *attribute) {
        _cleanup_free_ char *path = text_format(NET_DIR "%s/%s", interface, attribute);
        char value[8];

        return read_file_string(AT_FDCWD, path, 0, value, sizeof(value)) > 0 && strcmp(value, "1\n") == 0;
}

/* A guest's port is a tap device. */
static bool is_guest_bridge(const char *interface) {
        _cleanup_free_ char *pattern = text_format(NET_DIR "%s/lower_*/tun_flags", interface);
        _cleanup_(globfree) glob_t taps = {};

        return glob(pattern, GLOB_NOSORT, NULL, &taps) == 0;
}

static bool is_connected(const char *interface) {
        _cleanup_free_ char *master = text_format(NET_DIR "%s/master", interface);

        return strcmp(interface, "lo") != 0 && interface_has(interface, "carrier") &&
               access(master, F_OK) < 0;
}

static char **select_interfaces(bool (*wanted)(const char *interface)) {
        _cleanup_(if_freenameindexp) struct if_nameindex *all = if_nameindex();
        char **list = must(calloc(1, sizeof(*list)));
        size_t n = 0;

        for (const struct if_nameindex *i = all; i && i->if_name; i++)
                if (wanted(i->if_name)) {
                        list = must(reallocarray(list, n + 2, sizeof(*list)));
                        list[n++] = must(strdup(i->if_name));
                        list[n] = NULL;
                }
        return list;
}

char **guest_interfaces(bool or_any) {
        char **bridges = select_interfaces(is_guest_bridge);

        if (*bridges || !or_any)
                return bridges;
        free(bridges);
        return select_interfaces(is_connected);
}

/* The file has a line for each interface, followed by an indented one for each of its groups. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group) {
        unsigned long index = 0;
        char line[256];

        while (fgets(line, sizeof(line), f))
                if (*line != '\t')
                        index = strtoul(line, NULL, 10);
                else if (index == ifindex && strtoul(line, NULL, 16) == group.s_addr)
                        return true;
        return false;
}
