/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Carries requests out as context.c does, with what really decides: resolve.c, absence.c, clocks.c and fence-history.c. Checks each answer. */

#include "backends/absence.h"
#include "backends/resolve.h"
#include "world.h"

#include <stdio.h>
#include <string.h>

enum { REQUESTS_MAX = 256, TWICE_MAX = 20 };

#define PATIENCE (300 * MSEC) /* for one answer */
#define ABSENCE  (3 * SEC)

struct Case {
        World *world;
        uint64_t number; /* 0: free */
        Host *host;
        uint64_t incarnation;
        Domain *domain;
        bool kills;
        uint64_t asked, deadline; /* true time */
        uint64_t round, sent;
        unsigned n_twice; /* it was found in two places so often */
        Lookup lookups[WORLD_HOSTS_MAX];
        Absence *absence;
};

/* Which request, and which step of it. */
typedef struct Reference {
        Case *request;
        uint64_t number, round;
} Reference;

typedef struct Question {
        Reference about;
        unsigned domain;
} Question;

typedef struct Answer {
        Reference about;
        Lookup lookup;
        uint64_t when; /* by the clock of the host that answers */
} Answer;

typedef struct KillOrder {
        Reference about;
        Domain *domain;
        Lease lease;
        uint64_t asked_usec; /* by the clock of the host that gets it */
        uint64_t asked, deadline; /* true time, to check it */
} KillOrder;

typedef enum Killed {
        KILLED_NOTHING = 0, /* it was not there any more */
        KILLED_SPARED, /* it was started since the request */
        KILLED_COPY, /* there may be a second one */
        KILLED_RUN, /* nothing is left of it */
} Killed;

typedef struct Result {
        Reference about;
        Killed killed;
} Result;

typedef struct Kill {
        KillOrder request;
        Host *from, *host;
        uint64_t boot;
        bool dies;
} Kill;

static void blame(World *w, const Domain *d, uint64_t since, const char *wrong) {
        if (w->wrong)
                return;
        w->wrong = wrong;
        w->victim = d;
        w->since_usec = since;
}

static Case *find(const Reference *a) {
        Case *r = a->request;

        return r->number == a->number && r->round == a->round ? r : NULL;
}

static void end(World *w, Case *r, Count count) {
        w->counts[count]++;
        r->absence = absence_free(r->absence);
        r->number = 0;
}

void requests_end(World *w) {
        for (size_t i = 0; i < REQUESTS_MAX; i++)
                absence_free(w->requests[i].absence);
}

static bool is_lost(World *w, Case *r) {
        if (r->host->powered && r->host->incarnation == r->incarnation &&
                events_now(w->events) <= r->deadline)
                return false;
        end(w, r, events_now(w->events) > r->deadline ? COUNT_GIVEN_UP : COUNT_LOST);
        return true;
}

/* What the worker of a host says. Here it always knows that a domain has moved with its disks. In truth, there are
 * exceptions: see fence-virt-hook(8). */
static Lookup look(const Domain *d, const Host *h) {
        const Copy *c = find_copy((Domain *) d, h->number);
        Lookup a = { .kind = LOOKUP_FOUND, .power = POWER_ON };

        (void) snprintf(a.uuid, sizeof(a.uuid), "%u", d->number);
        if (c && c->state != COPY_SAVED)
                a.arrives = c->state == COPY_WAITS || c->state == COPY_COMPLETE;
        else if (d->disks & 1U << h->number) {
                a.power = POWER_OFF;
                a.arrives = d->disks != 1U << h->number;
        } else if (c || d->home == h->number)
                a.power = POWER_NOT_HERE;
        else
                a.kind = LOOKUP_NOT_FOUND;
        return a;
}

static void ask_all(World *w, Case *r);
static void end_round(World *w, Case *r);

static void on_wait_over(void *userdata, void *data) {
        Case *r = find(data);

        if (r && !is_lost(userdata, r))
                ask_all(userdata, r);
}

static void come_back(World *w, Case *r, uint64_t delay, EventHandler handler) {
        Reference *about = fresh(sizeof(*about));

        *about = (Reference){ r, r->number, r->round };
        events_add(w->events, delay, handler, w, about);
}

static void on_patience_over(void *userdata, void *data) {
        Case *r = find(data);

        if (r && !is_lost(userdata, r))
                end_round(userdata, r);
}

static void take_answer(World *w, Case *r, const Host *from, const Answer *a) {
        Lookup *s = &r->lookups[from->number];

        if (s->kind != LOOKUP_PENDING)
                return;
        if (r->host->boots[from->number] != from->boot) /* host_lose() forgets them */
                r->host->clocks[from->number] = (Clocks){};
        r->host->boots[from->number] = from->boot;
        clocks_compare(&r->host->clocks[from->number], r->sent, a->when, a->when, local_clock(w, r->host));
        *s = a->lookup;
        s->other_host = from != r->host;
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (r->lookups[i].kind == LOOKUP_PENDING)
                        return;
        end_round(w, r);
}

static void on_answer(World *w, Host *from, Host *to, const void *message) {
        const Answer *a = message;
        Case *r = find(&a->about);

        if (r && !is_lost(w, r))
                take_answer(w, r, from, a);
}

static void on_question(World *w, Host *from, Host *to, const void *message) {
        const Question *q = message;
        const Answer a = { q->about, look(&w->domains[q->domain], to), local_clock(w, to) };

        post(w, to, from, on_answer, &a, sizeof(a));
}

static void ask_all(World *w, Case *r) {
        const Question q = { { r, r->number, ++r->round }, r->domain->number };

        r->sent = local_clock(w, r->host);
        come_back(w, r, PATIENCE, on_patience_over);
        for (unsigned i = 0; i < w->n_hosts; i++) {
                r->lookups[i] = (Lookup){ .other_host = &w->hosts[i] != r->host };
                if (r->lookups[i].other_host)
                        post(w, r->host, &w->hosts[i], on_question, &q, sizeof(q));
        }
        const Answer own = { q.about, look(r->domain, r->host), r->sent };
        take_answer(w, r, r->host, &own);
}

/* --- an answer --- */

static void check_off(World *w, const Case *r) {
        const Domain *d = r->domain;

        if (d->lives && d->lives_since <= r->asked)
                blame(w, d, r->asked, "\"off\" was said of a guest that ran all the time");
        for (size_t i = 0; i < COPIES_MAX && r->kills; i++)
                if (d->copies[i].born_usec <= r->asked &&
                        (d->copies[i].state == COPY_SAVED || (d->lives && d->copies[i].state == COPY_RUNS)))
                        blame(w, d, r->asked, "\"fenced\" was said, but memory of before is left");
}

static void answer_off(World *w, Case *r, Count how) {
        check_off(w, r);
        w->counts[how]++;
        end(w, r, COUNT_OFF);
}

static void on_absence(const char *why, void *userdata) {
        Case *r = userdata;
        World *w = r->world;

        r->absence = NULL;
        if (is_lost(w, r))
                return;
        if (why) {
                come_back(w, r, 200 * MSEC, on_wait_over);
                return;
        }
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (history_is_off(&r->host->history, i + 1)) {
                        w->counts[COUNT_OFF_WITH_HOST_STATE]++;
                        break;
                }
        answer_off(w, r, COUNT_OFF_BY_ABSENCE);
}

static void prove_absence(World *w, Case *r) {
        char uuid[1][WORKER_UUID_SIZE] = {};

        (void) snprintf(uuid[0], sizeof(uuid[0]), "%u", r->domain->number);
        if (absence_new(&r->host->backends, uuid, 1, ABSENCE, NULL, on_absence, r, &r->absence) < 0)
                come_back(w, r, 200 * MSEC, on_wait_over);
}

/* --- a kill --- */

static void on_result(World *w, Host *from, Host *to, const void *message) {
        const Result *result = message;
        Case *r = find(&result->about);

        if (!r || is_lost(w, r))
                return;
        if (result->killed == KILLED_SPARED)
                end(w, r, COUNT_SPARED);
        else if (result->killed == KILLED_RUN)
                answer_off(w, r, COUNT_OFF_AFTER_KILL);
        else
                ask_all(w, r);
}

static void report_kill(World *w, const Kill *k, Killed killed) {
        const Result result = { k->request.about, killed };

        if (k->from == k->host)
                on_result(w, k->host, k->from, &result);
        else
                post(w, k->host, k->from, on_result, &result, sizeof(result));
}

/* The clocks of two hosts are compared as well as messages are fast. */
static void check_kill(World *w, const Kill *k, const Copy *c) {
        if (c->born_usec > k->request.asked + PATIENCE && !c->arrived)
                blame(w, k->request.domain, k->request.asked,
                        "a run was killed that began after the request");
        if (events_now(w->events) > k->request.deadline)
                blame(w, k->request.domain, k->request.asked,
                        "a kill began after the deadline of its request");
}

static void begin_kill(World *w, const Kill *k, Copy *c) {
        Copy *other = c->migration ? find_end(k->request.domain, c->migration, COPY_WAITS) : NULL;

        check_kill(w, k, c);
        tell(w, k->request.domain, k->host, "is killed");
        if (other)
                change_copy(w, k->request.domain, other, COPY_NONE);
        c->migration = 0;
        c->dying = true;
}

/* It does not run here. */
static Killed see_it_off(World *w, const Kill *k, Copy *saved) {
        const Lookup here = look(k->request.domain, k->host);

        if (here.power != POWER_OFF || here.arrives)
                return KILLED_NOTHING;
        if (saved)
                change_copy(w, k->request.domain, saved, COPY_NONE);
        return KILLED_RUN;
}

/* As fenced-worker: an arriving guest is waited for, and so is one that has sent its memory. */
static void work(void *userdata, void *data) {
        Kill *k = data, *next;
        World *w = userdata;
        Copy *c = find_copy(k->request.domain, k->host->number);

        if (!k->host->powered || k->host->boot != k->boot)
                return;
        if (k->dies) {
                Killed killed = c->single ? KILLED_RUN : KILLED_COPY;

                change_copy(w, k->request.domain, c, COPY_NONE);
                report_kill(w, k, killed);
                return;
        }
        bool later = c && !c->arrived && c->born_usec + (uint64_t) k->host->offset > k->request.asked_usec,
             late = lease_deadline(&k->request.lease, k->host->incarnation) < local_clock(w, k->host);
        if (!c || c->state == COPY_SAVED || later || late) {
                report_kill(w, k, later ? KILLED_SPARED : late ? KILLED_NOTHING : see_it_off(w, k, c));
                return;
        }
        next = fresh(sizeof(*next));
        *next = *k;
        if (!c->dying && c->state == COPY_RUNS) {
                begin_kill(w, k, c);
                next->dies = true;
        }
        events_add(
                w->events, next->dies ? between(w->events, 5 * MSEC, 300 * MSEC) : 20 * MSEC, work, w, next);
}

static void on_order(World *w, Host *from, Host *to, const void *message) {
        Kill k = { .request = *(const KillOrder *) message, .from = from, .host = to, .boot = to->boot };

        work(w, &k);
}

static void fence_request_kill(World *w, Case *r, Host *to) {
        const Clocks *c = &r->host->clocks[to->number];
        uint64_t now = local_clock(w, r->host);
        const KillOrder o = { .about = { r, r->number, r->round },
                .domain = r->domain,
                .lease = { to->incarnation, clocks_earliest(c, now), r->deadline - events_now(w->events) },
                .asked_usec = clocks_latest(c, r->asked + (uint64_t) r->host->offset),
                .asked = r->asked,
                .deadline = r->deadline };

        come_back(w, r, 2 * SEC, on_wait_over);
        if (to == r->host)
                on_order(w, r->host, to, &o);
        else
                post(w, r->host, to, on_order, &o, sizeof(o));
}

/* --- what is next? --- */

static void act(World *w, Case *r, size_t at) {
        if (!r->kills)
                end(w, r, COUNT_ON);
        else
                fence_request_kill(w, r, &w->hosts[at]);
}

static void end_round(World *w, Case *r) {
        size_t at = 0;

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (r->lookups[i].kind == LOOKUP_PENDING)
                        r->lookups[i].kind = history_is_off(&r->host->history, i + 1) ? LOOKUP_NOT_FOUND
                                                                                      : LOOKUP_UNREACHABLE;
        r->round++;
        switch (resolve_decide(r->lookups, w->n_hosts, &at)) {
        case RESOLVE_TWICE:
                if (++r->n_twice > TWICE_MAX)
                        act(w, r, at);
                else
                        come_back(w, r, 200 * MSEC, on_wait_over);
                break;
        case RESOLVE_FOUND:
                if (r->lookups[at].power == POWER_ON || (resolve_is_off(&r->lookups[at]) && r->kills))
                        act(w, r, at);
                else if (resolve_is_off(&r->lookups[at]))
                        answer_off(w, r, COUNT_OFF_BY_DISKS);
                else
                        prove_absence(w, r);
                break;
        case RESOLVE_NOT_FOUND:
                prove_absence(w, r);
                break;
        default:
                come_back(w, r, 100 * MSEC, on_wait_over);
        }
}

Case *requests_new(void) {
        return fresh(REQUESTS_MAX * sizeof(Case));
}

void ask(World *w) {
        Host *h = &w->hosts[chance(w->events, w->n_hosts)];
        unsigned hot = percent(w->events, 80) && w->n_domains > 8 ? 8 : w->n_domains;

        for (size_t i = 0; i < REQUESTS_MAX && h->powered; i++) {
                Case *r = &w->requests[i];

                if (r->number)
                        continue;
                *r = (Case){ .world = w,
                        .number = ++w->number,
                        .host = h,
                        .incarnation = h->incarnation,
                        .domain = &w->domains[chance(w->events, hot)],
                        .kills = percent(w->events, 40),
                        .asked = events_now(w->events) };
                r->deadline = r->asked +
                              between(w->events, 10 * MSEC, percent(w->events, 50) ? 500 * MSEC : 20 * SEC);
                w->counts[COUNT_REQUESTS]++;
                tell(w, r->domain, h, r->kills ? "is asked to fence it" : "is asked whether it runs");
                ask_all(w, r);
                return;
        }
}
