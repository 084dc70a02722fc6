/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/describe.h"

static const char *const jobs[_WORKER_JOB_MAX] = {
        [WORKER_JOB_PING] = "answer a ping",
        [WORKER_JOB_RESOLVE] = "look up",
        [WORKER_JOB_LIST] = "list the domains",
        [WORKER_JOB_IDENTIFY_PROCESS] = "identify the domain at the channel",
        [WORKER_JOB_IDENTIFY_CID] = "identify the domain with the requester's CID",
        [WORKER_JOB_IDENTIFY_PORT] = "identify the domain at the port",
        [WORKER_JOB_IDENTIFY_MAC] = "identify the domain with the MAC address",
        [WORKER_JOB_LIST_PORTS] = "list the ports of the domains",
        [WORKER_JOB_FINISH] = "finish interrupted operations",
        [WORKER_JOB_LIST_SHARED] = "list the domains with shared disks",
        [WORKER_JOB_ABSENCE] = "confirm the absence of",
};

static const char *const results[_WORKER_RESULT_MAX] = {
        [WORKER_FAILED] = "failed",
        [WORKER_UNREACHABLE] = "unreachable",
        [WORKER_OK] = "done",
        [WORKER_NOT_FOUND] = "not there",
        [WORKER_AMBIGUOUS] = "ambiguous",
        [WORKER_FOUND] = "found",
        [WORKER_OFF_PROVEN] = "terminated",
        [WORKER_ALREADY_OFF] = "already off",
        [WORKER_ALREADY_FENCED] = "already fenced",
        [WORKER_ON] = "started",
        [WORKER_ALREADY_ON] = "already on",
        [WORKER_REBOOTED] = "rebooted",
        [WORKER_OFF_START_FAILED] = "terminated, but not started again",
        [WORKER_CANCELLED] = "cancelled",
        [WORKER_UNFINISHED] = "unfinished",
};

static const char *const powers[] = {
        [POWER_UNKNOWN] = ", state unknown",
        [POWER_ON] = ", running",
        [POWER_OFF] = ", off",
        [POWER_NOT_HERE] = ", not running on that host",
};

void trace_job(Trace trace, const char *backend, WorkerJobKind kind, const char *target,
        const FenceRequest *request) {
        const char *verb = backend ? "Asking " : "Beginning", *object = backend ? backend : "";

        if (kind == WORKER_JOB_ACT)
                trace_log(trace, "%s%s to execute \"%s\" on %s.", verb, object,
                        action_to_string((Action) request->action),
                        request->name[0] ? request->name : request->uuid);
        else
                trace_log(trace, "%s%s to %s%s%s.", verb, object, jobs[kind], target && *target ? " " : "",
                        target ? target : "");
}

void trace_result(Trace trace, const char *who, const WorkerEvent *result) {
        bool is_found = result->result == WORKER_FOUND;

        assert(result->result < ELEMENTSOF(results) && result->power < ELEMENTSOF(powers));
        trace_log(trace, "%s: %s%s%s%s%s%s%s.", who, results[result->result], is_found ? " " : "",
                is_found ? result->name : "", is_found ? powers[result->power] : "",
                result->message[0] ? " (" : "", result->message, result->message[0] ? ")" : "");
}

const char *restart_describe(Restart restart) {
        switch (restart) {
        case RESTART_YES:
                return "may be started again";
        case RESTART_UNLOCKED:
                return "stays off, because the start lock was not obtained";
        case RESTART_UNWANTED:
                break;
        }
        return "stays off, because another request wants it off";
}
