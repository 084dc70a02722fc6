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

#define PERMISSION_HINT \
        "Give the user a role of type \"user\" (UserRole) for the machines; an administrator needs Filter=no"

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
                (void) job_fail(j, "The engine's response is not a list of VMs. Check Url= in manager.conf");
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
        if (n != 1 || strcasecmp(vms->id, uuid) != 0) {
                (void) job_fail(j, "The engine returned a different VM than the requested %s", uuid);
                return -EBADMSG;
        }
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

/* Calls `take` for each VM that may have this name, or for all VMs if it is NULL. A VM may appear twice, because pages
 * shift while VMs are created. On a negative errno the job's result is set. */
static int each_vm(Engine *e, Job *j, const char *name, int (*take)(Job *j, const Vm *vm, void *userdata),
        void *userdata) {
        size_t n = PAGE_SIZE;
        int r = 0;

        /* One page is enough for a name. With "sortby", the engine ignores the name for a filtered user. */
        for (unsigned page = 1; r >= 0 && n >= PAGE_SIZE && (!name || page == 1); page++) {
                char search[DOMAIN_NAME_SIZE + 64], escaped[3 * sizeof(search)], path[sizeof(escaped) + 64];
                _cleanup_free_ Vm *vms = NULL;

                if (name)
                        (void) snprintf(search, sizeof(search), "name=%s", name);
                else
                        (void) snprintf(search, sizeof(search), "sortby name asc page %u", page);
                (void) http_escape(search, escaped, sizeof(escaped));
                /* API 3 allows only the search in the query string. */
                (void) snprintf(
                        path, sizeof(path), "/vms;case_sensitive=true;max=%d?search=%s", PAGE_SIZE, escaped);
                r = engine_call(e, j, path, NULL);
                if (r >= 0 && r != 200)
                        r = engine_fail_http(e, j);
                if (r < 0 || (r = read_vms(e, j, &vms, &n)) < 0)
                        return r;
                for (size_t i = 0; r >= 0 && i < n; i++)
                        r = take(j, &vms[i], userdata);
        }
        return r;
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
                (void) job_fail(j, "Two machines have this name: %s and %s. Use the UUID", x->vm.id, vm->id);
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
                j->result.result = WORKER_NOT_FOUND;
                job_set_message(j, "The engine shows no such machine. " PERMISSION_HINT);
        } else if (is_uuid && named.found && strcmp(named.vm.id, vm.id) != 0) {
                j->result.result = WORKER_AMBIGUOUS;
                job_set_message(j, "%s is the UUID of one machine and the name of another", target);
        } else {
                j->result.result = WORKER_FOUND;
                engine_describe(j, &vm);
        }
}

static int take_record(Job *j, const Vm *vm, void *userdata) {
        WorkerRecord *r = j->records + j->result.n_records;

        if (!vm->name[0])
                return 0;
        if (j->result.n_records == WORKER_DOMAINS_MAX) {
                (void) job_fail(j, "The engine has more than %d machines", WORKER_DOMAINS_MAX);
                return -E2BIG;
        }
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
                (void) job_fail(j, "Out of memory");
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
