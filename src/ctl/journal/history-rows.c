/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-rows.h"

#include <stdio.h>

/* Attempts that are further apart belong to different incidents. Pacemaker begins again after 15 minutes at the latest. */
#define ATTEMPT_GAP_USEC (20 * 60 * USEC_PER_SEC)

enum { N_COLUMNS = 7, LINE_COLUMNS = 120, PENDING_MAX = 256, FOLDS_MAX = 64 };

/* A record about a host, or all records of a request. */
typedef struct Entry {
        HistoryRecord record; /* the one that says most */
        const char *recorder;
        char other_result[HISTORY_FIELD_SIZE];
} Entry;

/* A row to which older attempts can be added. */
typedef struct Fold {
        Entry newest;
        uint64_t oldest_usec;
        size_t cell; /* its result */
        unsigned count; /* 0: unused */
} Fold;

typedef struct Builder {
        HistoryRows *rows;
        unsigned limit, n_rows;
        bool has_recorder;
        Entry pending[PENDING_MAX]; /* a ring, in which a request waits for its older records */
        size_t n_added, n_taken;
        Fold folds[FOLDS_MAX]; /* a ring, because the attempts of several guests alternate */
        size_t n_folds; /* ever added */
} Builder;

static bool is_success(const HistoryRecord *r) {
        return history_record_confirms_off(r) || streq(r->result, "on") || streq(r->result, "already-on");
}

static bool is_failure(const HistoryRecord *r) {
        if (*r->host)
                return streq(r->result, "failed") || streq(r->result, "lost");
        return !is_success(r) || streq(r->result, "off-start-failed");
}

static bool is_change(const HistoryRecord *r) {
        return history_record_kind(r) == RECORD_HOST_EVENT || history_record_is_fence(r) ||
               streq(r->result, "on") || streq(r->result, "off");
}

/* Of the records of a request, its row shows the newest with the highest rank. */
typedef enum Rank { RANK_WARNING, RANK_FAILURE, RANK_SUCCESS, RANK_INTERIM, RANK_CHANGE } Rank;

static Rank rank_of(const HistoryRecord *r) {
        if (history_record_is_interim(r))
                return RANK_INTERIM;
        if (is_success(r))
                return is_change(r) ? RANK_CHANGE : RANK_SUCCESS;
        return *r->result ? RANK_FAILURE : RANK_WARNING;
}

/* The request keeps the time of its newest record. A failure stays visible beside a success, since the requester may have got it. */
static void join_request(Entry *request, Entry older) {
        if (rank_of(&older.record) > rank_of(&request->record)) {
                older.record.usec = request->record.usec;
                COPY_STRING(older.other_result, request->other_result);
                *request = TAKE(older, *request);
        }
        if (!*request->other_result && !is_success(&older.record) &&
                !streq(older.record.result, request->record.result))
                COPY_STRING(request->other_result, older.record.result);
}

static Entry *find_request(Builder *b, const HistoryRecord *r) {
        for (size_t i = b->n_taken; *r->id && !*r->host && i < b->n_added; i++) {
                Entry *e = &b->pending[i % PENDING_MAX];

                if (!*e->record.host && streq(e->record.id, r->id))
                        return e;
        }
        return NULL;
}

static const char *target_of(const HistoryRecord *r) {
        return *r->host ? r->host : *r->target ? r->target : r->target_uuid;
}

/* The advice changes from one attempt to the next, and is outdated by the time it is read. */
static const char *shown_reason(const HistoryRecord *r) {
        return *r->summary ? r->summary : r->reason;
}

static bool ask_the_same(const HistoryRecord *a, const HistoryRecord *b) {
        return streq(a->source, b->source) && streq(a->key, b->key) && streq(a->action, b->action) &&
               streq(target_of(a), target_of(b));
}

/* True if they differ at most in words that are numbers, such as the seconds that are left. */
static bool reasons_are_alike(const char *a, const char *b) {
        for (;;) {
                size_t n = strcspn(a, " "), m = strcspn(b, " ");
                bool are_numbers =
                        n > 0 && m > 0 && strspn(a, "0123456789") == n && strspn(b, "0123456789") == m;

                if (!are_numbers && (n != m || memcmp(a, b, n) != 0))
                        return false;
                if (!a[n] || !b[m])
                        return a[n] == b[m];
                a += n + 1;
                b += m + 1;
        }
}

static bool repeats(const Fold *fold, const Entry *e) {
        const HistoryRecord *newest = &fold->newest.record, *r = &e->record;

        return fold->count > 0 && fold->oldest_usec <= r->usec + ATTEMPT_GAP_USEC &&
               ask_the_same(newest, r) && streq(newest->result, r->result) &&
               streq(fold->newest.other_result, e->other_result) &&
               reasons_are_alike(shown_reason(newest), shown_reason(r));
}

/* The journal's "lost" is the state that the status calls unresponsive. */
static const char *result_word(const HistoryRecord *r) {
        if (streq(r->action, "host-state") && streq(r->result, "lost"))
                return "unresponsive";
        return *r->result ? r->result : "refused";
}

static char *format_result(const Fold *fold) {
        const HistoryRecord *r = &fold->newest.record;
        _cleanup_free_ char *notes = NULL;

        if (fold->count > 1) {
                char first[HISTORY_TIME_SIZE], last[HISTORY_TIME_SIZE];

                history_format_time(fold->oldest_usec, first);
                history_format_time(r->usec, last);
                size_t date = strcspn(first, " ") + 1;
                notes = text_format("%u times since %s", fold->count,
                        first[date - 1] && strncmp(first, last, date) == 0 ? first + date : first);
        }
        if (*fold->newest.other_result) {
                _cleanup_free_ char *also = text_format("also %s", fold->newest.other_result);

                text_append(&notes, ", ", also);
        }
        return text_format("%s%s%s%s%s%s", result_word(r), notes ? " (" : "", notes ?: "", notes ? ")" : "",
                *shown_reason(r) ? ": " : "", shown_reason(r));
}

static void add_cells(Builder *b, const char *cells[static N_COLUMNS]) {
        if (!b->has_recorder)
                cells[1] = cells[0];
        table_add_row(&b->rows->table, cells + !b->has_recorder);
}

static void add_row(Builder *b, const Entry *e) {
        const HistoryRecord *r = &e->record;
        const char *source = *r->user ? r->user : r->source;
        char when[HISTORY_TIME_SIZE], took[32] = "-";
        Fold fold = { *e, r->usec, b->rows->table.n_cells + b->rows->table.n_columns - 1, 1 };

        history_format_time(r->usec, when);
        if (r->duration_usec > 0)
                (void) snprintf(took, sizeof(took), "%.2f s", (double) r->duration_usec / USEC_PER_SEC);
        bool has_key = *r->key && !*r->host;
        _cleanup_free_ char *requester = text_format("%s%s%s", *source ? source : "-",
                                    has_key ? " key:" : "", has_key ? r->key : ""),
                            *result = format_result(&fold);
        add_cells(b, (const char *[]){
                             when, e->recorder, requester, r->action, or_null(target_of(r)), took, result });
        size_t row = b->rows->table.n_cells / b->rows->table.n_columns - 2;
        b->rows->failed = must(array_grow(b->rows->failed, row, sizeof(*b->rows->failed)));
        b->rows->failed[row] = is_failure(r);
        b->rows->omits_advice = b->rows->omits_advice || *r->summary;

        /* To keep the order of events, no row has attempts from both sides of a change, or of the opposite answer. */
        for (Fold *f = b->folds; f < b->folds + FOLDS_MAX; f++)
                if (is_change(r) || (ask_the_same(&f->newest.record, r) &&
                                            is_success(&f->newest.record) != is_success(r)))
                        f->count = 0;
        if (!is_change(r))
                b->folds[b->n_folds++ % FOLDS_MAX] = fold;
}

static void take_pending(Builder *b) {
        const Entry *e = &b->pending[b->n_taken++ % PENDING_MAX];

        for (Fold *fold = b->folds; fold < b->folds + FOLDS_MAX; fold++)
                if (repeats(fold, e)) {
                        fold->count++;
                        fold->oldest_usec = e->record.usec;
                        _cleanup_free_ char *result = format_result(fold);
                        table_set_cell(&b->rows->table, fold->cell, result);
                        return;
                }
        if (b->limit > 0 && b->n_rows++ == b->limit)
                b->rows->is_truncated = true;
        else
                add_row(b, e);
}

static void add_record(Builder *b, const HistoryRecord *r, const char *recorder) {
        Entry e = { *r, recorder }, *request = find_request(b, r);

        if (request) {
                join_request(request, e);
                return;
        }
        if (b->n_added - b->n_taken == PENDING_MAX)
                take_pending(b);
        b->pending[b->n_added++ % PENDING_MAX] = e;
}

int history_make_rows(
        HistoryMerge *m, uint64_t since_usec, unsigned limit, bool has_recorder, HistoryRows *ret) {
        _cleanup_free_ Builder *b = must(calloc(1, sizeof(*b)));
        const char *recorder = NULL;
        HistoryRecord record;
        int r = 0;

        *ret = (HistoryRows){ .table = { .n_columns = N_COLUMNS - !has_recorder,
                                      .ends_with_prose = true,
                                      .max_width = LINE_COLUMNS } };
        b->rows = ret;
        b->limit = limit;
        b->has_recorder = has_recorder;
        add_cells(
                b, (const char *[]){ "TIME", "SEEN BY", "REQUESTER", "ACTION", "TARGET", "TOOK", "RESULT" });
        while (!ret->is_truncated && (r = history_merge_previous(m, &record, &recorder)) > 0 &&
                record.usec >= since_usec)
                add_record(b, &record, recorder);
        while (!ret->is_truncated && b->n_taken < b->n_added)
                take_pending(b);
        return r < 0 ? r : 0;
}

void history_rows_done(HistoryRows *rows) {
        table_done(&rows->table);
        free(rows->failed);
}
