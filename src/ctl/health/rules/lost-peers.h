/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Why another host does not answer. */

#include "health/facts/facts.h"
#include "problems/problem.h"

/* The variant of PROBLEM_PEER_UNREACHABLE by what the executor and the AMQP relay know. */
ProblemKey lost_peer_key(const HostFacts *f, const char *name);

/* True if that leaves the cause open, so that the network is worth a look. */
bool lost_peer_is_unexplained(const HostFacts *f, const HealthHost *host);

/* Gives the problem of such a host the cure that fits what the host sends and answers. */
void lost_peer_explain(const HostFacts *f, Problem *p);

bool lost_peers_include_running_one(const HostFacts *f);

/* False once the device has failed. The host may be NULL. */
bool lost_peer_has_usable_device(const HealthHost *host);
