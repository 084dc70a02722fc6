/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the input as /proc/net/igmp, and as the result of checking a file with passwords. */

#include "basic/text-file.h"
#include "conf/secret-file.h"
#include "fuzz.h"
#include "health/sources/links.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        ConfError error = {};

        if (*text) {
                _cleanup_(fclosep) FILE *f = fmemopen(text, strlen(text), "r");

                check(f);
                check(!igmp_has_group(f, 2, (struct in_addr){ 0xc0000e1 }) || strchr(text, '\t'));
        }

        if (secret_file_parse_error(text, &error))
                check(fuzz_is_printable(error.message, sizeof(error.message)));
        return 0;
}
