/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/text-file.h"

#include "basic/file-io.h"

#include <sys/stat.h>

enum { TEXT_FILE_MAX = 256 * 1024 * 1024 };

int text_read(int fd, size_t max, char **ret) {
        struct stat st;

        if (fstat(fd, &st) < 0)
                return errno > 0 ? -errno : -EIO;
        if (!S_ISREG(st.st_mode) || (uint64_t) st.st_size > max)
                return -EBADMSG;
        _cleanup_free_ char *text = calloc(1, (size_t) st.st_size + 1);
        if (!text)
                return -ENOMEM;
        if (read_all(fd, text, (size_t) st.st_size) != st.st_size || strlen(text) != (size_t) st.st_size)
                return -EBADMSG;
        *ret = TAKE(text, NULL);
        return 0;
}

int text_file_read(const char *path, char **ret) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, O_NOFOLLOW);

        return fd < 0 ? fd : text_read(fd, TEXT_FILE_MAX, ret);
}

int text_file_write(const char *path, const char *text, bool durable) {
        const FileContents c = { .bytes = text, .size = strlen(text), .durable = durable };

        return write_file_atomic(path, &c);
}

int text_stream_close(FILE *f) {
        bool failed = ferror(f);

        return fclose(f) != 0 || failed ? -ENOMEM : 0;
}

bool text_has_line(const char *text, const char *prefix, const char *value) {
        size_t n_prefix = strlen(prefix), n_value = strlen(value);

        while (*text) {
                size_t n = strcspn(text, "\n");

                if (n == n_prefix + n_value && memcmp(text, prefix, n_prefix) == 0 &&
                        memcmp(text + n_prefix, value, n_value) == 0)
                        return true;
                text += n + (text[n] == '\n');
        }
        return false;
}

bool text_take_number(char **p, uint64_t max, uint64_t *ret) {
        if (**p < '0' || **p > '9')
                return false;
        errno = 0;
        *ret = strtoull(*p, p, 10);
        if (errno != 0 || *ret > max || (**p != ' ' && **p != '\0'))
                return false;
        *p += **p == ' ';
        return true;
}

bool text_take_numbers(char **text, const uint64_t *limits, size_t n, uint64_t *ret) {
        for (size_t i = 0; i < n; i++)
                if (!*text || !text_take_number(text, limits[i], &ret[i]))
                        return false;
        return true;
}
