/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps the sightings across a restart and a reboot, in SIGHTINGS_PATH. The cluster may not show them again before it
 * asks for the fence. A child process writes the file. */

#include "policy/sightings.h"
#include "state/directories.h"

#include <systemd/sd-event.h>

/* A zeroed one stores nothing. */
typedef struct SightingsStore {
        sd_event *event;
        StateDir dir;
        Sightings *sightings;
        sd_event_source *child;
        pid_t pid;
        uint64_t retry_usec; /* after a failure (CLOCK_MONOTONIC) */
} SightingsStore;

/* Reads the file into *sightings, which it borrows. */
void sightings_store_open(SightingsStore *store, sd_event *event, StateDir dir, Sightings *sightings);
/* Does nothing unless they have changed. */
void sightings_store_save(SightingsStore *store);
/* Waits for the disk. */
void sightings_store_done(SightingsStore *store);

/* The file's text. No I/O. The first returns NULL if out of memory. The second skips the lines that it cannot read, and returns their number. */
char *sightings_format(const Sightings *all);
size_t sightings_parse(const char *text, Sightings *ret);
