/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What this host wants a peer's power to be. That is stored, and commands are repeated until a device reports it. No I/O; see rules.h.
 *
 *   NOTHING --order--> OFF --a device that got the command says "off"--> ON --each such device says "on"--> NOTHING
 *                       |                                                ^
 *                       `--a sign of life, or evidence--> OFF_WITHDRAWN -'
 *                                                            `--no command can take effect any more--> NOTHING
 *
 * The operator ends any state, and so does the peer by entering maintenance. */

#include "peers/states/host-states.h"

/* A device that still says "on" this long after a command will not execute it. */
#define POWER_LATE_USEC (120 * USEC_PER_SEC)
/* The commanded_usec of a device that has executed its command. */
enum { POWER_EXECUTED = 1 };

/* Call this, and store the state, before POWER_JOB_OFF is sent. */
void power_begin_off(HostState *h, size_t device, uint64_t now_usec);
/* With the job's result, before its reading is recorded. */
void power_finish_off(HostState *h, size_t device, PowerOffResult result, uint64_t now_usec);
/* The devices for which POWER_JOB_ON is due, or which are read because they may still execute a command. */
bool power_on_is_due(const HostState *h, size_t device, uint64_t now_usec);
bool power_awaits_effect(const HostState *h, size_t device);
/* After each POWER_JOB_ON. */
void power_finish_on(HostState *h);
/* For the operator. The peer's power stays as it is. */
void power_cancel(HostState *h);

/* For rules.c */

/* After power_store_reading(). */
void power_reconcile_reading(HostState *h, size_t device);
/* is_alive: there has been a sign of life or an echo since the last call. */
void power_reconcile(const HostStates *s, HostState *h, bool is_alive, uint64_t now_usec);
void power_withdraw_off(HostState *h);
bool power_has_commanded(const HostState *h);
