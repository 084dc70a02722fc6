/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The settings of fence-virt.conf(5) as the executor would load them now. It need not run. */

#include "policy/settings.h"

/* Logs nothing: "check" shows the warnings. On failure, *ret_error is a message that the caller frees. */
int host_settings_load(Settings **ret, char **ret_error);

/* The hostname when it was first asked for, or "". Name= in amqp.conf and the name in corosync.conf may differ. */
const char *own_hostname(void);

/* --all-hosts passes the name to the other hosts in this variable. */
#define OPERATOR_VARIABLE "FENCE_VIRTCTL_USER"
/* Who runs this command, for the history: the user behind sudo or su, or else root. Root can forge it. */
const char *operator_name(void);

/* By "connect --remove", while its socket for peers is still enabled. */
bool host_was_removed(void);
