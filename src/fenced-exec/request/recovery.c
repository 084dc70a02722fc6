/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/recovery.h"
#include "names.h"

#include <dirent.h>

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

Recovery *recovery_free(Recovery *r) {
        if (!r)
                return NULL;
        for (size_t i = 0; i < ELEMENTSOF(r->tasks); i++)
                task_cancel(r->tasks[i]);
        sd_event_source_disable_unref(r->timer);
        free(r);
        return NULL;
}

static void on_done(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        Recovery *r = userdata;

        for (size_t i = 0; i < ELEMENTSOF(r->tasks); i++)
                if (r->tasks[i] == t)
                        r->tasks[i] = NULL;
        r->again = r->again || result->result != WORKER_OK;
        if (--r->n_tasks > 0 || !r->again)
                return;
        (void) sd_event_source_set_time_relative(r->timer, AGAIN_USEC);
        (void) sd_event_source_set_enabled(r->timer, SD_EVENT_ONESHOT);
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        static const TaskHandler handler = { .done = on_done };
        static const TaskRequest request = { .kind = WORKER_JOB_FINISH, .deadline_usec = UINT64_MAX / 2 };
        Recovery *r = userdata;
        const Backends *all = &r->dispatcher->here;

        r->again = false;
        for (size_t i = 0; i < WORKERS * all->n; i++)
                if (task_new(all->list[i / WORKERS], &request, &handler, r, &r->tasks[i]) >= 0)
                        r->n_tasks++;
        return 0;
}

static bool has_intents(const char *path) {
        const struct dirent *e;
        DIR *dir = opendir(path);
        bool any = false;

        while (dir && !any && (e = readdir(dir)))
                any = e->d_name[0] != '.';
        if (dir)
                (void) closedir(dir);
        return any;
}

int recovery_new(Dispatcher *dispatcher, Recovery **ret) {
        _cleanup_(recovery_freep) Recovery *r = calloc(1, sizeof(*r));
        if (!r)
                return -ENOMEM;
        r->dispatcher = dispatcher;
        int k = sd_event_add_time_relative(
                dispatcher->event, &r->timer, CLOCK_MONOTONIC, 0, 10 * USEC_PER_MSEC, on_timer, r);
        if (k >= 0 && !has_intents(INTENT_LOG_DIR))
                k = sd_event_source_set_enabled(r->timer, SD_EVENT_OFF);
        if (k < 0)
                return k;
        *ret = TAKE(r, NULL);
        return 0;
}
