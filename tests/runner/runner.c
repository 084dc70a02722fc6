/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs each case of criterion/criterion.h in a process of its own, and prints TAP. It ignores Criterion's options. */

#include "criterion/criterion.h"
#include "criterion/redirect.h"
#include <err.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CASES_MAX = 1024, JOBS = 2 };

/* Shared with the process of the case, and with its children. */
typedef struct Run {
        RunnerCase what;
        pid_t pid;
        bool ended;
        char failure[512];
} Run;

static RunnerCase cases[CASES_MAX];
static size_t n_cases;
static Run *current;
static FILE *redirected;

void runner_add(RunnerCase c) {
        if (n_cases == CASES_MAX)
                errx(EXIT_FAILURE, "more than %d cases", CASES_MAX);
        cases[n_cases++] = c;
}

void runner_fail(const char *file, int line, const char *condition, const char *format, ...) {
        char message[256];
        va_list args;

        va_start(args, format);
        (void) vsnprintf(message, sizeof(message), format, args);
        va_end(args);
        warnx("%s:%d: %s%s", file, line, condition, message);
        if (!current->failure[0])
                (void) snprintf(current->failure, sizeof(current->failure), "%s:%d: %.128s%s", file, line,
                        condition, message);
}

void runner_end_case(void) {
        void (*fini)(void) = current->what.fini;

        current->what.fini = NULL; /* it may fail an assertion */
        if (fini)
                fini();
        current->ended = true;
        exit(EXIT_SUCCESS);
}

void cr_redirect_stdout(void) {
        int fds[2];

        cr_assert(pipe(fds) == 0 && dup2(fds[1], STDOUT_FILENO) >= 0 && close(fds[1]) == 0);
        redirected = fdopen(fds[0], "r");
}

FILE *cr_get_redirected_stdout(void) {
        return redirected;
}

static RunnerCase suite_of(const RunnerCase *c) {
        for (size_t i = 0; i < n_cases; i++)
                if (!cases[i].name && strcmp(cases[i].suite, c->suite) == 0)
                        return cases[i];
        return (RunnerCase){};
}

[[noreturn]] static void run_case(Run *run) {
        RunnerCase *c = &run->what, suite = suite_of(c);

        current = run;
        cr_assert(dup2(STDERR_FILENO, STDOUT_FILENO) >= 0);
        cr_assert(!c->fini || !suite.fini, "the runner calls only one .fini");
        if (!c->fini)
                c->fini = suite.fini;
        if (suite.init)
                suite.init();
        if (c->init)
                c->init();
        if (c->body)
                c->body();
        else
                c->body_with(c->parameter);
        runner_end_case();
}

static void start(Run *run) {
        pid_t pid = fork();

        if (pid < 0)
                err(EXIT_FAILURE, "fork");
        if (pid == 0)
                run_case(run);
        run->pid = pid;
}

/* Waits for any case, and returns whether it has passed. */
static bool finish_one(Run *runs) {
        int status;
        pid_t pid = wait(&status);
        Run *run = runs;

        if (pid < 0)
                err(EXIT_FAILURE, "wait");
        while (run->pid != pid)
                run++;
        run->pid = 0;

        bool ended = run->what.signal ? WIFSIGNALED(status) && WTERMSIG(status) == run->what.signal
                                      : run->ended && status == 0;
        bool passed = ended && !run->failure[0];

        printf("%sok - %s::%s\n", passed ? "" : "not ", run->what.suite, run->what.name);
        if (run->failure[0])
                printf("# %.*s\n", (int) strcspn(run->failure, "\n"), run->failure);
        else if (!ended)
                printf("# ended with wait status %#x\n", status);
        return passed;
}

int main(void) {
        Run *runs = mmap(
                NULL, CASES_MAX * sizeof(Run), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        size_t n = 0, started = 0;
        bool passed = true;

        if (runs == MAP_FAILED)
                err(EXIT_FAILURE, "mmap");
        for (size_t i = 0; i < n_cases; i++)
                if (cases[i].name)
                        runs[n++].what = cases[i];

        printf("1..%zu\n", n);
        for (size_t finished = 0; finished < n; finished++) {
                (void) fflush(stdout); /* or each case would print the buffer again */
                while (started < n && started - finished < JOBS)
                        start(&runs[started++]);
                passed &= finish_one(runs);
        }
        return passed && n > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
