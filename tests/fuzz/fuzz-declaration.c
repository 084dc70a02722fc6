/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the text of a declaration. What could be read of it is the same after formatting and parsing it. */

#include "fuzz.h"
#include "policy/declaration.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = fuzz_take_string(&data, &size), *saved = NULL, *again = NULL;
        _cleanup_(declaration_done) Declaration first = {}, second = {};
        int r = declaration_parse(text, &first);

        check(r == 0 || r == -EBADMSG);
        check(declaration_format(&first, &saved) == 0);
        check(declaration_parse(saved, &second) == 0 && declaration_format(&second, &again) == 0);
        check(strcmp(saved, again) == 0);
        return 0;
}
