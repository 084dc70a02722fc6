/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "gate.h"
#include "systemd.h"

#define LIBVIRT_SAVE_DIR "/var/lib/libvirt/qemu/save"

/* The verbs of fenced-gate. They log their errors. gate is NULL if it is not enforced. */

/* Sets aside the managed save images of fenced domains, opens the gate, and starts the autostart domains that it held. override: without
 * the executor's permit. */
int gate_open(const Gate *gate, bool override);

/* If corosync or the host is being stopped and no fenceable domain is running, has the executor announce maintenance. */
int gate_leave(const Gate *gate, Systemd *systemd);
