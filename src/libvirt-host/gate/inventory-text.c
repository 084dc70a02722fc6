/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/inventory-text.h"

#include "basic/text-file.h"
#include "protocol/wire.h"
#include "state/files.h"

#define HEADER_1 "fence-virt inventory 1\n"

/* version: 0 for a census. */
static bool parse_line(char *line, unsigned version, InventoryLine *ret) {
        char *uuid = strsep(&line, " "), *numbers = strsep(&line, "\t"), *labels = strsep(&line, "\t");
        uint64_t seen, flags, node = INVENTORY_ANY, ran_usec = 0;

        if (!line || !wire_is_uuid(uuid) || !text_take_number(&numbers, INT64_MAX, &seen) ||
                !text_take_number(&numbers, UINT8_MAX, &flags) ||
                (version >= 1 && !text_take_number(&numbers, UINT32_MAX, &node)) ||
                (version >= 2 && !text_take_number(&numbers, INT64_MAX, &ran_usec)) || *numbers)
                return false;
        if (version == 0) {
                seen = 0;
                flags = DOMAIN_PRESENT | DOMAIN_RUNNING | (flags ? DOMAIN_TRANSIENT : 0);
        }
        *ret = (InventoryLine){ uuid, line, labels, (uint32_t) node, (uint32_t) flags, seen, ran_usec };
        return true;
}

static int parse_trailer(char *nodes, const InventoryVisitor *visitor, void *userdata) {
        uint64_t node;

        for (char *rest = nodes; *rest;)
                if (!text_take_number(&rest, UINT32_MAX, &node))
                        return -EBADMSG;
        while (visitor->complete && text_take_number(&nodes, UINT32_MAX, &node))
                visitor->complete((uint32_t) node, userdata);
        return 0;
}

int inventory_parse(char *text, const InventoryVisitor *visitor, void *userdata) {
        unsigned version = starts_with(text, INVENTORY_HEADER) ? 2 : starts_with(text, HEADER_1) ? 1 : 0;
        bool versioned = version > 0;
        bool is_damaged = false;
        int r = 0;

        for (char *rest = text + (versioned ? strcspn(text, "\n") + 1 : 0); r >= 0;) {
                char *line = strsep(&rest, "\n");
                InventoryLine parsed;

                if (!rest)
                        return is_damaged || versioned || *line ? -EBADMSG : 0;
                if (versioned && starts_with(line, INVENTORY_TRAILER))
                        return is_damaged || *rest
                                       ? -EBADMSG
                                       : parse_trailer(line + strlen(INVENTORY_TRAILER), visitor, userdata);
                if (parse_line(line, version, &parsed))
                        r = visitor->domain(&parsed, userdata);
                else if (visitor->skips_damage)
                        is_damaged = true;
                else
                        r = -EBADMSG;
        }
        return r;
}

static void visit_stored(const InventoryVisitor *visitor, void *userdata) {
        _cleanup_free_ char *text = state_text(DIR_EXEC_RUN, PENDING_INVENTORY_NAME)
                                            ?: state_text(DIR_EXEC_STATE, INVENTORY_NAME);

        if (text)
                (void) inventory_parse(text, visitor, userdata);
}

typedef struct InstanceSearch {
        const char *uuid, *name;
        bool found;
        uint64_t ran_usec; /* only for the UUID */
} InstanceSearch;

static int find_other_instance(const InventoryLine *line, void *userdata) {
        InstanceSearch *search = userdata;
        bool has_uuid = uuid_equal(line->uuid, search->uuid);

        if (line->node == INVENTORY_LOCAL || line->node == INVENTORY_ANY)
                return 0;
        if (line->flags & DOMAIN_RUNNING && (has_uuid || streq(line->name, search->name)))
                search->found = true;
        if (has_uuid && line->ran_usec > search->ran_usec)
                search->ran_usec = line->ran_usec;
        return 0;
}

static InstanceSearch search_peers(const char *uuid, const char *name) {
        InstanceSearch search = { uuid, name };

        visit_stored(&(InventoryVisitor){ find_other_instance, .skips_damage = true }, &search);
        return search;
}

bool held_was_seen_elsewhere(const char *uuid, const char *name) {
        return search_peers(uuid, name).found;
}

uint64_t inventory_last_run(const char *uuid) {
        return search_peers(uuid, "").ran_usec;
}

typedef struct RunningCount {
        uint32_t node;
        int n;
        bool is_complete;
} RunningCount;

static int count_if_running(const InventoryLine *line, void *userdata) {
        RunningCount *count = userdata;

        count->n += line->node == count->node && line->flags & DOMAIN_RUNNING;
        return 0;
}

static void note_complete(uint32_t node, void *userdata) {
        RunningCount *count = userdata;

        count->is_complete = count->is_complete || node == count->node;
}

int inventory_count_running(uint32_t node) {
        RunningCount count = { node };

        if (node != INVENTORY_LOCAL)
                visit_stored(&(InventoryVisitor){ count_if_running, note_complete }, &count);
        return count.is_complete ? count.n : -ENODATA;
}
