/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the file of the sightings. Whatever loads is valid and can be printed, and is saved without loss. */

#include "fuzz.h"
#include "request/sightings-store.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(sightings_done) Sightings all = {}, again = {};
        _cleanup_free_ char *text = fuzz_take_string(&data, &size);
        char description[SIGHTING_TEXT_SIZE];

        (void) sightings_parse(text, &all);
        for (size_t i = 0; i < all.n; i++) {
                check(sighting_is_valid(&all.list[i]));
                sighting_describe(&all.list[i], description);
                check(fuzz_is_printable(description, sizeof(description)));
        }
        _cleanup_free_ char *first = sightings_format(&all);
        check(first && sightings_parse(first, &again) == 0 && again.n == all.n);
        _cleanup_free_ char *second = sightings_format(&again);
        check(second && streq(first, second));
        return 0;
}
