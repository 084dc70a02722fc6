/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/unit-query.h"
#include "conf/conf.h"
#include "util/output.h"

#include <stdio.h>

#define UNIT_SIGNATURE "(ssssssouso)"

enum { JOB_CHAIN_MAX = 32 };

sd_bus *unit_query_open_bus(void) {
        sd_bus *bus = NULL;

        if (sd_bus_open_system(&bus) >= 0)
                (void) sd_bus_set_method_call_timeout(bus, UNIT_QUERY_TIMEOUT_USEC);
        return bus;
}

sd_bus_message *unit_query_property(
        sd_bus *bus, const char *unit, const char *interface, const char *name, const char *type) {
        _cleanup_free_ char *path = NULL;
        sd_bus_message *reply = NULL;

        if (bus && sd_bus_path_encode(SYSTEMD_PATH "/unit", unit, &path) >= 0)
                (void) sd_bus_get_property(bus, SYSTEMD_NAME, path, interface, name, NULL, &reply, type);
        return reply;
}

char *unit_query_word(sd_bus *bus, const char *unit, const char *interface, const char *name) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, unit, interface, name, "s");
        const char *word = "";

        if (reply)
                (void) sd_bus_message_read(reply, "s", &word);
        return must(strdup(word));
}

static UnitState parse_state(const char *load, const char *activity) {
        static const char *const loads[] = { [UNIT_LOAD_UNKNOWN] = "",
                [UNIT_NOT_FOUND] = "not-found",
                [UNIT_MASKED] = "masked",
                [UNIT_LOADED] = "loaded" };

        return (UnitState){
                .load = (UnitLoad) find_word(loads, ELEMENTSOF(loads), load, UNIT_INVALID),
                .activity = (UnitActivity) find_word(
                        unit_activity_names, _UNIT_ACTIVITY_MAX, activity, UNIT_ACTIVITY_UNKNOWN),
        };
}

UnitState unit_query_state(sd_bus *bus, const char *unit) {
        _cleanup_free_ char *load = unit_query_word(bus, unit, SYSTEMD_NAME ".Unit", "LoadState"),
                            *activity = unit_query_word(bus, unit, SYSTEMD_NAME ".Unit", "ActiveState");

        return parse_state(load, activity);
}

bool unit_query_is_enabled(sd_bus *bus, const char *unit) {
        _cleanup_free_ char *state = unit_query_word(bus, unit, SYSTEMD_NAME ".Unit", "UnitFileState");

        return streq(state, "enabled");
}

bool unit_query_has_job(sd_bus *bus, const char *unit) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, unit, SYSTEMD_NAME ".Unit", "Job", "(uo)");
        uint32_t id = 0;

        return reply && sd_bus_message_read(reply, "(uo)", &id, NULL) > 0 && id != 0;
}

/* 0 if it has no job, or one that has begun. */
static uint32_t query_waiting_job(sd_bus *bus, const char *unit) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, unit, SYSTEMD_NAME ".Unit", "Job", "(uo)");
        _cleanup_free_ char *progress = NULL;
        const char *path;
        uint32_t id;

        if (!reply || sd_bus_message_read(reply, "(uo)", &id, &path) <= 0 || id == 0 ||
                sd_bus_get_property_string(
                        bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Job", "State", NULL, &progress) < 0)
                return 0;
        return streq(progress, "waiting") ? id : 0;
}

char *unit_query_awaited(sd_bus *bus, const char *unit) {
        uint32_t job = query_waiting_job(bus, unit);
        char *awaited = NULL;

        /* The last job of the chain may be waiting too, as for its unit's RestartSec=. */
        for (unsigned i = 0; job != 0 && i < JOB_CHAIN_MAX; i++) {
                _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
                const char *earlier, *progress;

                if (sd_bus_call_method(bus, SYSTEMD_NAME, SYSTEMD_PATH, SYSTEMD_NAME ".Manager",
                            "GetJobBefore", NULL, &reply, "u", TAKE(job, 0)) < 0 ||
                        sd_bus_message_enter_container(reply, 'a', "(usssoo)") < 0)
                        break;
                while (sd_bus_message_read(reply, "(usssoo)", &job, &earlier, NULL, &progress, NULL, NULL) >
                        0) {
                        free(TAKE(awaited, must(strdup(earlier))));
                        if (streq(progress, "running"))
                                return awaited;
                }
        }
        return awaited;
}

uint64_t unit_query_time(sd_bus *bus, const char *unit, const char *property) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, unit, SYSTEMD_NAME ".Unit", property, "t");
        uint64_t usec = 0;

        if (reply)
                (void) sd_bus_message_read(reply, "t", &usec);
        return usec;
}

int unit_query_error(sd_bus *bus, const char *service) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, service, SYSTEMD_NAME ".Service", "StatusErrno", "i");
        int32_t error = 0;

        if (reply)
                (void) sd_bus_message_read(reply, "i", &error);
        return error;
}

char *unit_query_program(sd_bus *bus, const char *service) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply =
                unit_query_property(bus, service, SYSTEMD_NAME ".Service", "ExecStart", "a(sasbttttuii)");
        const char *program;

        if (!reply || sd_bus_message_enter_container(reply, 'a', "(sasbttttuii)") < 0 ||
                sd_bus_message_enter_container(reply, 'r', "sasbttttuii") <= 0 ||
                sd_bus_message_read(reply, "s", &program) <= 0)
                return NULL;
        return must(strdup(program));
}

sd_bus_message *unit_query_addresses(sd_bus *bus, const char *socket) {
        sd_bus_message *list = unit_query_property(bus, socket, SYSTEMD_NAME ".Socket", "Listen", "a(ss)");

        return list && sd_bus_message_enter_container(list, 'a', "(ss)") < 0 ? sd_bus_message_unref(list)
                                                                             : list;
}

bool unit_next_address(sd_bus_message *list, ListenAddress *ret) {
        const char *address, *reason;

        while (list && sd_bus_message_read(list, "(ss)", NULL, &address) > 0) {
                const char *colon = strrchr(address, ':');
                int bracket = *address == '[';

                if (!colon || !strchr("[0123456789", *address) ||
                        conf_parse_unsigned(colon + 1, &ret->port, &reason) < 0)
                        continue;
                (void) snprintf(ret->host, sizeof(ret->host), "%.*s", (int) (colon - address) - 2 * bracket,
                        address + bracket);
                return true;
        }
        return false;
}

void unit_query_address(sd_bus *bus, const char *socket, ListenAddress *ret) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *list = unit_query_addresses(bus, socket);

        if (!unit_next_address(list, ret))
                return;
        for (ListenAddress next; listen_address_is_loopback(ret) && unit_next_address(list, &next);)
                if (!listen_address_is_loopback(&next))
                        *ret = next;
}

bool unit_list_next(sd_bus_message *list, ListedUnit *unit) {
        const char *load, *activity, *job;

        if (!list)
                return false;
        if (!unit->name && (sd_bus_message_rewind(list, true) < 0 ||
                                   sd_bus_message_enter_container(list, 'a', UNIT_SIGNATURE) < 0))
                return false;
        if (sd_bus_message_read(list, UNIT_SIGNATURE, &unit->name, NULL, &load, &activity, NULL, NULL, NULL,
                    NULL, &job, NULL) <= 0)
                return false;
        unit->state = parse_state(load, activity);
        if (unit_is_down(&unit->state) && streq(job, "start"))
                unit->state.activity = UNIT_ACTIVATING;
        return true;
}
