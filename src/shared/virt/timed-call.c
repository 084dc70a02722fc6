/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "timed-call.h"
#include "ellipsize.h"

#include <pthread.h>
#include <stdatomic.h>

struct TimedCall {
        Call call;
        int (*function)(Call *c);
        pthread_t thread;
        bool joined; /* or there is no thread */
        atomic_bool released; /* by the thread or by the caller. The second one frees it */
};

static void destroy(TimedCall *t) {
        Call *c = &t->call;

        if (c->xml)
                explicit_bzero(c->xml, strlen(c->xml)); /* it may have display passwords */
        if (c->domain)
                (void) virDomainFree(c->domain);
        if (c->connection)
                (void) virConnectClose(c->connection);
        free(c->xml);
        free(c->uri);
        free(t);
}

static void execute(TimedCall *t) {
        Call *c = &t->call;

        c->value = t->function(c);
        if (c->value >= 0)
                return;
        const virError *e = virGetLastError(); /* of this thread */
        c->error = e ? e->code : VIR_ERR_INTERNAL_ERROR;
        c->system_error = e && e->code == VIR_ERR_SYSTEM_ERROR ? e->int1 : 0;
        ellipsize(c->message, sizeof(c->message), "%s", e && e->message ? e->message : "no reason given");
}

static void *run_thread(void *userdata) {
        TimedCall *t = userdata;

        execute(t);
        if (atomic_exchange(&t->released, true))
                destroy(t);
        return NULL;
}

TimedCall *timed_call_start(int (*function)(Call *c), const Call *arguments) {
        _cleanup_free_ char *uri = arguments->uri ? strdup(arguments->uri) : NULL;
        _cleanup_free_ TimedCall *t = calloc(1, sizeof(*t));

        if (!t || (arguments->uri && !uri) || (arguments->domain && virDomainRef(arguments->domain) < 0))
                return NULL;
        t->call = (Call){ .domain = arguments->domain, .uri = TAKE(uri, NULL), .flags = arguments->flags };
        t->function = function;
        /* A call without a limit is better than none. */
        t->joined = pthread_create(&t->thread, NULL, run_thread, t) != 0;
        if (t->joined)
                execute(t);
        return TAKE(t, NULL);
}

Call *timed_call_wait(TimedCall *t, uint64_t deadline_usec) {
        const struct timespec end = { (time_t) (deadline_usec / USEC_PER_SEC),
                (long) (deadline_usec % USEC_PER_SEC * 1000) };

        if (t && !t->joined)
                t->joined = (deadline_usec == UINT64_MAX ? pthread_join(t->thread, NULL)
                                                         : pthread_clockjoin_np(t->thread, NULL,
                                                                   CLOCK_MONOTONIC, &end)) == 0;
        return t && t->joined ? &t->call : NULL;
}

TimedCall *timed_call_free(TimedCall *t) {
        if (!t)
                return NULL;
        if (!t->joined)
                (void) pthread_detach(t->thread);
        if (t->joined || atomic_exchange(&t->released, true))
                destroy(t);
        return NULL;
}

int call_get_xml(Call *c) {
        c->xml = virDomainGetXMLDesc(c->domain, c->flags);
        return c->xml ? 0 : -1;
}

int call_get_job_operation(Call *c) {
        virTypedParameterPtr parameters = NULL;
        int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

        if (virDomainGetJobStats(c->domain, &type, &parameters, &n, c->flags) < 0)
                return -1;
        (void) virTypedParamsGetInt(parameters, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(parameters, n);
        return type == VIR_DOMAIN_JOB_NONE ? VIR_DOMAIN_JOB_OPERATION_UNKNOWN : operation;
}
