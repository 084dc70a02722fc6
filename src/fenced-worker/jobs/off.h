/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs the rules of a kill: decide, execute the step, and decide again. */

#include "intent-file.h"
#include "libvirt/connection.h"
#include "rules/kill.h"

/* Ensures that the domain is terminated and cannot resume from a managed save image. Resumes the kill that the intent file records, if any.
 * With a finding, job->result has the proof. With FINDING_NONE it is the failure, and the return value that of a job handler. */
int libvirt_off(Libvirt *libvirt, Job *job, IntentFile *intent, Finding *ret_finding);
