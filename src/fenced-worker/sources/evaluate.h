/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Evaluates a rule, and asks the sources that it needs. */

#include "rules/domain.h"
#include "sources/observer.h"

/* text: must outlive the observer. An ACT job also supplies the domain's name. */
Observer observer_new(Libvirt *libvirt, Job *job, Subject subject, const char *text);
void observer_done(Observer *o);

/* A rule writes its result to `userdata`, and must not read that back: it is called again after each source. Returns 0, or -ENOTCONN if the
 * connection to libvirt was lost and the job can begin anew. Otherwise the rule then goes on without libvirt. */
int observer_evaluate(Observer *o, void (*rule)(Evaluation *e, void *userdata), void *userdata);

/* Logs the facts and the result of a rule in one line, which can be pasted into a test. progress: NULL outside a kill. */
struct KillProgress;
void observer_trace(const Observer *o, const struct KillProgress *progress, const char *result, Cause cause);

/* Copies the domain's name, UUID, labels and state to the result of the job. */
void observer_identify(const Observer *o);

/* Sets the message of the result. */
void observer_explain(const Observer *o, Cause cause);

/* Sets a failure as the result, and returns like a job handler. */
int observer_fail(const Observer *o, Cause cause);
