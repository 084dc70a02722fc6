/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks systemd about one unit. Each function takes NULL for the bus, and then knows nothing. */

#include "health/facts/units.h"

#include <systemd/sd-bus.h>

#define SYSTEMD_NAME "org.freedesktop.systemd1"
#define SYSTEMD_PATH "/org/freedesktop/systemd1"

#define UNIT_QUERY_TIMEOUT_USEC (3 * USEC_PER_SEC)

/* NULL if there is no bus. */
sd_bus *unit_query_open_bus(void);

/* NULL if systemd does not answer. type: its signature, at whose start the message stands. */
sd_bus_message *unit_query_property(
        sd_bus *bus, const char *unit, const char *interface, const char *name, const char *type);
/* A property that is a string, or "" if it is unknown. The caller frees it. */
char *unit_query_word(sd_bus *bus, const char *unit, const char *interface, const char *name);

/* Only its load state and activity. */
UnitState unit_query_state(sd_bus *bus, const char *unit);
bool unit_query_is_enabled(sd_bus *bus, const char *unit);
bool unit_query_has_job(sd_bus *bus, const char *unit);
/* For a unit whose start is queued: the one whose job it waits for, also through other queued jobs, or NULL. The caller frees it. */
char *unit_query_awaited(sd_bus *bus, const char *unit);
/* These are the fields of UnitState. */
uint64_t unit_query_time(sd_bus *bus, const char *unit, const char *property);
int unit_query_error(sd_bus *bus, const char *service);
/* What the socket listens on, for unit_next_address(). NULL if systemd does not answer. */
sd_bus_message *unit_query_addresses(sd_bus *bus, const char *socket);
/* Skips what is not an IP address. False at the end, or if the list is NULL. */
bool unit_next_address(sd_bus_message *list, ListenAddress *ret);
/* The first that is not a loopback address, or else the first. Leaves *ret alone if there is none. */
void unit_query_address(sd_bus *bus, const char *socket, ListenAddress *ret);
/* The caller frees it. */
char *unit_query_program(sd_bus *bus, const char *service);

typedef struct ListedUnit {
        const char *name;
        UnitState state; /* as from unit_query_state(), but one whose start is queued is activating */
} ListedUnit;

/* Iterates over a reply to ListUnitsByPatterns, which may be NULL. Start with a zeroed *unit. False at the end. */
bool unit_list_next(sd_bus_message *list, ListedUnit *unit);
