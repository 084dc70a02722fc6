/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Starts and stops units through PID 1's private socket, which needs root but no dbus-daemon. All calls fail with
 * -ETIMEDOUT at the deadline (CLOCK_MONOTONIC). Failures are logged. */

#include "basic/base.h"

#define SYSTEMD_SOCKET "/run/systemd/private"

typedef struct Systemd Systemd;

int systemd_connect(const char *socket_path, uint64_t deadline_usec, Systemd **ret);

/* 1 when the unit is active. 0 for any other state, and for an unknown unit. */
int systemd_is_active(Systemd *s, const char *unit);

/* 1 when someone has stopped the unit or is stopping it, or it was never started. 0 if it runs, starts, has failed or is masked. */
int systemd_is_stopped(Systemd *s, const char *unit);

/* With `wait`, succeeds when the unit has started: use this for sockets, which start at once.
 * Without, succeeds when systemd has queued the job. */
int systemd_start(Systemd *s, const char *unit, bool wait);

/* Does not wait until the unit has stopped. An unknown unit is a success. */
int systemd_stop(Systemd *s, const char *unit);

/* 1 when the unit has a queued or running job of this type ("start", "stop", "restart"), else 0. */
int systemd_has_job(Systemd *s, const char *unit, const char *type);

/* A string property of a unit, which is loaded if necessary. interface: "Unit", "Mount", ... The caller frees the value. */
int systemd_get_string(
        Systemd *s, const char *unit, const char *interface, const char *property, char **ret);

void systemd_free(Systemd *s);
DEFINE_CLEANUP(Systemd *, systemd_free)
