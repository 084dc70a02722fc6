/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds the reply to ListMembers: every group with its members on this host. */

#include "policy/policy.h"
#include "worker-protocol.h"

#include <systemd/sd-bus.h>

/* records: all domains of this host, as a query returns them. */
int members_reply(sd_bus_message *call, const Policy *p, const WorkerRecord *records, size_t n);
