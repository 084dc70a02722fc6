/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-log.h"

#include <stdio.h>

#define START_LINE     ": starting up libvirt version"
#define MIGRATION_LINE ": initiating migration\n"
#define STOP_LINE      ": shutting down, reason="
/* libvirt logs each option of QEMU on a line of its own. */
#define INCOMING_LINE "\n-incoming "
#define UUID_LINE     "\n-uuid "
#define TIME_EXAMPLE  "2000-01-01 00:00:00.000+0000"

static const char *find_last(const char *p, const char *end, const char *wanted) {
        const char *found = NULL;

        while ((p = memmem(p, (size_t) (end - p), wanted, strlen(wanted))))
                found = p++;
        return found;
}

/* Of the line whose text begins at `text`, which may be NULL. */
static uint64_t time_of_line(const char *log, const char *text) {
        char stamp[sizeof(TIME_EXAMPLE)] = "";
        struct tm tm = {};

        if (!text)
                return 0;
        if ((size_t) (text - log) < strlen(TIME_EXAMPLE))
                return UINT64_MAX;
        memcpy(stamp, text - strlen(TIME_EXAMPLE), strlen(TIME_EXAMPLE));
        const char *rest = strptime(stamp, "%Y-%m-%d %H:%M:%S.", &tm);
        if (!rest || strspn(rest, "0123456789") != 3 || !streq(rest + 3, "+0000"))
                return UINT64_MAX;
        time_t seconds = timegm(&tm);
        return seconds <= 0 ? UINT64_MAX
                            : (uint64_t) seconds * USEC_PER_SEC + strtoul(rest, NULL, 10) * USEC_PER_MSEC;
}

/* An instance can have several such lines, so the most telling one counts. */
static LogStop find_stop(const char *begin, const char *end) {
        static const struct {
                const char *line;
                LogStop stop;
        } rows[] = {
                { STOP_LINE "migrated\n", LOG_STOP_MIGRATED },
                { STOP_LINE "saved\n", LOG_STOP_SAVED },
                { STOP_LINE "shutdown\n", LOG_STOP_SHUTDOWN },
                { STOP_LINE "failed\n", LOG_STOP_FAILED },
                { STOP_LINE, LOG_STOP_KILLED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                if (memmem(begin, (size_t) (end - begin), rows[i].line, strlen(rows[i].line)))
                        return rows[i].stop;
        return LOG_STOP_NONE;
}

static void find_uuid(const char *begin, const char *end, char ret[static WIRE_UUID_SIZE + 1]) {
        const char *line = memmem(begin, (size_t) (end - begin), UUID_LINE, strlen(UUID_LINE));
        char uuid[WIRE_UUID_SIZE + 1] = "";

        if (line && (size_t) (end - line) >= strlen(UUID_LINE) + WIRE_UUID_SIZE)
                memcpy(uuid, line + strlen(UUID_LINE), WIRE_UUID_SIZE);
        if (wire_is_uuid(uuid))
                memcpy(ret, uuid, sizeof(uuid));
}

/* start: its START_LINE, or NULL. */
static LogInstance read_instance(const char *log, const char *start, const char *end) {
        const char *begin = start ?: log;
        LogInstance instance = { .is_read = true,
                .is_incoming = memmem(begin, (size_t) (end - begin), INCOMING_LINE, strlen(INCOMING_LINE)),
                .stop = find_stop(begin, end),
                .start_usec = time_of_line(log, start),
                .stop_usec = time_of_line(log, find_last(begin, end, STOP_LINE)),
                .migration_usec = time_of_line(log, find_last(begin, end, MIGRATION_LINE)) };

        find_uuid(begin, end, instance.uuid);
        return instance;
}

LogInstance log_last_instance(const char *log, size_t size) {
        const char *start = find_last(log, log + size, START_LINE);
        LogInstance instance = read_instance(log, start, log + size);

        if (start && instance.is_incoming && instance.uuid[0]) {
                const LogInstance previous = read_instance(log, find_last(log, start, START_LINE), start);

                instance.follows_save = previous.stop == LOG_STOP_SAVED && previous.migration_usec == 0 &&
                                        streq(previous.uuid, instance.uuid);
        }
        return instance;
}

static bool has_failed_to_boot(const LogInstance *instance) {
        return instance->stop == LOG_STOP_FAILED && instance->start_usec > 0 && !instance->is_incoming &&
               instance->migration_usec == 0;
}

LogInstance log_last_guest(const char *log, size_t size) {
        enum { FAILED_BOOTS_MAX = 64 }; /* each costs a pass over the log */

        for (unsigned n = 0;; n++) {
                const LogInstance instance = log_last_instance(log, size);

                if (!has_failed_to_boot(&instance) || n == FAILED_BOOTS_MAX)
                        return instance;
                size = (size_t) (find_last(log, log + size, START_LINE) - log);
                if (size <= strlen(TIME_EXAMPLE)) /* the log begins with that boot */
                        return instance;
        }
}

bool log_shows_mistaken_kill(const char *log, size_t size, pid_t daemon) {
        const char *end = log + size, *start = find_last(log, end, START_LINE);
        char line[64];

        (void) snprintf(line, sizeof(line), ": terminating on signal 15 from pid %d ", (int) daemon);
        const char *signal = start ? find_last(start, end, line) : NULL;
        return signal && !find_last(start, signal, STOP_LINE) &&
               find_last(signal, end, STOP_LINE "crashed\n");
}

bool log_shows_destroy(const char *log, size_t size) {
        const char *start = find_last(log, log + size, START_LINE);

        return start && find_last(start, log + size, STOP_LINE "destroyed\n");
}

LogEnd log_end(const LogInstance *instance, uint64_t aborted_usec) {
        /* libvirt creates a log at a start, so one without a trace of an instance was rotated. */
        if (!instance->is_read || (log_mark(instance) == 0 && instance->stop == LOG_STOP_NONE))
                return LOG_END_UNKNOWN;
        if (instance->stop == LOG_STOP_MIGRATED)
                return LOG_END_DEPARTED;
        if (instance->stop == LOG_STOP_SHUTDOWN)
                return LOG_END_HERE;
        if (instance->migration_usec > 0)
                return instance->migration_usec == aborted_usec ? LOG_END_HERE : LOG_END_MIGRATION;
        /* A resume has the options of an arrival, but nothing shows that the guest has left this host since its save. */
        if (instance->follows_save && instance->stop != LOG_STOP_FAILED)
                return LOG_END_HERE;
        return instance->is_incoming && instance->stop != LOG_STOP_SAVED ? LOG_END_ARRIVAL : LOG_END_HERE;
}

uint64_t log_stopped_since(const LogInstance *instance, uint64_t boot_usec, uint64_t now_usec) {
        enum { LONG_AGO = 1 };

        if (!instance->is_read || instance->stop_usec == UINT64_MAX)
                return 0;
        if (has_failed_to_boot(instance))
                return LONG_AGO;
        if (instance->stop != LOG_STOP_NONE)
                return instance->stop_usec;
        /* The host has lost its power, or libvirt has yet to log the stop. */
        return instance->start_usec < boot_usec ? instance->start_usec ?: LONG_AGO : now_usec;
}

uint64_t log_mark(const LogInstance *instance) {
        return instance->migration_usec ?: instance->start_usec;
}

bool start_error_shows_kill(const char *error) {
        static const char *const exits[] = { "exited while connecting to monitor",
                "unexpectedly closed the monitor" };

        for (size_t i = 0; i < ELEMENTSOF(exits); i++) {
                const char *found = strstr(error, exits[i]), *output = found ? strstr(found, ": ") : NULL;

                if (found && !output)
                        return true;
                if (!found)
                        continue;
                const char *line = (strrchr(output, '\n') ?: output + 1) + 1;
                return !*line || strstr(line, ": terminating on signal ") || strstr(line, ": warning: ");
        }
        return false;
}
