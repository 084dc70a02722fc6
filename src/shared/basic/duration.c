/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/duration.h"

#define MINUTE (60 * USEC_PER_SEC)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
#define WEEK   (7 * DAY)

enum { WHOLE_DIGITS_MAX = 11, FRACTION_DIGITS_MAX = 6 };

/* 0 for an unknown name. */
static uint64_t find_unit(const char *name, size_t length) {
        static const struct {
                const char *name;
                uint64_t usec;
        } units[] = { { "us", 1 }, { "ms", USEC_PER_MSEC }, { "s", USEC_PER_SEC }, { "m", MINUTE },
                { "min", MINUTE }, { "h", HOUR }, { "hour", HOUR }, { "hours", HOUR }, { "d", DAY },
                { "day", DAY }, { "days", DAY }, { "w", WEEK }, { "week", WEEK }, { "weeks", WEEK } };

        for (size_t i = 0; i < ELEMENTSOF(units); i++)
                if (strlen(units[i].name) == length && strncmp(name, units[i].name, length) == 0)
                        return units[i].usec;
        return 0;
}

/* Returns the rest of the text, or NULL. *ret_scale is ten to the power of the number of digits. */
static const char *take_digits(const char *text, size_t n_max, uint64_t *ret, uint64_t *ret_scale) {
        size_t n = strspn(text, "0123456789");

        if (n == 0 || n > n_max)
                return NULL;
        *ret = strtoull(text, NULL, 10);
        *ret_scale = 1;
        for (size_t i = 0; i < n; i++)
                *ret_scale *= 10;
        return text + n;
}

/* strtod() would expect the decimal point of the user's locale. */
const char *duration_take(const char *text, uint64_t default_usec, uint64_t *ret_usec) {
        uint64_t whole = 0, fraction = 0, scale = 1;

        text = take_digits(text, WHOLE_DIGITS_MAX, &whole, &scale);
        if (text && *text == '.')
                text = take_digits(text + 1, FRACTION_DIGITS_MAX, &fraction, &scale);
        if (!text)
                return NULL;
        text += strspn(text, " \t");
        size_t length = strcspn(text, " ");
        uint64_t unit = length > 0 ? find_unit(text, length) : default_usec;
        if (unit == 0)
                return NULL;
        *ret_usec = whole < UINT64_MAX / unit ? whole * unit + fraction * unit / scale : UINT64_MAX;
        return text + length;
}
