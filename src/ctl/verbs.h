/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include <stdbool.h>

/* Each verb takes its own arguments, argv[0] being its name, and returns the exit status. */

enum {
        EXIT_USAGE = 2, /* beside EXIT_SUCCESS and EXIT_FAILURE */
};

int verb_host(int argc, char *argv[]);
int verb_import(int argc, char *argv[]);
int verb_status(int argc, char *argv[]);

/* Is the socket of the corosync or the AMQP transport active? */
bool has_peer_socket(void);
