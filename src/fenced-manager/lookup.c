/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds and lists the engine's VMs. */

#include "basic/wait.h"
#include "engine.h"

#include <ctype.h>
#include <stdio.h>

enum {
        PAGE_SIZE = 100, /* VMs; real engines send up to 20 KB for each */
};

#define PERMISSION_HINT "Give the user UserRole on the machines; an administrator needs Filter=no"

#define SETTLE_POLL_USEC (500 * USEC_PER_MSEC)

static bool is_unsettled(const Engine *engine, const Vm *vm) {
        return vm_state(vm) == VM_DOWN &&
               vm_is_unsettled(vm, engine->response.date, engine->received_usec,
                       remote_left_off_usec(remote_directory(DIR_MANAGER), vm->id));
}

/* A VM that may be running must not be listed as off. */
static uint8_t state_of(const Engine *engine, const Vm *vm) {
        return vm_power(vm) == POWER_OFF && !is_unsettled(engine, vm) ? WORKER_STATE_SHUTOFF
                                                                      : WORKER_STATE_RUNNING;
}

void engine_describe(Job *job, const Vm *vm) {
        memcpy(job->result.name, vm->name, sizeof(job->result.name));
        memcpy(job->result.uuid, vm->id, sizeof(job->result.uuid));
        job->result.power = (uint32_t) vm_power(vm);
        if (job->input.kind == WORKER_JOB_RESOLVE)
                job->result.resolve.is_executing = job->result.power == POWER_ON;
        if (vm_state(vm) == VM_UNKNOWN)
                job_set_message(job,
                        "The engine does not know the VM's state (status \"%s\"), because its host is unresponsive. "
                        "Let the engine fence the host, or confirm there that the host was rebooted",
                        vm->status);
}

static int read_vms(Engine *engine, Job *job, Vm **ret, size_t *ret_n) {
        int r = reply_vms(engine->response.body, engine->response.size, ret, ret_n);

        if (r < 0)
                job_fail(job, "The engine's response is not a list of VMs. Check Url= in manager.conf");
        return r;
}

int engine_get_vm(Engine *engine, Job *job, const char *uuid, Vm *ret) {
        _cleanup_free_ Vm *vms = NULL;
        char path[64];
        size_t n = 0;
        int r;

        (void) snprintf(path, sizeof(path), "/vms/%s", uuid);
        for (char *c = path; *c; c++)
                *c = (char) tolower(*c);
        r = engine_call(engine, job, path, NULL);
        if (r == 404)
                return 0;
        if (r < 0)
                return r;
        r = r == 200 ? read_vms(engine, job, &vms, &n) : engine_fail_http(engine, job);
        if (r < 0)
                return r;
        if (n != 1 || !uuid_equal(vms->id, uuid))
                return job_fail_errno(
                        job, -EBADMSG, "The engine returned a different VM than the requested %s", uuid);
        *ret = *vms;
        return 1;
}

int engine_settle_vm(Engine *engine, Job *job, Vm *vm) {
        uint64_t since_usec = now_boottime(); /* limits the wait if the engine's clock is of no use */
        int64_t stopped = vm->stopped;
        int r = 1;

        while (r > 0 && is_unsettled(engine, vm) &&
                engine->received_usec < since_usec + VM_SETTLE_SEC * USEC_PER_SEC) {
                if (usec_until(job->input.deadline_usec) < 2 * SETTLE_POLL_USEC)
                        return job_fail_errno(job, -ETIME,
                                "The engine has reported the VM as down for less than %d s, which can be wrong after a "
                                "migration. Try again",
                                VM_SETTLE_SEC);
                sleep_usec(SETTLE_POLL_USEC);
                r = engine_get_vm(engine, job, vm->id, vm);
                if (TAKE(stopped, vm->stopped) != vm->stopped)
                        since_usec = now_boottime();
        }
        return r;
}

/* True if the name contains nothing that is special in the engine's search syntax. */
static bool is_plain(const char *name) {
        static const char *const words[] = { "and", "or", "sortby", "asc", "desc", "page" };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                if (strcasecmp(name, words[i]) == 0)
                        return false;
        return strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
               strlen(name);
}

typedef int (*TakeVm)(const Engine *engine, Job *job, const Vm *vm, void *userdata);

/* Calls `take` for each VM of one response. Returns their number, or a negative errno with the job's result set. */
static int fetch_vms(Engine *engine, Job *job, const char *path, TakeVm take, void *userdata) {
        _cleanup_free_ Vm *vms = NULL;
        size_t n = 0;
        int r = engine_get_list(engine, job, path);

        if (r < 0)
                return r;
        r = r == 200 ? read_vms(engine, job, &vms, &n) : engine_fail_http(engine, job);
        for (size_t i = 0; r >= 0 && take && i < n; i++)
                r = take(engine, job, &vms[i], userdata);
        return r < 0 ? r : (int) n;
}

/* Calls `take` for each VM that may have this name, or for all VMs if it is NULL. A VM may appear twice, because pages
 * shift while VMs are created. On a negative errno the job's result is set.
 *
 * With the filter, no release answers completely if the request has "max":
 *   up to 3.5   the search is ignored, so every page is the first
 *   to 4.2.2    a page is cut from the VMs of all users and then filtered, so it may be short or empty
 *   to 4.4.6    the user's VMs are cut to "max" before the search
 *   4.4.7       a search with fewer results than "max" fails
 *   from 4.2.3  pages omit the members of pools on which the user has only an inherited role */
static int each_vm(Engine *engine, Job *job, const char *name, TakeVm take, void *userdata) {
        char path[DOMAIN_NAME_SIZE + 64];
        int r = PAGE_SIZE;

        /* API 3 allows only the search in the query string. A plain name needs no escaping. */
        if (name) {
                (void) snprintf(path, sizeof(path), "/vms;case_sensitive=true?search=name%%3D%s", name);
                return fetch_vms(engine, job, path, take, userdata);
        }
        if (engine->settings.filter)
                return fetch_vms(engine, job, "/vms", take, userdata);
        for (unsigned page = 1; r >= PAGE_SIZE; page++) {
                (void) snprintf(path, sizeof(path), "/vms;max=%d?search=sortby%%20name%%20asc%%20page%%20%u",
                        PAGE_SIZE, page);
                r = fetch_vms(engine, job, path, take, userdata);
        }
        return r;
}

/* On false the job's message is set. */
static bool shows_machines(Engine *engine, Job *job) {
        int r = engine_call(engine, job, "", NULL);

        if (r < 0)
                return false;
        if (r != 200) {
                (void) engine_fail_http(engine, job);
                return false;
        }
        if (!reply_is_api(engine->response.body, engine->response.size)) {
                job_fail(job, "The response is not from the engine's API. Check Url= in manager.conf");
                return false;
        }
        /* Without a search, "max" is reliable. */
        r = fetch_vms(engine, job, "/vms;max=1", NULL, NULL);
        if (r == 0)
                job_set_message(job, "The engine shows no machine. " PERMISSION_HINT);
        return r > 0;
}

void engine_ping(Engine *engine, Job *job) {
        job->result.result = shows_machines(engine, job) ? WORKER_OK : WORKER_UNREACHABLE;
}

typedef struct NameSearch {
        const char *name;
        Vm vm;
        bool found;
} NameSearch;

static int take_named(const Engine *engine, Job *job, const Vm *vm, void *userdata) {
        NameSearch *named = userdata;

        if (!streq(vm->name, named->name))
                return 0;
        if (named->found && !streq(named->vm.id, vm->id)) {
                job_set_result(job, WORKER_AMBIGUOUS, "Two machines have this name: %s and %s. Use the UUID",
                        named->vm.id, vm->id);
                return -ENOTUNIQ;
        }
        named->vm = *vm;
        named->found = true;
        return 0;
}

void engine_resolve(Engine *engine, Job *job) {
        const char *target = job->input.target;
        NameSearch named = { .name = target };
        bool is_uuid = wire_is_uuid(target);

        assert(target);
        int r = each_vm(engine, job, is_plain(target) ? target : NULL, take_named, &named);
        Vm vm = named.vm;

        if (r < 0)
                return;
        r = is_uuid ? engine_get_vm(engine, job, target, &vm) : named.found;
        bool is_settled = true;
        /* The status of the host decides no fence, and cannot wait. */
        if (r > 0 && !(job->input.flags & WORKER_JOB_CHECK_CHANGE)) {
                r = engine_settle_vm(engine, job, &vm);
                is_settled = r != -ETIME;
        }
        if (r < 0 && is_settled)
                return;
        if (r == 0)
                job_set_result(job, WORKER_NOT_FOUND, "The engine shows no such machine. " PERMISSION_HINT);
        else if (is_uuid && named.found && !streq(named.vm.id, vm.id))
                job_set_result(job, WORKER_AMBIGUOUS,
                        "%s is the UUID of one machine and the name of another", target);
        else {
                job->result.result = WORKER_FOUND;
                engine_describe(job, &vm);
                if (!is_settled)
                        job->result.power = POWER_UNKNOWN;
        }
}

static int take_record(const Engine *engine, Job *job, const Vm *vm, void *userdata) {
        WorkerRecord *record = job->records + job->result.n_records;

        if (!vm->name[0])
                return 0;
        if (job->result.n_records == WORKER_DOMAINS_MAX)
                return job_fail_errno(
                        job, -E2BIG, "The engine has more than %d machines", WORKER_DOMAINS_MAX);
        memcpy(record->name, vm->name, sizeof(record->name));
        memcpy(record->uuid, vm->id, sizeof(record->uuid));
        record->state = state_of(engine, vm);
        job->result.n_records++;
        return 0;
}

static int compare_records(const void *a, const void *b) {
        const WorkerRecord *named = a, *y = b;
        int r = strcasecmp(named->name, y->name);

        if (r == 0)
                r = strcmp(named->name, y->name);
        return r != 0 ? r : strcmp(named->uuid, y->uuid);
}

void engine_list(Engine *engine, Job *job) {
        uint32_t n = 0;

        job->records = calloc(WORKER_DOMAINS_MAX, sizeof(*job->records));
        if (!job->records) {
                job_fail(job, "Out of memory");
                return;
        }
        if (each_vm(engine, job, NULL, take_record, NULL) < 0) {
                job->result.n_records = 0;
                return;
        }
        qsort(job->records, job->result.n_records, sizeof(*job->records), compare_records);
        for (uint32_t i = 0; i < job->result.n_records; i++)
                if (n == 0 || !streq(job->records[n - 1].uuid, job->records[i].uuid))
                        job->records[n++] = job->records[i];
        job->result.n_records = n;
        job->result.result = WORKER_OK;
        if (n == 0)
                job_set_message(job, "The engine shows no machine. " PERMISSION_HINT);
}
