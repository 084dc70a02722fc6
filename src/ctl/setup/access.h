/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Who gains, loses and keeps access through a change of groups or keys. It asks the policy before and after about every requester
 * and action, for the targets in the requester's groups. No I/O. */

#include "setup/domains.h"
#include "setup/key-files.h"
#include "util/group-file.h"

typedef enum AccessChange { ACCESS_GAINS, ACCESS_LOSES, ACCESS_KEEPS, _ACCESS_CHANGE_MAX } AccessChange;

typedef enum PartyKind {
        PARTY_DOMAIN,
        PARTY_LABEL, /* a domain that has only this label in common with the groups */
        PARTY_OTHERS, /* a domain that the groups do not mention */
        PARTY_KEY,
        PARTY_CID,
} PartyKind;

/* A requester. The first three kinds are targets too. */
typedef struct Party {
        PartyKind kind;
        char *name; /* of the domain or key, or the word of Members=; else "" */
        const char *generation; /* of a key that is being rotated: "old" or "new"; else NULL */
        char *from; /* the address, network or CID in Sources=, or NULL */
        size_t anywhere; /* for a key with `from`: the index of the party without it */
        Requester as[_MOMENT_MAX];
} Party;

/* Each of the requesters gains, loses or keeps these actions for each of the targets. */
typedef struct AccessRow {
        AccessChange change;
        unsigned actions; /* 1 << Action */
        bool *requesters, *targets; /* indexed like the parties */
} AccessRow;

typedef struct Access {
        Party *parties; /* the targets come first */
        size_t n_parties, n_targets;
        AccessRow *
                rows; /* ordered by change. What is kept is listed only for requesters and targets with a gain or loss */
        size_t n_rows;
} Access;

typedef struct AccessRules {
        const GroupFile *groups;
        size_t n_groups;
        PolicyDefault policy_default;
} AccessRules;

/* Fails with -EBADMSG if either set of rules is invalid. */
int access_compare(const AccessRules rules[static _MOMENT_MAX], const NeverList *never, const Keys *keys,
        const Domains *domains, Access *ret, ConfError *ret_error);
void access_done(Access *a);

/* True if the party is a requester in a row of this kind. target: only in one that has this index, or any with SIZE_MAX. */
bool access_has(const Access *a, AccessChange change, size_t party, size_t target);

/* A sentence such as "web1, web2 may now fence each other." Long lists are cut. The caller frees it. */
char *access_describe(const Access *a, const AccessRow *row);
/* Sets "access" as in fence-virtctl-json(5). */
void access_put(const Access *a, json_object *document);
