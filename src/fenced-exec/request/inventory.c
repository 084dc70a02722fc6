/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/inventory.h"
#include "labels.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The flags that describe the instance rather than the definition. */
enum { INSTANCE_FLAGS = DOMAIN_RUNNING | DOMAIN_SAVED };

enum { EXPIRY_SEC = 24 * 3600, ENTRIES_MAX = 16 * WORKER_DOMAINS_MAX };

static uint64_t now_sec(void) {
        return clock_usec(CLOCK_REALTIME) / USEC_PER_SEC;
}

static void entry_done(KnownDomain *d) {
        free(d->name);
        free(d->labels);
}

void inventory_done(Inventory *c) {
        for (size_t i = 0; i < c->n; i++)
                entry_done(&c->list[i]);
        free(c->list);
        *c = (Inventory){};
}

bool inventory_is_complete(const Inventory *c, uint32_t node) {
        for (size_t i = 0; i < c->n_complete; i++)
                if (c->complete[i] == node)
                        return true;
        return false;
}

void inventory_set_complete(Inventory *c, uint32_t node, bool complete) {
        if (inventory_is_complete(c, node) == complete)
                return;
        c->changed = true;
        if (complete && c->n_complete < ELEMENTSOF(c->complete))
                c->complete[c->n_complete++] = node;
        for (size_t i = 0; !complete && i < c->n_complete; i++)
                if (c->complete[i] == node)
                        c->complete[i] = c->complete[--c->n_complete];
}

static int compare(const KnownDomain *a, const KnownDomain *b) {
        int r = strcasecmp(a->uuid, b->uuid);

        if (r == 0)
                r = strcmp(a->name, b->name);
        return r != 0 ? r : (a->node > b->node) - (a->node < b->node);
}

static size_t lower_bound(const Inventory *c, const KnownDomain *key) {
        size_t low = 0, high = c->n;

        while (low < high) {
                size_t middle = low + (high - low) / 2;

                if (compare(&c->list[middle], key) < 0)
                        low = middle + 1;
                else
                        high = middle;
        }
        return low;
}

static KnownDomain *find(const Inventory *c, const KnownDomain *key) {
        size_t i = lower_bound(c, key);

        return i < c->n && compare(&c->list[i], key) == 0 ? &c->list[i] : NULL;
}

static KnownDomain *insert(Inventory *c, const KnownDomain *d) {
        size_t i = lower_bound(c, d);
        _cleanup_free_ char *name = strdup(d->name), *labels = strdup(d->labels);
        KnownDomain *list =
                name && labels && c->n < ENTRIES_MAX ? reallocarray(c->list, c->n + 1, sizeof(*list)) : NULL;

        if (!list)
                return NULL;
        c->list = list;
        memmove(list + i + 1, list + i, (c->n++ - i) * sizeof(*list));
        list[i] = *d;
        list[i].name = TAKE(name, NULL);
        list[i].labels = TAKE(labels, NULL);
        c->changed = true;
        return &list[i];
}

static void set_flags(Inventory *c, KnownDomain *d, uint32_t flags) {
        if ((d->flags ^ flags) & DOMAIN_PRESENT)
                d->seen_sec = now_sec();
        c->changed = c->changed || d->flags != flags;
        d->flags = flags;
}

int inventory_put(Inventory *c, const KnownDomain *d) {
        KnownDomain *known = find(c, d) ?: insert(c, d);

        if (!known) {
                inventory_set_complete(c, d->node, false);
                return -ENOMEM;
        }
        /* A transient domain that stops during a list has no labels to read any more. */
        if (labels_flaw(d->labels) != LABELS_UNREAD && strcmp(known->labels, d->labels) != 0) {
                char *labels = strdup(d->labels);

                if (!labels) {
                        inventory_set_complete(c, d->node, false);
                        return -ENOMEM;
                }
                free(TAKE(known->labels, labels));
                c->changed = true;
        }
        set_flags(c, known, d->flags);
        known->serial = d->serial;
        return 0;
}

/* Borrows the strings. */
static KnownDomain entry(
        uint32_t node, const char *uuid, const char *name, const char *labels, uint64_t serial) {
        KnownDomain d = { .node = node,
                .flags = DOMAIN_PRESENT,
                .seen_sec = now_sec(),
                .serial = serial,
                .name = (char *) name,
                .labels = (char *) labels };

        (void) snprintf(d.uuid, sizeof(d.uuid), "%s", uuid);
        return d;
}

static uint32_t flags_of(const WorkerRecord *r) {
        return DOMAIN_PRESENT | (r->state == WORKER_STATE_RUNNING ? DOMAIN_RUNNING : 0) |
               (r->transient ? DOMAIN_TRANSIENT : 0) | (r->ungated ? DOMAIN_UNGATED : 0) |
               (r->saved ? DOMAIN_SAVED : 0);
}

void inventory_replace(Inventory *c, uint32_t node, const WorkerRecord *records, size_t n, uint64_t serial) {
        uint64_t now = now_sec(), listed = ++c->serial;
        size_t kept = 0;

        inventory_set_complete(c, node, true);
        for (size_t i = 0; i < n; i++) {
                if (records[i].state == WORKER_STATE_LABELS)
                        continue;
                bool has_labels = i + 1 < n && records[i + 1].state == WORKER_STATE_LABELS;
                KnownDomain d = entry(node, records[i].uuid, records[i].name,
                        has_labels ? records[i + 1].name : "", listed);
                const KnownDomain *known = find(c, &d);

                d.flags = flags_of(&records[i]);
                if (known && known->serial > serial)
                        d.flags = (d.flags & ~INSTANCE_FLAGS) | (known->flags & INSTANCE_FLAGS);
                (void) inventory_put(c, &d);
        }
        for (size_t i = 0; i < c->n; i++) {
                KnownDomain *d = &c->list[i];

                if (d->node == node && d->serial <= serial)
                        set_flags(c, d, d->flags & DOMAIN_TRANSIENT);
                if (!(d->flags & DOMAIN_PRESENT) && d->seen_sec + EXPIRY_SEC < now)
                        entry_done(d);
                else
                        c->list[kept++] = *d;
        }
        c->n = kept;
}

void inventory_event(Inventory *c, uint32_t node, const WorkerRecord *record) {
        KnownDomain d = entry(node, record->uuid, record->name, "", ++c->serial);
        const KnownDomain *known = find(c, &d);
        bool present = known && known->flags & DOMAIN_PRESENT;

        d.flags = flags_of(record);
        if (known)
                d.labels = known->labels;
        if (present)
                d.flags |= known->flags &
                           (DOMAIN_UNGATED | (record->state == 0 ? INSTANCE_FLAGS : DOMAIN_TRANSIENT));
        else if (record->state != 0) /* it was started without being defined */
                d.flags |= DOMAIN_TRANSIENT;
        (void) inventory_put(c, &d);
}

void inventory_record_lookup(Inventory *c, const Lookup *domain, uint64_t serial) {
        if (!c->where)
                return;
        KnownDomain d = entry(domain->node, domain->uuid, domain->name, domain->labels, ++c->serial);
        const KnownDomain *known = find(c, &d);
        bool runs = domain->power == POWER_ON;

        /* A worker still reports a transient domain for a while after killing it. */
        if (known && (known->serial > serial || (!runs && !(known->flags & DOMAIN_PRESENT))))
                return;
        d.flags |= (known ? known->flags & ~INSTANCE_FLAGS : 0) | (runs ? DOMAIN_RUNNING : 0) |
                   (domain->saved ? DOMAIN_SAVED : 0);
        if (!known || known->flags != d.flags)
                (void) inventory_put(c, &d);
}

void inventory_clear(Inventory *c, uint32_t node, DomainFlags flags) {
        for (size_t i = 0; i < c->n; i++)
                if (c->list[i].node == node)
                        set_flags(c, &c->list[i], c->list[i].flags & ~flags);
}

size_t inventory_count(const Inventory *c, uint32_t node, const char *uuid, DomainFlags flags) {
        size_t n = 0;

        for (size_t i = 0; i < c->n; i++)
                n += c->list[i].node == node && (c->list[i].flags & flags) == flags &&
                     (!uuid || strcasecmp(c->list[i].uuid, uuid) == 0);
        return n;
}

const KnownDomain *inventory_get(const Inventory *c, uint32_t node, const WorkerRecord *record) {
        const KnownDomain key = entry(node, record->uuid, record->name, "", 0);

        return find(c, &key);
}

bool inventory_is_present(const Inventory *c, const char *uuid) {
        for (size_t i = 0; i < c->n; i++)
                if (c->list[i].flags & DOMAIN_PRESENT && strcasecmp(c->list[i].uuid, uuid) == 0)
                        return true;
        return false;
}

static bool matches(const KnownDomain *d, const char *name, const char *uuid) {
        return strcmp(d->name, name) == 0 || strcasecmp(d->uuid, uuid) == 0;
}

void inventory_annotate(const Inventory *c, const char *name, const char *uuid, Lookup *lookups, size_t n) {
        for (size_t k = 0; k < n; k++)
                lookups[k].listed = lookups[k].other_host && lookup_is_missing(&lookups[k]) &&
                                                    (lookups[k].node == INVENTORY_LOCAL ||
                                                            !inventory_is_complete(c, lookups[k].node))
                                            ? LISTED_UNKNOWN
                                            : LISTED_NOT;
        for (size_t i = 0; i < c->n; i++) {
                const KnownDomain *d = &c->list[i];

                if (!matches(d, name, uuid))
                        continue;
                Listed listed = !(d->flags & DOMAIN_PRESENT) ? LISTED_FORMERLY
                                : d->flags & DOMAIN_RUNNING  ? LISTED_RUNNING
                                : d->flags & DOMAIN_SAVED    ? LISTED_SAVED
                                                             : LISTED_DEFINED;
                for (size_t k = 0; k < n; k++)
                        if (lookups[k].node == d->node &&
                                lookups[k].other_host == (d->node != INVENTORY_LOCAL) &&
                                lookups[k].listed < listed &&
                                (listed != LISTED_FORMERLY || lookup_is_missing(&lookups[k])))
                                lookups[k].listed = listed;
        }
}

bool inventory_is_on_peer(const Inventory *c, const char *name, const char *uuid) {
        Lookup peers[BACKENDS_MAX];
        size_t n = 0;

        for (size_t i = 0; c->where && i < c->where->n; i++)
                if (c->where->list[i]->type->is_peer && c->where->list[i]->type->can != 0)
                        peers[n++] = (Lookup){ .other_host = true, .node = c->where->list[i]->node };
        inventory_annotate(c, name, uuid, peers, n);
        for (size_t i = 0; i < n; i++)
                if (peers[i].listed > LISTED_FORMERLY)
                        return true;
        return false;
}

static void write_record(WorkerRecord *ret, const char *uuid, const char *name, uint8_t state) {
        (void) snprintf(ret->uuid, sizeof(ret->uuid), "%s", uuid);
        (void) snprintf(ret->name, sizeof(ret->name), "%s", name);
        ret->state = state;
}

static bool is_omitted(const QueryResult *list, const KnownDomain *d) {
        for (size_t i = 0; i < list->n_asked; i++)
                if (list->lookups[i].node == d->node && !lookup_is_missing(&list->lookups[i]))
                        return false;
        return d->flags & DOMAIN_PRESENT;
}

WorkerRecord *inventory_complete(const Inventory *c, QueryResult *list) {
        size_t n = 0;

        for (size_t i = 0; i < c->n; i++)
                n += is_omitted(list, &c->list[i]);
        WorkerRecord *records = n > 0 ? calloc(list->n_records + 2 * n, sizeof(*records)) : NULL;
        if (!records)
                return NULL;
        if (list->n_records > 0)
                memcpy(records, list->records, list->n_records * sizeof(*records));
        for (size_t i = 0; i < c->n; i++) {
                const KnownDomain *d = &c->list[i];

                if (!is_omitted(list, d))
                        continue;
                write_record(&records[list->n_records++], d->uuid, d->name,
                        d->flags & DOMAIN_RUNNING ? WORKER_STATE_RUNNING : WORKER_STATE_SHUTOFF);
                if (d->labels[0])
                        write_record(&records[list->n_records++], "", d->labels, WORKER_STATE_LABELS);
        }
        list->records = records;
        return records;
}

static bool is_newer(const KnownDomain *a, const KnownDomain *b) {
        if ((a->flags ^ b->flags) & DOMAIN_PRESENT)
                return a->flags & DOMAIN_PRESENT;
        return a->seen_sec != b->seen_sec ? a->seen_sec > b->seen_sec : a->serial > b->serial;
}

bool inventory_find(const Inventory *c, const char *text, CachedLocation *ret) {
        const KnownDomain *found = NULL;

        for (size_t i = 0; i < c->n; i++)
                if (matches(&c->list[i], text, text) && (!found || is_newer(&c->list[i], found)))
                        found = &c->list[i];
        if (!found)
                return false;
        *ret = (CachedLocation){ .domain = { .kind = LOOKUP_FOUND, .power = POWER_NOT_HERE } };
        (void) snprintf(ret->target, sizeof(ret->target), "%s", text);
        (void) snprintf(ret->domain.name, sizeof(ret->domain.name), "%s", found->name);
        memcpy(ret->domain.uuid, found->uuid, sizeof(ret->domain.uuid));
        (void) snprintf(ret->domain.labels, sizeof(ret->domain.labels), "%s", found->labels);
        return true;
}

static bool is_responsive(const Inventory *c, uint32_t node) {
        for (size_t i = 0; i < c->where->n; i++)
                if (c->where->list[i]->node == node)
                        return !c->where->list[i]->unresponsive;
        return false;
}

bool inventory_is_undefined(const Inventory *c, const Lookup *domain) {
        const KnownDomain *last = NULL;

        for (size_t i = 0; i < c->n; i++) {
                const KnownDomain *d = &c->list[i];

                if (strcasecmp(d->uuid, domain->uuid) != 0 || strcmp(d->name, domain->name) != 0)
                        continue;
                if (d->flags & DOMAIN_PRESENT && !is_responsive(c, d->node))
                        return false;
                if (!last || is_newer(d, last))
                        last = d;
        }
        return last && !(last->flags & DOMAIN_TRANSIENT);
}

size_t inventory_uuids(const Inventory *c, const char *name, char (*ret)[WORKER_UUID_SIZE], size_t max) {
        size_t n = 0;

        for (size_t i = 0; i < c->n && n < max; i++)
                if (strcmp(c->list[i].name, name) == 0 &&
                        (n == 0 || strcasecmp(ret[n - 1], c->list[i].uuid) != 0))
                        memcpy(ret[n++], c->list[i].uuid, sizeof(*ret));
        return n;
}

Namesakes inventory_namesakes(const Inventory *c, const char *name, const char *uuid) {
        char uuids[NAMESAKES_MAX][DOMAIN_UUID_SIZE];
        size_t n = inventory_uuids(c, name, uuids, NAMESAKES_MAX);
        Namesakes found = n < NAMESAKES_MAX ? NAMESAKES_NONE : NAMESAKES_LISTED;

        for (size_t i = 0; i < n && found != NAMESAKES_LISTED; i++)
                if (strcasecmp(uuids[i], uuid) != 0)
                        found = inventory_is_present(c, uuids[i]) ? NAMESAKES_LISTED : NAMESAKES_GONE;
        return found;
}

LockSet inventory_lock_set(const Inventory *c, const FenceRequest *request) {
        LockSet set = { .n = 1 };

        memcpy(set.uuids[0], request->uuid, sizeof(request->uuid));
        for (size_t i = 0; i < c->n && set.n < ELEMENTSOF(set.uuids); i++) {
                const KnownDomain *d = &c->list[i];

                if (d->flags & DOMAIN_PRESENT && strcmp(d->name, request->name) == 0 &&
                        strcasecmp(d->uuid, request->uuid) != 0 &&
                        strcasecmp(d->uuid, set.uuids[set.n - 1]) != 0)
                        memcpy(set.uuids[set.n++], d->uuid, sizeof(d->uuid));
        }
        return set;
}
