/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/message.h"

#include "little-endian.h"
#include "peers/message-layout.h"

#include <string.h>

/* Identifies the header layout. The protocol version is negotiated: see negotiation.h. */
static const uint8_t magic[8] = "FVHOST1";

static const Field head_fields[] = {
        NUMBER(MessageHeader, kind, _MESSAGE_TYPE_MAX - 1),
        BYTES(MessageHeader, from),
        BYTES(MessageHeader, to),
        NUMBER(MessageHeader, boot, UINT64_MAX),
        NUMBER(MessageHeader, incarnation, UINT64_MAX),
        NUMBER(MessageHeader, clock_usec, UINT64_MAX),
        NUMBER(MessageHeader, number, UINT64_MAX),
        NUMBER(MessageHeader, arrived_usec, UINT64_MAX),
};
static const Layout head_layout = LAYOUT(head_fields);

static void put_bytes(PeerMessage *l, const void *bytes, size_t n) {
        if (l->bad || n > sizeof(l->bytes) - l->n) {
                l->bad = true;
                return;
        }
        memcpy(l->bytes + l->n, bytes, n);
        l->n += n;
}

static void get_bytes(PeerMessage *l, void *ret, size_t n) {
        if (l->bad || n > l->n - l->at) {
                l->bad = true;
                return;
        }
        memcpy(ret, l->bytes + l->at, n);
        l->at += n;
}

static void put_number(PeerMessage *l, uint64_t value, size_t size) {
        uint8_t bytes[8];

        le_write(bytes, value, size);
        put_bytes(l, bytes, size);
}

static uint64_t get_number(PeerMessage *l, size_t size) {
        uint8_t bytes[8] = {};

        get_bytes(l, bytes, size);
        return le_read(bytes, size);
}

static uint64_t load(const void *p, size_t size) {
        return size == 1 ? *(const uint8_t *) p : size == 4 ? *(const uint32_t *) p : *(const uint64_t *) p;
}

static void store(void *p, size_t size, uint64_t value) {
        if (size == 1)
                *(uint8_t *) p = (uint8_t) value;
        else if (size == 4)
                *(uint32_t *) p = (uint32_t) value;
        else
                *(uint64_t *) p = value;
}

void message_put(PeerMessage *l, const Layout *layout, const void *object) {
        for (const Field *f = layout->fields; f < layout->fields + layout->n; f++) {
                const char *p = (const char *) object + f->offset;

                if (f->kind == FIELD_NUMBER)
                        put_number(l, load(p, f->size), f->size);
                else if (f->kind == FIELD_BYTES)
                        put_bytes(l, p, f->size);
                else {
                        put_number(l, strnlen(p, f->size), 2);
                        put_bytes(l, p, strnlen(p, f->size));
                }
        }
}

static void get_text(PeerMessage *l, char *ret, size_t size) {
        size_t n = get_number(l, 2);

        l->bad = l->bad || n >= size;
        memset(ret, 0, size);
        if (!l->bad)
                get_bytes(l, ret, n);
        l->bad = l->bad || strlen(ret) != n;
}

bool message_get(PeerMessage *l, const Layout *layout, void *ret) {
        for (const Field *f = layout->fields; f < layout->fields + layout->n; f++) {
                char *p = (char *) ret + f->offset;

                if (f->kind == FIELD_NUMBER) {
                        uint64_t value = get_number(l, f->size);

                        l->bad = l->bad || value > f->max;
                        store(p, f->size, value);
                } else if (f->kind == FIELD_BYTES)
                        get_bytes(l, p, f->size);
                else
                        get_text(l, p, f->size);
        }
        return !l->bad;
}

bool message_is_read(const PeerMessage *l) {
        return l->at == l->n;
}

void message_begin(PeerMessage *l, const MessageHeader *head) {
        l->n = l->at = 0;
        l->bad = false;
        put_bytes(l, magic, sizeof(magic));
        message_put(l, &head_layout, head);
}

int message_sign(PeerMessage *l, const AuthKey *key) {
        uint8_t mac[MESSAGE_MAC_SIZE];

        auth_peer_mac(key, l->bytes, l->n, mac);
        put_bytes(l, mac, sizeof(mac));
        return l->bad ? -EMSGSIZE : 0;
}

int message_open(PeerMessage *l, const AuthKey *key, MessageHeader *ret) {
        uint8_t mac[MESSAGE_MAC_SIZE], first[sizeof(magic)] = {};

        l->at = 0;
        l->bad = false;
        if (l->n < sizeof(mac))
                return -EBADMSG;
        l->n -= sizeof(mac);
        auth_peer_mac(key, l->bytes, l->n, mac);
        if (!auth_equal(mac, l->bytes + l->n, sizeof(mac)))
                return -EBADMSG;
        get_bytes(l, first, sizeof(first));
        if (memcmp(first, magic, sizeof(magic)) != 0)
                return -EPROTONOSUPPORT;
        return message_get(l, &head_layout, ret) && ret->kind > 0 ? 0 : -EOPNOTSUPP;
}

void message_put_extension(PeerMessage *l, uint16_t tag, const void *value, uint16_t size) {
        put_number(l, tag, 2);
        put_number(l, size, 2);
        put_bytes(l, value, size);
}

int message_get_extension(PeerMessage *l, uint16_t tag, void *ret, size_t size) {
        size_t start = l->at;
        bool found = false;

        while (!l->bad && !message_is_read(l)) {
                bool wanted = get_number(l, 2) == tag;
                size_t n = get_number(l, 2);

                if (l->bad || n > l->n - l->at || (wanted && (found || n < size)))
                        return -EBADMSG;
                if (wanted)
                        memcpy(ret, l->bytes + l->at, size);
                found = found || wanted;
                l->at += n;
        }
        l->at = start;
        return l->bad ? -EBADMSG : found;
}
