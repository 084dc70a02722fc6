/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/trial-service.h"
#include "health/sources/unit-query.h"

#include <stdio.h>

/* "systemctl reset-failed" clears Result, but not these properties. A start that fails before ExecStart= leaves the time at 0. */
bool service_has_succeeded(sd_bus *bus, const char *service) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *start = unit_query_property(
                bus, service, SYSTEMD_NAME ".Service", "ExecMainStartTimestampMonotonic", "t");
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *end =
                unit_query_property(bus, service, SYSTEMD_NAME ".Service", "ExecMainStatus", "i");
        uint64_t started_usec, loaded_usec = 0;
        int32_t status;

        (void) sd_bus_get_property_trivial(bus, SYSTEMD_NAME, SYSTEMD_PATH, SYSTEMD_NAME ".Manager",
                "UnitsLoadTimestampMonotonic", NULL, 't', &loaded_usec);
        return start && end && sd_bus_message_read(start, "t", &started_usec) > 0 &&
               sd_bus_message_read(end, "i", &status) > 0 && status == 0 && started_usec > loaded_usec;
}

void service_trial_begin(sd_bus *bus, TrialResult *trial) {
        _cleanup_(sd_bus_error_free) sd_bus_error error = SD_BUS_ERROR_NULL;

        if (sd_bus_call_method(bus, SYSTEMD_NAME, SYSTEMD_PATH, SYSTEMD_NAME ".Manager", "StartUnit", &error,
                    NULL, "ss", trial->service, "fail") >= 0)
                return;
        trial->outcome = sd_bus_error_has_name(&error, SYSTEMD_NAME ".UnitMasked") ? TRIAL_MASKED
                                                                                   : TRIAL_START_FAILED;
        (void) snprintf(trial->detail, sizeof(trial->detail), "%s", error.message ?: "");
}

/* The listener of a domain ends with that. */
static bool may_exit(const TrialResult *trial) {
        return trial->role == ROLE_STARTER || trial->role == ROLE_GATE ||
               trial->role == ROLE_DOMAIN_LISTENER;
}

TrialOutcome service_trial_poll(sd_bus *bus, TrialResult *trial, bool *is_started_again) {
        bool has_job = unit_query_has_job(bus, trial->service);
        _cleanup_free_ char *state =
                unit_query_word(bus, trial->service, SYSTEMD_NAME ".Unit", "ActiveState");

        if (!state[0])
                return TRIAL_PENDING;
        if (streq(state, unit_activity_names[UNIT_ACTIVE]))
                return TRIAL_PASSED;

        _cleanup_free_ char *result =
                unit_query_word(bus, trial->service, SYSTEMD_NAME ".Service", "Result");
        if (result[0] && !streq(result, "success")) {
                (void) snprintf(
                        trial->detail, sizeof(trial->detail), "systemd reports the result \"%s\"", result);
                return has_job ? TRIAL_PENDING : TRIAL_START_FAILED;
        }
        if (has_job || streq(state, unit_activity_names[UNIT_ACTIVATING]))
                return TRIAL_PENDING;
        if (may_exit(trial))
                return TRIAL_PASSED;
        /* A listener may just have ended its idle time. */
        if (!*is_started_again) {
                *is_started_again = true;
                service_trial_begin(bus, trial);
                return trial->outcome;
        }
        (void) snprintf(trial->detail, sizeof(trial->detail),
                "it has exited, or a unit that it requires has failed");
        return TRIAL_START_FAILED;
}
