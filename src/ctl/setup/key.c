/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl key: lists, creates and removes keys, and replaces them without an interruption. */

#include "health/health.h"
#include "setup/host-access.h"
#include "setup/key-users.h"
#include "setup/site.h"
#include "state/files.h"
#include "util/command.h"
#include "util/group-file.h"
#include "util/install-file.h"
#include "util/removed-keys.h"
#include "verbs.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <sys/stat.h>

#define ANY_HOST "HOST"

typedef struct KeyCommand {
        Transaction t;
        const char *name;
        bool fx2, finish, force;
        Keys keys;
        Domains domains;
        Access access;
} KeyCommand;

/* Listing */

static char *format_fingerprint(const Key *key) {
        return key_fingerprint(key ? key->auth : NULL);
}

/* first: the current key of a name, or the next one if there is no other. */
static void list_key(
        const Keys *all, const Key *first, const GroupFiles *groups, json_object *keys, Table *table) {
        const char *name = first->name, *path = first->path;
        const char *type = !path                               ? "credential"
                           : !first->auth                      ? "invalid"
                           : auth_key_is_fx2_only(first->auth) ? "fx2"
                                                               : "raw";
        const Key *next = keys_find(all, name, true);
        _cleanup_free_ char *users = NULL, *old = format_fingerprint(keys_find(all, name, false)),
                            *new = format_fingerprint(next),
                            *both = text_format(
                                    "%s%s%s", old ?: "-", next ? "," : "", next ? new ?: "-" : "");
        json_object *key = put_object(keys, NULL);

        put_string(key, "name", name);
        put_string(key, "type", type);
        put_string(key, "path", path);
        put_bool(key, "rotating", next);
        put_string(key, "fingerprint", old);
        put_string(key, "next_fingerprint", new);
        json_object *names = put_array(key, "groups");
        for (size_t i = 0; i < groups->n; i++)
                if (group_file_key_source(&groups->list[i], name)) {
                        put_string(names, NULL, groups->list[i].name);
                        text_append(&users, " ", groups->list[i].name);
                }
        table_add_row(table, (const char *const[]){ name, type, next ? "yes" : "no", users, path, both });
}

/* Returns the exit status. */
static int key_list(bool json) {
        _cleanup_(group_files_done) GroupFiles groups = {};
        _cleanup_(table_done) Table table = { .n_columns = 6 };
        _cleanup_(keys_done) Keys all = {};

        int r = keys_load(&all);
        if (r >= 0)
                r = group_files_load(GROUP_FILES_DIR, &groups);
        if (r < 0)
                return output_error(json, r == -EACCES ? "permission-denied" : "failed",
                        "Cannot list the keys: %s.%s", strerror(-r),
                        r == -EACCES ? " Run this command as root." : "");
        json_object *document = output_document(), *keys = put_array(document, "keys");
        table_add_row(
                &table, (const char *const[]){ "KEY", "TYPE", "ROTATING", "GROUPS", "FILE", "FINGERPRINT" });
        for (size_t i = 0; i < all.n; i++)
                if (i == 0 || !streq(all.list[i].name, all.list[i - 1].name))
                        list_key(&all, &all.list[i], &groups, keys, &table);
        if (json) {
                removed_keys_put(put_array(document, "removed"));
                output_print(document);
                return EXIT_SUCCESS;
        }
        json_object_put(document);
        table_print(&table);
        return EXIT_SUCCESS;
}

/* Creating and rotating */

/* Reports what k->keys says. False if the result is not known. */
static bool compare_access(KeyCommand *k) {
        /* A hung libvirt must not delay a revocation. */
        if (!k->force)
                domains_load_quietly(&k->domains);
        return host_access_report(
                &k->t, &(AccessPlan){ .keys = &k->keys, .domains = &k->domains }, &k->access);
}

static void plan_creation(KeyCommand *k, bool next) {
        keys_plan(&k->keys, k->name, next, NULL);
        (void) compare_access(k);
}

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

/* The origin has finished this rotation alone, or has begun another. */
static int refuse_second_rotation(KeyCommand *k, const char *path) {
        _cleanup_free_ char *name = shell_quote(k->name), *file = shell_quote(path);

        report_cure(&k->t, "If the guests have that key, finish its rotation on that host:");
        report_cure(&k->t, "  fence-virtctl key rotate %s --finish", name);
        report_cure(&k->t, "If no guest has it, run there:");
        report_cure(&k->t, "  rm %s", file);
        return transaction_fail(
                &k->t, "An earlier rotation is unfinished: %s is another key, and is never replaced", path);
}

static int check_not_removed(KeyCommand *k, Bytes theirs) {
        _cleanup_free_ char *removed = removed_keys_read(),
                            *fingerprint = key_file_fingerprint(theirs.data, theirs.size),
                            *name = shell_quote(k->name);

        if (!removed)
                return transaction_fail(&k->t, "Cannot read " REMOVED_KEYS_PATH ". Repair or delete it");
        if (!removed_keys_have(removed, fingerprint))
                return 0;
        report_cure(&k->t, "Take it out of the groups of the host that still has it, and run there:");
        report_cure(&k->t, "  fence-virtctl key remove %s", name);
        report_cure(&k->t,
                "If the removal was a mistake, delete the line with %s from " REMOVED_KEYS_PATH
                " on the refusing host.",
                fingerprint);
        return transaction_fail(&k->t, "This key was removed or revoked here, so it is not accepted again");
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
        r = check_not_removed(k, theirs);
        if (r < 0)
                return r;
        if (!next && key_is_credential(k->name))
                return transaction_fail(
                        &k->t, "The key %s is a credential here. Choose another name", k->name);
        if (next && key_has_file(k->name, true))
                return refuse_second_rotation(k, path);
        if (key_has_file(k->name, next))
                return transaction_fail(&k->t,
                        "%s is another key, and is never replaced. To keep it, run the command on this host. If nothing uses it, delete it%s",
                        path,
                        streq(k->name, KEY_AMQP)
                                ? ""
                                : ", or give all hosts a new one with key rotate --all-hosts");
        plan_creation(k, next);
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
        if (!keeps)
                plan_creation(k, false);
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
                        "To let its holders fence a group, give fence-virtctl add the group, its guests and --key=%s%s",
                        quoted, role_of_process() == ROLE_ALONE ? "" : " --all-hosts");
        return 0;
}

static int refuse_legacy(KeyCommand *k) {
        report_cure(&k->t, "Move it first:");
        report_cure(&k->t, "  " KEY_MOVE_LEGACY_COMMAND);
        return transaction_fail(&k->t, "This is fence_virtd's key");
}

static int refuse_credential(KeyCommand *k) {
        return transaction_fail(
                &k->t, "The key %s is a credential. See CREDENTIALS in fence-virt-keys(5)", k->name);
}

/* Returns 1 if the current key is FX2-only. */
static int check_rotatable(KeyCommand *k) {
        _cleanup_free_ char *path = key_path(k->name, false);

        if (streq(k->name, KEY_AMQP))
                return transaction_fail(&k->t,
                        "Hosts accept only one key for AMQP, so it cannot be rotated. Replace " AMQP_KEY
                        " on all hosts, and reload them");
        if (streq(k->name, KEY_LEGACY) && key_is_credential(k->name))
                return refuse_legacy(k);
        if (!key_has_file(k->name, false))
                return key_is_credential(k->name) ? refuse_credential(k)
                                                  : key_refuse_missing(&k->t, k->name);
        int r = key_is_fx2(path);
        return r < 0 ? transaction_fail(&k->t, "%s: %s", path, auth_key_error_hint(r)) : r;
}

static void report_progress(KeyCommand *k) {
        _cleanup_(key_users_done) KeyUsers users = {};

        if (key_users_load(k->name, &users) < 0)
                return;
        for (int is_new = 0; is_new < 2; is_new++) {
                _cleanup_free_ char *sources = key_users_join(&users, is_new);

                if (sources)
                        report_state(&k->t, is_new ? "new key" : "old key", "last used by %s", sources);
        }
}

/* The command with which a guest reaches this host with its key. The caller frees it. */
static char *request_command(void) {
        const NetworkEndpoint e = health_network_endpoint();

        if (e.transport == ENDPOINT_VSOCK)
                return text_format("fence_virt -S 2 -o monitor");
        _cleanup_free_ char *port =
                e.address.port == WIRE_PORT ? must(strdup("")) : text_format(" -p %u", e.address.port);
        if (e.transport == ENDPOINT_MULTICAST)
                return text_format("fence_xvm -a %s%s -o monitor", e.address.host, port);
        return text_format("fence_virt -T %s%s -o monitor", e.is_wildcard ? ANY_HOST : e.address.host, port);
}

static const char *host_note(const char *request) {
        return strstr(request, ANY_HOST) ? " to each " ANY_HOST " that it asks" : "";
}

static int key_rotate(KeyCommand *k, bool was_fx2) {
        _cleanup_free_ char *next = key_path(k->name, true), *quoted = shell_quote(k->name);
        bool begins = !key_has_file(k->name, true), fx2 = k->fx2 || was_fx2;

        if (role_of_process() == ROLE_PEER)
                return receive_key(k, true);
        if (!begins && k->fx2 && key_is_fx2(next) == 0)
                return transaction_fail(&k->t, "A rotation to a raw key is in progress. Finish it first");
        if (begins)
                plan_creation(k, true);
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
        _cleanup_free_ char *request = request_command();
        report_advice(&k->t, "In each guest, send a request with it%s:", host_note(request));
        report_advice(&k->t, "  %s", request);
        report_advice(&k->t, "Then run%s:",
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
        /* No guest can ask such a peer, and the origin has the evidence. */
        if (!old && role_of_process() == ROLE_PEER && !key_has_listener())
                return 0;
        _cleanup_free_ char *lack = old ? text_format("The old key was last used by %s", old)
                                        : key_users_lack(&users, &k->access, k->domains.complete);
        if (!lack)
                return 0;
        _cleanup_free_ char *request = request_command();
        if (!key_has_listener())
                report_cure(&k->t,
                        "No transport accepts keys. Run: systemctl enable --now fence-virt-listen@tcp.socket");
        report_cure(&k->t,
                "Install the new key in each guest, and send a request from there%s:", host_note(request));
        report_cure(&k->t, "  %s", request);
        report_cure(&k->t, "To revoke the old key anyway, add --force.");
        return transaction_fail(&k->t, "%s", lack);
}

/* u->name is the key, and u->text the old key's second name. The new key is never without a name. */
static int undo_finish(Transaction *t, const Undo *u) {
        _cleanup_free_ char *next = key_path(u->object, true);

        return link(u->name, next) < 0 || rename(u->text, u->name) < 0
                       ? transaction_fail(t, "Cannot restore %s from %s: %m", u->name, u->text)
                       : 0;
}

static int undo_record(Transaction *t, const Undo *u) {
        int r = state_write(DIR_CTL_STATE, REMOVED_KEYS_NAME, u->text, STATE_PRIVATE);

        return r < 0 ? transaction_fail(t, "Cannot restore " REMOVED_KEYS_PATH ": %s", strerror(-r)) : 0;
}

/* A full disk must not keep a leaked key in force, so a failure is only a warning. */
static void record_removal(KeyCommand *k, const char *path) {
        _cleanup_(bytes_done) Bytes key = {};
        _cleanup_free_ char *fingerprint = key_read(path, &key) >= 0
                                                   ? key_file_fingerprint(key.data, key.size)
                                                   : NULL,
                            *before = removed_keys_read();

        if (k->t.dry_run || !fingerprint || removed_keys_have(before, fingerprint))
                return;
        _cleanup_free_ char *text = text_format("%s%s %s\n", before ?: "", fingerprint, k->name);
        int r = before ? state_write(DIR_CTL_STATE, REMOVED_KEYS_NAME, text, STATE_PRIVATE) : -EBADMSG;
        if (r < 0)
                report_warning(&k->t,
                        "Cannot record the key in " REMOVED_KEYS_PATH
                        ", so another host could copy it back: %s.",
                        strerror(-r));
        else
                transaction_on_undo(&k->t, (Undo){ .run = undo_record, .text = TAKE(before, NULL) });
}

static int refuse_unknown(KeyCommand *k) {
        return transaction_fail(&k->t, "Cannot tell who would lose access. See fence-virtctl check");
}

static int key_finish(KeyCommand *k) {
        _cleanup_free_ char *path = key_path(k->name, false), *next = key_path(k->name, true),
                            *old = text_format(KEYS_DIR "/.%s.revoked", k->name);

        if (!key_has_file(k->name, true)) {
                report_state(&k->t, k->name, "no rotation is in progress");
                return activate_keys(&k->t);
        }
        keys_find(&k->keys, k->name, false)->exists[AFTER] = false;
        if (!compare_access(k) && !k->force)
                return refuse_unknown(k);
        int r = k->force ? 0 : check_users(k);
        if (r < 0)
                return r;
        r = transaction_step(&k->t);
        if (r < 0)
                return r;
        report_change(&k->t, k->name, "old key revoked");
        if (k->t.dry_run)
                return 0;
        record_removal(k, path);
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

/* Removing */

/* A group that names a missing key is a fault, and would give its rights to a later key of that name. */
static int check_unnamed(KeyCommand *k) {
        _cleanup_(group_files_done) GroupFiles groups = {};
        _cleanup_free_ char *names = NULL, *quoted = shell_quote(k->name);

        int r = group_files_load(GROUP_FILES_DIR, &groups);
        if (r < 0)
                return transaction_fail(&k->t, "Cannot read " GROUP_FILES_DIR ": %s", strerror(-r));
        for (const GroupFile *g = groups.list; g < groups.list + groups.n; g++) {
                if (!group_file_key_source(g, k->name))
                        continue;
                _cleanup_free_ char *group = shell_quote(g->name);
                if (!names)
                        report_cure(&k->t, "If no guest needs it, take it out first:");
                report_cure(&k->t, "  fence-virtctl remove --key=%s%s %s%s", quoted,
                        role_of_process() == ROLE_ALONE ? "" : " --all-hosts",
                        g->name[0] == '-' ? "-- " : "", group);
                text_append(&names, ", ", g->name);
        }
        return names ? transaction_fail(&k->t, "The key %s is a source of %s", k->name, names) : 0;
}

static int check_unneeded(KeyCommand *k) {
        if (streq(k->name, KEY_AMQP))
                return transaction_fail(&k->t, "Hosts need the key " KEY_AMQP
                                               " to reach each other. To remove it anyway, add --force");
        for (size_t i = 0; i < k->access.n_rows; i++)
                if (k->access.rows[i].change == ACCESS_LOSES) {
                        _cleanup_free_ char *text = access_describe(&k->access, &k->access.rows[i]);

                        return transaction_fail(
                                &k->t, "Without this key, %s To remove it anyway, add --force", text);
                }
        return 0;
}

static int key_remove(KeyCommand *k) {
        if (streq(k->name, KEY_LEGACY) && key_is_credential(k->name))
                return refuse_legacy(k);
        if (key_is_credential(k->name))
                return refuse_credential(k);
        if (!key_has_file(k->name, false) && !key_has_file(k->name, true)) {
                report_warning(&k->t, "There is no key %s.", k->name);
                return 0;
        }
        int r = check_unnamed(k);
        if (r < 0)
                return r;
        for (Key *key = k->keys.list; key < k->keys.list + k->keys.n; key++)
                key->exists[AFTER] = !streq(key->name, k->name);
        if (!compare_access(k) && !k->force)
                return refuse_unknown(k);
        r = k->force ? 0 : check_unneeded(k);
        for (int next = 0; r >= 0 && next < 2; next++) {
                _cleanup_free_ char *path = key_path(k->name, next);

                if (!key_has_file(k->name, next))
                        continue;
                record_removal(k, path);
                r = transaction_delete(&k->t, path);
                report_change(&k->t, k->name, "%s deleted", path);
        }
        return r < 0 ? r : activate_keys(&k->t);
}

static int key_rotate_or_finish(KeyCommand *k) {
        int r = check_rotatable(k);

        if (r < 0)
                return r;
        return k->finish ? key_finish(k) : key_rotate(k, r > 0);
}

static int change_key(KeyCommand *k, int (*change)(KeyCommand *k)) {
        int r = transaction_begin(&k->t);
        if (r < 0)
                return r;
        r = key_check_name(&k->t, k->name);
        if (r < 0)
                return r;
        r = keys_begin(&k->t, &k->keys);
        if (r < 0)
                return r;
        (void) put_array(k->t.document, "access");
        return change(k);
}

static void key_command_done(KeyCommand *k) {
        access_done(&k->access);
        domains_done(&k->domains);
        keys_done(&k->keys);
}

int verb_key(int argc, char *argv[]) {
        _cleanup_(key_command_done) KeyCommand k = {};
        bool all_hosts = false;
        const Option options[] = {
                { "fx2", NULL, "create an FX2-only key, which needs fence-virt's agent", .flag = &k.fx2 },
                { "finish", NULL, "revoke the old key", .flag = &k.finish },
                { "force", NULL, "revoke or remove a key that guests may need", .flag = &k.force },
                OPTION_ALL_HOSTS(&all_hosts),
                OPTION_DRY_RUN(&k.t.dry_run),
                OPTION_JSON(&k.t.json),
                {},
        };
        const Syntax syntax = { "key list\n"
                                "       fence-virtctl key new NAME [--fx2]\n"
                                "       fence-virtctl key rotate NAME [--fx2]\n"
                                "       fence-virtctl key rotate NAME --finish [--force]\n"
                                "       fence-virtctl key remove NAME [--force]",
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
        bool is_removal = n == 2 && streq(operands[0], "remove") && !k.finish && !k.fx2;
        if (!is_new && !is_rotation && !is_removal)
                return options_usage_error(&syntax);
        k.name = operands[1];
        if (!all_hosts || role_of_process() != ROLE_ALONE)
                return transaction_end(&k.t, change_key(&k, is_new       ? key_new
                                                            : is_removal ? key_remove
                                                                         : key_rotate_or_finish));
        _cleanup_free_ char *path = k.finish || is_removal ? NULL : key_path(k.name, is_rotation);
        return all_hosts_run(&k.t, &(RepeatedCommand){ argc, argv, .key = path });
}
