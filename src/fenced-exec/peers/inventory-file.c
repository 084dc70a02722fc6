/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/inventory-file.h"

#include "basic/text-file.h"

#include <inttypes.h>

#define HEADER  "fence-virt inventory 1"
#define TRAILER "complete "

int inventory_save(const Inventory *inventory, const char *path) {
        _cleanup_free_ char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return -ENOMEM;
        (void) fputs(HEADER "\n", f);
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *d = &inventory->list[i];

                (void) fprintf(f, "%s %" PRIu64 " %u %u\t%s\t%s\n", d->uuid, d->seen_sec, d->flags, d->node,
                        d->labels, d->name);
        }
        (void) fputs(TRAILER, f);
        for (size_t i = 0; i < inventory->n_complete; i++)
                (void) fprintf(f, "%u ", inventory->complete[i]);
        (void) fputc('\n', f);
        int r = text_stream_close(f);
        return r < 0 ? r : text_file_write(path, text, false);
}

static int load_entry(Inventory *inventory, char *line, bool versioned) {
        char *uuid = strsep(&line, " "), *numbers = strsep(&line, "\t"), *labels = strsep(&line, "\t");
        uint64_t seen, flags, node = INVENTORY_ANY;

        if (!line || !wire_is_uuid(uuid) || !text_take_number(&numbers, INT64_MAX, &seen) ||
                !text_take_number(&numbers, UINT8_MAX, &flags) ||
                (versioned && !text_take_number(&numbers, UINT32_MAX, &node)) || *numbers)
                return -EBADMSG;
        if (!versioned) {
                seen = 0;
                flags = DOMAIN_PRESENT | DOMAIN_RUNNING | (flags ? DOMAIN_TRANSIENT : 0);
        }
        KnownDomain d = { .node = (uint32_t) node,
                .flags = (uint32_t) flags,
                .seen_sec = seen,
                .name = line,
                .labels = labels };
        memcpy(d.uuid, uuid, sizeof(d.uuid));
        return inventory_put(inventory, &d);
}

static int load_trailer(Inventory *inventory, char *nodes) {
        uint64_t node;

        while (*nodes) {
                if (!text_take_number(&nodes, UINT32_MAX, &node)) {
                        inventory->n_complete = 0;
                        return -EBADMSG;
                }
                inventory_set_complete(inventory, (uint32_t) node, true);
        }
        return 0;
}

int inventory_load(Inventory *inventory, const char *path) {
        _cleanup_free_ char *text = NULL;
        int r = text_file_read(path, &text);

        if (r < 0)
                return r;
        bool versioned = strncmp(text, HEADER "\n", sizeof(HEADER)) == 0;
        for (char *rest = text + (versioned ? sizeof(HEADER) : 0); r >= 0;) {
                char *line = strsep(&rest, "\n");

                if (!rest)
                        return versioned || *line ? -EBADMSG : 0;
                if (versioned && starts_with(line, TRAILER))
                        return *rest ? -EBADMSG : load_trailer(inventory, line + strlen(TRAILER));
                r = load_entry(inventory, line, versioned);
        }
        return r;
}
