/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/survey.h"
#include "qemu/hook-state.h"
#include "request/listing.h"
#include "request/witnesses.h"

SurveyState survey_state(const SurveyPart *part) {
        return part->state == SURVEY_DOWN && !part->backend->off ? SURVEY_TIMED_OUT : part->state;
}

bool survey_is_remote(const SurveyPart *part) {
        return !(part->backend->type->supported_jobs & 1U << WORKER_JOB_ABSENCE);
}

static int compare_names(const void *a, const void *b) {
        return strcmp(((const SurveyDomain *) a)->record->name, ((const SurveyDomain *) b)->record->name);
}

static int compare_uuids(const void *a, const void *b) {
        return strcasecmp(
                (*(SurveyDomain *const *) a)->record->uuid, (*(SurveyDomain *const *) b)->record->uuid);
}

static int match_name(const void *name, const void *domain) {
        return strcmp(name, ((const SurveyDomain *) domain)->record->name);
}

static int match_uuid(const void *uuid, const void *domain) {
        return strcasecmp(uuid, (*(SurveyDomain *const *) domain)->record->uuid);
}

static SurveyDomain *find_uuid(const SurveyPart *part, const char *uuid) {
        SurveyDomain **d = bsearch(uuid, part->by_uuid, part->n_domains, sizeof(SurveyDomain *), match_uuid);

        return d ? *d : NULL;
}

const SurveyDomain *survey_find(const SurveyPart *part, const char *target, bool *ret_ambiguous) {
        *ret_ambiguous = false;
        if (part->n_domains == 0)
                return NULL;
        const SurveyDomain *d = bsearch(target, part->domains, part->n_domains, sizeof(*d), match_name);
        if (wire_is_uuid(target)) {
                const SurveyDomain *by_uuid = find_uuid(part, target);

                *ret_ambiguous = d && by_uuid && d != by_uuid;
                return by_uuid;
        }
        *ret_ambiguous =
                d && ((d > part->domains && match_name(target, d - 1) == 0) ||
                             (d + 1 < part->domains + part->n_domains && match_name(target, d + 1) == 0));
        return d;
}

static int take_list(SurveyPart *part, const WorkerRecord *records, size_t n) {
        part->records = calloc(n + 1, sizeof(*records));
        part->domains = calloc(n + 1, sizeof(*part->domains));
        part->by_uuid = calloc(n + 1, sizeof(SurveyDomain *));
        if (!part->records || !part->domains || !part->by_uuid)
                return -ENOMEM;
        if (n > 0)
                memcpy(part->records, records, n * sizeof(*records));
        for (const WorkerRecord *record = part->records; record < part->records + n; record++)
                part->domains[part->n_domains++] = (SurveyDomain){ record,
                        policy_has_member(part->survey->policy, RECORD_DOMAIN(record)) };
        qsort(part->domains, part->n_domains, sizeof(*part->domains), compare_names);
        for (size_t i = 0; i < part->n_domains; i++)
                part->by_uuid[i] = &part->domains[i];
        qsort(part->by_uuid, part->n_domains, sizeof(SurveyDomain *), compare_uuids);
        return 0;
}

static void set_error(SurveyPart *part, const char *error) {
        COPY_STRING(part->error, error[0] ? error : "does not answer");
}

static void take_probe(SurveyPart *part, const WorkerEvent *result) {
        part->probed->probe = malloc(sizeof(*result));
        if (part->probed->probe)
                *part->probed->probe = *result;
}

static void ask_witnesses(const SurveyPart *part, const WorkerEvent *probe, const WorkerRecord *interfaces) {
        const WorkerRecord *r = part->probed->record;
        Lookup domain = lookup_of_domain(r->name, r->uuid, r->labels);

        if (part->survey->has_peers || probe->result != WORKER_FOUND)
                return;
        domain.power = (PowerState) probe->power;
        lookup_take_report(&domain, &probe->resolve);
        (void) witnesses_take_lookup(part->survey->dispatcher,
                &(WitnessedLookup){ &domain, &domain, 1, interfaces, probe->n_records });
}

static void take_shared(SurveyPart *part, const WorkerEvent *result, const WorkerRecord *records) {
        part->knows_shared = true;
        part->lacks_corosync = result->backend.lacks_corosync;
        for (size_t i = 0; i < result->n_records; i++) {
                SurveyDomain *d = find_uuid(part, records[i].uuid);

                if (d)
                        d->is_shared = true;
        }
}

static void take_result(SurveyPart *part, const WorkerEvent *result, const WorkerRecord *records) {
        bool ok = result->result == WORKER_OK;

        if (part->phase == PHASE_PROBE) {
                take_probe(part, result);
                ask_witnesses(part, result, records);
        } else if (part->phase == PHASE_RECHECK)
                part->probed->still_runs_twice = result->resolve.is_executing;
        else if (part->phase == PHASE_SHARED && ok)
                take_shared(part, result, records);
        else if (part->phase != PHASE_SHARED && !ok) {
                set_error(part, result->message);
                part->problem = (EngineProblem) result->backend.problem;
        } else if (part->phase == PHASE_LIST && take_list(part, records, result->n_records) < 0)
                set_error(part, "out of memory");
        else if (part->phase == PHASE_LIST) {
                part->state = SURVEY_LISTED;
                if (!survey_is_remote(part))
                        memcpy(part->read_only, result->message, sizeof(part->read_only));
        }
}

/* Passes over the domains twice, for the stopped and then the running members. */
static SurveyDomain *next_probe(SurveyPart *part) {
        while (part->n_probes < SURVEY_PROBES_MAX && part->next_probe < 2 * part->n_domains) {
                size_t i = part->next_probe++;
                bool is_second_pass = i >= part->n_domains;
                SurveyDomain *d = &part->domains[is_second_pass ? i - part->n_domains : i];

                if (d->is_member && (d->record->state == WORKER_STATE_RUNNING) == is_second_pass) {
                        part->n_probes++;
                        return d;
                }
        }
        return NULL;
}

static bool was_executing(const SurveyPart *part, const SurveyDomain *d) {
        return d->probe && !part->error[0] && d->probe->resolve.is_executing;
}

static bool is_still_executing(const SurveyPart *part, const SurveyDomain *d) {
        return d->still_runs_twice;
}

typedef bool (*DomainTest)(const SurveyPart *part, const SurveyDomain *d);

/* If the domain passes the test on this host: the first other host on which it does so too. Otherwise NULL. */
static const SurveyPart *find_other_host(const SurveyPart *part, const SurveyDomain *d, DomainTest test) {
        const Survey *s = part->survey;

        if (!test(part, d))
                return NULL;
        for (const SurveyPart *other = s->parts; other < s->parts + s->n; other++) {
                bool are_both_local = !other->backend->type->is_peer && !part->backend->type->is_peer;

                if (other == part || are_both_local || other->n_domains == 0)
                        continue;
                const SurveyDomain *copy = find_uuid(other, d->record->uuid);
                if (copy && test(other, copy))
                        return other;
        }
        return NULL;
}

const SurveyPart *survey_find_second_instance(const SurveyPart *part, const SurveyDomain *d) {
        return find_other_host(part, d, is_still_executing);
}

static SurveyDomain *next_recheck(SurveyPart *part) {
        while (part->next_probe < part->n_domains) {
                SurveyDomain *d = &part->domains[part->next_probe++];

                if (find_other_host(part, d, was_executing))
                        return d;
        }
        return NULL;
}

/* With peers, the disks matter only while one of them does not answer. */
static bool needs_shared(const SurveyPart *part) {
        if (part->survey->has_peers || part->survey->dispatcher->rules.settings->only_host)
                return false;
        for (const SurveyDomain *d = part->domains; d && d < part->domains + part->n_domains; d++)
                if (d->is_member && (!d->probe || d->record->state == WORKER_STATE_RUNNING))
                        return true;
        return false;
}

static void on_done(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata);
static void on_unresponsive(Task *t, void *userdata);

static int part_submit(SurveyPart *part, SurveyPhase phase, TaskRequest request) {
        static const TaskHandler handler = { .done = on_done, .unresponsive = on_unresponsive };
        const Survey *s = part->survey;

        part->phase = phase;
        part->task_usec = event_now(s->dispatcher->event);
        /* A fence agent gets half of a task's time, and must not fail before the survey ends. */
        request.deadline_usec = part->task_usec + 2 * s->timeout_usec;
        return task_new(part->backend, &request, &handler, part, &part->task);
}

/* Names a group, because an engine is then asked with that group's account, as for an off request. */
static int submit_probe(SurveyPart *part, SurveyPhase phase) {
        const Policy *policy = part->survey->policy;
        const WorkerRecord *r = part->probed->record;
        const PolicyGroupSet groups = policy_groups_of(policy, RECORD_DOMAIN(r));
        FenceRequest request = {};
        const char *group = "";

        (void) policy_next_group(policy, &groups, &(size_t){ 0 }, &group);
        COPY_STRING(request.group, group);
        memcpy(request.uuid, r->uuid, sizeof(request.uuid));
        return part_submit(part, phase,
                (TaskRequest){ .kind = WORKER_JOB_RESOLVE,
                        .target = r->uuid,
                        .request = &request,
                        .survey = !part->backend->type->is_peer });
}

/* Returns true if a task was submitted. */
static bool submit_next(SurveyPart *part) {
        if (part->state != SURVEY_LISTED)
                return false;
        if (part->phase == PHASE_RECHECK) {
                part->probed = next_recheck(part);
                return part->probed && submit_probe(part, PHASE_RECHECK) >= 0;
        }
        if (part->phase == PHASE_LIST && survey_is_remote(part) &&
                part_submit(part, PHASE_PING, (TaskRequest){ .kind = WORKER_JOB_PING }) >= 0)
                return true;
        part->probed = part->phase < PHASE_SHARED ? next_probe(part) : NULL;
        if (part->probed && submit_probe(part, PHASE_PROBE) >= 0)
                return true;
        return part->phase < PHASE_SHARED && needs_shared(part) &&
               part_submit(part, PHASE_SHARED, (TaskRequest){ .kind = WORKER_JOB_LIST_SHARED }) >= 0;
}

static bool has_task(const Survey *s) {
        for (size_t i = 0; i < s->n; i++)
                if (s->parts[i].task)
                        return true;
        return false;
}

/* All parts enter PHASE_RECHECK together, when the last one has finished the earlier phases. */
static void check_finished(Survey *s) {
        if (has_task(s))
                return;
        for (SurveyPart *part = s->parts; part < s->parts + s->n; part++)
                if (part->phase != PHASE_RECHECK) {
                        part->phase = PHASE_RECHECK;
                        part->next_probe = 0;
                        (void) submit_next(part);
                }
        if (!has_task(s))
                event_arm(s->timer, 0);
}

static void on_done(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        SurveyPart *part = userdata;

        part->task = NULL;
        take_result(part, result, records);
        if (!submit_next(part))
                check_finished(part->survey);
}

/* The worker finishes a cancelled task, but no longer counts against the limit. */
static void part_cancel(SurveyPart *part) {
        if (part->task)
                task_let_wait(part->task);
        part->task = task_cancel(part->task);
}

static void part_fail(SurveyPart *part) {
        part->state = SURVEY_FAILED;
        set_error(part, part->backend->last_error);
        part_cancel(part);
}

/* A peer answers pings however busy it is. Any other backend may only be slow. */
static void on_unresponsive(Task *t, void *userdata) {
        SurveyPart *part = userdata;

        if (!part->backend->type->is_peer)
                return;
        part_fail(part);
        check_finished(part->survey);
}

/* A probe that began late has had no fair chance, so its domain is judged by the lists. */
static void part_time_out(SurveyPart *part) {
        const Survey *s = part->survey;
        bool hangs = event_now(s->dispatcher->event) - part->task_usec > s->timeout_usec / 2;

        if (part->backend->unresponsive)
                part_fail(part);
        else if (part->phase == PHASE_LIST || (part->phase == PHASE_PING && hangs))
                part->state = SURVEY_TIMED_OUT;
        else if (part->phase == PHASE_PROBE && hangs)
                take_probe(part, &(WorkerEvent){ .result = WORKER_UNFINISHED,
                                         .message = "its lookup did not finish in time" });
        part_cancel(part);
}

static void review_sightings(const Survey *s) {
        _cleanup_free_ WorkerRecord *all = NULL;
        size_t n = 0, n_answered = 0;

        for (const SurveyPart *part = s->parts; part < s->parts + s->n; part++) {
                WorkerRecord *larger = reallocarray(all, n + part->n_domains + 1, sizeof(*all));

                if (!larger)
                        return;
                all = larger;
                for (size_t i = 0; i < part->n_domains; i++)
                        all[n++] = part->records[i];
                n_answered += part->state == SURVEY_LISTED;
        }
        witnesses_review_list(s->dispatcher, all, n, n_answered == s->n);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        Survey *s = userdata;

        for (size_t i = 0; i < s->n; i++)
                if (s->parts[i].task)
                        part_time_out(&s->parts[i]);
        if (s->dispatcher->sightings.n > 0)
                review_sightings(s);
        s->done(s->userdata);
        return 0;
}

static void part_start(SurveyPart *part) {
        const Backend *backend = part->backend;
        const TaskRequest list = {
                .kind = WORKER_JOB_LIST, .labels = policy_uses_labels(part->survey->policy), .survey = true
        };

        if (backend->type->is_peer && backend->unresponsive && backend->off)
                part->state = SURVEY_DOWN;
        else if (backend->type->is_peer && backend->unresponsive)
                part_fail(part);
        else if (part_submit(part, PHASE_LIST, list) < 0)
                set_error(part, "too many requests are waiting");
}

int survey_new(
        Dispatcher *dispatcher, uint64_t timeout_usec, SurveyDone done, void *userdata, Survey **ret) {
        _cleanup_(survey_freep) Survey *s = calloc(1, sizeof(*s));
        const Backends *all = &dispatcher->backends;

        if (!s)
                return -ENOMEM;
        s->dispatcher = dispatcher;
        s->policy = policy_ref(dispatcher->rules.policy);
        s->hook_is_active = hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
        s->has_peers = backends_have_peers(all);
        s->timeout_usec = timeout_usec;
        s->done = done;
        s->userdata = userdata;
        int r = sd_event_add_time_relative(
                dispatcher->event, &s->timer, CLOCK_MONOTONIC, timeout_usec, 1, on_timer, s);
        if (r < 0)
                return r;
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->type->supported_jobs & 1U << WORKER_JOB_LIST) {
                        s->parts[s->n] = (SurveyPart){ .backend = backend_ref(all->list[i]), .survey = s };
                        part_start(&s->parts[s->n++]);
                }
        check_finished(s);
        *ret = TAKE(s, NULL);
        return 0;
}

Survey *survey_free(Survey *s) {
        if (!s)
                return NULL;
        for (SurveyPart *part = s->parts; part < s->parts + s->n; part++) {
                part_cancel(part);
                for (size_t i = 0; i < part->n_domains; i++)
                        free(part->domains[i].probe);
                free(part->domains);
                free(part->by_uuid);
                free(part->records);
                backend_unref(part->backend);
        }
        sd_event_source_disable_unref(s->timer);
        policy_unref(s->policy);
        free(s);
        return NULL;
}
