/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "timed-call.h"
#include "ellipsize.h"

#include <pthread.h>
#include <stdatomic.h>
#include <strings.h>

#define VERSION_CLIENT_IS_THREAD_SAFE 11000000UL

struct TimedCall {
        Call call;
        int (*function)(Call *c);
        pthread_t thread;
        unsigned char uuid[VIR_UUID_BUFLEN]; /* of the domain, if it is looked up on a new connection */
        bool connects;
        atomic_bool connected;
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

/* On a host managed by oVirt, libvirt requires credentials. It calls this if its own auth.conf has none. */
static int refuse_credentials(virConnectCredentialPtr wanted, unsigned n, void *userdata) {
        return -1;
}

virConnectPtr connection_open(const char *uri, bool read_only) {
        static int types[] = { VIR_CRED_AUTHNAME, VIR_CRED_PASSPHRASE };
        static virConnectAuth auth = { types, ELEMENTSOF(types), refuse_credentials, NULL };

        return virConnectOpenAuth(uri, &auth, read_only ? VIR_CONNECT_RO : 0);
}

static bool find_domain(TimedCall *t) {
        Call *c = &t->call;

        c->connection = connection_open(c->uri, c->read_only);
        t->connected = c->connection != NULL;
        c->domain = c->connection ? virDomainLookupByUUID(c->connection, t->uuid) : NULL;
        return c->domain;
}

static void execute(TimedCall *t) {
        Call *c = &t->call;

        c->value = t->connects && !find_domain(t) ? -1 : t->function(c);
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

static bool needs_new_connection(CallConnection how) {
        unsigned long version = 0;

        (void) virGetVersion(&version, NULL, NULL);
        return how == CALL_ON_NEW_CONNECTION ||
               (how == CALL_BESIDE_OTHERS && version < VERSION_CLIENT_IS_THREAD_SAFE);
}

static bool take_arguments(TimedCall *t, const Call *arguments) {
        virDomainPtr d = arguments->domain;

        t->call = (Call){ .flags = arguments->flags, .read_only = arguments->read_only };
        if (t->connects) {
                t->call.uri = virConnectGetURI(virDomainGetConnect(d));
                return t->call.uri && virDomainGetUUID(d, t->uuid) >= 0;
        }
        if (d && virDomainRef(d) < 0)
                return false;
        t->call.domain = d;
        t->call.uri = arguments->uri ? strdup(arguments->uri) : NULL;
        return t->call.uri || !arguments->uri;
}

static TimedCall *start(int (*function)(Call *c), const Call *arguments, bool may_block) {
        TimedCall *t = calloc(1, sizeof(*t));

        if (!t)
                return NULL;
        t->function = function;
        t->connects = may_block && arguments->domain && needs_new_connection(arguments->how);
        if (!take_arguments(t, arguments)) {
                destroy(t);
                return NULL;
        }
        /* A call without a limit is better than none. */
        t->joined = !may_block || pthread_create(&t->thread, NULL, run_thread, t) != 0;
        if (t->joined)
                execute(t);
        return t;
}

TimedCall *timed_call_start(int (*function)(Call *c), const Call *arguments) {
        const char *driver =
                arguments->domain ? virConnectGetType(virDomainGetConnect(arguments->domain)) : NULL;

        return start(function, arguments, !driver || strcasecmp(driver, "QEMU") == 0);
}

static int call_get_xml(Call *c) {
        c->xml = virDomainGetXMLDesc(c->domain, c->flags);
        return c->xml ? 0 : -1;
}

TimedCall *timed_call_get_xml(const Call *arguments) {
        unsigned long version = 0;

        (void) virConnectGetLibVersion(virDomainGetConnect(arguments->domain), &version);
        return version < VERSION_XML_NEEDS_JOB ? start(call_get_xml, arguments, false)
                                               : timed_call_start(call_get_xml, arguments);
}

bool timed_call_is_connected(const TimedCall *t) {
        return t && t->connected;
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

int call_get_job_operation(Call *c) {
        virTypedParameterPtr parameters = NULL;
        int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

        if (virDomainGetJobStats(c->domain, &type, &parameters, &n, c->flags) < 0)
                return -1;
        (void) virTypedParamsGetInt(parameters, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(parameters, n);
        return type == VIR_DOMAIN_JOB_NONE ? VIR_DOMAIN_JOB_OPERATION_UNKNOWN : operation;
}
