/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether the bridge port behind which a request has come in identifies the requesting domain. The executor decides a request with this
 * rule, and the status predicts with it whether a member can do without a channel. No I/O. */

#include "basic/base.h"

/* A port is clean if its filter keeps the guest from spoofing addresses; see filterref_is_clean(). */
typedef struct PortFacts {
        bool is_local_only; /* LocalGuestsOnly= of the transport */
        bool is_address_unproven; /* another guest may have named the address */
        bool is_clean;
        bool are_all_clean; /* every port of the bridge that is up, including an uplink */
} PortFacts;

typedef enum PortProof {
        PORT_PROVES_NOTHING = 0,
        PORT_PARTLY_FILTERED, /* another port of the bridge could have sent the request */
        PORT_IDENTIFIES,
} PortProof;

static inline PortProof port_proof(const PortFacts *facts) {
        if (!facts->is_local_only || facts->is_address_unproven || !facts->is_clean)
                return PORT_PROVES_NOTHING;
        return facts->are_all_clean ? PORT_IDENTIFIES : PORT_PARTLY_FILTERED;
}
