/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Applies the sightings of policy/sightings.h to lookups, and asks this host's bridges. node-check.h takes the reports of agents. */

#include "request/pipeline.h"

/* The result of a RESOLVE on all backends. */
typedef struct WitnessedLookup {
        const Lookup *domain; /* that was found, or else last known by this name */
        const Lookup *lookups;
        size_t n_lookups;
        const WorkerRecord *interfaces;
        size_t n_interfaces;
} WitnessedLookup;

[[nodiscard]] DomainStop witnesses_find_stop(const Dispatcher *dispatcher, const WitnessedLookup *lookup);

/* Ends the sightings that the lookup outdates, and adds what the bridges of a stopped domain have seen. */
[[nodiscard]] DomainStop witnesses_take_lookup(Dispatcher *dispatcher, const WitnessedLookup *lookup);

/* requester: see sightings_add(). */
void witnesses_add(Dispatcher *dispatcher, const Requester *requester, const Sightings *found);
void witnesses_review_list(Dispatcher *dispatcher, const WorkerRecord *domains, size_t n, bool is_complete);
void witnesses_review_policy(Dispatcher *dispatcher);
/* See sightings_dismiss(). */
size_t witnesses_dismiss(Dispatcher *dispatcher, const char *name, bool is_dry_run);

/* Why a request fails. */
typedef struct Objection {
        FenceCause cause; /* FENCE_CAUSE_NONE: there is none */
        char text[QUERY_ERROR_SIZE];
        const char *advice;
} Objection;

[[nodiscard]] Objection witnesses_explain(const Dispatcher *dispatcher, const Sighting *s);
