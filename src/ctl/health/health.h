/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds the health model. The executor computes it by a dry run of an off request for every member (GetHealth in org.fencevirt1(5));
 * this adds the state of the units and channels, and the cause and cure of each problem. status, doctor, test and metrics are views
 * of it. */

#include "health/bus.h"
#include "journal/history.h"

/* Returns within the timeout, whatever hangs. A dead executor, bus or backend is a problem in *ret, not an error. Logs
 * nothing. -EACCES: polkit denies the caller org.fencevirt1.explain. */
int health_load(uint64_t timeout_usec, Health *ret);
/* The same without what the peers find on themselves. */
int health_load_host(uint64_t timeout_usec, Health *ret);
/* Likewise, and assuming that requests reach the executor. */
int health_load_executor(uint64_t timeout_usec, Health *ret);
void health_done(Health *h);

/* One entry for each member, which the caller frees. Members that were not looked up by the deadline show no activity. */
MemberHistory *health_load_history(const Health *h, uint64_t deadline_usec);

/* Option.parse for --timeout=SECONDS. value is a uint64_t of microseconds. */
int health_parse_timeout(const char *text, void *value);

/* Reports an error of health_load() with output_error(). */
int health_report_error(int error, bool json);
