/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/key-list.h"
#include "conf-list.h"
#include "group-file.h"
#include "setup/key-files.h"

#include <string.h>

static int add_name(const char *path, const char *stem, void *userdata) {
        const char *suffix = strrchr(stem, '.');
        _cleanup_free_ char *name = must(strndup(
                stem, suffix && strcmp(suffix, KEY_NEXT) == 0 ? (size_t) (suffix - stem) : strlen(stem)));
        ConfList *names = userdata;

        for (size_t i = 0; i < names->n; i++)
                if (strcmp(names->words[i], name) == 0)
                        return 0;
        return conf_list_add(names, name);
}

static int compare(const void *a, const void *b) {
        return strcmp(*(char *const *) a, *(char *const *) b);
}

static int find_names(ConfList *names) {
        int r = conf_each_file(KEYS_DIR, ".key", add_name, names);

        if (r >= 0)
                r = conf_each_file(KEY_CREDENTIALS_DIR, ".credential", add_name, names);
        if (r >= 0 && key_is_credential(KEY_LEGACY))
                r = add_name(NULL, KEY_LEGACY, names);
        if (names->n > 0)
                qsort(names->words, names->n, sizeof(*names->words), compare);
        return r;
}

/* NULL for a credential, which only the executor can read. */
static char *readable_path(const char *name) {
        if (key_has_file(name, false) || (key_has_file(name, true) && !key_is_credential(name)))
                return key_path(name, !key_has_file(name, false));
        return strcmp(name, KEY_LEGACY) == 0 ? must(strdup(LEGACY_KEY_PATH)) : NULL;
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

int key_list(bool json) {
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
