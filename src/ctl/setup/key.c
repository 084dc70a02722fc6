/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl key: creates keys, and replaces them without an interruption. */

#include "auth.h"
#include "command.h"
#include "install-file.h"
#include "setup/all-hosts.h"
#include "setup/key-files.h"
#include "setup/key-list.h"
#include "setup/key-users.h"
#include "verbs.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

typedef struct KeyCommand {
        Transaction t;
        const char *name;
        bool fx2, finish, force;
} KeyCommand;

static int undo_create(Transaction *t, const Undo *u) {
        return unlink(u->name) < 0 ? transaction_fail(t, "Cannot delete %s: %m", u->name) : 0;
}

static int create(Transaction *t, const char *path, bool fx2) {
        int r = transaction_run(t, COMMAND(SBINDIR "/fence-virt-keygen", fx2 ? "--fx2" : "--", path));

        if (r >= 0 && !t->dry_run)
                transaction_on_undo(t, (Undo){ .run = undo_create, .name = must(strdup(path)) });
        return r;
}

static int activate(Transaction *t) {
        int r = transaction_check(t);

        return r < 0 ? r : transaction_reload(t, false);
}

/* The part of a peer in --all-hosts. The origin's key is on stdin, or nothing in a dry run before that key exists. */
static int receive(KeyCommand *k, bool next) {
        _cleanup_free_ char *path = key_path(k->name, next);
        _cleanup_(bytes_done) Bytes theirs = {}, ours = {};

        int r = key_read_fd(STDIN_FILENO, &theirs);
        if (r < 0)
                return transaction_fail(&k->t, "Cannot receive the key: %s", strerror(-r));
        if (key_read(path, &ours) >= 0 && ours.size == theirs.size &&
                CRYPTO_memcmp(ours.data, theirs.data, ours.size) == 0) {
                report_state(&k->t, k->name, "the same key is in %s", path);
                return activate(&k->t);
        }
        if (!next && key_is_credential(k->name))
                return transaction_fail(
                        &k->t, "The key %s is a credential here. Choose another name", k->name);
        if (key_has_file(k->name, next))
                return transaction_fail(&k->t,
                        "%s is another key, and is never replaced. To keep it, run the command on this host. Otherwise delete it%s",
                        path,
                        next || strcmp(k->name, KEY_AMQP) == 0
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
        return activate(&k->t);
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
        bool for_guests = strcmp(k->name, KEY_AMQP) != 0;
        bool keeps = role_of_process() == ROLE_ORIGIN && key_has_file(k->name, false) &&
                     (!k->fx2 || key_is_fx2(path) > 0);

        if (role_of_process() == ROLE_PEER)
                return receive(k, false);
        if (!keeps &&
                (key_has_file(k->name, false) || key_has_file(k->name, true) || key_is_credential(k->name)))
                return transaction_fail(&k->t,
                        "The key %s exists. To replace it, run: fence-virtctl key rotate %s", k->name,
                        quoted);
        int r = keeps ? 0 : create(&k->t, path, k->fx2);
        if (r >= 0)
                r = activate(&k->t);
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

        if (strcmp(k->name, KEY_AMQP) == 0)
                return transaction_fail(&k->t,
                        "Hosts accept only one key for AMQP, so it cannot be rotated. Replace " AMQP_KEY
                        " on all hosts, and reload them");
        if (strcmp(k->name, KEY_LEGACY) == 0 && key_is_credential(k->name))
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
                return receive(k, true);
        if (!begins && k->fx2 && key_is_fx2(next) == 0)
                return transaction_fail(&k->t, "A rotation to a raw key is in progress. Finish it first");
        int r = begins ? create(&k->t, next, fx2) : 0;
        if (r >= 0)
                r = activate(&k->t);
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
                return activate(&k->t);
        }
        int r = k->force ? 0 : check_users(k);
        if (r >= 0)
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
        r = activate(&k->t);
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
