/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What exec-client.c needs from sd-bus: connections to the executor, and the messages of
 * names.h. */

#include "exec-client.h"

#include <systemd/sd-bus.h>
#include <systemd/sd-event.h>

/* Connects without waiting and attaches to the event loop. `handler` sees every message. First
 * exec_bus_is_connected(): now descriptors can be sent without waiting for the executor. Last
 * exec_bus_is_lost(): the handlers of all sent calls have run. A negative errno when there is no
 * connection, for example -EAGAIN when the executor's queue is full. */
int exec_bus_open(
        sd_event *event, const char *path, sd_bus_message_handler_t handler, void *userdata, sd_bus **ret);

bool exec_bus_is_connected(sd_bus_message *m);
bool exec_bus_is_lost(sd_bus_message *m);

/* A call without arguments yet. */
int exec_bus_new_call(sd_bus *bus, const char *method, sd_bus_message **ret);
int exec_bus_append_origin(sd_bus_message *m, const ExecOrigin *origin);

/* What a reply says; points into the message. A negative errno for a malformed reply. */
int exec_bus_read_open(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_prove(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_commit(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_report(sd_bus_message *m, ExecAnswer *ret);

/* True when the executor works and refuses the request. False when the executor has a problem. */
bool exec_bus_is_refusal(const sd_bus_error *e);
