/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "host-settings.h"
#include "command.h"
#include "conf.h"
#include "names.h"
#include "output.h"
#include "text-file.h"

#include <string.h>

static char **values_of(const char *text, const char *prefix) {
        char **values = must(calloc(1, sizeof(*values)));
        _cleanup_free_ char *copy = must(strdup(text));
        size_t n = 0;

        for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
                if (starts_with(line, prefix)) {
                        values = must(reallocarray(values, n + 2, sizeof(*values)));
                        values[n++] = must(strdup(line + strlen(prefix)));
                        values[n] = NULL;
                }
        return values;
}

void host_settings_parse(const char *text, HostSettings *ret) {
        _cleanup_(strv_freep) char **backend = values_of(text, "Backend=");

        *ret = (HostSettings){
                .has_peers = text_has_line(text, "HasPeers=", "1"),
                .is_remote = text_has_line(text, "IsRemote=", "1"),
                .default_allow = text_has_line(text, "Default=", "allow"),
                .uris = values_of(text, "URI="),
        };
        (void) snprintf(ret->backend, sizeof(ret->backend), "%s", backend[0] ? backend[0] : "");
}

int host_settings_load(HostSettings *ret, char **ret_error) {
        _cleanup_free_ char *text = NULL;

        if (!command_run(COMMAND(LIBEXECDIR "/fenced-exec", "--show-settings"), &text)) {
                *ret_error = TAKE(text, NULL);
                return -EBADMSG;
        }
        host_settings_parse(text, ret);
        return 0;
}

void host_settings_done(HostSettings *s) {
        s->uris = strv_free(s->uris);
}
