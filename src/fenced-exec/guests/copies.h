/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The sessions of one multicast request. A guest repeats it every two seconds, from each of its addresses, and each copy has a session. The
 * guest completes one callback, and drops the others. multicast.h has what the copies share. */

#include "guests/session.h"

/* Its userdata is the Guests. */
extern const MulticastHandler copies_handler;

/* For a copy that the limits have admitted. -EALREADY: another session has this request. -ENOMEM. */
int copy_admit(Session *session);

/* Answers Open unless the copy has to wait, or gets no callback. Frees the session in the last case. Returns NULL, or the reason to refuse it. */
const char *copy_answer_if_due(Session *session);

/* The guest has taken this session's callback. Ends the other copies. */
void copy_committed(Session *session);
