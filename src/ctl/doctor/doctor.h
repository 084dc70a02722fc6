/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The checks of doctor and test. They share the facts about this host, and add their results to one list. No check changes the host or
 * the health model. */

#include "basic/xml.h"
#include "health/health.h"
#include "util/domain-probe.h"
#include "util/group-file.h"

#include <netinet/in.h>

/* Longer than that of status: a fence agent may need several seconds. */
#define DOCTOR_MODEL_TIMEOUT_USEC (15 * USEC_PER_SEC)

typedef struct Doctor {
        const char *group; /* NULL, or only this group is of interest */
        Health health;
        GroupFiles groups;
        /* Each of these is NULL if it is not available. */
        History *history;
        DomainProbe *domains;
        bool configuration_is_invalid, has_stopped_listener; /* set by the checks */
        Problems checks;
} Doctor;

/* context.c */

/* -EACCES if the caller is not root. Call doctor_done() also after a failure. */
int doctor_load(Doctor *d, const char *group);
void doctor_done(Doctor *d);

bool doctor_wants_group(const Doctor *d, const char *group);
/* The entry of the group of interest, or of any group, for a name or UUID. NULL if there is none. */
const HealthMember *doctor_find_member(const Doctor *d, const char *word);
/* The argument {masked} of a problem: the unit, or NULL. */
const char *doctor_if_masked(const Doctor *d, const char *unit);

/* The checks, in the order of doctor_examine() */

void doctor_check_configuration(Doctor *d);
void doctor_check_backend(Doctor *d);
void doctor_check_images(Doctor *d);
void doctor_check_listeners(Doctor *d);
void doctor_check_peers(Doctor *d);
void doctor_check_power(Doctor *d);
void doctor_check_passwords(Doctor *d);
void doctor_check_channels(Doctor *d);
/* Adds a copy of each problem of the health model that is of interest, with what doctor knows about it. */
void doctor_add_health_problems(Doctor *d);
void doctor_check_network(Doctor *d);
void doctor_check_imported(Doctor *d);
void doctor_check_activity(Doctor *d);

/* These add a more precise cause or cure to such a copy, if they find one. */
void doctor_amend_absent_member(const Doctor *d, Problem *p);
void doctor_amend_missing_key(const Doctor *d, Problem *p);

/* Has the power devices checked now, and loads the health model again. Errors as health_load(). */
int doctor_refresh_power(Doctor *d);

/* doctor.c */

/* Fills d->checks, including the problems of the health model, in the order in which they should be cured. */
void doctor_examine(Doctor *d);

/* Reports an error of doctor_load(). Returns EXIT_FAILURE. */
int doctor_load_error(bool json, int error);

/* Prints the checks and a count of failures and warnings. */
void doctor_print(const Problems *checks);

/* images.c, for tests */

bool qemu_conf_has_dynamic_ownership(const char *text);
/* The <source> of each image whose owner libvirt resets when the domain stops. domain: a definition or a status file, or NULL. */
xmlXPathObjectPtr domain_restored_sources(xmlDocPtr domain);
/* A script for sed(1) that adds the <seclabel> to this element in the output of virsh dumpxml. NULL if that is not safe. */
char *source_sed_script(const xmlNode *source);

/* network.c, for tests */

typedef enum RichRule { RICH_RULE_OTHER = 0, RICH_RULE_OPENS, RICH_RULE_REJECTS_ALL } RichRule;

/* rule: a rich rule, as firewalld formats it. */
RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port);

/* True if the file, /proc/net/igmp, lists this group for the interface. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group);
