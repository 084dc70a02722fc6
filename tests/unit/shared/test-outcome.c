/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "worker/outcome.h"

/* The only successful combinations, whatever is added to the enums. */
static const struct {
        Action action;
        WorkerResult result;
        const char *text;
} successes[] = {
        { ACTION_OFF, WORKER_OFF_PROVEN, "off-proven" },
        { ACTION_REBOOT, WORKER_OFF_PROVEN, "off-proven" }, /* another request wants it to stay off */
        { ACTION_OFF, WORKER_ALREADY_OFF, "already-off" },
        { ACTION_OFF, WORKER_ALREADY_FENCED, "already-fenced" },
        { ACTION_REBOOT, WORKER_ALREADY_FENCED, "already-fenced" },
        { ACTION_REBOOT, WORKER_ALREADY_OFF, "already-off" },
        { ACTION_REBOOT, WORKER_REBOOTED, "rebooted" },
        { ACTION_REBOOT, WORKER_OFF_START_FAILED, "off-start-failed" },
        { ACTION_ON, WORKER_ON, "on" },
        { ACTION_ON, WORKER_ALREADY_ON, "already-on" },
};

static const char *success_text(Action a, WorkerResult r) {
        for (size_t i = 0; i < ELEMENTSOF(successes); i++)
                if (successes[i].action == a && successes[i].result == r)
                        return successes[i].text;
        return NULL;
}

Test(outcome, an_operation_succeeds_with_proof_only) {
        for (unsigned a = 0; a <= _ACTION_MAX; a++)
                for (unsigned r = 0; r <= _WORKER_RESULT_MAX + 1; r++) {
                        const char *text = success_text((Action) a, (WorkerResult) r);
                        Outcome o = outcome_of_operation((Action) a, (WorkerResult) r);

                        cr_expect_eq(
                                o.reply, text ? REPLY_SUCCESS : REPLY_FAILURE, "action %d, result %d", a, r);
                        cr_expect_eq(o.kind,
                                text                    ? AUDIT_DONE
                                : r == WORKER_CANCELLED ? AUDIT_CANCELLED
                                                        : AUDIT_FAILED,
                                "action %d, result %d", a, r);
                        cr_assert_not_null(o.result);
                        if (text)
                                cr_expect_str_eq(o.result, text);
                }
}

static int read_interim(const struct iovec *fields, int n, void *userdata) {
        static const char name[] = "FENCE_INTERIM=";

        for (const struct iovec *f = fields; f < fields + n; f++)
                if (f->iov_len > strlen(name) && memcmp(f->iov_base, name, strlen(name)) == 0)
                        memcpy(userdata, (char *) f->iov_base + strlen(name), f->iov_len - strlen(name));
        return 0;
}

Test(outcome, the_record_of_a_reboot_says_whether_another_follows) {
        static const struct {
                Action action;
                WorkerResult result;
                PowerState power;
                const char *interim;
        } rows[] = {
                { ACTION_REBOOT, WORKER_OFF_PROVEN, POWER_ON, "yes" },
                { ACTION_REBOOT, WORKER_OFF_PROVEN, POWER_OFF, "no" },
                { ACTION_REBOOT, WORKER_REBOOTED, POWER_ON, "" },
                { ACTION_OFF, WORKER_OFF_PROVEN, POWER_OFF, "" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(audit_freep) Audit *a = NULL;
                char interim[AUDIT_VALUE_MAX + 1] = "";

                cr_assert_eq(audit_new(read_interim, interim, &a), 0);
                outcome_record(a, &(FenceRequest){ .action = rows[i].action },
                        &(WorkerEvent){ .result = rows[i].result, .power = rows[i].power });
                cr_expect_str_eq(interim, rows[i].interim, "row %zu", i);
        }
}

Test(outcome, unknown_power_is_neither_on_nor_off) {
        cr_expect_eq(outcome_of_status(POWER_ON).reply, REPLY_SUCCESS);
        cr_expect_eq(outcome_of_status(POWER_OFF).reply, REPLY_OFF);
        cr_expect_eq(outcome_of_status(POWER_UNKNOWN).reply, REPLY_FAILURE);
        cr_expect_eq(outcome_of_status(POWER_NOT_HERE).reply, REPLY_FAILURE);
        cr_expect_eq(outcome_of_status((PowerState) 99).reply, REPLY_FAILURE);
        cr_expect_eq(outcome_of_status(POWER_UNKNOWN).kind, AUDIT_FAILED);
}
