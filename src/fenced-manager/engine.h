/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One oVirt engine, asked on behalf of a job. When a function returns a negative errno, the answer
 * of the job is set. */

#include "http.h"
#include "job.h"
#include "reply.h"
#include "settings.h"

typedef struct Engine {
        ConfError trouble; /* why there is no account */
        Account account;
        Http *http;
        Login *login; /* who asks now: one of the account */
        bool is_old; /* RHEV-M and oVirt 3.x: API 3, which has no tokens */
        HttpAnswer answer; /* to the last call */
        uint64_t received_usec; /* when that began: CLOCK_BOOTTIME */
} Engine;

/* Calls the API: GET, or POST if there is a body. Logs in when necessary, and again when the engine
 * has forgotten that. Returns the HTTP status. Until the job is granted, the call ends when the
 * executor hangs up. -EIO: the engine may have got the call. -EACCES: it does not accept the user.
 * After any other error it has not got the call. */
int engine_call(Engine *e, Job *j, const char *path, const char *body);

/* Answers that the engine refuses, and why. Returns -EACCES. */
int engine_refuses(Engine *e, Job *j);

/* Ends all sessions. */
void engine_log_out(Engine *e);

/* lookup.c */

/* The machine with that UUID. 1, or 0 if the engine shows none: it may exist all the same. */
int engine_look(Engine *e, Job *j, const char *uuid, Vm *ret);

/* RESOLVE and LIST. */
void engine_resolve(Engine *e, Job *j);
void engine_list(Engine *e, Job *j);

/* Sets name, UUID, power and state of the answer. */
void engine_describe(Job *j, const Vm *vm);

/* power.c: ACT. */
void engine_act(Engine *e, Job *j);
