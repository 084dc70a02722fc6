/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/timed-call.h"
#include "basic/ellipsize.h"

#include <pthread.h>
#include <stdatomic.h>

#define VERSION_CLIENT_IS_THREAD_SAFE 11000000UL

struct TimedCall {
        LibvirtCall call;
        int (*function)(LibvirtCall *call);
        pthread_t thread;
        unsigned char uuid[VIR_UUID_BUFLEN]; /* of the domain, if it is looked up on a new connection */
        bool connects;
        atomic_bool connected;
        bool joined; /* or there is no thread */
        atomic_bool released; /* by the thread or by the caller. The second one frees it */
};

static void release_call(TimedCall *timed) {
        LibvirtCall *call = &timed->call;

        if (call->xml)
                explicit_bzero(call->xml, strlen(call->xml)); /* it may have display passwords */
        if (call->domain)
                (void) virDomainFree(call->domain);
        if (call->connection)
                (void) virConnectClose(call->connection);
        free(call->xml);
        free(call->uri);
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
        if (atomic_exchange(&timed->released, true))
                release_call(timed);
        return NULL;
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
        TimedCall *timed = calloc(1, sizeof(*timed));

        if (!timed)
                return NULL;
        timed->function = function;
        timed->connects = may_block && arguments->domain && needs_new_connection(arguments->how);
        if (!take_arguments(timed, arguments)) {
                release_call(timed);
                return NULL;
        }
        /* A call without a limit is better than none. */
        timed->joined = !may_block || pthread_create(&timed->thread, NULL, run_thread, timed) != 0;
        if (timed->joined)
                execute_call(timed);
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

bool timed_call_is_connected(const TimedCall *timed) {
        return timed && timed->connected;
}

LibvirtCall *timed_call_wait(TimedCall *timed, uint64_t deadline_usec) {
        const struct timespec end = { (time_t) (deadline_usec / USEC_PER_SEC),
                (long) (deadline_usec % USEC_PER_SEC * 1000) };

        if (timed && !timed->joined)
                timed->joined = (deadline_usec == UINT64_MAX ? pthread_join(timed->thread, NULL)
                                                             : pthread_clockjoin_np(timed->thread, NULL,
                                                                       CLOCK_MONOTONIC, &end)) == 0;
        return timed && timed->joined ? &timed->call : NULL;
}

TimedCall *timed_call_free(TimedCall *timed) {
        if (!timed)
                return NULL;
        if (!timed->joined)
                (void) pthread_detach(timed->thread);
        if (timed->joined || atomic_exchange(&timed->released, true))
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
