/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-header.h"
#include "names.h"

#include <string.h>

enum {
        METHOD_CALL = 1,
        VERSION = 1,
        ENDIAN = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 'l' : 'B', /* native */
};

typedef struct Call {
        const char *member, *signature;
        size_t n_fds;
} Call;

static const Call calls[] = {
        { "Abort", "t", 0 },
        { "Commit", "th", 1 },
        { "Open", "ha{sv}", 1 },
        { "OpenDatagram", "ayha{sv}", 1 },
        { "Prove", "tay", 0 },
        { "Report", "yha{sv}", 1 },
};

/* Codes from the D-Bus specification. */
typedef enum Field {
        FIELD_PATH = 1,
        FIELD_INTERFACE = 2,
        FIELD_MEMBER = 3,
        FIELD_SIGNATURE = 8,
        FIELD_FDS = 9,
        FIELD_MAX,
} Field;

typedef struct Fields {
        const char *texts[FIELD_MAX]; /* NUL-terminated */
        uint32_t n_fds;
        unsigned seen; /* 1 << Field */
} Fields;

typedef struct Reader {
        const uint8_t *bytes;
        size_t done, size;
} Reader;

static uint32_t number(const uint8_t *p) {
        uint32_t n;

        memcpy(&n, p, sizeof(n));
        return n;
}

/* Consumes `size` bytes. NULL if fewer are left. */
static const uint8_t *take(Reader *r, size_t size) {
        if (r->size - r->done < size)
                return NULL;
        r->done += size;
        return r->bytes + r->done - size;
}

/* Padding must be zero. */
static bool take_padding(Reader *r) {
        static const uint8_t zeros[8] = {};
        size_t size = (8 - r->done % 8) % 8;
        const uint8_t *p = take(r, size);

        return p && memcmp(p, zeros, size) == 0;
}

static bool take_text(Reader *r, size_t length, const char **ret) {
        const char *text = length < r->size ? (const char *) take(r, length + 1) : NULL;

        if (!text || memchr(text, '\0', length + 1) != text + length)
                return false;
        *ret = text;
        return true;
}

/* Reads a code, a signature of one type, and a value of that type. Code and signature take 4 bytes,
 * so a number is aligned. */
static bool take_field(Reader *r, Fields *f) {
        static const uint8_t types[FIELD_MAX] = {
                [FIELD_PATH] = 'o',
                [FIELD_INTERFACE] = 's',
                [FIELD_MEMBER] = 's',
                [FIELD_SIGNATURE] = 'g',
                [FIELD_FDS] = 'u',
        };
        const uint8_t *start = take_padding(r) ? take(r, 4) : NULL;

        if (!start || start[0] >= FIELD_MAX || f->seen & 1U << start[0])
                return false;
        uint8_t code = start[0], type = types[code];
        const uint8_t signature[] = { 1, type, 0 };
        if (!type || memcmp(start + 1, signature, sizeof(signature)) != 0)
                return false;
        f->seen |= 1U << code;
        const uint8_t *value = take(r, type == 'g' ? 1 : sizeof(uint32_t));
        if (!value)
                return false;
        if (type != 'u')
                return take_text(r, type == 'g' ? *value : number(value), &f->texts[code]);
        f->n_fds = number(value);
        return true;
}

static bool is(const Fields *f, Field code, const char *text) {
        return f->texts[code] && strcmp(f->texts[code], text) == 0;
}

size_t bus_header_message_size(const uint8_t header[static BUS_HEADER_SIZE], size_t max) {
        uint32_t body = number(header + 4), serial = number(header + 8), fields = number(header + 12);

        if (header[0] != ENDIAN || header[1] != METHOD_CALL || header[3] != VERSION || serial == 0 ||
                body == 0 || body > max || fields == 0 || fields > max)
                return 0;
        size_t size = BUS_HEADER_SIZE + (fields + 7) / 8 * 8 + body;
        return size <= max ? size : 0;
}

bool bus_header_is_call(const uint8_t *message, size_t size, size_t n_fds) {
        Reader r = { .bytes = message, .done = BUS_HEADER_SIZE, .size = size - number(message + 4) };
        size_t end = BUS_HEADER_SIZE + number(message + 12);
        Fields f = {};

        while (r.done < end)
                if (!take_field(&r, &f))
                        return false;
        if (r.done != end || !take_padding(&r) || !is(&f, FIELD_PATH, BUS_PATH) ||
                !is(&f, FIELD_INTERFACE, BUS_INTERFACE) || f.n_fds != n_fds)
                return false;
        for (size_t i = 0; i < ELEMENTSOF(calls); i++)
                if (is(&f, FIELD_MEMBER, calls[i].member))
                        return is(&f, FIELD_SIGNATURE, calls[i].signature) && n_fds == calls[i].n_fds;
        return false;
}
