/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The client of systemd and of GetHealth. The first calls are asynchronous: sd_bus_call() would wait for a hung bus beyond its timeout. */

#include "health/bus.h"
#include "basic/wait.h"
#include "ipc/verdict-protocol.h"
#include "util/waiting.h"

#define SYSTEMD_NAME   "org.freedesktop.systemd1"
#define SYSTEMD_PATH   "/org/freedesktop/systemd1"
#define EXECUTOR_PATH  SYSTEMD_PATH "/unit/fence_2dvirt_2dexec_2eservice"
#define UNIT_SIGNATURE "(ssssssouso)"

#define CALL_TIMEOUT_USEC (3 * USEC_PER_SEC) /* of the synchronous calls */

#define RETRY_USEC (100 * USEC_PER_MSEC)

static bool has_arrived(const BusReply *reply) {
        return reply->message || sd_bus_error_is_set(&reply->error);
}

static int on_reply(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusReply *reply = userdata;

        if (sd_bus_message_is_method_error(m, NULL))
                (void) sd_bus_error_copy(&reply->error, sd_bus_message_get_error(m));
        else
                reply->message = sd_bus_message_ref(m);
        return 0;
}

void bus_reply_done(BusReply *reply) {
        reply->message = sd_bus_message_unref(reply->message);
        sd_bus_error_free(&reply->error);
}

static bool has_own_replies(const HealthStorage *s) {
        return has_arrived(&s->units) && has_arrived(&s->status_text) && has_arrived(&s->health);
}

static bool has_verdicts(const HealthStorage *s) {
        return has_arrived(&s->peers);
}

static int wait_for(HealthStorage *s, bool (*is_done)(const HealthStorage *), uint64_t deadline_usec) {
        while (!is_done(s)) {
                int r = sd_bus_process(s->bus, NULL);
                uint64_t now = now_monotonic();

                if (r == 0 && now >= deadline_usec)
                        return 0;
                if (r == 0)
                        r = sd_bus_wait(s->bus, deadline_usec - now);
                if (r < 0 && r != -EINTR)
                        return r;
        }
        return 0;
}

static int query_once(HealthStorage *s, uint64_t left_usec) {
        _cleanup_(sd_bus_slot_unrefp) sd_bus_slot *units = NULL, *text = NULL, *health = NULL, *peers = NULL;
        uint64_t deadline_usec = now_monotonic() + left_usec;

        bus_reply_done(&s->units);
        bus_reply_done(&s->status_text);
        bus_reply_done(&s->health);
        bus_reply_done(&s->peers);
        int r = sd_bus_call_method_async(s->bus, &units, SYSTEMD_NAME, SYSTEMD_PATH, SYSTEMD_NAME ".Manager",
                "ListUnitsByPatterns", on_reply, &s->units, "asas", 0, 1, "fence-virt*");
        if (r < 0)
                return r;
        r = sd_bus_call_method_async(s->bus, &text, SYSTEMD_NAME, EXECUTOR_PATH,
                "org.freedesktop.DBus.Properties", "Get", on_reply, &s->status_text, "ss",
                SYSTEMD_NAME ".Service", "StatusText");
        if (r < 0)
                return r;
        /* The executor needs the rest of the time to write its reply. */
        r = sd_bus_call_method_async(s->bus, &health, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE, "GetHealth",
                on_reply, &s->health, "t", left_usec - left_usec / 8);
        if (r < 0)
                return r;
        r = s->wants_verdicts
                    ? sd_bus_call_method_async(s->bus, &peers, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                              "GetVerdicts", on_reply, &s->peers, "t", left_usec - left_usec / 16)
                    : 0;
        if (r >= 0)
                r = wait_for(s, has_own_replies, deadline_usec);
        if (r < 0 || !s->wants_verdicts || !s->health.message)
                return r;
        return wait_for(s, has_verdicts, deadline_usec + VERDICT_MARGIN_USEC);
}

static bool next_unit(HealthStorage *s, bool *started, const char **ret_name, const char **ret_state) {
        sd_bus_message *m = s->units.message;

        if (!m || (!TAKE(*started, true) &&
                          (sd_bus_message_rewind(m, true) < 0 ||
                                  sd_bus_message_enter_container(m, 'a', UNIT_SIGNATURE) < 0)))
                return false;
        return sd_bus_message_read(m, UNIT_SIGNATURE, ret_name, NULL, NULL, ret_state, NULL, NULL, NULL,
                       NULL, NULL, NULL) > 0;
}

bool health_has_active_unit(HealthStorage *s, const char *prefix) {
        const char *name, *state;

        for (bool started = false; next_unit(s, &started, &name, &state);)
                if (streq(state, "active") && starts_with(name, prefix))
                        return true;
        return false;
}

const char *health_next_failed_unit(HealthStorage *s, bool *started) {
        const char *name, *state;

        while (next_unit(s, started, &name, &state))
                if (streq(state, "failed"))
                        return name;
        return NULL;
}

/* systemd does not list a unit that is not loaded. */
static void read_executor_unit(HealthStorage *s) {
        const char *name, *state;
        bool started = false;

        s->unit_state = s->units.message ? "inactive" : "";
        while (next_unit(s, &started, &name, &state))
                if (streq(name, EXECUTOR_UNIT))
                        s->unit_state = state;
        if (!s->status_text.message ||
                sd_bus_message_read(s->status_text.message, "v", "s", &s->status) <= 0)
                s->status = "";
}

/* An executor that has just started is not on the bus yet. */
static bool is_worth_retrying(const HealthStorage *s) {
        bool starting = (streq(s->unit_state, "active") || streq(s->unit_state, "activating") ||
                                streq(s->unit_state, "reloading")) &&
                        !starts_with(s->status, STATUS_NOT_READY);

        return sd_bus_error_has_name(&s->health.error, BUS_ERROR_BUSY) ||
               (starting && sd_bus_error_has_names(&s->health.error, SD_BUS_ERROR_SERVICE_UNKNOWN,
                                    SD_BUS_ERROR_NAME_HAS_NO_OWNER, SD_BUS_ERROR_NO_REPLY));
}

int health_query(HealthStorage *s, uint64_t timeout_usec) {
        uint64_t deadline_usec = now_monotonic() + timeout_usec, left_usec = timeout_usec;
        WAITING_FOR(timeout_usec + (s->wants_verdicts ? VERDICT_MARGIN_USEC : 0), "%s",
                "the executor, its backend and any other hosts");

        int r = sd_bus_open_system(&s->bus);
        if (r < 0)
                return r;
        r = sd_bus_set_method_call_timeout(s->bus, 2 * HEALTH_TIMEOUT_MAX_USEC);
        if (r < 0)
                return r;
        for (;;) {
                r = query_once(s, left_usec);
                read_executor_unit(s);
                if (r < 0 || !is_worth_retrying(s))
                        break;
                sleep_usec(RETRY_USEC);
                /* With less time, healthy backends would be reported as slow. */
                uint64_t now = now_monotonic();
                if (now + timeout_usec / 4 > deadline_usec)
                        break;
                left_usec = deadline_usec - now;
        }
        (void) sd_bus_set_method_call_timeout(s->bus, CALL_TIMEOUT_USEC);
        return r;
}

const Transport health_transports[HEALTH_TRANSPORTS_MAX] = {
        { "serial", SERIAL_SOCKET_UNIT, false },
        { "vsock", VSOCK_SOCKET_UNIT, true },
        { "tcp", TCP_SOCKET_UNIT, true },
        { "multicast", MULTICAST_SOCKET_UNIT, true },
        { "corosync", "fence-virt-cluster.socket", false },
        { "AMQP", "fence-virt-amqp.socket", false },
};

/* NULL if systemd does not answer. */
static char *unit_path(const Health *h, const char *unit) {
        char *path = NULL;

        if (h->bus)
                (void) sd_bus_path_encode(SYSTEMD_PATH "/unit", unit, &path);
        return path;
}

static char *unit_property(const Health *h, const char *path, const char *name) {
        char *value = NULL;

        if (path)
                (void) sd_bus_get_property_string(
                        h->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Unit", name, NULL, &value);
        return value ? value : must(strdup(""));
}

UnitState health_unit_state(const Health *h, const char *unit) {
        _cleanup_free_ char *path = unit_path(h, unit), *load = unit_property(h, path, "LoadState"),
                            *active = unit_property(h, path, "ActiveState"),
                            *file = unit_property(h, path, "UnitFileState");
        UnitState state = {
                .exists = *load && !streq(load, "not-found"),
                .is_known = *load,
                .loaded = streq(load, "loaded"),
                .masked = streq(load, "masked"),
                .enabled = streq(file, "enabled"),
                .active = streq(active, "active") || streq(active, "reloading"),
                .inactive = streq(active, "inactive"),
                .failed = streq(active, "failed"),
        };

        if (state.exists)
                (void) sd_bus_get_property_trivial(h->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Unit",
                        "ActiveEnterTimestamp", NULL, 't', &state.active_since_usec);
        return state;
}

int health_service_errno(const Health *h, const char *unit) {
        _cleanup_free_ char *path = unit_path(h, unit);
        int32_t error = 0;

        if (path)
                (void) sd_bus_get_property_trivial(h->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Service",
                        "StatusErrno", NULL, 'i', &error);
        return error;
}

char *health_service_program(const Health *h, const char *unit) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        _cleanup_free_ char *path = unit_path(h, unit);
        const char *program;

        if (!path ||
                sd_bus_get_property(h->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Service", "ExecStart", NULL,
                        &reply, "a(sasbttttuii)") < 0 ||
                sd_bus_message_enter_container(reply, 'a', "(sasbttttuii)") < 0 ||
                sd_bus_message_enter_container(reply, 'r', "sasbttttuii") <= 0 ||
                sd_bus_message_read(reply, "s", &program) <= 0)
                return NULL;
        return must(strdup(program));
}

bool health_socket_address(const Health *h, const char *unit, ListenAddress *ret) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        _cleanup_free_ char *path = unit_path(h, unit);
        const char *type, *address, *reason;

        if (!path ||
                sd_bus_get_property(h->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Socket", "Listen", NULL,
                        &reply, "a(ss)") < 0 ||
                sd_bus_message_enter_container(reply, 'a', "(ss)") < 0)
                return false;
        while (sd_bus_message_read(reply, "(ss)", &type, &address) > 0) {
                const char *colon = strrchr(address, ':');

                if (colon && strchr("[0123456789", *address) &&
                        conf_parse_unsigned(colon + 1, &ret->port, &reason) >= 0) {
                        int bracket = *address == '[';

                        (void) snprintf(ret->host, sizeof(ret->host), "%.*s",
                                (int) (colon - address) - 2 * bracket, address + bracket);
                        return true;
                }
        }
        return false;
}

sd_bus *health_open_bus(void) {
        sd_bus *bus = NULL;

        if (sd_bus_open_system(&bus) >= 0)
                (void) sd_bus_set_method_call_timeout(bus, CALL_TIMEOUT_USEC);
        return bus;
}

static NetworkEndpoint read_endpoint(const Health *systemd, EndpointTransport transport) {
        NetworkEndpoint e = { .transport = transport, .address = { "::", WIRE_PORT } };

        if (transport == ENDPOINT_VSOCK)
                return (NetworkEndpoint){ .transport = transport };
        (void) health_socket_address(
                systemd, transport == ENDPOINT_TCP ? TCP_SOCKET_UNIT : MULTICAST_SOCKET_UNIT, &e.address);
        e.is_wildcard = streq(e.address.host, "::") || streq(e.address.host, "0.0.0.0");
        return e;
}

NetworkEndpoint health_endpoint_of(EndpointTransport transport) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = health_open_bus();

        return read_endpoint(&(Health){ .bus = bus }, transport);
}

NetworkEndpoint health_network_endpoint(void) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = health_open_bus();
        const Health systemd = { .bus = bus };

        if (health_unit_state(&systemd, TCP_SOCKET_UNIT).active)
                return read_endpoint(&systemd, ENDPOINT_TCP);
        if (health_unit_state(&systemd, MULTICAST_SOCKET_UNIT).active)
                return read_endpoint(&systemd, ENDPOINT_MULTICAST);
        return read_endpoint(&systemd,
                health_unit_state(&systemd, VSOCK_SOCKET_UNIT).active ? ENDPOINT_VSOCK : ENDPOINT_TCP);
}
