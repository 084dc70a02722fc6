/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a check has found out while the host was up, so that its loss needs no name server and few requests. This service stores it, and
 * not the executor, which could otherwise have the password sent to any address. docs/internals/host-states.md has the format. */

#include "agents/power-conf.h"
#include "basic/ip-address.h"

enum { PROBE_TARGETS_MAX = 16, CIPHER_SIZE = 4 };

/* An address of the host. */
typedef struct ProbeTarget {
        Address address;
        char interface[IFNAMSIZ]; /* of this host, which led there; or "" */
        bool has_mac;
        struct ether_addr mac;
} ProbeTarget;

typedef struct Learned {
        uint64_t digest; /* of the device. All else counts only while that is the same */
        Address device; /* of ip= */
        char cipher[CIPHER_SIZE]; /* IPMI, if cipher= is missing; or "" */
        char system[POWER_VALUE_SIZE]; /* Redfish: the path of the host's resource; or "" */
        size_t n_targets;
        ProbeTarget targets[PROBE_TARGETS_MAX];
} Learned;

/* Knows nothing but the digest if the file is missing or damaged, or has another one. */
Learned learned_load(const HostDevice *d, uint64_t digest);
/* Writes only if something has changed. */
int learned_store(const HostDevice *d, const Learned *l);

/* The caller frees *ret. */
int learned_format(const Learned *l, char **ret);
/* Modifies the text. */
bool learned_parse(char *text, Learned *ret);
