/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-check.h"
#include "request/listing.h"

/* A bridge keeps an address for five minutes. Of more stopped members than this, each watch takes the next ones. */
#define WATCH_INTERVAL_USEC (5 * USEC_PER_SEC)
#define WATCH_USEC          (10 * USEC_PER_SEC)
enum { LOOKUPS_MAX = 64 };

struct NodeCheck {
        Dispatcher *dispatcher;
        NodeCheckRequest request; /* without a requester, it watches the bridges */
        Query *query;
        WorkerRecord *domains;
        DomainStop *stops;
        size_t n, first, n_visited, n_lookups;
        Sightings found;
};

NodeCheck *node_check_free(NodeCheck *check) {
        if (!check)
                return NULL;
        query_free(check->query);
        free(check->domains);
        free(check->stops);
        sightings_done(&check->found);
        free(check);
        return NULL;
}

static Testimony testimony_of(const NodeCheck *check) {
        const NodeCheckRequest *r = &check->request;

        return (Testimony){ check->dispatcher->rules.policy, r->requester, r->by_names, r->report,
                r->report_usec, check->domains, check->stops, check->n };
}

static int ask(NodeCheck *check, TaskRequest task, QueryDone done) {
        task.deadline_usec = check->request.deadline_usec;
        task.labels = policy_uses_labels(check->dispatcher->rules.policy);
        task.trace = check->request.trace;
        return query_new(&check->dispatcher->backends, &task, false, done, check, &check->query);
}

static void conclude(NodeCheck *check) {
        const Testimony testimony = testimony_of(check);
        const Sighting *s = check->request.requester ? sightings_fail_monitor(&check->dispatcher->sightings,
                                                               &testimony, clock_usec(CLOCK_REALTIME))
                                                     : NULL;
        const Objection objection = s ? witnesses_explain(check->dispatcher, s) : (Objection){};

        check->request.done(s ? &objection : NULL, check->request.userdata);
        node_check_free(check);
}

static void on_peers_told(const QueryResult *result, void *userdata) {
        NodeCheck *check = userdata;

        check->query = NULL;
        conclude(check);
}

/* The host that has the evidence may be the one that fails. */
static int tell_peers(NodeCheck *check) {
        const PeerSightings sightings = { *check->request.requester, check->found };

        return ask(check,
                (TaskRequest){
                        WORKER_JOB_RESOLVE, .target = check->found.list[0].uuid, .sightings = &sightings },
                on_peers_told);
}

static void judge(NodeCheck *check) {
        const Testimony testimony = testimony_of(check);

        (void) testimony_judge(
                &testimony, &check->dispatcher->sightings, &check->found); /* it keeps what it has found */
        witnesses_add(check->dispatcher, testimony.requester, &check->found);
        if (check->found.n == 0 || !backends_have_peers(&check->dispatcher->backends) ||
                tell_peers(check) < 0)
                conclude(check);
}

/* Each host that defines a domain lists it. */
static bool needs_lookup(const NodeCheck *check, const WorkerRecord *d) {
        const Testimony testimony = testimony_of(check);

        if (d->state == WORKER_STATE_RUNNING ||
                !(testimony.requester ? testimony_needs_stop(&testimony, &check->dispatcher->sightings, d)
                                      : policy_is_fenceable(testimony.policy, RECORD_DOMAIN(d))))
                return false;
        for (const WorkerRecord *other = check->domains; other < check->domains + check->n; other++)
                if (uuid_equal(other->uuid, d->uuid) && (other < d || other->state == WORKER_STATE_RUNNING))
                        return false;
        return true;
}

static size_t current(const NodeCheck *check) {
        return (check->first + check->n_visited - 1) % check->n;
}

static void on_looked_up(const QueryResult *result, void *userdata);

static void look_up_next(NodeCheck *check) {
        while (check->domains && check->n_visited < check->n && check->n_lookups < LOOKUPS_MAX &&
                event_now(check->dispatcher->event) < check->request.deadline_usec) {
                check->n_visited++;
                const WorkerRecord *d = &check->domains[current(check)];
                if (!needs_lookup(check, d))
                        continue;
                check->n_lookups++;
                if (ask(check, (TaskRequest){ WORKER_JOB_RESOLVE, .target = d->uuid, .macs = true },
                            on_looked_up) >= 0)
                        return;
        }
        if (check->request.requester) {
                judge(check);
                return;
        }
        check->dispatcher->watch.next = check->first + check->n_visited;
        conclude(check);
}

static void on_looked_up(const QueryResult *result, void *userdata) {
        NodeCheck *check = userdata;
        size_t i = current(check), n_macs = 0;

        check->query = NULL;
        if (result->domain)
                check->stops[i] = witnesses_take_lookup(
                        check->dispatcher, &(WitnessedLookup){ result->domain, result->lookups,
                                                   result->n_asked, result->records, result->n_records });
        for (; n_macs < result->n_records && n_macs < WORKER_MACS_MAX; n_macs++)
                check->domains[i].macs[n_macs] = result->records[n_macs].macs[0];
        look_up_next(check);
}

static void on_listed(const QueryResult *result, void *userdata) {
        NodeCheck *check = userdata;
        _cleanup_free_ WorkerRecord *completed = NULL;
        QueryResult list = *result;

        check->query = NULL;
        bool is_complete = inventory_complete(&check->dispatcher->inventory, &list, &completed) >= 0 &&
                           list.n_answered == list.n_asked;
        witnesses_review_list(check->dispatcher, list.records, list.n_records, is_complete);
        check->domains = calloc(list.n_records + 1, sizeof(*check->domains));
        check->stops = calloc(list.n_records + 1, sizeof(*check->stops));
        for (; check->domains && check->stops && check->n < list.n_records; check->n++)
                check->domains[check->n] = list.records[check->n];
        look_up_next(check);
}

int node_check_new(Dispatcher *dispatcher, const NodeCheckRequest *request, NodeCheck **ret) {
        _cleanup_free_ NodeCheck *check = malloc(sizeof(*check));

        if (!check)
                return -ENOMEM;
        *check = (NodeCheck){ dispatcher, *request,
                .first = request->requester ? 0 : dispatcher->watch.next };
        int r = ask(check,
                (TaskRequest){ WORKER_JOB_LIST, .macs = request->report && request->report->n > 0 },
                on_listed);
        if (r < 0)
                return r;
        *ret = TAKE(check, NULL);
        return 0;
}

static void on_watched(const Objection *objection, void *userdata) {
        ((Dispatcher *) userdata)->watch.check = NULL;
}

void node_check_watch_bridges(Dispatcher *dispatcher) {
        uint64_t now = event_now(dispatcher->event);

        if (dispatcher->watch.check || now < dispatcher->watch.due_usec || !dispatcher->bridges.find_age ||
                dispatcher->rules.settings->backend != BACKEND_LIBVIRT)
                return;
        dispatcher->watch.due_usec = now + WATCH_INTERVAL_USEC;
        (void) node_check_new(dispatcher,
                &(NodeCheckRequest){
                        .deadline_usec = now + WATCH_USEC, .done = on_watched, .userdata = dispatcher },
                &dispatcher->watch.check);
}
