/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes the steps of decision.c against simulated workers. */

#include "backends/absence.h"
#include "protocol/wire.h"
#include "request/decision.h"
#include "world.h"

#include <string.h>

enum { REQUESTS_MAX = 256 };

#define QUERY_TIMEOUT (300 * MSEC) /* for one lookup reply */
#define ABSENCE       (3 * SEC)

struct SimRequest {
        World *world;
        uint64_t number; /* 0: free */
        Host *host;
        uint64_t incarnation;
        Domain *domain;
        const char *target, *name; /* name: the last one that it has resolved to */
        unsigned uuid; /* likewise, as an index */
        unsigned proven; /* bit mask of the UUIDs in the last absence proof */
        Action wish; /* what the requester asked for */
        Decision decision;
        Host *starter; /* it holds the domain, and waits for the start lock */
        uint64_t starter_boot;
        bool had_migrated;
        uint64_t asked, deadline; /* true time */
        uint64_t round, sent;

        Lookup lookups[WORLD_HOSTS_MAX];
        Absence *absence;
};

/* Identifies a request and its current round. */
typedef struct Reference {
        SimRequest *request;
        uint64_t number, round;
} Reference;

typedef struct QueryMessage {
        Reference about;
        unsigned domain;
        const char *target;
} QueryMessage;

typedef struct QueryReply {
        Reference about;
        Lookup lookup;
        uint64_t when; /* by the replying host's clock */
} QueryReply;

typedef struct KillRequest {
        Reference about;
        Domain *domain;
        unsigned uuid;
        Lease lease;
        bool discards;
        Action wish;
        uint64_t received_usec; /* by the receiving host's clock */
        uint64_t asked, deadline; /* true time, to check it */
} KillRequest;

typedef struct Result {
        Reference about;
        WorkerEvent event;
} Result;

typedef struct Kill {
        KillRequest request;
        Host *from, *host;
        uint64_t boot;
        bool dies;
} Kill;

static SimRequest *find(const Reference *a) {
        SimRequest *r = a->request;

        return r->number == a->number && r->round == a->round ? r : NULL;
}

static void release(SimRequest *r) {
        if (r->starter && r->starter->intents[r->domain->number].starter == r)
                r->starter->intents[r->domain->number].starter = NULL;
        r->starter = NULL;
}

static void end(World *w, SimRequest *r, Count count) {
        release(r);
        w->counts[count]++;
        r->absence = absence_free(r->absence);
        r->number = 0;
}

void requests_end(World *w) {
        for (size_t i = 0; i < REQUESTS_MAX; i++)
                absence_free(w->requests[i].absence);
}

static bool is_lost(World *w, SimRequest *r) {
        if (r->host->powered && r->host->incarnation == r->incarnation &&
                events_now(w->events) <= r->deadline)
                return false;
        end(w, r, events_now(w->events) > r->deadline ? COUNT_GIVEN_UP : COUNT_LOST);
        return true;
}

/* The lookup result of a host's worker. It always knows that a domain has migrated with its disks; for the real
 * exceptions, see fence-virt-hook(8). */
static Lookup lookup_on_host(const Domain *d, const char *target, const Host *h) {
        const PolicyDomain here = describe(d, &d->definitions[h->number]);
        const Instance *c = find_instance((Domain *) d, h->number);
        Lookup a = { .kind = LOOKUP_FOUND, .power = POWER_ON };

        if (!is_defined(d, h->number) || (strcmp(target, here.uuid) != 0 && strcmp(target, here.name) != 0))
                return (Lookup){ .kind = LOOKUP_NOT_FOUND };
        memcpy(a.uuid, here.uuid, sizeof(a.uuid));
        memcpy(a.name, here.name, sizeof(*d->names));
        memcpy(a.labels, here.labels, strlen(here.labels) + 1);
        a.saved = c && c->state == INSTANCE_SAVED;
        if (c && c->state != INSTANCE_SAVED)
                a.migration = c->state == INSTANCE_INCOMING || c->state == INSTANCE_RECEIVED;
        else if (d->disks & 1U << h->number) {
                a.power = POWER_OFF;
                a.migration = d->has_migrated;
        } else
                a.power = POWER_NOT_HERE;
        return a;
}

static unsigned uuid_index(const Domain *d, const char *uuid) {
        return strcmp(uuid, d->uuids[0]) != 0;
}

static FenceRequest fence_request_of(const Domain *d, const Host *h) {
        const PolicyDomain here = describe(d, &d->definitions[h->number]);
        FenceRequest request = {};

        memcpy(request.uuid, here.uuid, sizeof(request.uuid));
        memcpy(request.name, here.name, sizeof(*d->names));
        return request;
}

static void query_all(World *w, SimRequest *r);
static void end_round(World *w, SimRequest *r);
static void execute(World *w, SimRequest *r, Step step);

static void on_wait_over(void *userdata, void *data) {
        SimRequest *r = find(data);

        if (r && !is_lost(userdata, r))
                query_all(userdata, r);
}

static void set_timer(World *w, SimRequest *r, uint64_t delay, EventHandler handler) {
        Reference *about = xzalloc(sizeof(*about));

        *about = (Reference){ r, r->number, r->round };
        events_add(w->events, delay, handler, w, about);
}

static void on_query_timeout(void *userdata, void *data) {
        SimRequest *r = find(data);

        if (r && !is_lost(userdata, r))
                end_round(userdata, r);
}

static void accept_reply(World *w, SimRequest *r, const Host *from, const QueryReply *a) {
        Lookup *s = &r->lookups[from->number];

        if (s->kind != LOOKUP_PENDING)
                return;
        if (r->host->boots[from->number] != from->boot) /* host_disconnect() forgets them */
                r->host->clocks[from->number] = (Clocks){};
        r->host->boots[from->number] = from->boot;
        clocks_compare(&r->host->clocks[from->number], r->sent, a->when, a->when, local_clock(w, r->host));
        *s = a->lookup;
        s->other_host = from != r->host;
        s->node = inventory_node(r->host, from);
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (r->lookups[i].kind == LOOKUP_PENDING)
                        return;
        end_round(w, r);
}

static void on_reply(World *w, Host *from, Host *to, const void *message) {
        const QueryReply *a = message;
        SimRequest *r = find(&a->about);

        if (r && !is_lost(w, r))
                accept_reply(w, r, from, a);
}

static void on_query(World *w, Host *from, Host *to, const void *message) {
        const QueryMessage *q = message;
        const QueryReply a = { q->about, lookup_on_host(&w->domains[q->domain], q->target, to),
                local_clock(w, to) };

        network_send(w, to, from, on_reply, &a, sizeof(a));
}

static void query_all(World *w, SimRequest *r) {
        const QueryMessage q = { { r, r->number, ++r->round }, r->domain->number,
                r->decision.step == STEP_VERIFY ? r->domain->uuids[r->uuid] : r->target };

        r->sent = local_clock(w, r->host);
        set_timer(w, r, QUERY_TIMEOUT, on_query_timeout);
        for (unsigned i = 0; i < w->n_hosts; i++) {
                r->lookups[i] = (Lookup){ .node = inventory_node(r->host, &w->hosts[i]),
                        .other_host = &w->hosts[i] != r->host };
                if (r->lookups[i].other_host)
                        network_send(w, r->host, &w->hosts[i], on_query, &q, sizeof(q));
        }
        const QueryReply own = { q.about, lookup_on_host(r->domain, q.target, r->host), r->sent };
        accept_reply(w, r, r->host, &own);
}

/* --- replies --- */

static Claim claim_of(const SimRequest *r) {
        return (Claim){ r->domain, r->proven | 1U << r->uuid, r->target, r->host, r->asked,
                r->domain->source_missed_usec >= r->asked || r->decision.killed };
}

/* The product assumes that a second instance of a running guest does not appear on a host while that host is cut off. */
static bool is_outside_assumptions(const SimRequest *r) {
        bool any_missing = false;

        for (unsigned i = 0; i < r->world->n_hosts; i++) {
                if (lookup_is_missing(&r->lookups[i]) && r->lookups[i].listed == LISTED_RUNNING)
                        return false;
                any_missing = any_missing || lookup_is_missing(&r->lookups[i]);
        }
        return any_missing && r->decision.killed && r->domain->was_duplicated;
}

static void reply_off(World *w, SimRequest *r, Count how) {
        const Claim claim = claim_of(r);

        trace_add(w, r->domain, r->host,
                r->decision.action == ACTION_STATUS ? "replies \"off\"" : "replies \"fenced\"");
        if (!is_outside_assumptions(r))
                (r->decision.action == ACTION_STATUS ? check_off : check_fenced)(w, &claim);
        if (r->wish == ACTION_OFF && r->domain->off_usec < r->asked)
                r->domain->off_usec = r->asked;
        w->counts[how]++;
        end(w, r, COUNT_OFF);
}

static void on_absence(const char *why, void *userdata) {
        SimRequest *r = userdata;
        World *w = r->world;

        r->absence = NULL;
        if (is_lost(w, r))
                return;
        if (why) {
                execute(w, r, decision_blocked(&r->decision, events_now(w->events)));
                return;
        }
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (w->hosts[i].joined && is_down(w, r->host, &w->hosts[i])) {
                        w->counts[COUNT_OFF_WITH_HOST_STATE]++;
                        break;
                }
        execute(w, r, decision_proven(&r->decision));
}

/* Like prove() in pipeline.c. */
static void prove_absence(World *w, SimRequest *r) {
        char uuids[VARIANTS][WORKER_UUID_SIZE];
        size_t n = w->administered ? inventory_uuids(&r->host->inventory, r->target, uuids, VARIANTS) : 0;

        r->proven = 1U << r->uuid;
        while (n > 0)
                r->proven |= 1U << uuid_index(r->domain, uuids[--n]);
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (r->lookups[i].kind == LOOKUP_FOUND)
                        r->proven |= 1U << uuid_index(r->domain, r->lookups[i].uuid);
        for (unsigned i = 0; i < VARIANTS; i++)
                if (r->proven & 1U << i)
                        memcpy(uuids[n++], r->domain->uuids[i], sizeof(*uuids));
        const AbsenceRequest proof = { .uuids = uuids,
                .n_uuids = n,
                .deadline_usec = ABSENCE,
                .fence = r->wish,
                .done = on_absence,
                .userdata = r };
        if (absence_new(&r->host->backends, &proof, &r->absence) < 0)
                on_absence("busy", r);
}

/* --- kills and starts --- */

static void finish_operation(World *w, SimRequest *r, const WorkerEvent *event) {
        Step step = decision_operated(&r->decision, event, events_now(w->events));

        if (step != STEP_REPLY_RESULT)
                execute(w, r, step);
        else if (event->result == WORKER_FAILED || event->result == WORKER_CANCELLED)
                end(w, r,
                        event->result == WORKER_FAILED && event->power == POWER_ON ? COUNT_SPARED
                                                                                   : COUNT_GIVEN_UP);
        else
                reply_off(w, r,
                        event->result == WORKER_ALREADY_OFF ? COUNT_OFF_BY_DISKS : COUNT_OFF_AFTER_KILL);
}

static void on_locked(const char *why, void *userdata) {
        SimRequest *r = userdata;
        World *w = r->world;
        Host *h = r->starter;

        r->absence = NULL;
        if (is_lost(w, r))
                return;
        release(r);
        const Definition *definition = &r->domain->definitions[h->number];
        bool starts = !why && h->boot == r->starter_boot && definition->uuid == r->uuid &&
                      definition->since_usec <= r->asked && gate_admits(w, h, r->domain, definition) &&
                      !find_instance(r->domain, h->number) && !h->stored[r->domain->number].has_departed &&
                      (r->wish != ACTION_REBOOT || restart_is_held(r->domain, h));
        if (starts) {
                check_start(w, &(Claim){ r->domain, 1U << r->uuid, r->name, r->host, r->asked,
                                       r->domain->source_missed_usec >= r->asked });
                if (!r->domain->lives)
                        cold_start(w, r->domain, h);
                w->counts[COUNT_STARTED]++;
        }
        if (r->decision.action == ACTION_REBOOT)
                finish_operation(w, r,
                        &(WorkerEvent){ .result = starts ? WORKER_REBOOTED : WORKER_OFF_START_FAILED,
                                .act.migration = r->had_migrated });
        else if (starts)
                end(w, r, COUNT_ON);
        else
                execute(w, r, decision_blocked(&r->decision, events_now(w->events)));
}

static void start(World *w, SimRequest *r, Host *h, StartLock lock) {
        IntentRecord *b = &h->intents[r->domain->number];
        Host *locker = r->decision.action == ACTION_REBOOT ? h : r->host;
        Backends *where = &locker->backends;

        r->starter = h;
        r->starter_boot = h->boot;
        /* Unlike a real one, a simulated guest can migrate with its disks while the lookup is in progress. */
        if (b->starter || lock == START_LOCK_NONE) {
                on_locked(b->starter || r->domain->has_migrated ? "busy" : NULL, r);
                return;
        }
        b->starter = r;
        const FenceRequest request = fence_request_of(r->domain, h);
        const LockSet set = inventory_lock_set(&locker->inventory, &request);
        const AbsenceRequest start_lock = { .uuids = set.uuids,
                .n_uuids = set.n,
                .deadline_usec = ABSENCE,
                .skipped = UINT64_C(1) << h->number,
                .lock_start = true,
                .needs_reply = lock == START_LOCK_ALL_HOSTS,
                .done = on_locked,
                .userdata = r };
        if (absence_new(where, &start_lock, &r->absence) < 0)
                on_locked("busy", r);
}

static void on_result(World *w, Host *from, Host *to, const void *message) {
        const Result *result = message;
        SimRequest *r = find(&result->about);

        if (!r || is_lost(w, r))
                return;
        r->round++;
        if (r->decision.action != ACTION_REBOOT || result->event.result != WORKER_OFF_PROVEN) {
                finish_operation(w, r, &result->event);
                return;
        }
        const Domain *d = r->domain;
        r->had_migrated = result->event.act.migration;
        start(w, r, from,
                decision_restart_lock(!d->disks || d->has_migrated, d->disks & ~(1U << from->number)));
}

static void report_kill(World *w, const Kill *k, WorkerResult what, PowerState power, bool migration) {
        const Result result = { k->request.about,
                { .result = what, .power = power, .act.migration = migration } };

        if (k->from == k->host)
                on_result(w, k->host, k->from, &result);
        else
                network_send(w, k->host, k->from, on_result, &result, sizeof(result));
}

/* Clock offsets are only as accurate as the message latency, hence the tolerance. */
static void check_kill(World *w, const Kill *k, const Instance *c) {
        if (c->born_usec > k->request.asked + QUERY_TIMEOUT && !c->arrived)
                report_violation(w, k->request.domain, k->request.asked,
                        "an instance that started after the request was killed");
        if (events_now(w->events) > k->request.deadline)
                report_violation(w, k->request.domain, k->request.asked,
                        "a kill began after the deadline of its request");
}

static void begin_kill(World *w, const Kill *k, Instance *c) {
        Instance *other =
                c->migration ? find_migration_end(k->request.domain, c->migration, INSTANCE_INCOMING) : NULL;

        check_kill(w, k, c);
        trace_add(w, k->request.domain, k->host, "is killed");
        const FenceRequest request = fence_request_of(k->request.domain, k->host);
        peers_record_kill(w, k->host, &request);
        if (other)
                set_instance_state(w, k->request.domain, other, INSTANCE_NONE);
        c->migration = 0;
        c->dying = true;
}

static void confirm_off(World *w, const Kill *k, Instance *saved) {
        const Lookup here =
                lookup_on_host(k->request.domain, k->request.domain->uuids[k->request.uuid], k->host);

        if (!resolve_is_off(&here) && !k->request.discards) {
                report_kill(w, k, WORKER_FAILED, POWER_NOT_HERE, false);
                return;
        }
        if (saved)
                set_instance_state(w, k->request.domain, saved, INSTANCE_NONE);
        report_kill(w, k, WORKER_ALREADY_OFF, POWER_OFF, false);
}

/* Like fenced-worker, waits for an incoming migration, and for a source that has sent all its memory. */
static void work(void *userdata, void *data) {
        Kill *k = data, *next;
        World *w = userdata;
        Instance *c = find_instance(k->request.domain, k->host->number);

        if (!k->host->powered || k->host->boot != k->boot)
                return;
        if (k->request.domain->definitions[k->host->number].uuid != k->request.uuid)
                c = NULL;
        if (k->dies) {
                if (!c || !c->dying) /* shut down for maintenance */
                        return;
                bool single = c->single;
                set_instance_state(w, k->request.domain, c, INSTANCE_NONE);
                if (k->request.wish == ACTION_REBOOT)
                        hold_restart(w, k->request.domain, k->host, k->request.uuid);
                report_kill(w, k, WORKER_OFF_PROVEN, POWER_OFF, !single);
                return;
        }
        bool later = c && !c->arrived &&
                     c->born_usec + (uint64_t) k->host->offset > k->request.received_usec,
             late = lease_deadline(&k->request.lease, k->host->incarnation) < local_clock(w, k->host);
        if (k->request.wish == ACTION_OFF && !late)
                cancel_restart(w, k->request.domain, k->host);
        if (!c || c->state == INSTANCE_SAVED || later || late) {
                if (later || late)
                        report_kill(w, k, later ? WORKER_FAILED : WORKER_CANCELLED, POWER_ON, false);
                else
                        confirm_off(w, k, c);
                return;
        }
        next = xzalloc(sizeof(*next));
        *next = *k;
        if (!c->dying && c->state == INSTANCE_RUNNING) {
                begin_kill(w, k, c);
                next->dies = true;
        }
        events_add(w->events, next->dies ? random_between(w->events, 5 * MSEC, 300 * MSEC) : 20 * MSEC, work,
                w, next);
}

static void on_kill_request(World *w, Host *from, Host *to, const void *message) {
        Kill k = { .request = *(const KillRequest *) message, .from = from, .host = to, .boot = to->boot };

        work(w, &k);
}

static void send_kill(World *w, SimRequest *r, Host *to) {
        const Clocks *c = &r->host->clocks[to->number];
        uint64_t now = local_clock(w, r->host);
        const KillRequest o = { .about = { r, r->number, r->round },
                .domain = r->domain,
                .uuid = r->uuid,
                .discards = r->decision.discards,
                .wish = r->wish,
                .lease = { to->incarnation, clocks_earliest(c, now), r->deadline - events_now(w->events) },
                .received_usec = clocks_latest(c, r->asked + (uint64_t) r->host->offset),
                .asked = r->asked,
                .deadline = r->deadline };

        set_timer(w, r, r->deadline - events_now(w->events) + 1, on_wait_over);
        if (to == r->host)
                on_kill_request(w, r->host, to, &o);
        else
                network_send(w, r->host, to, on_kill_request, &o, sizeof(o));
}

/* --- decision steps --- */

static void execute(World *w, SimRequest *r, Step step) {
        const Decision *d = &r->decision;

        if (step == STEP_LOCATE || step == STEP_VERIFY)
                query_all(w, r);
        else if (step == STEP_RETRY)
                set_timer(w, r, d->retry_usec - events_now(w->events), on_wait_over);
        else if (step == STEP_PROVE)
                prove_absence(w, r);
        else if (step == STEP_REPLY_OFF)
                reply_off(w, r, d->killed ? COUNT_OFF_AFTER_KILL : COUNT_OFF_BY_ABSENCE);
        else if (step != STEP_OPERATE && step != STEP_REPLY_STATUS)
                end(w, r, COUNT_GIVEN_UP);
        else if (d->action == ACTION_OFF || d->action == ACTION_REBOOT)
                send_kill(w, r, &w->hosts[d->index]);
        else if (r->lookups[d->index].power == POWER_ON)
                end(w, r, COUNT_ON);
        else if (d->action == ACTION_ON)
                start(w, r, &w->hosts[d->index], d->lock);
        else
                reply_off(w, r, COUNT_OFF_BY_DISKS);
}

/* Finds the domain that the target stands for. Returns false if there is none, or the host's groups cannot fence it. */
static bool identify(SimRequest *r, const Located *l) {
        const Lookup *found =
                l->outcome == RESOLVE_FOUND || l->outcome == RESOLVE_TWICE ? &l->lookups[l->index] : NULL;
        CachedLocation known;

        if (!found && r->decision.step == STEP_VERIFY)
                return true;
        if (!found && !inventory_find(&r->host->inventory, r->target, &known))
                return wire_is_uuid(r->target) &&
                       policy_is_fenceable(r->host->policy, &(PolicyDomain){ "", r->target, "" });
        found = found ?: &known.domain;
        r->uuid = uuid_index(r->domain, found->uuid);
        r->name = r->domain->names[strcmp(found->name, r->domain->names[0]) != 0];
        return policy_is_fenceable(
                r->host->policy, &(PolicyDomain){ found->name, found->uuid, found->labels });
}

static LookupKind lookup_on_silent(World *w, const SimRequest *r, const Host *peer) {
        if (!is_down(w, r->host, peer) || !down_covers_target(w, r->host, peer, r->target))
                return LOOKUP_UNREACHABLE;
        /* Only the absence proof finds a domain that the peer has not listed. */
        const PolicyDomain there = describe(r->domain, &r->domain->definitions[peer->number]);
        if (peer_of(r->host, peer) && strcmp(r->target, there.uuid) == 0 &&
                inventory_count(&r->host->inventory, peer->number + 1, there.uuid, DOMAIN_PRESENT) > 0)
                check_stopped(w, r->host, peer, r->domain);
        return LOOKUP_NOT_FOUND;
}

static void end_round(World *w, SimRequest *r) {
        Located l = { .lookups = r->lookups, .n = w->n_hosts, .known = true };

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (r->lookups[i].kind == LOOKUP_PENDING)
                        r->lookups[i].kind = lookup_on_silent(w, r, &w->hosts[i]);
        r->round++;
        l.outcome = resolve_decide(r->lookups, l.n, &l.index);
        if (w->administered && !identify(r, &l)) {
                end(w, r, COUNT_GIVEN_UP);
                return;
        }
        r->proven = 0;
        inventory_annotate(&r->host->inventory, r->name, r->domain->uuids[r->uuid], r->lookups, l.n);
        if (w->administered)
                l.has_namesake =
                        inventory_has_namesake(&r->host->inventory, r->target, r->domain->uuids[r->uuid]);
        execute(w, r, decision_located(&r->decision, &l, events_now(w->events)));
}

SimRequest *requests_new(void) {
        return xzalloc(REQUESTS_MAX * sizeof(SimRequest));
}

static void receive(
        World *w, Host *h, Domain *d, const Definition *definition, Action action, uint64_t timeout_usec) {
        SimRequest *r = w->requests;

        while (r < w->requests + REQUESTS_MAX && r->number)
                r++;
        if (r == w->requests + REQUESTS_MAX || !h->powered || h == w->voter || d->is_left_alone)
                return;
        *r = (SimRequest){ .world = w,
                .number = ++w->number,
                .host = h,
                .incarnation = h->incarnation,
                .domain = d,
                .name = d->names[definition->name],
                .uuid = definition->uuid,
                .asked = events_now(w->events),
                .deadline = events_now(w->events) + timeout_usec };
        r->target = w->administered && random_percent(w->events, 60) ? r->name : d->uuids[r->uuid];
        r->wish = action;
        if (action == ACTION_OFF)
                d->off_asked_usec = r->asked;
        r->decision = (Decision){ .action = action,
                .has_peers = true,
                .may_move = true,
                .deadline_usec = r->deadline,
                .jitter_usec = random_below(w->events, 256) * MSEC };
        w->counts[COUNT_REQUESTS]++;
        trace_add(w, d, h,
                action == ACTION_ON       ? "receives a start request"
                : action != ACTION_STATUS ? "receives a fence request"
                                          : "receives a status request");
        query_all(w, r);
}

void request_begin(World *w, Host *h, Domain *d, const Definition *definition, uint64_t timeout_usec) {
        static const Action actions[] = { ACTION_STATUS, ACTION_STATUS, ACTION_STATUS, ACTION_STATUS,
                ACTION_OFF, ACTION_OFF, ACTION_REBOOT, ACTION_ON };
        size_t n = ELEMENTSOF(actions) - (d->number % 4 == 3 ? 0 : 2);

        receive(w, h, d, definition, actions[random_below(w->events, n)], timeout_usec);
}

void request_reboot(World *w, Host *h, Domain *d) {
        receive(w, h, d, &d->definitions[h->number], ACTION_REBOOT, SEC);
}
