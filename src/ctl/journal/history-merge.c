/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-merge.h"

/* By how much two hosts may differ in when they notice the same event, including the error of their clocks. */
#define SAME_EVENT_USEC (60 * USEC_PER_SEC)

/* A twin is looked for among this many newer records. */
enum { RECENT_MAX = 256 };

/* Records from the newest to the oldest. It has either a journal or an array. */
typedef struct Stream {
        char *host;
        History *journal;
        json_object *array;
        size_t n_read;
        enum { HEAD_UNREAD = 0, HEAD_READ, HEAD_AT_END } state;
        HistoryRecord head;
} Stream;

typedef struct Recent {
        HistoryRecord record;
        const char *host;
} Recent;

struct HistoryMerge {
        Stream *streams;
        size_t n_streams;
        Recent recent[RECENT_MAX]; /* a ring */
        size_t n_recent; /* ever added */
};

HistoryMerge *history_merge_new(void) {
        return must(calloc(1, sizeof(HistoryMerge)));
}

HistoryMerge *history_merge_free(HistoryMerge *m) {
        if (!m)
                return NULL;
        for (size_t i = 0; i < m->n_streams; i++) {
                free(m->streams[i].host);
                json_object_put(m->streams[i].array);
        }
        free(m->streams);
        free(m);
        return NULL;
}

static void add_stream(HistoryMerge *m, const char *host, History *journal, json_object *array) {
        m->streams = must(array_grow(m->streams, m->n_streams, sizeof(*m->streams)));
        m->streams[m->n_streams++] =
                (Stream){ host ? must(strdup(host)) : NULL, journal, json_object_get(array) };
}

void history_merge_add_journal(HistoryMerge *m, const char *host, History *journal) {
        add_stream(m, host, journal, NULL);
}

void history_merge_add_document(HistoryMerge *m, const char *host, json_object *document) {
        for (RecordKind kind = 0; kind < _RECORD_KIND_MAX; kind++)
                add_stream(m, host, NULL, json_object_object_get(document, record_array_names[kind]));
}

static int read_head(Stream *s) {
        if (s->state != HEAD_UNREAD)
                return 0;
        int r = s->journal ? history_previous(s->journal, &s->head) : s->n_read < array_length(s->array);
        if (r > 0 && !s->journal)
                history_record_parse(json_object_array_get_idx(s->array, s->n_read++), &s->head);
        s->state = r > 0 ? HEAD_READ : HEAD_AT_END;
        return r;
}

/* Both records of a request stay if only one says that the domain is off, as when the reply was lost. */
static bool are_twins(const HistoryRecord *newer, const HistoryRecord *older) {
        RecordKind kind = history_record_kind(newer);

        if (kind != history_record_kind(older) || kind == RECORD_HOST_POWER)
                return false;
        /* The clock of the host that was asked may be ahead. */
        if (history_record_is_interim(newer) && !history_record_is_interim(older))
                return false;
        if (kind == RECORD_REQUEST)
                return newer->id[0] && streq(newer->id, older->id) &&
                       (streq(newer->result, older->result) ||
                               (history_record_is_fence(newer) && history_record_confirms_off(older)));
        bool is_common = streq(newer->action, "host-state") || streq(newer->action, "maintenance") ||
                         streq(newer->action, "pause");
        return is_common && streq(newer->action, older->action) && streq(newer->user, older->user) &&
               streq(newer->host, older->host) && streq(newer->result, older->result) &&
               newer->usec <= older->usec + SAME_EVENT_USEC;
}

static bool was_returned(const HistoryMerge *m, const Stream *s) {
        for (size_t i = 0; s->host && i < m->n_recent && i < RECENT_MAX; i++)
                if (m->recent[i].host && !streq(m->recent[i].host, s->host) &&
                        are_twins(&m->recent[i].record, &s->head))
                        return true;
        return false;
}

/* The result of the start replaces the record of the early reply, so that the JSON too has such a reboot once. */
static bool is_superseded(const HistoryMerge *m, const HistoryRecord *r) {
        for (size_t i = 0; history_record_is_interim(r) && i < m->n_recent && i < RECENT_MAX; i++)
                if (are_twins(&m->recent[i].record, r))
                        return true;
        return false;
}

int history_merge_previous(HistoryMerge *m, HistoryRecord *ret, const char **ret_host) {
        for (;;) {
                Stream *newest = NULL;

                for (size_t i = 0; i < m->n_streams; i++) {
                        Stream *s = &m->streams[i];
                        int r = read_head(s);

                        if (r < 0)
                                return r;
                        if (s->state == HEAD_READ && (!newest || s->head.usec > newest->head.usec))
                                newest = s;
                }
                if (!newest)
                        return 0;
                newest->state = HEAD_UNREAD;
                if (streq(newest->head.result, "repeated") || was_returned(m, newest) ||
                        is_superseded(m, &newest->head))
                        continue;
                m->recent[m->n_recent++ % RECENT_MAX] = (Recent){ newest->head, newest->host };
                *ret = newest->head;
                *ret_host = newest->host;
                return 1;
        }
}
