/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Nobody can fence a guest whose name is misspelt in its group. The log says which names of members no
 * domain has. */

#include "request/context.h"

typedef struct MemberSurvey {
        Dispatcher *dispatcher;
        struct Query *query;
} MemberSurvey;

/* Call this after each load of the policy. */
void member_survey_loaded(MemberSurvey *s);
void member_survey_done(MemberSurvey *s);
