/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the corosync.conf parser. Errors have a valid line number, and each node has a unique ID and a name. */

#include <string.h>

#include "conf/corosync-conf.h"
#include "protocol/wire.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = calloc(1, size + 1);
        unsigned line = 0, lines = 1;
        Nodes c = {};

        check(text);
        if (size > 0)
                memcpy(text, data, size);
        for (const char *p = text; *p; p++)
                lines += *p == '\n';
        const char *why = nodes_parse(text, &c, NULL, &line);
        check(line >= 1 && line <= lines + 1);
        check(!why || utf8_is_printable((const uint8_t *) why, strlen(why)));
        check(c.n <= ELEMENTSOF(c.list));
        for (size_t i = 0; i < c.n; i++) {
                check(c.list[i].id > 0 && c.list[i].name[0]);
                for (size_t j = 0; j < i; j++)
                        check(c.list[i].id != c.list[j].id);
        }
        return 0;
}
