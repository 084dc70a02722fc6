/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/repetition.h"
#include "intent-log.h"
#include "names.h"
#include "outcome.h"

#include <stdio.h>

static const char answered_before[] = "the same request was answered a moment ago";

static const ReplyCacheEntry *find_reply(const RequestContext *e) {
        return reply_cache_find(&e->all->reply_cache, &e->request, event_now(e->all->event));
}

bool repetition_reply_from_cache(RequestContext *e) {
        const ReplyCacheEntry *answered = find_reply(e);

        if (!answered)
                return false;
        request_record(e, AUDIT_DONE, "allow", answered_before, "repeated", NULL);
        request_reply_with(e, &(RequestResult){ .reply = answered->reply, .reason = answered_before });
        return true;
}

static bool may_be_repeated(const RequestContext *e) {
        return action_kills((Action) e->request.action) && e->killed.result == 0 &&
               !operation_is_pending(e->all->operations, &e->request);
}

bool repetition_find(const RequestContext *e, CompletedRequest *ret, Lookup *ret_domain) {
        if (!may_be_repeated(e) || !completed_request_find(e->all->completed_requests, &e->request, ret))
                return false;
        *ret_domain = (Lookup){ .kind = LOOKUP_FOUND };
        memcpy(ret_domain->name, ret->result.name, sizeof(ret_domain->name));
        memcpy(ret_domain->uuid, ret->result.uuid, sizeof(ret_domain->uuid));
        memcpy(ret_domain->labels, ret->result.labels, sizeof(ret_domain->labels));
        return true;
}

void repetition_adopt(RequestContext *e, const CompletedRequest *earlier) {
        const ReplyCacheEntry *answered = find_reply(e);
        char id[AUDIT_ID_SIZE];

        memcpy(e->request.name, earlier->result.name, sizeof(e->request.name));
        memcpy(e->request.uuid, earlier->result.uuid, sizeof(e->request.uuid));
        memcpy(e->request.backend, earlier->backend, sizeof(e->request.backend));
        e->is_repeated = true;
        e->killed = earlier->result;
        e->killed.result = WORKER_ALREADY_FENCED;
        e->killed.power = POWER_OFF;
        if (earlier->is_final)
                e->killed.migration = WORKER_MIGRATION_NONE;
        audit_id_text(earlier->id, id);
        (void) snprintf(
                e->killed.message, sizeof(e->killed.message), "The domain was destroyed for request %s", id);
        if (answered && answered->reply == REPLY_SUCCESS)
                request_record(e, AUDIT_DONE, "allow", answered_before, "repeated", NULL);
        else
                outcome_record(e->all->audit, &e->request, &e->killed);
}

bool repetition_is_unrecorded(const RequestContext *e, const QueryResult *result) {
        for (const Lookup *l = result->lookups; l < result->lookups + result->n_asked; l++)
                if (l->kind == LOOKUP_FOUND && !l->other_host && l->power != POWER_ON &&
                        may_be_repeated(e) &&
                        intent_log_is_killing_for(INTENT_LOG_DIR, l->uuid, &e->request))
                        return true;
        return false;
}
