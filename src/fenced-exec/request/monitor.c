/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/monitor.h"
#include "request/listing.h"
#include "request/reply.h"

#include <stdio.h>

/* A list can block while a domain is being destroyed. */
#define LIST_MAX_USEC (5 * USEC_PER_SEC)

typedef struct Targets {
        PolicyScope off, reboot;
} Targets;

static Targets targets_of(const RequestContext *e) {
        Targets t;

        policy_scope(e->all->rules.policy, &e->request.requester, ACTION_OFF, &t.off);
        policy_scope(e->all->rules.policy, &e->request.requester, ACTION_REBOOT, &t.reboot);
        return t;
}

static bool is_target(const Targets *t, const PolicyDomain *d) {
        return policy_scope_check(&t->off, d) == VERDICT_ALLOW ||
               policy_scope_check(&t->reboot, d) == VERDICT_ALLOW;
}

static void succeed(RequestContext *e) {
        request_record(e, AUDIT_DONE, "allow", "every hypervisor answers", "ok", NULL);
        request_reply(e, REPLY_SUCCESS);
}

/* Avoids a list in the usual cases. The requester's own domain counts, because its only peer may be a transient domain
 * that it has just fenced. */
static bool knows_target(const RequestContext *e) {
        const Requester *self = &e->request.requester;
        const Inventory *inventory = &e->all->inventory;
        const Targets targets = targets_of(e);

        if (self->uuid[0] && !backend_kind_is_remote(e->all->rules.settings->backend) &&
                is_target(&targets, &(PolicyDomain){ self->name, self->uuid, self->labels }))
                return true;
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *d = &inventory->list[i];

                if (d->flags & DOMAIN_PRESENT &&
                        is_target(&targets, &(PolicyDomain){ d->name, d->uuid, d->labels }))
                        return true;
        }
        return false;
}

static void on_listed(const QueryResult *result, void *userdata) {
        RequestContext *e = userdata;
        const Targets targets = targets_of(e);
        bool found = result->n_answered < result->n_asked; /* they may be on a host that is down */
        char reason[2 * WORKER_MESSAGE_SIZE];

        e->query = NULL;
        for (size_t i = 0; i < result->n_records && !found; i++) {
                const WorkerRecord *r = &result->records[i];

                found = r->state != WORKER_STATE_LABELS &&
                        is_target(&targets, &(PolicyDomain){ r->name, r->uuid,
                                                    list_labels_of(result->records, result->n_records, i) });
        }
        if (found) {
                succeed(e);
                return;
        }
        (void) snprintf(reason, sizeof(reason),
                "none of the domains that the requester may fence exists. %s",
                result->last_error[0] ? result->last_error : "For the cause, run: fence-virtctl");
        request_fail(e, reason, "not-found");
}

void monitor_on_pinged(const QueryResult *result, void *userdata) {
        RequestContext *e = userdata;
        uint64_t now = event_now(e->all->event),
                 half = e->request.deadline_usec > now ? (e->request.deadline_usec - now) / 2 : 0;
        const TaskRequest list = { .kind = WORKER_JOB_LIST,
                .labels = policy_uses_labels(e->all->rules.policy),
                .deadline_usec = now + (half < LIST_MAX_USEC ? half : LIST_MAX_USEC) };

        e->query = NULL;
        if (result->n_answered < result->n_asked)
                request_fail(e, result->last_error, "unreachable");
        else if (knows_target(e) || query_new(e->where, &list, false, on_listed, e, &e->query) < 0)
                succeed(e);
}
