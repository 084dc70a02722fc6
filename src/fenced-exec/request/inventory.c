/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/inventory.h"
#include "request/listing.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define AGAIN_USEC (15 * USEC_PER_SEC)
#define SOON_USEC  (500 * USEC_PER_MSEC)
/* The file must know when a domain was seen, or a restart would forget it. */
#define SAVE_USEC (3600 * USEC_PER_SEC)
/* So long a domain is remembered that nobody has any more. */
#define FORGET_USEC (24 * 3600 * USEC_PER_SEC)

struct KnownDomain {
        char uuid[WORKER_UUID_SIZE];
        uint64_t seen_usec;
        bool transient;
        bool had; /* some host had it when all answered last */
        bool ran; /* the same, but for hosts that are off; and it has not been seen to run since */
        char *name, *labels;
};

static void forget(KnownDomain *d) {
        free(d->name);
        free(d->labels);
}

/* A domain that was renamed is there twice. */
static int compare_domains(const void *a, const void *b) {
        const KnownDomain *x = a, *y = b;
        int r = strcasecmp(x->uuid, y->uuid);

        return r != 0 ? r : strcmp(x->name, y->name);
}

static int compare(const void *a, const void *b) {
        const KnownDomain *x = a, *y = b;
        int r = compare_domains(a, b);

        return r != 0 ? r : (x->seen_usec < y->seen_usec) - (x->seen_usec > y->seen_usec);
}

static void see_again(KnownDomain *known, const KnownDomain *d) {
        known->had |= d->had;
        known->ran |= d->ran;
}

/* Keeps what was seen last of each domain. */
static size_t merge(KnownDomain *list, size_t n, uint64_t now) {
        size_t k = 0;

        if (n > 1)
                qsort(list, n, sizeof(*list), compare);
        for (size_t i = 0; i < n; i++) {
                bool again = k > 0 && compare_domains(&list[k - 1], &list[i]) == 0;

                if (again)
                        see_again(&list[k - 1], &list[i]);
                if (again || list[i].seen_usec + FORGET_USEC < now || k == WORKER_DOMAINS_MAX)
                        forget(&list[i]);
                else
                        list[k++] = list[i];
        }
        return k;
}

/* Borrows the texts. */
static KnownDomain make(const char *uuid, const char *name, const char *labels, bool runs) {
        KnownDomain d = { .seen_usec = fence_request_now(),
                .had = true,
                .ran = runs,
                .name = (char *) name,
                .labels = (char *) labels };

        memcpy(d.uuid, uuid, sizeof(d.uuid));
        return d;
}

static KnownDomain *find(const Inventory *c, size_t n_sorted, const KnownDomain *like) {
        return n_sorted > 0 ? bsearch(like, c->list, n_sorted, sizeof(*like), compare_domains) : NULL;
}

static bool is_known(const Inventory *c, size_t n_sorted, const KnownDomain *d) {
        KnownDomain *known = find(c, n_sorted, d);

        if (!known || strcmp(known->labels, d->labels) != 0 || known->transient != d->transient)
                return false;
        known->seen_usec = d->seen_usec;
        see_again(known, d);
        return true;
}

static void append(Inventory *c, const KnownDomain *like) {
        KnownDomain d = *like, *list = reallocarray(c->list, c->n + 1, sizeof(*list));

        if (!list)
                return;
        c->list = list;
        d.name = strdup(like->name);
        d.labels = strdup(like->labels);
        if (d.name && d.labels)
                list[c->n++] = d;
        else
                forget(&d);
}

/* A restart of the executor must not forget the guests of a host that is off. Without the file, it does. */
static void save(Inventory *c) {
        char draft[4096];

        c->saved_usec = fence_request_now();
        (void) snprintf(draft, sizeof(draft), "%s~", c->path);
        FILE *f = fopen(draft, "we");
        if (!f)
                return;
        for (size_t i = 0; i < c->n; i++)
                (void) fprintf(f, "%s %" PRIu64 " %d\t%s\t%s\n", c->list[i].uuid, c->list[i].seen_usec,
                        c->list[i].transient, c->list[i].labels, c->list[i].name);
        if (fclose(f) == 0)
                (void) rename(draft, c->path);
}

static void restore(Inventory *c) {
        FILE *f = fopen(c->path, "re");
        char line[1024], *labels, *name, *end;

        while (f && fgets(line, sizeof(line), f)) {
                KnownDomain d;

                labels = strchr(line, '\t');
                name = labels ? strchr(labels + 1, '\t') : NULL;
                end = name ? strchr(name, '\n') : NULL;
                if (!end || line[sizeof(d.uuid) - 1] != ' ')
                        break;
                *labels = *name = *end = '\0';
                d = (KnownDomain){ .seen_usec = strtoull(line + sizeof(d.uuid), &end, 10),
                        .transient = strcmp(end, " 1") == 0,
                        .had = true,
                        .ran = true, /* perhaps */
                        .name = name + 1,
                        .labels = labels + 1 };
                memcpy(d.uuid, line, sizeof(d.uuid) - 1);
                append(c, &d);
        }
        if (f)
                (void) fclose(f);
        c->n = merge(c->list, c->n, fence_request_now());
}

static void see(Inventory *c, size_t n_sorted, const KnownDomain *d) {
        if (!is_known(c, n_sorted, d))
                append(c, d);
}

static void settle(Inventory *c, size_t n_sorted) {
        if (c->n == n_sorted && fence_request_now() < c->saved_usec + SAVE_USEC)
                return;
        c->n = merge(c->list, c->n, fence_request_now());
        save(c);
}

static size_t count_off(const Backends *all) {
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                n += all->list[i]->silent && all->list[i]->off;
        return n;
}

/* It runs on a host that answers. */
static void find_again(Inventory *c, const WorkerRecord *record) {
        const KnownDomain like = make(record->uuid, record->name, "", false);
        KnownDomain *d = find(c, c->n, &like);

        if (d)
                d->ran = false;
}

void inventory_add(Inventory *c, const QueryResult *list) {
        const WorkerRecord *records = list->records;
        size_t before = c->n, n = list->n_records, n_silent = list->n_asked - list->n_answered;

        if (!c->timer)
                return;
        bool may_run = n_silent > count_off(c->where); /* on a host that has not answered */
        for (size_t i = 0; i < c->n; i++) {
                c->list[i].had &= n_silent > 0;
                c->list[i].ran &= may_run;
        }
        for (size_t i = 0; i < n; i++)
                if (records[i].state != WORKER_STATE_LABELS) {
                        KnownDomain d = make(records[i].uuid, records[i].name, list_labels_of(records, n, i),
                                records[i].state == WORKER_STATE_RUNNING);

                        d.transient = records[i].transient;
                        see(c, before, &d);
                }
        settle(c, before);
        for (size_t i = 0; i < n && n_silent > 0; i++)
                if (records[i].state == WORKER_STATE_RUNNING)
                        find_again(c, &records[i]);
}

static void write_record(WorkerRecord *ret, const char *uuid, const char *name, uint8_t state) {
        (void) snprintf(ret->uuid, sizeof(ret->uuid), "%s", uuid);
        (void) snprintf(ret->name, sizeof(ret->name), "%s", name);
        ret->state = state;
}

WorkerRecord *inventory_complete(const Inventory *c, QueryResult *list) {
        if (!c->timer || list->n_answered == list->n_asked)
                return NULL;
        WorkerRecord *records = calloc(list->n_records + 2 * c->n + 1, sizeof(*records));
        if (!records)
                return NULL;
        if (list->n_records > 0)
                memcpy(records, list->records, list->n_records * sizeof(*records));
        for (size_t i = 0; i < c->n; i++) {
                const KnownDomain *d = &c->list[i];

                if (d->had)
                        write_record(&records[list->n_records++], d->uuid, d->name,
                                d->ran ? WORKER_STATE_RUNNING : WORKER_STATE_SHUTOFF);
                if (d->had && d->labels[0])
                        write_record(&records[list->n_records++], "", d->labels, WORKER_STATE_LABELS);
        }
        list->records = records;
        return records;
}

void inventory_note(Inventory *c, const Lookup *domain) {
        KnownDomain d = make(domain->uuid, domain->name, domain->labels, false);
        size_t before = c->n;

        if (!c->timer)
                return;
        const KnownDomain *known = find(c, before, &d);
        if (known)
                d.transient = known->transient;
        else
                inventory_refresh_soon(c); /* a list says whether it is transient, and whether it runs */
        see(c, before, &d);
        settle(c, before);
}

static void on_listed(const QueryResult *result, void *userdata) {
        Inventory *c = userdata;

        c->query = NULL;
        inventory_add(c, result);
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        Inventory *c = userdata;
        uint64_t next = event_now(sd_event_source_get_event(s)) + AGAIN_USEC;
        const TaskRequest request = { .kind = WORKER_JOB_LIST, .labels = c->labels, .deadline_usec = next };

        c->query = query_free(c->query);
        (void) query_new(c->where, &request, false, on_listed, c, &c->query);
        event_arm(s, next);
        return 0;
}

int inventory_begin(Inventory *c, sd_event *event, const Backends *where, const char *path) {
        c->where = where;
        c->path = path;
        restore(c);
        return sd_event_add_time_relative(
                event, &c->timer, CLOCK_MONOTONIC, SOON_USEC, USEC_PER_SEC, on_timer, c);
}

void inventory_refresh_soon(Inventory *c) {
        if (c->timer)
                (void) sd_event_source_set_time_relative(c->timer, SOON_USEC);
}

void inventory_done(Inventory *c) {
        query_free(c->query);
        sd_event_source_disable_unref(c->timer);
        for (size_t i = 0; i < c->n; i++)
                forget(&c->list[i]);
        free(c->list);
        *c = (Inventory){};
}

bool inventory_find(const Inventory *c, const char *text, Place *ret) {
        const KnownDomain *found = NULL;

        for (size_t i = 0; i < c->n; i++) {
                const KnownDomain *d = &c->list[i];

                if ((strcasecmp(d->uuid, text) == 0 || strcmp(d->name, text) == 0) &&
                        (!found || d->seen_usec > found->seen_usec))
                        found = d;
        }
        if (!found)
                return false;
        *ret = (Place){ .domain = { .kind = LOOKUP_FOUND, .power = POWER_NOT_HERE } };
        (void) snprintf(ret->target, sizeof(ret->target), "%s", text);
        (void) snprintf(ret->domain.name, sizeof(ret->domain.name), "%s", found->name);
        memcpy(ret->domain.uuid, found->uuid, sizeof(ret->domain.uuid));
        (void) snprintf(ret->domain.labels, sizeof(ret->domain.labels), "%s", found->labels);
        return true;
}

bool inventory_is_undefined(const Inventory *c, const Lookup *domain) {
        const KnownDomain like = make(domain->uuid, domain->name, domain->labels, false),
                          *d = find(c, c->n, &like);

        if (!d || d->transient)
                return false;
        for (size_t i = 0; i < c->where->n; i++)
                if (c->where->list[i]->silent && d->seen_usec <= c->where->list[i]->silent_usec)
                        return false;
        return true;
}

size_t inventory_uuids(const Inventory *c, const char *name, char (*ret)[WORKER_UUID_SIZE], size_t max) {
        size_t n = 0;

        for (size_t i = 0; i < c->n && n < max; i++)
                if (strcmp(c->list[i].name, name) == 0)
                        memcpy(ret[n++], c->list[i].uuid, sizeof(*ret));
        return n;
}
