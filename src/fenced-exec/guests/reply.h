/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Encodes replies to guests. Buffers are zeroed first, so padding leaks nothing. */

#include "protocol/wire.h"

typedef enum ReplyFraming {
        REPLY_STREAM, /* one byte; a list is 253, records, the zero record, 0 */
        REPLY_SERIAL, /* the same, with the magic before each reply byte */
        _REPLY_FRAMING_MAX,
} ReplyFraming;

/* For every reply but REPLY_LIST, which is -EINVAL. The caller frees *ret. */
int reply_status(ReplyFraming framing, Reply reply, uint8_t **ret, size_t *ret_size);

/* A complete list, in record order. -EINVAL for a record with neither name nor UUID, which guests would take for the
 * terminator. The caller frees *ret. */
int reply_list(ReplyFraming framing, const Record *records, size_t n, uint8_t **ret, size_t *ret_size);

/* Replaces the first code in the result of either function. */
void reply_set_code(ReplyFraming framing, uint8_t code, uint8_t *bytes);
