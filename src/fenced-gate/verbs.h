/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "gate/gate.h"
#include "ipc/systemd.h"

/* The verbs of fenced-gate. They log their errors. */

/* Sets aside the managed save images of fenced domains, and opens the gate if the executor permits it, or by override. */
int gate_open(const Gate *gate, bool override);

/* Starts the held domains once they may start, and sets aside the marked images. Returns when nothing is left to wait for. */
void gate_start_held(void);
bool gate_has_unfinished_work(void);
/* One attempt of the same, without the executor. */
void gate_start_by_override(void);

/* If corosync or the host is being stopped and no fenceable domain is running, has the executor announce maintenance.
 * gate: NULL if it is not enforced. */
int gate_leave(const Gate *gate, Systemd *systemd);
