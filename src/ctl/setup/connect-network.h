/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Proves that the hosts can exchange datagrams on corosync's port and addresses, before "connect" changes anything. */

#include "setup/connect-state.h"

/* Returns NULL, or an error message that the caller frees. What cannot be tested gets a warning. */
char *connect_prove_network(Connect *c);
