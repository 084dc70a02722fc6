/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the executor's own check of CONFDIR, and reads what may explain its result. */

#include "basic/file-io.h"
#include "conf/secret-file.h"
#include "doctor/sources.h"
#include "state/paths.h"
#include "util/command.h"

#include <glob.h>
#include <pwd.h>
#include <sys/stat.h>

typedef struct Inspection {
        Gathering *gathering;
        ConfigurationCheck *check;
} Inspection;

static void add_file(const Inspection *inspection, const char *path, FileRole role) {
        ConfigurationCheck *check = inspection->check;
        struct stat st;

        int r = role == FILE_OF_KEY ? lstat(path, &st) : stat(path, &st);
        if (r < 0 || (role != FILE_OF_SETTINGS && !S_ISREG(st.st_mode)))
                return;
        APPEND(check->files, check->n_files,
                (FileAccess){ gathering_copy(inspection->gathering, path), role, st.st_uid, st.st_gid,
                        st.st_mode });
}

static int add_settings_file(const char *path, const char *stem, void *userdata) {
        add_file(userdata, path, FILE_OF_SETTINGS);
        return 0;
}

static int add_key_file(const char *path, const char *stem, void *userdata) {
        add_file(userdata, path, FILE_OF_KEY);
        return 0;
}

static void read_permissions(Inspection *inspection) {
        static const char *const paths[] = { CONFDIR, CONFDIR "/fence-virt.conf",
                CONFDIR "/fence-virt.conf.d", GROUP_FILES_DIR, KEYS_DIR };
        const struct passwd *user = getpwnam(EXEC_USER);

        if (!user)
                return;
        inspection->check->uid = user->pw_uid;
        inspection->check->gid = user->pw_gid;
        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                add_file(inspection, paths[i], FILE_OF_SETTINGS);
        (void) conf_each_file(CONFDIR "/fence-virt.conf.d", ".conf", add_settings_file, inspection);
        (void) conf_each_file(GROUP_FILES_DIR, ".conf", add_settings_file, inspection);
        (void) conf_each_file(KEYS_DIR, ".key", add_key_file, inspection);
        add_file(inspection, LEGACY_KEY_PATH, FILE_OF_LEGACY_KEY);
        gathering_keep(inspection->gathering, inspection->check->files);
}

/* The message is "PATH: TEXT" or "PATH:LINE: TEXT". A bundle that includes a private key must not be made readable. */
static bool names_unreadable_certificate(const char *message) {
        _cleanup_free_ char *path = must(strndup(message, strcspn(message, ":"))), *text = NULL;
        _cleanup_close_ int fd = *path == '/' ? state_open_path(path, 0) : -1;
        struct stat st;

        if (fd < 0 || fstat(fd, &st) < 0 || st.st_mode & S_IROTH ||
                read_all_alloc(fd, CONF_FILE_MAX, &text) < 0)
                return false;
        return strstr(text, "BEGIN CERTIFICATE") && !strstr(text, "PRIVATE KEY");
}

static void find_misnamed_groups(Gathering *g, ConfigurationCheck *check) {
        _cleanup_(globfree) glob_t files = {};
        char text[4096];

        if (glob(GROUP_FILES_DIR "/*", 0, NULL, &files) != 0)
                return;
        for (size_t i = 0; i < files.gl_pathc; i++) {
                const char *path = files.gl_pathv[i];

                if (strstr(path + strlen(GROUP_FILES_DIR), ".conf") ||
                        read_file_string(AT_FDCWD, path, 0, text, sizeof(text)) < 0)
                        continue;
                if (strstr(text, "[Group]"))
                        APPEND(check->misnamed_groups, check->n_misnamed_groups, gathering_copy(g, path));
        }
        gathering_keep(g, check->misnamed_groups);
}

static int add_key_name(const char *path, const char *stem, void *userdata) {
        const Inspection *inspection = userdata;

        if (!strstr(stem, ".next") && !streq(stem, "amqp"))
                APPEND(inspection->check->key_names, inspection->check->n_key_names,
                        gathering_copy(inspection->gathering, stem));
        return 0;
}

void gather_configuration_check(Gathering *g, CostlyFacts *costly) {
        ConfigurationCheck *check = &costly->configuration;
        Inspection inspection = { g, check };
        char *messages = NULL;

        (void) conf_each_file(KEYS_DIR, ".key", add_key_name, &inspection);
        gathering_keep(g, check->key_names);
        find_misnamed_groups(g, check);
        (void) setenv(DOCTOR_VARIABLE, "1", true);
        int status = command_capture(COMMAND(LIBEXECDIR "/fenced-exec", "--check"), &messages);
        gathering_keep(g, messages);
        if (status < 0) {
                check->error = -status;
                return;
        }
        for (const char *line; (line = strsep(&messages, "\n"));)
                if (*line)
                        APPEND(check->warnings, check->n_warnings, line);
        gathering_keep(g, check->warnings);
        if (status == 0)
                return;
        /* Warnings precede the error. */
        check->rejection = check->n_warnings > 0 ? check->warnings[--check->n_warnings] : "";
        check->names_unreadable_certificate = names_unreadable_certificate(check->rejection);
        read_permissions(&inspection);
}
