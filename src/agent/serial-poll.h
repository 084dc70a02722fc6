/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Waits for a request without holding the serial device, which all agents of a guest share: docs/internals/fx2.md, section 10. */

#include "request.h"

/* Like device_request(). If the host replies "pending", closes the device, and opens it only to ask for the result. */
void polled_request(const RequestSpec *spec, ReplyParser *ret);
