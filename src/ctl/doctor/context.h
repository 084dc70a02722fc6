/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the checks of doctor share: the facts about this host, and the list of results. No check changes the host. */

#include "domain-probe.h"
#include "group-file.h"
#include "health.h"
#include "history.h"

#include <systemd/sd-bus.h>

#define RELOAD_COMMAND "systemctl reload fence-virt-exec"
/* Longer than that of status: a fence agent may need several seconds. */
#define DOCTOR_MODEL_TIMEOUT_USEC (15 * USEC_PER_SEC)

typedef struct Doctor {
        const char *group; /* NULL, or only this group is of interest */
        Health health;
        GroupFiles groups;
        /* Each of these is NULL if it is not available. */
        sd_bus *bus;
        History *history;
        DomainProbe *domains;
        Problems checks;
} Doctor;

/* -EACCES if the caller is not root. Call doctor_done() also after a failure. */
int doctor_load(Doctor *d, const char *group);
void doctor_done(Doctor *d);

bool doctor_wants_group(const Doctor *d, const char *group);
/* The entry of the group of interest, or of any group, for a name or UUID. NULL if there is none. */
const HealthMember *doctor_find_member(const Doctor *d, const char *word);
/* The number of members, from the one at this index on, that are in the same group. */
size_t doctor_group_size(const Doctor *d, size_t first);

/* The first problem of the health model with this ID, or NULL. */
Problem *doctor_find_problem(const Doctor *d, const char *id);
/* Removes that problem, if any, for which a check has a more precise one. */
void doctor_drop_problem(Doctor *d, const char *id);
void doctor_clear_commands(Problem *p);

/* For a defect that does not always prevent fencing: a failure if the health model has one, too. */
Severity doctor_severity(const Doctor *d);

/* The state of a systemd unit. All false if systemd does not answer. */
typedef struct DoctorUnit {
        bool exists, masked, enabled, active, failed;
        uint64_t active_since_usec; /* CLOCK_REALTIME */
} DoctorUnit;

DoctorUnit doctor_unit(const Doctor *d, const char *unit);

/* Adds the commands that start a unit, and unmask it if necessary. */
void doctor_start_unit(const Doctor *d, Problem *p, const char *unit);

/* The first IP address of a socket unit, such as "[::]" or "225.0.0.12", and its port. False if there is none. */
enum { DOCTOR_ADDRESS_SIZE = 64 };
bool doctor_socket_address(
        const Doctor *d, const char *unit, char ret_address[static DOCTOR_ADDRESS_SIZE], unsigned *ret_port);
