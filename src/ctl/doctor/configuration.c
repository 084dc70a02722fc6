/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Explains why the executor rejects or ignores files in CONFDIR, and finds the names that were probably meant in them. */

#include "basic/file-io.h"
#include "conf/secret-file.h"
#include "conf/suggestion.h"
#include "doctor/doctor.h"
#include "state/paths.h"
#include "util/command.h"
#include "util/host-map.h"

#include <glob.h>
#include <pwd.h>
#include <sys/stat.h>

typedef struct Inspection {
        Doctor *doctor;
        uid_t uid; /* of the executor */
        gid_t gid;
} Inspection;

/* The argument {reload} of a problem. */
static const char *reload_verb(const Doctor *d) {
        return problems_find(&d->health.problems, "executor-not-running", NULL) ? "restart" : "reload";
}

/* owner: the user who should own the file. who: the class of users that lacks access, for chmod. */
static void add_file_problem(Doctor *d, const char *key, const char *path, const struct stat *st,
        const char *owner, const char *who) {
        _cleanup_free_ char *mode = text_format("%04o", st->st_mode & 07777);

        problem_add(&d->checks, key, path, "uid", DECIMAL(st->st_uid), "gid", DECIMAL(st->st_gid), "mode",
                mode, "owner", owner, "who", who, "reload", reload_verb(d));
}

static bool is_exposed(const struct stat *st) {
        return st->st_mode & (S_IRWXG | S_IRWXO);
}

/* `bits` are those for others. */
static bool executor_may(const Inspection *inspection, const struct stat *st, mode_t bits) {
        unsigned shift = st->st_uid == inspection->uid ? 6 : st->st_gid == inspection->gid ? 3 : 0;

        return (st->st_mode >> shift & bits) == bits;
}

static int inspect_readable(const char *path, const char *stem, void *userdata) {
        const Inspection *inspection = userdata;
        struct stat st;

        if (stat(path, &st) == 0 &&
                !executor_may(inspection, &st, S_ISDIR(st.st_mode) ? S_IROTH | S_IXOTH : S_IROTH))
                add_file_problem(inspection->doctor, "file-unreadable", path, &st, NULL,
                        st.st_uid == inspection->uid ? "u" : "g");
        return 0;
}

static int inspect_key(const char *path, const char *stem, void *userdata) {
        const Inspection *inspection = userdata;
        struct stat st;

        if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
                (st.st_uid != inspection->uid || (st.st_mode & 0477) != 0400))
                add_file_problem(inspection->doctor, is_exposed(&st) ? "key-exposed" : "key-unreadable",
                        path, &st, EXEC_USER, NULL);
        return 0;
}

/* Reports all such files at once, whereas the executor stops at the first. */
static void inspect_permissions(Doctor *d) {
        static const char *const paths[] = { CONFDIR, CONFDIR "/fence-virt.conf",
                CONFDIR "/fence-virt.conf.d", GROUP_FILES_DIR, CONFDIR "/keys" };
        const struct passwd *user = getpwnam(EXEC_USER);
        struct stat st;

        if (!user)
                return;
        Inspection inspection = { d, user->pw_uid, user->pw_gid };
        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                (void) inspect_readable(paths[i], NULL, &inspection);
        (void) conf_each_file(CONFDIR "/fence-virt.conf.d", ".conf", inspect_readable, &inspection);
        (void) conf_each_file(GROUP_FILES_DIR, ".conf", inspect_readable, &inspection);
        (void) conf_each_file(CONFDIR "/keys", ".key", inspect_key, &inspection);
        if (stat(LEGACY_KEY_PATH, &st) == 0 && S_ISREG(st.st_mode) && is_exposed(&st))
                add_file_problem(d, "key-exposed", LEGACY_KEY_PATH, &st, "root", NULL);
}

/* A bundle that includes a private key must not be made readable. */
static bool is_unreadable_certificate(const char *path) {
        _cleanup_close_ int fd = state_open_path(path, 0);
        _cleanup_free_ char *text = NULL;
        struct stat st;

        if (fd < 0 || fstat(fd, &st) < 0 || st.st_mode & S_IROTH ||
                read_all_alloc(fd, CONF_FILE_MAX, &text) < 0)
                return false;
        return strstr(text, "BEGIN CERTIFICATE") && !strstr(text, "PRIVATE KEY");
}

/* The message is "PATH: TEXT" or "PATH:LINE: TEXT". */
static void report_error(Doctor *d, const char *message) {
        _cleanup_free_ char *path = must(strndup(message, *message == '/' ? strcspn(message, ":") : 0));
        bool is_ca_file = is_unreadable_certificate(path);

        problem_add(&d->checks, is_ca_file ? "configuration-invalid/ca-file" : "configuration-invalid", path,
                "error", message, "service",
                streq(d->health.backend, "amqp") ? "fence-virt-amqp.service" : NULL, "reload",
                reload_verb(d));
}

/* A file of another name is a backup, unless there is no group at all. */
static void find_misnamed_groups(Doctor *d) {
        _cleanup_(globfree) glob_t files = {};
        char text[4096];

        if (!problems_find(&d->health.problems, "no-groups", NULL) ||
                glob(GROUP_FILES_DIR "/*", 0, NULL, &files) != 0)
                return;
        for (size_t i = 0; i < files.gl_pathc; i++) {
                const char *path = files.gl_pathv[i], *name = strrchr(path, '/') + 1;

                if (strstr(name, ".conf") || read_file_string(AT_FDCWD, path, 0, text, sizeof(text)) < 0 ||
                        !strstr(text, "[Group]"))
                        continue;
                _cleanup_free_ char *new_path =
                        text_format(GROUP_FILES_DIR "/%.*s.conf", (int) strcspn(name, "."), name);
                problem_add(&d->checks, "group-file-ignored", path, "new_path", new_path, "reload",
                        reload_verb(d));
        }
}

/* True if the message is about the file of a check, or about one in its directory. */
static bool is_reported(const Doctor *d, size_t first, const char *message) {
        for (size_t i = first; i < d->checks.n; i++) {
                const char *path = d->checks.list[i]->subject;

                if (*path && starts_with(message, path) && strchr(":/", message[strlen(path)]))
                        return true;
        }
        return false;
}

void doctor_check_configuration(Doctor *d) {
        _cleanup_free_ char *messages = NULL;
        size_t first = d->checks.n;

        (void) setenv(DOCTOR_VARIABLE, "1", true);
        int r = command_capture(COMMAND(LIBEXECDIR "/fenced-exec", "--check"), &messages);
        if (r < 0) {
                problem_add(&d->checks, "configuration-invalid/unchecked", "", "error", strerror(-r));
                return;
        }
        if (r == 0) {
                problem_add(&d->checks, "configuration", "");
                find_misnamed_groups(d);
                for (char *rest = messages, *line; (line = strsep(&rest, "\n"));)
                        if (*line && !is_reported(d, first, line))
                                problem_add(&d->checks, "configuration-warning", "", "warning", line);
                return;
        }

        d->configuration_is_invalid = true;
        /* Warnings precede the error. */
        const char *error = "";
        for (char *rest = messages, *line; (line = strsep(&rest, "\n"));)
                error = *line ? line : error;
        inspect_permissions(d);
        if (!is_reported(d, first, error))
                report_error(d, error);
}

void doctor_check_passwords(Doctor *d) {
        static const char *const paths[] = { MANAGER_CONF, DELEGATE_CONF, AMQP_CONF, POWER_CONF };
        struct stat st;

        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                if (stat(paths[i], &st) == 0 && is_exposed(&st))
                        add_file_problem(d, "password-exposed", paths[i], &st, NULL, NULL);
}

/* Keeps the closest name, and whether another is as close. */
typedef struct Guess {
        const char *written;
        Suggestion best;
        bool tied;
} Guess;

static void guess_consider(Guess *guess, const char *name) {
        Suggestion candidate = {};

        suggestion_consider(&candidate, guess->written, name);
        if (!candidate.name[0] || !host_map_is_plain(name) ||
                (guess->best.name[0] && candidate.distance > guess->best.distance))
                return;
        guess->tied = guess->best.name[0] && candidate.distance == guess->best.distance;
        guess->best = candidate;
}

/* A member of any group is no candidate: the correction would let one cluster fence another. */
static void consider_domain(const Doctor *d, Guess *guess, const char *name) {
        for (size_t i = 0; i < d->health.n_members; i++)
                if (streq(d->health.members[i].name, name))
                        return;
        if (!streq(guess->best.name, name))
                guess_consider(guess, name);
}

static bool has_only_local_domains(const Doctor *d) {
        return d->domains && streq(d->health.backend, "libvirt");
}

static int consider_key(const char *path, const char *stem, void *userdata) {
        if (!strstr(stem, ".next") && !streq(stem, "amqp"))
                guess_consider(userdata, stem);
        return 0;
}

/* "FILE:LINE" of each such word in the group files, or NULL. The caller frees it. */
static char *find_places(const Doctor *d, GroupKey key, const char *text) {
        char *places = NULL;

        for (size_t i = 0; i < d->groups.n; i++) {
                const GroupFile *file = &d->groups.list[i];

                for (size_t k = 0; k < file->words[key].n; k++) {
                        const ConfWord *word = &file->words[key].list[k];

                        if (!streq(word->text, text))
                                continue;
                        _cleanup_free_ char *place = text_format("%s:%u", file->path, word->line);
                        text_append(&places, " and ", place);
                }
        }
        return places;
}

/* True for "web1 web2" if both are domains. */
static bool is_list_of_domains(const Doctor *d, const char *member) {
        _cleanup_free_ char *copy = must(strdup(member));
        size_t n = 0;

        for (char *save = NULL, *word = strtok_r(copy, " ", &save); word;
                word = strtok_r(NULL, " ", &save), n++)
                if (!host_map_is_plain(word) ||
                        (has_only_local_domains(d) && !domain_probe_find(d->domains, word)))
                        return false;
        return n > 1;
}

void doctor_amend_absent_member(const Doctor *d, Problem *p) {
        _cleanup_free_ char *places = find_places(d, GROUP_MEMBERS, p->subject);
        const HealthMember *member = doctor_find_member(d, p->subject);
        Guess guess = { .written = p->subject };

        if (!places)
                return;
        if (is_list_of_domains(d, p->subject)) {
                problem_amend(p, "member-absent/quoted", "places", places);
                return;
        }
        for (size_t i = 0; has_only_local_domains(d) && i < d->domains->n; i++)
                consider_domain(d, &guess, d->domains->list[i].name);
        if (member)
                consider_domain(d, &guess, member->nearest);
        if (guess.best.name[0] && !guess.tied)
                problem_amend(p, "member-absent/misspelled", "meant", guess.best.name, "places", places);
}

void doctor_amend_missing_key(const Doctor *d, Problem *p) {
        _cleanup_free_ char *written = text_format("key:%s", p->subject);
        _cleanup_free_ char *places = find_places(d, GROUP_SOURCES, written);
        Guess guess = { .written = p->subject };

        (void) conf_each_file(CONFDIR "/keys", ".key", consider_key, &guess);
        if (places && guess.best.name[0] && !guess.tied && guess.best.distance > 0)
                problem_amend(p, "key-missing/misspelled", "meant", guess.best.name, "places", places);
}
