/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files of the start gate; see fenced-gate(8). The executor decides, fenced-gate opens, and libvirt's hook enforces. */

#include "base.h"
#include "names.h"

/* Owned by the executor. The gate counts as closed while fenced-gate holds flock() on it to scan for running
 * domains. */
#define GATE_DIR    "/run/fence-virt-gate"
#define GATE_OPEN   "open"
#define GATE_REASON "reason" /* why it is closed, and the remedy */
#define GATE_FINAL  "final" /* it stays closed until the next boot */
/* fenced-gate renames this to GATE_OPEN. Lines: "fenced HASH" or "fenced all", and "running UUID" for domains on other
 * hosts. */
#define GATE_PERMIT "permit"
/* In STATE_DIR. Lines: "all", "member WORD" and "never WORD", with the words of Members= and Never=. */
#define GATE_FENCEABLE "fenceable"

/* These belong to the hook. The directories have an empty file for each UUID. */
#define GATE_HELD_DIR     HOOK_RUN_DIR "/held" /* autostart domains that were refused */
#define GATE_STARTING_DIR HOOK_RUN_DIR "/starting" /* admitted, but there may be no QEMU process yet */
#define GATE_HOOK_ACTIVE  HOOK_RUN_DIR "/active" /* libvirt has called the hook since the boot */

#define GATE_OVERRIDE_HINT \
        "To open the gate regardless, first run \"fence-virtctl host NAME unknown\" with this host's name on the other hosts, then run here: systemctl stop fence-virt-seen"

typedef struct GateDomain {
        char uuid[37]; /* "" if the XML is invalid */
        bool fenceable;
} GateDomain;

/* Returns the text of GATE_FENCEABLE, which the caller frees, or NULL if this host has no gate. */
char *gate_load(void);

/* xml: a <domain> or <domstatus>. If it is invalid, only the name is matched. No I/O. */
GateDomain gate_match(const char *fenceable, const char *name, const char *xml, size_t size);
