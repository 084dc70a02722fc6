/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The sources of the costly facts. Like those of the status, they neither judge nor fail. */

#include "basic/xml.h"
#include "health/sources/gathering.h"

typedef void CostlySource(Gathering *g, CostlyFacts *costly);

CostlySource gather_configuration_check; /* configuration.c */
CostlySource gather_images; /* images.c */
CostlySource gather_link_names; /* hosts.c */

/* hosts.c: has the executor check its power devices now. True if it has, so that what it has said of them is out of date. The caller frees
 * the failed checks with power_checks_done(). */
typedef struct PowerChecks {
        FailedPowerCheck *failed;
        size_t n_failed;
} PowerChecks;

bool power_checks_run(const ExecutorFacts *e, PowerChecks *ret);
void power_checks_done(PowerChecks *checks);

/* images.c, for tests */

/* A script for sed(1) that adds the <seclabel> to this element in the output of virsh dumpxml. NULL if that is not safe. */
char *source_sed_script(const xmlNode *source);
