/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf.h"

#include <string.h>
#include <strings.h>

int conf_parse_bool(const char *value, void *target, const char **reason) {
        static const char *const words[][2] = { { "no", "yes" }, { "false", "true" }, { "off", "on" },
                { "0", "1" } };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                for (int k = 0; k < 2; k++)
                        if (strcasecmp(value, words[i][k]) == 0) {
                                *(bool *) target = k == 1;
                                return 0;
                        }
        *reason = "expected yes or no";
        return -EINVAL;
}

char **strv_free(char **l) {
        for (char **i = l; i && *i; i++)
                free(*i);
        free(l);
        return NULL;
}

int conf_parse_sec(const char *value, void *target, const char **reason) {
        static const struct {
                const char *suffix;
                uint64_t usec;
        } units[] = {
                { "", USEC_PER_SEC },
                { "s", USEC_PER_SEC },
                { "ms", USEC_PER_MSEC },
                { "us", 1 },
                { "min", 60 * USEC_PER_SEC },
        };
        size_t whole = strspn(value, "0123456789"), fraction = 0;
        uint64_t n = 0, scale = 1;

        *reason = "expected a number of seconds, as in 5, 0.5, 500ms or 2min";
        if (whole == 0 || whole > 9)
                return -EINVAL;
        if (value[whole] == '.')
                fraction = 1 + strspn(value + whole + 1, "0123456789");
        if (fraction == 1 || fraction > 7)
                return -EINVAL;
        /* strtod() would expect the decimal point of the user's locale */
        for (size_t i = 0; i < whole + fraction; i++) {
                if (value[i] == '.')
                        continue;
                n = n * 10 + (uint64_t) (value[i] - '0');
                if (i > whole)
                        scale *= 10;
        }
        const char *unit = value + whole + fraction;
        unit += strspn(unit, " \t");
        for (size_t i = 0; i < ELEMENTSOF(units); i++)
                if (strcmp(unit, units[i].suffix) == 0) {
                        /* in two steps, because 15 digits times 6e7 could exceed 2^64 */
                        *(uint64_t *) target = n / scale * units[i].usec + n % scale * units[i].usec / scale;
                        return 0;
                }
        return -EINVAL;
}

int conf_parse_unsigned(const char *value, void *target, const char **reason) {
        size_t digits = strspn(value, "0123456789");

        if (digits == 0 || digits > 9 || value[digits] != '\0') {
                *reason = "expected a number";
                return -EINVAL;
        }
        *(unsigned *) target = (unsigned) strtoul(value, NULL, 10);
        return 0;
}
