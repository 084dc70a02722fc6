/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes the changes of change-protocol.h: in fenced-change for this host, and in workers for remote libvirt
 * hosts. */

#include "qemu/pid-file.h"
#include "qemu/timed-call.h"

static inline void libvirt_domain_freep(virDomainPtr *domain) {
        if (*domain)
                (void) virDomainFree(*domain);
}

#define _cleanup_domain_ _cleanup_(libvirt_domain_freep)

/* Sets up the library, so that it does not print its errors: we report them in replies. 0 or -EIO. */
int libvirt_initialize(void);

/* Return an error reply, with the given message or libvirt's last error. */
ChangeReply change_refuse(int error, const char *format, ...) _printf_(2, 3);
ChangeReply change_libvirt_failed(void);

/* directory: where fenced-change saves live definitions during a reboot. NULL in a worker, which then does not speed up
 * the kill of a hung QEMU either (HungQemu). budget_end_usec: see KILL_BUDGET_USEC (CLOCK_MONOTONIC). */
ChangeReply change_domain(virConnectPtr connection, const char *directory, ChangeKind kind, const char *uuid,
        uint64_t budget_end_usec);
/* The verb for a change of a domain, such as "kill". */
const char *change_describe(ChangeKind kind);

/* The flags of timed_call_get_xml() for the definition that a domain runs with, including display passwords. */
#define LIVE_DEFINITION_FLAGS (VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE)

/* Boots a domain from its live definition. If libvirt refuses that, a persistent domain boots from its stored one. */
ChangeReply change_restart(virConnectPtr connection, const char *uuid, const char *xml);

/* Returns a copy of a live definition without what existed only for that instance, or NULL. The
 * caller wipes and frees it. */
char *definition_for_restart(const char *live_xml);

/* These save live definitions across a reboot. Only root may write to the directory, since the domains in
 * it get started. Those of persistent domains are kept apart, so that a domain that is undefined meanwhile stays off. */

/* Also deletes old definitions. 0 or negative errno. */
int definition_keep(const char *directory, bool persistent, const char *uuid, const char *xml);
/* The caller frees the result. NULL: no definition. */
char *definition_find(const char *directory, bool persistent, const char *uuid);

/* Shortens and completes the destroy of a QEMU that does not exit. libvirt sends SIGTERM, SIGKILL only ten seconds later,
 * and both only to the process in the PID file.
 *
 * SIGKILL is sent early only while libvirt waits for the exit with the domain locked, so that it orders the exit against
 * a migration as after its own SIGKILL. A destroy call that is merely slow is no such evidence: it may still be queued. */

/* libvirt checks for the exit every 200 ms, and so notices it at 600 ms. */
#define HUNG_QEMU_GRACE_USEC (500 * USEC_PER_MSEC)

enum { HUNG_QEMU_CHILDREN_MAX = 64 };

typedef struct HungQemu {
        const QemuDomain *domain;
        pid_t pid;
        int pidfd;
        bool had_sigterm; /* one was pending before the destroy, and hides libvirt's */
        /* If <emulator> is a wrapper: pidfds of its descendants with the domain's UUID */
        int children[HUNG_QEMU_CHILDREN_MAX];
        size_t n_children;
} HungQemu;

typedef enum DestroyProgress {
        DESTROY_CALLED = 0, /* nothing more is known */
        DESTROY_LOCKED, /* libvirt responds, and the domain is locked */
        DESTROY_RETURNED,
} DestroyProgress;

/* Waits for the destroy until the deadline. probes_lock: find out whether the domain is locked, which costs libvirt a thread. */
typedef DestroyProgress (*DestroyWait)(uint64_t deadline_usec, bool probes_lock, void *userdata);

/* Call just before the destroy. Returns a negative errno if the QEMU was not verified; libvirt then acts alone. */
int hung_qemu_open(const QemuDomain *qemu, HungQemu *ret);
void hung_qemu_close(HungQemu *hung);

/* Kills the process once SIGTERM has been pending, or the domain locked, for grace_usec. Returns then, or when the
 * process has exited or the destroy has returned. Kills its children if it has exited. */
void hung_qemu_watch(const HungQemu *hung, uint64_t grace_usec, DestroyWait wait, void *userdata);

/* Call after a successful destroy. */
void hung_qemu_kill_children(const HungQemu *hung);
