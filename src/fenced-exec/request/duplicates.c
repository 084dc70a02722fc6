/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/duplicates.h"
#include "backends/absence.h"

#include <string.h>
#include <strings.h>

/* All hosts must answer at once, and have done so a moment ago. */
#define ABSENCE_USEC (3 * USEC_PER_SEC)

enum { TWINS_MAX = 16 }; /* domains that have had the same name */

struct Duplicates {
        Backends *where;
        const Inventory *inventory;
        FenceRequest request;
        bool enough;
        CopiesDone done;
        void *userdata;
        Query *query;
        Absence *absence;
};

Duplicates *duplicates_free(Duplicates *c) {
        if (!c)
                return NULL;
        query_free(c->query);
        absence_free(c->absence);
        free(c);
        return NULL;
}

static void finish(Duplicates *c, const char *why, const QueryResult *found) {
        c->done(why, found, c->userdata);
        duplicates_free(c);
}

static void on_absence(const char *why, void *userdata) {
        Duplicates *c = userdata;

        c->absence = NULL;
        finish(c, why, NULL);
}

static size_t add_uuid(char (*uuids)[ORDER_UUID_SIZE], size_t n, const char *uuid) {
        for (size_t i = 0; i < n; i++)
                if (strcasecmp(uuids[i], uuid) == 0)
                        return n;
        memcpy(uuids[n], uuid, sizeof(*uuids));
        return n + 1;
}

static int disprove(Duplicates *c, const QueryResult *seen) {
        uint64_t end = event_now(c->where->list[0]->event) + ABSENCE_USEC,
                 deadline = c->request.deadline_usec;
        char known[TWINS_MAX][ORDER_UUID_SIZE], uuids[1 + BACKENDS_MAX + TWINS_MAX][ORDER_UUID_SIZE];
        size_t n_known = inventory_uuids(c->inventory, c->request.target, known, TWINS_MAX),
               n = add_uuid(uuids, 0, c->request.uuid);

        if (n_known == TWINS_MAX) /* there may be more */
                return -EOPNOTSUPP;
        for (size_t i = 0; i < seen->n_asked; i++)
                if (seen->lookups[i].kind == LOOKUP_FOUND)
                        n = add_uuid(uuids, n, seen->lookups[i].uuid);
        for (size_t i = 0; i < n_known; i++)
                n = add_uuid(uuids, n, known[i]);
        return absence_new(
                c->where, uuids, n, end < deadline ? end : deadline, NULL, on_absence, c, &c->absence);
}

/* A host that the cluster is about to fence is waited for until the deadline. */
static void on_found(const QueryResult *result, void *userdata) {
        Duplicates *c = userdata;
        bool runs = result->outcome == RESOLVE_TWICE ||
                    (result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON),
             all_answered = result->outcome == RESOLVE_FOUND ? result->certain
                                                             : result->outcome != RESOLVE_UNREACHABLE,
             in_time = event_now(c->where->list[0]->event) < c->request.deadline_usec;

        c->query = NULL;
        if (runs)
                finish(c, "it also runs on another host", result);
        else if (!all_answered && c->enough && in_time)
                finish(c, NULL, NULL);
        else if (result->outcome == RESOLVE_UNREACHABLE || disprove(c, result) < 0)
                finish(c, "It was killed, but another copy may run on a host that does not answer", NULL);
}

static int make(Backends *where, const Inventory *inventory, const FenceRequest *request, CopiesDone done,
        void *userdata, Duplicates **ret) {
        Duplicates *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        *c = (Duplicates){ .where = where,
                .inventory = inventory,
                .request = *request,
                .done = done,
                .userdata = userdata };
        *ret = c;
        return 0;
}

int duplicates_disprove(Backends *where, const Inventory *inventory, const FenceRequest *request,
        const QueryResult *seen, CopiesDone done, void *userdata, Duplicates **ret) {
        _cleanup_(duplicates_freep) Duplicates *c = NULL;
        int r = backends_ask_hosts(where) ? make(where, inventory, request, done, userdata, &c)
                                          : -EOPNOTSUPP;

        if (r >= 0)
                r = disprove(c, seen);
        if (r >= 0)
                *ret = TAKE(c, NULL);
        return r;
}

int duplicates_find(Backends *where, const Inventory *inventory, const FenceRequest *request, bool labels,
        bool enough, bool patient, CopiesDone done, void *userdata, Duplicates **ret) {
        const TaskRequest task = { .kind = WORKER_JOB_RESOLVE,
                .target = request->uuid,
                .labels = labels,
                .deadline_usec = request->deadline_usec };
        _cleanup_(duplicates_freep) Duplicates *c = NULL;
        int r = backends_ask_hosts(where) ? make(where, inventory, request, done, userdata, &c)
                                          : -EOPNOTSUPP;

        if (c)
                c->enough = enough;
        if (r >= 0)
                r = query_new(where, &task, patient, on_found, c, &c->query);
        if (r >= 0)
                *ret = TAKE(c, NULL);
        return r;
}

bool duplicates_has_twins(const Inventory *inventory, const FenceRequest *request) {
        char known[TWINS_MAX][ORDER_UUID_SIZE];
        size_t n = inventory_uuids(inventory, request->target, known, TWINS_MAX);

        for (size_t i = 0; i < n; i++)
                if (strcasecmp(known[i], request->uuid) != 0)
                        return true;
        return false;
}
