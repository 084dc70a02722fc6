/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/host-map.h"
#include "basic/text-file.h"
#include "protocol/wire.h"

static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

bool host_map_is_plain(const char *name) {
        return name && *name && name[strspn(name, plain)] == '\0';
}

/* A request has room for WIRE_TARGET_MAX bytes. */
static const char *target_of(const HostMapEntry *e) {
        return host_map_is_plain(e->name) && wire_target_is_valid(e->name) ? e->name : e->uuid;
}

const char *host_map_node(const HostMapEntry *e) {
        const char *node = e->node ? e->node : e->name;

        return host_map_is_plain(node) && target_of(e) ? node : NULL;
}

char *host_map_format(const HostMapEntry *entries, size_t n) {
        const char *separator = "";
        char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return NULL;
        for (const HostMapEntry *e = entries; e && e < entries + n; e++)
                if (host_map_node(e)) {
                        (void) fprintf(f, "%s%s:%s", separator, host_map_node(e), target_of(e));
                        separator = ";";
                }
        if (text_stream_close(f) >= 0)
                return text;
        free(text);
        return NULL;
}

void host_map_device_id(const char *group, char ret[static DEVICE_ID_SIZE]) {
        (void) snprintf(ret, DEVICE_ID_SIZE, "fence-%s", group);
        for (char *p = ret; *p; p++)
                if (!strchr(plain, *p))
                        *p = '_';
}
