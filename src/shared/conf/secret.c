/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "secret.h"
#include "file-io.h"

#include <string.h>

void secret_cleanse(Secret *s) {
        explicit_bzero(s, sizeof(*s));
}

/* An error message would quote the value, so an overlong password is treated as unset. */
int secret_parse(const char *value, void *target, const char **reason) {
        Secret *s = target;
        size_t n = strlen(value);

        if (n < sizeof(s->text))
                memcpy(s->text, value, n + 1);
        /* conf.c does not wipe its copy of the line */
        explicit_bzero((char *) value, n);
        return 0;
}

int secret_parse_text(const char *value, void *target, const char **reason) {
        char **text = target;

        *reason = "the value must not be empty";
        if (!*value)
                return -EINVAL;
        *text = strdup(value);
        return *text ? 0 : -ENOMEM;
}

size_t secret_read(const char *path, char *buffer, size_t size) {
        ssize_t n = read_file(AT_FDCWD, path, 0, buffer, size);

        return n < 0 ? 0 : (size_t) n;
}

int secret_parse_file(const char *path, const char *name, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error) {
        char text[16 * 1024];
        size_t n = secret_read(path, text, sizeof(text));
        int r = n == sizeof(text) ? conf_refuse(ret_error, name, 0, "has %zu bytes or more", sizeof(text))
                                  : conf_parse(name, text, n, items, n_items, userdata, ret_error);

        explicit_bzero(text, sizeof(text));
        return r;
}
