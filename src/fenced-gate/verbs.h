/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "gate/gate.h"
#include "ipc/systemd.h"

/* The verbs of fenced-gate. They log their errors. */

/* Applies the fences of this host and of others to images and held starts. Opens the gate if the executor permits it, or by override. */
int gate_open(bool override);
/* For a closed gate, in case the executor does not run. It ends the doubt if there is no cause. */
int gate_doubt_images(void);

/* Starts the held domains once they may start, and sets aside the marked images. Returns when nothing is left to wait for. */
void gate_start_held(void);
bool gate_has_unfinished_work(void);
/* Returns once that has made the automatic starts or found their obstacles, or after 30 seconds. */
void gate_await_automatic_starts(void);

/* The operator's decisions about the domain with this name. */
int gate_boot_domain(const char *name);
int gate_resume_domain(const char *name);
int gate_cancel_start(const char *name);

/* If corosync or the host is being stopped and no fenceable domain is running, has the executor announce maintenance.
 * gate: NULL if it is not enforced. */
int gate_leave(const Gate *gate, Systemd *systemd);
