/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the lines of rules/trace.h. */

#include "rules/trace.h"

typedef struct RulesLine {
        RulesInput input;
        bool has_progress;
        const char *result; /* points into the text */
} RulesLine;

/* -EINVAL for an unknown name or value, or without a result. */
int rules_line_parse(const char *text, RulesLine *ret);
