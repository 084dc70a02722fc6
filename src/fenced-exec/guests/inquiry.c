/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/inquiry.h"
#include "request/authorization.h"
#include "request/dry-run.h"

struct Inquiry {
        Dispatcher *dispatcher;
        Policy *policy;
        FenceRequest request;
        void (*done)(void *userdata);
        void *userdata;

        Finding settled; /* pending if it depends on the lookups */
        RequestContext *unrecorded;

        RequestedNode node;
        NodeTarget target;
        uint64_t began_usec;
        Query *query; /* kept after its end, for the request */
        Query *peers_query;
        Lookup here; /* of all local backends */
        Lookup *there; /* of the peers that were asked */
        size_t n_there;
};

static const Finding serves = { PROSPECT_SERVES },
                     waits_for_libvirt = { PROSPECT_WAITS, "libvirt does not answer here" };

/* --- list and monitor --- */

static bool on_unrecorded_reply(const RequestResult *result, void *userdata) {
        Inquiry *i = userdata;
        bool is_yes =
                result->reply == REPLY_SUCCESS || (result->reply == REPLY_LIST && result->n_records > 0);

        i->unrecorded = NULL;
        i->settled = is_yes ? serves
                     : result->reply == REPLY_LIST
                             ? (Finding){ PROSPECT_WAITS, "none of the requester's domains is here" }
                             : (Finding){ PROSPECT_REFUSES, "it fails here" };
        i->done(i->userdata);
        return false;
}

static void try_request(Inquiry *i) {
        if (request_new_unrecorded(i->dispatcher, &i->request, &i->node, i->policy, on_unrecorded_reply, i,
                    &i->unrecorded) < 0)
                i->settled = (Finding){ PROSPECT_REFUSES, "this host is out of memory" };
}

/* --- requests with a target --- */

static void on_resolved(const QueryResult *result, void *userdata) {
        Inquiry *i = userdata;

        if (result->domain)
                i->here = *result->domain;
        else
                i->here.kind = result->outcome == RESOLVE_NOT_FOUND   ? LOOKUP_NOT_FOUND
                               : result->outcome == RESOLVE_AMBIGUOUS ? LOOKUP_AMBIGUOUS
                                                                      : LOOKUP_UNREACHABLE;
        i->done(i->userdata);
}

static void on_peers_resolved(const QueryResult *result, void *userdata) {
        Inquiry *i = userdata;

        i->peers_query = NULL;
        memcpy(i->there, result->lookups, i->n_there * sizeof(*i->there));
        i->done(i->userdata);
}

static void add_peers_with(const Inquiry *i, const char *uuid, DomainFlags flags, Backends *peers) {
        const Dispatcher *d = i->dispatcher;

        for (size_t k = 0; k < d->backends.n; k++) {
                Backend *b = d->backends.list[k];

                if (b->type->is_peer && backend_supports(b, WORKER_JOB_RESOLVE) && !b->unresponsive &&
                        inventory_count(&d->inventory, b->node, uuid, flags) > 0)
                        peers->list[peers->n++] = b;
        }
}

/* A peer may have been lost without this host's notice. */
static void ask_peers(Inquiry *i, const TaskRequest *lookup) {
        Backends peers = {};
        CachedLocation known;

        if (!inventory_find(&i->dispatcher->inventory, i->target.text, &known) ||
                inventory_count(
                        &i->dispatcher->inventory, INVENTORY_LOCAL, known.domain.uuid, DOMAIN_RUNNING) > 0)
                return;
        add_peers_with(i, known.domain.uuid, DOMAIN_RUNNING, &peers);
        if (peers.n == 0)
                add_peers_with(i, known.domain.uuid, DOMAIN_PRESENT, &peers);
        i->there = peers.n > 0 ? calloc(peers.n, sizeof(*i->there)) : NULL;
        if (i->there && query_new(&peers, lookup, false, on_peers_resolved, i, &i->peers_query) >= 0)
                i->n_there = peers.n;
}

static void look_up_target(Inquiry *i) {
        const Dispatcher *d = i->dispatcher;
        const NodeNames names = node_names_for(i->policy, &i->request.requester);
        const TaskRequest lookup = { .kind = WORKER_JOB_RESOLVE,
                .target = i->target.text,
                .labels = policy_uses_labels(i->policy),
                .deadline_usec = i->request.deadline_usec,
                .trace = fence_request_trace(&i->request) };
        bool has_peers = backends_have_peers(&d->backends);

        if (!i->node.is_target)
                COPY_STRING(i->target.text, i->request.target);
        else if (!node_find_target(&names, i->node.name, &i->target, &(Reason){})) {
                i->settled = (Finding){ PROSPECT_REFUSES, "the node's name is ambiguous here" };
                return;
        }
        if (query_new(has_peers ? &d->local : &d->backends, &lookup, false, on_resolved, i, &i->query) < 0)
                i->here.kind = LOOKUP_UNREACHABLE;
        else
                query_keep(i->query);
        if (has_peers)
                ask_peers(i, &lookup);
}

static Lookup lookup_of_peer(const Inquiry *i, const Backend *peer) {
        bool is_silent = peer->unresponsive && !peer->off;
        Lookup lookup = { .kind = is_silent ? LOOKUP_UNREACHABLE : LOOKUP_NOT_FOUND,
                .node = peer->node,
                .other_host = true };

        for (size_t k = 0; k < i->n_there && !peer->unresponsive; k++)
                if (i->there[k].node == peer->node)
                        lookup = i->there[k];
        return lookup;
}

/* The first lookup is the local one. */
static DryRun predict(const Inquiry *i, Lookup lookups[static BACKENDS_MAX]) {
        const Dispatcher *d = i->dispatcher;
        size_t n = 0;

        lookups[n++] = i->here;
        for (size_t k = 0; k < d->backends.n && n < BACKENDS_MAX; k++) {
                const Backend *b = d->backends.list[k];

                if (b->type->is_peer && backend_supports(b, WORKER_JOB_RESOLVE))
                        lookups[n++] = lookup_of_peer(i, b);
        }
        return dry_run(&d->inventory, i->policy, i->target.text, lookups, n);
}

static bool may_fence(const Inquiry *i, const Lookup *domain, Reason *ret_reason) {
        const LookupResult found = { i->target.text, RESOLVE_FOUND, domain };
        const NodeNames names = node_names_for(i->policy, &i->request.requester);
        const PolicyDomain candidate = policy_domain_of(domain);

        return authorize_target(i->policy, &i->request.requester, (Action) i->request.action, &found,
                       ret_reason) == VERDICT_ALLOW &&
               (!i->node.is_target || node_is_domain(&names, i->node.name, &candidate, &(Reason){}));
}

/* For a target that is unknown or denied. The two get the same prospect. */
static Finding judge_unavailable(const Inquiry *i, bool is_known) {
        if (i->here.kind == LOOKUP_UNREACHABLE)
                return waits_for_libvirt;
        /* Only the list of the domains can show which one such a node is. */
        return (Finding){ i->target.needs_domains ? PROSPECT_WAITS : PROSPECT_REFUSES,
                is_known ? "the requester may not fence that domain here" : "the domain is not known here" };
}

/* AllowAbsent= says that there is another host for the member. So may an earlier request, unless the hosts are connected. */
static Finding judge_stopped(const Inquiry *i, const char *group, bool may_share_address) {
        static const Finding stopped = { PROSPECT_STOPPED, "the domain is not running here" };
        const Lookup *here = &i->here;

        if (here->kind != LOOKUP_FOUND || !resolve_is_off(here) ||
                policy_allows_absent(i->policy, group, here->name) ||
                policy_allows_absent(i->policy, group, here->uuid))
                return stopped;
        if (i->dispatcher->rules.settings->only_host)
                return (Finding){ PROSPECT_ENDED_HERE };
        if (!here->has_just_stopped || here->saved)
                return stopped;
        /* No other host is a better place for a start. */
        if (may_share_address && i->request.action != ACTION_ON &&
                !backends_have_peers(&i->dispatcher->backends))
                return (Finding){
                        PROSPECT_STOPPED,
                        "the domain is not running here, and earlier requests suggest that another host shares the address"
                };
        return (Finding){ PROSPECT_ENDED_HERE };
}

static Finding judge_target(const Inquiry *i, bool may_share_address) {
        bool runs_here = i->here.kind == LOOKUP_FOUND && i->here.power == POWER_ON;
        Lookup lookups[BACKENDS_MAX];
        const DryRun run = predict(i, lookups);
        const Lookup *domain = runs_here ? &i->here : &run.domain;
        Reason reason = {};

        if (domain->kind != LOOKUP_FOUND || !may_fence(i, domain, &reason))
                return judge_unavailable(i, domain->kind == LOOKUP_FOUND);
        /* After the source, but never after a host that has only a shut-off copy. */
        if (runs_here && i->here.is_arriving && !backends_have_peers(&i->dispatcher->backends))
                return (Finding){ PROSPECT_STOPPED, "the domain is migrating to this host" };
        if (runs_here)
                return (Finding){ PROSPECT_RUNS_HERE };
        switch (run.prediction) {
        case PREDICT_STOPS: /* also a domain that has only a managed save image */
                return lookups[run.index].power == POWER_ON
                               ? serves
                               : judge_stopped(i, reason.group, may_share_address);
        case PREDICT_IS_OFF:
        case PREDICT_RUNS_NOWHERE:
        case PREDICT_STATE_UNKNOWN:
                return judge_stopped(i, reason.group, may_share_address);
        case PREDICT_UNREACHABLE:
                if (i->here.kind == LOOKUP_UNREACHABLE)
                        return waits_for_libvirt;
                return (Finding){ PROSPECT_WAITS, "a host that may run the domain does not answer" };
        case PREDICT_UNCONFIRMED:
                return (Finding){ PROSPECT_REFUSES,
                        "the domain is not running here, and may run on another host" };
        case PREDICT_NOT_FOUND:
        case PREDICT_AMBIGUOUS:
                break;
        }
        return (Finding){ PROSPECT_REFUSES, "no host has that domain any more, or several have one" };
}

/* --- all requests --- */

Inquiry *inquiry_new(Dispatcher *dispatcher, Policy *policy, const FenceRequest *request,
        const Extension *extension, uint64_t deadline_usec, void (*done)(void *userdata), void *userdata) {
        Action action = (Action) request->action;
        Inquiry *i = malloc(sizeof(*i));

        if (!i)
                return NULL;
        *i = (Inquiry){ dispatcher, policy_ref(policy), *request, done, userdata };
        i->request.deadline_usec = deadline_usec;
        i->began_usec = now_monotonic();
        i->node.is_target = extension->kind == EXTENSION_NODE;
        COPY_STRING(i->node.name, i->node.is_target ? extension->node : "");
        if (policy_check_requester(policy, &request->requester, action, NULL) != VERDICT_ALLOW)
                i->settled = (Finding){ PROSPECT_REFUSES, "the requester may not fence that domain here" };
        else if (action_has_target(action))
                look_up_target(i);
        /* Connected hosts all have the same list. */
        else if (action == ACTION_MONITOR ||
                 (action == ACTION_LIST && !backends_have_peers(&dispatcher->backends)))
                try_request(i);
        else
                i->settled = serves;
        return i;
}

void inquiry_take_report(Inquiry *i, const Announcement *report) {
        if (i->unrecorded)
                request_take_report(i->unrecorded, report->report, report->opened_usec);
}

Query *inquiry_take_lookup(Inquiry *i, uint64_t after_usec) {
        return i->here.kind == LOOKUP_FOUND && i->began_usec >= after_usec ? TAKE(i->query, NULL) : NULL;
}

Inquiry *inquiry_free(Inquiry *i) {
        if (!i)
                return NULL;
        request_free(i->unrecorded);
        query_free(i->query);
        query_free(i->peers_query);
        free(i->there);
        policy_unref(i->policy);
        free(i);
        return NULL;
}

Finding inquiry_finding(const Inquiry *i, bool may_share_address) {
        static const char detached[] = "this host is not connected to its cluster";
        bool has_lookups = i->here.kind != LOOKUP_PENDING && !i->peers_query;
        const Finding finding = has_lookups ? judge_target(i, may_share_address) : i->settled;

        /* Its wait would not end, and its list may be old. */
        if (i->dispatcher->is_detached && finding.prospect == PROSPECT_WAITS)
                return (Finding){ PROSPECT_REFUSES, detached };
        if (i->dispatcher->is_detached && finding.prospect == PROSPECT_SERVES &&
                i->request.action == ACTION_LIST)
                return (Finding){ PROSPECT_STOPPED, detached };
        return finding;
}
