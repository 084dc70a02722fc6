/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tells the peers which domains were fenced, so that none of them restores an older managed save image. No I/O.
 *
 *   sender    fence_records_add() --> in each report ---------------------------------------> dropped
 *   receiver                          in HostStates.fenced --> handed to fenced-gate --> cleared, in each report */

#include "peers/states/host-states.h"

void fenced_set_add_all(FencedSet *set);
[[nodiscard]] bool fenced_set_has(const FencedSet *set, const char *uuid);

/* Call this before the domain is killed, or is reported off because the peer is down. */
void fence_records_add(HostState *h, const char *uuid);
/* True if the peer's records have the domain for its current epoch. */
[[nodiscard]] bool fence_records_have(const HostState *h, const char *uuid);

/* For a report that acknowledges this host's epoch. */
void fence_records_receive(HostStates *s, HostState *from, const HostReport *report);

/* Call this while fenced-gate is idle, which means that it has dealt with the last set. It gets s->fenced, unless that is empty. */
void fence_records_hand_over(HostStates *s);
/* True if a peer's records are not cleared yet. */
[[nodiscard]] bool fence_records_are_pending(const HostStates *s);

/* Whether the peer can have reported a domain of this host off. */
[[nodiscard]] bool fence_records_may_exist(const HostState *h);
/* Notes which peers owe their records. Those that will never arrive stand for all domains. */
void fence_records_update(HostStates *s);
/* Whether this host has received the records of every peer that may have any, since its gate closed. Until then, its images are in
 * doubt. */
[[nodiscard]] bool fence_records_are_complete(const HostStates *s);
