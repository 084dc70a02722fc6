/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cib-text.h"

#include <stdio.h>

bool cib_read_attribute(const char *element, const char *prefix, char ret[static CIB_TEXT_SIZE]) {
        const char *found = memmem(element, strcspn(element, ">"), prefix, strlen(prefix));

        if (!found)
                return false;
        found += strlen(prefix);
        (void) snprintf(ret, CIB_TEXT_SIZE, "%.*s", (int) strcspn(found, "\""), found);
        return true;
}

bool cib_is_option(const char *name, const char *suffix) {
        return (starts_with(name, "stonith-") || starts_with(name, "fencing-")) &&
               streq(strchr(name, '-') + 1, suffix);
}
