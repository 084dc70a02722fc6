/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A backend knows some domains and can change them. Each backend answers four kinds of task: are
 * you there (PING), which domains have you (LIST), where is this domain (RESOLVE), and do this to
 * it (ACT). Some can do more, for instance say which domain is at a channel. How they do it stays
 * in their folder.
 *
 * A task changes nothing before it is granted. A task that was granted is finished, whatever
 * happens. */

#include "base.h"
#include "worker-protocol.h"

#include <systemd/sd-event.h>

typedef struct Backend Backend;
typedef struct Task Task;

typedef struct TaskRequest {
        WorkerJobKind kind;
        /* CLOCK_MONOTONIC. A task that was not granted by then fails */
        uint64_t deadline_usec;
        const FenceRequest *request; /* ACT */
        const char *target; /* RESOLVE, IDENTIFY; NULL for none */
        uint64_t subject; /* IDENTIFY */
        const char *domain; /* IDENTIFY: the UUID that it was the last time; NULL for none */
        bool granted; /* ACT by another host: it may begin at once */
        bool labels;
        /* ABSENCE: the domain is about to be started somewhere else. Nobody may start it here meanwhile */
        bool claims;
        bool needs_reply; /* ABSENCE: it is not enough that the host is down */
} TaskRequest;

typedef struct TaskHandler {
        /* Called once. The task and the records are gone when this returns. */
        void (*done)(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata);
        /* The backend does not answer any more, and the task still waits. May be NULL. */
        void (*unresponsive)(Task *t, void *userdata);
        /* ACT: the task waits for task_grant(). */
        void (*ready)(Task *t, void *userdata);
        /* ACT reboot: the domain is dead. The task waits for task_restart(). power: see WORKER_EVENT_DEAD */
        void (*dead)(Task *t, PowerState power, void *userdata);
} TaskHandler;

typedef struct BackendType {
        const char *name; /* FENCE_BACKEND */
        uint32_t can; /* 1 << WorkerJobKind, for each kind that it answers */
        bool decides_again; /* it is another host: what it was told may still wait there */
        int (*submit)(Backend *b, const TaskRequest *request, Task **ret);
        void (*grant)(Task *t);
        void (*restart)(Task *t, Restart restart);
        void (*let_wait)(Task *t);
        void (*cancel)(Task *t);
        void (*free)(Backend *b);
} BackendType;

/* The first member of each backend. Others may read it. */
struct Backend {
        const BackendType *type;
        unsigned n_ref;
        sd_event *event;
        char *address; /* for messages */
        bool unresponsive; /* it has tasks, but does not answer */
        uint32_t node; /* of another host, else 0 */
        uint64_t back_usec; /* when a silent one should be back after a restart */
        char remedy[200]; /* what to do when it does not answer. Other hosts only */
        bool off; /* it was certainly off when that was asked last. Other hosts only */
        char last_error[WORKER_MESSAGE_SIZE]; /* why the last task failed to reach it, or "" */
};

/* The first member of each backend's task. The backend frees the task when it is over, and drops
 * the task's reference to itself. */
struct Task {
        Backend *backend; /* holds a reference */
        const TaskHandler *handler; /* NULL: nobody listens */
        void *userdata;
        bool granted;
};

/* Copies the address. Each task holds a reference, too. */
int backend_init(Backend *b, const BackendType *type, sd_event *event, const char *address);
Backend *backend_ref(Backend *b);
Backend *backend_unref(Backend *b);
DEFINE_CLEANUP(Backend *, backend_unref)

/* Never calls the handler before it returns. -EBUSY: too many tasks wait. -EOPNOTSUPP: the backend
 * cannot do this. */
int task_new(Backend *b, const TaskRequest *request, const TaskHandler *handler, void *userdata, Task **ret);

/* The task may change the domain now. */
void task_grant(Task *t);
void task_restart(Task *t, Restart restart);

/* Nobody waits for the task any more. It goes on without keeping others waiting. Another host drops it, if it has not begun. */
void task_let_wait(Task *t);

/* The handler is not called any more. Unless the task was granted, nothing happens. Takes NULL,
 * returns NULL. */
Task *task_cancel(Task *t);

/* CLOCK_MONOTONIC in microseconds, as this round of the event loop has it. */
uint64_t event_now(sd_event *event);

/* The timer goes off once, at this time. */
void event_arm(sd_event_source *timer, uint64_t at_usec);
