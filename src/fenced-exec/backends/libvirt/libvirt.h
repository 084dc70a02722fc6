/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Creates a backend for each libvirt URI in the settings. */

#include "backends/backends.h"
#include "policy/settings.h"

/* A URI that stays configured keeps its workers. On failure nothing changes. */
int libvirt_load(Backends *all, sd_event *event, const char *worker_path, const Settings *s);
