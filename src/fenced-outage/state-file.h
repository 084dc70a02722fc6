/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps the host states across a restart of fenced-outage. The file is a State in the host's own layout. */

#include "sbd.h"

typedef struct State {
        uint32_t ring_node, version;
        FenceHistory history;
        SbdEvidence sbd;
} State;

enum { STATE_VERSION = 3 };

/* Replaces the file atomically. Logs a warning on failure. */
void state_save(const State *s);

/* Restores s->history and s->sbd only if the file is from the corosync ring in *s, so that no membership change was missed. */
void state_restore(State *s);
