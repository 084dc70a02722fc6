/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl key: lists and creates keys, and replaces them without an interruption. */

#include "basic/base.h"
#include "conf/conf-list.h"
#include "journal/history.h"
#include "protocol/auth.h"
#include "setup/key-files.h"
#include "setup/site.h"
#include "util/command.h"
#include "util/group-file.h"
#include "util/install-file.h"
#include "verbs.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <sys/stat.h>

typedef struct KeyCommand {
        Transaction t;
        const char *name;
        bool fx2, finish, force;
} KeyCommand;

/* Listing */

static int add_name(const char *path, const char *stem, void *userdata) {
        const char *suffix = strrchr(stem, '.');
        _cleanup_free_ char *name = must(
                strndup(stem, suffix && streq(suffix, KEY_NEXT) ? (size_t) (suffix - stem) : strlen(stem)));
        ConfList *names = userdata;

        for (size_t i = 0; i < names->n; i++)
                if (streq(names->words[i], name))
                        return 0;
        return conf_list_add(names, name);
}

static int compare_names(const void *a, const void *b) {
        return strcmp(*(char *const *) a, *(char *const *) b);
}

static int find_names(ConfList *names) {
        int r = conf_each_file(KEYS_DIR, ".key", add_name, names);

        if (r >= 0)
                r = conf_each_file(KEY_CREDENTIALS_DIR, ".credential", add_name, names);
        if (r >= 0 && key_is_credential(KEY_LEGACY))
                r = add_name(NULL, KEY_LEGACY, names);
        if (names->n > 0)
                qsort(names->words, names->n, sizeof(*names->words), compare_names);
        return r;
}

/* NULL for a credential, which only the executor can read. */
static char *readable_path(const char *name) {
        if (key_has_file(name, false) || (key_has_file(name, true) && !key_is_credential(name)))
                return key_path(name, !key_has_file(name, false));
        return streq(name, KEY_LEGACY) ? must(strdup(LEGACY_KEY_PATH)) : NULL;
}

static void list_key(const char *name, const GroupFiles *groups, json_object *keys, Table *table) {
        _cleanup_free_ char *path = readable_path(name), *users = NULL;
        int fx2 = path ? key_is_fx2(path) : 0;
        const char *type = !path ? "credential" : fx2 < 0 ? "invalid" : fx2 ? "fx2" : "raw";
        json_object *key = put_object(keys, NULL);
        bool rotating = key_has_file(name, true);

        put_string(key, "name", name);
        put_string(key, "type", type);
        put_string(key, "path", path);
        put_bool(key, "rotating", rotating);
        json_object *names = put_array(key, "groups");
        for (size_t i = 0; i < groups->n; i++)
                if (group_file_key_source(&groups->list[i], name)) {
                        _cleanup_free_ char *before = users;

                        put_string(names, NULL, groups->list[i].name);
                        users = text_format(
                                "%s%s%s", before ? before : "", before ? " " : "", groups->list[i].name);
                }
        table_add_row(table, (const char *const[]){ name, type, rotating ? "yes" : "no", users, path });
}

/* Returns the exit status. */
static int key_list(bool json) {
        _cleanup_(group_files_done) GroupFiles groups = {};
        _cleanup_(table_done) Table table = { .n_columns = 5 };
        _cleanup_(conf_list_done) ConfList names = {};

        int r = find_names(&names);
        if (r >= 0)
                r = group_files_load(GROUP_FILES_DIR, &groups);
        if (r < 0)
                return output_error(json, r == -EACCES ? "permission-denied" : "failed",
                        "Cannot list the keys: %s.%s", strerror(-r),
                        r == -EACCES ? " Run this command as root." : "");
        json_object *document = output_document(), *keys = put_array(document, "keys");
        table_add_row(&table, (const char *const[]){ "KEY", "TYPE", "ROTATING", "GROUPS", "FILE" });
        for (size_t i = 0; i < names.n; i++)
                list_key(names.words[i], &groups, keys, &table);
        if (json) {
                output_print(document);
                return EXIT_SUCCESS;
        }
        json_object_put(document);
        table_print(&table);
        return EXIT_SUCCESS;
}

/* Finds out from the journal which requesters have switched to the new key of a rotation. */

enum { KEY_USERS_DAYS = 7, KEY_USERS_MAX = 4096 };

typedef struct KeyUser {
        char *source;
        bool has_new_key; /* in its latest request */
} KeyUser;

typedef struct KeyUsers {
        KeyUser *list;
        size_t n;
} KeyUsers;

static void key_users_done(KeyUsers *users) {
        for (size_t i = 0; i < users->n; i++)
                free(users->list[i].source);
        free(users->list);
}

static int add_user(KeyUsers *users, const char *source, bool has_new_key) {
        for (size_t i = 0; i < users->n; i++)
                if (streq(users->list[i].source, source))
                        return 0;
        if (users->n >= KEY_USERS_MAX)
                return -E2BIG;
        users->list = must(array_grow(users->list, users->n, sizeof(*users->list)));
        users->list[users->n++] = (KeyUser){ must(strdup(source)), has_new_key };
        return 0;
}

/* Lists the requesters since KEY_USERS_DAYS before the new key was created. -E2BIG beyond KEY_USERS_MAX. */
static int key_users_load(const char *name, KeyUsers *ret) {
        _cleanup_free_ char *path = key_path(name, true), *match = text_format("FENCE_KEY=%s", name);
        _cleanup_(history_freep) History *history = NULL;
        _cleanup_(key_users_done) KeyUsers users = {};
        HistoryRecord record;
        struct stat st;

        if (stat(path, &st) < 0)
                return -errno;
        uint64_t created = timespec_usec(&st.st_mtim), window = USEC_PER_SEC * KEY_USERS_DAYS * 24 * 3600;
        int r = history_open(&history);
        /* A refused request may be a replay from any address. */
        if (r >= 0)
                r = history_select(history,
                        (const char *const[]){ match, "FENCE_DECISION=allow", "FENCE_DECISION=deny", NULL });
        /* Before it was created, NAME.next was the key that is now the old one. */
        while (r >= 0 && (r = history_previous(history, &record)) > 0 && record.usec + window >= created)
                r = add_user(&users, record.source, record.usec >= created && !streq(record.key_file, name));
        if (r < 0)
                return r;
        *ret = TAKE(users, (KeyUsers){});
        return 0;
}

/* The sources that have the new or the old key, separated by spaces. The caller frees the result. */
static char *key_users_join(const KeyUsers *users, bool with_new_key) {
        char *joined = must(strdup(""));

        for (size_t i = 0; i < users->n; i++)
                if (users->list[i].has_new_key == with_new_key) {
                        _cleanup_free_ char *before = joined;

                        joined = text_format("%s%s%s", before, *before ? " " : "", users->list[i].source);
                }
        return joined;
}

/* Creating and rotating */

static int undo_create(Transaction *t, const Undo *u) {
        return unlink(u->name) < 0 ? transaction_fail(t, "Cannot delete %s: %m", u->name) : 0;
}

static int create_key(Transaction *t, const char *path, bool fx2) {
        int r = transaction_run(t, COMMAND(SBINDIR "/fence-virt-keygen", fx2 ? "--fx2" : "--", path));

        if (r >= 0 && !t->dry_run)
                transaction_on_undo(t, (Undo){ .run = undo_create, .name = must(strdup(path)) });
        return r;
}

static int activate_keys(Transaction *t) {
        int r = transaction_check(t);

        return r < 0 ? r : transaction_reload(t, false);
}

/* The part of a peer in --all-hosts. The origin's key is on stdin, or nothing in a dry run before that key exists. */
static int receive_key(KeyCommand *k, bool next) {
        _cleanup_free_ char *path = key_path(k->name, next);
        _cleanup_(bytes_done) Bytes theirs = {}, ours = {};

        int r = key_read_fd(STDIN_FILENO, &theirs);
        if (r < 0)
                return transaction_fail(&k->t, "Cannot receive the key: %s", strerror(-r));
        if (key_read(path, &ours) >= 0 && ours.size == theirs.size &&
                CRYPTO_memcmp(ours.data, theirs.data, ours.size) == 0) {
                report_state(&k->t, k->name, "the same key is in %s", path);
                return activate_keys(&k->t);
        }
        if (!next && key_is_credential(k->name))
                return transaction_fail(
                        &k->t, "The key %s is a credential here. Choose another name", k->name);
        if (key_has_file(k->name, next))
                return transaction_fail(&k->t,
                        "%s is another key, and is never replaced. To keep it, run the command on this host. Otherwise delete it%s",
                        path,
                        next || streq(k->name, KEY_AMQP)
                                ? ""
                                : ", or give all hosts a new one with key rotate --all-hosts");
        r = transaction_step(&k->t);
        if (r < 0)
                return r;
        report_change(&k->t, k->name, "key copied to %s", path);
        if (k->t.dry_run)
                return 0;
        r = install_new_file(path, theirs.data, theirs.size, 0600);
        if (r < 0)
                return transaction_fail(&k->t, "Cannot write %s: %s", path, strerror(-r));
        transaction_on_undo(&k->t, (Undo){ .run = undo_create, .name = TAKE(path, NULL) });
        return activate_keys(&k->t);
}

/* The guest's file is replaced by a rename, so that an agent never reads half a key. */
static void advise_copies(Transaction *t, const char *path, bool for_guests) {
        _cleanup_free_ char *file = shell_quote(path),
                            *install = text_format(
                                    "install -m 0600 -o " EXEC_USER " -g " EXEC_USER " /dev/stdin %s", file),
                            *remote = shell_quote(install);

        put_string(t->document, "path", path);
        if (role_of_process() == ROLE_ALONE) {
                report_advice(t, "Copy it to each other host%s, and reload fence-virt-exec there:",
                        for_guests ? " that the guests ask" : "");
                report_advice(t, "  ssh HOST %s < %s", remote, file);
                report_advice(t, "For connected hosts, the same command with --all-hosts does that.");
        }
        if (!for_guests)
                return;
        report_advice(t, "Then copy it to each guest:");
        report_advice(t,
                "  ssh GUEST 'k=" LEGACY_KEY_PATH
                "; install -D -m 0600 /dev/stdin $k.new && mv $k.new $k' < %s",
                file);
}

static int key_new(KeyCommand *k) {
        _cleanup_free_ char *path = key_path(k->name, false), *quoted = shell_quote(k->name);
        bool for_guests = !streq(k->name, KEY_AMQP);
        bool keeps = role_of_process() == ROLE_ORIGIN && key_has_file(k->name, false) &&
                     (!k->fx2 || key_is_fx2(path) > 0);

        if (role_of_process() == ROLE_PEER)
                return receive_key(k, false);
        if (!keeps &&
                (key_has_file(k->name, false) || key_has_file(k->name, true) || key_is_credential(k->name)))
                return transaction_fail(&k->t,
                        "The key %s exists. To replace it, run: fence-virtctl key rotate %s", k->name,
                        quoted);
        int r = keeps ? 0 : create_key(&k->t, path, k->fx2);
        if (r < 0)
                return r;
        r = activate_keys(&k->t);
        if (r < 0)
                return r;
        if (keeps)
                report_state(&k->t, k->name, "the key is in %s", path);
        else
                report_change(&k->t, k->name, "%s key created in %s", k->fx2 ? "FX2-only" : "raw", path);
        advise_copies(&k->t, path, for_guests);
        if (for_guests)
                report_advice(&k->t,
                        "To let its holders fence a group: fence-virtctl add GROUP DOMAIN... --key=%s",
                        quoted);
        return 0;
}

/* Returns 1 if the current key is FX2-only. */
static int check_rotatable(KeyCommand *k) {
        _cleanup_free_ char *path = key_path(k->name, false);

        if (streq(k->name, KEY_AMQP))
                return transaction_fail(&k->t,
                        "Hosts accept only one key for AMQP, so it cannot be rotated. Replace " AMQP_KEY
                        " on all hosts, and reload them");
        if (streq(k->name, KEY_LEGACY) && key_is_credential(k->name))
                return transaction_fail(&k->t,
                        "This is fence_virtd's key. Move it first: install -m 0600 -o " EXEC_USER
                        " " LEGACY_KEY_PATH " " KEYS_DIR " && rm " LEGACY_KEY_PATH
                        " && systemctl restart " EXECUTOR_UNIT);
        if (!key_has_file(k->name, false) && !key_is_credential(k->name) && role_of_process() == ROLE_PEER)
                return transaction_fail(
                        &k->t, "There is no key %s. Copy it first, with key new --all-hosts", k->name);
        if (!key_has_file(k->name, false))
                return transaction_fail(&k->t,
                        key_is_credential(k->name)
                                ? "The key %s is a credential. See CREDENTIALS in fence-virt-keys(5)"
                                : "There is no key %s. See fence-virtctl key list",
                        k->name);
        int r = key_is_fx2(path);
        return r < 0 ? transaction_fail(&k->t, "%s: %s", path, auth_key_error_hint(r)) : r;
}

static void report_progress(KeyCommand *k) {
        _cleanup_(key_users_done) KeyUsers users = {};

        if (key_users_load(k->name, &users) < 0)
                return;
        for (int is_new = 0; is_new < 2; is_new++) {
                _cleanup_free_ char *sources = key_users_join(&users, is_new);

                if (*sources)
                        report_state(&k->t, is_new ? "new key" : "old key", "last used by %s", sources);
        }
}

static int key_rotate(KeyCommand *k, bool was_fx2) {
        _cleanup_free_ char *next = key_path(k->name, true), *quoted = shell_quote(k->name);
        bool begins = !key_has_file(k->name, true), fx2 = k->fx2 || was_fx2;

        if (role_of_process() == ROLE_PEER)
                return receive_key(k, true);
        if (!begins && k->fx2 && key_is_fx2(next) == 0)
                return transaction_fail(&k->t, "A rotation to a raw key is in progress. Finish it first");
        int r = begins ? create_key(&k->t, next, fx2) : 0;
        if (r < 0)
                return r;
        r = activate_keys(&k->t);
        if (r < 0)
                return r;
        if (begins)
                report_change(&k->t, k->name, "new %s key created in %s", fx2 ? "FX2-only" : "raw", next);
        report_state(&k->t, k->name, "both keys are accepted");
        report_progress(k);
        advise_copies(&k->t, next, true);
        report_advice(&k->t, "When each guest has sent a request with it, run%s:",
                role_of_process() == ROLE_ALONE ? " on each host, or once with --all-hosts" : "");
        report_advice(&k->t, "  fence-virtctl key rotate %s --finish%s", quoted,
                role_of_process() == ROLE_ALONE ? "" : " --all-hosts");
        return 0;
}

/* A guest that keeps the old key can no longer fence, and would notice that only when it has to. */
static int check_users(KeyCommand *k) {
        _cleanup_(key_users_done) KeyUsers users = {};
        _cleanup_free_ char *output = NULL;

        (void) command_run(COMMAND("journalctl", "--sync"), &output);
        int r = key_users_load(k->name, &users);
        if (r < 0)
                return transaction_fail(&k->t,
                        "Cannot read from the journal who uses the old key: %s. To revoke it anyway, add --force",
                        strerror(-r));
        _cleanup_free_ char *old = key_users_join(&users, false);
        if (users.n > 0 && !*old)
                return 0;
        return transaction_fail(&k->t,
                "%s%s. Install the new key in each guest, and send a request to this host with fence_virt -o monitor. "
                "To revoke the old key anyway, add --force",
                *old ? "The old key was last used by " : "No guest has used the new key yet", old);
}

/* u->name is the key, and u->text the old key's second name. The new key is never without a name. */
static int undo_finish(Transaction *t, const Undo *u) {
        _cleanup_free_ char *next = key_path(u->object, true);

        return link(u->name, next) < 0 || rename(u->text, u->name) < 0
                       ? transaction_fail(t, "Cannot restore %s from %s: %m", u->name, u->text)
                       : 0;
}

static int key_finish(KeyCommand *k) {
        _cleanup_free_ char *path = key_path(k->name, false), *next = key_path(k->name, true),
                            *old = text_format(KEYS_DIR "/.%s.revoked", k->name);

        if (!key_has_file(k->name, true)) {
                report_state(&k->t, k->name, "no rotation is in progress");
                return activate_keys(&k->t);
        }
        int r = k->force ? 0 : check_users(k);
        if (r < 0)
                return r;
        r = transaction_step(&k->t);
        if (r < 0)
                return r;
        report_change(&k->t, k->name, "old key revoked");
        if (k->t.dry_run)
                return 0;
        (void) unlink(old);
        if (link(path, old) < 0 || rename(next, path) < 0) {
                r = transaction_fail(&k->t, "Cannot replace %s: %m", path);
                (void) unlink(old);
                return r;
        }
        transaction_on_undo(&k->t, (Undo){ .run = undo_finish,
                                           .name = TAKE(path, NULL),
                                           .text = must(strdup(old)),
                                           .object = (void *) k->name });
        r = activate_keys(&k->t);
        if (r < 0)
                return r;
        if (unlink(old) < 0)
                report_warning(&k->t, "Cannot delete %s: %m", old);
        return 0;
}

static int change_key(KeyCommand *k, bool is_new) {
        int r = transaction_begin(&k->t);
        if (r < 0)
                return r;
        r = key_check_name(&k->t, k->name);
        if (r < 0)
                return r;
        if (is_new)
                return key_new(k);
        r = check_rotatable(k);
        if (r < 0)
                return r;
        return k->finish ? key_finish(k) : key_rotate(k, r > 0);
}

int verb_key(int argc, char *argv[]) {
        KeyCommand k = {};
        bool all_hosts = false;
        const Option options[] = {
                { "fx2", NULL, "create an FX2-only key, which needs fence-virt's agent", .flag = &k.fx2 },
                { "finish", NULL, "revoke the old key", .flag = &k.finish },
                { "force", NULL, "even if guests may still have it", .flag = &k.force },
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&k.t.dry_run),
                OPTION_JSON(&k.t.json),
                {},
        };
        const Syntax syntax = { "key list\n"
                                "       fence-virtctl key new NAME [--fx2]\n"
                                "       fence-virtctl key rotate NAME [--fx2]\n"
                                "       fence-virtctl key rotate NAME --finish [--force]",
                "Manages the keys for TCP and multicast. During a rotation, both keys are accepted.",
                options };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        bool has_options = k.fx2 || k.finish || k.force || all_hosts || k.t.dry_run;
        if ((n == 0 || (n == 1 && streq(operands[0], "list"))) && !has_options)
                return key_list(k.t.json);

        bool is_new = n == 2 && streq(operands[0], "new") && !k.finish && !k.force;
        bool is_rotation = n == 2 && streq(operands[0], "rotate") && (k.finish ? !k.fx2 : !k.force);
        if (!is_new && !is_rotation)
                return options_usage_error(&syntax);
        k.name = operands[1];
        if (!all_hosts || role_of_process() != ROLE_ALONE)
                return transaction_end(&k.t, change_key(&k, is_new));
        _cleanup_free_ char *path = k.finish ? NULL : key_path(k.name, is_rotation);
        return all_hosts_run(&k.t, argc, argv, path);
}
