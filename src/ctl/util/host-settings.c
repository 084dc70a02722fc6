/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/host-settings.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "conf/corosync-conf.h"
#include "util/output.h"

#include <limits.h>

int host_settings_load(Settings **ret, char **ret_error) {
        char text[CONF_ERROR_SIZE];
        ConfError error = {};

        int level = log_mute_warnings();
        int r = settings_load_directory(CONFDIR, ret, &error);
        log_set_max_level(level);
        if (r < 0)
                *ret_error = must(strdup(
                        r == -EBADMSG ? conf_error_format(&error, text, sizeof(text)) : strerror(-r)));
        return r;
}

const char *own_hostname(void) {
        static char name[HOST_NAME_MAX + 1];

        if (!name[0])
                (void) gethostname(name, sizeof(name) - 1);
        return name;
}

const char *operator_name(void) {
        return getenv(OPERATOR_VARIABLE) ?: getenv("SUDO_USER") ?: getlogin() ?: "root";
}

bool host_was_removed(void) {
        return access(COROSYNC_CONF_REMOVED, F_OK) == 0 && !path_may_exist(COROSYNC_CONF) &&
               access(CLUSTER_ENABLED_PATH, F_OK) == 0;
}
