/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Ends the QEMU of a domain of this host, and then its helpers (helper-search.h): through libvirt, or with signals alone. Needs root. */

#include "qemu/pid-file.h"
#include "qemu/timed-call.h"

/* Either may be NULL. */
typedef struct DestroyHandler {
        /* QEMU has got SIGKILL, and has not exited at once. */
        void (*lingers)(const QemuDomain *qemu);
        /* Before libvirt's clean-up: the domain was quiet until its exit, and its helpers have exited too. */
        void (*exited)(const QemuDomain *qemu);
} DestroyHandler;

/* Returns libvirt's finished call, or NULL if nothing was done because the QEMU could not be verified. */
TimedCall *destroy_watched(virDomainPtr domain, const char *uuid, DestroyHandler handler);

/* Records the helpers of the domain's current instance, for the workers. Gives up after half a second if storage hangs. Logs, and returns false,
 * if the record may be incomplete. */
bool destroy_record_helpers(const char *name, const char *uuid);

/* A fence can succeed while its destroy is still on the way to libvirt, where it would end the next instance. The first returns a descriptor
 * to be closed when the destroy has returned, or -1. The second waits for that, before a start. */
int destroy_announce(const char *uuid);
void destroy_await(const char *uuid);
bool destroy_is_pending(const char *uuid);

typedef enum SignalResult {
        SIGNAL_REFUSED = 0, /* no signal was sent */
        SIGNAL_UNPROVEN, /* QEMU has exited, but the domain has not stayed quiet */
        SIGNAL_PROVEN,
} SignalResult;

/* Ends a quiet domain, and waits for the exit of QEMU and its helpers. *ret_why is a clause for SIGNAL_REFUSED. */
[[nodiscard]] SignalResult destroy_by_signals(
        const char *name, const char *uuid, DestroyHandler handler, const char **ret_why);
