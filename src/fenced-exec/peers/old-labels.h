/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A peer without PEER_TAG_LABELS reports no labels for a domain whose labels it cannot read, and splits only at whitespace. */

#include "peers/message-layout.h"

/* Applies labels_from_old_peer() to the answer to a query. A list gets a record of labels for every domain, so *records
 * is replaced and result->n_records grows. Fails with -ENOMEM or -E2BIG. */
int old_labels_convert(const PeerQuery *query, WorkerEvent *result, WorkerRecord **records);
