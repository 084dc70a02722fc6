/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks the model against lines of rules/trace.h that were recorded with the real libvirt. */

#include "rules-line.h"
#include "world.h"

enum { COMBINATIONS_MAX = 1024 };

typedef struct Combination {
        uint8_t lookup, condition, job, activity, status_job, emulator;
} Combination;

struct Coverage {
        Combination seen[COMBINATIONS_MAX];
        size_t n;
};

Coverage *coverage_new(void) {
        return calloc(1, sizeof(Coverage));
}

/* Compares only the sources that were observed. */
static bool matches(const Combination *c, const Facts *facts) {
        bool has_status = facts->observed & 1U << SOURCE_STATUS;

        if (facts->observed & 1U << SOURCE_LIBVIRT &&
                (c->lookup != facts->libvirt.lookup || c->condition != facts->libvirt.condition))
                return false;
        if (has_status && (c->activity != facts->status.activity || c->status_job != facts->status.job))
                return false;
        if (facts->observed & 1U << SOURCE_JOB && c->job != facts->job)
                return false;
        /* Outside a kill, the worker does not read the command line of a process that exists. */
        if (facts->pid_file.emulator == EMULATOR_PREPARING)
                return emulator_exists((Emulator) c->emulator);
        return !(facts->observed & 1U << SOURCE_PID_FILE) || c->emulator == facts->pid_file.emulator;
}

static bool includes(const Coverage *coverage, const Facts *facts) {
        for (size_t i = 0; i < coverage->n; i++)
                if (matches(&coverage->seen[i], facts))
                        return true;
        return false;
}

void coverage_add(Coverage *coverage, const Facts *facts) {
        if (includes(coverage, facts))
                return;
        if (coverage->n == COMBINATIONS_MAX)
                abort();
        coverage->seen[coverage->n++] = (Combination){ facts->libvirt.lookup, facts->libvirt.condition,
                facts->job, facts->status.activity, facts->status.job, facts->pid_file.emulator };
}

bool coverage_includes_file(const Coverage *coverage, const char *path) {
        _cleanup_free_ char *text = NULL;
        FILE *f = fopen(path, "re");
        unsigned n_lines = 0, n_failed = 0;
        size_t size = 0;

        for (unsigned number = 1; f && getline(&text, &size, f) > 0; number++) {
                RulesLine line;

                if (text[0] == '#' || text[0] == '\n')
                        continue;
                n_lines++;
                bool is_valid = rules_line_parse(text, &line) >= 0;
                if (is_valid && includes(coverage, &line.input.facts))
                        continue;
                n_failed++;
                (void) printf("FAIL %s:%u: %s\n", path, number,
                        is_valid ? "the model never produces these facts" : "not a line of the trace");
        }
        if (f)
                (void) fclose(f);
        if (n_lines == 0)
                (void) printf("FAIL %s: no line can be read\n", path);
        else if (n_failed == 0)
                (void) printf("PASS the model produces the facts in %s\n", path);
        return n_lines > 0 && n_failed == 0;
}
