/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as /proc/net/igmp, and as what our programs print for each other: the result of checking a file with
 * passwords, and a configuration error, which is followed by a NUL and the file. */

#include "doctor/interfaces.h"
#include "doctor/misspelling.h"
#include "fuzz.h"
#include "secret-file.h"
#include "text-file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *file = fuzz_take_string(&data, &size);
        ConfError error = {};
        Misspelling m;

        if (*text) {
                _cleanup_(fclosep) FILE *f = fmemopen(text, strlen(text), "r");

                check(f);
                check(!igmp_has_group(f, 2, (struct in_addr){ 0xc0000e1 }) || strchr(text, '\t'));
        }

        if (misspelling_find(file, text, &m))
                check(m.start <= m.end && m.end <= strlen(file) && strstr(text, m.right.name));

        if (secret_file_parse_error(text, &error))
                check(fuzz_is_printable(error.message, sizeof(error.message)));
        return 0;
}
