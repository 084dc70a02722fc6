/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/action.h"

static const char *const action_names[_ACTION_MAX] = {
        [ACTION_NULL] = "null",
        [ACTION_OFF] = "off",
        [ACTION_REBOOT] = "reboot",
        [ACTION_ON] = "on",
        [ACTION_STATUS] = "status",
        [ACTION_MONITOR] = "monitor",
        [ACTION_LIST] = "list",
};

const char *action_to_string(Action a) {
        return (unsigned) a < _ACTION_MAX ? action_names[a] : NULL;
}

int action_from_string(const char *s, Action *ret) {
        for (unsigned i = 0; i < _ACTION_MAX; i++)
                if (streq(s, action_names[i])) {
                        *ret = (Action) i;
                        return 0;
                }
        return -EINVAL;
}

bool action_kills(Action a) {
        return a == ACTION_OFF || a == ACTION_REBOOT;
}

bool action_changes_power(Action a) {
        return action_kills(a) || a == ACTION_ON;
}

bool action_has_target(Action a) {
        return action_changes_power(a) || a == ACTION_STATUS;
}
