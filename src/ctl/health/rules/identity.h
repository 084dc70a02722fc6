/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether the executor could tell which member has sent a request. Without Sources=, a request counts only then. */

#include "health/facts/facts.h"

/* By its CID. For a stopped member, by its stored definition. */
bool member_is_identified_without_channel(const HostFacts *f, const MemberFacts *member);

/* It runs, but without a connected channel or vsock. with_peers: also if its own host says so. */
bool member_is_mute(const HostFacts *f, const MemberFacts *member, bool with_peers);

/* It runs without the channel of its definition, and without a controller to which that could be attached. */
bool member_channel_awaits_power_off(const MemberFacts *member);
