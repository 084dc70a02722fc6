/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds and lists the engine's VMs. */

#include "engine.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum {
        PAGE_SIZE = 100, /* VMs; real engines send up to 20 KB for each */
};

#define PERMISSION_HINT "Give the user UserRole on the machines; an administrator needs Filter=no"

/* A VM that may be running must not be listed as off. */
static uint8_t state_of(const Vm *vm) {
        return vm_power(vm) == POWER_OFF ? WORKER_STATE_SHUTOFF : WORKER_STATE_RUNNING;
}

void engine_describe(Job *j, const Vm *vm) {
        memcpy(j->result.name, vm->name, sizeof(j->result.name));
        memcpy(j->result.uuid, vm->id, sizeof(j->result.uuid));
        j->result.power = (uint32_t) vm_power(vm);
        j->result.state = state_of(vm);
        if (vm_state(vm) == VM_UNKNOWN)
                job_set_message(j,
                        "The engine does not know the VM's state (status \"%s\"), because its host is unresponsive. "
                        "Let the engine fence the host, or confirm there that the host was rebooted",
                        vm->status);
}

static int read_vms(Engine *e, Job *j, Vm **ret, size_t *ret_n) {
        int r = reply_vms(e->response.body, e->response.size, ret, ret_n);

        if (r < 0)
                job_fail(j, "The engine's response is not a list of VMs. Check Url= in manager.conf");
        return r;
}

int engine_get_vm(Engine *e, Job *j, const char *uuid, Vm *ret) {
        _cleanup_free_ Vm *vms = NULL;
        char path[64];
        size_t n;
        int r;

        (void) snprintf(path, sizeof(path), "/vms/%s", uuid);
        for (char *c = path; *c; c++)
                *c = (char) tolower(*c);
        r = engine_call(e, j, path, NULL);
        if (r == 404)
                return 0;
        if (r >= 0 && r != 200)
                return engine_fail_http(e, j);
        if (r < 0 || (r = read_vms(e, j, &vms, &n)) < 0)
                return r;
        if (n != 1 || strcasecmp(vms->id, uuid) != 0)
                return job_fail_errno(
                        j, -EBADMSG, "The engine returned a different VM than the requested %s", uuid);
        *ret = *vms;
        return 1;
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

typedef int (*TakeVm)(Job *j, const Vm *vm, void *userdata);

/* Calls `take` for each VM of one response. Returns their number, or a negative errno with the job's result set. */
static int fetch_vms(Engine *e, Job *j, const char *path, TakeVm take, void *userdata) {
        _cleanup_free_ Vm *vms = NULL;
        size_t n = 0;
        int r = engine_get_list(e, j, path);

        if (r >= 0)
                r = r == 200 ? read_vms(e, j, &vms, &n) : engine_fail_http(e, j);
        for (size_t i = 0; r >= 0 && take && i < n; i++)
                r = take(j, &vms[i], userdata);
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
static int each_vm(Engine *e, Job *j, const char *name, TakeVm take, void *userdata) {
        char path[DOMAIN_NAME_SIZE + 64];
        int r = PAGE_SIZE;

        /* API 3 allows only the search in the query string. A plain name needs no escaping. */
        if (name) {
                (void) snprintf(path, sizeof(path), "/vms;case_sensitive=true?search=name%%3D%s", name);
                return fetch_vms(e, j, path, take, userdata);
        }
        if (e->settings.filter)
                return fetch_vms(e, j, "/vms", take, userdata);
        for (unsigned page = 1; r >= PAGE_SIZE; page++) {
                (void) snprintf(path, sizeof(path), "/vms;max=%d?search=sortby%%20name%%20asc%%20page%%20%u",
                        PAGE_SIZE, page);
                r = fetch_vms(e, j, path, take, userdata);
        }
        return r;
}

void engine_ping(Engine *e, Job *j) {
        int r = engine_call(e, j, "", NULL);

        if (r == 200 && !reply_is_api(e->response.body, e->response.size))
                job_fail(j, "The response is not from the engine's API. Check Url= in manager.conf");
        else if (r >= 0 && r != 200)
                (void) engine_fail_http(e, j);
        else if (r >= 0) {
                r = fetch_vms(e, j, "/vms;max=1", NULL, NULL); /* without a search, "max" is reliable */
                if (r == 0)
                        job_set_message(j, "The engine shows no machine. " PERMISSION_HINT);
                if (r > 0) {
                        j->result.result = WORKER_OK;
                        return;
                }
        }
        j->result.result = WORKER_UNREACHABLE;
}

typedef struct Named {
        const char *name;
        Vm vm;
        bool found;
} Named;

static int take_named(Job *j, const Vm *vm, void *userdata) {
        Named *x = userdata;

        if (strcmp(vm->name, x->name) != 0)
                return 0;
        if (x->found && strcmp(x->vm.id, vm->id) != 0) {
                job_fail(j, "Two machines have this name: %s and %s. Use the UUID", x->vm.id, vm->id);
                j->result.result = WORKER_AMBIGUOUS;
                return -ENOTUNIQ;
        }
        x->vm = *vm;
        x->found = true;
        return 0;
}

void engine_resolve(Engine *e, Job *j) {
        const char *target = j->request.target;
        Named named = { .name = target };
        bool is_uuid = wire_is_uuid(target);
        Vm vm;
        int r = each_vm(e, j, is_plain(target) ? target : NULL, take_named, &named);

        if (r >= 0 && is_uuid)
                r = engine_get_vm(e, j, target, &vm);
        else if (r >= 0) {
                r = named.found;
                vm = named.vm;
        }
        if (r < 0)
                return;
        if (r == 0) {
                job_set_result(j, WORKER_NOT_FOUND, "The engine shows no such machine. " PERMISSION_HINT);
        } else if (is_uuid && named.found && strcmp(named.vm.id, vm.id) != 0) {
                job_set_result(j, WORKER_AMBIGUOUS, "%s is the UUID of one machine and the name of another",
                        target);
        } else {
                j->result.result = WORKER_FOUND;
                engine_describe(j, &vm);
        }
}

static int take_record(Job *j, const Vm *vm, void *userdata) {
        WorkerRecord *r = j->records + j->result.n_records;

        if (!vm->name[0])
                return 0;
        if (j->result.n_records == WORKER_DOMAINS_MAX)
                return job_fail_errno(j, -E2BIG, "The engine has more than %d machines", WORKER_DOMAINS_MAX);
        memcpy(r->name, vm->name, sizeof(r->name));
        memcpy(r->uuid, vm->id, sizeof(r->uuid));
        r->state = state_of(vm);
        j->result.n_records++;
        return 0;
}

static int compare(const void *a, const void *b) {
        const WorkerRecord *x = a, *y = b;
        int r = strcasecmp(x->name, y->name);

        if (r == 0)
                r = strcmp(x->name, y->name);
        return r != 0 ? r : strcmp(x->uuid, y->uuid);
}

void engine_list(Engine *e, Job *j) {
        uint32_t n = 0;

        j->records = calloc(WORKER_DOMAINS_MAX, sizeof(*j->records));
        if (!j->records) {
                job_fail(j, "Out of memory");
                return;
        }
        if (each_vm(e, j, NULL, take_record, NULL) < 0) {
                j->result.n_records = 0;
                return;
        }
        qsort(j->records, j->result.n_records, sizeof(*j->records), compare);
        for (uint32_t i = 0; i < j->result.n_records; i++)
                if (n == 0 || strcmp(j->records[n - 1].uuid, j->records[i].uuid) != 0)
                        j->records[n++] = j->records[i];
        j->result.n_records = n;
        j->result.result = WORKER_OK;
        if (n == 0)
                job_set_message(j, "The engine shows no machine. " PERMISSION_HINT);
}
