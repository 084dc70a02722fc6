/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds the list of domains that a requester may see. No I/O. */

#include "ipc/worker-protocol.h"
#include "policy/policy.h"
#include "protocol/wire.h"

/* A pointer to the PolicyDomain of a WorkerRecord, valid until the end of the block. */
#define RECORD_DOMAIN(record) (&(const PolicyDomain){ (record)->name, (record)->uuid, (record)->labels })

typedef enum ListNames { LIST_DOMAINS, LIST_NODES } ListNames;

/* The domains that both policies let the requester list, sorted case-insensitively as agents expect, with names
 * truncated to 63 bytes at a character boundary. The caller frees *ret, which is NULL for an empty list. */
int list_build(const WorkerRecord *records, size_t n, const Policy *initial_policy, const Policy *policy,
        const Requester *requester, ListNames kind, Record **ret, size_t *ret_n);

/* All names, sorted, for list_has_name(). The caller frees the result. NULL if out of memory. */
const char **list_sort_names(const WorkerRecord *records, size_t n);
bool list_has_name(const char *const *names, size_t n, const char *name);

/* Joins the distinct names of the wanted domains with commas. "and others" replaces those that do not fit. */
void list_names(const WorkerRecord *records, size_t n,
        bool (*wanted)(const WorkerRecord *record, void *userdata), void *userdata, char *ret, size_t size);
