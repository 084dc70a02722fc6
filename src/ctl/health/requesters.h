/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

/* True if this host accepts keys over TCP or multicast. */
bool health_has_network(const Health *h);
/* Reports disconnected channels, and marks the members that no requester could fence, because none can reach a listener. */
void health_check_requesters(Health *h);
/* The same once the mute members of the peers are known. */
void health_check_site_requesters(Health *h, bool a_peer_has_network);
/* Warns of groups that allow less than a cluster needs. */
void health_check_groups(Health *h);

/* True if the running domain lacks the channel of its definition, and cannot get it before a power-off. */
bool health_channel_awaits_power_off(const char *name);
