/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which machine has first declared each system UUID. One that is not the firmware's comes from a file, which a backup carries to other
 * hardware. The power devices of its owner say nothing about that. No I/O. */

#include "policy/declaration.h"

enum { UUID_OWNERS_MAX = 256 };

typedef struct UuidOwner {
        char uuid[SYSTEM_UUID_SIZE], machine[MACHINE_SIZE];
} UuidOwner;

/* The oldest comes first, and is forgotten when the list is full. */
typedef struct UuidOwners {
        size_t n;
        UuidOwner list[UUID_OWNERS_MAX];
} UuidOwners;

/* True if the declared UUID belongs to another machine. */
[[nodiscard]] bool uuid_is_borrowed(const UuidOwners *owners, const Declaration *d);
/* Makes the declaring machine the owner of its UUID, even if that is borrowed. Returns whether anything has changed. */
[[nodiscard]] bool uuid_owners_set(UuidOwners *owners, const Declaration *d);

/* docs/internals/host-states.md has the format. The caller frees *ret. */
int uuid_owners_format(const UuidOwners *owners, char **ret);
/* Modifies the text. Returns false if it is damaged; *ret then has its readable lines. */
[[nodiscard]] bool uuid_owners_parse(char *text, UuidOwners *ret);
