/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sets aside managed save images that are older than a fence (saved-image.h). These functions log their errors, and return within
 * seconds. */

#include "gate/saved-image.h"
#include "qemu/change.h"

DEFINE_CLEANUP(virConnectPtr, virConnectClose)

/* Stores the list, and sets aside or marks the images of its domains. */
int images_apply_list(const FenceList *list);

/* Executes the jobs of the workers. */
int images_run_jobs(void);

/* Sets aside the image of a domain if it is outdated; with `discard`, in any case. True unless such an image remains. */
bool images_set_aside(const char *name, bool discard);

/* The same for all marked images. Returns false if libvirt did not answer, so that another attempt is worthwhile. */
bool images_retry_all(void);
