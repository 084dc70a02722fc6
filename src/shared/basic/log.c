/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "basic/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>

static int max_level = LOG_INFO;

static const char *const level_names[] = {
        [LOG_EMERG] = "emerg",
        [LOG_ALERT] = "alert",
        [LOG_CRIT] = "crit",
        [LOG_ERR] = "err",
        [LOG_WARNING] = "warning",
        [LOG_NOTICE] = "notice",
        [LOG_INFO] = "info",
        [LOG_DEBUG] = "debug",
};

void log_set_max_level(int level) {
        max_level = level;
}

int log_get_max_level(void) {
        return max_level;
}

int log_mute_warnings(void) {
        return TAKE(max_level, max_level < LOG_ERR ? max_level : LOG_ERR);
}

const char *log_level_to_string(int level) {
        return level >= LOG_EMERG && level <= LOG_DEBUG ? level_names[level] : NULL;
}

int log_level_from_string(const char *text) {
        for (int level = LOG_EMERG; level <= LOG_DEBUG; level++)
                if (streq(text, level_names[level]) || (text[0] == '0' + level && !text[1]))
                        return level;
        return -EINVAL;
}

/* Newer versions of systemd accept a list, whose entries "TARGET:LEVEL" concern log targets that we do not have. */
void log_parse_environment(void) {
        const char *value = getenv(LOG_LEVEL_VARIABLE);
        _cleanup_free_ char *list = value ? strdup(value) : NULL;

        for (char *rest = list, *word; (word = strsep(&rest, ","));) {
                int level = log_level_from_string(word);

                if (level >= 0)
                        max_level = level;
                else if (word[0] && !strchr(word, ':'))
                        log_warning("Ignoring the log level \"%s\" in $" LOG_LEVEL_VARIABLE
                                    ": expected " LOG_LEVEL_CHOICES ".",
                                word);
        }
        (void) unsetenv(LOG_LEVEL_VARIABLE);
}

/* $JOURNAL_STREAM is "device:inode" of the original stderr: systemd.exec(5). */
bool log_is_to_journal(void) {
        const char *e = getenv("JOURNAL_STREAM");
        unsigned long long device, inode;
        struct stat st;

        return e && sscanf(e, "%llu:%llu", &device, &inode) == 2 && fstat(STDERR_FILENO, &st) >= 0 &&
               st.st_dev == device && st.st_ino == inode;
}

/* Never blocks: the line is dropped if journald hangs. */
static void write_line(const char *line, size_t size) {
        if (send(STDERR_FILENO, line, size, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno == ENOTSOCK &&
                write(STDERR_FILENO, line, size) < 0) {
                /* there is nowhere to report this */
        }
}

_printf_(3, 0) static void log_internal(int level, int error, const char *format, va_list ap) {
        char line[2048];
        int saved = errno;

        int n = log_is_to_journal() ? snprintf(line, sizeof(line), "<%d>", level) : 0;
        errno = error;
        int k = vsnprintf(line + n, sizeof(line) - (size_t) n - 1, format, ap);
        n += k < 0 ? 0 : k;
        if ((size_t) n > sizeof(line) - 2)
                n = sizeof(line) - 2;
        utf8_make_printable(line, (size_t) n);
        line[n++] = '\n';
        write_line(line, (size_t) n);
        errno = saved;
}

void log_unfiltered(int level, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        log_internal(level, errno, format, ap);
        va_end(ap);
}

void log_full(int level, const char *format, ...) {
        va_list ap;

        if (level > max_level)
                return;
        va_start(ap, format);
        log_internal(level, errno, format, ap);
        va_end(ap);
}

int log_full_errno(int level, int error, const char *format, ...) {
        va_list ap;

        if (level > max_level)
                return -abs(error);
        va_start(ap, format);
        log_internal(level, abs(error), format, ap);
        va_end(ap);
        return -abs(error);
}
