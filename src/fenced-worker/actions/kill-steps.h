/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes the steps of rules/kill.h. An action only reports what happened, and leaves any error in Observer.error. */

#include "actions/definition.h"
#include "rules/kill.h"

typedef struct KillActions {
        Observer *observer;
        IntentFile *intent;
        KeptDefinition definition;
} KillActions;

/* For any step that is not final. */
ActionOutcome kill_step_execute(KillActions *actions, const KillStep *step);
