/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The domains that a requester may see. Pure. */

#include "base.h"
#include "policy/policy.h"
#include "wire.h"
#include "worker-protocol.h"

/* The number of domains. Some records hold only the labels of a domain. */
size_t list_count(const WorkerRecord *records, size_t n);

/* The labels of the domain records[i]. They are in a record behind it. */
const char *list_labels_of(const WorkerRecord *records, size_t n, size_t i);

/* The domains that both policies let the requester list. Sorted as agents expect (ignoring case),
 * names cut to 63 bytes between characters. The caller frees *ret; NULL for an empty list.
 * -ENOMEM. */
int list_build(const WorkerRecord *records, size_t n, const Policy *opened, const Policy *policy,
        const Requester *requester, Record **ret, size_t *ret_n);

/* All names, sorted, for list_has_name(). The caller frees the result. NULL: no memory. */
const char **list_sort_names(const WorkerRecord *records, size_t n);
bool list_has_name(const char *const *names, size_t n, const char *name);

/* The names of the wanted domains, once each, with commas. "and others" stands for those that do
 * not fit. */
void list_names(const WorkerRecord *records, size_t n,
        bool (*wanted)(const WorkerRecord *record, const char *labels, void *userdata), void *userdata,
        char *ret, size_t size);
