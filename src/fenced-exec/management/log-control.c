/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/log-control.h"
#include "basic/log.h"
#include "basic/names.h"
#include "management/polkit.h"

#define LOG_CONTROL_PATH      "/org/freedesktop/LogControl1"
#define LOG_CONTROL_INTERFACE "org.freedesktop.LogControl1"

typedef struct LevelChange {
        LogControl *control;
        sd_bus_message *call;
        int level;
        Authorization *authorization;
        sd_event_source *deadline;
        LIST_ENTRY(LevelChange) entry;
} LevelChange;

static void change_free(LevelChange *change) {
        LIST_REMOVE(change, entry);
        change->control->n--;
        authorization_free(change->authorization);
        sd_event_source_disable_unref(change->deadline);
        sd_bus_message_unref(change->call);
        free(change);
}

void log_control_clear(LogControl *control) {
        for (LevelChange *change = LIST_FIRST(&control->changes), *next; change; change = next) {
                next = LIST_NEXT(change, entry);
                change_free(change);
        }
}

static void on_authorized(bool allowed, void *userdata) {
        LevelChange *change = userdata;

        change->authorization = NULL;
        if (allowed) {
                log_unfiltered(LOG_INFO, "Setting the log level to %s.", log_level_to_string(change->level));
                log_set_max_level(change->level);
                (void) sd_bus_reply_method_return(change->call, NULL);
        } else
                (void) sd_bus_reply_method_errorf(change->call, SD_BUS_ERROR_ACCESS_DENIED,
                        "polkit does not allow " POLKIT_ACTION_LOG_LEVEL);
        change_free(change);
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        LevelChange *change = userdata;

        (void) sd_bus_reply_method_errorf(
                change->call, SD_BUS_ERROR_TIMEOUT, "Timed out waiting for polkit");
        change_free(change);
        return 0;
}

static int change_begin(LogControl *control, sd_bus_message *call, int level) {
        LevelChange *change = malloc(sizeof(*change));

        if (!change)
                return -ENOMEM;
        *change = (LevelChange){ control, sd_bus_message_ref(call), level };
        LIST_INSERT_HEAD(&control->changes, change, entry);
        control->n++;
        int r = sd_event_add_time_relative(sd_bus_get_event(sd_bus_message_get_bus(call)), &change->deadline,
                CLOCK_MONOTONIC, AUTHORIZATION_USEC, USEC_PER_SEC, on_deadline, change);
        if (r >= 0)
                r = authorization_new(call, POLKIT_ACTION_LOG_LEVEL, &control->n_waiting, on_authorized,
                        change, &change->authorization);
        if (r < 0)
                change_free(change);
        return r < 0 ? r : 1;
}

/* Takes the writes of LogLevel away from the vtable. A setter there cannot delay its reply, and sd-bus would block on dbus-daemon to find
 * out who calls. */
static int on_call(sd_bus_message *call, void *userdata, sd_bus_error *error) {
        LogControl *control = userdata;
        const char *interface, *property, *value;

        if (sd_bus_message_is_method_call(call, "org.freedesktop.DBus.Properties", "Set") <= 0 ||
                sd_bus_message_read(call, "ss", &interface, &property) <= 0 ||
                !streq(interface, LOG_CONTROL_INTERFACE) || !streq(property, "LogLevel"))
                return 0;
        int level = sd_bus_message_read(call, "v", "s", &value) > 0 ? log_level_from_string(value) : -EINVAL;
        if (level < 0)
                return sd_bus_error_set_const(
                        error, SD_BUS_ERROR_INVALID_ARGS, "Invalid log level: expected " LOG_LEVEL_CHOICES);
        if (control->n >= LEVEL_CHANGES_MAX)
                return sd_bus_error_set_const(
                        error, BUS_ERROR_BUSY, "Too many callers are waiting. Try again later.");
        return change_begin(control, call, level);
}

static int get_property(sd_bus *bus, const char *path, const char *interface, const char *property,
        sd_bus_message *reply, void *userdata, sd_bus_error *error) {
        if (streq(property, "LogLevel"))
                return sd_bus_message_append(reply, "s", log_level_to_string(log_get_max_level()));
        if (streq(property, "LogTarget"))
                return sd_bus_message_append(reply, "s", log_is_to_journal() ? "journal" : "console");
        return sd_bus_message_append(reply, "s", program_invocation_short_name);
}

static int refuse_write(sd_bus *bus, const char *path, const char *interface, const char *property,
        sd_bus_message *value, void *userdata, sd_bus_error *error) {
        return sd_bus_error_set_const(error, SD_BUS_ERROR_NOT_SUPPORTED,
                "Only the log level can be set. For the target, use StandardError= in the unit.");
}

static const sd_bus_vtable vtable[] = {
        SD_BUS_VTABLE_START(0),
        SD_BUS_WRITABLE_PROPERTY("LogLevel", "s", get_property, refuse_write, 0, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_WRITABLE_PROPERTY(
                "LogTarget", "s", get_property, refuse_write, 0, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_PROPERTY("SyslogIdentifier", "s", get_property, 0, SD_BUS_VTABLE_PROPERTY_CONST),
        SD_BUS_VTABLE_END,
};

int log_control_attach(LogControl *control, sd_bus *bus) {
        int r = sd_bus_add_object(bus, NULL, LOG_CONTROL_PATH, on_call, control);

        return r < 0 ? r
                     : sd_bus_add_object_vtable(
                               bus, NULL, LOG_CONTROL_PATH, LOG_CONTROL_INTERFACE, vtable, NULL);
}
