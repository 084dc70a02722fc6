/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/inventory.h"
#include "conf/labels.h"
#include "request/listing.h"

/* The flags that describe the instance rather than the definition. */
enum { INSTANCE_FLAGS = DOMAIN_RUNNING | DOMAIN_SAVED };

enum { EXPIRY_SEC = 24 * 3600, ENTRIES_MAX = 16 * WORKER_DOMAINS_MAX };

/* The destination of a migration runs the guest, and can stop it again, before the source has finished its part. */
#define HANDOVER_USEC (2 * USEC_PER_SEC)

static uint64_t now_sec(void) {
        return clock_usec(CLOCK_REALTIME) / USEC_PER_SEC;
}

static void entry_done(KnownDomain *entry) {
        free(entry->name);
        free(entry->labels);
}

void inventory_done(Inventory *inventory) {
        for (size_t i = 0; i < inventory->n; i++)
                entry_done(&inventory->list[i]);
        free(inventory->list);
        *inventory = (Inventory){};
}

bool inventory_is_complete(const Inventory *inventory, uint32_t node) {
        for (size_t i = 0; i < inventory->n_complete; i++)
                if (inventory->complete[i] == node)
                        return true;
        return false;
}

void inventory_set_complete(Inventory *inventory, uint32_t node, bool complete) {
        if (inventory_is_complete(inventory, node) == complete)
                return;
        inventory->changed = true;
        if (complete && inventory->n_complete < ELEMENTSOF(inventory->complete))
                inventory->complete[inventory->n_complete++] = node;
        for (size_t i = 0; !complete && i < inventory->n_complete; i++)
                if (inventory->complete[i] == node)
                        inventory->complete[i] = inventory->complete[--inventory->n_complete];
}

static int compare_entries(const KnownDomain *a, const KnownDomain *b) {
        int r = strcasecmp(a->uuid, b->uuid);

        if (r == 0)
                r = strcmp(a->name, b->name);
        return r != 0 ? r : (a->node > b->node) - (a->node < b->node);
}

static size_t lower_bound(const Inventory *inventory, const KnownDomain *key) {
        size_t low = 0, high = inventory->n;

        while (low < high) {
                size_t middle = low + (high - low) / 2;

                if (compare_entries(&inventory->list[middle], key) < 0)
                        low = middle + 1;
                else
                        high = middle;
        }
        return low;
}

static KnownDomain *find_entry(const Inventory *inventory, const KnownDomain *key) {
        size_t i = lower_bound(inventory, key);

        return i < inventory->n && compare_entries(&inventory->list[i], key) == 0 ? &inventory->list[i]
                                                                                  : NULL;
}

static KnownDomain *insert_entry(Inventory *inventory, const KnownDomain *entry) {
        size_t i = lower_bound(inventory, entry);
        _cleanup_free_ char *name = strdup(entry->name), *labels = strdup(entry->labels);

        if (!name || !labels || inventory->n >= ENTRIES_MAX)
                return NULL;
        KnownDomain *list = array_grow(inventory->list, inventory->n, sizeof(*list));
        if (!list)
                return NULL;
        inventory->list = list;
        memmove(list + i + 1, list + i, (inventory->n++ - i) * sizeof(*list));
        list[i] = *entry;
        list[i].name = TAKE(name, NULL);
        list[i].labels = TAKE(labels, NULL);
        inventory->changed = true;
        return &list[i];
}

void inventory_set_flags(Inventory *inventory, KnownDomain *entry, uint32_t flags) {
        flags |= entry->flags & DOMAIN_CONTINUED;
        if ((entry->flags ^ flags) & DOMAIN_PRESENT)
                entry->seen_sec = now_sec();
        if (entry->flags & ~flags & DOMAIN_RUNNING)
                entry->stopped_usec = clock_usec(CLOCK_REALTIME);
        inventory->changed = inventory->changed || entry->flags != flags;
        entry->flags = flags;
}

static bool has_run_since(const KnownDomain *entry, uint64_t usec) {
        return entry->flags & DOMAIN_RUNNING ||
               (entry->stopped_usec != 0 && entry->stopped_usec + HANDOVER_USEC >= usec);
}

/* An instance that begins while another host has one is the destination of a migration. Any other has had no name before. */
static void note_start(Inventory *inventory, const KnownDomain *started) {
        uint64_t now = clock_usec(CLOCK_REALTIME);
        KnownDomain key = { .name = (char *) "" };
        bool has_migrated = false;

        COPY_STRING(key.uuid, started->uuid);
        KnownDomain *first = inventory->list + lower_bound(inventory, &key), *end = first;
        for (; end < inventory->list + inventory->n && uuid_equal(end->uuid, key.uuid); end++) {
                if (end->node == started->node || !has_run_since(end, now))
                        continue;
                has_migrated = true;
                if (!streq(end->name, started->name))
                        end->flags |= DOMAIN_CONTINUED;
        }
        for (KnownDomain *entry = first; !has_migrated && entry < end; entry++)
                entry->flags &= ~(uint32_t) DOMAIN_CONTINUED;
}

int inventory_put(Inventory *inventory, const KnownDomain *entry) {
        KnownDomain *known = find_entry(inventory, entry);
        bool was_running = known && known->flags & DOMAIN_RUNNING;

        known = known ?: insert_entry(inventory, entry);
        if (!known) {
                inventory_set_complete(inventory, entry->node, false);
                return -ENOMEM;
        }
        /* A transient domain that stops during a list has no labels to read any more. */
        if (labels_flaw(entry->labels) != LABELS_UNREAD && !streq(known->labels, entry->labels)) {
                char *labels = strdup(entry->labels);

                if (!labels) {
                        inventory_set_complete(inventory, entry->node, false);
                        return -ENOMEM;
                }
                free(TAKE(known->labels, labels));
                inventory->changed = true;
        }
        inventory_set_flags(inventory, known, entry->flags);
        if (entry->serial != 0 && entry->flags & DOMAIN_RUNNING && !was_running)
                note_start(inventory, known);
        known->serial = entry->serial;
        known->ran_usec = entry->ran_usec ?: known->ran_usec;
        return 0;
}

/* Borrows the strings. */
static KnownDomain entry_of(
        uint32_t node, const char *uuid, const char *name, const char *labels, uint64_t serial) {
        KnownDomain entry = { .node = node,
                .flags = DOMAIN_PRESENT,
                .seen_sec = now_sec(),
                .serial = serial,
                .name = (char *) name,
                .labels = (char *) labels };

        COPY_STRING(entry.uuid, uuid);
        return entry;
}

static uint32_t flags_of(const WorkerRecord *record) {
        return DOMAIN_PRESENT | (record->state == WORKER_STATE_RUNNING ? DOMAIN_RUNNING : 0) |
               (record->transient ? DOMAIN_TRANSIENT : 0) | (record->saved ? DOMAIN_SAVED : 0);
}

void inventory_replace(
        Inventory *inventory, uint32_t node, const WorkerRecord *records, size_t n, uint64_t serial) {
        uint64_t listed = ++inventory->serial;

        inventory_set_complete(inventory, node, true);
        for (size_t i = 0; i < n; i++) {
                KnownDomain entry =
                        entry_of(node, records[i].uuid, records[i].name, records[i].labels, listed);
                const KnownDomain *known = find_entry(inventory, &entry);

                entry.flags = flags_of(&records[i]);
                if (known && known->serial > serial)
                        entry.flags = (entry.flags & ~INSTANCE_FLAGS) | (known->flags & INSTANCE_FLAGS);
                else if (entry.flags & DOMAIN_RUNNING)
                        entry.ran_usec = clock_usec(CLOCK_REALTIME);
                (void) inventory_put(inventory, &entry);
        }
        for (size_t i = 0; i < inventory->n; i++) {
                KnownDomain *entry = &inventory->list[i];

                if (entry->node == node && entry->serial <= serial)
                        inventory_set_flags(inventory, entry, entry->flags & DOMAIN_TRANSIENT);
        }
}

void inventory_event(Inventory *inventory, uint32_t node, const WorkerRecord *record) {
        KnownDomain entry = entry_of(node, record->uuid, record->name, "", ++inventory->serial);
        const KnownDomain *known = find_entry(inventory, &entry);

        entry.flags = flags_of(record);
        bool has_started = entry.flags & DOMAIN_RUNNING && !(known && known->flags & DOMAIN_RUNNING);
        if (known)
                entry.labels = known->labels;
        if (known && known->flags & DOMAIN_PRESENT)
                entry.flags |= known->flags &
                               (record->state == WORKER_STATE_UNCHANGED ? INSTANCE_FLAGS : DOMAIN_TRANSIENT);
        else if (record->state != WORKER_STATE_UNCHANGED) /* it was started without being defined */
                entry.flags |= DOMAIN_TRANSIENT;
        entry.ran_usec = has_started ? clock_usec(CLOCK_REALTIME) : 0;
        if (inventory_put(inventory, &entry) >= 0 && has_started)
                find_entry(inventory, &entry)->started_usec = now_boottime();
}

void inventory_record_lookup(Inventory *inventory, const Lookup *domain, uint64_t serial) {
        if (!inventory->backends)
                return;
        KnownDomain entry =
                entry_of(domain->node, domain->uuid, domain->name, domain->labels, ++inventory->serial);
        const KnownDomain *known = find_entry(inventory, &entry);
        bool runs = domain->power == POWER_ON;

        /* A worker still reports a transient domain for a while after killing it. */
        if (known && (known->serial > serial || (!runs && !(known->flags & DOMAIN_PRESENT))))
                return;
        entry.flags |= (known ? known->flags & ~INSTANCE_FLAGS : 0) | (runs ? DOMAIN_RUNNING : 0) |
                       (domain->saved ? DOMAIN_SAVED : 0);
        if (!known || known->flags != entry.flags)
                (void) inventory_put(inventory, &entry);
}

void inventory_clear(Inventory *inventory, uint32_t node, DomainFlags flags) {
        for (size_t i = 0; i < inventory->n; i++)
                if (inventory->list[i].node == node)
                        inventory_set_flags(
                                inventory, &inventory->list[i], inventory->list[i].flags & ~flags);
}

size_t inventory_count(const Inventory *inventory, uint32_t node, const char *uuid, DomainFlags flags) {
        size_t n = 0;

        for (size_t i = 0; i < inventory->n; i++)
                n += inventory->list[i].node == node && (inventory->list[i].flags & flags) == flags &&
                     (!uuid || uuid_equal(inventory->list[i].uuid, uuid));
        return n;
}

const KnownDomain *inventory_get(const Inventory *inventory, uint32_t node, const WorkerRecord *record) {
        const KnownDomain key = entry_of(node, record->uuid, record->name, "", 0);

        return find_entry(inventory, &key);
}

static bool matches(const KnownDomain *entry, const char *name, const char *uuid) {
        return streq(entry->name, name) || uuid_equal(entry->uuid, uuid);
}

static Listed listed_of(const KnownDomain *entry) {
        if (!(entry->flags & DOMAIN_PRESENT))
                return LISTED_FORMERLY;
        if (entry->flags & DOMAIN_RUNNING)
                return LISTED_RUNNING;
        return entry->flags & DOMAIN_SAVED ? LISTED_SAVED : LISTED_DEFINED;
}

void inventory_annotate(
        const Inventory *inventory, const char *name, const char *uuid, Lookup *lookups, size_t n) {
        for (Lookup *lookup = lookups; lookup < lookups + n; lookup++) {
                bool is_missing_peer = lookup->other_host && lookup_is_missing(lookup);
                bool has_list =
                        lookup->node != INVENTORY_LOCAL && inventory_is_complete(inventory, lookup->node);

                lookup->listed = is_missing_peer && !has_list ? LISTED_UNKNOWN : LISTED_NOT;
        }
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *entry = &inventory->list[i];

                if (!matches(entry, name, uuid))
                        continue;
                Listed listed = listed_of(entry);
                for (Lookup *lookup = lookups; lookup < lookups + n; lookup++) {
                        bool is_its_host = lookup->node == entry->node &&
                                           lookup->other_host == (entry->node != INVENTORY_LOCAL);
                        bool applies = listed != LISTED_FORMERLY || lookup_is_missing(lookup);

                        if (is_its_host && applies && lookup->listed < listed)
                                lookup->listed = listed;
                }
        }
}

bool inventory_is_on_peer(const Inventory *inventory, const char *name, const char *uuid) {
        Lookup peers[BACKENDS_MAX];
        size_t n = 0;

        for (size_t i = 0; inventory->backends && i < inventory->backends->n; i++)
                if (inventory->backends->list[i]->type->is_peer &&
                        inventory->backends->list[i]->type->supported_jobs != 0)
                        peers[n++] =
                                (Lookup){ .other_host = true, .node = inventory->backends->list[i]->node };
        inventory_annotate(inventory, name, uuid, peers, n);
        for (size_t i = 0; i < n; i++)
                if (peers[i].listed > LISTED_FORMERLY)
                        return true;
        return false;
}

static bool is_newer(const KnownDomain *a, const KnownDomain *b) {
        if ((a->flags ^ b->flags) & DOMAIN_PRESENT)
                return a->flags & DOMAIN_PRESENT;
        return a->seen_sec != b->seen_sec ? a->seen_sec > b->seen_sec : a->serial > b->serial;
}

/* Puts the entry first that inventory_find() returns for the name. */
static int compare_by_name_and_age(const void *a, const void *b) {
        const KnownDomain *x = *(const KnownDomain *const *) a, *y = *(const KnownDomain *const *) b;

        return strcmp(x->name, y->name) ?: is_newer(y, x) - is_newer(x, y) ?: compare_entries(x, y);
}

static bool has_answered(const QueryResult *list, uint32_t node) {
        for (size_t i = 0; i < list->n_asked; i++)
                if (list->lookups[i].node == node && !lookup_is_missing(&list->lookups[i]))
                        return true;
        return false;
}

/* The absence proof for the former name of such a domain fails. */
static bool runs_under_other_name(const Inventory *inventory, const KnownDomain *entry) {
        const KnownDomain first = entry_of(0, entry->uuid, "", "", 0);

        for (size_t i = lower_bound(inventory, &first);
                i < inventory->n && uuid_equal(inventory->list[i].uuid, entry->uuid); i++)
                if (inventory->list[i].flags & DOMAIN_RUNNING &&
                        !streq(inventory->list[i].name, entry->name))
                        return true;
        return false;
}

/* Returns the number of entries in `ret`, which has room for all. names: those of the list, sorted. */
static size_t find_omitted(const Inventory *inventory, const QueryResult *list, const char *const *names,
        const KnownDomain **ret) {
        const char *previous = NULL;
        size_t n = 0;

        for (size_t i = 0; i < inventory->n; i++)
                ret[i] = &inventory->list[i];
        qsort(ret, inventory->n, sizeof(*ret), compare_by_name_and_age);
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *entry = ret[i];
                bool is_latest = !previous || !streq(previous, entry->name);
                /* A host's answer is more recent than the inventory. */
                uint32_t flags = entry->flags & ~(has_answered(list, entry->node) ? DOMAIN_PRESENT : 0U);

                previous = entry->name;
                if (!domain_is_target(flags))
                        continue;
                if (flags & DOMAIN_PRESENT ||
                        (is_latest && !list_has_name(names, list->n_records, entry->name) &&
                                !runs_under_other_name(inventory, entry)))
                        ret[n++] = entry;
        }
        return n;
}

int inventory_complete(const Inventory *inventory, QueryResult *list, WorkerRecord **ret) {
        if (inventory->n == 0) {
                *ret = NULL;
                return 0;
        }
        _cleanup_free_ const char **names = list_sort_names(list->records, list->n_records);
        _cleanup_free_ const KnownDomain **omitted = calloc(inventory->n, sizeof(*omitted));
        if (!names || !omitted)
                return -ENOMEM;
        size_t n = find_omitted(inventory, list, names, omitted);
        if (n == 0) {
                *ret = NULL;
                return 0;
        }
        WorkerRecord *records = calloc(list->n_records + n, sizeof(*records));
        if (!records)
                return -ENOMEM;
        if (list->n_records > 0)
                memcpy(records, list->records, list->n_records * sizeof(*records));
        for (size_t i = 0; i < n; i++) {
                const KnownDomain *entry = omitted[i];
                WorkerRecord *record = &records[list->n_records++];

                COPY_STRING(record->uuid, entry->uuid);
                COPY_STRING(record->name, entry->name);
                COPY_STRING(record->labels, entry->labels);
                record->state = entry->flags & DOMAIN_RUNNING ? WORKER_STATE_RUNNING : WORKER_STATE_SHUTOFF;
        }
        list->records = *ret = records;
        return 0;
}

static bool is_latest_of_member(const Inventory *inventory, const Policy *policy, const KnownDomain *entry) {
        const PolicyDomain domain = { entry->name, entry->uuid, entry->labels };
        const PolicyGroupSet groups = policy_groups_of(policy, &domain);
        const char *name = entry->name, *group;

        assert(name);
        if (!policy_next_group(policy, &groups, &(size_t){ 0 }, &group))
                return false;
        for (const KnownDomain *other = inventory->list; other < inventory->list + inventory->n; other++)
                if (other->name && streq(other->name, name) && is_newer(other, entry))
                        return false;
        return true;
}

void inventory_expire(Inventory *inventory, const Policy *policy) {
        uint64_t now = now_sec();
        size_t kept = 0;

        for (size_t i = 0; i < inventory->n; i++) {
                KnownDomain *entry = &inventory->list[i];

                if (entry->flags & DOMAIN_CONTINUED && entry->seen_sec + EXPIRY_SEC < now &&
                        !runs_under_other_name(inventory, entry))
                        entry->flags &= ~(uint32_t) DOMAIN_CONTINUED;
        }
        for (size_t i = 0; i < inventory->n; i++) {
                KnownDomain *entry = &inventory->list[i];
                bool is_old = !(entry->flags & (DOMAIN_PRESENT | DOMAIN_CONTINUED)) &&
                              entry->seen_sec + EXPIRY_SEC < now;

                if (is_old && !is_latest_of_member(inventory, policy, entry)) {
                        entry_done(entry);
                        *entry = (KnownDomain){};
                }
        }
        for (size_t i = 0; i < inventory->n; i++)
                if (inventory->list[i].name)
                        inventory->list[kept++] = inventory->list[i];
        inventory->n = kept;
}

bool inventory_find(const Inventory *inventory, const char *text, CachedLocation *ret) {
        const KnownDomain *found = NULL;

        for (size_t i = 0; i < inventory->n; i++)
                if (matches(&inventory->list[i], text, text) &&
                        (!found || is_newer(&inventory->list[i], found)))
                        found = &inventory->list[i];
        if (!found)
                return false;
        *ret = (CachedLocation){ .domain = lookup_of_domain(found->name, found->uuid, found->labels) };
        ret->domain.power = POWER_NOT_HERE;
        COPY_STRING(ret->target, text);
        return true;
}

static bool is_responsive(const Inventory *inventory, uint32_t node) {
        for (size_t i = 0; i < inventory->backends->n; i++)
                if (inventory->backends->list[i]->node == node)
                        return !inventory->backends->list[i]->unresponsive;
        return false;
}

bool inventory_is_undefined(const Inventory *inventory, const Lookup *domain) {
        const KnownDomain *last = NULL;

        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *entry = &inventory->list[i];

                if (!uuid_equal(entry->uuid, domain->uuid) || !streq(entry->name, domain->name))
                        continue;
                if (entry->flags & DOMAIN_PRESENT && !is_responsive(inventory, entry->node))
                        return false;
                if (!last || is_newer(entry, last))
                        last = entry;
        }
        return last && !domain_is_target(last->flags & ~DOMAIN_PRESENT);
}

static bool is_meant(const Inventory *inventory, const KnownDomain *entry, const char *name) {
        return streq(entry->name, name) &&
               (entry->flags & DOMAIN_PRESENT ||
                       (entry->flags & DOMAIN_CONTINUED && runs_under_other_name(inventory, entry)));
}

size_t inventory_uuids(
        const Inventory *inventory, const char *name, char (*ret)[WORKER_UUID_SIZE], size_t max) {
        size_t n = 0;

        for (size_t i = 0; i < inventory->n && n < max; i++)
                if (is_meant(inventory, &inventory->list[i], name) &&
                        (n == 0 || !uuid_equal(ret[n - 1], inventory->list[i].uuid)))
                        memcpy(ret[n++], inventory->list[i].uuid, sizeof(*ret));
        return n;
}

bool inventory_has_namesake(const Inventory *inventory, const char *name, const char *uuid) {
        char uuids[2][WORKER_UUID_SIZE];
        size_t n = inventory_uuids(inventory, name, uuids, ELEMENTSOF(uuids));

        return n > 1 || (n == 1 && !uuid_equal(uuids[0], uuid));
}

LockSet inventory_lock_set(const Inventory *inventory, const FenceRequest *request) {
        LockSet set = { .n = 1 };

        memcpy(set.uuids[0], request->uuid, sizeof(request->uuid));
        for (size_t i = 0; i < inventory->n && set.n < ELEMENTSOF(set.uuids); i++) {
                const KnownDomain *entry = &inventory->list[i];

                if (entry->flags & DOMAIN_PRESENT && streq(entry->name, request->name) &&
                        !uuid_equal(entry->uuid, request->uuid) &&
                        !uuid_equal(entry->uuid, set.uuids[set.n - 1]))
                        memcpy(set.uuids[set.n++], entry->uuid, sizeof(entry->uuid));
        }
        return set;
}

Listed inventory_listed_on_silent(const Inventory *inventory, uint32_t node, const FenceRequest *request) {
        Lookup lookup = { .kind = LOOKUP_UNREACHABLE, .other_host = true, .node = node };

        inventory_annotate(inventory, request->name, request->uuid, &lookup, 1);
        return lookup.listed;
}

uint64_t inventory_lock_exempt(
        const Inventory *inventory, const Backends *backends, const FenceRequest *request) {
        uint64_t exempt = 0;

        for (size_t i = 0; i < backends->n; i++) {
                const Backend *b = backends->list[i];

                if (b->type->is_peer && b->unresponsive && !b->off &&
                        inventory_listed_on_silent(inventory, b->node, request) < LISTED_UNKNOWN)
                        exempt |= UINT64_C(1) << i;
        }
        return exempt;
}

bool inventory_has_started(
        const Inventory *inventory, uint32_t node, const FenceRequest *request, int64_t since_usec) {
        for (const KnownDomain *entry = inventory->list; entry && entry < inventory->list + inventory->n;
                entry++)
                if (entry->node == node && entry->started_usec != 0 &&
                        (int64_t) entry->started_usec > since_usec &&
                        matches(entry, request->name, request->uuid))
                        return true;
        return false;
}

bool inventory_has_arrived(const Inventory *inventory, const char *uuid, uint64_t departed_usec) {
        for (const KnownDomain *entry = inventory->list; entry && entry < inventory->list + inventory->n;
                entry++)
                if (entry->node != INVENTORY_LOCAL && has_run_since(entry, departed_usec) &&
                        uuid_equal(entry->uuid, uuid))
                        return true;
        return false;
}
