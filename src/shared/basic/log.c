/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "basic/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>

static int max_level = LOG_INFO;

void log_set_max_level(int level) {
        max_level = level;
}

/* $JOURNAL_STREAM is "device:inode" of the original stderr: systemd.exec(5). */
static bool stderr_is_journal(void) {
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

        if (level > max_level)
                return;
        int n = stderr_is_journal() ? snprintf(line, sizeof(line), "<%d>", level) : 0;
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

void log_full(int level, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        log_internal(level, errno, format, ap);
        va_end(ap);
}

int log_full_errno(int level, int error, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        log_internal(level, abs(error), format, ap);
        va_end(ap);
        return -abs(error);
}
