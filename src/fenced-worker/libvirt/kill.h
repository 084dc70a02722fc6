/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Ends one instance of a domain, and proves that. Only for off.c. */

#include "libvirt/backend.h"

/* A kill in progress. */
typedef struct Kill {
        Libvirt *libvirt;
        Job *job;
        const FenceRequest *request; /* of the job */
        IntentFile *intent;
        virDomainPtr domain; /* owned */
        DomainWatch watch;
        int pidfd; /* with PROOF_BY_PIDFD; -1: the process was gone before, or is unidentified */
        bool unidentified; /* the PID file does not name its process, so only the process table can prove the exit */
        QemuKilled process;
        TimedCall *definition; /* see query_definition() */
        bool transient;
        bool may_be_saving; /* it was paused at some time; see may_have_unreported_image() */
        bool was_incoming; /* migrated in, or restored from an image */
        bool split_brain; /* a second instance may be running on another host */
        /* Neither libvirt nor its files showed a migration, save, restore or image, so the exit alone can be the proof. */
        bool is_quiet;
        Presence image; /* of a quiet domain */
        bool skips_cleanup; /* it was: libvirt is not asked about the domain any more */
} Kill;

/* Opens a pidfd for the QEMU process, before anything is done to the domain. */
void kill_open_process(Kill *kill);

/* Reconnects and looks up the domain, retrying until the deadline. kill->domain is NULL if it no longer exists. */
bool kill_reconnect(Kill *kill);

/* These two need the grant. They return OFF_TERMINATED or OFF_FAILED; the second also OFF_NEEDS_LIBVIRT. */
OffResult kill_through_libvirt(Kill *kill);
OffResult kill_by_signals(Kill *kill);
