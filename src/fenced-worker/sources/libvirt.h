/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts that libvirt supplies. Without a connection, they stay unknown. */

#include "sources/observer.h"

void observe_libvirt(Observer *o);
void observe_job(Observer *o);
void observe_monitor(Observer *o);
void observe_last_job(Observer *o);
void observe_image(Observer *o);
void observe_persistence(Observer *o);
void observe_daemon(Observer *o);

/* Ends the watch for events, and frees the domain. The next observation looks it up again. */
void observer_drop_domain(Observer *o);

/* For virDomainGetState(). */
Condition condition_of_state(int state, int reason);

/* For a name that libvirt has not found: true if it has this UUID under another. */
[[nodiscard]] bool observer_finds_renamed(const Observer *o, const char *uuid);
