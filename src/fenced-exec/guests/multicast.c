/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/multicast.h"
#include "request/authorization.h"

enum {
        REQUESTS_MAX = 1024, /* a guest has one at a time. A further one replaces the oldest */
        ADDRESSES_MAX = 256, /* of one guest */
};

/* After this time without a copy, an agent with the default interval has been answered, or has ended. */
#define SILENCE_USEC (3 * USEC_PER_SEC)
/* After this one, any agent has. */
#define KEEP_USEC (60 * USEC_PER_SEC)
/* From then on, this host answers whatever the lookups find. */
#define LOOKUP_USEC (3 * USEC_PER_SEC)
/* It may also be a guest whose own host was slow once. */
#define OUTSIDER_USEC (10 * 60 * USEC_PER_SEC)

struct MulticastRequest {
        MulticastRequests *all;
        LIST_ENTRY(MulticastRequest) entry;
        FenceRequest request; /* that of the first copy */
        uint16_t port;
        GuestAddress *addresses;
        size_t n_addresses;
        sd_event_source *timer, *turn_timer;

        uint64_t first_usec, last_usec; /* the arrivals of its copies; the first is 0 after a commit */
        Round round; /* of the last */
        uint64_t committed_usec;
        uint64_t missed_usec,
                failed_usec; /* when a copy was last found too old, and when a callback has last failed */
        const char *unanswered; /* the reason for the audit record, or NULL */
        bool is_recorded;
        bool is_denied; /* the target is here, but the policy protects it */

        CallbackFacts facts;
        Policy *policy; /* set once the lookups have begun */
        NodeTarget target;
        Query *query;
        Requester requester; /* for `identify` */
        Identify identify;
};

static Dispatcher *dispatcher_of(const MulticastRequest *m) {
        return m->all->identities->dispatcher;
}

static void forget_facts(MulticastRequest *m) {
        m->query = query_free(m->query);
        identify_done(&m->identify);
        m->policy = policy_unref(m->policy);
        m->facts = (CallbackFacts){};
}

static void record_if_unanswered(MulticastRequest *m) {
        if (m->unanswered || m->failed_usec != 0)
                m->all->may_share_address = true;
        if (m->unanswered && !TAKE(m->is_recorded, true))
                fence_request_audit_rejection(
                        dispatcher_of(m)->audit, &m->request, AUDIT_CANCELLED, m->unanswered, NULL);
}

static void multicast_request_free(MulticastRequest *m) {
        LIST_REMOVE(m, entry);
        m->all->n--;
        forget_facts(m);
        sd_event_source_disable_unref(m->timer);
        sd_event_source_disable_unref(m->turn_timer);
        free(m->addresses);
        free(m);
}

/* Without the request, its sessions could not be superseded. */
static void multicast_request_end(MulticastRequest *m) {
        m->all->handler->is_superseded(m->request.idempotency_key, m->all->userdata);
        record_if_unanswered(m);
        multicast_request_free(m);
}

void multicast_requests_done(MulticastRequests *all) {
        while (!LIST_EMPTY(&all->list))
                multicast_request_free(LIST_FIRST(&all->list));
}

static bool is_request_of(const MulticastRequest *m, const MulticastCopy *copy) {
        return memcmp(m->request.idempotency_key, copy->request->idempotency_key,
                       sizeof(m->request.idempotency_key)) == 0;
}

static MulticastRequest *find_request(const MulticastRequests *all, const MulticastCopy *copy) {
        MulticastRequest *m;

        LIST_FOREACH(m, &all->list, entry)
                if (is_request_of(m, copy))
                        break;
        return m;
}

static GuestAddress address_of(const MulticastCopy *copy) {
        const Requester *r = &copy->request->requester;
        GuestAddress address = { r->family, .scope = requester_is_link_local(r) ? r->interface : 0 };

        memcpy(address.bytes, r->address, sizeof(address.bytes));
        return address;
}

static bool has_address(const MulticastRequest *m, const GuestAddress *address) {
        for (size_t i = 0; i < m->n_addresses; i++)
                if (memcmp(m->addresses + i, address, sizeof(*address)) == 0)
                        return true;
        return false;
}

/* An agent with another key fails the handshake, and its holder must not be able to end this key's requests. */
void multicast_supersede(MulticastRequests *all, const MulticastCopy *copy) {
        const GuestAddress address = address_of(copy);

        for (MulticastRequest *m = LIST_FIRST(&all->list), *next; m; m = next) {
                next = LIST_NEXT(m, entry);
                if (m->port == copy->port && m->last_usec <= copy->arrival_usec && !is_request_of(m, copy) &&
                        streq(m->request.requester.key, copy->request->requester.key) &&
                        has_address(m, &address))
                        multicast_request_end(m);
        }
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        MulticastRequest *m = userdata;

        record_if_unanswered(m);
        if (usec >= m->last_usec + KEEP_USEC)
                multicast_request_end(m);
        else
                event_arm(m->timer, m->last_usec + KEEP_USEC);
        return 0;
}

static void report_facts(const MulticastRequest *m) {
        m->all->handler->has_facts(m->request.idempotency_key, m->all->userdata);
}

static int on_turn(sd_event_source *s, uint64_t usec, void *userdata) {
        report_facts(userdata);
        return 0;
}

static void await_next_copy(MulticastRequest *m) {
        event_arm(m->timer, event_now(dispatcher_of(m)->event) + SILENCE_USEC);
}

static MulticastRequest *multicast_request_new(MulticastRequests *all, const MulticastCopy *copy) {
        MulticastRequest *m = LIST_FIRST(&all->list);

        if (all->n >= REQUESTS_MAX) {
                while (LIST_NEXT(m, entry))
                        m = LIST_NEXT(m, entry);
                multicast_request_end(m);
        }
        m = calloc(1, sizeof(*m));
        if (!m)
                return NULL;
        m->all = all;
        m->port = copy->port;
        m->identify.process.pidfd = -1;
        LIST_INSERT_HEAD(&all->list, m, entry);
        all->n++;
        if (event_add_timer(dispatcher_of(m)->event, &m->timer, 250 * USEC_PER_MSEC, on_timer, m) < 0 ||
                event_add_timer(dispatcher_of(m)->event, &m->turn_timer, USEC_PER_MSEC, on_turn, m) < 0) {
                multicast_request_free(m);
                return NULL;
        }
        return m;
}

int multicast_add_copy(MulticastRequests *all, const MulticastCopy *copy) {
        MulticastRequest *m = find_request(all, copy) ?: multicast_request_new(all, copy);
        const GuestAddress address = address_of(copy);

        if (!m)
                return -ENOMEM;
        if (m->first_usec == 0 && copy->arrival_usec > m->committed_usec) {
                m->request = *copy->request;
                m->first_usec = copy->arrival_usec;
        }
        if (copy->arrival_usec > m->committed_usec)
                m->round = round_after(m->round, copy->arrival_usec);
        if (copy->arrival_usec > m->last_usec)
                m->last_usec = copy->arrival_usec;
        await_next_copy(m);
        if (has_address(m, &address))
                return 0;

        GuestAddress *larger = m->n_addresses < ADDRESSES_MAX
                                       ? array_grow(m->addresses, m->n_addresses, sizeof(*larger))
                                       : NULL;
        if (!larger)
                return -ENOMEM;
        m->addresses = larger;
        m->addresses[m->n_addresses++] = address;
        return 0;
}

/* --- the facts --- */

static bool may_fence(const MulticastRequest *m, const Lookup *domain, Reason *ret_reason) {
        const LookupResult found = { m->target.text, RESOLVE_FOUND, domain };

        return authorize_target(m->policy, &m->request.requester, (Action) m->request.action, &found,
                       ret_reason) == VERDICT_ALLOW;
}

static TargetPlace place_in_inventory(const MulticastRequest *m) {
        const Inventory *inventory = &dispatcher_of(m)->inventory;
        CachedLocation known;

        if (!inventory_find(inventory, m->target.text, &known) || !may_fence(m, &known.domain, &(Reason){}))
                return TARGET_UNKNOWN;
        for (size_t i = 0; i < inventory->backends->n; i++) {
                const Backend *b = inventory->backends->list[i];

                if (b->node != INVENTORY_LOCAL && !b->unresponsive &&
                        inventory_count(inventory, b->node, known.domain.uuid, DOMAIN_RUNNING) > 0)
                        return TARGET_RUNS_ON_PEER;
        }
        return TARGET_STOPPED;
}

/* AllowAbsent= says that there is another host for the member. So may an earlier request, unless the hosts are connected. */
static bool has_ended_here(const MulticastRequest *m, const Lookup *domain, const char *group) {
        if (domain->power != POWER_OFF || domain->migration ||
                policy_allows_absent(m->policy, group, domain->name) ||
                policy_allows_absent(m->policy, group, domain->uuid))
                return false;
        return dispatcher_of(m)->rules.settings->only_host ||
               (domain->has_just_stopped && (m->facts.has_peers || !m->all->may_share_address));
}

static TargetPlace place_of_target(const MulticastRequest *m, const QueryResult *result) {
        TargetPlace listed = m->facts.has_peers && dispatcher_of(m)->inventory.backends
                                     ? place_in_inventory(m)
                                     : TARGET_UNKNOWN;
        Reason reason = {};

        if (result->outcome != RESOLVE_FOUND || !may_fence(m, result->domain, &reason))
                return listed;
        if (result->domain->power == POWER_ON)
                return TARGET_RUNS_HERE;
        if (listed == TARGET_RUNS_ON_PEER)
                return listed;
        return has_ended_here(m, result->domain, reason.group) ? TARGET_ENDED_HERE : TARGET_STOPPED;
}

static void on_target_resolved(const QueryResult *result, void *userdata) {
        MulticastRequest *m = userdata;

        m->query = NULL;
        m->is_denied = result->outcome == RESOLVE_FOUND && !may_fence(m, result->domain, &(Reason){});
        m->facts.target = place_of_target(m, result);
        report_facts(m);
}

static void look_up_target(MulticastRequest *m, const Extension *extension, uint64_t deadline_usec) {
        const Dispatcher *dispatcher = dispatcher_of(m);
        const NodeNames names = node_names_for(m->policy, &m->request.requester);
        const TaskRequest lookup = { .kind = WORKER_JOB_RESOLVE,
                .target = m->target.text,
                .labels = policy_uses_labels(m->policy),
                .deadline_usec = deadline_usec,
                .trace = fence_request_trace(&m->request) };

        if (extension->kind != EXTENSION_NODE ||
                !node_find_target(&names, extension->node, &m->target, &(Reason){}))
                COPY_STRING(m->target.text, m->request.target);
        if (query_new(m->facts.has_peers ? &dispatcher->local : &dispatcher->backends, &lookup, false,
                    on_target_resolved, m, &m->query) < 0)
                m->facts.target = TARGET_UNKNOWN;
}

static void on_requester_found(const char *reason, void *userdata) {
        MulticastRequest *m = userdata;

        m->facts.requester = reason ? REQUESTER_ELSEWHERE : REQUESTER_HERE;
        report_facts(m);
}

static void look_up_requester(MulticastRequest *m, const Requester *requester, uint64_t deadline_usec) {
        m->requester = *requester;
        m->identify = (Identify){ .all = m->all->identities,
                .format = FORMAT_MULTICAST,
                .process.pidfd = -1,
                .requester = &m->requester,
                .trace = fence_request_trace(&m->request),
                .done = on_requester_found,
                .userdata = m };
        IdentifyStatus status = identify_is_guest(&m->identify, deadline_usec);
        if (status != IDENTIFY_PENDING)
                m->facts.requester = status == IDENTIFY_OK ? REQUESTER_HERE : REQUESTER_ELSEWHERE;
}

static Outsider *find_outsider(MulticastRequests *all, const MulticastCopy *copy) {
        const GuestAddress address = address_of(copy);

        for (Outsider *o = all->outsiders; o < all->outsiders + OUTSIDERS_MAX; o++)
                if (o->until_usec > copy->arrival_usec &&
                        memcmp(&o->address, &address, sizeof(address)) == 0)
                        return o;
        return NULL;
}

static void remember_outsider(MulticastRequests *all, const GuestAddress *address, uint64_t now) {
        Outsider *oldest = all->outsiders;

        for (Outsider *o = all->outsiders; o < all->outsiders + OUTSIDERS_MAX; o++)
                if (o->until_usec < oldest->until_usec)
                        oldest = o;
        *oldest = (Outsider){ *address, now + OUTSIDER_USEC };
}

void multicast_look_up(
        MulticastRequests *all, const MulticastCopy *copy, Policy *policy, const Extension *extension) {
        MulticastRequest *m = find_request(all, copy);

        if (!m || m->policy || copy->arrival_usec <= m->committed_usec)
                return;
        const Dispatcher *dispatcher = dispatcher_of(m);
        uint64_t deadline_usec = event_now(dispatcher->event) + LOOKUP_USEC;

        m->policy = policy_ref(policy);
        m->facts.has_peers = backends_have_peers(&dispatcher->backends);
        if (action_has_target((Action) copy->request->action))
                look_up_target(m, extension, deadline_usec);
        else
                m->facts.target = TARGET_NONE;
        if (find_outsider(all, copy))
                m->facts.requester = REQUESTER_HERE;
        else if (m->facts.has_peers && !(m->facts.target == TARGET_NONE && copy->is_bound))
                look_up_requester(m, &copy->request->requester, deadline_usec);
        else
                m->facts.requester = REQUESTER_ELSEWHERE;
}

static bool is_first_host(const Dispatcher *dispatcher) {
        for (size_t i = 0; i < dispatcher->backends.n; i++) {
                const Backend *b = dispatcher->backends.list[i];

                if (b->node != 0 && b->node < dispatcher->node && !b->unresponsive)
                        return false;
        }
        return true;
}

static bool has_silent_peer(const Dispatcher *dispatcher) {
        for (size_t i = 0; i < dispatcher->backends.n; i++)
                if (dispatcher->backends.list[i]->node != 0 && dispatcher->backends.list[i]->unresponsive)
                        return true;
        return false;
}

/* --- the decision --- */

/* The copies that have piled up during one stall are one miss. */
static void count_miss(MulticastRequest *m, const MulticastCopy *copy, uint64_t now) {
        if (copy->arrival_usec <= m->missed_usec)
                return;
        m->missed_usec = now;
        m->facts.n_misses++;
}

CallbackDecision multicast_decide(MulticastRequests *all, const MulticastCopy *copy, bool is_local_only) {
        MulticastRequest *m = find_request(all, copy);
        uint64_t now = now_monotonic();

        if (!m || copy->arrival_usec <= m->committed_usec)
                return (CallbackDecision){ CALLBACK_TOO_LATE };
        m->facts.is_local_only = is_local_only;
        m->facts.is_first_host = is_first_host(dispatcher_of(m));
        m->facts.has_silent_peer = has_silent_peer(dispatcher_of(m));
        m->facts.is_bound = copy->is_bound;

        bool is_of_earlier_round = copy->arrival_usec < m->round.began_usec && m->round.number > 0;
        const CopyTime time = { m->round.number - is_of_earlier_round, copy->arrival_usec };
        CallbackDecision decision = callback_decide(&m->facts, m->first_usec, time, now);
        switch (decision.step) {
        case CALLBACK_WAIT:
                trace_request(copy->request, "Waiting to learn whether another host should answer.");
                if (decision.deadline_usec != 0)
                        event_arm(m->turn_timer, decision.deadline_usec);
                break;
        case CALLBACK_YIELD:
                trace_request(copy->request,
                        "Leaving this copy to other hosts. The agent sends another unless one answers.");
                if (m->facts.target != TARGET_NONE && m->failed_usec == 0)
                        m->unanswered =
                                m->is_denied
                                        ? "the requester may not fence that domain here, and did not ask again: another host has answered it, or it is gone"
                                        : "the domain is not running here, and the guest did not ask again: another host has answered it, or it is gone";
                await_next_copy(m);
                break;
        case CALLBACK_TOO_LATE:
                trace_request(copy->request, "This copy is too old for a callback. Waiting for the next.");
                count_miss(m, copy, now);
                m->unanswered =
                        "this host was too slow to call back, and the guest did not ask again: another host has answered it, or it is gone";
                await_next_copy(m);
                break;
        case CALLBACK_NOW:
                m->unanswered = NULL;
                decision.is_sole =
                        decision.is_sole || (m->failed_usec != 0 && copy->arrival_usec > m->failed_usec);
                break;
        }
        return decision;
}

void multicast_callback_failed(MulticastRequests *all, const MulticastCopy *copy, uint64_t deadline_usec) {
        MulticastRequest *m = find_request(all, copy);
        uint64_t now = now_monotonic();

        if (!m)
                return;
        Outsider *outsider = find_outsider(all, copy);
        if (outsider)
                outsider->until_usec = 0;
        m->failed_usec = m->failed_usec ?: now;
        if (now > deadline_usec)
                count_miss(m, copy, now);
}

void multicast_committed(MulticastRequests *all, const MulticastCopy *copy) {
        MulticastRequest *m = find_request(all, copy);

        if (!m)
                return;
        m->committed_usec = now_monotonic();
        if (m->facts.has_peers && m->facts.requester == REQUESTER_ELSEWHERE &&
                m->committed_usec >= m->first_usec + USEC_PER_SEC)
                for (size_t i = 0; i < m->n_addresses; i++)
                        remember_outsider(all, m->addresses + i, m->committed_usec);
        forget_facts(m);
        m->round = (Round){};
        m->first_usec = m->missed_usec = m->failed_usec = 0;
        m->unanswered = NULL;
        m->is_recorded = false;
}
