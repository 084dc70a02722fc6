/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/timed-call.h"
#include "basic/ellipsize.h"
#include "basic/hash.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#define VERSION_CLIENT_IS_THREAD_SAFE 11000000UL

typedef enum CallState {
        CALL_NOT_BEGUN = 0,
        CALL_IN_THREAD,
        CALL_FINISHED, /* its thread, if any, has been joined */
} CallState;

struct TimedCall {
        LibvirtCall call;
        int (*function)(LibvirtCall *call);
        pthread_t thread;
        unsigned char uuid[VIR_UUID_BUFLEN]; /* of the domain, if it is looked up on a new connection */
        bool connects;
        atomic_bool connected;
        CallState state;
        uint64_t object; /* a hash of its domain or its `uri` */
        /* These need the lock. The thread frees an abandoned call, and the caller any other. */
        bool has_returned, is_abandoned;
        LIST_ENTRY(TimedCall) link;
};

/* Global, because threads are a resource of the process, and these have no other owner. */
static LIST_HEAD(, TimedCall) abandoned_calls = LIST_HEAD_INITIALIZER(abandoned_calls);
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void libvirt_call_done(LibvirtCall *call) {
        if (call->xml)
                explicit_bzero(call->xml, strlen(call->xml)); /* it may have display passwords */
        if (call->domain)
                (void) virDomainFree(call->domain);
        if (call->connection)
                (void) virConnectClose(call->connection);
        free(call->xml);
        free(call->uri);
}

static void release_call(TimedCall *timed) {
        libvirt_call_done(&timed->call);
        free(timed);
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

static bool find_domain(TimedCall *timed) {
        LibvirtCall *call = &timed->call;

        call->connection = connection_open(call->uri, call->read_only);
        timed->connected = call->connection != NULL;
        call->domain = call->connection ? virDomainLookupByUUID(call->connection, timed->uuid) : NULL;
        return call->domain;
}

static void execute_call(TimedCall *timed) {
        LibvirtCall *call = &timed->call;

        call->value = timed->connects && !find_domain(timed) ? -1 : timed->function(call);
        if (call->value >= 0)
                return;
        const virError *error = virGetLastError(); /* of this thread */
        call->error = error ? error->code : VIR_ERR_INTERNAL_ERROR;
        call->system_error = error && error->code == VIR_ERR_SYSTEM_ERROR ? error->int1 : 0;
        ellipsize(call->message, sizeof(call->message), "%s",
                error && error->message ? error->message : "no reason given");
}

static void *run_thread(void *userdata) {
        TimedCall *timed = userdata;

        execute_call(timed);
        (void) pthread_mutex_lock(&lock);
        timed->has_returned = true;
        bool is_abandoned = timed->is_abandoned;
        (void) pthread_mutex_unlock(&lock);
        if (!is_abandoned)
                return NULL;
        libvirt_call_done(&timed->call); /* closing a connection can block too, so the call still counts */
        (void) pthread_mutex_lock(&lock);
        LIST_REMOVE(timed, link);
        (void) pthread_mutex_unlock(&lock);
        free(timed);
        return NULL;
}

static bool is_within_limits(const TimedCall *timed) {
        unsigned n_function = 0, n_object = 0;

        (void) pthread_mutex_lock(&lock);
        for (const TimedCall *other = LIST_FIRST(&abandoned_calls); other; other = LIST_NEXT(other, link))
                if (other->function == timed->function) {
                        n_function++;
                        n_object += other->object == timed->object;
                }
        (void) pthread_mutex_unlock(&lock);
        return n_function < ABANDONED_PER_FUNCTION_MAX && n_object < ABANDONED_PER_OBJECT_MAX;
}

static void try_thread(TimedCall *timed) {
        if (is_within_limits(timed) && pthread_create(&timed->thread, NULL, run_thread, timed) == 0)
                timed->state = CALL_IN_THREAD;
}

static void execute_without_thread(TimedCall *timed) {
        execute_call(timed);
        timed->state = CALL_FINISHED;
}

static uint64_t hash_object(const LibvirtCall *arguments) {
        const char *name = arguments->domain ? virDomainGetName(arguments->domain) : arguments->uri;

        return hash64_add(HASH64_INIT, name ?: "");
}

static bool needs_new_connection(CallConnection how) {
        unsigned long version = 0;

        (void) virGetVersion(&version, NULL, NULL);
        return how == CALL_ON_NEW_CONNECTION ||
               (how == CALL_BESIDE_OTHERS && version < VERSION_CLIENT_IS_THREAD_SAFE);
}

static bool take_arguments(TimedCall *timed, const LibvirtCall *arguments) {
        virDomainPtr domain = arguments->domain;

        timed->call = (LibvirtCall){ .flags = arguments->flags, .read_only = arguments->read_only };
        if (timed->connects) {
                timed->call.uri = virConnectGetURI(virDomainGetConnect(domain));
                return timed->call.uri && virDomainGetUUID(domain, timed->uuid) >= 0;
        }
        if (domain && virDomainRef(domain) < 0)
                return false;
        timed->call.domain = domain;
        timed->call.uri = arguments->uri ? strdup(arguments->uri) : NULL;
        return timed->call.uri || !arguments->uri;
}

static TimedCall *start_call(
        int (*function)(LibvirtCall *call), const LibvirtCall *arguments, bool may_block) {
        /* virGetLastError() uses a key of the thread that only this creates. */
        TimedCall *timed = virInitialize() < 0 ? NULL : calloc(1, sizeof(*timed));

        if (!timed)
                return NULL;
        timed->function = function;
        timed->connects = may_block && arguments->domain && needs_new_connection(arguments->how);
        if (!take_arguments(timed, arguments)) {
                release_call(timed);
                return NULL;
        }
        timed->object = hash_object(arguments);
        if (may_block)
                try_thread(timed);
        else
                execute_without_thread(timed);
        return timed;
}

TimedCall *timed_call_start(int (*function)(LibvirtCall *call), const LibvirtCall *arguments) {
        const char *driver =
                arguments->domain ? virConnectGetType(virDomainGetConnect(arguments->domain)) : NULL;

        return start_call(function, arguments, !driver || strcasecmp(driver, "QEMU") == 0);
}

static int call_get_xml(LibvirtCall *call) {
        call->xml = virDomainGetXMLDesc(call->domain, call->flags);
        return call->xml ? 0 : -1;
}

TimedCall *timed_call_get_xml(const LibvirtCall *arguments) {
        unsigned long version = 0;

        (void) virConnectGetLibVersion(virDomainGetConnect(arguments->domain), &version);
        return version < VERSION_XML_NEEDS_JOB ? start_call(call_get_xml, arguments, false)
                                               : timed_call_start(call_get_xml, arguments);
}

bool timed_call_has_begun(const TimedCall *timed) {
        return timed && timed->state != CALL_NOT_BEGUN;
}

bool timed_call_is_connected(const TimedCall *timed) {
        return timed && timed->connected;
}

static bool join_thread(pthread_t thread, uint64_t deadline_usec) {
        const struct timespec end = { (time_t) (deadline_usec / USEC_PER_SEC),
                (long) (deadline_usec % USEC_PER_SEC * 1000) };

        if (deadline_usec == UINT64_MAX)
                return pthread_join(thread, NULL) == 0;
        return pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &end) == 0;
}

LibvirtCall *timed_call_wait(TimedCall *timed, uint64_t deadline_usec) {
        if (!timed)
                return NULL;
        if (timed->state == CALL_NOT_BEGUN && deadline_usec == UINT64_MAX)
                execute_without_thread(timed);
        if (timed->state == CALL_NOT_BEGUN)
                try_thread(timed);
        if (timed->state == CALL_IN_THREAD && join_thread(timed->thread, deadline_usec))
                timed->state = CALL_FINISHED;
        return timed->state == CALL_FINISHED ? &timed->call : NULL;
}

/* Leaves the call to its thread. False if it has returned already. */
static bool abandon_call(TimedCall *timed) {
        (void) pthread_detach(timed->thread);
        (void) pthread_mutex_lock(&lock);
        bool is_abandoned = timed->is_abandoned = !timed->has_returned;
        if (is_abandoned)
                LIST_INSERT_HEAD(&abandoned_calls, timed, link);
        (void) pthread_mutex_unlock(&lock);
        return is_abandoned;
}

TimedCall *timed_call_free(TimedCall *timed) {
        if (timed && (timed->state != CALL_IN_THREAD || !abandon_call(timed)))
                release_call(timed);
        return NULL;
}

int call_get_job_operation(LibvirtCall *call) {
        virTypedParameterPtr parameters = NULL;
        int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

        if (virDomainGetJobStats(call->domain, &type, &parameters, &n, call->flags) < 0)
                return -1;
        (void) virTypedParamsGetInt(parameters, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(parameters, n);
        return type == VIR_DOMAIN_JOB_NONE ? VIR_DOMAIN_JOB_OPERATION_UNKNOWN : operation;
}
