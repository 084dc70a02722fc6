/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel/channels-conf.h"
#include "basic/log.h"
#include "basic/names.h"
#include "channel/unit-name.h"
#include "state/directories.h"

enum { DIRECTORIES_MAX = 64 };

static int parse_directory(const char *value, void *target, const char **reason) {
        char ***directories = target, **grown, directory[SOCKET_PATH_SIZE];
        size_t n = 0;

        if (*value == '\0') {
                *directories = strv_free(*directories);
                return 0;
        }
        if (path_normalize(value, strlen(value), directory) < 0) {
                *reason = "expected an absolute path without \"..\", short enough for a socket";
                return -EINVAL;
        }
        for (; *directories && (*directories)[n]; n++)
                if (streq((*directories)[n], directory))
                        return 0;
        if (n >= DIRECTORIES_MAX) {
                *reason = "at most 64 directories are allowed";
                return -EINVAL;
        }
        grown = reallocarray(*directories, n + 2, sizeof(*grown));
        if (!grown)
                return -ENOMEM;
        *directories = grown;
        grown[n + 1] = NULL;
        grown[n] = strdup(directory);
        return grown[n] ? 0 : -ENOMEM;
}

static const ConfItem items[] = {
        { "Channels", "BindDirectory", parse_directory, offsetof(ChannelsConf, bind_directories),
                CONF_SCALAR | CONF_REPEATABLE },
};

int channels_conf_read(const char *path, ChannelsConf *ret, ConfError *ret_error) {
        _cleanup_(channels_conf_done) ChannelsConf c = {};
        int r = conf_parse_file(path, items, ELEMENTSOF(items), &c, ret_error);

        if (r < 0 && r != -ENOENT)
                return r;
        *ret = TAKE(c, (ChannelsConf){});
        return 0;
}

int channels_conf_load(const char *path, ChannelsConf *ret, ConfError *ret_error) {
        static const char copy[] = CHANNELS_LAST_GOOD_PATH;
        char why[CONF_ERROR_SIZE];
        int r = channels_conf_read(path, ret, ret_error);

        if (r != -EBADMSG || !streq(path, CHANNELS_PATH) || access(copy, F_OK) < 0 ||
                channels_conf_read(copy, ret, &(ConfError){}) < 0)
                return r;
        log_error("Keeping the old channels.conf. %s", conf_error_format(ret_error, why, sizeof(why)));
        return 0;
}

void channels_conf_done(ChannelsConf *c) {
        c->bind_directories = strv_free(c->bind_directories);
}
