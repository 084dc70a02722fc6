/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When this host's declaration may grow and shrink, and when a peer's counts. No I/O: the simulator runs this code, and
 * tests/model/hosts.pml models it. docs/internals/host-states.md has the rules.
 *
 *   wanted --> held (in memory) --> held (on disk) --> declared --> acknowledged by all --> held shrinks to it */

#include "peers/states/host-states.h"
#include "request/inventory.h"

typedef struct OwnDeclaration {
        char *wanted_text; /* what the groups, the domains and the hosts call for now */
        char *declared_text; /* what the peers get. NULL until this executor has declared anything */
        Declaration held; /* includes the wanted one, and all that a peer may still rely on */
        char *held_text;
        uint64_t wanted_digest, held_digest;
        uint64_t stored_digest; /* of the text that is known to be on disk, or 0. The caller sets it */
} OwnDeclaration;

void own_declaration_done(OwnDeclaration *own);

/* text: of the stored file, or NULL. If it is missing or damaged (-EBADMSG), the peers are told to rely on nothing that was declared. */
int own_declaration_load(OwnDeclaration *own, HostStates *s, const char *text);

/* Also holds these domains until the next declaration is acknowledged. */
int own_declaration_hold(OwnDeclaration *own, const Declaration *d);
/* -E2BIG: it is held, but is too large to be declared. */
int own_declaration_want(OwnDeclaration *own, const Declaration *wanted);
/* Also holds the UUID of each local domain that is held by its name, so that a rename does not release it. */
int own_declaration_hold_uuids(OwnDeclaration *own, const Inventory *inventory);

/* True if the peers get the wanted one. */
[[nodiscard]] bool own_declaration_is_declared(const OwnDeclaration *own, const HostStates *s);
/* Declares and shrinks as far as that is safe. Returns 1 if there is a new declaration to send. */
int own_declaration_update(OwnDeclaration *own, HostStates *s);

/* A zeroed one is empty. */
typedef struct PeerDeclaration {
        Declaration declaration;
        char *text;
} PeerDeclaration;

/* Forgets the copy. h may be NULL. */
void peer_declaration_drop(PeerDeclaration *copy, HostState *h);
/* Sets the copy, which counts if the peer's record names its digest. -EBADMSG: invalid. */
int peer_declaration_load(PeerDeclaration *copy, HostState *h, const char *text);
/* The same for a text that the peer has just sent. -ESTALE: it is outdated. */
int peer_declaration_receive(
        PeerDeclaration *copy, HostState *h, uint64_t epoch, uint64_t serial, const char *text);

/* For a peer that is down: whether that proves that the domain does not run there. */
[[nodiscard]] bool peer_declaration_covers(const PeerDeclaration *copy, const HostState *h,
        const Policy *policy, const Inventory *inventory, const char *uuid, uint64_t now_usec);
/* The same for a lookup, with every domain that a host lists under this name or UUID. */
[[nodiscard]] bool peer_declaration_covers_target(const PeerDeclaration *copy, const HostState *h,
        const Policy *policy, const Inventory *inventory, const char *target, uint64_t now_usec);
/* For a peer that is down: its covered domains no longer count as running. The others may, as on an unresponsive host. */
void peer_declaration_stop_covered(const PeerDeclaration *copy, const HostState *h, const Policy *policy,
        Inventory *inventory, uint64_t now_usec);

/* What this host should declare. The caller sets the machine. */
int declaration_of_host(
        const HostStates *s, const Policy *policy, const Inventory *inventory, Declaration *ret);

/* While this host counts as down, its guests may be recovered on any other. So while its gate is closed, the lists of the peers that are
 * not connected stop counting as complete. */
void distrust_absent_lists(const HostStates *s, Inventory *inventory);
