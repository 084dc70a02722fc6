/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "carrier.h"
#include "basic/file-io.h"

#include <limits.h>
#include <stdio.h>

/* A VLAN on a bridge on a bond has four levels. */
enum { DEPTH_MAX = 8 };

/* The interfaces that have no lower one. The taps of guests are left out. */
typedef struct Leaves {
        Ports physical, other; /* other: as the veth of a container */
} Leaves;

/* 0 if it cannot be read, as the carrier of an interface that is down. */
static unsigned long read_number(int interface, const char *name) {
        char text[32];

        (void) read_file_string(interface, name, 0, text, sizeof(text));
        return strtoul(text, NULL, 10);
}

static bool has_entry(int interface, const char *name) {
        return faccessat(interface, name, F_OK, 0) == 0;
}

static void add_leaf(Leaves *leaves, int interface) {
        Ports *ports = has_entry(interface, "device") ? &leaves->physical : &leaves->other;

        if (has_entry(interface, "bridge") || has_entry(interface, "bonding"))
                return;
        ports->n++;
        ports->n_with_carrier += read_number(interface, "carrier") == 1;
        ports->changes += (uint32_t) read_number(interface, "carrier_changes");
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX levels */
static void add_leaves(Leaves *leaves, const char *directory, const char *name, unsigned depth) {
        static const char prefix[] = "lower_";
        char path[PATH_MAX];
        bool has_lower = false;

        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
        _cleanup_(closedirp) DIR *interface = depth < DEPTH_MAX ? opendir(path) : NULL;
        if (!interface || (depth > 0 && has_entry(dirfd(interface), "tun_flags")))
                return;
        for (const struct dirent *entry; (entry = readdir(interface));) {
                if (!starts_with(entry->d_name, prefix))
                        continue;
                has_lower = true;
                add_leaves(leaves, directory, entry->d_name + strlen(prefix), depth + 1);
        }
        if (!has_lower)
                add_leaf(leaves, dirfd(interface));
}

void ports_add(Ports *ports, const char *directory, const char *interface) {
        Leaves leaves = {};

        add_leaves(&leaves, directory, interface, 0);
        const Ports *found = leaves.physical.n > 0 ? &leaves.physical : &leaves.other;
        ports->n += found->n;
        ports->n_with_carrier += found->n_with_carrier;
        ports->changes += found->changes;
}
