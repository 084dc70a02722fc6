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
        name_index_done(&p->by_path);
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

/* Returns the array with room for n elements, or NULL with the array unchanged. */
static void *grow(Plan *p, void *array, size_t *allocated, size_t n, size_t size) {
        if (n <= *allocated)
                return array;
        array = reallocarray(array, 2 * n, size);
        if (array)
                *allocated = 2 * n;
        else
                p->out_of_memory = true;
        return array;
}

bool plan_has_file(const Plan *p, const char *path) {
        return name_index_get(&p->by_path, 0, path) > 0;
}

static PlanFile *get_file(Plan *p, const char *path) {
        size_t i = name_index_get(&p->by_path, 0, path);

        if (i > 0)
                return &p->files[i - 1];
        PlanFile *files = grow(p, p->files, &p->allocated_files, p->n_files + 1, sizeof(*files));
        if (!files)
                return NULL;
        p->files = files;
        PlanFile *file = &files[p->n_files++];
        *file = (PlanFile){ .path = strdup(path) };
        if (!file->path || name_index_set(&p->by_path, 0, path, p->n_files) < 0)
                p->out_of_memory = true;
        return file;
}

void plan_write(Plan *p, const char *path, const char *format, ...) {
        PlanFile *file = get_file(p, path);
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *more = format_text(p, format, ap);
        va_end(ap);
        if (!file || !more)
                return;
        size_t n = strlen(more);
        char *text = grow(p, file->text, &file->allocated, file->size + n + 1, 1);
        if (!text)
                return;
        memcpy(text + file->size, more, n + 1);
        file->text = text;
        file->size += n;
}

void plan_note(Plan *p, unsigned line, const char *format, ...) {
        PlanNote *notes = grow(p, p->notes, &p->allocated_notes, p->n_notes + 1, sizeof(*notes));
        va_list ap;

        if (!notes)
                return;
        p->notes = notes;
        va_start(ap, format);
        notes[p->n_notes] = (PlanNote){ line, format_text(p, format, ap), p->n_notes };
        va_end(ap);
        p->n_notes++;
}

static int compare_notes(const void *a, const void *b) {
        const PlanNote *x = a, *y = b;

        if (x->line != y->line)
                return x->line < y->line ? -1 : 1;
        return (x->order > y->order) - (x->order < y->order);
}

void plan_sort_notes(Plan *p) {
        if (p->n_notes > 0)
                qsort(p->notes, p->n_notes, sizeof(*p->notes), compare_notes);
}
