/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/multicast-delay.h"
#include "backends/query.h"
#include "request/authorization.h"

#define KNOWN_USEC   USEC_PER_SEC
#define UNKNOWN_USEC (2 * USEC_PER_SEC)

void multicast_delay_done(MulticastDelay *t) {
        t->query = query_free(t->query);
        t->timer = sd_event_source_disable_unref(t->timer);
}

static int on_delay_elapsed(sd_event_source *s, uint64_t usec, void *userdata) {
        MulticastDelay *t = userdata;

        multicast_delay_done(t);
        t->done(t->userdata);
        return 0;
}

static void on_resolved(const QueryResult *result, void *userdata) {
        MulticastDelay *t = userdata;
        const FenceRequest *o = t->request;
        const LookupResult found = lookup_result_of(result, o->target, &t->where->locations);
        Reason why;

        t->query = NULL;
        if (result->outcome != RESOLVE_FOUND || authorize_target(t->policy, &o->requester,
                                                        (Action) o->action, &found, &why) != VERDICT_ALLOW)
                return;
        t->yields = result->domain->power != POWER_ON;
        (void) sd_event_source_set_time(t->timer, t->began_usec + (t->yields ? KNOWN_USEC : 0));
}

int multicast_delay_start(MulticastDelay *t) {
        const TaskRequest request = { .kind = WORKER_JOB_RESOLVE,
                .target = t->request->target,
                .labels = policy_uses_labels(t->policy),
                .deadline_usec = t->began_usec + UNKNOWN_USEC };

        /* only the guest's own host replies, and it can reach the domains of the other hosts */
        const Settings *s = t->dispatcher->rules.settings;
        bool asks = backends_have_peers(&t->dispatcher->backends),
             is_alone = (asks || backend_kind_is_remote(s->backend)) && s->multicast_local_only;

        t->where = asks ? &t->dispatcher->here : &t->dispatcher->backends;
        t->yields = !is_alone;
        int r = sd_event_add_time(t->dispatcher->event, &t->timer, CLOCK_MONOTONIC,
                is_alone ? t->began_usec : request.deadline_usec, 1, on_delay_elapsed, t);
        return r < 0 || is_alone ? r : query_new(t->where, &request, false, on_resolved, t, &t->query);
}
