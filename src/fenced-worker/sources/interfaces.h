/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the executor needs to tell whether the guest of a stopped domain runs elsewhere. No rule of the worker reads it. */

#include "sources/observer.h"

/* Adds a record for each interface of the domain to the job's result, and sets ResolveReport.stopped_sec. */
void observer_report_interfaces(Observer *o);
