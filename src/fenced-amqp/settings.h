/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses amqp.conf: the broker's address and the login. */

#include "conf/secret-file.h"

typedef struct Settings {
        char *url; /* "amqps://HOST[:PORT][/VHOST]" */
        char *user;
        char *name; /* of this host in Hosts= */
        char *ca_file; /* verifies the broker's certificate */
        char certificate[4096]; /* path of the client certificate and key; "": none */
        Secret password;
} Settings;

/* Reads the credentials amqp.conf and amqp.pem. Returns like secret_file_load(). */
int settings_read(const char *directory, Settings *ret, ConfError *ret_error);

/* See secret_file_check(). */
int settings_check(const char *directory);

void settings_done(Settings *settings);
