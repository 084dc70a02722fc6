/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/bus-manager.h"
#include "basic/log.h"
#include "basic/names.h"
#include "management/explain.h"
#include "management/log-control.h"
#include "request/witnesses.h"

#define PAUSE_MIN_USEC USEC_PER_SEC
#define PAUSE_MAX_USEC (5 * 60 * USEC_PER_SEC)

struct BusManager {
        Dispatcher *dispatcher;
        Explains explains;
        HealthCalls health;
        LogControl log_control;
        Trials *trials;
        sd_bus *bus; /* NULL between two attempts */
        sd_event_source *retry;
        uint64_t pause_usec;
        bool warned;
};

static int on_explain(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        return explain(call, &((BusManager *) userdata)->explains, false, error);
}

static int on_list_members(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        return explain(call, &((BusManager *) userdata)->explains, true, error);
}

static int on_get_health(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        return health_call(call, GET_HEALTH, &((BusManager *) userdata)->health, error);
}

static int on_get_verdicts(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        return health_call(call, GET_VERDICTS, &((BusManager *) userdata)->health, error);
}

static const sd_bus_vtable manager_vtable[] = {
        SD_BUS_VTABLE_START(0),
        SD_BUS_METHOD_WITH_ARGS("Explain", SD_BUS_ARGS("s", requester, "s", action, "s", target),
                SD_BUS_RESULT("b", allowed, "s", group, "s", reason, "s", name, "s", uuid), on_explain,
                SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD_WITH_ARGS("ExplainDetails", SD_BUS_ARGS("s", requester, "s", action, "s", target),
                SD_BUS_RESULT("b", allowed, "s", group, "s", reason, "s", name, "s", uuid, "b", never,
                        "(sss)", requester_domain, "(sss)", target_domain),
                on_explain, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD_WITH_ARGS("ListMembers", SD_BUS_NO_ARGS, SD_BUS_RESULT("a(sssb)", members),
                on_list_members, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD_WITH_ARGS("GetHealth", SD_BUS_ARGS("t", timeout_usec),
                SD_BUS_RESULT("a{ss}", executor, "a(ss)", peers, "a(sbb)", groups, "a(sssssssssss)", members,
                        "a(ssss)", findings),
                on_get_health, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD_WITH_ARGS("GetVerdicts", SD_BUS_ARGS("t", timeout_usec),
                SD_BUS_RESULT("a(sss)", peers), on_get_verdicts, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_VTABLE_END,
};

static int on_begin_trial(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        uint64_t token = 0;
        int r = trials_begin(userdata, &token);

        return r < 0 ? r : sd_bus_reply_method_return(call, "t", token);
}

static int on_get_trial(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        uint64_t token = 0;
        int r = sd_bus_message_read(call, "t", &token);

        if (r >= 0)
                r = trials_get(userdata, token);
        return r < 0 ? r : sd_bus_reply_method_return(call, "u", (uint32_t) r);
}

/* The policy of the bus admits only root. */
static const sd_bus_vtable trial_vtable[] = {
        SD_BUS_VTABLE_START(SD_BUS_VTABLE_HIDDEN),
        SD_BUS_METHOD("Begin", "", "t", on_begin_trial, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("Get", "t", "u", on_get_trial, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_VTABLE_END,
};

static int on_dismiss(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        const char *name = NULL;
        int is_dry_run = 0, r = sd_bus_message_read(call, "sb", &name, &is_dry_run);

        return r < 0 ? r
                     : sd_bus_reply_method_return(
                               call, "u", (uint32_t) witnesses_dismiss(userdata, name, is_dry_run));
}

/* Likewise. */
static const sd_bus_vtable witness_vtable[] = {
        SD_BUS_VTABLE_START(SD_BUS_VTABLE_HIDDEN),
        SD_BUS_METHOD("Dismiss", "sb", "u", on_dismiss, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_VTABLE_END,
};

static void disconnect_bus(BusManager *b) {
        explains_clear(&b->explains);
        health_calls_clear(&b->health);
        log_control_clear(&b->log_control);
        b->bus = sd_bus_close_unref(b->bus);
}

static void try_later(BusManager *b) {
        disconnect_bus(b);
        event_arm(b->retry, event_now(b->dispatcher->event) + b->pause_usec);
        b->pause_usec = 2 * b->pause_usec < PAUSE_MAX_USEC ? 2 * b->pause_usec : PAUSE_MAX_USEC;
}

static int on_disconnected(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        try_later(userdata);
        return 0;
}

static int on_name(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusManager *b = userdata;

        if (!sd_bus_message_is_method_error(m, NULL)) {
                b->pause_usec = PAUSE_MIN_USEC;
                b->warned = false;
                return 0;
        }
        if (!b->warned)
                log_notice("Cannot own " MANAGER_NAME " on the system bus (%s). Fencing works without it.",
                        sd_bus_message_get_error(m)->message);
        b->warned = true;
        try_later(b);
        return 0;
}

/* Unlike sd_bus_open_system(), this waits for the bus when the bus has not been started yet. */
static int connect_bus(BusManager *b) {
        const char *address = secure_getenv("DBUS_SYSTEM_BUS_ADDRESS");
        int r = sd_bus_new(&b->bus);
        if (r < 0)
                return r;
        r = sd_bus_set_address(b->bus, address ? address : "unix:path=/run/dbus/system_bus_socket");
        if (r < 0)
                return r;
        r = sd_bus_set_bus_client(b->bus, true);
        if (r < 0)
                return r;
        /* closing an untrusted client's socket can block */
        r = sd_bus_negotiate_fds(b->bus, false);
        if (r < 0)
                return r;
        r = sd_bus_set_watch_bind(b->bus, true);
        if (r < 0)
                return r;
        r = sd_bus_add_object_vtable(b->bus, NULL, BUS_PATH, MANAGER_INTERFACE, manager_vtable, b);
        if (r < 0)
                return r;
        r = sd_bus_add_object_vtable(b->bus, NULL, BUS_PATH, TRIAL_INTERFACE, trial_vtable, b->trials);
        if (r < 0)
                return r;
        r = sd_bus_add_object_vtable(
                b->bus, NULL, BUS_PATH, WITNESS_INTERFACE, witness_vtable, b->dispatcher);
        if (r < 0)
                return r;
        r = log_control_attach(&b->log_control, b->bus);
        if (r < 0)
                return r;
        r = sd_bus_match_signal(b->bus, NULL, NULL, "/org/freedesktop/DBus/Local",
                "org.freedesktop.DBus.Local", "Disconnected", on_disconnected, b);
        if (r < 0)
                return r;
        r = sd_bus_start(b->bus);
        if (r < 0)
                return r;
        r = sd_bus_request_name_async(b->bus, NULL, MANAGER_NAME, 0, on_name, b);
        if (r < 0)
                return r;
        return sd_bus_attach_event(b->bus, b->dispatcher->event, MANAGEMENT_PRIORITY);
}

static int on_retry(sd_event_source *s, uint64_t usec, void *userdata) {
        BusManager *b = userdata;

        if (connect_bus(b) < 0)
                try_later(b);
        return 0;
}

int bus_manager_new(const ExecutorView *executor, Trials *trials, BusManager **ret) {
        Dispatcher *dispatcher = executor->dispatcher;
        _cleanup_(bus_manager_freep) BusManager *b = calloc(1, sizeof(*b));
        if (!b)
                return -ENOMEM;
        *b = (BusManager){ .dispatcher = dispatcher,
                .explains.dispatcher = dispatcher,
                .health.executor = executor,
                .trials = trials,
                .pause_usec = PAUSE_MIN_USEC };
        int r = sd_event_add_time(
                dispatcher->event, &b->retry, CLOCK_MONOTONIC, 0, USEC_PER_SEC, on_retry, b);
        if (r < 0)
                return r;
        *ret = TAKE(b, NULL);
        return 0;
}

BusManager *bus_manager_free(BusManager *b) {
        if (!b)
                return NULL;
        disconnect_bus(b);
        sd_event_source_disable_unref(b->retry);
        free(b);
        return NULL;
}
