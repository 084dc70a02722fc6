/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Validates message headers on the private bus. sd-bus accepts many header variants, and leaks the descriptors of a
 * malformed message. A message therefore passes only if it is a call from names.h, has the header that libsystemd
 * writes, and carries exactly the descriptors of that call. No I/O. */

#include "base.h"

enum { BUS_HEADER_SIZE = 16 }; /* the fixed part, before the fields */

/* The size of the whole message, or 0 if it exceeds `max` or is not a method call. */
size_t bus_header_message_size(const uint8_t header[static BUS_HEADER_SIZE], size_t max);

/* `message` must be complete and accepted by bus_header_message_size(). */
bool bus_header_is_call(const uint8_t *message, size_t size, size_t n_fds);
