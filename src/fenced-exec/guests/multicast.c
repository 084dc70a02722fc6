/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/multicast.h"
#include "basic/log.h"
#include "guests/inquiry.h"

#include <stdio.h>

enum {
        REQUESTS_MAX = 1024, /* a guest has one at a time. A further one replaces the oldest */
        ADDRESSES_MAX = 256, /* of one guest */
};

/* The weights of the signs of another host. A single lost callback proves little: the agent may have been killed. */
enum { SIGN_LOST_CALLBACK = 1, SIGN_YIELDED = 2, SIGNS_ENOUGH = 2 };

/* After this time without a copy, an agent with the default interval has been answered, or has ended. */
#define SILENCE_USEC (3 * USEC_PER_SEC)
/* After this one, any agent has. */
#define KEEP_USEC (60 * USEC_PER_SEC)
/* From then on, this host answers whatever the lookups find. */
#define LOOKUP_USEC (3 * USEC_PER_SEC)
/* It may also be a guest whose own host was slow once. */
#define OUTSIDER_USEC (10 * 60 * USEC_PER_SEC)

/* The facts for those copies of a request whose addresses are sources of the same groups. */
typedef struct CopyFacts {
        MulticastRequest *request;
        LIST_ENTRY(CopyFacts) entry;
        NodeNames groups;
        Inquiry *inquiry;
        RequesterPlace place;
        Requester requester; /* for `identify` */
        Identify identify;
} CopyFacts;

/* What this host has done about a request since its first copy, or since the guest last took a callback for it. */
typedef struct Attempt {
        uint64_t first_usec; /* the arrival of the first copy, or 0 */
        Round round; /* of the last copy */
        uint64_t called_usec, missed_usec; /* when a callback was last made, and a copy last found too old */
        uint64_t failed_usec; /* when the first callback has failed */
        unsigned n_misses;
        CallbackStep last_step; /* of a copy; CALLBACK_NOW stays for its round */
        const char *first_why, *last_why; /* why a copy was not answered at once, or NULL */
        Prospect prospect; /* at the last callback */
        unsigned sign; /* what its end has added to n_signs */
        bool is_recorded;
} Attempt;

struct MulticastRequest {
        MulticastRequests *all;
        LIST_ENTRY(MulticastRequest) entry;
        FenceRequest request; /* that of the first copy */
        uint16_t port;
        GuestAddress *addresses;
        size_t n_addresses;
        sd_event_source *timer, *turn_timer;
        uint64_t last_usec; /* the arrival of the last copy */
        uint64_t committed_usec;
        Attempt attempt;

        Policy *policy; /* set once the lookups have begun */
        LIST_HEAD(, CopyFacts) facts;
};

static Dispatcher *dispatcher_of(const MulticastRequest *m) {
        return m->all->identities->dispatcher;
}

static void forget_facts(MulticastRequest *m) {
        for (CopyFacts *f = LIST_FIRST(&m->facts), *next; f; f = next) {
                next = LIST_NEXT(f, entry);
                inquiry_free(f->inquiry);
                identify_done(&f->identify);
                free(f);
        }
        LIST_INIT(&m->facts);
        m->policy = policy_unref(m->policy);
}

static void record_unanswered(const MulticastRequest *m) {
        char reason[256];

        (void) snprintf(reason, sizeof(reason),
                "%s, and the guest did not ask again: another host has answered it, or it is gone",
                m->attempt.last_why);
        fence_request_audit_rejection(
                dispatcher_of(m)->audit, &m->request, AUDIT_CANCELLED, reason, FENCE_CAUSE_NONE);
}

/* The guest has stopped asking. If it had asked again after a failed callback, no other host had answered that copy either. */
static void conclude(MulticastRequest *m) {
        Attempt *a = &m->attempt;
        bool has_yielded = a->last_step == CALLBACK_YIELD && a->failed_usec == 0;
        bool was_late = a->last_step == CALLBACK_TOO_LATE;

        if ((!has_yielded && !was_late && a->failed_usec < m->last_usec) || a->sign != 0)
                return;
        a->sign = has_yielded ? SIGN_YIELDED : SIGN_LOST_CALLBACK;
        m->all->n_signs += a->sign;
        if ((was_late || (has_yielded && action_has_target((Action) m->request.action))) &&
                !TAKE(a->is_recorded, true))
                record_unanswered(m);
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
        conclude(m);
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

        conclude(m);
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
        if (m->attempt.first_usec == 0 && copy->arrival_usec > m->committed_usec) {
                m->request = *copy->request;
                m->attempt.first_usec = copy->arrival_usec;
        }
        if (copy->arrival_usec > m->committed_usec)
                m->attempt.round = round_after(m->attempt.round, copy->arrival_usec);
        if (copy->arrival_usec > m->last_usec)
                m->last_usec = copy->arrival_usec;
        all->n_signs -= TAKE(m->attempt.sign, 0); /* the agent only has a long interval */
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

static void on_inquired(void *userdata) {
        report_facts(userdata);
}

static void on_requester_found(const char *reason, void *userdata) {
        CopyFacts *f = userdata;

        f->place = reason ? REQUESTER_ELSEWHERE : REQUESTER_HERE;
        report_facts(f->request);
}

static void look_up_requester(CopyFacts *f, const FenceRequest *request, uint64_t deadline_usec) {
        f->requester = request->requester;
        f->identify = (Identify){ .all = f->request->all->identities,
                .format = FORMAT_MULTICAST,
                .process.pidfd = -1,
                .requester = &f->requester,
                .trace = fence_request_trace(request),
                .done = on_requester_found,
                .userdata = f };
        IdentifyStatus status = identify_is_guest(&f->identify, deadline_usec);
        if (status != IDENTIFY_PENDING)
                f->place = status == IDENTIFY_OK ? REQUESTER_HERE : REQUESTER_ELSEWHERE;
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

static CopyFacts *find_facts(const MulticastRequest *m, const MulticastCopy *copy) {
        CopyFacts *f;

        if (!m->policy)
                return NULL;
        const NodeNames groups = node_names_for(m->policy, &copy->request->requester);
        LIST_FOREACH(f, &m->facts, entry)
                if (node_names_equal(&f->groups, &groups))
                        break;
        return f;
}

void multicast_look_up(MulticastRequests *all, const MulticastCopy *copy, Policy *policy,
        const Extension *extension, const Announcement *report) {
        MulticastRequest *m = find_request(all, copy);

        if (!m || copy->arrival_usec <= m->committed_usec || find_facts(m, copy))
                return;
        Dispatcher *dispatcher = dispatcher_of(m);
        uint64_t deadline_usec = event_now(dispatcher->event) + LOOKUP_USEC;
        _cleanup_free_ CopyFacts *f = malloc(sizeof(*f));

        if (!f)
                return;
        m->policy = m->policy ?: policy_ref(policy);
        *f = (CopyFacts){ .request = m,
                .groups = node_names_for(m->policy, &copy->request->requester),
                .inquiry = inquiry_new(
                        dispatcher, m->policy, copy->request, extension, deadline_usec, on_inquired, m),
                .identify.process.pidfd = -1 };
        if (!f->inquiry)
                return;
        if (report)
                inquiry_take_report(f->inquiry, report);
        if (find_outsider(all, copy))
                f->place = REQUESTER_OUTSIDE;
        else if (backends_have_peers(&dispatcher->backends) &&
                 (action_has_target((Action) copy->request->action) || !copy->is_bound))
                look_up_requester(f, copy->request, deadline_usec);
        else
                f->place = REQUESTER_ELSEWHERE;

        CopyFacts *added = TAKE(f, NULL);
        LIST_INSERT_HEAD(&m->facts, added, entry);
}

static bool has_silent_peer(const Dispatcher *dispatcher) {
        for (size_t i = 0; i < dispatcher->backends.n; i++) {
                const Backend *b = dispatcher->backends.list[i];

                if (b->node != 0 && b->unresponsive && !b->off)
                        return true;
        }
        return false;
}

/* With LocalGuestsOnly=yes. Sources= may have another address of the guest. */
static Finding judge_local_copy(const MulticastRequest *m, const MulticastCopy *copy) {
        const Policy *policy = dispatcher_of(m)->rules.policy;
        const FenceRequest *request = copy->request;

        if (policy_uses_addresses(policy) && policy_check_requester(policy, &request->requester,
                                                     (Action) request->action, NULL) != VERDICT_ALLOW)
                return (Finding){ PROSPECT_REFUSES,
                        "this address of the guest is not a source of any group" };
        return (Finding){ PROSPECT_SERVES };
}

/* *ret_why: what may keep this host from answering the copy. */
static CallbackFacts gather_facts(
        const MulticastRequest *m, const MulticastCopy *copy, bool is_local_only, const char **ret_why) {
        const CopyFacts *f = is_local_only ? NULL : find_facts(m, copy);
        bool has_peers = backends_have_peers(&dispatcher_of(m)->backends);
        bool may_share_address = m->all->n_signs >= SIGNS_ENOUGH;
        RequesterPlace place = f ? f->place : REQUESTER_ELSEWHERE;
        Finding finding = { PROSPECT_REFUSES, "this host is out of memory" };

        if (is_local_only)
                finding = judge_local_copy(m, copy);
        else if (f)
                finding = inquiry_finding(f->inquiry, may_share_address);
        if (finding.prospect == PROSPECT_PENDING && !(has_peers && place == REQUESTER_ELSEWHERE))
                *ret_why = "its lookup had not ended";
        else
                *ret_why = finding.why ?: "the requester is not known as a guest of this host";
        return (CallbackFacts){ .is_local_only = is_local_only,
                .prospect = finding.prospect,
                .requester = place,
                .has_peers = has_peers,
                .has_silent_peer = has_silent_peer(dispatcher_of(m)),
                .has_target = action_has_target((Action) copy->request->action),
                .may_share_address = may_share_address,
                .is_bound = copy->is_bound,
                .n_misses = m->attempt.n_misses };
}

/* --- the decision --- */

/* The copies that have piled up during one stall are one miss. */
static void count_miss(Attempt *a, const MulticastCopy *copy, uint64_t now) {
        if (copy->arrival_usec <= a->missed_usec)
                return;
        a->missed_usec = now;
        a->n_misses++;
}

static void leave_unanswered(
        MulticastRequest *m, const MulticastCopy *copy, CallbackStep step, const char *why) {
        Attempt *a = &m->attempt;

        trace_request(copy->request, "Leaving this copy unanswered, since %s.", why);
        await_next_copy(m);
        if (a->called_usec >= a->round.began_usec) /* for another address of the guest */
                return;
        a->last_step = step;
        a->last_why = why;
        a->first_why = a->first_why ?: why;
}

CallbackDecision multicast_decide(MulticastRequests *all, const MulticastCopy *copy, bool is_local_only) {
        MulticastRequest *m = find_request(all, copy);
        uint64_t now = now_monotonic();
        const char *why;

        if (!m || copy->arrival_usec <= m->committed_usec)
                return (CallbackDecision){ CALLBACK_TOO_LATE };

        Attempt *a = &m->attempt;
        const CallbackFacts facts = gather_facts(m, copy, is_local_only, &why);
        bool is_of_earlier_round = copy->arrival_usec < a->round.began_usec && a->round.number > 0;
        const CopyTime time = { a->round.number - is_of_earlier_round, copy->arrival_usec };
        CallbackDecision decision = callback_decide(&facts, a->first_usec, time, now);
        switch (decision.step) {
        case CALLBACK_WAIT:
                trace_request(copy->request, "Waiting to learn whether another host should answer.");
                a->last_why = why;
                if (decision.deadline_usec != 0)
                        event_arm(m->turn_timer, decision.deadline_usec);
                break;
        case CALLBACK_YIELD:
                leave_unanswered(m, copy, decision.step, why);
                break;
        case CALLBACK_TOO_LATE:
                count_miss(a, copy, now);
                leave_unanswered(m, copy, decision.step, "this host was too slow to call back");
                break;
        case CALLBACK_NOW:
                a->last_step = decision.step;
                a->called_usec = now;
                a->prospect = facts.prospect;
                decision.is_sole =
                        decision.is_sole || (a->failed_usec != 0 && copy->arrival_usec > a->failed_usec);
                break;
        }
        return decision;
}

void multicast_callback_failed(MulticastRequests *all, const MulticastCopy *copy, uint64_t deadline_usec) {
        MulticastRequest *m = find_request(all, copy);
        uint64_t now = now_monotonic();

        /* After a commit, the guest has taken our callback to another of its addresses. */
        if (!m || copy->arrival_usec <= m->committed_usec)
                return;
        Attempt *a = &m->attempt;
        Outsider *outsider = find_outsider(all, copy);
        if (outsider)
                outsider->until_usec = 0;
        a->failed_usec = a->failed_usec ?: now;
        a->first_why = a->first_why ?: "its callback failed";
        if (now > deadline_usec)
                count_miss(a, copy, now);
}

/* For a request that this host has answered, but not in the first round. */
static void explain_delay(const MulticastRequest *m, const MulticastCopy *copy) {
        const FenceRequest *r = copy->request;
        const char *why = m->attempt.first_why ?: m->attempt.last_why;

        if (why)
                log_info(
                        "Answering \"%s%s%s\" from %s after %.1f s. This host did not answer the first datagram, since %s.",
                        action_to_string((Action) r->action), r->target[0] ? " " : "", r->target,
                        r->requester.source,
                        (double) (m->committed_usec - m->attempt.first_usec) / USEC_PER_SEC, why);
}

Query *multicast_take_lookup(MulticastRequests *all, const MulticastCopy *copy) {
        const MulticastRequest *m = find_request(all, copy);
        const CopyFacts *f = m ? find_facts(m, copy) : NULL;

        return f ? inquiry_take_lookup(f->inquiry, copy->arrival_usec) : NULL;
}

void multicast_committed(MulticastRequests *all, const MulticastCopy *copy) {
        MulticastRequest *m = find_request(all, copy);

        if (!m)
                return;
        const CopyFacts *f = find_facts(m, copy);
        m->committed_usec = now_monotonic();
        if (m->attempt.first_usec != 0 && m->committed_usec >= m->attempt.first_usec + USEC_PER_SEC) {
                /* With a worse prospect, the requester's own host would not have answered earlier either. */
                bool is_outsider = f && f->place == REQUESTER_ELSEWHERE &&
                                   m->attempt.prospect <= PROSPECT_SERVES &&
                                   backends_have_peers(&dispatcher_of(m)->backends);

                explain_delay(m, copy);
                for (size_t i = 0; is_outsider && i < m->n_addresses; i++)
                        remember_outsider(all, m->addresses + i, m->committed_usec);
        }
        forget_facts(m);
        m->attempt = (Attempt){};
}
