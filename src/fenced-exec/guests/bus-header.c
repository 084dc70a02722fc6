/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/names.h"
#include "guests/bus-filter.h"

enum {
        METHOD_CALL = 1,
        VERSION = 1,
        ENDIAN = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? 'l' : 'B', /* native */
};

typedef struct KnownCall {
        const char *member, *signature;
        size_t n_fds;
} KnownCall;

static const KnownCall calls[] = {
        { "Abort", "t", 0 },
        { "Commit", "th", 1 },
        { "Open", "ha{sv}", 1 },
        { "OpenDatagram", "ayha{sv}", 1 },
        { "Prove", "tay", 0 },
        { "Report", "yha{sv}", 1 },
};

/* Codes from the D-Bus specification. */
typedef enum HeaderField {
        FIELD_PATH = 1,
        FIELD_INTERFACE = 2,
        FIELD_MEMBER = 3,
        FIELD_SIGNATURE = 8,
        FIELD_FDS = 9,
        FIELD_MAX,
} HeaderField;

typedef struct HeaderFields {
        const char *texts[FIELD_MAX]; /* NUL-terminated */
        uint32_t n_fds;
        unsigned seen; /* 1 << Field */
} HeaderFields;

typedef struct HeaderReader {
        const uint8_t *bytes;
        size_t done, size;
} HeaderReader;

static uint32_t read_u32(const uint8_t *p) {
        uint32_t n;

        memcpy(&n, p, sizeof(n));
        return n;
}

/* Consumes `size` bytes. NULL if fewer are left. */
static const uint8_t *take_bytes(HeaderReader *reader, size_t size) {
        if (reader->size - reader->done < size)
                return NULL;
        reader->done += size;
        return reader->bytes + reader->done - size;
}

/* Padding must be zero. */
static bool take_padding(HeaderReader *reader) {
        static const uint8_t zeros[8] = {};
        size_t size = (8 - reader->done % 8) % 8;
        const uint8_t *p = take_bytes(reader, size);

        return p && memcmp(p, zeros, size) == 0;
}

static bool take_text(HeaderReader *reader, size_t length, const char **ret) {
        const char *text = length < reader->size ? (const char *) take_bytes(reader, length + 1) : NULL;

        if (!text || memchr(text, '\0', length + 1) != text + length)
                return false;
        *ret = text;
        return true;
}

/* Reads a code, a signature of one type, and a value of that type. Code and signature take 4 bytes,
 * so a number is aligned. */
static bool take_field(HeaderReader *reader, HeaderFields *fields) {
        static const uint8_t types[FIELD_MAX] = {
                [FIELD_PATH] = 'o',
                [FIELD_INTERFACE] = 's',
                [FIELD_MEMBER] = 's',
                [FIELD_SIGNATURE] = 'g',
                [FIELD_FDS] = 'u',
        };
        const uint8_t *start = take_padding(reader) ? take_bytes(reader, 4) : NULL;

        if (!start || start[0] >= FIELD_MAX || fields->seen & 1U << start[0])
                return false;
        uint8_t code = start[0], type = types[code];
        const uint8_t signature[] = { 1, type, 0 };
        if (!type || memcmp(start + 1, signature, sizeof(signature)) != 0)
                return false;
        fields->seen |= 1U << code;
        const uint8_t *value = take_bytes(reader, type == 'g' ? 1 : sizeof(uint32_t));
        if (!value)
                return false;
        if (type != 'u')
                return take_text(reader, type == 'g' ? *value : read_u32(value), &fields->texts[code]);
        fields->n_fds = read_u32(value);
        return true;
}

static bool field_is(const HeaderFields *fields, HeaderField code, const char *text) {
        return fields->texts[code] && streq(fields->texts[code], text);
}

size_t bus_header_message_size(const uint8_t header[static BUS_HEADER_SIZE], size_t max) {
        uint32_t body = read_u32(header + 4), serial = read_u32(header + 8), fields = read_u32(header + 12);

        if (header[0] != ENDIAN || header[1] != METHOD_CALL || header[3] != VERSION || serial == 0 ||
                body == 0 || body > max || fields == 0 || fields > max)
                return 0;
        size_t size = BUS_HEADER_SIZE + (fields + 7) / 8 * 8 + body;
        return size <= max ? size : 0;
}

bool bus_header_is_call(const uint8_t *message, size_t size, size_t n_fds) {
        HeaderReader reader = {
                .bytes = message, .done = BUS_HEADER_SIZE, .size = size - read_u32(message + 4)
        };
        size_t end = BUS_HEADER_SIZE + read_u32(message + 12);
        HeaderFields fields = {};

        while (reader.done < end)
                if (!take_field(&reader, &fields))
                        return false;
        if (reader.done != end || !take_padding(&reader) || !field_is(&fields, FIELD_PATH, BUS_PATH) ||
                !field_is(&fields, FIELD_INTERFACE, BUS_INTERFACE) || fields.n_fds != n_fds)
                return false;
        for (size_t i = 0; i < ELEMENTSOF(calls); i++)
                if (field_is(&fields, FIELD_MEMBER, calls[i].member))
                        return field_is(&fields, FIELD_SIGNATURE, calls[i].signature) &&
                               n_fds == calls[i].n_fds;
        return false;
}
