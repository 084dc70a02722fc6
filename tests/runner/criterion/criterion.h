/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The part of Criterion's interface that tests/unit uses, for processors that Criterion does not support. */

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A case, or with no name the defaults of its suite. */
typedef struct RunnerCase {
        const char *suite, *name;
        void (*body)(void);
        void (*body_with)(void *parameter);
        void *parameter;
        void (*init)(void), (*fini)(void);
        int signal; /* the case passes only if this signal ends it */
        unsigned timeout; /* unused: the limit of meson catches a hang */
} RunnerCase;

void runner_add(RunnerCase c);
void runner_fail(const char *file, int line, const char *condition, const char *format, ...)
        __attribute__((format(printf, 4, 5)));
[[noreturn]] void runner_end_case(void);

#define RUNNER_AT_START(id) __attribute__((constructor)) static void runner_add_##id(void)

#define TestSuite(s, ...)                                             \
        RUNNER_AT_START(s) {                                          \
                runner_add((RunnerCase){ .suite = #s, __VA_ARGS__ }); \
        }                                                             \
        struct RunnerCase

#define Test(s, n, ...)                                                                                   \
        static void s##_##n##_body(void);                                                                 \
        RUNNER_AT_START(s##_##n) {                                                                        \
                runner_add((RunnerCase){ .suite = #s, .name = #n, .body = s##_##n##_body, __VA_ARGS__ }); \
        }                                                                                                 \
        static void s##_##n##_body(void)

#define cr_expect(c, ...) ((c) ? (void) 0 : runner_fail(__FILE__, __LINE__, #c, " " __VA_ARGS__))
#define cr_assert(c, ...) \
        ((c) ? (void) 0 : (runner_fail(__FILE__, __LINE__, #c, " " __VA_ARGS__), runner_end_case()))
#define cr_assert_fail(...) cr_assert(false, __VA_ARGS__)

#define cr_expect_not(a, ...)           cr_expect(!(a), __VA_ARGS__)
#define cr_expect_null(a, ...)          cr_expect((a) == NULL, __VA_ARGS__)
#define cr_expect_not_null(a, ...)      cr_expect((a) != NULL, __VA_ARGS__)
#define cr_expect_eq(a, b, ...)         cr_expect((a) == (b), __VA_ARGS__)
#define cr_expect_neq(a, b, ...)        cr_expect((a) != (b), __VA_ARGS__)
#define cr_expect_lt(a, b, ...)         cr_expect((a) < (b), __VA_ARGS__)
#define cr_expect_leq(a, b, ...)        cr_expect((a) <= (b), __VA_ARGS__)
#define cr_expect_gt(a, b, ...)         cr_expect((a) > (b), __VA_ARGS__)
#define cr_expect_geq(a, b, ...)        cr_expect((a) >= (b), __VA_ARGS__)
#define cr_expect_str_eq(a, b, ...)     cr_expect(strcmp(a, b) == 0, __VA_ARGS__)
#define cr_expect_str_neq(a, b, ...)    cr_expect(strcmp(a, b) != 0, __VA_ARGS__)
#define cr_expect_str_empty(a, ...)     cr_expect((a)[0] == '\0', __VA_ARGS__)
#define cr_expect_str_not_empty(a, ...) cr_expect((a)[0] != '\0', __VA_ARGS__)
#define cr_expect_arr_eq(a, b, n, ...)  cr_expect(memcmp(a, b, n) == 0, __VA_ARGS__)
#define cr_expect_arr_neq(a, b, n, ...) cr_expect(memcmp(a, b, n) != 0, __VA_ARGS__)

#define cr_assert_not(a, ...)           cr_assert(!(a), __VA_ARGS__)
#define cr_assert_null(a, ...)          cr_assert((a) == NULL, __VA_ARGS__)
#define cr_assert_not_null(a, ...)      cr_assert((a) != NULL, __VA_ARGS__)
#define cr_assert_eq(a, b, ...)         cr_assert((a) == (b), __VA_ARGS__)
#define cr_assert_neq(a, b, ...)        cr_assert((a) != (b), __VA_ARGS__)
#define cr_assert_lt(a, b, ...)         cr_assert((a) < (b), __VA_ARGS__)
#define cr_assert_leq(a, b, ...)        cr_assert((a) <= (b), __VA_ARGS__)
#define cr_assert_gt(a, b, ...)         cr_assert((a) > (b), __VA_ARGS__)
#define cr_assert_geq(a, b, ...)        cr_assert((a) >= (b), __VA_ARGS__)
#define cr_assert_str_eq(a, b, ...)     cr_assert(strcmp(a, b) == 0, __VA_ARGS__)
#define cr_assert_str_neq(a, b, ...)    cr_assert(strcmp(a, b) != 0, __VA_ARGS__)
#define cr_assert_str_empty(a, ...)     cr_assert((a)[0] == '\0', __VA_ARGS__)
#define cr_assert_str_not_empty(a, ...) cr_assert((a)[0] != '\0', __VA_ARGS__)
#define cr_assert_arr_eq(a, b, n, ...)  cr_assert(memcmp(a, b, n) == 0, __VA_ARGS__)
#define cr_assert_arr_neq(a, b, n, ...) cr_assert(memcmp(a, b, n) != 0, __VA_ARGS__)
