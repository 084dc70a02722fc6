/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/assessment.h"
#include "qemu/stop-rule.h"
#include "request/authorization.h"
#include "request/witnesses.h"

#include <stdio.h>

/* Why POWER_NOT_HERE was assumed for a stopped domain. */
typedef enum Guess {
        GUESS_NONE = 0,
        GUESS_UNEXAMINED, /* its disks are unknown */
        GUESS_STOPPED_LONG_AGO, /* it counts as off only just after its stop, whose time is unknown */
} Guess;

/* The lookup of one target, as far as the survey tells. */
typedef struct TargetLookup {
        const Survey *survey;
        const char *target;
        const SurveyDomain *domains[BACKENDS_MAX]; /* NULL where it is not listed */
        Lookup lookups[BACKENDS_MAX];
        Guess guesses[BACKENDS_MAX];
} TargetLookup;

/* What a lookup would report once the domain has stopped. */
static void set_stopped(TargetLookup *lookup, size_t i, bool just_now) {
        const Survey *survey = lookup->survey;
        const Settings *settings = survey->dispatcher->rules.settings;
        const SurveyPart *part = &survey->parts[i];
        StopFacts facts = {
                .is_only_host = settings->only_host && !part->backend->type->is_peer,
                .has_local_disks = part->knows_shared && !lookup->domains[i]->is_shared,
                .has_ended_here = settings->ended_here_usec > 0 && survey->hook_is_active,
                .corosync = part->lacks_corosync ? PRESENCE_NO : PRESENCE_UNKNOWN,
        };
        bool is_off_at_first = stop_counts_as_off(&facts);

        /* The time of an earlier stop is not known here. */
        if (!just_now)
                facts.has_ended_here = false;
        bool is_off = survey_is_remote(part) || stop_counts_as_off(&facts);

        lookup->lookups[i].power = is_off ? POWER_OFF : POWER_NOT_HERE;
        lookup->lookups[i].migration = false;
        if (is_off)
                lookup->guesses[i] = GUESS_NONE;
        else if (!part->knows_shared)
                lookup->guesses[i] = GUESS_UNEXAMINED;
        else
                lookup->guesses[i] = is_off_at_first ? GUESS_STOPPED_LONG_AGO : GUESS_NONE;
}

static void apply_probe(Lookup *found, const WorkerEvent *probe) {
        found->kind = probe->result == WORKER_FOUND       ? LOOKUP_FOUND
                      : probe->result == WORKER_NOT_FOUND ? LOOKUP_NOT_FOUND
                      : probe->result == WORKER_AMBIGUOUS ? LOOKUP_AMBIGUOUS
                                                          : LOOKUP_UNREACHABLE;
        found->power = found->kind == LOOKUP_FOUND ? (PowerState) probe->power : POWER_UNKNOWN;
        lookup_take_report(found, &probe->resolve);
}

static void look_up(TargetLookup *lookup, size_t i) {
        const SurveyPart *part = &lookup->survey->parts[i];
        bool ambiguous = false;
        const SurveyDomain *d =
                part->state == SURVEY_LISTED ? survey_find(part, lookup->target, &ambiguous) : NULL;
        Lookup *found = &lookup->lookups[i];

        lookup->domains[i] = d;
        lookup->guesses[i] = GUESS_NONE;
        *found = (Lookup){ .kind = survey_state(part) < SURVEY_DOWN ? LOOKUP_UNREACHABLE
                                   : ambiguous                      ? LOOKUP_AMBIGUOUS
                                   : d                              ? LOOKUP_FOUND
                                                                    : LOOKUP_NOT_FOUND,
                .node = part->backend->node,
                .other_host = part->backend->type->is_peer };
        if (!d || ambiguous)
                return;
        memcpy(found->name, d->record->name, sizeof(found->name));
        memcpy(found->uuid, d->record->uuid, sizeof(found->uuid));
        memcpy(found->labels, d->record->labels, sizeof(found->labels));
        if (d->probe)
                apply_probe(found, d->probe);
        else if (part->error[0])
                found->power = POWER_UNKNOWN;
        else if (d->record->state == WORKER_STATE_RUNNING)
                found->power = POWER_ON;
        else
                set_stopped(lookup, i, false);
}

static DryRun run_once(TargetLookup *lookup) {
        return dry_run(&lookup->survey->dispatcher->inventory, lookup->survey->policy, lookup->target,
                lookup->lookups, lookup->survey->n);
}

/* For a request that fails: true if it would succeed, had the disks turned out to be local. */
static bool fails_by_guess(const TargetLookup *lookup) {
        TargetLookup local = *lookup;
        bool guessed = false;

        for (size_t i = 0; i < lookup->survey->n; i++)
                if (lookup->guesses[i] != GUESS_NONE) {
                        local.lookups[i].power = POWER_OFF;
                        guessed = true;
                }
        return guessed && prediction_is_success(run_once(&local).prediction);
}

static Answer because(
        Assessment *a, Answer answer, MemberCause cause, const char *subject, const char *detail) {
        a->cause = cause;
        (void) snprintf(
                a->detail, sizeof(a->detail), "%.200s%s%.300s", subject, subject[0] ? ": " : "", detail);
        return answer;
}

static const char *message_of(const TargetLookup *lookup, size_t i) {
        const SurveyDomain *d = lookup->domains[i];

        return d && d->probe && d->probe->message[0] ? d->probe->message : lookup->survey->parts[i].error;
}

static Answer judge_unreachable(const TargetLookup *lookup, size_t i, Assessment *a) {
        const SurveyPart *part = &lookup->survey->parts[i];
        const char *address = part->backend->address;

        if (survey_state(part) == SURVEY_TIMED_OUT)
                return because(
                        a, ANSWER_UNKNOWN, MEMBER_CAUSE_UNREACHABLE, address, "did not answer in time");
        if (part->state == SURVEY_FAILED)
                return because(a, ANSWER_NO, MEMBER_CAUSE_UNREACHABLE, address, part->error);
        return because(a,
                lookup->domains[i]->probe->result == WORKER_UNFINISHED ? ANSWER_UNKNOWN : ANSWER_NO,
                MEMBER_CAUSE_STATE_UNKNOWN, address, message_of(lookup, i));
}

static Answer judge_failure(const TargetLookup *lookup, const DryRun *run, Assessment *a) {
        const char *message = "";

        switch (run->prediction) {
        case PREDICT_NOT_FOUND:
                for (size_t i = 0; i < lookup->survey->n; i++)
                        if (lookup->domains[i])
                                message = message_of(lookup, i);
                return because(a, ANSWER_NO, MEMBER_CAUSE_ABSENT, "", message);
        case PREDICT_UNREACHABLE:
                return judge_unreachable(lookup, run->index, a);
        case PREDICT_STATE_UNKNOWN:
                return because(a, lookup->domains[run->index]->probe ? ANSWER_NO : ANSWER_UNKNOWN,
                        MEMBER_CAUSE_STATE_UNKNOWN, "", message_of(lookup, run->index));
        case PREDICT_UNCONFIRMED:
                return because(a, ANSWER_NO,
                        lookup->lookups[run->index].migration ? MEMBER_CAUSE_MAY_HAVE_MIGRATED
                                                              : MEMBER_CAUSE_SHARED_STORAGE,
                        "", message_of(lookup, run->index));
        default:
                return because(
                        a, ANSWER_NO, MEMBER_CAUSE_AMBIGUOUS, "", resolve_outcome_reason(RESOLVE_AMBIGUOUS));
        }
}

static bool has_obstacle(const SurveyDomain *d, Obstacle obstacle) {
        return d && d->probe && d->probe->resolve.obstacle == obstacle;
}

/* The decision succeeds. The backends that carry it out have conditions of their own. */
static Answer judge_execution(
        const TargetLookup *lookup, const Hosts *hosts, const DryRun *run, Assessment *a) {
        const SurveyPart *part = &lookup->survey->parts[run->index];
        const SurveyDomain *d = lookup->domains[run->index];

        if (run->prediction != PREDICT_RUNS_NOWHERE && part->backend->type->is_peer && d->record->ungated)
                return because(a, ANSWER_NO, MEMBER_CAUSE_DENIED_BY_PEER, "", part->backend->address);
        if (run->prediction == PREDICT_STOPS && part->read_only[0])
                return because(
                        a, ANSWER_NO, MEMBER_CAUSE_READ_ONLY, part->backend->address, part->read_only);
        if (has_obstacle(d, OBSTACLE_UNFENCEABLE))
                return because(a, ANSWER_NO, MEMBER_CAUSE_OFF_UNTRUSTED, "", d->probe->message);
        if (has_obstacle(d, OBSTACLE_STRAY_PROCESS))
                return because(a, ANSWER_NO, MEMBER_CAUSE_STRAY_PROCESS, "", d->probe->message);
        if (has_obstacle(d, OBSTACLE_MIGRATING))
                return because(a, ANSWER_NO, MEMBER_CAUSE_MIGRATING, "", d->probe->message);
        if (run->prediction == PREDICT_STOPS)
                return ANSWER_YES;
        if (has_obstacle(d, OBSTACLE_OFF_UNTRUSTED))
                return because(a, ANSWER_NO, MEMBER_CAUSE_OFF_UNTRUSTED, "", d->probe->message);
        for (part = lookup->survey->parts; hosts && part < lookup->survey->parts + lookup->survey->n; part++)
                if (survey_state(part) == SURVEY_DOWN &&
                        !hosts_down_covers(hosts, part->backend->node, run->domain.uuid))
                        return because(a, ANSWER_NO, MEMBER_CAUSE_UNGATED, "", part->backend->address);
        return ANSWER_YES;
}

static Answer judge(const TargetLookup *lookup, const Hosts *hosts, const DryRun *run, Assessment *a) {
        if (run->verdict != VERDICT_ALLOW)
                return because(a, ANSWER_NO,
                        run->why.by_labels_flaw ? MEMBER_CAUSE_LABELS : MEMBER_CAUSE_DENIED, "",
                        run->why.text);
        for (size_t i = 0; i < lookup->survey->n; i++)
                if (has_obstacle(lookup->domains[i], OBSTACLE_WRITES))
                        return because(a, ANSWER_NO, MEMBER_CAUSE_PENDING_WRITE, "",
                                lookup->domains[i]->probe->message);
        if (prediction_is_success(run->prediction))
                return judge_execution(lookup, hosts, run, a);
        Answer answer = judge_failure(lookup, run, a);
        if (!fails_by_guess(lookup))
                return answer;
        if (a->cause == MEMBER_CAUSE_SHARED_STORAGE && lookup->guesses[run->index] == GUESS_UNEXAMINED)
                return because(a, ANSWER_UNKNOWN, MEMBER_CAUSE_STATE_UNKNOWN, "",
                        "its disks were not examined in time");
        return ANSWER_UNKNOWN;
}

/* The instance on backend i has ended by itself. */
static Answer judge_crash(TargetLookup *lookup, const Hosts *hosts, size_t i, Assessment *a) {
        bool transient = lookup->domains[i]->record->transient;

        if (transient)
                lookup->lookups[i].kind = LOOKUP_NOT_FOUND;
        else
                set_stopped(lookup, i, true);
        const DryRun run = run_once(lookup);
        if (!transient || run.prediction != PREDICT_NOT_FOUND)
                return judge(lookup, hosts, &run, a);
        set_stopped(lookup, i, true); /* as if it had been made persistent */
        bool is_shared = lookup->lookups[i].power == POWER_NOT_HERE && lookup->guesses[i] == GUESS_NONE;
        return because(a, ANSWER_NO, MEMBER_CAUSE_TRANSIENT, "",
                is_shared ? "another host may reach its disks as well" : "");
}

/* The dead host answers for its domains once it is down. All other hosts must answer, too. */
static Answer judge_host_failure(const Survey *s, const Hosts *hosts, Assessment *a) {
        const char *why;
        Answer answer = hosts_confirms_failure(hosts, a->backend->node, &why);

        for (const SurveyPart *part = s->parts; answer != ANSWER_NO && part < s->parts + s->n; part++)
                if (survey_state(part) < SURVEY_DOWN) {
                        answer = ANSWER_NO;
                        why = "another host does not answer";
                }
        return answer == ANSWER_YES || a->cause != MEMBER_CAUSE_NONE
                       ? answer
                       : because(a, answer, MEMBER_CAUSE_HOST_FAILURE, "", why);
}

static const Backend *find_backend(const TargetLookup *lookup, const DryRun *run) {
        const Inventory *inventory = &lookup->survey->dispatcher->inventory;
        const SurveyPart *parts = lookup->survey->parts;
        const Backend *best = NULL;

        for (size_t i = 0; i < lookup->survey->n; i++)
                if (lookup->lookups[i].power == POWER_ON && i == run->index)
                        return parts[i].backend;
        for (size_t i = 0; i < lookup->survey->n; i++)
                if (lookup->lookups[i].power == POWER_ON || lookup->lookups[i].listed == LISTED_RUNNING)
                        return parts[i].backend;
        if (lookup->domains[run->index])
                return parts[run->index].backend;
        for (size_t i = 0; i < lookup->survey->n && !best && run->domain.uuid[0]; i++)
                if (lookup->domains[i] || inventory_count(inventory, parts[i].backend->node,
                                                  run->domain.uuid, DOMAIN_PRESENT) > 0)
                        best = parts[i].backend;
        return best;
}

static MemberState state_of(const TargetLookup *lookup, const DryRun *run) {
        const SurveyDomain *d = lookup->domains[run->index];

        for (size_t i = 0; i < lookup->survey->n; i++)
                if (lookup->lookups[i].power == POWER_ON)
                        return MEMBER_ON;
        if (run->prediction == PREDICT_NOT_FOUND)
                return MEMBER_ABSENT;
        if (has_obstacle(d, OBSTACLE_OFF_UNTRUSTED))
                return MEMBER_UNKNOWN;
        return prediction_is_success(run->prediction) ? MEMBER_OFF : MEMBER_UNKNOWN;
}

static bool runs_elsewhere(const TargetLookup *lookup, const DryRun *run, Assessment *a) {
        const Dispatcher *dispatcher = lookup->survey->dispatcher;
        char text[SIGHTING_TEXT_SIZE];

        if (dispatcher->sightings.n == 0 || run->verdict != VERDICT_ALLOW ||
                run->domain.kind != LOOKUP_FOUND)
                return false;
        const SightingTarget target = { policy_domain_of(&run->domain), "",
                .stop = witnesses_find_stop(dispatcher,
                        &(WitnessedLookup){ &run->domain, lookup->lookups, lookup->survey->n }) };
        const Sighting *s = sightings_object(&dispatcher->sightings, &target, clock_usec(CLOCK_REALTIME));
        if (!s)
                return false;
        sighting_describe(s, text);
        (void) because(a, ANSWER_NO, MEMBER_CAUSE_RUNS_ELSEWHERE, "", text);
        return true;
}

Assessment assess(const Survey *s, const Hosts *hosts, const char *target) {
        Assessment a = {};
        TargetLookup lookup; /* large, and only s->n entries are used */

        lookup.survey = s;
        lookup.target = target;
        for (size_t i = 0; i < s->n; i++)
                look_up(&lookup, i);
        const DryRun run = run_once(&lookup);
        if (run.prediction != PREDICT_NOT_FOUND && run.prediction != PREDICT_AMBIGUOUS) {
                memcpy(a.name, run.domain.name, sizeof(a.name));
                memcpy(a.uuid, run.domain.uuid, sizeof(a.uuid));
                a.backend = find_backend(&lookup, &run);
        }
        a.state = state_of(&lookup, &run);
        a.now = a.if_crashed =
                runs_elsewhere(&lookup, &run, &a) ? ANSWER_NO : judge(&lookup, hosts, &run, &a);
        if (a.cause == MEMBER_CAUSE_UNGATED || a.cause == MEMBER_CAUSE_RUNS_ELSEWHERE)
                a.state = MEMBER_UNKNOWN;
        if (a.now == ANSWER_YES && lookup.lookups[run.index].power == POWER_ON)
                a.if_crashed = judge_crash(&lookup, hosts, run.index, &a);
        if (hosts)
                a.if_host_dies = a.now != ANSWER_YES || !a.backend ? a.now
                                 : a.backend->off                  ? ANSWER_YES
                                                                   : judge_host_failure(s, hosts, &a);
        return a;
}
