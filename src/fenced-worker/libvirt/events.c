/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-worker --events: reports libvirt's lifecycle events until the executor exits. */

#include "libvirt/events.h"
#include "libvirt/event-loop.h"

#define RECONNECT_USEC (2 * USEC_PER_SEC)
/* For a driver without events. */
#define POLL_USEC (15 * USEC_PER_SEC)

static void send_event(Job *job) {
        if (job_send_result(job) < 0)
                _exit(EXIT_FAILURE);
}

static void report_any_domain(void) {
        send_event(&(Job){ .fd = WORKER_FD, .result.kind = WORKER_EVENT_ANY_DOMAIN });
}

/* Makes no call to the daemon, which could block on this domain and delay the events of others. */
static int on_lifecycle(
        virConnectPtr connection, virDomainPtr domain, int event, int detail, void *userdata) {
        WorkerRecord record = { .state = WORKER_STATE_UNCHANGED };

        if (event == VIR_DOMAIN_EVENT_STARTED)
                record.state = WORKER_STATE_RUNNING;
        else if (event == VIR_DOMAIN_EVENT_STOPPED)
                record.state = WORKER_STATE_SHUTOFF;
        else if (event != VIR_DOMAIN_EVENT_DEFINED && event != VIR_DOMAIN_EVENT_UNDEFINED)
                return 0;
        record.saved = event == VIR_DOMAIN_EVENT_STOPPED && detail == VIR_DOMAIN_EVENT_STOPPED_SAVED;
        COPY_STRING(record.name, virDomainGetName(domain));
        (void) virDomainGetUUIDString(domain, record.uuid);
        send_event(&(Job){ .fd = WORKER_FD,
                .result = { .kind = WORKER_EVENT_DOMAIN, .n_records = 1 },
                .records = &record });
        return 0;
}

static void on_metadata(
        virConnectPtr connection, virDomainPtr domain, int type, const char *uri, void *userdata) {
        report_any_domain();
}

static void on_close(virConnectPtr connection, int reason, void *userdata) {
        *(bool *) userdata = true;
}

static int subscribe(const Libvirt *libvirt, int id, void (*callback)(void)) {
        return virConnectDomainEventRegisterAny(
                libvirt->connection, NULL, id, (virConnectDomainEventGenericCallback) callback, NULL, NULL);
}

int libvirt_report_events(Libvirt *libvirt) {
        bool closed = false;
        Job job = { .fd = -1 };
        int r = 0;

        while (libvirt_connect(libvirt, &job) < 0)
                if (loop_wait(WORKER_FD, NULL, now_monotonic() + RECONNECT_USEC) != 0)
                        return 0;
        bool has_events =
                virConnectRegisterCloseCallback(libvirt->connection, on_close, &closed, NULL) >= 0 &&
                subscribe(libvirt, VIR_DOMAIN_EVENT_ID_LIFECYCLE, (void (*)(void)) on_lifecycle) >= 0;
        (void) subscribe(libvirt, VIR_DOMAIN_EVENT_ID_METADATA_CHANGE, (void (*)(void)) on_metadata);
        while (r == 0 && !closed && !libvirt_is_lost(libvirt)) {
                report_any_domain();
                r = loop_wait(WORKER_FD, &closed, has_events ? UINT64_MAX : now_monotonic() + POLL_USEC);
        }
        (void) virConnectUnregisterCloseCallback(libvirt->connection, on_close);
        return r < 0 ? r : 0;
}
