/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The proofs of "test --real". CTL_STATE_DIR has a file for each target's UUID, with a line for each proof. */

#include "basic/base.h"

/* Adds a proof. `requester` is any text without a newline. */
int history_add_proof(const char *uuid, const char *requester);

/* The time of the last one in microseconds of CLOCK_REALTIME, or 0. */
uint64_t history_time_of_proof(const char *uuid);
