/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/report.h"

#include <string.h>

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

        if (file->current && strcmp(current, file->text) == 0) {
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

void report_next(FILE *f, const Plan *p, bool applied) {
        if (!applied) {
                (void) fprintf(f, "Nothing was written. To write these files, add --apply.\n");
                return;
        }
        (void) fprintf(f,
                "Unlike fence_virtd, fence-virt cannot confirm a stopped domain as off if other hosts may reach its\n"
                "disks, as with a shared disk for SBD or GFS2. --verify names such domains. If no other host ever runs\n"
                "them, set OnlyHost=yes; see fence-virt.conf(5).\n\n"
                "Now type these commands. If a step fails, fence_virtd stays in service:\n"
                "  fence-virtctl check && systemctl daemon-reload && systemctl restart fence-virt-exec.service &&\n"
                "  fence-virtctl import --verify &&\n"
                "  systemctl enable --now fence-virt-listen@%s.socket && systemctl disable fence_virtd ||\n"
                "  { systemctl disable fence-virt-listen@%s.socket; systemctl start fence_virtd; }\n",
                p->transport, p->transport);
}
