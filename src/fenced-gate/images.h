/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sets aside managed save images that are older than a fence (gate.h). These functions log their errors. */

#include "gate/gate.h"
#include "qemu/change.h"

DEFINE_CLEANUP(virConnectPtr, virConnectClose)

/* Removes or marks the image of every listed domain, within seconds. Fails if one of them is neither. */
int images_set_aside(const Gate *gate, const FenceList *list);

/* Tries again for one marked image. True if it is gone. */
bool images_retry(const char *name);

/* The same for all. Returns false if libvirt did not answer, so that another attempt is worthwhile. */
bool images_retry_all(void);
