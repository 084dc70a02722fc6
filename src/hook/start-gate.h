/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The hook's part of the start gate (gate.h). */

#include "gate.h"

/* Returns false if libvirt must not start the domain; the reason is then on standard error, which libvirt passes to its client. Waits up
 * to three seconds for the gate to open. For "prepare" only. xml: NULL if it cannot be read. */
bool start_gate_admits(const char *name, const char *xml, size_t size);

/* For a start that was admitted. */
void start_gate_begin_start(const char *name);

/* For every other operation: the domain has a QEMU process now, or will get none. */
void start_gate_end_start(const char *uuid);
