/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Collects from every backend what the lookup of an off request would find, for all group members at once. Changes
 * nothing. Each backend gets one task at a time, so that its other workers remain available for fencing:
 *
 *   1. LIST, which also checks that the backend could stop a domain
 *   2. PING, if it is a remote backend, whose list can hide failures
 *   3. RESOLVE for some members, stopped ones first; the others are judged by the lists
 *   4. LIST_SHARED, if whether "off" can be confirmed depends on the disks
 *   5. once all backends have finished, RESOLVE again for the members that two hosts were running. They may have migrated in between */

#include "request/pipeline.h"

enum { SURVEY_PROBES_MAX = 64 }; /* RESOLVE tasks for each backend */

typedef struct SurveyDomain {
        const WorkerRecord *record;
        bool is_member;
        bool is_shared; /* valid with SurveyPart.knows_shared */
        bool still_runs_twice; /* its CPUs were running here and on another host, and afterwards here again */
        WorkerEvent *probe; /* the result of RESOLVE, or NULL */
} SurveyDomain;

typedef enum SurveyState {
        SURVEY_FAILED = 0, /* `error` says why */
        SURVEY_TIMED_OUT,
        SURVEY_DOWN, /* a peer that is known to be down */
        SURVEY_LISTED,
} SurveyState;

typedef enum SurveyPhase {
        PHASE_LIST = 0,
        PHASE_PING,
        PHASE_PROBE,
        PHASE_SHARED,
        PHASE_RECHECK
} SurveyPhase;

typedef struct Survey Survey;

/* The results of one backend. */
typedef struct SurveyPart {
        Backend *backend;
        SurveyState state;
        char error[WORKER_MESSAGE_SIZE]; /* with SURVEY_LISTED: why the PING failed, or "" */
        EngineProblem problem; /* behind that error */
        char read_only[WORKER_MESSAGE_SIZE]; /* why it could not stop a domain, or "" */
        bool knows_shared;
        bool lacks_corosync; /* valid with knows_shared and EndedHereSec= */
        SurveyDomain *domains; /* sorted by name */
        size_t n_domains;

        /* private */
        Survey *survey;
        SurveyPhase phase;
        Task *task;
        uint64_t task_usec;
        WorkerRecord *records;
        SurveyDomain **by_uuid, *probed;
        size_t n_probes, next_probe;
} SurveyPart;

typedef void (*SurveyDone)(void *userdata);

struct Survey {
        Dispatcher *dispatcher;
        Policy *policy; /* of when the survey began */
        bool hook_is_active; /* likewise */
        SurveyPart parts[BACKENDS_MAX];
        size_t n;

        /* private */
        bool has_peers;
        uint64_t timeout_usec;
        sd_event_source *timer;
        SurveyDone done;
        void *userdata;
};

/* Calls `done` once, within the timeout and never before it returns. The caller frees the survey. */
int survey_new(Dispatcher *dispatcher, uint64_t timeout_usec, SurveyDone done, void *userdata, Survey **ret);
Survey *survey_free(Survey *s);
DEFINE_CLEANUP(Survey *, survey_free)

/* Finds a domain by name or UUID, or returns NULL. ret_ambiguous: whether several have that name. */
const SurveyDomain *survey_find(const SurveyPart *part, const char *target, bool *ret_ambiguous);

/* The first other host that was also running this domain of the part in both lookups, or NULL. */
const SurveyPart *survey_find_second_instance(const SurveyPart *part, const SurveyDomain *d);

/* The state of the part now. A peer that has stopped being down since the survey began was not asked, and counts as timed out. */
SurveyState survey_state(const SurveyPart *part);

/* True for an engine or for fence agents, which know a domain's state on all of their hosts. */
bool survey_is_remote(const SurveyPart *part);
