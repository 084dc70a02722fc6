/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-news.h"

/* This many take a third of a verdict at most. */
enum { FENCES_MAX = 200 };

void history_news_put(json_object *verdict, History *h) {
        HistoryRecord record;

        if (!h)
                return;
        json_object *news = put_object(verdict, HISTORY_NEWS_FIELD), *fenced = put_object(news, "fenced");
        put_number(news, "newest", (int64_t) history_time_of_newest(h));
        if (history_select(h, (const char *const[]){ HISTORY_FENCES, NULL }) < 0)
                return;
        for (size_t i = 0; i < FENCES_MAX && history_previous(h, &record) > 0; i++)
                if (*record.target_uuid && get_number(fenced, record.target_uuid) == 0)
                        put_number(fenced, record.target_uuid, (int64_t) record.usec);
}

static uint64_t later(uint64_t a, uint64_t b) {
        return a > b ? a : b;
}

uint64_t history_news_newest(json_object *verdict, uint64_t usec) {
        return later(usec, get_number(json_object_object_get(verdict, HISTORY_NEWS_FIELD), "newest"));
}

uint64_t history_news_fenced(json_object *verdict, const char *uuid, uint64_t usec) {
        json_object *news = json_object_object_get(verdict, HISTORY_NEWS_FIELD);

        return later(usec, get_number(json_object_object_get(news, "fenced"), uuid));
}
