/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The first calls are asynchronous: sd_bus_call() would wait for a hung bus beyond its timeout. */

#include "basic/wait.h"
#include "health/sources/sources.h"
#include "health/sources/unit-query.h"
#include "ipc/verdict-protocol.h"
#include "util/waiting.h"

#define EXECUTOR_PATH SYSTEMD_PATH "/unit/fence_2dvirt_2dexec_2eservice"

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

static bool has_units(const Gathering *g) {
        return has_arrived(&g->units);
}

static bool has_own_replies(const Gathering *g) {
        return has_arrived(&g->units) && has_arrived(&g->status_text) && has_arrived(&g->health);
}

static bool has_verdicts(const Gathering *g) {
        return has_arrived(&g->verdicts);
}

static int wait_for(Gathering *g, bool (*is_done)(const Gathering *), uint64_t deadline_usec) {
        while (!is_done(g)) {
                int r = sd_bus_process(g->connection, NULL);
                uint64_t now = now_monotonic();

                if (r == 0 && now >= deadline_usec)
                        return 0;
                if (r == 0)
                        r = sd_bus_wait(g->connection, deadline_usec - now);
                if (r < 0 && r != -EINTR)
                        return r;
        }
        return 0;
}

static int query_once(Gathering *g, uint64_t left_usec) {
        _cleanup_(sd_bus_slot_unrefp) sd_bus_slot *units = NULL, *text = NULL, *health = NULL, *peers = NULL;
        uint64_t deadline_usec = now_monotonic() + left_usec;
        bool wants_verdicts = g->facts.scope == SCOPE_SITE;

        bus_reply_done(&g->units);
        bus_reply_done(&g->status_text);
        bus_reply_done(&g->health);
        bus_reply_done(&g->verdicts);
        int r = sd_bus_call_method_async(g->connection, &units, SYSTEMD_NAME, SYSTEMD_PATH,
                SYSTEMD_NAME ".Manager", "ListUnitsByPatterns", on_reply, &g->units, "asas", 0, 3,
                "fence-virt*", COROSYNC_UNIT, unit_names[UNIT_FIREWALLD]);
        if (r < 0)
                return r;
        r = sd_bus_call_method_async(g->connection, &text, SYSTEMD_NAME, EXECUTOR_PATH,
                "org.freedesktop.DBus.Properties", "Get", on_reply, &g->status_text, "ss",
                SYSTEMD_NAME ".Service", "StatusText");
        if (r < 0)
                return r;
        /* The executor needs the rest of the time to write its reply. */
        r = sd_bus_call_method_async(g->connection, &health, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                "GetHealth", on_reply, &g->health, "t", left_usec - left_usec / 8);
        if (r >= 0 && wants_verdicts)
                r = sd_bus_call_method_async(g->connection, &peers, MANAGER_NAME, BUS_PATH,
                        MANAGER_INTERFACE, "GetVerdicts", on_reply, &g->verdicts, "t",
                        left_usec - left_usec / 16);
        if (r >= 0)
                r = wait_for(g, has_units, deadline_usec);
        if (r < 0)
                return r;
        gathering_begin_trials(g);
        r = wait_for(g, has_own_replies, deadline_usec);
        if (r < 0 || !wants_verdicts || !g->health.message)
                return r;
        return wait_for(g, has_verdicts, deadline_usec + VERDICT_MARGIN_USEC);
}

static void read_rejection(Gathering *g) {
        const char *status = "";

        if (g->status_text.message)
                (void) sd_bus_message_read(g->status_text.message, "v", "s", &status);
        g->facts.executor.rejection =
                starts_with(status, STATUS_NOT_READY) ? status + strlen(STATUS_NOT_READY) : NULL;
}

static bool executor_is_starting(const Gathering *g) {
        for (ListedUnit unit = {}; !g->facts.executor.rejection && unit_list_next(g->units.message, &unit);)
                if (streq(unit.name, EXECUTOR_UNIT))
                        return unit_is_active(&unit.state) || unit.state.activity == UNIT_ACTIVATING;
        return false;
}

/* An executor that has just started is not on the bus yet. */
static bool is_worth_retrying(const Gathering *g) {
        const sd_bus_error *error = &g->health.error;

        if (sd_bus_error_has_name(error, BUS_ERROR_BUSY))
                return true;
        return sd_bus_error_has_names(error, SD_BUS_ERROR_SERVICE_UNKNOWN, SD_BUS_ERROR_NAME_HAS_NO_OWNER,
                       SD_BUS_ERROR_NO_REPLY) &&
               executor_is_starting(g);
}

int gathering_query(Gathering *g, uint64_t timeout_usec) {
        uint64_t deadline_usec = now_monotonic() + timeout_usec, left_usec = timeout_usec;
        WAITING_FOR(timeout_usec + (g->facts.scope == SCOPE_SITE ? VERDICT_MARGIN_USEC : 0), "%s",
                "the executor, its backend and any other hosts");

        g->trial_deadline_usec = deadline_usec - timeout_usec / 8;
        int r = sd_bus_open_system(&g->connection);
        if (r < 0)
                return r;
        /* wait_for() has the deadlines. */
        r = sd_bus_set_method_call_timeout(g->connection, 2 * (timeout_usec + VERDICT_MARGIN_USEC));
        if (r < 0)
                return r;
        for (;;) {
                r = query_once(g, left_usec);
                read_rejection(g);
                if (r < 0 || !is_worth_retrying(g))
                        break;
                sleep_usec(RETRY_USEC);
                /* With less time, healthy backends would be reported as slow. */
                uint64_t now = now_monotonic();
                if (now + timeout_usec / 4 > deadline_usec)
                        break;
                left_usec = deadline_usec - now;
        }
        (void) sd_bus_set_method_call_timeout(g->connection, UNIT_QUERY_TIMEOUT_USEC);
        g->bus = g->units.message ? g->connection : NULL;
        return r;
}
