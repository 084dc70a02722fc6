/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files of the start gate; see fenced-gate(8). The executor decides, fenced-gate opens, and libvirt's hook enforces. */

#include "policy/declaration.h"
#include "state/directories.h"

/* In GATE_DIR. The gate counts as closed while fenced-gate holds flock() on it to scan for running
 * domains. */
#define GATE_OPEN   "open"
#define GATE_REASON "reason" /* why it is closed, and the remedy */
/* fenced-gate renames this to GATE_OPEN. Lines: those of GATE_FENCED. */
#define GATE_PERMIT "permit"
/* The domains that other hosts have fenced. Lines: "fenced HASH", with the node_number() of a UUID, or "fenced all" if records are lost
 * for good. The executor writes it only while it does not exist. fenced-gate removes it once it has stored them (saved-image.h), which
 * lets the peers drop their records. */
#define GATE_FENCED "fenced"
/* Exists while the records of a peer have yet to arrive. */
#define GATE_DOUBT "doubt"

/* In STATE_DIR and EXEC_RUN_DIR, once this host knows of a peer. */
#define GATE_HOST_STATES "hosts"
/* In STATE_DIR: all that a peer may rely on (declaration.h). */
#define GATE_DECLARATION "declaration"
/* A host that has no declaration yet may have this file, with the lines "all", "member WORD" and "never WORD", with the words of Members= and Never=. */
#define GATE_FENCEABLE "fenceable"

/* The hook keeps an empty file in GATE_STARTING_DIR for each UUID that it has admitted, and that may have no QEMU process yet. */

#define GATE_WITHDRAW_HINT \
        "If another host treats this one as down, withdraw that there now; see \"Overriding the gate\" in runbook.md."

/* The gate holds a domain if any of these applies to it. What cannot be read is empty or NULL. */
typedef struct Gate {
        Declaration declaration;
        uint64_t digest; /* of GATE_DECLARATION as it was read, or 0 */
        Policy *groups; /* the configuration files, whether or not the executor has loaded them */
        Policy *old_list; /* GATE_FENCEABLE */
} Gate;

/* Returns false if the gate is not enforced now; *ret is set in any case. Reads /etc and /var, so it can stall. */
[[nodiscard]] bool gate_load(Gate *ret);
void gate_done(Gate *gate);
/* The result of gate_load() alone. Parses no file once the executor has stored a declaration. */
[[nodiscard]] bool gate_is_enforced(void);
/* What the gate would hold if it were enforced. */
void gate_load_lists(Gate *ret);

/* Whether OnlyHost=yes is set, by the files that the executor would load now. Reads /etc and /var, too. */
[[nodiscard]] bool gate_is_only_host(void);

/* Whether GATE_OPEN exists. */
[[nodiscard]] bool gate_is_open(void);

typedef struct GateDomain {
        char uuid[37]; /* "" if the XML is invalid */
        bool fenceable; /* the gate holds it */
} GateDomain;

/* xml: a <domain> or <domstatus>. If it is invalid, only the name is matched. No I/O. */
GateDomain gate_match(const Gate *gate, const char *name, const char *xml, size_t size);

/* In HOOK_RUN_DIR, while libvirt-guests.service starts. The hook writes to it if a failure of that unit may be ours. */
#define GATE_GUESTS "guests"
/* The contents of GATE_OPEN after the override. */
#define GATE_OVERRIDDEN "overridden\n"

[[nodiscard]] bool gate_is_overridden(void);
