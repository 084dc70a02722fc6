/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl import: translates a legacy configuration, shows the result, and writes it with --apply. */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "channel/channels-conf.h"
#include "import/differences.h"
#include "import/plan.h"
#include "import/swap.h"
#include "import/translate.h"
#include "import/verify.h"
#include "protocol/auth.h"
#include "setup/host-access.h"
#include "setup/key-files.h"
#include "setup/only-host.h"
#include "state/files.h"
#include "state/paths.h"
#include "util/install-file.h"
#include "verbs.h"

#include <limits.h>
#include <net/if.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <sys/stat.h>

/* The old configuration as it was imported. Our own files may be edited afterwards. */
#define IMPORTED_NAME "fence_virt.conf"
#define IMPORTED_COPY ROOT_ACCEPTED_DIR "/" IMPORTED_NAME
/* Where "key rotate" has fence_virtd's key moved. */
#define MOVED_KEY_PATH KEYS_DIR "/" KEY_LEGACY ".key"

typedef struct Import {
        const char *file, *root;
        bool apply, only_host, compare, swap;
        char *text; /* of the file */
        Plan plan;
        uint8_t key[AUTH_KEY_MAX];
        size_t n_key; /* 0: there is nothing to copy */
} Import;

static void import_done(Import *i) {
        free(i->text);
        plan_done(&i->plan);
        OPENSSL_cleanse(i->key, sizeof(i->key));
}

/* Reads a file, or standard input for "-". Returns the length. Opens in blocking mode, so that pipes work. */
static ssize_t read_text(const char *path, char **ret) {
        if (streq(path, "-"))
                return read_all_alloc(STDIN_FILENO, CONF_FILE_MAX, ret);
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
        return fd < 0 ? -errno : read_all_alloc(fd, CONF_FILE_MAX, ret);
}

static int log_read_error(ssize_t error, const char *path) {
        if (error == -EFBIG)
                return log_error_errno(
                        EFBIG, "Failed to read %s: larger than %d bytes", path, CONF_FILE_MAX);
        return log_error_errno((int) error, "Failed to read %s: %m", path);
}

static int read_plan(Import *i) {
        _cleanup_(legacy_conf_done) LegacyConf old = {};
        ConfError error = {};

        ssize_t size = read_text(i->file, &i->text);
        if (size < 0)
                return log_read_error(size, i->file);
        int r = legacy_conf_read(i->file, i->text, (size_t) size, &old, &error);
        if (r >= 0)
                r = translate(i->file, &old, &i->plan, &error);
        if (r == -EBADMSG)
                log_error("%s:%u: %s. Nothing was imported.", error.path, error.line, error.message);
        else if (r < 0)
                log_error_errno(r, "Cannot import %s: %m", i->file);
        return r;
}

static char *below_root(const Import *i, const char *path) {
        return text_format("%s%s", i->root, path);
}

/* Fails if the destination holds a different key. Clears n_key if it holds the same one. */
static int compare_key(Import *i) {
        _cleanup_free_ char *path = below_root(i, i->plan.new_key);
        uint8_t current[sizeof(i->key)];

        _cleanup_close_ int fd = state_open_path(path, 0);
        ssize_t n = fd < 0 ? fd : read_all(fd, current, sizeof(current));
        bool same = n == (ssize_t) i->n_key && memcmp(current, i->key, i->n_key) == 0;
        OPENSSL_cleanse(current, sizeof(current));
        if (n < 0)
                return n == -ENOENT ? 0 : log_read_error(n, path);
        if (!same) {
                _cleanup_free_ char *from = shell_quote(i->plan.legacy_key), *to = shell_quote(path);

                log_error(
                        "%s exists and contains a different key. To keep it, rename it. To replace it, run: install -m 0600 -o " EXEC_USER
                        " %s %s && systemctl try-reload-or-restart " EXECUTOR_UNIT,
                        path, from, to);
                return -EEXIST;
        }
        i->n_key = 0;
        return 0;
}

/* The name of a file without its directory and suffix. The caller frees it. */
static char *stem_of(const char *path) {
        const char *name = strrchr(path, '/') + 1;

        return must(strndup(name, (size_t) (strrchr(name, '.') - name)));
}

static void warn_of_weak_key(const Plan *plan, size_t size) {
        _cleanup_free_ char *name = stem_of(plan->new_key ?: LEGACY_KEY_PATH);

        log_warning(
                "%s has only %zu bytes, and can be guessed from one recorded request. After the swap, replace it: fence-virtctl key rotate %s",
                plan->legacy_key, size, name);
}

/* Validates the key now, because the executor does not start with an invalid one. */
static int read_key(Import *i) {
        _cleanup_free_ char *path = below_root(i, i->plan.legacy_key);
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        mode_t forbidden = i->plan.new_key ? 0 : S_IRWXG | S_IRWXO; /* a copy gets its own mode */

        _cleanup_close_ int fd = state_open_path(path, 0);
        int r = fd < 0 ? fd : auth_key_load_fd(fd, forbidden, &key, NULL);
        ssize_t n = r < 0 ? 0 : pread(fd, i->key, sizeof(i->key), 0);
        if (r < 0 || n < 0) {
                log_error("%s: %s", path,
                        r == -EACCES ? "run this command as root" : auth_key_error_hint(r < 0 ? r : errno));
                return r < 0 ? r : -EIO;
        }
        if (n < AUTH_KEY_MIN)
                warn_of_weak_key(&i->plan, (size_t) n);
        if (!i->plan.new_key)
                return 0;
        i->n_key = (size_t) n;
        return compare_key(i);
}

static int count_file(const char *path, const char *stem, void *userdata) {
        ++*(unsigned *) userdata;
        return 0;
}

static bool is_local_dropin(const PlanFile *file) {
        return streq(file->path, LOCAL_LISTENER_DROPIN) || streq(file->path, LOCAL_CALLBACK_DROPIN);
}

/* NULL if the text is not the drop-in of a socket, as any release has written it. */
static const char *after_swap_lines(const char *text) {
        static const char *const forms[] = { SWAP_LINES, SWAP_LINES_WITH_KEY, OLD_SWAP_LINES };

        for (size_t i = 0; i < ELEMENTSOF(forms); i++)
                if (starts_with(text, forms[i]))
                        return text + strlen(forms[i]);
        return NULL;
}

/* For a file that exists. It may be from an earlier release, from doctor, or emptied on purpose. */
static bool needs_no_change(const PlanFile *file) {
        const char *current = after_swap_lines(file->current), *planned = after_swap_lines(file->text);

        return is_local_dropin(file) || (current && planned && streq(current, planned));
}

/* Reads the current contents of the files in the plan. */
static int read_host(Import *i) {
        for (size_t k = 0; k < i->plan.n_files; k++) {
                PlanFile *file = &i->plan.files[k];
                _cleanup_free_ char *path = below_root(i, file->path);

                ssize_t n = read_text(path, &file->current);
                if (n < 0 && n != -ENOENT)
                        return log_read_error(n, path);
                if (file->current && needs_no_change(file))
                        free(TAKE(file->current, must(strdup(file->text))));
        }
        return 0;
}

static bool has_imported_settings(const Plan *plan) {
        for (const PlanFile *file = plan->files; file < plan->files + plan->n_files; file++)
                if (streq(file->path, IMPORTED_CONF))
                        return file->current && streq(file->current, file->text);
        return false;
}

/* Logs every conflict that prevents writing. */
static int check_host(Import *i) {
        _cleanup_free_ char *groups = below_root(i, GROUPS_DIR);
        int r = i->plan.legacy_key ? read_key(i) : 0;
        unsigned n_groups = 0;

        for (size_t k = 0; k < i->plan.n_files; k++) {
                const PlanFile *file = &i->plan.files[k];

                if (!file->current || streq(file->current, file->text))
                        continue;
                log_error(
                        "%s%s exists, and import never overwrites a file. Move it away or edit it manually.",
                        i->root, file->path);
                r = -EEXIST;
        }
        if (!i->plan.allows_all || conf_each_file(groups, ".conf", count_file, &n_groups) < 0 ||
                n_groups == 0)
                return r;
        if (!has_imported_settings(&i->plan))
                return log_error_errno(EEXIST,
                        "%s contains groups, so Default=allow has no effect. Define a group for the guests of %s instead.",
                        groups, i->file);
        log_warning(
                "The groups that were added to %s since the import stay in force, instead of Default=allow.",
                groups);
        return r;
}

static int compare_imported_key(Import *i) {
        if (!i->plan.legacy_key)
                return 0;
        if (!*i->root && !i->plan.new_key && access(MOVED_KEY_PATH, F_OK) == 0) {
                if (access(LEGACY_KEY_PATH, F_OK) < 0)
                        return 0;
                return log_error_errno(EEXIST,
                        "The key is now " MOVED_KEY_PATH ". To keep it, delete " LEGACY_KEY_PATH
                        ". Only if the guests have that file instead, run: " KEY_MOVE_LEGACY_COMMAND);
        }
        int r = read_key(i);
        if (r >= 0 && i->n_key > 0)
                return log_error_errno(ENOENT, "%s has no copy in %s.", i->plan.legacy_key, i->plan.new_key);
        return r;
}

static int compare_with_host(Import *i) {
        _cleanup_free_ char *copy = NULL;
        int r = compare_imported_key(i);

        if (!*i->root && state_read(DIR_ROOT_ACCEPTED, IMPORTED_NAME, &copy) >= 0 && streq(copy, i->text))
                return r;
        for (const PlanFile *file = i->plan.files; file < i->plan.files + i->plan.n_files; file++)
                if (!is_local_dropin(file) && !streq(file->current ?: "", file->text))
                        r = log_error_errno(ESTALE,
                                "%s does not match %s. To see what to change, run: fence-virtctl import %s. If the difference is wanted, run: cp %s " IMPORTED_COPY,
                                file->path, i->file, i->file, i->file);
        return r;
}

static int make_parents(char *path) {
        for (char *slash = path; (slash = strchr(slash + 1, '/')); *slash = '/') {
                *slash = '\0';
                if (mkdir(path, 0755) < 0 && errno != EEXIST)
                        return -errno;
        }
        return 0;
}

static int write_file(const Import *i, const char *where, const void *bytes, size_t size, mode_t mode) {
        _cleanup_free_ char *path = below_root(i, where);

        int r = make_parents(path);
        if (r < 0)
                return log_error_errno(r, "Cannot write %s%s: %m", i->root, where);
        r = install_new_file(path, bytes, size, mode);
        return r < 0 ? log_error_errno(r, "Cannot write %s: %m", path) : 0;
}

static int write_plan(const Import *i) {
        int r = i->n_key > 0 ? write_file(i, i->plan.new_key, i->key, i->n_key, 0600) : 0;

        for (size_t k = 0; k < i->plan.n_files && r >= 0; k++) {
                const PlanFile *file = &i->plan.files[k];

                if (!file->current)
                        r = write_file(i, file->path, file->text, strlen(file->text), 0644);
        }
        return r;
}

static void warn_about_host(const Import *i) {
        struct stat st;

        if (i->plan.interface && if_nametoindex(i->plan.interface) == 0)
                log_warning(
                        "Interface %s does not exist. fence-virt waits for it; fence_virtd used all interfaces.",
                        i->plan.interface);
        if (i->plan.new_key && stat(LEGACY_KEY_PATH, &st) == 0 && !(st.st_mode & (S_IRWXG | S_IRWXO)))
                log_warning("fence-virt accepts the key in " LEGACY_KEY_PATH
                            " as well. Remove it if its holders must not fence here.");
}

static void parse_groups(const Plan *plan, GroupFiles *groups) {
        groups->list = must(calloc(plan->n_files + 1, sizeof(*groups->list)));
        for (const PlanFile *file = plan->files; file < plan->files + plan->n_files; file++) {
                _cleanup_free_ char *name = stem_of(file->path);

                if (starts_with(file->path, GROUPS_DIR "/") &&
                        group_file_parse(
                                name, file->path, file->text, file->size, &groups->list[groups->n++]) < 0)
                        (void) must(NULL);
        }
}

static void report_planned_access(const Plan *plan, const Domains *domains) {
        _cleanup_(group_files_done) GroupFiles groups = {};
        _cleanup_(access_done) Access access = {};
        _cleanup_(keys_done) Keys keys = {};
        _cleanup_free_ char *key = plan->new_key ? stem_of(plan->new_key) : NULL;

        int r = keys_load(&keys);
        if (r < 0) {
                log_warning_errno(r, "Cannot list the keys, to tell who gains or loses access: %m");
                return;
        }
        if (key)
                keys_plan(&keys, key, false, plan->legacy_key);
        parse_groups(plan, &groups);
        _cleanup_free_ char *why = host_access_compare(
                &(AccessPlan){ groups.list, groups.n, plan->allows_all, &keys, domains }, &access);
        if (why)
                log_warning("%s", why);
        access_print(&access);
        if (access.n_rows > 0)
                output_line("%s", "");
}

static void report_effects(const Import *i) {
        _cleanup_(domains_done) Domains domains = {};

        domains_load_quietly(&domains);
        report_planned_access(&i->plan, &domains);
        differences_print(&i->plan, &domains, i->only_host || !only_host_is_undecided());
}

/* The setting comes first, because it can be refused and undone. */
static int write_plan_as_only_host(const Import *i) {
        Transaction t = { .is_quiet = true, .dry_run = !i->apply };

        int r = transaction_begin(&t);
        if (r >= 0)
                r = only_host_write(&t);
        if (r >= 0 && i->apply) {
                t.kept = "OnlyHost= was not changed; the imported files stay.";
                r = write_plan(i) < 0 ? transaction_fail(&t, "The import is incomplete")
                                      : transaction_reload(&t, false);
        }
        if (transaction_end(&t, r) != EXIT_SUCCESS)
                return -ECANCELED;
        output_line("OnlyHost=yes %s set.", i->apply ? "is" : "will be");
        output_line("%s", "");
        return 0;
}

/* Only the executor knows which disks are shared. It takes no port, so it can run beside fence_virtd. */
static bool load_executor(void) {
        Transaction t = { .is_quiet = true };

        int r = transaction_begin(&t);
        if (r >= 0)
                r = transaction_check(&t);
        if (r >= 0)
                r = transaction_reload(&t, true);
        t.kept = "The files are written, but the disks of the domains were not examined.";
        return transaction_end(&t, r) == EXIT_SUCCESS;
}

static int check_shared_guests(void) {
        _cleanup_free_ char *guests =
                only_host_is_undecided() && load_executor() ? only_host_find_guests() : NULL;
        int r = 0;

        if (!guests)
                return 0;
        if (only_host_can_ask())
                r = only_host_ask(guests, NULL) == EXIT_SUCCESS ? 0 : -ECANCELED;
        else {
                _cleanup_free_ char *warning = only_host_warning(guests, NULL);

                output_labelled(COLOUR_YELLOW, "Warning:", " %s", warning);
        }
        output_line("%s", "");
        return r;
}

static int write_all_files(const Import *i) {
        if (i->only_host && !*i->root)
                return write_plan_as_only_host(i);
        if (!i->apply)
                return 0;
        int r = write_plan(i);
        return r < 0 || *i->root || i->plan.spans_hosts ? r : check_shared_guests();
}

/* Not standard input or a pipe. */
static bool can_be_read_again(const char *path) {
        struct stat st;

        return path[0] != '-' && !starts_with(path, "/dev/") && stat(path, &st) >= 0 && S_ISREG(st.st_mode);
}

static bool has_bind_directory(void) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        ConfError error = {};

        return channels_conf_read(CHANNELS_PATH, &conf, &error) >= 0 && conf.bind_directories &&
               conf.bind_directories[0];
}

/* NULL if the swap may go on. */
static const char *describe_loss(PlanLoss loss) {
        switch (loss) {
        case PLAN_LOSES_URI:
                return "fence-virt cannot use this URI, so the swap would end the fencing of its domains. If they are on another "
                       "host, install fence-virt there and run fence-virtctl connect; then delete the line, number the remaining URIs "
                       "without a gap, and import again. If they are on this host, write a URI such as qemu:///system.";
        case PLAN_LOSES_GUESTS_WITHOUT_KEY:
                return "fence-virt requires authentication, so the swap would end the fencing of guests that use none. Give the guests "
                       "the key. Then, at the same time, remove \"none\" from their fence devices and from this file, and restart "
                       "fence_virtd. Delete " IMPORTED_CONF ", and import again.";
        case PLAN_LOSES_SERIAL_SOCKETS:
                return has_bind_directory()
                               ? NULL
                               : "the directory of the guests' sockets is unknown, so the swap would end their fencing. First set "
                                 "BindDirectory= in " CHANNELS_PATH "; see fence-virt-channels(5).";
        default:
                return NULL;
        }
}

static int import(Import *i) {
        int r = read_plan(i);

        if (r < 0)
                return r;
        if (i->only_host && i->plan.spans_hosts)
                return log_error_errno(EINVAL,
                        "The backend in %s fences domains on other hosts. Omit --only-host, and connect the hosts. Nothing was written.",
                        i->file);
        if (i->swap && describe_loss(i->plan.loss))
                return log_error_errno(EREMOTE, "%s:%u: %s Nothing was changed.", i->file, i->plan.loss_line,
                        describe_loss(i->plan.loss));
        if (i->only_host && *i->root)
                plan_write(&i->plan, ONLY_HOST_PATH, ONLY_HOST_TEXT);
        r = read_host(i);
        if (r < 0)
                return r;
        if (i->compare || (i->swap && !i->apply))
                return compare_with_host(i);
        report_plan(stdout, i->file, &i->plan);
        (void) fflush(stdout);
        r = check_host(i);
        if (!*i->root)
                warn_about_host(i);
        if (r < 0) {
                log_error("Nothing was written.");
                return r;
        }
        if (!*i->root)
                report_effects(i);
        r = write_all_files(i);
        if (r >= 0 && i->apply && !*i->root) /* without it, --compare is only stricter */
                (void) state_write(DIR_ROOT_ACCEPTED, IMPORTED_NAME, i->text, STATE_PRIVATE | STATE_NO_SYNC);
        /* With --root, the commands would act on the wrong system. */
        if (r >= 0 && !(i->apply && *i->root) && !i->swap) {
                _cleanup_free_ char *file =
                        shell_quote(can_be_read_again(i->file) ? i->file : IMPORTED_COPY);

                report_next(stdout, file, i->apply);
        }
        return r;
}

int verb_import(int argc, char *argv[]) {
        _cleanup_(import_done) Import i = { .root = "" };
        bool verify = false;
        const Option options[] = {
                { "apply", NULL, "write the new files; existing files are never changed", .flag = &i.apply },
                { "swap", NULL, "replace fence_virtd, and bring it back if a trial request fails",
                        .flag = &i.swap },
                OPTION_ONLY_HOST(&i.only_host),
                { "compare", NULL, "only check that the file and its key are imported as they are now",
                        .flag = &i.compare },
                { "verify", NULL, "check that the executor could replace fence_virtd", .flag = &verify },
                { "root", "DIR", "operate on DIR, which other users must not write to", .string = &i.root },
                {},
        };
        const Syntax syntax = {
                "import FILE [--apply] [--only-host] [--swap]\n       fence-virtctl import --verify",
                "Translates a legacy host configuration: fence_virt.conf, cluster.conf, or the command line\n"
                "of fence_xvmd. FILE may be - for standard input. Without --apply, nothing is written.",
                options
        };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if ((verify ? argc != 2 : n != 1) || (i.compare && (i.apply || i.only_host)))
                return options_usage_error(&syntax);
        if (i.swap && (i.compare || *i.root || (i.only_host && !i.apply)))
                return options_usage_error(&syntax);
        if (verify)
                return import_verify();
        i.file = operands[0];
        if (import(&i) < 0)
                return EXIT_FAILURE;
        return i.swap ? import_swap(i.plan.transport) : EXIT_SUCCESS;
}
