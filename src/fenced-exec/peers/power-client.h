/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One job of fenced-power (power-protocol.h). */

#include "power-protocol.h"

#include <systemd/sd-event.h>

typedef struct PowerCall {
        /* Called once for each job. reply: NULL if the service gave none */
        void (*handler)(const PowerReply *reply, void *userdata);
        void *userdata;
        sd_event_source *io, *timer;
} PowerCall;

/* The handler is not called if this fails. */
int power_call_start(PowerCall *call, sd_event *event, const char *path, const PowerJob *job);

/* For the handler of POWER_OFF_DONE: returns the connection, which is otherwise closed. */
sd_event_source *power_call_take_connection(PowerCall *call);
/* Lets the service switch the host on. Accepts NULL, returns NULL. */
sd_event_source *power_connection_switch_on(sd_event_source *connection);

/* Keeps a power-off from beginning. The reply tells whether it had. */
void power_call_withdraw(const PowerCall *call);
/* Closes the connection, without calling the handler. */
void power_call_cancel(PowerCall *call);
