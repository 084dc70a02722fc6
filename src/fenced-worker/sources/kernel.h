/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts about processes. */

#include "sources/observer.h"

void observe_pid_file(Observer *o);
void observe_processes(Observer *o);
void observe_target(Observer *o);
void observe_exit(Observer *o);
void observe_corosync(Observer *o);
