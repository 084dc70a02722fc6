/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files of the starts that fence-virt-start.service is to make; see STARTS in fenced-gate(8). The hook and the workers add records, and
 * an "off" or another start removes them. Each file is named after the UUID. Functions that write return 0 or a negative errno.
 *
 *   DIR_HELD         the records
 *   DIR_HELD_STORED  those of the starts that libvirt does not repeat at the next boot
 *   DIR_REPORTS      a HeldReport, which outlasts its record
 *   DIR_DROPPED      a DroppedStart
 *   DIR_STARTED      the file's time is that of the domain's last start on this host, by anyone. The same goes for HASH.name, since a
 *                    transient guest may have a new UUID each time
 *   DIR_STARTED_RUN  the same files for the starts of this boot. They contain CLOCK_BOOTTIME, since the clock may be set */

#include "gate/start-rule.h"
#include "state/directories.h"

enum { HELD_REASON_SIZE = 700 };

/* For the hook. Keeps a record of this boot. */
int held_add_automatic(const char *uuid, const char *name, bool once);
/* Replaces the domain's record. A fence must not wait for a disk, so this writes only to /run unless that is full. */
int held_add(const HeldStart *held);
/* Lets a restart survive a boot, unless it ends with its request. */
int held_store(const HeldStart *held);

/* On success, the start does not return even after a power cut. */
int held_cancel(const char *uuid);
/* The same, and forgets a dropped start. */
int held_remove(const char *uuid);
/* Leaves a later record of the domain alone. */
int held_remove_exactly(const HeldStart *held);

/* A standby record belongs to the running instance, and becomes the domain's record only if libvirt ends that instance by mistake; see
 * VERSION_EXIT_RACE_FIXED. It is a hidden file in GATE_HELD_DIR, which starts no service. held_cancel() removes it too. */
int standby_add(const HeldStart *held);
int standby_remove(const char *uuid);
[[nodiscard]] bool standby_exists(const char *uuid);
/* Fails if it was cancelled, or if the domain has a record. */
int standby_activate(const char *uuid);

[[nodiscard]] bool held_exists(const char *uuid);
/* HELD_NONE if there is no record. */
HeldStart held_read(const char *uuid);
/* Visits each record once. */
void held_each(void (*visit)(const HeldStart *held, void *userdata), void *userdata);
/* How long ago the record was accepted. */
uint64_t held_age(const HeldStart *held);

/* What fence-virt-start.service has made of a record. */
typedef struct HeldReport {
        StartProgress progress;
        char reason[HELD_REASON_SIZE]; /* the cause as a clause, and perhaps further sentences; or "" */
} HeldReport;

HeldReport held_report_read(const HeldStart *held);
void held_report_write(const HeldStart *held, const HeldReport *report);
/* That of the domain's last record. */
StartProgress held_last_progress(const char *uuid);

/* For the hook, when an instance runs. Unless fence-virt-start.service has asked for it, it replaces the starts with its UUID or name.
 * is_alive: false if it has ended during the site's scripts. A fence may have done that, so DIR_STARTED must not show a later start. */
void held_note_instance(const char *uuid, const char *name, bool is_ours, bool is_alive);
/* How long ago that was, for either of them. UINT64_MAX if never, or if the clock has gone back behind it. */
uint64_t held_instance_age(const char *uuid, const char *name);
/* usec: CLOCK_BOOTTIME. */
[[nodiscard]] bool held_has_instance_since(const char *uuid, const char *name, uint64_t usec);

/* A start that was given up. The status shows it until held_remove(). */
typedef struct DroppedStart {
        HeldStart held;
        char reason[HELD_REASON_SIZE];
} DroppedStart;

int dropped_add(const HeldStart *held, const char *reason);
int dropped_remove(const char *uuid);
void dropped_each(void (*visit)(const DroppedStart *dropped, void *userdata), void *userdata);
