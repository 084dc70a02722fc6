/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts while they are gathered, and all that they borrow. */

#include "health/facts/facts.h"
#include "util/output.h"

#include <systemd/sd-bus.h>

/* A reply from the system bus. Both fields are empty if none arrived. */
typedef struct BusReply {
        sd_bus_message *message;
        sd_bus_error error;
} BusReply;

void bus_reply_done(BusReply *reply);

typedef struct Kept {
        void *pointer;
        void (*release)(void *pointer);
} Kept;

typedef struct Gathering {
        HostFacts facts;
        sd_bus *connection;
        sd_bus *bus; /* the same, but NULL unless systemd has answered: each further call would wait for its timeout */
        BusReply units, status_text, health, verdicts;
        struct TrialRun *trials; /* see gathering_begin_trials() */
        uint64_t trial_deadline_usec;
        History *history; /* see gathering_history() */
        Kept *kept;
        size_t n_kept;
} Gathering;

Gathering *gathering_free(Gathering *g);
DEFINE_CLEANUP(Gathering *, gathering_free)

/* These hand something over to the gathering, and return it. They take NULL. An array is kept once it is complete. */
void *gathering_keep(Gathering *g, void *allocation);
void *gathering_keep_with(Gathering *g, void *pointer, void (*release)(void *pointer));
json_object *gathering_keep_json(Gathering *g, json_object *document);
/* A copy that lasts as long as the facts. */
const char *gathering_copy(Gathering *g, const char *text);
/* The same for the text of history_format_time(). */
const char *gathering_format_time(Gathering *g, uint64_t usec);

/* Appends to an array of facts, which needs gathering_keep() afterwards. */
#define APPEND(array, n, ...)                                               \
        ({                                                                  \
                (array) = must(array_grow((array), (n), sizeof(*(array)))); \
                (array)[(n)++] = __VA_ARGS__;                               \
        })

/* Opens the journal at the first call. NULL if that fails. */
History *gathering_history(Gathering *g);
