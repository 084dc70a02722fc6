/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/base.h"
#include "problems/problem-keys.h"

typedef enum Severity { SEVERITY_FAIL = 0, SEVERITY_WARN, SEVERITY_OK } Severity;

/* What would fail because of a warning, although the exit status is 0. The first line of the status names it. */
typedef enum Limit {
        LIMIT_NONE = 0,
        LIMIT_REQUEST, /* a cluster's usual request for a running member */
        LIMIT_STOPPED_GUEST, /* the fence of a member that has stopped */
        LIMIT_RESTART, /* the start of a member after its reboot */
        _LIMIT_MAX,
} Limit;

/* In the texts, {name} stands for an argument, {name:q} for the same quoted for a shell, and {subject} for the subject. */
typedef struct ProblemType {
        const char *name; /* "ID", or "ID/variant", which has the texts of "ID" unless it has its own */
        Severity severity;
        Limit limit; /* applies while the problem is a warning */
        const char *summary, *cause, *cure;
        const char *
                commands; /* one on each line. Arguments are always quoted, and a line with a NULL argument is left out */
        const char *
                action; /* for the top of the status during an incident, if the cure is too long for two lines and a command */
        bool ends_by_itself; /* the cure is to wait */
} ProblemType;

const ProblemType *problem_type(ProblemKey key);
/* PROBLEM_UNKNOWN if there is no such row. */
ProblemKey problem_key_from_string(const char *text);
/* The row of its ID. PROBLEM_UNKNOWN for one that only amends others. */
ProblemKey problem_key_kind(ProblemKey key);
/* For a word of another program. The kind itself if it has no such variant. */
ProblemKey problem_key_variant(ProblemKey kind, const char *variant);
