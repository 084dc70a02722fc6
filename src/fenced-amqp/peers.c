/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers.h"

#include "basic/little-endian.h"

/* The last byte is the version. Different versions ignore each other. */
static const uint8_t magic[3] = { 'F', 'V', 1 };

void frame_header_write(const FrameHeader *header, uint8_t ret[static FRAME_HEADER_SIZE]) {
        memcpy(ret, magic, sizeof(magic));
        ret[3] = (uint8_t) header->kind;
        le_write(ret + 4, header->node, 4);
        le_write(ret + 8, header->incarnation, 8);
}

int frame_header_read(const uint8_t *bytes, size_t size, FrameHeader *ret) {
        if (size < FRAME_HEADER_SIZE || memcmp(bytes, magic, sizeof(magic)) != 0 || bytes[3] == 0 ||
                bytes[3] >= _FRAME_TYPE_MAX)
                return -EBADMSG;
        const FrameHeader header = { .kind = (FrameType) bytes[3],
                .node = (uint32_t) le_read(bytes + 4, 4),
                .incarnation = le_read(bytes + 8, 8) };
        if (header.node == 0)
                return -EBADMSG;
        *ret = header;
        return 0;
}

static size_t find(const Peers *p, uint32_t node) {
        size_t i = 0;

        while (i < p->n && p->list[i].node != node)
                i++;
        return i;
}

bool peers_contains(const Peers *p, uint32_t node, uint64_t incarnation) {
        size_t i = find(p, node);

        return i < p->n && p->list[i].incarnation == incarnation;
}

bool peers_add(Peers *p, uint32_t node, uint64_t incarnation) {
        size_t i = find(p, node);

        if (i == PEERS_MAX || peers_contains(p, node, incarnation))
                return false;
        p->n += i == p->n;
        p->list[i].node = node;
        p->list[i].incarnation = incarnation;
        return true;
}

bool peers_remove(Peers *p, uint32_t node) {
        size_t i = find(p, node);

        if (i == p->n)
                return false;
        p->list[i] = p->list[--p->n];
        return true;
}
