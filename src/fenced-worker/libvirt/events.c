/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-worker --events: reports libvirt's lifecycle events until the executor exits. Each is a WorkerEvent with
 * name, UUID and state; one without a UUID means that events may have been missed. */

#include "libvirt/events.h"
#include "libvirt/event-loop.h"

#define RECONNECT_USEC (2 * USEC_PER_SEC)
/* For a driver without events. */
#define POLL_USEC (15 * USEC_PER_SEC)

static void send_event(WorkerEvent *message) {
        message->kind = WORKER_EVENT_RESULT;
        if (ipc_send(WORKER_FD, IPC_WORKER_EVENT, message, sizeof(*message), 0) < 0)
                _exit(EXIT_FAILURE);
}

/* Makes no call to the daemon, which could block on this domain and delay the events of others. */
static int on_lifecycle(
        virConnectPtr connection, virDomainPtr domain, int event, int detail, void *userdata) {
        WorkerEvent message = {};

        if (event == VIR_DOMAIN_EVENT_STARTED)
                message.state = WORKER_STATE_RUNNING;
        else if (event == VIR_DOMAIN_EVENT_STOPPED)
                message.state = WORKER_STATE_SHUTOFF;
        else if (event != VIR_DOMAIN_EVENT_DEFINED && event != VIR_DOMAIN_EVENT_UNDEFINED)
                return 0;
        if (event == VIR_DOMAIN_EVENT_STOPPED && detail == VIR_DOMAIN_EVENT_STOPPED_SAVED)
                memcpy(message.proof, WORKER_SAVED, sizeof(WORKER_SAVED));
        COPY_STRING(message.name, virDomainGetName(domain));
        (void) virDomainGetUUIDString(domain, message.uuid);
        send_event(&message);
        return 0;
}

static void on_metadata(
        virConnectPtr connection, virDomainPtr domain, int type, const char *uri, void *userdata) {
        send_event(&(WorkerEvent){});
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
                send_event(&(WorkerEvent){});
                r = loop_wait(WORKER_FD, &closed, has_events ? UINT64_MAX : now_monotonic() + POLL_USEC);
        }
        (void) virConnectUnregisterCloseCallback(libvirt->connection, on_close);
        return r < 0 ? r : 0;
}
