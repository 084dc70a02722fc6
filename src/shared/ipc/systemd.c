/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/systemd.h"
#include "basic/log.h"

#include <stdio.h>
#include <systemd/sd-bus.h>

#define MANAGER_PATH      "/org/freedesktop/systemd1"
#define MANAGER_INTERFACE "org.freedesktop.systemd1.Manager"
#define NO_SUCH_UNIT      "org.freedesktop.systemd1.NoSuchUnit"

struct Systemd {
        sd_bus *bus;
        uint64_t deadline_usec;
        char *job; /* queued last */
        char job_result[32]; /* "" until the job has ended */
};

/* 0 when there is no time left. */
static uint64_t time_left(const Systemd *s) {
        uint64_t now = now_monotonic();

        return now < s->deadline_usec ? s->deadline_usec - now : 0;
}

/* Processes a message if one has come, else waits for it. */
static int process_or_wait(Systemd *s) {
        uint64_t left = time_left(s);
        int r = left > 0 ? sd_bus_process(s->bus, NULL) : -ETIMEDOUT;

        return r != 0 ? r : sd_bus_wait(s->bus, left);
}

static int on_job_removed(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        Systemd *s = userdata;
        const char *job, *result;

        if (sd_bus_message_read(m, "uoss", NULL, &job, NULL, &result) >= 0 && s->job && streq(job, s->job))
                COPY_STRING(s->job_result, *result ? result : "unknown");
        return 0;
}

static int start_bus(Systemd *s, const char *socket_path) {
        char address[128];
        int r = sd_bus_new(&s->bus);

        if (r < 0)
                return r;
        (void) snprintf(address, sizeof(address), "unix:path=%s", socket_path);
        r = sd_bus_set_address(s->bus, address);
        if (r < 0)
                return r;
        r = sd_bus_start(s->bus);
        if (r < 0)
                return r;
        /* On a direct connection the match is local, and job signals need no subscription. */
        r = sd_bus_match_signal(
                s->bus, NULL, NULL, MANAGER_PATH, MANAGER_INTERFACE, "JobRemoved", on_job_removed, s);
        /* The first call would wait for this without the deadline. */
        while (r >= 0 && (r = sd_bus_is_ready(s->bus)) == 0)
                r = process_or_wait(s);
        return r;
}

int systemd_connect(const char *socket_path, uint64_t deadline_usec, Systemd **ret) {
        _cleanup_(systemd_freep) Systemd *s = calloc(1, sizeof(*s));

        if (!s)
                return -ENOMEM;
        s->deadline_usec = deadline_usec;
        int r = start_bus(s, socket_path);

        if (r < 0)
                return log_error_errno(r, "Cannot connect to systemd: %m");
        *ret = TAKE(s, NULL);
        return 0;
}

/* Makes the next call time out at the deadline. */
static int limit_call(Systemd *s) {
        uint64_t left = time_left(s);

        return left > 0 ? sd_bus_set_method_call_timeout(s->bus, left) : -ETIMEDOUT;
}

int systemd_get_string(
        Systemd *s, const char *unit, const char *interface, const char *property, char **ret) {
        _cleanup_(sd_bus_error_free) sd_bus_error error = SD_BUS_ERROR_NULL;
        _cleanup_free_ char *path = NULL;
        char name[64];
        int r = sd_bus_path_encode(MANAGER_PATH "/unit", unit, &path);

        (void) snprintf(name, sizeof(name), "org.freedesktop.systemd1.%s", interface);
        if (r >= 0)
                r = limit_call(s);
        if (r >= 0)
                r = sd_bus_get_property_string(s->bus, NULL, path, name, property, &error, ret);
        if (r < 0)
                (void) log_error_errno(
                        r, "Failed to query the state of %s: %s", unit, error.message ?: strerror(-r));
        return r < 0 ? r : 0;
}

/* 1 when the property of the unit has this value, else 0. */
static int has_state(Systemd *s, const char *unit, const char *property, const char *value) {
        _cleanup_free_ char *state = NULL;
        int r = systemd_get_string(s, unit, "Unit", property, &state);

        return r < 0 ? r : streq(state, value);
}

int systemd_is_active(Systemd *s, const char *unit) {
        return has_state(s, unit, "ActiveState", "active");
}

/* The job comes first, because the state follows it. */
int systemd_is_stopped(Systemd *s, const char *unit) {
        int r = systemd_has_job(s, unit, "stop");

        if (r != 0)
                return r;
        r = has_state(s, unit, "ActiveState", "inactive");
        if (r <= 0)
                return r;
        r = has_state(s, unit, "LoadState", "masked") ?: systemd_has_job(s, unit, "start");
        return r < 0 ? r : !r;
}

/* StartUnit or StopUnit. 1: s->job is queued. 0: there is no such unit. */
static int queue_job(Systemd *s, const char *method, const char *unit) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        _cleanup_(sd_bus_error_free) sd_bus_error error = SD_BUS_ERROR_NULL;
        const char *job;
        int r = limit_call(s);

        if (r >= 0)
                r = sd_bus_call_method(s->bus, NULL, MANAGER_PATH, MANAGER_INTERFACE, method, &error, &reply,
                        "ss", unit, "replace");
        if (sd_bus_error_has_name(&error, NO_SUCH_UNIT))
                return 0;
        if (r >= 0)
                r = sd_bus_message_read(reply, "o", &job);
        if (r >= 0) {
                free(s->job);
                s->job = strdup(job);
                s->job_result[0] = '\0';
                r = s->job ? 1 : -ENOMEM;
        }
        return r < 0 ? log_error_errno(r, "%s %s failed: %s", method, unit, error.message ?: strerror(-r))
                     : r;
}

int systemd_start(Systemd *s, const char *unit, bool wait) {
        int r = queue_job(s, "StartUnit", unit);

        if (r == 0)
                return log_error_errno(ENOENT, "Cannot start %s: there is no such unit", unit);
        if (r < 0 || !wait)
                return r < 0 ? r : 0;
        while (r >= 0 && s->job_result[0] == '\0')
                r = process_or_wait(s);
        if (r < 0)
                return log_error_errno(r, "Failed to wait for %s to start: %m", unit);
        if (!streq(s->job_result, "done"))
                return log_error_errno(EIO, "Failed to start %s: %s", unit, s->job_result);
        return 0;
}

int systemd_stop(Systemd *s, const char *unit) {
        int r = queue_job(s, "StopUnit", unit);

        return r < 0 ? r : 0;
}

int systemd_has_job(Systemd *s, const char *unit, const char *type) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        const char *job_unit, *job_type;
        int r = limit_call(s);

        if (r >= 0)
                r = sd_bus_call_method(
                        s->bus, NULL, MANAGER_PATH, MANAGER_INTERFACE, "ListJobs", NULL, &reply, "");
        if (r >= 0)
                r = sd_bus_message_enter_container(reply, 'a', "(usssoo)");
        while (r >= 0 && (r = sd_bus_message_read(
                                  reply, "(usssoo)", NULL, &job_unit, &job_type, NULL, NULL, NULL)) > 0)
                if (streq(job_unit, unit) && streq(job_type, type))
                        return 1;
        return r < 0 ? log_error_errno(r, "Failed to list systemd's jobs: %m") : 0;
}

void systemd_free(Systemd *s) {
        if (!s)
                return;
        /* A flush would wait without a limit. None is needed, since every call was answered. */
        sd_bus_close_unref(s->bus);
        free(s->job);
        free(s);
}
