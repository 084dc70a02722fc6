/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Logs to stderr, with the <N> prefix of sd-daemon(3) if that is the journal. For request decisions, see audit.h. */

#include "basic/base.h"

#include <syslog.h>

/* Writes one line. Unprintable bytes become '?', which prevents log injection. Preserves errno. */
void log_full(int level, const char *format, ...) _printf_(2, 3);

/* The same with |error| for %m. Returns -|error|. */
int log_full_errno(int level, int error, const char *format, ...) _printf_(3, 4);

/* Messages above this level are dropped. The default is LOG_INFO. */
void log_set_max_level(int level);

#define log_error(...)   log_full(LOG_ERR, __VA_ARGS__)
#define log_warning(...) log_full(LOG_WARNING, __VA_ARGS__)
#define log_notice(...)  log_full(LOG_NOTICE, __VA_ARGS__)
#define log_info(...)    log_full(LOG_INFO, __VA_ARGS__)
#define log_debug(...)   log_full(LOG_DEBUG, __VA_ARGS__)

#define log_error_errno(e, ...)   log_full_errno(LOG_ERR, e, __VA_ARGS__)
#define log_warning_errno(e, ...) log_full_errno(LOG_WARNING, e, __VA_ARGS__)
