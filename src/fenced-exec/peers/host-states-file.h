/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The host states as text. docs/host-states.md has the format. No I/O. */

#include "peers/host-states.h"

/* The caller frees *ret. */
int host_states_format(const HostStates *s, char **ret);

/* Modifies the text. -EBADMSG: it is damaged, or of an unknown version. */
int host_states_parse(char *text, HostStates *ret);
