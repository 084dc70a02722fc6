/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* org.freedesktop.LogControl1(5), with which "systemctl service-log-level" reads and sets the log level. */

#include "basic/base.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

/* More than AUTHORIZATIONS_MAX, so that callers who wait for polkit do not lock out root. */
enum { LEVEL_CHANGES_MAX = 64 };

/* The calls that wait for their authorization. Initially zero. */
typedef struct LogControl {
        LIST_HEAD(, LevelChange) changes;
        size_t n, n_waiting; /* n_waiting: see authorization_new() */
} LogControl;

int log_control_attach(LogControl *control, sd_bus *bus);
/* Drops the waiting calls. Call this before the bus is closed. */
void log_control_clear(LogControl *control);
