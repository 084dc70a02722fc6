/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Formats messages for fields of a fixed size. */

#include "basic/base.h"

#include <stdarg.h>

/* Like snprintf(), but text that does not fit loses its middle, marked by "...": an error message begins with the
 * operation and ends with the cause. Never splits a UTF-8 character. size must be at least 16. */
void ellipsize(char *buffer, size_t size, const char *format, ...) _printf_(3, 4);
void ellipsize_v(char *buffer, size_t size, const char *format, va_list ap) _printf_(3, 0);
