/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request.h"

static bool names_node(const RequestSpec *spec) {
        return spec->options->node_names && spec->action != ACTION_NULL;
}

void request_start_parser(const RequestSpec *spec, ReplyParser *ret) {
        reply_parser_start(ret, spec->action);
        ret->by_node = names_node(spec);
}

Extension request_refer(const RequestSpec *spec, ExtensionKind kind) {
        const char *node = spec->options->meant_node;
        Extension e = { .kind = kind };

        memcpy(e.seqno, spec->seqno, sizeof(e.seqno));
        if ((kind == EXTENSION_ANNOUNCE || kind == EXTENSION_ANNOUNCE_POLLS) && action_kills(spec->action) &&
                !names_node(spec) && node && wire_target_is_valid(node) &&
                strlen(node) <= EXTENSION_ANNOUNCED_NODE_MAX)
                COPY_STRING(e.node, node);
        return e;
}

static int make_target(const RequestSpec *spec, char ret[static WIRE_TARGET_MAX + 1]) {
        /* A list has no target, also in the journal. */
        const char *target =
                spec->options->target && spec->action != ACTION_LIST ? spec->options->target : "";
        Extension node = { .kind = EXTENSION_NODE };

        if (spec->extension)
                return extension_encode(spec->extension, spec->action, ret);
        if (!names_node(spec)) {
                memcpy(ret, target, strnlen(target, WIRE_TARGET_MAX));
                return 0;
        }
        if (strlen(target) > EXTENSION_NODE_MAX)
                return -ENAMETOOLONG;
        COPY_STRING(node.node, target);
        return extension_encode(&node, spec->action, ret);
}

/* Pacemaker needs only the kill. With start_if_off, the status that follows must not find the domain off before its restart. */
static uint8_t make_flags(const RequestSpec *spec) {
        const Options *o = spec->options;

        if (!names_node(spec))
                return o->use_uuid ? WIRE_FLAG_UUID : 0;
        return spec->action == ACTION_REBOOT && o->is_from_input && !o->start_if_off
                       ? EXTENSION_FLAG_EARLY_REPLY
                       : 0;
}

int request_make_seqno(uint8_t ret[static 4]) {
        int r;

        do
                r = random_bytes(ret, 4);
        while (r >= 0 && wire_seqno_may_be_clock(ret));
        return r;
}

int request_build(const RequestSpec *spec, Request *ret) {
        Request request = { .action = spec->action, .hash = spec->options->hash, .flags = make_flags(spec) };
        int r = make_target(spec, request.target);

        if (r < 0)
                return r;
        if (spec->key)
                request.flags |= WIRE_FLAG_FX2;
        if (spec->key && auth_key_is_fx2_only(spec->key))
                request.hash = HASH_FX2;
        if (spec->seqno)
                memcpy(request.seqno, spec->seqno, sizeof(request.seqno));
        else
                r = request_make_seqno(request.seqno);
        if (r < 0)
                return r;
        *ret = request;
        return 0;
}

int request_build_packet(const RequestSpec *spec, const Request *request, WireKind kind,
        uint8_t ret[static WIRE_PACKET_SIZE]) {
        Request fresh = *request;

        if (kind == WIRE_UNSIGNED) {
                fresh.hash = HASH_NONE;
                return wire_encode_packet(&fresh, kind, ret);
        }
        int r = random_bytes(fresh.random, sizeof(fresh.random));
        if (r < 0)
                return r;
        r = wire_encode_packet(&fresh, kind, ret);
        if (r < 0)
                return r;
        return auth_sign_packet(spec->key, ret);
}
