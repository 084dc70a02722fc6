/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How to reach the broker, and as whom: amqp.conf. */

#include "secret.h"

typedef struct Account {
        char *url; /* "amqps://HOST", perhaps with ":PORT" and "/VHOST" */
        char *user;
        char *name; /* of this host in Hosts= */
        char *ca_file; /* what signs the broker's certificate */
        char certificate
                [4096]; /* a file with a certificate and its key, for a broker that wants one; "": none */
        Secret password;
} Account;

/* Reads the credentials amqp.conf and amqp.pem. 0, -ENOMEM, or -EBADMSG with *ret_error, which tells the
 * operator what to write. */
int account_read(const char *directory, Account *ret, ConfError *ret_error);

void account_done(Account *a);
