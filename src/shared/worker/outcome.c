/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/outcome.h"

#define BIT(action) (1U << (action))
#define DIES        (BIT(ACTION_OFF) | BIT(ACTION_REBOOT))

/* The actions that each result is a success of. Everything else is a failure. */
static const struct {
        unsigned actions;
        const char *text;
} successes[_WORKER_RESULT_MAX] = {
        [WORKER_OFF_PROVEN] = { DIES, "off-proven" },
        [WORKER_ALREADY_OFF] = { DIES, "already-off" },
        [WORKER_ALREADY_FENCED] = { DIES, "already-fenced" },
        [WORKER_REBOOTED] = { BIT(ACTION_REBOOT), "rebooted" },
        [WORKER_OFF_START_FAILED] = { BIT(ACTION_REBOOT), "off-start-failed" },
        [WORKER_ON] = { BIT(ACTION_ON), "on" },
        [WORKER_ALREADY_ON] = { BIT(ACTION_ON), "already-on" },
};

Outcome outcome_of_operation(Action action, WorkerResult result) {
        static const char *const failures[_WORKER_RESULT_MAX] = {
                [WORKER_UNREACHABLE] = "unreachable",
                [WORKER_NOT_FOUND] = "not-found",
                [WORKER_AMBIGUOUS] = "ambiguous",
                [WORKER_CANCELLED] = "cancelled",
                [WORKER_UNFINISHED] = "unfinished",
        };

        if (result < _WORKER_RESULT_MAX && (successes[result].actions & BIT(action)))
                return (Outcome){ REPLY_SUCCESS, AUDIT_DONE, successes[result].text };
        return (Outcome){ REPLY_FAILURE, result == WORKER_CANCELLED ? AUDIT_CANCELLED : AUDIT_FAILED,
                result < _WORKER_RESULT_MAX && failures[result] ? failures[result] : "failed" };
}

bool outcome_is_termination(WorkerResult result) {
        return result == WORKER_OFF_PROVEN || result == WORKER_REBOOTED || result == WORKER_OFF_START_FAILED;
}

Outcome outcome_of_status(PowerState power) {
        switch (power) {
        case POWER_ON:
                return (Outcome){ REPLY_SUCCESS, AUDIT_DONE, "status-on" };
        case POWER_OFF:
                return (Outcome){ REPLY_OFF, AUDIT_DONE, "status-off" };
        default:
                return (Outcome){ REPLY_FAILURE, AUDIT_FAILED, "status-unknown" };
        }
}

static FenceCause cause_of_failure(WorkerResult result) {
        switch (result) {
        case WORKER_UNREACHABLE:
                return FENCE_CAUSE_UNREACHABLE;
        case WORKER_NOT_FOUND:
                return FENCE_CAUSE_NOT_FOUND;
        case WORKER_AMBIGUOUS:
                return FENCE_CAUSE_AMBIGUOUS;
        case WORKER_CANCELLED:
        case WORKER_UNFINISHED:
                return FENCE_CAUSE_TIMEOUT;
        default:
                return FENCE_CAUSE_OPERATION;
        }
}

void outcome_record(Audit *a, const FenceRequest *request, const WorkerEvent *result) {
        Outcome o = outcome_of_operation((Action) request->action, (WorkerResult) result->result);
        AuditRecord record = fence_request_record(request, o.kind, result->message);

        record.decision = "allow";
        record.result = o.result;
        record.proof = result->act.proof;
        if (o.kind != AUDIT_DONE)
                record.cause = result->act.is_explained ? FENCE_CAUSE_OPERATION
                                                        : cause_of_failure((WorkerResult) result->result);
        if (request->action == ACTION_REBOOT && result->result == WORKER_OFF_PROVEN)
                record.interim = result->power == POWER_ON ? "yes" : "no";
        audit_write(a, &record, now_boottime());
}
