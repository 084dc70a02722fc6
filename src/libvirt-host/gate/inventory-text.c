/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/inventory-text.h"

#include "basic/text-file.h"
#include "protocol/wire.h"
#include "state/files.h"

static bool parse_line(char *line, bool versioned, InventoryLine *ret) {
        char *uuid = strsep(&line, " "), *numbers = strsep(&line, "\t"), *labels = strsep(&line, "\t");
        uint64_t seen, flags, node = INVENTORY_ANY;

        if (!line || !wire_is_uuid(uuid) || !text_take_number(&numbers, INT64_MAX, &seen) ||
                !text_take_number(&numbers, UINT8_MAX, &flags) ||
                (versioned && !text_take_number(&numbers, UINT32_MAX, &node)) || *numbers)
                return false;
        if (!versioned) {
                seen = 0;
                flags = DOMAIN_PRESENT | DOMAIN_RUNNING | (flags ? DOMAIN_TRANSIENT : 0);
        }
        *ret = (InventoryLine){ uuid, line, labels, (uint32_t) node, (uint32_t) flags, seen };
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
        bool versioned = starts_with(text, INVENTORY_HEADER);
        bool is_damaged = false;
        int r = 0;

        for (char *rest = text + (versioned ? strlen(INVENTORY_HEADER) : 0); r >= 0;) {
                char *line = strsep(&rest, "\n");
                InventoryLine parsed;

                if (!rest)
                        return is_damaged || versioned || *line ? -EBADMSG : 0;
                if (versioned && starts_with(line, INVENTORY_TRAILER))
                        return is_damaged || *rest
                                       ? -EBADMSG
                                       : parse_trailer(line + strlen(INVENTORY_TRAILER), visitor, userdata);
                if (parse_line(line, versioned, &parsed))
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
} InstanceSearch;

static int find_other_instance(const InventoryLine *line, void *userdata) {
        InstanceSearch *search = userdata;
        bool is_on_peer = line->node != INVENTORY_LOCAL && line->node != INVENTORY_ANY;

        if (is_on_peer && line->flags & DOMAIN_RUNNING &&
                (uuid_equal(line->uuid, search->uuid) || streq(line->name, search->name)))
                search->found = true;
        return 0;
}

bool held_was_seen_elsewhere(const char *uuid, const char *name) {
        InstanceSearch search = { uuid, name };

        visit_stored(&(InventoryVisitor){ find_other_instance, .skips_damage = true }, &search);
        return search.found;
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
