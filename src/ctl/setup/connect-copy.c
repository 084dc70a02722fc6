/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-copy.h"
#include "agents/power-conf.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "setup-scripts.h"
#include "setup/key-files.h"
#include "util/common-settings.h"
#include "util/removed-keys.h"

#include <openssl/evp.h>

#define SETTINGS_PATH CONFDIR "/fence-virt.conf"

#define FOR_EACH_FILE(file, files, wanted)                                                          \
        for (const SiteFile *(file) = (files)->list; (file) && (file) < (files)->list + (files)->n; \
                (file)++)                                                                           \
                if ((file)->kind == (wanted))

/* The files of a host */

static Bytes copy_bytes(const char *data, size_t size) {
        return (Bytes){ memcpy(must(calloc(1, size + 1)), data, size), size };
}

/* Empty if the text is invalid. */
static Bytes decode(const char *text, size_t n) {
        Bytes bytes = { must(calloc(1, n + 1)) };
        int size = n % 4 == 0 ? EVP_DecodeBlock(
                                        (unsigned char *) bytes.data, (const unsigned char *) text, (int) n)
                              : -1;

        for (size_t i = 1; i <= 2 && size > 0 && text[n - i] == '='; i++)
                size--;
        bytes.size = size < 0 ? 0 : (size_t) size;
        bytes.data[bytes.size] = '\0';
        return bytes;
}

static bool is_in_directory(const char *path, const char *directory) {
        return starts_with(path, directory) && !strchr(path + strlen(directory), '/');
}

/* _FILE_KIND_MAX for a path that is never copied. */
static FileKind kind_of(const char *path) {
        if ((is_in_directory(path, KEYS_DIR "/") && !streq(path, AMQP_KEY)) || streq(path, LEGACY_KEY_PATH))
                return FILE_KEY;
        if (streq(path, SETTINGS_PATH) || is_in_directory(path, SETTINGS_PATH ".d/") ||
                streq(path, CHANNELS_PATH))
                return FILE_SETTINGS;
        if (is_in_directory(path, GROUP_FILES_DIR "/"))
                return FILE_GROUP;
        return streq(path, POWER_CONF)          ? FILE_POWER
               : streq(path, REMOVED_KEYS_PATH) ? FILE_REMOVED_KEYS
                                                : _FILE_KIND_MAX;
}

static void add_file(SiteFiles *files, const char *path, Bytes bytes) {
        files->list = must(array_grow(files->list, files->n, sizeof(*files->list)));
        files->list[files->n++] =
                (SiteFile){ kind_of(path), must(strdup(path)), copy_bytes(bytes.data, bytes.size) };
}

SiteFiles site_files_parse(const char *host, Bytes facts) {
        static const char prefix[] = "\nfile=";
        SiteFiles files = { host };

        for (const char *p = facts.data; p && (p = strstr(p, prefix));) {
                p += strlen(prefix);
                size_t n = strcspn(p, " \n");
                const char *contents = p + n + (p[n] == ' ');
                _cleanup_(bytes_done) Bytes path = decode(p, n),
                                            bytes = decode(contents, strcspn(contents, "\n"));

                if (kind_of(path.data) != _FILE_KIND_MAX)
                        add_file(&files, path.data, bytes);
        }
        return files;
}

char *site_files_read(SiteHost *h, SiteFiles *ret) {
        _cleanup_(bytes_done) Bytes facts = {};
        _cleanup_free_ char *why = facts_gather_files(h, &facts);

        if (why)
                return text_format("Cannot read the configuration of %s: %s", h->name, why);
        *ret = site_files_parse(h->name, facts);
        return NULL;
}

void site_files_done(SiteFiles *files) {
        for (size_t i = 0; i < files->n; i++) {
                free(files->list[i].path);
                bytes_done(&files->list[i].bytes);
        }
        free(files->list);
        *files = (SiteFiles){};
}

static const SiteFile *find_file(const SiteFiles *files, const char *path) {
        for (size_t i = 0; i < files->n; i++)
                if (streq(files->list[i].path, path))
                        return &files->list[i];
        return NULL;
}

bool site_files_have_kind(const SiteFiles *files, FileKind kind) {
        FOR_EACH_FILE(file, files, kind)
        return true;
        return false;
}

/* Of a group or a key. The caller frees it. */
static char *name_of(const SiteFile *file) {
        const char *name = strrchr(file->path, '/') + 1;

        return must(strndup(name, (size_t) ((strstr(name, KEY_NEXT ".key") ?: strrchr(name, '.') ?: name) - name)));
}

static bool have_same_bytes(const SiteFile *a, const SiteFile *b) {
        return a && b && a->bytes.size == b->bytes.size &&
               memcmp(a->bytes.data, b->bytes.data, a->bytes.size) == 0;
}

bool site_files_have_key(const SiteFiles *files, const SiteFile *key) {
        FOR_EACH_FILE(file, files, FILE_KEY)
        if (have_same_bytes(file, key))
                return true;
        return false;
}

/* Comparing them by their meaning */

/* Of what the executors and the status compare; NULL for an invalid group. The caller frees it. */
static char *group_digest(const SiteFile *file) {
        _cleanup_free_ char *name = name_of(file);
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        _cleanup_(group_file_done) GroupFile group = {};

        int level = log_mute_warnings(), r = policy_parse(&(GroupText){ name, file->path, file->bytes.data },
                                                 1, POLICY_DEFAULT_DENY, NULL, &policy, &(ConfError){});
        log_set_max_level(level);
        if (r < 0 || policy_n_groups(policy) != 1 ||
                group_file_parse(name, file->path, file->bytes.data, file->bytes.size, &group) < 0)
                return NULL;
        _cleanup_free_ GroupSummary *summary = must(policy_summarize(policy));
        json_object *digests = must(json_object_new_object());
        common_nodes_put(digests, &group);
        put_number(digests, "policy", (int64_t) summary->digest);
        char *text = must(strdup(json_object_to_json_string(digests)));
        json_object_put(digests);
        return text;
}

static bool are_same_group(const SiteFile *a, const SiteFile *b) {
        _cleanup_free_ char *first = group_digest(a), *second = b ? group_digest(b) : NULL;

        return first && second && streq(first, second);
}

static bool is_named_in_group(const SiteFiles *files, const SiteFile *key) {
        _cleanup_free_ char *name = name_of(key);

        FOR_EACH_FILE(file, files, FILE_GROUP) {
                _cleanup_(group_file_done) GroupFile group = {};

                if (group_file_parse("", file->path, file->bytes.data, file->bytes.size, &group) >= 0 &&
                        group_file_key_source(&group, name))
                        return true;
        }
        return false;
}

bool site_files_lack_key_of(const SiteFiles *own, const SiteFiles *other) {
        FOR_EACH_FILE(key, other, FILE_KEY)
        if (!find_file(own, key->path) && is_named_in_group(own, key))
                return true;
        return false;
}

/* The parser reads only files, so they go to a temporary directory. NULL if the settings are invalid. */
static json_object *settings_digests(const SiteFiles *files, const SiteFiles *more) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        char directory[] = "/tmp/fence-virtctl-XXXXXX";
        _cleanup_(conf_list_done) ConfList written = {};
        int r = mkdtemp(directory) ? 0 : -errno;

        for (const SiteFiles *const *each = (const SiteFiles *const[]){ files, more, NULL }; r >= 0 && *each;
                each++)
                FOR_EACH_FILE(file, *each, FILE_SETTINGS) {
                        _cleanup_free_ char *path = text_format("%s/%s", directory,
                                streq(file->path, SETTINGS_PATH) ? "main" : strrchr(file->path, '/') + 1);

                        if (r >= 0 && !streq(file->path, CHANNELS_PATH))
                                r = conf_list_add(&written, path) < 0
                                            ? -ENOMEM
                                            : text_file_write(path, file->bytes.data, false);
                }
        _cleanup_free_ char *main_path = text_format("%s/main", directory);
        int level = log_mute_warnings();
        if (r >= 0)
                r = settings_load(main_path, directory, &settings, &(ConfError){});
        log_set_max_level(level);
        for (size_t i = 0; i < written.n; i++)
                (void) unlink(written.words[i]);
        (void) rmdir(directory);
        if (r < 0)
                return NULL;
        json_object *digests = must(json_object_new_object());
        common_settings_put(digests, settings);
        return digests;
}

/* The first setting in which b, with the files of `more`, differs from a; or NULL. The caller frees it. */
static char *compare_settings(const SiteFiles *a, const SiteFiles *b, const SiteFiles *more) {
        json_object *first = settings_digests(a, NULL), *second = settings_digests(b, more);
        const char *what =
                first && second ? common_find_difference(first, second) : "fence-virt.conf is invalid or";
        char *result = what ? must(strdup(what)) : NULL;

        json_object_put(first);
        json_object_put(second);
        return result;
}

const SiteFile *site_files_find_unshared_group(const SiteFiles *a, const SiteFiles *b) {
        FOR_EACH_FILE(file, a, FILE_GROUP)
        if (!are_same_group(file, find_file(b, file->path)))
                return file;
        return NULL;
}

/* Also of the keys that the groups name. */
static const SiteFile *find_unshared(const SiteFiles *a, const SiteFiles *b) {
        const SiteFile *group = site_files_find_unshared_group(a, b);

        if (group)
                return group;
        FOR_EACH_FILE(file, a, FILE_KEY)
        if (!have_same_bytes(file, find_file(b, file->path)) && is_named_in_group(a, file))
                return file;
        return NULL;
}

char *copy_check_sources(const SiteFiles *sources, size_t n) {
        for (size_t i = 0; i < n; i++) {
                const SiteFile *file =
                        find_unshared(sources, &sources[i]) ?: find_unshared(&sources[i], sources);
                _cleanup_free_ char *what =
                        file ? text_format("%s%s", file->path, i == 0 ? " is invalid or" : "")
                             : compare_settings(sources, &sources[i], NULL);

                if (what)
                        return text_format(
                                "%s differs between %s and %s, so it is not known what a new host should get. Correct that first; fence-virtctl there has the cure.",
                                what, sources[0].host, sources[i].host);
        }
        return NULL;
}

/* The plan */

static char *refuse_conflict(const SiteFiles *own, const SiteFile *file) {
        _cleanup_free_ char *path = shell_quote(file->path);

        return text_format(
                "%s has another %s than the cluster, and it is never overwritten. To get the cluster's, run rm %s there.",
                own->host, file->path, path);
}

static bool all_have(const SiteFiles *sources, size_t n, const SiteFile *file) {
        for (size_t i = 0; i < n; i++)
                if (!have_same_bytes(file, find_file(&sources[i], file->path)))
                        return false;
        return true;
}

/* The established hosts may have missed what the joining one has seen. */
static char *check_removed_by(const SiteFiles *own, const SiteFiles *source) {
        const SiteFile *removed = find_file(own, REMOVED_KEYS_PATH);

        FOR_EACH_FILE(key, source, FILE_KEY) {
                _cleanup_free_ char *fingerprint = key_file_fingerprint(key->bytes.data, key->bytes.size);

                if (removed && removed_keys_have(removed->bytes.data, fingerprint) &&
                        !site_files_have_key(own, key))
                        return text_format(
                                "%s on %s is a key that was removed or revoked on %s. Remove it on %s too, or replace it by the current one.",
                                key->path, source->host, own->host, source->host);
        }
        return NULL;
}

static char *plan_keys(const SiteFiles *sources, size_t n, const SiteFiles *own, CopyPlan *p) {
        FOR_EACH_FILE(file, sources, FILE_KEY) {
                const SiteFile *old = find_file(own, file->path);
                bool is_needed =
                        is_named_in_group(sources, file) || !site_files_have_kind(sources, FILE_GROUP);

                if (!all_have(sources, n, file) || have_same_bytes(file, old) || (old && !is_needed))
                        continue;
                bool is_generated =
                        streq(file->path, KEYS_DIR "/default.key") && !is_named_in_group(own, file);
                if (old && !is_generated)
                        return refuse_conflict(own, file);
                add_file(&p->files, file->path, file->bytes);
                p->n_keys++;
        }
        return NULL;
}

static char *plan_removed_keys(const SiteFiles *sources, size_t n, const SiteFiles *own, CopyPlan *p) {
        const SiteFile *old = find_file(own, REMOVED_KEYS_PATH);
        _cleanup_free_ char *all = must(strdup(old ? old->bytes.data : ""));

        for (size_t i = 0; i < n; i++) {
                const SiteFile *file = find_file(&sources[i], REMOVED_KEYS_PATH);
                _cleanup_free_ char *copy = file ? must(strdup(file->bytes.data)) : NULL;

                for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
                        if (*line && !text_has_line(all, "", line))
                                free(TAKE(all, text_format("%s%s\n", all, line)));
        }
        FOR_EACH_FILE(key, own, FILE_KEY) {
                _cleanup_free_ char *fingerprint = key_file_fingerprint(key->bytes.data, key->bytes.size),
                                    *path = shell_quote(key->path);

                if (removed_keys_have(all, fingerprint) && !all_have(sources, n, key) &&
                        !find_file(&p->files, key->path))
                        return text_format(
                                "%s still has a key that the cluster has removed or revoked. Run rm %s there.",
                                own->host, path);
        }
        if (!streq(all, old ? old->bytes.data : ""))
                add_file(&p->files, REMOVED_KEYS_PATH, (Bytes){ all, strlen(all) });
        return NULL;
}

static void plan_settings(const SiteFiles *source, const SiteFiles *own, CopyPlan *p) {
        FOR_EACH_FILE(file, source, FILE_SETTINGS)
        if (!find_file(own, file->path)) {
                add_file(&p->files, file->path, file->bytes);
                p->n_settings++;
        }
        _cleanup_free_ char *what = compare_settings(source, own, &p->files);
        if (what)
                p->warning = text_format(
                        "%s differs between %s and %s, whose own settings are kept. Make it the same.", what,
                        source->host, own->host);
}

static char *plan_groups(const SiteFiles *source, const SiteFiles *own, CopyPlan *p) {
        FOR_EACH_FILE(file, source, FILE_GROUP) {
                const SiteFile *old = find_file(own, file->path);

                if (old && !are_same_group(file, old))
                        return refuse_conflict(own, file);
                if (!old) {
                        add_file(&p->files, file->path, file->bytes);
                        p->n_groups++;
                }
        }
        return NULL;
}

/* NULL if the file is missing or invalid. */
static PowerConf *parse_power(const SiteFile *file) {
        PowerConf *conf = NULL;

        if (file)
                (void) power_conf_parse(
                        POWER_CONF, file->bytes.data, file->bytes.size, &conf, &(ConfError){});
        return conf;
}

/* Appends the devices that this source has for the host, and returns their number. */
static size_t copy_devices(const SiteFiles *source, const char *host, Bytes *text) {
        const SiteFile *file = find_file(source, POWER_CONF);
        _cleanup_(power_conf_freep) PowerConf *conf = parse_power(file);
        size_t n = 0;

        for (const HostDevice *d; conf && (d = power_conf_find(conf, host, n)); n++) {
                _cleanup_(bytes_done) Bytes lines = { must(host_device_lines(file->bytes.data, d, false)) },
                                            before = *text;

                lines.size = strlen(lines.data);
                text->data = must(power_conf_replace(before.data, NULL, lines.data));
                text->size = strlen(text->data);
        }
        return n;
}

/* Only the executors know why: the device may belong to an earlier machine of that name, or switch another one. */
static bool warn_if_faulty(
        const SiteFiles *sources, size_t n, const SiteFiles *own, const char *host, CopyPlan *p) {
        for (size_t i = 0; i < n; i++)
                if (facts_have(sources[i].state, "faulty-device", host)) {
                        _cleanup_free_ char *text = text_format(
                                "A power device of %s does not work on %s, so %s gets none for that host. Repair it, and enter it with --all-hosts.",
                                host, sources[i].host, own->host);

                        text_append(&p->warning, " ", text);
                        return true;
                }
        return false;
}

/* No host has a device for itself, so those of each node come from the first other host that has any. */
static void plan_power(const SiteFiles *sources, size_t n, const SiteFiles *own, const Nodes *nodes,
        const Node *own_node, CopyPlan *p) {
        const SiteFile *old = find_file(own, POWER_CONF);
        _cleanup_(power_conf_freep) PowerConf *conf = parse_power(old);
        _cleanup_(bytes_done) Bytes text =
                old ? copy_bytes(old->bytes.data, old->bytes.size) : copy_bytes("", 0);

        for (const Node *node = nodes->list; (conf || !old) && node < nodes->list + nodes->n; node++) {
                size_t n_copied = 0;

                if (node == own_node || (conf && power_conf_count(conf, node->name) > 0) ||
                        warn_if_faulty(sources, n, own, node->name, p))
                        continue;
                for (size_t i = 0; i < n && n_copied == 0; i++)
                        n_copied = copy_devices(&sources[i], node->name, &text);
                p->n_devices += n_copied;
        }
        if (p->n_devices > 0)
                add_file(&p->files, POWER_CONF, text);
}

char *copy_plan_make(const SiteFiles *sources, size_t n, const SiteFiles *own, const Nodes *nodes,
        const Node *node, CopyPlan *ret) {
        assert(n > 0);
        char *error = check_removed_by(own, sources) ?: plan_keys(sources, n, own, ret) ?: plan_removed_keys(sources, n, own, ret);

        if (error)
                return error;
        plan_settings(sources, own, ret);
        error = plan_groups(sources, own, ret);
        if (!error)
                plan_power(sources, n, own, nodes, node, ret);
        return error;
}

char *copy_check_group(const SiteFiles *own, bool was_removed, const SiteFile *group, const SiteFiles *other,
        const CopyPlan *others_plan) {
        if (find_file(other, group->path) || find_file(&others_plan->files, group->path))
                return NULL;
        _cleanup_free_ char *path = shell_quote(group->path);
        return text_format(
                "%s keeps %s, which %s does not have. If that group was deleted, run rm %s%s there. "
                "Otherwise copy the file and its keys to the other hosts, and reload them.",
                own->host, group->path, other->host, path,
                was_removed ? "" : " && systemctl try-reload-or-restart " EXECUTOR_UNIT);
}

void copy_plan_done(CopyPlan *p) {
        site_files_done(&p->files);
        free(p->warning);
}

char *copy_plan_describe(const CopyPlan *p) {
        const struct {
                size_t n;
                const char *noun;
        } parts[] = { { p->n_groups, "group" }, { p->n_keys, "key" }, { p->n_settings, "settings file" },
                { p->n_devices, "power device" } };
        _cleanup_free_ char *list = NULL, *last = NULL;

        for (size_t i = 0; i < ELEMENTSOF(parts); i++) {
                if (parts[i].n == 0)
                        continue;
                if (last)
                        text_append(&list, ", ", last);
                free(TAKE(last,
                        text_format("%zu %s%s", parts[i].n, parts[i].noun, parts[i].n == 1 ? "" : "s")));
        }
        return text_format(
                "%s%s%s copied", list ?: "", list ? " and " : "", last ?: "the list of removed keys");
}

char *copy_plan_apply(const CopyPlan *p, SiteHost *h) {
        for (const SiteFile *file = p->files.list; file && file < p->files.list + p->files.n; file++) {
                const char *mask = file->kind == FILE_GROUP || file->kind == FILE_SETTINGS ? "022" : "077";
                char *error =
                        site_run_script(h, SCRIPT_WRITE_FILE, COMMAND(mask, file->path), file->bytes, NULL);

                if (error)
                        return error;
        }
        /* A reload would not read fence_virtd's key. */
        return site_run(
                h, COMMAND("systemctl", "--no-block", "try-restart", EXECUTOR_UNIT), (Bytes){}, NULL);
}
