/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes a job of power-protocol.h. */

#include "agents/power-conf.h"

/* Replies on fd, and returns once everything that the job has begun is finished. */
int power_job_run(int fd, const PowerJob *job, const PowerConf *conf, Audit *audit);
