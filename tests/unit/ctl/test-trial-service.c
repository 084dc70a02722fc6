/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "health/sources/trial-service.h"

Test(trial_service, a_state_that_cannot_be_read_is_no_failed_start) {
        TrialResult trial = { .role = ROLE_LISTENER, .service = "fence-virt-listen@tcp.service" };
        bool is_started_again = true;

        cr_expect_eq(service_trial_poll(NULL, &trial, &is_started_again), TRIAL_PENDING);
        cr_expect_str_empty(trial.detail);
}
