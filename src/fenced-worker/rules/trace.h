/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The input and the result of a rule as one line of name=value words, which can be pasted into tests/unit/worker/test-rules.c. No I/O. */

#include "rules/domain.h"
#include "rules/kill.h"

enum { RULES_LINE_SIZE = 1024 };

/* Omits what is zero, except for the stage. progress: before the step; NULL outside a kill. The line ends with " -> RESULT". */
void rules_line_format(const Site *site, const Facts *facts, const KillProgress *progress,
        const char *result, char ret[static RULES_LINE_SIZE]);

extern const char *const source_names[_SOURCE_MAX];
const char *step_kind_to_string(StepKind kind);
const char *standing_to_string(Standing standing);

/* The rest is for whoever reads such a line. */

typedef struct RulesInput {
        Site site;
        Facts facts;
        KillProgress progress;
} RulesInput;

typedef struct RulesField {
        const char *name;
        size_t offset, size; /* of an integer in RulesInput */
        const char *const *values; /* their names; NULL for a number */
        size_t n_values;
        bool is_set; /* each bit is a value, and they are joined by commas */
} RulesField;

extern const RulesField rules_fields[]; /* ends with a row without a name */
uint64_t rules_field_get(const RulesField *field, const RulesInput *input);
