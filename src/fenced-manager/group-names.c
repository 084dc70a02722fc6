/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "group-names.h"
#include "suggestion.h"
#include "text-file.h"

#include <limits.h>
#include <string.h>

static int add_name(const char *path, const char *name, void *userdata) {
        return conf_list_add(userdata, name);
}

int group_names_load(const SecretSource *source, ConfList *ret) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX], *save = NULL;

        (void) snprintf(
                path, sizeof(path), "%s/%s", source->directory, source->checking ? "groups.d" : "groups");
        int r = source->checking ? conf_each_file(path, ".conf", add_name, ret)
                                 : text_file_read(path, &text);
        if (text && strcmp(text, "#") == 0) /* systemd's placeholder */
                return 0;
        for (const char *name = text ? strtok_r(text, "\n", &save) : NULL; name && r >= 0;
                name = strtok_r(NULL, "\n", &save))
                r = conf_list_add(ret, name);
        return r == -ENOMEM ? r : r >= 0;
}

bool group_name_is_near(const char *written, const char *group) {
        return *group && (strcasestr(written, group) || strcasestr(group, written) ||
                                 suggestion_distance(written, group) <= 1 + (strlen(group) + 1) / 4);
}
