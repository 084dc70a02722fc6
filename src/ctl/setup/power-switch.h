/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* "host NAME power-off" and "power-on". These return the exit status. */

typedef struct SwitchOptions {
        bool json, force, confirmed;
} SwitchOptions;

int host_switch_off(const char *name, const SwitchOptions *options);
int host_switch_on(const char *name, const SwitchOptions *options);
