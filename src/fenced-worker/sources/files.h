/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts in libvirt's files, which fenced-change reads. */

#include "sources/observer.h"

void observe_definition(Observer *o);
void observe_status(Observer *o);
void observe_image_file(Observer *o);
void observe_log(Observer *o);

/* Answers the first two from a report that the caller has read, and keeps. The order of observations is lost, so the facts then
 * prove nothing about a stopped domain. */
void observer_take_report(Observer *o, const ReportedDomain *reported);
