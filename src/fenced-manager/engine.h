/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Client for the oVirt engine's REST API. A function that returns a negative errno has set the job's result. */

#include "basic/http.h"
#include "reply.h"
#include "settings.h"
#include "worker/remote-operation.h"

typedef struct Engine {
        ConfError conf_error; /* why the settings could not be loaded */
        ManagerSettings settings;
        Http *http;
        Login *login; /* the login used for the current job */
        bool is_legacy; /* RHEV-M or oVirt 3.x: API 3, no tokens */
        HttpResponse response; /* of the last call */
        uint64_t received_usec; /* start of the last call, CLOCK_BOOTTIME */
        uint64_t search_usec; /* see remote_idle() */
} Engine;

/* Sends a GET, or a POST if there is a body, and returns the HTTP status. Logs in first if necessary, and again if the
 * session has expired. Until the job is granted, the call is cancelled when the executor disconnects. -EIO: the engine
 * may have received the call; after any other error it has not. -EACCES: it rejects the user. */
int engine_call(Engine *engine, Job *job, const char *path, const char *body);

/* A POST that must not reach the engine once the requester has left, even if that happens during the login: -ECANCELED. */
int engine_post_for_requester(Engine *engine, Job *job, const char *path, const char *body);

/* A GET whose response may have up to HTTP_LIST_MAX bytes. */
int engine_get_list(Engine *engine, Job *job, const char *path);

/* Fails the job with the engine's last HTTP error and a hint. Returns -EACCES. */
int engine_fail_http(Engine *engine, Job *job);

void engine_log_out(Engine *engine);

/* lookup.c */

/* Fetches a VM by UUID. Returns 1, or 0 if the user cannot see it, which does not prove that it does not exist. */
int engine_get_vm(Engine *engine, Job *job, const char *uuid, Vm *ret);

/* For a VM of the last response: while its "down" may be wrong, fetches it again. See vm_is_unsettled(). Returns like engine_get_vm();
 * -ETIME if the job's deadline comes first. */
int engine_settle_vm(Engine *engine, Job *job, Vm *vm);

/* PING, RESOLVE and LIST. */
void engine_ping(Engine *engine, Job *job);
void engine_resolve(Engine *engine, Job *job);
void engine_list(Engine *engine, Job *job);

/* Sets the name, UUID, power and state in the job's result. */
void engine_describe(Job *job, const Vm *vm);

/* power.c: ACT, and remote_idle(). */
void engine_act(Engine *engine, Job *job);
void engine_idle(Engine *engine);
