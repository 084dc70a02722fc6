/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Why the executor rejects or ignores files in CONFDIR. */

#include "health/rules/rules.h"

#include <sys/stat.h>

/* The argument {reload} of a problem. */
static const char *reload_verb(const HostFacts *f) {
        bool is_stopped =
                f->executor.call == CALL_NO_NAME && facts_unit(f, UNIT_EXECUTOR)->activity != UNIT_ACTIVE;

        return is_stopped ? "restart" : "reload";
}

static bool is_exposed(const FileAccess *file) {
        return file->mode & (S_IRWXG | S_IRWXO);
}

/* who: the class of users that lacks access, for chmod. */
static void add_file_problem(
        const HostFacts *f, ProblemKey key, const FileAccess *file, const char *who, Problems *out) {
        _cleanup_free_ char *mode = text_format("%04o", file->mode & 07777);

        problem_add(out, key, file->path, "uid", DECIMAL(file->uid), "gid", DECIMAL(file->gid), "mode", mode,
                "owner", file->role == FILE_OF_LEGACY_KEY ? "root" : EXEC_USER, "who", who, "reload",
                reload_verb(f));
}

/* The executor reports the other files itself. */
void judge_configuration(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ConfigurationFacts *c = &f->configuration;

        if (c->channels_error)
                problem_add(out, PROBLEM_CONFIGURATION_INVALID, CHANNELS_PATH, "error", c->channels_error);
        for (size_t i = 0; i < c->n_password_files; i++)
                if (is_exposed(&c->password_files[i]))
                        add_file_problem(f, PROBLEM_PASSWORD_EXPOSED, &c->password_files[i], NULL, out);
}

static bool executor_may_read(const ConfigurationCheck *check, const FileAccess *file) {
        mode_t needed = S_ISDIR(file->mode) ? S_IROTH | S_IXOTH : S_IROTH;

        if (file->uid == check->uid)
                needed <<= 6;
        else if (file->gid == check->gid)
                needed <<= 3;
        return (file->mode & needed) == needed;
}

static void check_access(const HostFacts *f, const FileAccess *file, Problems *out) {
        const ConfigurationCheck *check = &f->costly->configuration;
        bool is_owned = file->uid == check->uid;

        if (file->role == FILE_OF_SETTINGS) {
                if (!executor_may_read(check, file))
                        add_file_problem(f, PROBLEM_FILE_UNREADABLE, file, is_owned ? "u" : "g", out);
        } else if (is_exposed(file))
                add_file_problem(f, PROBLEM_KEY_EXPOSED, file, NULL, out);
        else if (file->role == FILE_OF_KEY && !(is_owned && file->mode & S_IRUSR))
                add_file_problem(f, PROBLEM_KEY_UNREADABLE, file, NULL, out);
}

/* A message is "PATH: TEXT" or "PATH:LINE: TEXT". True if it is about this file, or about one in this directory. */
static bool is_about(const char *message, const char *path) {
        return *path && starts_with(message, path) && strchr(":/", message[strlen(path)]);
}

static bool is_reported(const Problems *out, const char *message) {
        for (size_t i = 0; i < out->n; i++)
                if (is_about(message, out->list[i]->subject))
                        return true;
        return false;
}

/* Reports all files with wrong permissions at once, whereas the executor stops at the first. */
static void explain_rejection(const HostFacts *f, Problems *out) {
        const ConfigurationCheck *check = &f->costly->configuration;
        const char *message = check->rejection;
        _cleanup_free_ char *path = must(strndup(message, *message == '/' ? strcspn(message, ":") : 0));

        for (size_t i = 0; i < check->n_files; i++)
                check_access(f, &check->files[i], out);
        if (is_reported(out, message) ||
                (f->configuration.channels_error && is_about(message, CHANNELS_PATH)))
                return;
        problem_add(out,
                check->names_unreadable_certificate ? PROBLEM_CONFIGURATION_INVALID_CA_FILE
                                                    : PROBLEM_CONFIGURATION_INVALID,
                path, "error", message, "service",
                f->executor.backend == BACKEND_AMQP ? unit_names[UNIT_AMQP_SERVICE] : NULL, "reload",
                reload_verb(f));
}

/* A file of another name is a backup, unless there is no group at all. */
static void add_misnamed_groups(const HostFacts *f, Problems *out) {
        const ConfigurationCheck *check = &f->costly->configuration;

        if (!executor_find_finding(&f->executor, PROBLEM_NO_GROUPS, NULL))
                return;
        for (size_t i = 0; i < check->n_misnamed_groups; i++) {
                const char *path = check->misnamed_groups[i], *name = path + strlen(GROUP_FILES_DIR "/");
                _cleanup_free_ char *new_path =
                        text_format(GROUP_FILES_DIR "/%.*s.conf", (int) strcspn(name, "."), name);

                problem_add(out, PROBLEM_GROUP_FILE_IGNORED, path, "new_path", new_path, "reload",
                        reload_verb(f));
        }
}

void judge_configuration_check(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ConfigurationCheck *check = &f->costly->configuration;

        if (check->error != 0) {
                problem_add(
                        out, PROBLEM_CONFIGURATION_INVALID_UNCHECKED, "", "error", strerror(check->error));
                return;
        }
        if (check->rejection) {
                explain_rejection(f, out);
                return;
        }
        problem_add(out, PROBLEM_CONFIGURATION, "");
        add_misnamed_groups(f, out);
        for (size_t i = 0; i < check->n_warnings; i++)
                if (!is_reported(out, check->warnings[i]))
                        problem_add(out, PROBLEM_CONFIGURATION_WARNING, "", "warning", check->warnings[i]);
}
