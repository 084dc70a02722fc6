/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Logs to stderr, with the <N> prefix of sd-daemon(3) if that is the journal. For the decisions and the steps of a request, see
 * audit.h and trace.h. */

#include "basic/base.h"

#include <syslog.h>

/* Writes one line. Unprintable bytes become '?', which prevents log injection. Preserves errno. */
void log_full(int level, const char *format, ...) _printf_(2, 3);

/* The same with |error| for %m. Returns -|error|. */
int log_full_errno(int level, int error, const char *format, ...) _printf_(3, 4);

/* log_full() whatever the maximum level is. */
void log_unfiltered(int level, const char *format, ...) _printf_(2, 3);

/* Messages above this level are dropped. The default is LOG_INFO. */
void log_set_max_level(int level);
int log_get_max_level(void);
/* Drops everything above LOG_ERR. Returns the previous level, which the caller restores. */
int log_mute_warnings(void);

#define LOG_LEVEL_VARIABLE "SYSTEMD_LOG_LEVEL"
#define LOG_LEVEL_CHOICES  "emerg, alert, crit, err, warning, notice, info, debug, or 0 to 7"

/* Every main() begins with this. It removes the variable, because we parse the output of child processes. */
void log_parse_environment(void);

/* The names of systemd. NULL and -EINVAL for anything else. */
const char *log_level_to_string(int level);
int log_level_from_string(const char *text);

/* Whether stderr is connected to the journal. */
bool log_is_to_journal(void);

#define log_error(...)   log_full(LOG_ERR, __VA_ARGS__)
#define log_warning(...) log_full(LOG_WARNING, __VA_ARGS__)
#define log_notice(...)  log_full(LOG_NOTICE, __VA_ARGS__)
#define log_info(...)    log_full(LOG_INFO, __VA_ARGS__)
#define log_debug(...)   log_full(LOG_DEBUG, __VA_ARGS__)

#define log_error_errno(e, ...)   log_full_errno(LOG_ERR, e, __VA_ARGS__)
#define log_warning_errno(e, ...) log_full_errno(LOG_WARNING, e, __VA_ARGS__)
