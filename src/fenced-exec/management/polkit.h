/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks whether the sender of a call on the system bus may make that call. root and the user
 * fence-virt always may. Others need polkit's permission. Nothing here has a time limit: the caller
 * needs a deadline of its own, in case the bus or polkit hangs. */

#include "base.h"

#include <systemd/sd-bus.h>

/* How many questions to polkit may wait at once. Further users are denied. root needs no polkit. */
enum { AUTHORIZATIONS_MAX = 8 };

typedef struct Authorization Authorization;

/* Called once. The authorization is freed when this returns. */
typedef void (*AuthorizationDone)(bool allowed, void *userdata);

/* Calls `done` later, never from within. action: a polkit action, in static storage. n_waiting
 * counts the questions to polkit, for all authorizations that share this counter. */
int authorization_new(sd_bus_message *call, const char *action, size_t *n_waiting, AuthorizationDone done,
        void *userdata, Authorization **ret);

/* `done` will not be called any more. Takes NULL, returns NULL. */
Authorization *authorization_free(Authorization *a);
DEFINE_CLEANUP(Authorization *, authorization_free)
