/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/transaction.h"
#include "basic/log.h"
#include "util/command.h"
#include "util/group-file.h"
#include "util/install-file.h"
#include "util/interrupts.h"
#include "util/waiting.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/file.h>

Role role_of_process(void) {
        const char *role = getenv(ROLE_VARIABLE);

        if (!role)
                return ROLE_ALONE;
        return streq(role, "peer") ? ROLE_PEER : ROLE_ORIGIN;
}

int transaction_fail(Transaction *t, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        char *error = text_vformat(format, ap);
        va_end(ap);
        for (char *p = error; (p = strchr(p, '\n'));)
                *p = ' ';
        free(t->error);
        t->error = error;
        return -ECANCELED;
}

int transaction_begin(Transaction *t) {
        t->document = output_document();
        t->lock = -1;
        t->denied = geteuid() != 0;
        if (t->denied)
                return transaction_fail(t, "Permission denied. Run this command as root");
        /* Other users cannot open this directory, and so cannot hold the lock. */
        t->lock = open(GROUP_FILES_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (t->lock < 0)
                return transaction_fail(t, "Cannot open " GROUP_FILES_DIR
                                           ": %m. Run: systemd-tmpfiles --create fence-virt.conf");
        if (flock(t->lock, LOCK_EX | LOCK_NB) == 0)
                return 0;
        WAITING_FOR(0, "another fence-virtctl to finish");
        return flock(t->lock, LOCK_EX) < 0 ? transaction_fail(t, "Cannot lock " GROUP_FILES_DIR ": %m") : 0;
}

int transaction_step(Transaction *t) {
        if (t->dry_run)
                return 0;
        if (!t->blocks_signals)
                t->blocks_signals = interrupts_block(&t->signals_before);
        return interrupt_is_pending() ? transaction_fail(t, "Interrupted") : 1;
}

void transaction_on_undo(Transaction *t, Undo undo) {
        t->undos = must(array_grow(t->undos, t->n_undos, sizeof(*t->undos)));
        t->undos[t->n_undos++] = undo;
}

int transaction_run(Transaction *t, const char *const argv[]) {
        _cleanup_free_ char *output = NULL;
        int r = transaction_step(t);

        if (r <= 0 || command_run(argv, &output))
                return r < 0 ? r : 0;
        return transaction_fail(t, "%s %s failed: %s", argv[0], argv[1], output);
}

static int undo_write(Transaction *t, const Undo *u) {
        int r = u->text ? replace_file(u->name, u->text) : unlink(u->name) < 0 ? -errno : 0;

        return r < 0 ? transaction_fail(t, "Cannot restore %s: %s", u->name, strerror(-r)) : 0;
}

int transaction_write(Transaction *t, const char *path, const char *before, const char *text) {
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        _cleanup_free_ char *target = before ? realpath(path, NULL) : strdup(path);
        r = target ? replace_file(target, text) : -errno;
        if (r < 0)
                return transaction_fail(t, "Cannot write %s: %s", path, strerror(-r));
        transaction_on_undo(t, (Undo){ .run = undo_write,
                                       .name = TAKE(target, NULL),
                                       .text = before ? must(strdup(before)) : NULL });
        return 0;
}

static int undo_delete(Transaction *t, const Undo *u) {
        return rename(u->text, u->name) < 0
                       ? transaction_fail(t, "Cannot rename %s to %s: %m", u->text, u->name)
                       : 0;
}

int transaction_delete(Transaction *t, const char *path) {
        _cleanup_free_ char *hidden = hidden_path(path, "deleted");
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        if (rename(path, hidden) < 0)
                return transaction_fail(t, "Cannot delete %s: %m", path);
        transaction_on_undo(
                t, (Undo){ .run = undo_delete, .name = must(strdup(path)), .text = TAKE(hidden, NULL) });
        return 0;
}

static void commit_deletions(Transaction *t) {
        for (size_t i = 0; i < t->n_undos; i++)
                if (t->undos[i].run == undo_delete && unlink(t->undos[i].text) < 0)
                        report_warning(t, "Cannot delete %s: %m", t->undos[i].text);
}

int transaction_check(Transaction *t) {
        _cleanup_free_ char *output = NULL;
        int r = transaction_step(t);

        if (r <= 0 || command_run(COMMAND(LIBEXECDIR "/fenced-exec", "--check"), &output))
                return r < 0 ? r : 0;
        return transaction_fail(t, "The configuration would be invalid: %s", output);
}

int transaction_reload(Transaction *t, bool start) {
        _cleanup_free_ char *state = NULL;
        int r = 0;

        /* An executor that is starting may have read the old files, and cannot be reloaded yet. */
        if (!command_run(COMMAND("systemctl", "is-active", EXECUTOR_UNIT), &state) &&
                (start || streq(state, "activating")))
                r = transaction_run(t, COMMAND("systemctl", "start", EXECUTOR_UNIT));
        return r < 0 ? r : transaction_run(t, COMMAND("systemctl", "try-reload-or-restart", EXECUTOR_UNIT));
}

static _printf_(4, 0) void add_line(
        Transaction *t, int kind, const char *subject, const char *format, va_list ap) {
        t->lines = must(array_grow(t->lines, t->n_lines, sizeof(*t->lines)));
        t->lines[t->n_lines++] = (ReportLine){
                .subject = must(strdup(subject)), .text = text_vformat(format, ap), .kind = kind
        };
}

void report_change(Transaction *t, const char *subject, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_CHANGE, subject, format, ap);
        va_end(ap);
}

void report_state(Transaction *t, const char *subject, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_STATE, subject, format, ap);
        va_end(ap);
}

void report_access(Transaction *t, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_ACCESS, "", format, ap);
        va_end(ap);
}

void report_warning(Transaction *t, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_WARNING, "", format, ap);
        va_end(ap);
}

void report_advice(Transaction *t, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_ADVICE, "", format, ap);
        va_end(ap);
}

void report_cure(Transaction *t, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        add_line(t, LINE_CURE, "", format, ap);
        va_end(ap);
}

static bool has_changes(const Transaction *t) {
        for (size_t i = 0; i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_CHANGE)
                        return true;
        return false;
}

static void print_json(Transaction *t) {
        put_bool(t->document, "changed", has_changes(t));
        json_object *changes = put_array(t->document, "changes"),
                    *warnings = put_array(t->document, "warnings");
        for (size_t i = 0; i < t->n_lines; i++) {
                const ReportLine *l = &t->lines[i];
                _cleanup_free_ char *text = text_format("%s: %s", l->subject, l->text);

                if (l->kind == LINE_CHANGE)
                        put_string(changes, NULL, text);
                else if (l->kind == LINE_WARNING)
                        put_string(warnings, NULL, l->text);
        }
        output_print(TAKE(t->document, NULL));
}

/* Joins all texts about the subject of a line. NULL unless that is the first such line. */
static char *join_subject(const Transaction *t, size_t first) {
        char *joined = NULL;

        for (size_t i = 0; i < t->n_lines; i++) {
                if (!streq(t->lines[i].subject, t->lines[first].subject))
                        continue;
                if (i < first)
                        return NULL;
                _cleanup_free_ char *before = joined;
                joined = text_format("%s%s%s", before ? before : "", before ? "; " : "", t->lines[i].text);
        }
        return joined;
}

static void print_text(const Transaction *t) {
        _cleanup_(table_done) Table table = { .n_columns = 2, .ends_with_prose = true };

        for (size_t i = 0; i < t->n_lines; i++) {
                _cleanup_free_ char *text = *t->lines[i].subject ? join_subject(t, i) : NULL;

                if (text)
                        table_add_row(&table, (const char *const[]){ t->lines[i].subject, text });
        }
        table_print(&table);
        for (size_t i = 0; i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_ACCESS)
                        output_labelled(COLOUR_NONE, ACCESS_LABEL, " %s", t->lines[i].text);
        for (size_t i = 0; i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_WARNING)
                        output_labelled(COLOUR_YELLOW, "Warning:", " %s", t->lines[i].text);
        if (t->dry_run || !has_changes(t))
                output_line("Nothing was changed%s.", t->dry_run ? ", because of --dry-run" : "");
        for (size_t i = 0; i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_ADVICE)
                        (t->lines[i].text[0] == ' ' ? output_line : output_prose)("%s", t->lines[i].text);
}

/* JSON has the cure in its message. */
static int print_error(const Transaction *t, char **message) {
        for (size_t i = 0; t->json && i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_CURE)
                        text_append(message, " ", t->lines[i].text);
        int status = output_error(t->json, t->denied ? "permission-denied" : "failed", "%s", *message);
        for (size_t i = 0; !t->json && i < t->n_lines; i++)
                if (t->lines[i].kind == LINE_CURE)
                        log_error("%s", t->lines[i].text);
        return status;
}

static int roll_back(Transaction *t) {
        _cleanup_free_ char *error = TAKE(t->error, NULL), *output = NULL;
        bool undone = true;

        for (size_t i = t->n_undos; i-- > 0;)
                if (t->undos[i].run(t, &t->undos[i]) < 0) {
                        log_error("Failed to undo a change: %s", t->error);
                        undone = false;
                }
        /* The executor may have loaded the new files. If the old ones are invalid, it keeps what it has. */
        if (t->n_undos > 0)
                (void) command_run(COMMAND("systemctl", "try-reload-or-restart", EXECUTOR_UNIT), &output);
        size_t n = error ? strlen(error) : 0;
        _cleanup_free_ char *message = text_format("%s%s %s", error ? error : "Failed",
                n > 0 && strchr(".?", error[n - 1]) ? "" : ".",
                undone ? t->kept ?: "Nothing was changed."
                       : "Some changes remain; run fence-virtctl doctor.");
        return print_error(t, &message);
}

int transaction_end(Transaction *t, int result) {
        int status = result < 0 ? roll_back(t) : EXIT_SUCCESS;

        if (result >= 0)
                commit_deletions(t);
        if (result >= 0 && t->json)
                print_json(t);
        else if (result >= 0 && !t->is_quiet)
                print_text(t);
        for (size_t i = 0; i < t->n_undos; i++) {
                free(t->undos[i].name);
                free(t->undos[i].text);
        }
        for (size_t i = 0; i < t->n_lines; i++) {
                free(t->lines[i].subject);
                free(t->lines[i].text);
        }
        free(t->undos);
        free(t->lines);
        free(t->error);
        json_object_put(t->document);
        (void) safe_close(t->lock);
        if (t->blocks_signals)
                (void) sigprocmask(SIG_SETMASK, &t->signals_before, NULL);
        return status;
}
