/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/plan.h"

#include "util/output.h"

#include <stdarg.h>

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

bool plan_has_file(const Plan *p, const char *path) {
        return name_index_get(&p->by_path, 0, path) > 0;
}

static PlanFile *get_file(Plan *p, const char *path) {
        size_t i = name_index_get(&p->by_path, 0, path);

        if (i > 0)
                return &p->files[i - 1];
        p->files = must(array_grow(p->files, p->n_files, sizeof(*p->files)));
        PlanFile *file = &p->files[p->n_files++];
        *file = (PlanFile){ .path = must(strdup(path)) };
        name_index_set(&p->by_path, 0, path, p->n_files);
        return file;
}

void plan_write(Plan *p, const char *path, const char *format, ...) {
        PlanFile *file = get_file(p, path);
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *more = text_vformat(format, ap);
        va_end(ap);
        size_t n = strlen(more);
        if (file->size + n >= file->allocated) {
                file->allocated = 2 * (file->size + n + 1);
                file->text = must(realloc(file->text, file->allocated));
        }
        memcpy(file->text + file->size, more, n + 1);
        file->size += n;
}

void plan_note(Plan *p, unsigned line, const char *format, ...) {
        va_list ap;

        p->notes = must(array_grow(p->notes, p->n_notes, sizeof(*p->notes)));
        va_start(ap, format);
        p->notes[p->n_notes] = (PlanNote){ line, text_vformat(format, ap), p->n_notes };
        va_end(ap);
        p->n_notes++;
}

void plan_lose(Plan *p, PlanLoss loss, unsigned line) {
        if (p->loss != PLAN_LOSES_NOTHING && p->loss <= loss)
                return;
        p->loss = loss;
        p->loss_line = line;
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

/* The report */

/* Prints each line of the first n bytes, prefixed with `sign`. */
static void print_lines(FILE *f, char sign, const char *text, size_t n) {
        for (const char *end = text + n; text < end;) {
                size_t length = strcspn(text, "\n");

                (void) fprintf(f, "%c%.*s\n", sign, (int) length, text);
                text += length + (text[length] == '\n');
        }
}

/* Returns the length in bytes of the leading lines that both texts share. */
static size_t common_lines(const char *a, const char *b) {
        size_t n = 0;

        for (size_t i = 0; a[i] && a[i] == b[i]; i++)
                if (a[i] == '\n')
                        n = i + 1;
        return n;
}

static void print_file(FILE *f, const PlanFile *file) {
        const char *current = file->current ? file->current : "";
        size_t same = common_lines(current, file->text);

        if (file->current && streq(current, file->text)) {
                (void) fprintf(f, "%s is up to date.\n\n", file->path);
                return;
        }
        (void) fprintf(f, "--- %s\n+++ %s\n", file->current ? file->path : "/dev/null", file->path);
        print_lines(f, ' ', current, same);
        print_lines(f, '-', current + same, strlen(current) - same);
        print_lines(f, '+', file->text + same, strlen(file->text) - same);
        (void) fputc('\n', f);
}

void report_plan(FILE *f, const char *file, const Plan *p) {
        for (size_t i = 0; i < p->n_files; i++)
                print_file(f, &p->files[i]);
        if (p->new_key)
                (void) fprintf(f, "%s will be a copy of %s.\n\n", p->new_key, p->legacy_key);
        if (p->allows_all)
                (void) fprintf(f,
                        "%s defines no groups, so %s may fence every domain. This is preserved\n"
                        "(Default=allow). To restrict it, define groups: see fence-virt-groups(5).\n\n",
                        file, p->legacy_key ? "any holder of the key" : "every guest with a channel");
        for (size_t i = 0; i < p->n_notes; i++)
                (void) fprintf(f, "%s:%u: %s\n", file, p->notes[i].line, p->notes[i].text);
        if (p->n_notes > 0)
                (void) fputc('\n', f);
}

void report_next(FILE *f, const char *quoted_file, bool applied) {
        if (!applied) {
                (void) fprintf(f, "Nothing was written. To write these files, add --apply.\n");
                return;
        }
        (void) fprintf(f,
                "Now type this command to swap the daemons. If it fails, fence_virtd stays in service:\n"
                "  fence-virtctl import %s --swap\n",
                quoted_file);
}
