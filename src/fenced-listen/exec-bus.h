/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* sd-bus helpers for exec-client.c: connects to the executor, and builds and parses the messages of names.h. */

#include "exec-client.h"

#include <systemd/sd-bus.h>
#include <systemd/sd-event.h>

/* Connects without blocking and attaches to the event loop. `handler` sees every message. The first one satisfies
 * exec_bus_is_connected(): from then on, sending descriptors does not block. The last one satisfies exec_bus_is_lost():
 * the handlers of all sent calls have run. Fails with -EAGAIN if the executor's backlog is full. */
int exec_bus_open(
        sd_event *event, const char *path, sd_bus_message_handler_t handler, void *userdata, sd_bus **ret);

bool exec_bus_is_connected(sd_bus_message *m);
bool exec_bus_is_lost(sd_bus_message *m);

/* Creates a method call without arguments. */
int exec_bus_new_call(sd_bus *bus, const char *method, sd_bus_message **ret);
int exec_bus_append_origin(sd_bus_message *m, const ExecOrigin *origin);

/* Parse a reply. *ret points into the message. Return a negative errno if it is malformed. */
int exec_bus_read_open(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_prove(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_commit(sd_bus_message *m, ExecAnswer *ret);
int exec_bus_read_report(sd_bus_message *m, ExecAnswer *ret);

/* True if the executor refused the request, as opposed to failing. */
bool exec_bus_is_refusal(const sd_bus_error *e);
