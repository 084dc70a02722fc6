/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The replies and files from which the model is built. Its strings point into them. */

#include "health/model.h"
#include "policy/settings.h"
#include "util/group-file.h"

/* A reply from the system bus. Both fields are empty if none arrived. */
typedef struct BusReply {
        sd_bus_message *message;
        sd_bus_error error;
} BusReply;

typedef struct HealthGroup {
        const char *name;
        bool has_network_sources, has_guest_sources;
} HealthGroup;

/* An entry of "executor" in the reply to GetHealth. */
typedef struct HealthProperty {
        const char *key, *value;
} HealthProperty;

/* An entry of the reply to GetVerdicts. */
typedef struct SiteVerdict {
        const char *host, *state;
        json_object *document; /* NULL unless a valid one has arrived */
} SiteVerdict;

typedef struct HealthStorage {
        sd_bus *bus;
        bool wants_verdicts;
        BusReply units, status_text, health, peers;
        SiteVerdict *verdicts;
        size_t n_verdicts;
        Settings *settings; /* NULL if they are invalid */
        const char *unit_state, *status; /* of the executor; "" if unknown */
        GroupFiles files;
        HealthProperty *properties;
        size_t n_properties;
        HealthGroup *groups;
        size_t n_groups;
} HealthStorage;
