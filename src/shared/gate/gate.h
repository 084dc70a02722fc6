/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files of the start gate; see fenced-gate(8). The executor decides, fenced-gate opens, and libvirt's hook enforces. */

#include "basic/names.h"
#include "policy/declaration.h"

/* Owned by the executor. The gate counts as closed while fenced-gate holds flock() on it to scan for running
 * domains. */
#define GATE_DIR    "/run/fence-virt-gate"
#define GATE_OPEN   "open"
#define GATE_REASON "reason" /* why it is closed, and the remedy */
#define GATE_FINAL  "final" /* it stays closed until the next boot */
/* fenced-gate renames this to GATE_OPEN. Lines: those of GATE_FENCED; release 0.2.0 also wrote "running UUID" for domains on other
 * hosts. */
#define GATE_PERMIT "permit"
/* Domains whose managed save images are older than a fence. Lines: "fenced HASH", with the node_number() of a UUID, or "fenced all" for
 * all that the gate holds. The executor writes it only while it does not exist. fenced-gate removes it once none of these images can
 * be restored any more, which lets the peers drop their records. */
#define GATE_FENCED "fenced"

/* In STATE_DIR: all that a peer may rely on (declaration.h). */
#define GATE_DECLARATION "declaration"
/* In its place, release 0.2.0 wrote the lines "all", "member WORD" and "never WORD", with the words of Members= and Never=. */
#define GATE_FENCEABLE "fenceable"
/* In EXEC_RUN_DIR, while the executor of release 0.1.0 runs, which opens no gate. */
#define OLD_INVENTORY_NAME "census"

/* These belong to the hook. The directories have an empty file for each UUID. */
#define GATE_HELD_DIR     HOOK_RUN_DIR "/held" /* see held_add() */
#define GATE_STARTING_DIR HOOK_RUN_DIR "/starting" /* admitted, but there may be no QEMU process yet */
#define GATE_HOOK_ACTIVE  HOOK_RUN_DIR "/active" /* called since the boot; no proof, see hook-state.h */

#define GATE_OVERRIDE_HINT \
        "To open the gate regardless, first run \"fence-virtctl host NAME unknown\" with this host's name on the other hosts, then run here: systemctl stop fence-virt-seen"

/* The gate holds a domain if any of these applies to it. What cannot be read is empty or NULL. */
typedef struct Gate {
        Declaration declaration;
        uint64_t digest; /* of GATE_DECLARATION as it was read, or 0 */
        Policy *groups; /* the configuration files, whether or not the executor has loaded them */
        Policy *old_list; /* GATE_FENCEABLE */
} Gate;

/* Returns false if the gate is not enforced now; *ret is set in any case. Reads /etc and /var, so it can stall. */
bool gate_load(Gate *ret);
void gate_done(Gate *gate);
/* What the gate would hold if it were enforced. */
void gate_load_lists(Gate *ret);

/* Whether GATE_OPEN exists. */
bool gate_is_open(void);

typedef struct GateDomain {
        char uuid[37]; /* "" if the XML is invalid */
        bool fenceable; /* the gate holds it */
} GateDomain;

/* xml: a <domain> or <domstatus>. If it is invalid, only the name is matched. No I/O. */
GateDomain gate_match(const Gate *gate, const char *name, const char *xml, size_t size);

/* The starts that the hook has refused, and that fenced-gate makes up for. */

/* Like GATE_HELD_DIR, for the starts that libvirt does not repeat at the next boot. */
#define GATE_HELD_ONCE_DIR HOOK_STATE_DIR "/held"
/* fenced-gate's files for start_lease_write(). */
#define GATE_LEASE_DIR HOOK_RUN_DIR "/leases"
/* Exists while libvirt-guests.service starts. The hook writes to it if a failure of that unit may be ours. */
#define GATE_GUESTS_PATH HOOK_RUN_DIR "/guests"
/* The contents of GATE_OPEN after the override. */
#define GATE_OVERRIDDEN "overridden\n"

/* Returns 0 or a negative errno. */
int held_add(const char *uuid, bool once);
void held_remove(const char *uuid);
bool held_exists(const char *uuid);
bool held_is_once(const char *uuid);

bool gate_is_overridden(void);

/* True if the text of the executor's inventory shows a domain with this UUID or name as running on another host. */
bool inventory_text_runs_elsewhere(const char *text, const char *uuid, const char *name);
/* The same for the stored inventory. */
bool held_was_seen_elsewhere(const char *uuid, const char *name);
/* The number of domains that the stored inventory shows as running on this peer. -ENODATA: it has no complete list of that host. */
int inventory_count_running(uint32_t node);

/* Which managed save images are older than a fence. The executor lists domains, fenced-gate removes their images or marks them as
 * outdated, and the hook refuses to restore them. An image belongs to a name: libvirt renames no domain that has one. */

#define LIBVIRT_SAVE_DIR \
        "/var/lib/libvirt/qemu/save" /* not configurable, but may be a link or a mount point */
#define IMAGE_SUFFIX ".save"

/* These have a file NAME.save for each domain. */
#define GATE_OUTDATED_DIR HOOK_STATE_DIR "/outdated" /* its image could not be removed */
#define GATE_BOOTED_DIR   HOOK_RUN_DIR "/booted" /* it had no image while the FenceList with this ID existed */

#define FENCED_ALL "fenced all\n"

/* GATE_FENCED or GATE_PERMIT. */
typedef struct FenceList {
        char *text;
        bool all;
        char id[64]; /* tells it from later files of that name */
} FenceList;

/* False if there is no such file. One that cannot be read lists all domains. */
bool fence_list_read(const char *path, FenceList *ret);
void fence_list_done(FenceList *list);
bool fence_list_has(const FenceList *list, const char *name, const GateDomain *domain);

/* False only if the directory shows that there is none. */
bool image_may_exist(const char *name);

/* Durable. Returns 0 or a negative errno. */
int image_mark_outdated(const char *name);
void image_unmark(const char *name);
bool image_is_marked(const char *name);

/* For the hook: whether the domain's image, if it has one, must not be restored. */
bool image_is_outdated(const char *name, const GateDomain *domain);
/* For the hook: the domain starts without an image, so its next one is newer than all fences so far. */
void image_record_boot(const char *name);
