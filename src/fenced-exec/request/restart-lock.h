/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Takes the start lock on the other hosts between the two halves of a reboot. */

#include "backends/absence.h"
#include "request/inventory.h"

typedef struct RestartLock {
        Backends *where;
        const Backend *owner;
        const Inventory *inventory;
        const FenceRequest *request;
        void (*done)(bool locked, void *userdata);
        void *userdata;

        uint64_t deadline_usec;
        Absence *absence;
        sd_event_source *timer;
} RestartLock;

/* Never calls back before it returns. */
int restart_lock_start(RestartLock *l);
void restart_lock_cancel(RestartLock *l);
