/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Encodes and decodes the wire protocol of fence_virt. No I/O. Decoders accept only the canonical form: exact size,
 * names in printable UTF-8, and zeros in unused fields. Otherwise they return -EBADMSG and leave *ret untouched. */

#include "basic/base.h"
#include "basic/utf8.h"
#include "protocol/action.h"

enum {
        WIRE_PORT = 1229,
        WIRE_PACKET_SIZE = 176, /* request over multicast, tcp and vsock */
        WIRE_MAC_OFFSET = 112, /* the MAC covers the preceding bytes and 64 zero bytes */
        WIRE_MAC_SIZE = 64, /* shorter MACs are followed by zeros */
        WIRE_CHALLENGE_SIZE = 64,
        WIRE_FX2_RANDOM_SIZE = 56,
        WIRE_SERIAL_SIZE = 74, /* request over serial and channel */
        WIRE_SERIAL_REPLY_SIZE = 5,
        WIRE_RECORD_SIZE = 130, /* one domain of a list */
        WIRE_TARGET_MAX = 63, /* bytes of a name without its NUL */
        WIRE_UUID_SIZE = 36,
};

/* The reply byte: the agent's exit status, or the announcement of a list. */
typedef enum Reply {
        REPLY_SUCCESS = 0,
        REPLY_FAILURE = 1,
        REPLY_OFF = 2,
        REPLY_DENIED = 3,
        REPLY_LIST = 253,

        /* see extension.h */
        REPLY_PENDING = 4,
        REPLY_UNKNOWN_REQUEST = 5,
        REPLY_NODE_LIST = 251,
        REPLY_POLL = 252,
} Reply;

typedef enum HashType {
        HASH_NONE = 0,
        HASH_SHA1 = 1,
        HASH_SHA256 = 2,
        HASH_SHA512 = 3,
        _HASH_MAX, /* the types above have names, and users can choose them */
        HASH_FX2 = 0x10, /* the MAC of a key that is for FX2 only (docs/internals/fx2.md) */
} HashType;

typedef enum WireKind {
        WIRE_STREAM, /* tcp, vsock: all address fields are zero */
        WIRE_MULTICAST, /* the packet has the callback address */
        WIRE_UNSIGNED, /* vsock: like WIRE_STREAM, without hash, random bytes and MAC */
        _WIRE_KIND_MAX,
} WireKind;

enum {
        WIRE_FLAG_UUID =
                0x01, /* the target is a UUID. Hosts look at the text instead; but see extension.h */
        WIRE_FLAG_FX2 = 0x80, /* the guest speaks FX2. fence_virtd ignores this */
};

typedef struct Request {
        Action action;
        HashType hash;
        uint8_t flags;
        char target[WIRE_TARGET_MAX + 1]; /* "" for actions that need none */
        uint8_t random[6];
        uint8_t seqno[4]; /* the same in a repeated request */
        int family; /* of the callback address: AF_INET or AF_INET6, else AF_UNSPEC */
        uint8_t address[16]; /* network order; AF_INET: the first 4 bytes */
        uint16_t port; /* host order; never 0 with WIRE_MULTICAST */
} Request;

typedef struct Record {
        char name[WIRE_TARGET_MAX + 1];
        char uuid[WIRE_UUID_SIZE + 1];
        uint8_t state; /* virDomainState; agents print "on" only for 1 (running) */
} Record;

/* Accepts known flags, and the hash types SHA-1, SHA-256, SHA-512 and FX2. WIRE_UNSIGNED requires HASH_NONE. Does not
 * verify the MAC. */
[[nodiscard]] int wire_decode_packet(
        const uint8_t packet[static WIRE_PACKET_SIZE], WireKind kind, Request *ret);

/* Leaves the MAC zero. -EINVAL if the packet could not be decoded. */
int wire_encode_packet(const Request *r, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]);

/* True if the hash type is "none". Checks nothing else. */
[[nodiscard]] bool wire_is_unsigned(const uint8_t packet[static WIRE_PACKET_SIZE]);

/* A serial request has an action, flags, a target, and seqno. The other fields are zero. */
[[nodiscard]] int wire_decode_serial(const uint8_t frame[static WIRE_SERIAL_SIZE], Request *ret);
int wire_encode_serial(const Request *r, uint8_t ret[static WIRE_SERIAL_SIZE]);

/* The distribution's agent sends the microseconds of its clock as the sequence number. Ours avoids those values. */
[[nodiscard]] bool wire_seqno_may_be_clock(const uint8_t seqno[static 4]);

void wire_encode_serial_reply(Reply reply, uint8_t ret[static WIRE_SERIAL_REPLY_SIZE]);
[[nodiscard]] int wire_decode_serial_reply(const uint8_t bytes[static WIRE_SERIAL_REPLY_SIZE], uint8_t *ret);

/* -EINVAL for a record without name and UUID, which would end the list. */
int wire_encode_record(const Record *r, uint8_t ret[static WIRE_RECORD_SIZE]);

/* 1: a record. 0: the end of the list, with *ret untouched. Tolerates bytes that fence_virtd 4.12
 * leaves uninitialised. Names are made printable. */
[[nodiscard]] int wire_decode_record(const uint8_t bytes[static WIRE_RECORD_SIZE], Record *ret);

/* True if the challenge could be the start of a packet, so that responding to it would help to forge a request. */
[[nodiscard]] bool wire_looks_like_packet(const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);

/* True for 1 to 63 printable bytes. */
[[nodiscard]] bool wire_target_is_valid(const char *s);

/* True for the canonical 36-character form, in either case. */
[[nodiscard]] bool wire_is_uuid(const char *s);

/* "none", "sha1", "sha256", "sha512", or NULL. Static storage. */
const char *hash_type_to_string(HashType h);
int hash_type_from_string(const char *s, HashType *ret);

/* Builds an FX2 guest challenge: a fixed prefix and random bytes. No v1 MAC is ever computed over it. */
void wire_fx2_challenge(
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE], uint8_t ret[static WIRE_CHALLENGE_SIZE]);
[[nodiscard]] bool wire_is_fx2_challenge(const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);
