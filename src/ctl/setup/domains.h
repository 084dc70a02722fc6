/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds domains in the QEMU drivers of this host. Other hypervisors are not contacted: they have no channels. */

#include "policy/settings.h"
#include "protocol/wire.h"
#include "setup/transaction.h"

#include <libvirt/libvirt.h>

typedef struct Domain {
        virDomainPtr handle;
        const char *name;
        char uuid[WIRE_UUID_SIZE + 1], labels[LABELS_SIZE];
} Domain;

typedef struct Domains {
        Domain *list;
        size_t n;
        bool has_qemu; /* a driver answered */
        bool complete_here; /* on this host, the executor can fence no domain beyond these */
        bool complete; /* nor on another host */
} Domains;

/* Keeps libvirt from printing its errors. */
void domains_silence_libvirt(void);

/* optional: an unreachable libvirt is only a warning. */
int domains_load(Transaction *t, const Settings *s, bool read_only, bool optional, Domains *ret);
/* For a report only. Lists what can be listed, without a message. */
void domains_load_quietly(Domains *ret);
void domains_done(Domains *all);

/* The domain that a word of Members= denotes, or NULL. */
const Domain *domains_find(const Domains *all, const char *word);
