/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The interface of a backend, which manages a set of domains, and the list of those that are configured.
 *
 * Every backend supports the tasks PING, LIST, RESOLVE (look up a domain) and ACT (change its power state). Some support more, such as
 * IDENTIFY. A task changes nothing before it is granted. Once granted, it always runs to completion. */

#include "backends/resolve.h"
#include "policy/sightings.h"
#include "protocol/wire.h"

#include <systemd/sd-event.h>

typedef struct Backend Backend;
typedef struct Task Task;

typedef struct TaskRequest {
        WorkerJobKind kind;
        /* CLOCK_MONOTONIC. The task fails unless it is granted by then */
        uint64_t deadline_usec;
        const FenceRequest *request; /* ACT */
        const char *target; /* RESOLVE, IDENTIFY; NULL for none */
        uint64_t subject; /* IDENTIFY */
        const char *domain; /* IDENTIFY: the UUID found last time; NULL for none */
        bool granted; /* ACT on a peer: may start at once */
        bool labels;
        bool macs; /* LIST, RESOLVE: see WORKER_JOB_MACS */
        bool survey; /* LIST, RESOLVE: for the health model; see WORKER_JOB_CHECK_CHANGE. A peer also describes its groups */
        /* ABSENCE: take the start lock, because the domain is about to be started elsewhere */
        bool lock_start;
        bool needs_reply; /* ABSENCE: the host must reply; being down is not enough */
        bool precedes_act; /* RESOLVE: for a request that changes the power state */
        Action fence; /* ABSENCE: ACTION_OFF or ACTION_REBOOT if the proof answers such a request */
        Trace trace; /* of the request that it serves */
        const NodeClaim *claim; /* RESOLVE: a peer that disputes it answers "ambiguous". May be NULL */
        const PeerSightings *sightings; /* RESOLVE: for a peer to adopt. May be NULL */
} TaskRequest;

typedef struct TaskHandler {
        /* Called once. The task and the records are freed when this returns. */
        void (*done)(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata);
        /* The backend has become unresponsive while the task is pending. May be NULL. */
        void (*unresponsive)(Task *t, void *userdata);
        /* ACT, ABSENCE: the task waits for task_grant(). */
        void (*ready)(Task *t, void *userdata);
        /* ACT reboot: the domain was terminated, and the task waits for task_restart(). */
        void (*dead)(Task *t, const WorkerEvent *event, void *userdata);
        /* ACT reboot: see WORKER_EVENT_PERMIT_ENDED and WORKER_EVENT_START_RECORDED. */
        void (*permit_ended)(Task *t, void *userdata);
        void (*start_recorded)(Task *t, void *userdata);
        void (*waiting)(Task *t, const char *why, void *userdata); /* ACT: see WORKER_EVENT_WAITING */
} TaskHandler;

typedef struct BackendType {
        const char *name; /* FENCE_BACKEND */
        uint32_t supported_jobs; /* 1 << WorkerJobKind for each supported kind */
        bool is_peer; /* another host, which authorizes and queues requests itself: a granted task may still wait there */
        bool is_platform; /* an engine or fence agents, whose workers serialize the operations on a domain too */
        int (*submit)(Backend *b, const TaskRequest *request, Task **ret);
        void (*grant)(Task *t);
        void (*restart)(Task *t, Restart restart, uint32_t wait_msec);
        void (*let_wait)(Task *t);
        void (*hang_up)(Task *t); /* may be NULL */
        void (*cancel)(Task *t);
        void (*free)(Backend *b);
} BackendType;

/* The first member of each backend. Read-only for other modules. */
struct Backend {
        const BackendType *type;
        unsigned n_ref;
        sd_event *event;
        char *address; /* for messages */
        bool unresponsive; /* has tasks, but does not respond */
        uint32_t node; /* node ID of a peer, otherwise 0 */
        uint64_t recovery_usec; /* if unresponsive: by when a restart should be over */
        uint64_t joined_usec; /* peers only: of its last HELLO (CLOCK_REALTIME) */
        char remedy[200]; /* peers only: advice for the operator if it is unresponsive */
        bool off; /* peers only: known to be down at the last update */
        char last_error[WORKER_MESSAGE_SIZE]; /* why the last task failed to reach it, or "" */
};

/* The first member of each backend's task. The backend frees a finished task and drops its reference. */
struct Task {
        Backend *backend; /* holds a reference */
        const TaskHandler *handler; /* NULL: cancelled or finished */
        void *userdata;
        bool granted;
        Trace trace;
};

/* Copies the address. Each task holds a reference, too. */
int backend_init(Backend *b, const BackendType *type, sd_event *event, const char *address);
Backend *backend_ref(Backend *b);
Backend *backend_unref(Backend *b);
DEFINE_CLEANUP(Backend *, backend_unref)

static inline bool backend_supports(const Backend *b, WorkerJobKind kind) {
        return b->type->supported_jobs & 1U << kind;
}

/* Never calls the handler before it returns. -EBUSY: the queue is full. -EOPNOTSUPP: unsupported kind of task. */
int task_new(Backend *b, const TaskRequest *request, const TaskHandler *handler, void *userdata, Task **ret);

/* For backends: passes the result to the handler, unless the task was cancelled. */
void task_report(Task *t, const WorkerEvent *result, const WorkerRecord *records);

/* Allows the task to change the domain. */
void task_grant(Task *t);
/* wait_msec: see WorkerGrant. */
void task_restart(Task *t, Restart restart, uint32_t wait_msec);

/* Nothing waits for the task any more. It continues without delaying others; a peer drops it unless it has started. */
void task_let_wait(Task *t);
/* The requester of a granted "on", or of a reboot that waits for its start, has gone. The task continues, but drops a start that needs an open request.
 * On a platform, this applies to every operation, which then submits its action no further time. */
void task_hang_up(Task *t);

/* The handler is no longer called. A task that was not granted has no effect. Accepts NULL, returns NULL. */
Task *task_cancel(Task *t);

/* Caches on which backend, and as which domain, a target was found by the last lookup that all backends answered.
 *
 * While the target is still that domain, a request need not wait for an unresponsive backend (resolve.h). The policy
 * also uses the entry when a lookup fails. The cache never decides what a name refers to. */
typedef struct CachedLocation {
        char target[WIRE_TARGET_MAX + 1];
        const Backend *backend; /* for comparison only */
        Lookup domain;
} CachedLocation;

enum { LOCATION_CACHE_SIZE = 1024 };

typedef struct LocationCache {
        CachedLocation *slots[LOCATION_CACHE_SIZE];
} LocationCache;

/* Evicts any entry in the same slot. */
void location_cache_store(
        LocationCache *cache, const char *target, const Backend *backend, const Lookup *domain);

void location_cache_remove(LocationCache *cache, const char *target);
void location_cache_clear(LocationCache *cache);

/* NULL on a miss. Valid until the cache is modified. */
const CachedLocation *location_cache_find(const LocationCache *cache, const char *target);

enum { BACKENDS_MAX = 49 }; /* 16 URIs, 32 hosts, and a placeholder for unlisted hosts */

typedef struct Backends {
        Backend *list[BACKENDS_MAX];
        size_t n;
        LocationCache locations;
        unsigned n_absences; /* running proofs, see absence.h */
        struct Absence *queued_absences;
} Backends;

/* Takes over the references in `list`, and clears the location cache. */
void backends_replace(Backends *backends, Backend *const *list, size_t n);

bool backends_have_peers(const Backends *backends);
/* 1 << the index of this backend, or 0 if it is not in the list. */
uint64_t backends_bit(const Backends *backends, const Backend *b);

/* CLOCK_MONOTONIC in microseconds, as of the current event loop iteration. */
uint64_t event_now(sd_event *event);

/* Adds a timer that is disabled until event_arm(). */
int event_add_timer(sd_event *event, sd_event_source **ret, uint64_t accuracy_usec,
        sd_event_time_handler_t handler, void *userdata);

/* Arms the timer to fire once at this time. */
void event_arm(sd_event_source *timer, uint64_t at_usec);

/* As sd_event_add_child() with WEXITED, but never misses the exit. The handler must free the source. */
int event_add_exit(sd_event *event, sd_event_source **source, pid_t pid, sd_event_child_handler_t handler,
        void *userdata);
