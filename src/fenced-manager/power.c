/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Stops and starts a VM through the engine, and waits for its status to confirm that. */

#include "basic/wait.h"
#include "engine.h"

#include <libxml/entities.h>
#include <stdio.h>

#define PROOF "engine" /* it reports "down" */

#define POLL_USEC  (200 * USEC_PER_MSEC)
#define RETRY_USEC USEC_PER_SEC /* the engine logs an event for each rejected action */

/* An accepted action may take longer than the requester waits. */
#define FINISH_USEC (60 * USEC_PER_SEC)
/* Starting a VM takes longer than this, so a more recent status is still valid. */
#define STATUS_MAX_AGE_USEC USEC_PER_SEC
/* If a VM is still down this long after the engine may have accepted its start, no host has launched it. */
#define LAUNCH_USEC (VM_SETTLE_SEC * USEC_PER_SEC)

typedef enum SubmitStatus {
        SUBMIT_REJECTED = 0, /* permanent failure */
        SUBMIT_RETRY, /* no effect; may be retried */
        SUBMIT_UNKNOWN, /* the engine may have received the action */
        SUBMIT_ACCEPTED,
} SubmitStatus;

typedef enum Change {
        CHANGE_FAILED = 0,
        CHANGE_PENDING, /* it has failed too, but the engine may still execute the action */
        CHANGE_DONE,
} Change;

static Change failure_after(SubmitStatus submitted) {
        return submitted > SUBMIT_RETRY ? CHANGE_PENDING : CHANGE_FAILED;
}

/* Begins the reason that is sent with an action; the action and the ID of the request follow. */
#define REASON "fence-virt "

/* Submits an action. Without <async>false</async> the engine responds as soon as it has accepted the action, so the
 * response proves nothing; see change_power(). */
static SubmitStatus submit_action(Engine *engine, Job *job, const char *verb) {
        const Requester *requester = &job->input.request.requester;
        xmlChar *who = xmlEncodeSpecialChars(
                NULL, (const xmlChar *) (requester->name[0] ? requester->name : requester->source));
        bool is_restart = job->input.request.action == ACTION_REBOOT && streq(verb, "start");
        char path[64], body[2048], why[REPLY_TEXT_SIZE], id[AUDIT_ID_SIZE];
        int r;

        audit_id_text(job->input.request.id, id);
        (void) snprintf(path, sizeof(path), "/vms/%s/%s", job->input.request.uuid, verb);
        /* Without <force>, the engine refuses to stop a VM during its backup. */
        (void) snprintf(body, sizeof(body),
                "<action>%s<reason>" REASON "%s %s, asked by %s</reason></action>",
                streq(verb, "stop") ? "<force>true</force>" : "",
                action_to_string((Action) job->input.request.action), id, who ? (const char *) who : "");
        xmlFree(who);
        if (engine->is_legacy) /* API 3 rejects unknown elements */
                COPY_STRING(body, "<action/>");
        r = is_restart ? engine_call(engine, job, path, body)
                       : engine_post_for_requester(engine, job, path, body);
        if (r < 0)
                return r == -EIO ? SUBMIT_UNKNOWN : r == -EACCES ? SUBMIT_REJECTED : SUBMIT_RETRY;
        if (r < 300 && reply_is_accepted(engine->response.body, engine->response.size, why))
                return SUBMIT_ACCEPTED;
        (void) engine_fail_http(engine, job);
        if (r == 502 || r == 504) /* a proxy gave up waiting for the engine */
                return SUBMIT_UNKNOWN;
        return r < 300 || r == 409 || r >= 500 ? SUBMIT_RETRY : SUBMIT_REJECTED;
}

/* For a VM that is down after the engine has accepted our stop. The engine also accepts the stop of a VM that it wrongly takes for down,
 * and does nothing. At the end of a migration, it may stop only the source. before: the previous reading. */
static bool stop_was_executed(const Engine *engine, const Job *job, const Vm *before, const Vm *vm) {
        char id[AUDIT_ID_SIZE];

        if (streq(before->status, "migrating"))
                return false;
        /* API 3 takes no reason, and no host is involved in the stop of a suspended VM. */
        if (engine->is_legacy || vm_state(before) == VM_SUSPENDED)
                return true;
        audit_id_text(job->input.request.id, id);
        return strstr(vm->stop_reason, id);
}

/* Submits the action until it is accepted, the deadline passes or the requester has gone, and polls until the VM is in the wanted state.
 * vm: its last status. Unless that is done, the job's result is set. */
static Change change_power(
        Engine *engine, Job *job, Vm *vm, const char *verb, VmState wanted, uint64_t deadline) {
        char why[WORKER_MESSAGE_SIZE] = "Timed out before the engine received the request";
        SubmitStatus submitted = SUBMIT_RETRY;

        job->input.deadline_usec = deadline + FINISH_USEC;
        for (;;) {
                const Vm before = *vm;

                if (now_monotonic() < deadline && submitted != SUBMIT_ACCEPTED) {
                        SubmitStatus response = submit_action(engine, job, verb);

                        if (response == SUBMIT_REJECTED || response > submitted)
                                submitted = response;
                        memcpy(why, job->result.message, sizeof(why));
                }
                int r = engine_get_vm(engine, job, job->input.request.uuid, vm);
                if (r > 0 && wanted == VM_DOWN && vm_state(vm) == VM_DOWN &&
                        (submitted != SUBMIT_ACCEPTED || !stop_was_executed(engine, job, &before, vm))) {
                        r = engine_settle_vm(engine, job, vm);
                        if (r < 0)
                                return failure_after(submitted);
                        if (vm_state(vm) != VM_DOWN && submitted != SUBMIT_REJECTED) {
                                submitted = SUBMIT_RETRY;
                                COPY_STRING(why,
                                        "The engine skipped the stop at the end of a migration. Fence the VM again");
                        }
                }
                if (r > 0 && vm_state(vm) == wanted)
                        return CHANGE_DONE;
                if (r == 0)
                        job_fail(job, "The engine no longer shows the VM; its state is unconfirmed");
                if (r == 0 || submitted == SUBMIT_REJECTED)
                        return failure_after(submitted);
                if (job_has_lost_requester(job))
                        deadline = min_usec(deadline, now_monotonic());
                if (now_monotonic() >= deadline + (submitted > SUBMIT_RETRY ? FINISH_USEC : 0)) {
                        if (r > 0 && vm_state(vm) == VM_UNKNOWN)
                                engine_describe(job, vm);
                        else if (submitted != SUBMIT_ACCEPTED)
                                job_fail(job, "%s", why);
                        else if (r > 0)
                                job_fail(job,
                                        "The engine accepted the %s action, but the status is still \"%s\"",
                                        verb, vm->status);
                        return failure_after(submitted);
                }
                sleep_usec(submitted == SUBMIT_ACCEPTED ? POLL_USEC : RETRY_USEC);
        }
}

/* A resumed operation may belong to another group than the job that found it. */
static void select_login(Engine *engine, const Job *job) {
        engine->login = settings_login(&engine->settings, job->input.request.group);
}

/* On false the job's result is set. */
static bool refresh_vm(Engine *engine, Job *job, Vm *ret) {
        int r = engine_get_vm(engine, job, job->input.request.uuid, ret);

        if (r > 0)
                r = engine_settle_vm(engine, job, ret);
        if (r == 0)
                job_set_result(job, WORKER_NOT_FOUND,
                        "The engine shows no VM %s, which does not prove that it is off",
                        job->input.request.uuid);
        if (r > 0)
                engine_describe(job, ret);
        return r > 0;
}

/* Waits for the effect of a start that the engine may have accepted. */
static RemoteStart await_launch(Engine *engine, Job *job, SubmitStatus submitted) {
        uint64_t began = now_monotonic();
        bool is_pending = submitted > SUBMIT_RETRY;
        Vm vm;

        for (;; sleep_usec(POLL_USEC)) {
                int r = engine_get_vm(engine, job, job->input.request.uuid, &vm);

                if (r == 0) /* an engine that is starting replies in the same way */
                        job_fail(job, "The engine no longer shows the VM");
                if (r <= 0)
                        return REMOTE_START_UNCONFIRMED;
                VmState state = vm_state(&vm);
                if (state == VM_RUNNING)
                        return REMOTE_START_DONE;
                if (submitted == SUBMIT_REJECTED)
                        return REMOTE_START_FAILED;
                if (submitted == SUBMIT_ACCEPTED)
                        job_fail(job, "The engine accepted the start action, but the status is \"%s\"",
                                vm.status);
                if (state == VM_DOWN && (!is_pending || now_monotonic() >= began + LAUNCH_USEC))
                        return REMOTE_START_REFUSED;
                if (state == VM_DOWN)
                        continue;
                is_pending = false;
                if (state != VM_STARTING || now_monotonic() >= began + FINISH_USEC ||
                        remote_is_awaited(remote_directory(DIR_MANAGER), vm.id))
                        return REMOTE_START_UNCONFIRMED;
        }
}

static RemoteStart start_again(void *state, Job *job) {
        Engine *engine = state;

        select_login(engine, job);
        job->input.deadline_usec = now_monotonic() + 2 * FINISH_USEC;
        return await_launch(engine, job, submit_action(engine, job, "start"));
}

static PowerState get_power(void *state, Job *job) {
        Engine *engine = state;
        Vm vm;

        /* The reboot that holds the lock has stopped it, so a recent "down" is right. */
        if (engine_get_vm(engine, job, job->input.request.uuid, &vm) <= 0)
                return POWER_UNKNOWN;
        return vm_state(&vm) == VM_DOWN ? POWER_OFF : vm_power(&vm) == POWER_ON ? POWER_ON : POWER_UNKNOWN;
}

/* A stop has no reason if the host was too slow for the engine. */
static bool has_stopped(void *state, Job *job) {
        Engine *engine = state;
        Vm vm;

        select_login(engine, job);
        return engine_get_vm(engine, job, job->input.request.uuid, &vm) > 0 &&
               engine_settle_vm(engine, job, &vm) > 0 && vm_state(&vm) == VM_DOWN &&
               (!vm.stop_reason[0] || starts_with(vm.stop_reason, REASON "reboot "));
}

/* True if the request applies to the VM's current instance. Otherwise sets the job's result. */
static bool request_applies(const Engine *engine, Job *job, const Vm *vm) {
        if (vm_state(vm) == VM_DOWN) {
                job_succeed(job, WORKER_ALREADY_OFF, PROOF);
                return false;
        }
        if (vm_power(vm) == POWER_OFF || !vm_started_after(vm, engine->response.date, engine->received_usec,
                                                 job->input.request.received_usec))
                return true;
        /* Not "already fenced": it may have resumed from saved memory. */
        job_set_message(
                job, "The VM was started after this request and was not stopped. Fence it again if needed");
        job->result.result = WORKER_CANCELLED;
        return false;
}

static void switch_off(Engine *engine, Job *job, RemoteOperation *op, Vm *vm) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */
        bool is_resumed = job->granted; /* so a dead worker may have submitted the stop */
        uint64_t read_usec = now_boottime();

        if (!request_applies(engine, job, vm) || remote_begin(op, job, vm_power(vm) != POWER_OFF) < 0)
                return;
        /* Waiting for the grant may have made the status stale. */
        if (now_boottime() > read_usec + STATUS_MAX_AGE_USEC &&
                (!refresh_vm(engine, job, vm) || !request_applies(engine, job, vm)))
                return;
        bool ran = vm_power(vm) != POWER_OFF;
        Change change = change_power(engine, job, vm, "stop", VM_DOWN, deadline);
        if (change == CHANGE_DONE)
                job_succeed(job, ran ? WORKER_OFF_PROVEN : WORKER_ALREADY_OFF, PROOF);
        else if ((change == CHANGE_PENDING || is_resumed) && ran)
                remote_expect_stop(op, job);
}

static void switch_on(Engine *engine, Job *job, RemoteOperation *op, Vm *vm) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */
        VmState state = vm_state(vm);

        if (state == VM_UNKNOWN)
                return; /* the message is set */
        if (state == VM_RUNNING) {
                job_succeed(job, WORKER_ALREADY_ON, PROOF);
                return;
        }
        if (remote_begin(op, job, false) < 0)
                return;
        /* Discard the saved memory, or the VM would resume work that has failed over. */
        if ((state == VM_SUSPENDED || state == VM_SUSPENDING) &&
                change_power(engine, job, vm, "stop", VM_DOWN, deadline) != CHANGE_DONE)
                return;
        if (change_power(engine, job, vm, "start", VM_RUNNING, deadline) == CHANGE_DONE)
                job_succeed(job, WORKER_ON, PROOF);
}

static void execute_request(void *state, Job *job, RemoteOperation *op) {
        Engine *engine = state;
        Vm vm;

        select_login(engine, job);
        if (!refresh_vm(engine, job, &vm))
                return;
        if (job->input.request.action == ACTION_ON)
                switch_on(engine, job, op, &vm);
        else
                switch_off(engine, job, op, &vm);
}

static RemoteBackend remote_backend(Engine *engine) {
        return (RemoteBackend){ .directory = remote_directory(DIR_MANAGER),
                .proof = PROOF,
                .resume_usec = REMOTE_RESUME_USEC,
                .state = engine,
                .act = execute_request,
                .start = start_again,
                .get_power = get_power,
                .has_stopped = has_stopped };
}

void engine_act(Engine *engine, Job *job) {
        const RemoteBackend backend = remote_backend(engine);

        remote_act(&backend, job);
        engine->search_usec = 0;
}

void engine_idle(Engine *engine) {
        const RemoteBackend backend = remote_backend(engine);

        remote_idle(&backend, &engine->search_usec);
}
