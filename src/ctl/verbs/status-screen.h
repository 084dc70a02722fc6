/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the status shows, and in which order. The terminal and the Cockpit page only draw it. */

#include "health/health.h"

typedef enum LineKind {
        LINE_VERDICT = 0,
        LINE_INCIDENT, /* what has happened, unless the verdict says that */
        LINE_NEEDS_PERSON,
        LINE_WAIT,
        LINE_BLOCKED,
        LINE_NOTE,
        _LINE_KIND_MAX,
} LineKind;

typedef struct ScreenLine {
        LineKind kind;
        char *text;
        char *command; /* which the text leads up to, or NULL */
} ScreenLine;

typedef struct Screen {
        Severity severity; /* of the whole */
        ScreenLine *lines;
        size_t n_lines;
        Table members, hosts; /* without cells if they do not apply */
        Problems problems; /* borrowed from the Health */
} Screen;

/* history: one entry for each member. */
Screen screen_compose(const Health *h, const MemberHistory *history);
void screen_done(Screen *s);

void screen_print(const Screen *s);
void screen_put(json_object *document, const Screen *s);
