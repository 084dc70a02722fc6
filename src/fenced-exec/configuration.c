/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "configuration.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/subprocess.h"
#include "basic/text-file.h"
#include "channel/channels-conf.h"
#include "conf/secret-file.h"
#include "conf/suggestion.h"
#include "policy/slips.h"
#include "state/files.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* --- files of other programs --- */

/* In PREPARED_DIR. */
#define RESULT_NAME "objection"
#define GROUPS_NAME "groups" /* a credential of fenced-manager */

/* systemd refuses to start a service whose credentials exceed 1 MiB together. */
enum { SECRET_FILE_MAX = 1000 * 1024 };

typedef struct OtherFile {
        const char *name;
        const char *program; /* NULL: it has no passwords */
        BackendKind backend;
} OtherFile;

enum { CHANNELS_FILE = 3 };

static const OtherFile other_files[] = {
        { "manager.conf", LIBEXECDIR "/fenced-manager", BACKEND_OVIRT },
        { "delegate.conf", LIBEXECDIR "/fenced-delegate", BACKEND_DELEGATE },
        { "amqp.conf", LIBEXECDIR "/fenced-amqp", BACKEND_AMQP },
        [CHANNELS_FILE] = { "channels.conf" },
        { "power.conf", LIBEXECDIR "/fenced-power", BACKEND_DELEGATE },
};

/* The contents of RESULT_PATH. */
typedef struct PrepareResult {
        OtherFiles files;
        size_t index; /* of the invalid file */
        struct timespec changed; /* its ctime */
} PrepareResult;

static const char *file_path(const char *directory, const OtherFile *f, char path[static PATH_MAX]) {
        (void) snprintf(path, PATH_MAX, "%s/%s", directory, f->name);
        return path;
}

static bool is_missing(const char *path) {
        return faccessat(AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT;
}

/* Returns the wait status. */
static int run_check(const OtherFile *f, const char *directory, char *output, size_t size) {
        const char *const arguments[] = { f->program, "--check", directory, NULL };
        int fds[2], status = 0;
        pid_t pid = 0;

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        _cleanup_close_ int from = fds[0], to = fds[1];
        int r = subprocess_spawn(arguments, environ, (const int[]){ -1, to, -1, -1 }, SPAWN_UNBLOCKED, &pid);
        if (r < 0)
                return r;
        (void) safe_close(TAKE(to, -1));
        ssize_t n = read_all(from, output, size - 1);
        output[n < 0 ? 0 : n] = '\0';
        (void) safe_close(TAKE(from, -1));
        return waitpid(pid, &status, 0) < 0 ? -errno : status;
}

static int check_secret(const OtherFile *f, const char *directory, OtherFiles *o, ConfError *ret_error) {
        char path[PATH_MAX], output[CONF_ERROR_SIZE] = "";
        struct stat st;

        if (stat(file_path(directory, f, path), &st) >= 0 && st.st_size > SECRET_FILE_MAX)
                return conf_refuse(ret_error, path, 0, "the file is larger than %d bytes", SECRET_FILE_MAX);
        int status = run_check(f, directory, output, sizeof(output));
        if (status == 0) {
                output[strcspn(output, "\n")] = '\0';
                if (f->backend == BACKEND_AMQP)
                        (void) snprintf(o->amqp_name, sizeof(o->amqp_name), "%.*s", NODE_NAME_SIZE, output);
                return 0;
        }
        if (secret_file_parse_error(output, ret_error))
                return -EBADMSG;
        return conf_refuse(ret_error, path, 0, "cannot be checked, because %s failed: %s", f->program,
                status < 0 ? strerror(-status) : "it gave no result");
}

static int check_channels(const char *path, ConfError *ret_error) {
        _cleanup_(channels_conf_done) ChannelsConf c = {};
        int r = channels_conf_read(path, &c, ret_error);

        return r == -ENOMEM ? conf_refuse(ret_error, path, 0, "cannot be checked: out of memory") : r;
}

/* False if the file is invalid. */
static bool check_file(const OtherFile *f, const char *directory, OtherFiles *o) {
        char path[PATH_MAX];
        ConfError e = {};

        if (is_missing(file_path(directory, f, path)) || backend_kind_missing_feature(f->backend))
                return true;
        if ((f->program ? check_secret(f, directory, o, &e) : check_channels(path, &e)) >= 0)
                return true;
        if (!o->objection.message[0]) {
                o->objection = e;
                o->has_copy = state_time(DIR_ROOT_ACCEPTED, f->name) != 0;
        }
        return false;
}

void other_files_check_secret(const char *directory, OtherFiles *o) {
        for (size_t i = 0; i < ELEMENTSOF(other_files); i++)
                if (other_files[i].program)
                        (void) check_file(&other_files[i], directory, o);
}

/* A file that cannot be examined, such as the target of a link into a closed directory, counts as unchanged. */
static bool has_changed(const char *path, const struct timespec *t) {
        struct stat st;

        if (stat(path, &st) < 0)
                return is_missing(path);
        return st.st_ctim.tv_sec != t->tv_sec || st.st_ctim.tv_nsec != t->tv_nsec;
}

void other_files_recall_secret(OtherFiles *o) {
        char path[PATH_MAX];
        PrepareResult result = {};

        if (state_read_bytes(DIR_PREPARED, RESULT_NAME, &result, sizeof(result)) != sizeof(result) ||
                result.index >= ELEMENTSOF(other_files))
                return;
        if (!result.files.objection.message[0] ||
                !has_changed(file_path(CONFDIR, &other_files[result.index], path), &result.changed))
                *o = result.files;
}

/* changed: the ctime of the file before it was checked. */
static int save_copy(const OtherFile *f, const struct timespec *changed) {
        _cleanup_free_ char *text = NULL, *old = NULL;
        char path[PATH_MAX];
        ssize_t n = read_file_alloc(AT_FDCWD, file_path(CONFDIR, f, path), CONF_FILE_MAX, &text);
        bool too_large = f->program && n > SECRET_FILE_MAX / 2;

        if (too_large)
                log_warning("%s is larger than %d bytes, so no copy is kept in case it becomes invalid.",
                        path, SECRET_FILE_MAX / 2);
        if (n == -ENOENT || too_large)
                return state_remove(DIR_ROOT_ACCEPTED, f->name);
        if (!text)
                return (int) n;
        if (has_changed(path, changed) ||
                (state_read(DIR_ROOT_ACCEPTED, f->name, &old) >= 0 && streq(old, text)))
                return 0;
        return state_write(DIR_ROOT_ACCEPTED, f->name, text, f->program ? STATE_PRIVATE : 0);
}

static int print_group(const char *path, const char *name, void *userdata) {
        return fprintf(userdata, "%s\n", name) < 0 ? -ENOMEM : 0;
}

/* fenced-manager cannot read groups.d, but must recognize a Group= that names no group. */
static int save_group_names(void) {
        _cleanup_free_ char *text = NULL;
        size_t size = 0;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return -ENOMEM;
        int r = conf_each_file(CONFDIR "/groups.d", ".conf", print_group, f), k = text_stream_close(f);
        if (r < 0 || k < 0)
                return r < 0 ? r : k;
        return state_write(DIR_PREPARED, GROUPS_NAME, text, STATE_PRIVATE);
}

int other_files_prepare(bool starting) {
        PrepareResult result = {};
        int r;

        for (size_t i = 0; i < ELEMENTSOF(other_files); i++) {
                const OtherFile *f = &other_files[i];
                bool first = !result.files.objection.message[0];
                char path[PATH_MAX];
                struct stat st = {};

                (void) stat(file_path(CONFDIR, f, path), &st);
                /* The executor checks channels.conf itself. */
                if (check_file(f, CONFDIR, f->program ? &result.files : &(OtherFiles){})) {
                        r = save_copy(f, &st.st_ctim);
                        if (r < 0)
                                log_warning_errno(
                                        r, "Cannot save a copy of %s in " ROOT_ACCEPTED_DIR ": %m", path);
                } else if (first) {
                        result.index = i;
                        result.changed = st.st_ctim;
                }
        }
        /* After a refused reload, the old groups stay in force. */
        if (starting || !result.files.objection.message[0]) {
                r = save_group_names();
                if (r < 0)
                        log_warning_errno(r, "Cannot write " PREPARED_DIR "/" GROUPS_NAME ": %m");
        }
        r = state_write_bytes(
                DIR_PREPARED, RESULT_NAME, &(FileContents){ .bytes = &result, .size = sizeof(result) }, 0);
        return r < 0 ? log_error_errno(r, "Cannot write " PREPARED_DIR "/" RESULT_NAME
                                          ": %m. Run: systemd-tmpfiles --create fence-virt.conf")
                     : 0;
}

/* --- the executor's files --- */

/* Without credentials, fence_virtd's key may exist but be unreadable. */
static bool is_unreadable_legacy_key(const char *key, const char *credentials) {
        return !credentials && streq(key, KEYRING_LEGACY) && access(LEGACY_KEY_PATH, F_OK) == 0;
}

static void warn_of_duplicate_key(const char *group, const char *key, const char *first) {
        log_warning(
                "groups.d/%s.conf names key:%s, which matches nothing: the key %s is identical, and requests "
                "count as that. Write key:%s",
                group, key, first, first);
}

#define LEGACY_KEY_COPY_NAME KEYRING_LEGACY ".key"

AuthKey *legacy_key_read(void) {
        _cleanup_close_ int fd =
                getenv("CREDENTIALS_DIRECTORY") ? -1 : open_readonly(AT_FDCWD, LEGACY_KEY_PATH, 0);
        AuthKey *key = NULL;

        return fd >= 0 && auth_key_load_fd(fd, 0, &key, &(unsigned){ 0 }) >= 0 ? key : NULL;
}

int legacy_key_copy(void) {
        uint8_t bytes[AUTH_KEY_MAX];
        FileContents contents = { .bytes = LEGACY_KEY_NONE, .size = strlen(LEGACY_KEY_NONE) };
        struct stat st;
        ssize_t n = stat(LEGACY_KEY_PATH, &st) >= 0 && S_ISREG(st.st_mode)
                            ? read_file(AT_FDCWD, LEGACY_KEY_PATH, 0, bytes, sizeof(bytes))
                            : -ENOENT;

        if (n >= 0)
                contents = (FileContents){ .bytes = bytes, .size = (size_t) n };
        else if (n != -ENOENT)
                log_warning_errno((int) n, "Ignoring " LEGACY_KEY_PATH ": %m");
        int r = state_write_bytes(DIR_PREPARED, LEGACY_KEY_COPY_NAME, &contents, 0);
        explicit_bzero(bytes, sizeof(bytes));
        return r < 0 ? log_error_errno(r, "Failed to write " PREPARED_DIR "/" LEGACY_KEY_COPY_NAME
                                          ", so an earlier key may stay in force: %m")
                     : 0;
}

void legacy_key_warn_of_duplicates(const AuthKey *legacy, const Configuration *c) {
        const char *key, *group;

        if (!legacy || getenv(DOCTOR_VARIABLE))
                return;
        for (size_t i = 0; policy_next_key(c->policy, &i, &key, &group);)
                if (strcmp(KEYRING_LEGACY, key) < 0 && keyring_has(c->keyring, key) &&
                        auth_key_equal(keyring_get(c->keyring, key), legacy))
                        warn_of_duplicate_key(group, key, KEYRING_LEGACY);
}

/* A typo here would deny every guest of the group. */
static void warn_of_missing_keys(const Policy *p, const Keyring *k, const char *credentials) {
        const char *key, *group;
        char names[256];

        if (getenv(DOCTOR_VARIABLE))
                return;
        for (size_t i = 0; policy_next_key(p, &i, &key, &group);) {
                const char *first = keyring_known_as(k, key);

                if (first)
                        warn_of_duplicate_key(group, key, first);
                else if (!keyring_has(k, key) && !is_unreadable_legacy_key(key, credentials))
                        log_warning("groups.d/%s.conf names key:%s, but there is no such key. There are: %s",
                                group, key, keyring_names(k, names, sizeof(names)));
        }
}

/* No fallback: another backend may know fewer hosts, and report a running guest as off. */
static int check_backend_is_built(const Settings *s, const char *path, ConfError *ret_error) {
        const char *feature = backend_kind_missing_feature(s->backend);

        if (!feature)
                return 0;
        (void) conf_refuse(ret_error, path, 0,
                "the backend %s is needed because %s, but was not built; install a build with -D%s=enabled",
                backend_kind_name(s->backend), s->backend_why ? s->backend_why : "Backend= names it",
                feature);
        return -ENOPKG;
}

static int load_rules(const char *directory, Configuration *c, ConfError *ret_error) {
        char conf[4096];
        Rules rules;
        int r = rules_load(directory, INVALID_GROUPS_FAIL, &rules, ret_error);

        if (r < 0)
                return r;
        c->settings = rules.settings;
        c->policy = rules.policy;
        (void) snprintf(conf, sizeof(conf), "%s/fence-virt.conf", directory);
        return check_backend_is_built(c->settings, conf, ret_error);
}

static int load_cluster(const char *credentials, Configuration *c, ConfError *ret_error) {
        if (c->settings->backend == BACKEND_AMQP)
                return cluster_load_amqp(c->settings->amqp_hosts.words, keyring_get(c->keyring, "amqp"),
                        &c->cluster, ret_error);
        if (c->settings->backend != BACKEND_CLUSTER)
                return 0;
        int r = cluster_load(COROSYNC_CONF, credentials, &c->cluster, ret_error);
        if (r < 0)
                return r;
        if (c->cluster->nodes.objection && !c->settings->objection.message[0])
                (void) conf_refuse(
                        &c->settings->objection, COROSYNC_CONF, 0, "%s", c->cluster->nodes.objection);
        return 0;
}

static void warn_of_unknown_nodes(const Configuration *c) {
        for (char **name = c->settings->voting_only.words; c->cluster && name && *name; name++) {
                const Nodes *nodes = &c->cluster->nodes;
                Suggestion suggestion = {};

                if (nodes_find(nodes, *name) != 0)
                        continue;
                for (size_t i = 0; i < nodes->n; i++)
                        suggestion_consider(&suggestion, *name, nodes->list[i].name);
                log_warning("VotingOnly= names %s, which is not in %s.%s%s%s", *name,
                        c->cluster->kind->nodes, suggestion.name[0] ? " Did you mean " : "", suggestion.name,
                        suggestion.name[0] ? "?" : "");
        }
}

static void warn_if_not_in_hosts(const ConfList *hosts, const char *self) {
        const char *same_short_name = NULL;
        size_t n = strcspn(self, ".");
        Suggestion suggestion = {};

        for (size_t i = 0; i < hosts->n; i++) {
                if (streq(hosts->words[i], self))
                        return;
                if (strcspn(hosts->words[i], ".") == n && strncasecmp(hosts->words[i], self, n) == 0)
                        same_short_name = hosts->words[i];
                suggestion_consider(&suggestion, self, hosts->words[i]);
        }
        const char *nearest = same_short_name ? same_short_name : suggestion.name;
        log_warning(
                "[Amqp] Hosts= does not list this host, %s%s%s. Correct Hosts= on all hosts, or set Name= "
                "in amqp.conf.",
                self, *nearest ? "; the nearest name is " : "", nearest);
}

/* systemd turns this file into a credential, which hides its mode, and silently ignores a directory. */
static int check_legacy_key(ConfError *ret_error) {
        struct stat st;

        if (stat(LEGACY_KEY_PATH, &st) < 0 || (S_ISREG(st.st_mode) && !(st.st_mode & 077)))
                return 0;
        return conf_refuse(ret_error, LEGACY_KEY_PATH, 0,
                "a key must be a file that only root may read; run chmod 0600 on it, or remove it");
}

static bool admits_by_key(const Configuration *c) {
        _cleanup_free_ GroupSummary *groups = policy_summarize(c->policy);
        size_t n = policy_n_groups(c->policy);

        for (size_t i = 0; i < n; i++)
                if (!groups || groups[i].has_network_sources)
                        return true;
        return n == 0 && c->settings->policy_default == POLICY_DEFAULT_ALLOW;
}

/* c->keyring lacks it. */
static bool needs_legacy_key(const Configuration *c) {
        const char *key, *group;

        for (size_t i = 0; policy_next_key(c->policy, &i, &key, &group);)
                if (streq(key, KEYRING_LEGACY))
                        return true;
        bool was_in_force = access(LAST_GOOD_CONF_DIR "/keys/" KEYRING_LEGACY ".key", F_OK) == 0;
        return admits_by_key(c) && (was_in_force || keyring_size(c->keyring) == 0);
}

/* fence_virtd's key belongs to another program, so a fault of that file counts only if guests depend on it. */
static int load_keys(const char *directory, const char *credentials, bool checks_legacy_file,
        Configuration *c, ConfError *ret_error) {
        char keys[PATH_MAX];
        ConfError error = {};

        (void) snprintf(keys, sizeof(keys), "%s/keys", directory);
        int r = checks_legacy_file ? check_legacy_key(&error) : 0;
        if (r >= 0)
                r = keyring_load(keys, credentials, &c->keyring, &error);
        if (r != -EBADMSG)
                return r;
        r = keyring_load_without_legacy(keys, credentials, &c->keyring, ret_error);
        if (r < 0)
                return r;
        if (needs_legacy_key(c)) {
                *ret_error = error;
                return -EBADMSG;
        }
        log_warning("Ignoring " LEGACY_KEY_PATH ": %s", error.message);
        return 0;
}

static int load_directory(const char *directory, const char *credentials, bool checks_legacy_file,
        Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};

        int r = load_rules(directory, &c, ret_error);
        if (r < 0)
                return r;
        r = load_keys(directory, credentials, checks_legacy_file, &c, ret_error);
        if (r < 0)
                return r;
        r = load_cluster(credentials, &c, ret_error);
        if (r < 0)
                return r;
        warn_of_missing_keys(c.policy, c.keyring, credentials);
        warn_of_unknown_nodes(&c);
        slips_log(directory);
        *ret = TAKE(c, (Configuration){});
        return 0;
}

int configuration_load(
        const char *directory, const char *credentials, Configuration *ret, ConfError *ret_error) {
        return load_directory(directory, credentials, false, ret, ret_error);
}

int configuration_load_current(Configuration *ret, ConfError *ret_error) {
        return load_directory(CONFDIR, getenv("CREDENTIALS_DIRECTORY"), true, ret, ret_error);
}

bool configuration_has_objection(const Settings *s, const char *directory, OtherFiles *o) {
        if (s->backend == BACKEND_AMQP && o->amqp_name[0])
                warn_if_not_in_hosts(&s->amqp_hosts, o->amqp_name);
        (void) check_file(&other_files[CHANNELS_FILE], directory, o); /* with the executor's permissions */
        if (s->objection.message[0])
                *o = (OtherFiles){ .objection = s->objection };
        return o->objection.message[0] != '\0';
}

int configuration_reload(Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};
        OtherFiles o = {};

        other_files_recall_secret(&o);
        int r = configuration_load_current(&c, ret_error);
        if (r < 0)
                return r;
        if (configuration_has_objection(c.settings, CONFDIR, &o)) {
                *ret_error = o.objection;
                return -EBADMSG;
        }
        *ret = TAKE(c, (Configuration){});
        return 0;
}

int configuration_load_last_good(Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};
        const char *credentials = getenv("CREDENTIALS_DIRECTORY");

        if (access(LAST_GOOD_CONF_DIR, F_OK) < 0)
                return -errno;
        int r = load_rules(LAST_GOOD_CONF_DIR, &c, ret_error);
        if (r < 0)
                return r;
        r = keyring_load_with_fallback(CONFDIR "/keys", credentials, LAST_GOOD_CONF_DIR "/keys",
                check_legacy_key(&(ConfError){}) < 0, &c.keyring, ret_error);
        if (r < 0)
                return r;
        if (load_cluster(credentials, &c, &(ConfError){}) < 0) {
                c.cluster = cluster_without_nodes(
                        c.settings->backend == BACKEND_AMQP ? &cluster_amqp : &cluster_corosync,
                        credentials);
                if (!c.cluster)
                        return -ENOMEM;
        }
        warn_of_missing_keys(c.policy, c.keyring, credentials);
        *ret = TAKE(c, (Configuration){});
        return 0;
}

void configuration_done(Configuration *c) {
        settings_free(c->settings);
        policy_unref(c->policy);
        keyring_unref(c->keyring);
        cluster_free(c->cluster);
        *c = (Configuration){};
}
