/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Basic macros, clocks, strings, arrays and cleanup helpers. A variable with a cleanup attribute owns its value; TAKE() moves it. */

#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ELEMENTSOF(x)  (sizeof(x) / sizeof((x)[0]))
#define _cleanup_(f)   __attribute__((cleanup(f)))
#define _printf_(a, b) __attribute__((format(printf, a, b)))

/* Returns the value of a variable, and leaves `empty` there: return TAKE(p, NULL); */
#define TAKE(var, empty)                    \
        ({                                  \
                typeof(var) _taken = (var); \
                (var) = (empty);            \
                _taken;                     \
        })

/* DEFINE_CLEANUP(Peer *, peer_free) defines peer_freep() for _cleanup_(). */
#define DEFINE_CLEANUP(type, func)                    \
        static inline void func##p(typeof(type) *p) { \
                if (*p)                               \
                        func(*p);                     \
        }

#define USEC_PER_SEC  ((uint64_t) 1000000)
#define USEC_PER_MSEC ((uint64_t) 1000)

static inline uint64_t min_usec(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

static inline uint64_t timespec_usec(const struct timespec *t) {
        return (uint64_t) t->tv_sec * USEC_PER_SEC + (uint64_t) t->tv_nsec / 1000;
}

static inline uint64_t clock_usec(clockid_t clock) {
        struct timespec t;

        (void) clock_gettime(clock, &t);
        return timespec_usec(&t);
}

static inline uint64_t now_monotonic(void) {
        return clock_usec(CLOCK_MONOTONIC);
}

static inline uint64_t now_boottime(void) {
        return clock_usec(CLOCK_BOOTTIME);
}

static inline bool streq(const char *a, const char *b) {
        return strcmp(a, b) == 0;
}

/* libvirt writes UUIDs in lower case; operators and engines may not. */
static inline bool uuid_equal(const char *a, const char *b) {
        return strcasecmp(a, b) == 0;
}

static inline bool starts_with(const char *text, const char *prefix) {
        return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The index of the text among the words, which may have gaps; or the fallback. */
static inline size_t find_word(const char *const words[], size_t n, const char *text, size_t fallback) {
        for (size_t i = 0; i < n; i++)
                if (words[i] && streq(words[i], text))
                        return i;
        return fallback;
}

/* Truncates what does not fit. */
static inline void copy_string_sized(char *buffer, size_t size, const char *text) {
        size_t length = strlen(text), n = length < size ? length : size - 1;

        memmove(buffer, text, n);
        buffer[n] = '\0';
}

/* The same into an array. The compiler rejects a pointer. */
#define COPY_STRING(array, text) copy_string_sized((array), ELEMENTSOF(array), (text))

/* Makes room for one more element after n, in an array that only this function has allocated. Returns the array, or NULL without
 * freeing it. */
static inline void *array_grow(void *array, size_t n, size_t element_size) {
        bool is_full = (n & (n - 1)) == 0;

        return is_full ? reallocarray(array, 2 * n + 1, element_size) : array;
}

static inline void freep(void *p) {
        free(*(void **) p);
}

static inline int safe_close(int fd) {
        if (fd >= 0)
                (void) close(fd);
        return -1;
}

static inline void closep(const int *fd) {
        (void) safe_close(*fd);
}

#define _cleanup_free_  _cleanup_(freep)
#define _cleanup_close_ _cleanup_(closep)
