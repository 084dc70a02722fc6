/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The ways to talk to a host. */

#include "reply-parser.h"
#include "request.h"

/* With a key, requests are signed and hosts are authenticated. */
typedef enum KeyUse {
        KEY_REQUIRED = 0,
        KEY_UNLESS_ABSENT, /* a key is not needed if only root of the host can answer */
        KEY_UNUSED,
} KeyUse;

typedef struct Transport {
        const char *name; /* for messages */
        KeyUse key;
        /* Holds one whole conversation. The caller has called reply_parser_start(). On return, *ret is
         * complete or broken. */
        void (*run_request)(const RequestSpec *spec, ReplyParser *ret);
} Transport;

/* Returns NULL if no option names a transport. Then see discover.h. */
const Transport *transport_choose(const Options *o);
