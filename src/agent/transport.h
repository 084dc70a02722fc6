/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The interface of the transports, and the selection of one by the options. */

#include "reply-parser.h"
#include "request.h"

/* With a key, requests are signed and hosts are authenticated. */
typedef enum KeyUse {
        KEY_REQUIRED = 0,
        KEY_UNLESS_ABSENT, /* optional where only root on the host can reply */
        KEY_UNUSED,
} KeyUse;

typedef struct Transport {
        const char *name; /* for messages */
        KeyUse key;
        /* Runs one session. *ret must have been started; on return it is PARSER_COMPLETE or PARSER_FAILED. */
        void (*run_request)(const RequestSpec *spec, ReplyParser *ret);
} Transport;

/* Returns NULL if no option selects a transport; see discover.h. */
const Transport *transport_choose(const Options *o);
