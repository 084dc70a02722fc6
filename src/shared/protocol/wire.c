/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/wire.h"

#include <endian.h>
#include <sys/socket.h>

/* The 176-byte packet */
enum {
        PACKET_ACTION = 0,
        PACKET_HASH = 1,
        PACKET_ADDRLEN = 2,
        PACKET_FLAGS = 3,
        PACKET_TARGET = 4,
        PACKET_ADDRESS = 68,
        PACKET_ADDRESS_SIZE = 28,
        PACKET_PORT = 96,
        PACKET_RANDOM = 98,
        PACKET_SEQNO = 104,
        PACKET_FAMILY = 108,
};

/* The 74-byte frame */
enum {
        FRAME_MAGIC = 0,
        FRAME_ACTION = 4,
        FRAME_FLAGS = 5,
        FRAME_TARGET = 6,
        FRAME_SEQNO = 70,
};

/* A list record */
enum {
        RECORD_NAME = 0,
        RECORD_UUID = 64,
        RECORD_STATE = 128,
};

enum { TARGET_FIELD = WIRE_TARGET_MAX + 1 };

/* Linux's values, on whatever system this is compiled. */
enum { WIRE_AF_INET = 2, WIRE_AF_INET6 = 10 };

static const uint8_t magic[4] = { 0x61, 0x62, 0x62, 0x61 };

static bool all_zero(const uint8_t *p, size_t n) {
        for (size_t i = 0; i < n; i++)
                if (p[i] != 0)
                        return false;
        return true;
}

/* A valid name field is text, followed by nothing but zeros. */
static int decode_target(
        const uint8_t field[static TARGET_FIELD], Action action, char ret[static TARGET_FIELD]) {
        size_t n = strnlen((const char *) field, TARGET_FIELD);

        if (n > WIRE_TARGET_MAX || !all_zero(field + n, TARGET_FIELD - n) ||
                (n == 0 && action_has_target(action)) || !utf8_is_printable(field, n))
                return -EBADMSG;
        memcpy(ret, field, TARGET_FIELD);
        return 0;
}

static int decode_callback(const uint8_t packet[static WIRE_PACKET_SIZE], Request *request) {
        const uint8_t *f = packet + PACKET_FAMILY, *port = packet + PACKET_PORT;
        bool little = f[0] != 0; /* the guest's byte order */
        uint8_t family = little ? f[0] : f[3];
        size_t size = family == WIRE_AF_INET ? 4 : 16;

        request->port = little ? (uint16_t) (port[0] | port[1] << 8) : (uint16_t) (port[1] | port[0] << 8);
        if ((family != WIRE_AF_INET && family != WIRE_AF_INET6) || !all_zero(little ? f + 1 : f, 3) ||
                packet[PACKET_ADDRLEN] != size || request->port == 0 ||
                !all_zero(packet + PACKET_ADDRESS + size, PACKET_ADDRESS_SIZE - size))
                return -EBADMSG;
        request->family = family == WIRE_AF_INET ? AF_INET : AF_INET6;
        memcpy(request->address, packet + PACKET_ADDRESS, size);
        return 0;
}

static bool hash_is_known(unsigned h) {
        return h < _HASH_MAX || h == HASH_FX2;
}

bool wire_is_unsigned(const uint8_t packet[static WIRE_PACKET_SIZE]) {
        return packet[PACKET_HASH] == HASH_NONE;
}

int wire_decode_packet(const uint8_t packet[static WIRE_PACKET_SIZE], WireKind kind, Request *ret) {
        Request request = { .family = AF_UNSPEC };
        bool fx2 = packet[PACKET_FLAGS] & WIRE_FLAG_FX2;

        if (packet[PACKET_ACTION] >= _ACTION_MAX || !hash_is_known(packet[PACKET_HASH]) ||
                packet[PACKET_FLAGS] & ~(WIRE_FLAG_UUID | WIRE_FLAG_FX2) ||
                wire_is_unsigned(packet) != (kind == WIRE_UNSIGNED) ||
                (fx2 ? kind == WIRE_UNSIGNED : packet[PACKET_HASH] == HASH_FX2))
                return -EBADMSG;
        if (kind == WIRE_UNSIGNED &&
                (!all_zero(packet + PACKET_RANDOM, 6) || !all_zero(packet + WIRE_MAC_OFFSET, WIRE_MAC_SIZE)))
                return -EBADMSG;
        request.action = (Action) packet[PACKET_ACTION];
        request.hash = (HashType) packet[PACKET_HASH];
        request.flags = packet[PACKET_FLAGS];
        if (decode_target(packet + PACKET_TARGET, request.action, request.target) < 0)
                return -EBADMSG;
        memcpy(request.random, packet + PACKET_RANDOM, sizeof(request.random));
        memcpy(request.seqno, packet + PACKET_SEQNO, sizeof(request.seqno));
        if (kind == WIRE_MULTICAST) {
                if (decode_callback(packet, &request) < 0)
                        return -EBADMSG;
        } else if (packet[PACKET_ADDRLEN] != 0 || !all_zero(packet + PACKET_ADDRESS, PACKET_ADDRESS_SIZE) ||
                   !all_zero(packet + PACKET_PORT, 2) || !all_zero(packet + PACKET_FAMILY, 4))
                return -EBADMSG;
        *ret = request;
        return 0;
}

int wire_encode_packet(const Request *request, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]) {
        uint8_t packet[WIRE_PACKET_SIZE] = {};
        Request back;

        packet[PACKET_ACTION] = (uint8_t) request->action;
        packet[PACKET_HASH] = (uint8_t) request->hash;
        packet[PACKET_FLAGS] = request->flags;
        memcpy(packet + PACKET_TARGET, request->target, strnlen(request->target, sizeof(request->target)));
        memcpy(packet + PACKET_RANDOM, request->random, sizeof(request->random));
        memcpy(packet + PACKET_SEQNO, request->seqno, sizeof(request->seqno));
        if (kind == WIRE_MULTICAST) {
                size_t size = request->family == AF_INET ? 4 : 16;

                if (request->family != AF_INET && request->family != AF_INET6)
                        return -EINVAL;
                packet[PACKET_ADDRLEN] = (uint8_t) size;
                memcpy(packet + PACKET_ADDRESS, request->address, size);
                packet[PACKET_PORT] = (uint8_t) request->port;
                packet[PACKET_PORT + 1] = (uint8_t) (request->port >> 8);
                packet[PACKET_FAMILY] = request->family == AF_INET ? WIRE_AF_INET : WIRE_AF_INET6;
        }
        if ((unsigned) request->action >= _ACTION_MAX || !hash_is_known(request->hash) ||
                wire_decode_packet(packet, kind, &back) < 0)
                return -EINVAL;
        memcpy(ret, packet, sizeof(packet));
        return 0;
}

int wire_decode_serial(const uint8_t frame[static WIRE_SERIAL_SIZE], Request *ret) {
        Request request = { .family = AF_UNSPEC };

        if (memcmp(frame + FRAME_MAGIC, magic, sizeof(magic)) != 0 || frame[FRAME_ACTION] >= _ACTION_MAX ||
                (frame[FRAME_FLAGS] & ~WIRE_FLAG_UUID))
                return -EBADMSG;
        request.action = (Action) frame[FRAME_ACTION];
        request.flags = frame[FRAME_FLAGS];
        if (decode_target(frame + FRAME_TARGET, request.action, request.target) < 0)
                return -EBADMSG;
        memcpy(request.seqno, frame + FRAME_SEQNO, sizeof(request.seqno));
        *ret = request;
        return 0;
}

int wire_encode_serial(const Request *request, uint8_t ret[static WIRE_SERIAL_SIZE]) {
        uint8_t frame[WIRE_SERIAL_SIZE] = {};
        Request back;

        memcpy(frame + FRAME_MAGIC, magic, sizeof(magic));
        frame[FRAME_ACTION] = (uint8_t) request->action;
        frame[FRAME_FLAGS] = request->flags;
        memcpy(frame + FRAME_TARGET, request->target, strnlen(request->target, sizeof(request->target)));
        memcpy(frame + FRAME_SEQNO, request->seqno, sizeof(request->seqno));
        if ((unsigned) request->action >= _ACTION_MAX || wire_decode_serial(frame, &back) < 0)
                return -EINVAL;
        memcpy(ret, frame, sizeof(frame));
        return 0;
}

bool wire_seqno_may_be_clock(const uint8_t seqno[static 4]) {
        uint32_t number;

        memcpy(&number, seqno, sizeof(number));
        return le32toh(number) < USEC_PER_SEC || be32toh(number) < USEC_PER_SEC;
}

void wire_encode_serial_reply(Reply reply, uint8_t ret[static WIRE_SERIAL_REPLY_SIZE]) {
        memcpy(ret, magic, sizeof(magic));
        ret[sizeof(magic)] = (uint8_t) reply;
}

int wire_decode_serial_reply(const uint8_t bytes[static WIRE_SERIAL_REPLY_SIZE], uint8_t *ret) {
        if (memcmp(bytes, magic, sizeof(magic)) != 0)
                return -EBADMSG;
        *ret = bytes[sizeof(magic)];
        return 0;
}

int wire_encode_record(const Record *record, uint8_t ret[static WIRE_RECORD_SIZE]) {
        size_t name = strnlen(record->name, WIRE_TARGET_MAX), uuid = strnlen(record->uuid, WIRE_UUID_SIZE);

        if (name == 0 && uuid == 0)
                return -EINVAL;
        memset(ret, 0, WIRE_RECORD_SIZE);
        memcpy(ret + RECORD_NAME, record->name, name);
        memcpy(ret + RECORD_UUID, record->uuid, uuid);
        ret[RECORD_STATE] = record->state;
        return 0;
}

/* Returns the length of a name without a last character that was truncated at WIRE_TARGET_MAX. */
static size_t without_half_character(const uint8_t *name, size_t n) {
        size_t lead = n;

        if (n < WIRE_TARGET_MAX)
                return n;
        while (lead > 0 && n - lead < 3 && (name[lead - 1] & 0xc0) == 0x80)
                lead--;
        if (lead == 0 || name[lead - 1] < 0xc2 || name[lead - 1] > 0xf4 ||
                utf8_char_length(name + lead - 1, n - lead + 1) != 0)
                return n;
        return lead - 1;
}

int wire_decode_record(const uint8_t bytes[static WIRE_RECORD_SIZE], Record *ret) {
        const uint8_t *name = bytes + RECORD_NAME, *uuid = bytes + RECORD_UUID;
        size_t n_name = strnlen((const char *) name, WIRE_TARGET_MAX);
        size_t n_uuid = strnlen((const char *) uuid, WIRE_TARGET_MAX);
        Record record = { .state = bytes[RECORD_STATE] };

        /* fence_virtd 4.12 leaves the last byte of both fields and of the record uninitialised. */
        if (!all_zero(name + n_name, WIRE_TARGET_MAX - n_name) ||
                !all_zero(uuid + n_uuid, WIRE_TARGET_MAX - n_uuid))
                return -EBADMSG;
        if (n_name == 0 && n_uuid == 0)
                return all_zero(bytes, WIRE_RECORD_SIZE) ? 0 : -EBADMSG;
        if (n_uuid > WIRE_UUID_SIZE || !utf8_is_printable(uuid, n_uuid))
                return -EBADMSG;
        n_name = without_half_character(name, n_name);
        memcpy(record.name, name, n_name);
        memcpy(record.uuid, uuid, n_uuid);
        utf8_make_printable(record.name, n_name); /* names are printed to a terminal */
        *ret = record;
        return 1;
}

bool wire_looks_like_packet(const uint8_t challenge[static WIRE_CHALLENGE_SIZE]) {
        uint8_t addrlen = challenge[PACKET_ADDRLEN];

        return challenge[PACKET_ACTION] <= 8 && challenge[PACKET_HASH] >= HASH_SHA1 &&
               challenge[PACKET_HASH] <= HASH_SHA512 && (addrlen == 0 || addrlen == 4 || addrlen == 16) &&
               (challenge[PACKET_FLAGS] & ~(WIRE_FLAG_UUID | WIRE_FLAG_FX2)) == 0;
}

static const char *const hash_names[_HASH_MAX] = {
        [HASH_NONE] = "none",
        [HASH_SHA1] = "sha1",
        [HASH_SHA256] = "sha256",
        [HASH_SHA512] = "sha512",
};

const char *hash_type_to_string(HashType h) {
        return (unsigned) h < _HASH_MAX ? hash_names[h] : NULL;
}

int hash_type_from_string(const char *s, HashType *ret) {
        for (unsigned i = 0; i < _HASH_MAX; i++)
                if (streq(s, hash_names[i])) {
                        *ret = (HashType) i;
                        return 0;
                }
        return -EINVAL;
}

static const char fx2_sentinel[8] = { 'f', 'x', '2', 'g', 'u', 'e', 's', 't' };

void wire_fx2_challenge(
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE], uint8_t ret[static WIRE_CHALLENGE_SIZE]) {
        memcpy(ret, fx2_sentinel, sizeof(fx2_sentinel));
        memcpy(ret + sizeof(fx2_sentinel), random, WIRE_FX2_RANDOM_SIZE);
}

bool wire_is_fx2_challenge(const uint8_t challenge[static WIRE_CHALLENGE_SIZE]) {
        return memcmp(challenge, fx2_sentinel, sizeof(fx2_sentinel)) == 0;
}

bool wire_target_is_valid(const char *s) {
        size_t n = strnlen(s, WIRE_TARGET_MAX + 1);

        return n > 0 && n <= WIRE_TARGET_MAX && utf8_is_printable((const uint8_t *) s, n);
}

bool wire_is_uuid(const char *s) {
        for (size_t i = 0; i < WIRE_UUID_SIZE; i++) {
                bool dash = i == 8 || i == 13 || i == 18 || i == 23;
                bool hex = (s[i] >= '0' && s[i] <= '9') || (s[i] >= 'a' && s[i] <= 'f') ||
                           (s[i] >= 'A' && s[i] <= 'F');

                if (dash ? s[i] != '-' : !hex) /* also stops at a NUL */
                        return false;
        }
        return s[WIRE_UUID_SIZE] == '\0';
}
