/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/inventory-file.h"

#include "basic/text-file.h"
#include "state/files.h"

#include <inttypes.h>

int inventory_save(const Inventory *inventory, StateDir dir, const char *name) {
        _cleanup_free_ char *text = NULL;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return -ENOMEM;
        (void) fputs(INVENTORY_HEADER, f);
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *d = &inventory->list[i];

                (void) fprintf(f, "%s %" PRIu64 " %u %u %" PRIu64 "\t%s\t%s\n", d->uuid, d->seen_sec,
                        d->flags, d->node, d->ran_usec, d->labels, d->name);
        }
        (void) fputs(INVENTORY_TRAILER, f);
        for (size_t i = 0; i < inventory->n_complete; i++)
                (void) fprintf(f, "%u ", inventory->complete[i]);
        (void) fputc('\n', f);
        int r = text_stream_close(f);
        return r < 0 ? r : state_write(dir, name, text, 0);
}

static int load_entry(const InventoryLine *line, void *userdata) {
        KnownDomain d = { .node = line->node,
                .flags = line->flags,
                .seen_sec = line->seen_sec,
                .ran_usec = line->ran_usec,
                .name = line->name,
                .labels = line->labels };

        COPY_STRING(d.uuid, line->uuid);
        return inventory_put(userdata, &d);
}

static void load_complete(uint32_t node, void *userdata) {
        inventory_set_complete(userdata, node, true);
}

int inventory_load(Inventory *inventory, StateDir dir, const char *name) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(dir, name, &text);

        return r < 0 ? r
                     : inventory_parse(text, &(InventoryVisitor){ load_entry, load_complete }, inventory);
}
