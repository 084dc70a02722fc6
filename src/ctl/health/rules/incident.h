/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Chooses the problem to begin with while a cluster is blocked or a host is lost. */

#include "problems/problem.h"

/* NULL at any other time. It follows from no other problem. */
const Problem *incident_find(const Problems *all);

/* The kind of the problems that show a blocked cluster: fences that wait, or between two attempts those that have failed. */
ProblemKey incident_blocked_kind(const Problems *all);
