/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "criterion.h"

typedef struct RunnerParameters {
        char *first;
        size_t size, count;
} RunnerParameters;

#define cr_make_param_array(type, array, n) ((RunnerParameters){ (char *) (array), sizeof(type), n })

#define ParameterizedTestParameters(s, n) static RunnerParameters s##_##n##_parameters(void)

#define ParameterizedTest(declaration, s, n, ...)                  \
        static void s##_##n##_body(declaration);                   \
        static void s##_##n##_call(void *parameter) {              \
                s##_##n##_body(parameter);                         \
        }                                                          \
        RUNNER_AT_START(s##_##n) {                                 \
                RunnerParameters p = s##_##n##_parameters();       \
                for (size_t i = 0; i < p.count; i++)               \
                        runner_add((RunnerCase){ .suite = #s,      \
                                .name = #n,                        \
                                .body_with = s##_##n##_call,       \
                                .parameter = p.first + i * p.size, \
                                __VA_ARGS__ });                    \
        }                                                          \
        static void s##_##n##_body(declaration)
