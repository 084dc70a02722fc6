/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The settings of fence-virt.conf(5) as the executor would load them now. It need not run. */

#include "base.h"

typedef struct HostSettings {
        char backend[16]; /* never "auto" */
        bool has_peers, is_remote, default_allow;
        char **uris; /* NULL-terminated */
} HostSettings;

/* Parses the output of "fenced-exec --show-settings". */
void host_settings_parse(const char *text, HostSettings *ret);
/* On failure, *ret_error is a message that the caller frees. */
int host_settings_load(HostSettings *ret, char **ret_error);
void host_settings_done(HostSettings *s);
