/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which managed save images are older than a fence. The executor lists domains, fenced-gate removes their images or marks them as
 * outdated, and the hook refuses to restore them. An image belongs to a name: libvirt renames no domain that has one. */

#include "gate.h"

#define LIBVIRT_SAVE_DIR \
        "/var/lib/libvirt/qemu/save" /* not configurable, but may be a link or a mount point */
#define IMAGE_SUFFIX ".save"

/* These have a file NAME.save for each domain. */
#define GATE_OUTDATED_DIR HOOK_STATE_DIR "/outdated" /* its image could not be removed */
#define GATE_BOOTED_DIR   HOOK_RUN_DIR "/booted" /* it had no image while the FenceList with this ID existed */

#define FENCED_ALL "fenced all\n"

/* GATE_FENCED or GATE_PERMIT. */
typedef struct FenceList {
        char *text;
        bool all;
        char id[64]; /* tells it from later files of that name */
} FenceList;

/* False if there is no such file. One that cannot be read lists all domains. */
bool fence_list_read(const char *path, FenceList *ret);
void fence_list_done(FenceList *list);
bool fence_list_has(const FenceList *list, const char *name, const GateDomain *domain);

/* False only if the directory shows that there is none. */
bool image_may_exist(const char *name);

/* Durable. Returns 0 or a negative errno. */
int image_mark_outdated(const char *name);
void image_unmark(const char *name);
bool image_is_marked(const char *name);

/* For the hook: whether the domain's image, if it has one, must not be restored. */
bool image_is_outdated(const char *name, const GateDomain *domain);
/* For the hook: the domain starts without an image, so its next one is newer than all fences so far. */
void image_record_boot(const char *name);
