/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void plan_done(Plan *p) {
        for (size_t i = 0; i < p->n_files; i++) {
                free(p->files[i].path);
                free(p->files[i].text);
                free(p->files[i].current);
        }
        for (size_t i = 0; i < p->n_notes; i++)
                free(p->notes[i].text);
        free(p->files);
        free(p->notes);
        free(p->legacy_key);
        free(p->new_key);
        free(p->interface);
        *p = (Plan){};
}

static _printf_(2, 0) char *format_text(Plan *p, const char *format, va_list ap) {
        char *text;

        if (vasprintf(&text, format, ap) >= 0)
                return text;
        p->out_of_memory = true;
        return NULL;
}

void plan_set(Plan *p, char **target, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        char *text = format_text(p, format, ap);
        va_end(ap);
        free(*target);
        *target = text;
}

static PlanFile *find_file(const Plan *p, const char *path) {
        for (size_t i = 0; i < p->n_files; i++)
                if (strcmp(p->files[i].path, path) == 0)
                        return &p->files[i];
        return NULL;
}

bool plan_has_file(const Plan *p, const char *path) {
        return find_file(p, path) != NULL;
}

static PlanFile *add_file(Plan *p, const char *path) {
        PlanFile *files = reallocarray(p->files, p->n_files + 1, sizeof(*files));

        if (!files) {
                p->out_of_memory = true;
                return NULL;
        }
        p->files = files;
        files[p->n_files] = (PlanFile){ .path = strdup(path), .text = strdup("") };
        if (files[p->n_files].path && files[p->n_files].text)
                return &files[p->n_files++];
        free(files[p->n_files].path);
        free(files[p->n_files].text);
        p->out_of_memory = true;
        return NULL;
}

void plan_write(Plan *p, const char *path, const char *format, ...) {
        PlanFile *file = find_file(p, path);
        va_list ap;

        if (!file)
                file = add_file(p, path);
        if (!file)
                return;
        va_start(ap, format);
        _cleanup_free_ char *more = format_text(p, format, ap);
        va_end(ap);
        if (more)
                plan_set(p, &file->text, "%s%s", file->text, more);
}

void plan_note(Plan *p, unsigned line, const char *format, ...) {
        PlanNote *notes = reallocarray(p->notes, p->n_notes + 1, sizeof(*notes));
        size_t i = p->n_notes;
        va_list ap;

        if (!notes) {
                p->out_of_memory = true;
                return;
        }
        p->notes = notes;
        va_start(ap, format);
        char *text = format_text(p, format, ap);
        va_end(ap);
        if (!text)
                return;
        for (; i > 0 && notes[i - 1].line > line; i--)
                notes[i] = notes[i - 1];
        notes[i] = (PlanNote){ line, text };
        p->n_notes++;
}
