/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Two hosts take turns at powering each other off. They share the clock of the one with the lower node ID, which has the even turns. No
 * I/O; see rules.h. */

#include "peers/states/host-states.h"

/* Follows TurnSec=. is_declared: this host's current declaration has that value. */
void power_update_turn(HostState *h, uint64_t setting_usec, bool is_declared);
/* The round trip of a PING, as for clocks_compare(). boot: the peer's boot ID. */
void power_compare_clocks(HostState *h, uint64_t boot, uint64_t sent_usec, uint64_t arrived_usec,
        uint64_t answered_usec, uint64_t now_usec);
/* True if this host can tell whose turn it is. */
[[nodiscard]] bool power_knows_turns(
        const HostStates *s, const HostState *h, uint64_t turn_usec, uint64_t now_usec);
/* True if a power-off may be ordered now. Its command must be sent by *ret_send_by_usec. */
[[nodiscard]] bool power_take_turn(const HostStates *s, const HostState *h, uint64_t turn_usec,
        uint64_t now_usec, uint64_t *ret_send_by_usec);
