/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds what is valid in a configuration directory, but probably does not do what its author meant. Releases have loaded all of it,
 * so none of it is an error. */

#include "conf/conf.h"

typedef void (*SlipHandler)(const ConfError *slip, void *userdata);

/* Skips what cannot be read or parsed; rules_load() reports that. */
void slips_find(const char *directory, SlipHandler handler, void *userdata);

/* Logs each as a warning. */
void slips_log(const char *directory);
