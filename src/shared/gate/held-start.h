/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Starts that were accepted, but could not be made at once; see HELD STARTS in fenced-gate(8). The hook and the workers add them,
 * fence-virt-start.service makes them, and a start or an "off" removes them. Each is a file that is named after the UUID. */

#include "audit/fence-request.h"
#include "basic/names.h"

/* Like GATE_HELD_DIR, for the starts that libvirt does not repeat at the next boot. */
#define GATE_HELD_ONCE_DIR HOOK_STATE_DIR "/held"
/* The domain's name and why its start waits, on two lines. */
#define GATE_WAITING_DIR HOOK_RUN_DIR "/waiting"
/* The domain's last start was a held one. */
#define GATE_MADE_UP_DIR HOOK_RUN_DIR "/made-up"

typedef enum HeldKind {
        HELD_NONE = 0,
        HELD_AUTOSTART, /* counts only while the domain has autostart */
        HELD_ONCE, /* of autostart-once or libvirt-guests */
        HELD_RESTART, /* of a reboot request */
} HeldKind;

typedef struct HeldStart {
        HeldKind kind;
        char uuid[DOMAIN_UUID_SIZE];
        char name[DOMAIN_NAME_SIZE]; /* "" if unknown */
        uint64_t alone_until_usec; /* see held_add_restart() */
        char reason[700]; /* "" before the first attempt */
} HeldStart;

/* These three return 0 or a negative errno. */
int held_add(const char *uuid, const char *name, bool once);
/* Writes only to /run, because a fence must not wait for a disk. Until alone_until_usec (CLOCK_BOOTTIME), it needs no other host. Such a
 * restart is for a single host, and ends with the boot. */
int held_add_restart(const char *uuid, const char *name, uint64_t alone_until_usec);
/* Lets a restart survive a boot. */
int held_store(const HeldStart *held);

/* On success, the start does not return even after a power cut. */
int held_remove(const char *uuid);
bool held_exists(const char *uuid);
/* When it was held (CLOCK_REALTIME). */
uint64_t held_time(const char *uuid);
HeldStart held_read(const char *uuid);
void held_set_reason(const HeldStart *held);
/* Visits each held start once. */
void held_each(void (*visit)(const HeldStart *held, void *userdata), void *userdata);

/* The hook notes for every start whether it is a held one, so that a request can tell when it was accepted. */
void held_note_start(const char *uuid, bool is_held);
bool held_made_last_start(const char *uuid);
