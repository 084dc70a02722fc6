/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "secret.h"

#include <string.h>

void secret_cleanse(Secret *s) {
        explicit_bzero(s, sizeof(*s));
}

int secret_parse(const char *value, void *target, const char **reason) {
        Secret *s = target;
        size_t n = strlen(value);

        /* Earlier versions treated it as unset. */
        *reason = "the password is longer than 4095 bytes";
        if (n >= sizeof(s->text))
                return CONF_OBJECTION;
        memcpy(s->text, value, n + 1);
        *reason = "the quotes count as part of the password; remove them if they are not";
        return n >= 2 && (*value == '"' || *value == '\'') && value[n - 1] == *value ? CONF_WARNING : 0;
}

int secret_parse_text(const char *value, void *target, const char **reason) {
        char **text = target;

        *reason = "the value must not be empty";
        if (!*value)
                return -EINVAL;
        *text = strdup(value);
        return *text ? 0 : -ENOMEM;
}
