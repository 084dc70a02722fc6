/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "host NAME power" asks the executor and fenced-power. These fail through the transaction. */

#include "ipc/host-command.h"
#include "setup/transaction.h"

/* Takes the peer's name. Its inventory is then from before the maintenance. */
#define UNREPORTED_GUESTS_FORMAT \
        "%s is in maintenance and does not report its guests, but those that are in no group may run."

/* name: anything that names a host in "fence-virtctl host". */
int power_peer_describe(Transaction *t, const char *name, PeerDescription *ret);
/* The same for a peer that must be up, and have declared a system UUID. Waits a little for that. For the real test, the peer may also be in
 * maintenance. */
int power_peer_await(Transaction *t, const char *name, bool is_for_test, PeerDescription *ret);
/* Has the executor check the peer's devices. ret->error is EIO if one does not work. */
int power_peer_check(Transaction *t, const char *name, CheckPowerFlags flags, HostReply *ret);
/* Returns 0 if the event was known already, and otherwise 1. */
int power_peer_note(Transaction *t, const char *name, const char *agent, DeviceEvent event);
int power_peer_cancel(Transaction *t, const char *name, HostReply *ret);
/* A step of "power-off" or "power-on". A lack of evidence is no failure: see ret->error. */
int power_peer_step(Transaction *t, HostVerb verb, SwitchFlags flags, const char *name, HostReply *ret);

/* Returns the connection. candidate: the text that replaces power.conf for this job, or NULL. */
int power_job_send(Transaction *t, const PowerJob *job, const char *candidate);
int power_job_receive(Transaction *t, int fd, PowerReply *ret);
/* Both of these. */
int power_job_call(Transaction *t, const PowerJob *job, const char *candidate, PowerReply *ret);
/* Reads a device, and fails unless it reports "on" and the probe is answered. */
int power_job_verify(Transaction *t, const PowerJob *job, const char *candidate, PowerReply *ret);
