/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Authorizes the sender of a call on the system bus. root and the user fence-virt are always allowed; others need
 * polkit's permission. There is no timeout here: the caller needs its own, in case the bus or polkit hangs. */

#include "basic/base.h"

#include <systemd/sd-bus.h>

/* The limit on concurrent polkit queries. Further users are denied; root does not need polkit. */
enum { AUTHORIZATIONS_MAX = 8 };

/* For that timeout. May include a password prompt. */
#define AUTHORIZATION_USEC (2 * 60 * USEC_PER_SEC)

typedef struct Authorization Authorization;

/* Called once. The authorization is freed when this returns. */
typedef void (*AuthorizationDone)(bool allowed, void *userdata);

/* Calls `done` later, never synchronously. action: a polkit action, in static storage. n_waiting counts the pending
 * polkit queries of all authorizations that share it. */
int authorization_new(sd_bus_message *call, const char *action, size_t *n_waiting, AuthorizationDone done,
        void *userdata, Authorization **ret);

/* Cancels the callback. Takes NULL, returns NULL. */
Authorization *authorization_free(Authorization *a);
DEFINE_CLEANUP(Authorization *, authorization_free)
