/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Turns libvirt's answers into the terms of start-rule.h. */

#include "gate/start-rule.h"
#include "qemu/change.h"

/* libvirt 9.0 handles the exit of a QEMU in a separate thread, which may then kill the next QEMU of the same domain, before the start returns
 * or shortly after. This version checks which QEMU has exited. */
#define VERSION_EXIT_RACE_FIXED 11003000UL

/* Sets `domain` and `has_autostart`, and gives the record the domain's current name. */
void start_look_up(virConnectPtr connection, HeldStart *held, StartFacts *facts);

/* is_connected: the connection that has carried the call is still alive. */
StartResult start_result_of(const ChangeReply *reply, bool is_connected, unsigned long version);
