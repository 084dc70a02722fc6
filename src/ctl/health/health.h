/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gathers the facts about this host, and has the rules judge them. status, doctor, test and metrics are views of the result. */

#include "health/endpoint.h"
#include "health/rules/model.h"

/* Leaves time to read the journal within three seconds. */
#define HEALTH_TIMEOUT_USEC     (2300 * USEC_PER_MSEC)
#define HEALTH_TIMEOUT_MAX_USEC (60 * USEC_PER_SEC)

/* Returns within the timeout, whatever hangs. A dead executor, bus or backend is a problem in *ret, not an error. Logs
 * nothing. -EACCES: polkit denies the caller org.fencevirt1.explain. */
int health_load(uint64_t timeout_usec, Health *ret);
/* The same without what the peers find on themselves. */
int health_load_host(uint64_t timeout_usec, Health *ret);
/* Likewise, and assuming that requests reach the executor. */
int health_load_executor(uint64_t timeout_usec, Health *ret);
/* Any of these, with other trials than those of the status. */
int health_load_scope(uint64_t timeout_usec, FactScope scope, TrialExtent extent, Health *ret);
void health_done(Health *h);

/* The two halves of health_load(), for a caller that adds facts in between. wanted: its scope, trial extent, group and costly facts are taken over. */
int health_gather(uint64_t timeout_usec, const HostFacts *wanted, struct Gathering **ret);
/* The result owns the gathering. */
Health health_judge_gathering(struct Gathering *g);

/* One entry for each member, which the caller frees. Members that were not looked up by the deadline show no activity. */
MemberHistory *health_load_history(const Health *h, uint64_t deadline_usec);

/* Option.parse for --timeout=SECONDS. value is a uint64_t of microseconds. */
int health_parse_timeout(const char *text, void *value);

/* Reports an error of health_load() with output_error(). */
int health_report_error(int error, bool json);
