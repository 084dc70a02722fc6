/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/gathering.h"

void bus_reply_done(BusReply *reply) {
        reply->message = sd_bus_message_unref(reply->message);
        sd_bus_error_free(&reply->error);
}

Gathering *gathering_free(Gathering *g) {
        if (!g)
                return NULL;
        for (size_t i = 0; i < g->n_kept; i++)
                g->kept[i].release(g->kept[i].pointer);
        free(g->kept);
        group_files_done(&g->facts.configuration.groups);
        history_free(g->history);
        bus_reply_done(&g->units);
        bus_reply_done(&g->status_text);
        bus_reply_done(&g->health);
        bus_reply_done(&g->verdicts);
        sd_bus_close_unref(g->connection); /* a flush would wait for a hung bus */
        free(g);
        return NULL;
}

void *gathering_keep_with(Gathering *g, void *pointer, void (*release)(void *pointer)) {
        if (pointer)
                APPEND(g->kept, g->n_kept, (Kept){ pointer, release });
        return pointer;
}

void *gathering_keep(Gathering *g, void *allocation) {
        return gathering_keep_with(g, allocation, free);
}

static void release_json(void *document) {
        json_object_put(document);
}

json_object *gathering_keep_json(Gathering *g, json_object *document) {
        return gathering_keep_with(g, document, release_json);
}

const char *gathering_copy(Gathering *g, const char *text) {
        return gathering_keep(g, must(strdup(text)));
}

History *gathering_history(Gathering *g) {
        if (!g->history)
                (void) history_open(&g->history);
        return g->history;
}

const char *gathering_format_time(Gathering *g, uint64_t usec) {
        char text[HISTORY_TIME_SIZE];

        history_format_time(usec, text);
        return gathering_copy(g, text);
}
