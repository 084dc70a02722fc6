/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a host promises about its start gate: the domains that it holds, and the hosts whose acknowledgement opens it. Its hook
 * enforces the declaration, and its peers rely on their copy while it is down. No I/O; docs/internals/host-states.md has the rules and the
 * format. */

#include "conf/corosync-conf.h"
#include "conf/system-uuid.h"
#include "policy/policy.h"

enum { DECLARATION_SIZE_MAX = 16 * 1024 * 1024, MACHINE_SIZE = 33 };

typedef struct WordSet {
        char **list; /* sorted, without duplicates */
        size_t n;
} WordSet;

typedef struct DomainSet {
        WordSet uuids, names;
} DomainSet;

typedef struct HostSet {
        uint32_t nodes[NODES_MAX + 1]; /* sorted, including the host itself */
        size_t n;
} HostSet;

/* A zeroed one is valid, and lists nothing. */
typedef struct Declaration {
        char machine[MACHINE_SIZE]; /* the host ID in hexadecimal */
        char system_uuid[SYSTEM_UUID_SIZE]; /* by which its power devices are recognized, or "" */
        bool uuid_is_from_firmware;
        uint64_t turn_usec; /* [Power] TurnSec= */
        HostSet hosts;
        bool hosts_changed; /* a peer may still rely on a declaration with other hosts */
        DomainSet listed;
        bool all; /* also lists every domain whose UUID and name are not excepted */
        DomainSet excepted;
} Declaration;

void declaration_done(Declaration *d);

void host_set_add(HostSet *set, uint32_t node);
[[nodiscard]] bool host_set_has(const HostSet *set, uint32_t node);
bool host_set_equal(const HostSet *a, const HostSet *b);

/* A domain that exists on any host. */
typedef struct DeclaredDomain {
        PolicyDomain domain;
        bool is_local;
} DeclaredDomain;

/* Lists the names and UUIDs that the policy can fence, and both for each of these domains that it can fence. Never lists a local domain
 * that is protected, or only shares its name with a member. The caller sets the other fields. */
int declaration_build(const Policy *policy, const DeclaredDomain *domains, size_t n, Declaration *ret);

/* Gives `newer`, extended by all that `older` lists. */
int declaration_merge(const Declaration *older, const Declaration *newer, Declaration *ret);

/* If the name is listed, lists the UUID too. */
int declaration_add_uuid_of_name(Declaration *d, const char *uuid, const char *name);

/* Whether the host's gate holds this domain. uuid and name may be "". Without a name: whether it does so under every name. */
[[nodiscard]] bool declaration_lists(const Declaration *d, const char *uuid, const char *name);

/* Whether the gate holds every domain that a request for this one could mean. policy: that of the host which relies on it. If that
 * makes the name a member, so is a new domain of that name, and the UUID is not enough. */
[[nodiscard]] bool declaration_covers(
        const Declaration *d, const Policy *policy, const char *uuid, const char *name);

int declaration_format(const Declaration *d, char **ret);
/* -EBADMSG: the text is damaged. Unlike other functions, this sets *ret even then, to what could be read. */
int declaration_parse(const char *text, Declaration *ret);
/* Identifies a text of declaration_format(). Never 0. */
uint64_t declaration_digest(const char *text);
