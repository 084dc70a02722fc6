/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out what this host would do with a multicast request, before it calls back. A list or monitor is run without a record. A target
 * is looked up here, and on the peers that have it according to the inventory. The other peers are not asked: they all hear the request,
 * and one that is slow would delay the answer of each. */

#include "guests/announcement.h"
#include "guests/callback-rule.h"
#include "protocol/extension.h"
#include "request/pipeline.h"

typedef struct Inquiry Inquiry;

typedef struct Finding {
        Prospect prospect;
        const char *why; /* a static clause for the journal, if the prospect is worse than PROSPECT_SERVES */
} Finding;

/* done: inquiry_finding() is no longer pending. It is not called if that is so at once, nor before this returns. NULL if out of memory. */
Inquiry *inquiry_new(Dispatcher *dispatcher, Policy *policy, const FenceRequest *request,
        const Extension *extension, uint64_t deadline_usec, void (*done)(void *userdata), void *userdata);
/* For a monitor, right after inquiry_new(). Only one host will answer it, but any may have a domain that the report is about. */
void inquiry_take_report(Inquiry *inquiry, const Announcement *report);
/* The lookup for request_new(), if it began after that time (CLOCK_MONOTONIC) and has found the target. Otherwise NULL. */
Query *inquiry_take_lookup(Inquiry *inquiry, uint64_t after_usec);
/* Accepts NULL, returns NULL. */
Inquiry *inquiry_free(Inquiry *inquiry);

/* With the peers as they are now. may_share_address: see CallbackFacts. */
Finding inquiry_finding(const Inquiry *inquiry, bool may_share_address);
