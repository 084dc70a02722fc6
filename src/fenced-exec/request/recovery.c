/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/recovery.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "state/files.h"

/* One operation can take long, so several workers share them. */
enum { WORKERS = 4 };

/* Interval for checking whether the workers of the previous executor have finished. */
#define AGAIN_USEC USEC_PER_SEC

struct Recovery {
        Dispatcher *dispatcher;
        sd_event_source *timer;
        Task *tasks[WORKERS * BACKENDS_MAX];
        size_t n_tasks; /* unanswered */
        bool again;
};

Recovery *recovery_free(Recovery *recovery) {
        if (!recovery)
                return NULL;
        for (size_t i = 0; i < ELEMENTSOF(recovery->tasks); i++)
                task_cancel(recovery->tasks[i]);
        sd_event_source_disable_unref(recovery->timer);
        free(recovery);
        return NULL;
}

static void on_task_done(
        Task *task, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        Recovery *recovery = userdata;

        for (size_t i = 0; i < ELEMENTSOF(recovery->tasks); i++)
                if (recovery->tasks[i] == task)
                        recovery->tasks[i] = NULL;
        recovery->again = recovery->again || result->result != WORKER_OK;
        if (--recovery->n_tasks == 0 && recovery->again)
                event_arm(recovery->timer, event_now(recovery->dispatcher->event) + AGAIN_USEC);
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        static const TaskHandler handler = { .done = on_task_done };
        static const TaskRequest request = { .kind = WORKER_JOB_FINISH, .deadline_usec = UINT64_MAX / 2 };
        Recovery *recovery = userdata;
        const Backends *local = &recovery->dispatcher->local;

        recovery->again = false;
        for (size_t i = 0; i < WORKERS * local->n; i++)
                if (task_new(local->list[i / WORKERS], &request, &handler, recovery, &recovery->tasks[i]) >=
                        0)
                        recovery->n_tasks++;
        return 0;
}

static bool has_intents(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_INTENTS);

        return state_next(&listing);
}

int recovery_new(Dispatcher *dispatcher, Recovery **ret) {
        _cleanup_(recovery_freep) Recovery *recovery = calloc(1, sizeof(*recovery));
        if (!recovery)
                return -ENOMEM;
        recovery->dispatcher = dispatcher;
        int r = event_add_timer(dispatcher->event, &recovery->timer, 10 * USEC_PER_MSEC, on_timer, recovery);
        if (r < 0)
                return r;
        if (has_intents())
                event_arm(recovery->timer, event_now(dispatcher->event));
        *ret = TAKE(recovery, NULL);
        return 0;
}
