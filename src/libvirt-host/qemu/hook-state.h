/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether libvirt calls the hook. The start gate and the migration markers count only if it does.
 *
 * libvirt looks for hooks when it starts or reloads, and calls none if it found none then. A reload without hooks leaves no
 * trace. So the hook records which daemon has called it, and that record lasts only while the script stays in place.
 *
 * /etc/libvirt may be closed to all but root. Other users read the report of fence-virt-hook-watch.service. */

#include "protocol/wire.h"
#include "state/directories.h"

#include <limits.h>
#include <sys/types.h>

#define HOOK_WATCH_UNIT  "fence-virt-hook-watch.service"
#define HOOK_REPORT_NAME "state" /* in HOOK_RUN_DIR, only while that unit runs */
#define HOOK_REPORT_PATH HOOK_RUN_DIR "/" HOOK_REPORT_NAME
#define HOOK_CALLED_NAME "active" /* there: the hook was called since the boot, which is no proof */

/* With a UUID, a file in HOOK_RUN_DIR. It exists at least from "prepare" to "started" or "stopped". */
#define HOOK_JOB_PREFIX "job-"

typedef struct HookJobFile {
        char name[sizeof(HOOK_JOB_PREFIX) + WIRE_UUID_SIZE];
} HookJobFile;

HookJobFile hook_job_file(const char *uuid);

/* From "stopped" to "release". libvirt removes the domain's status in between, and can then hang on a dead file server. It begins no start
 * meanwhile. */
int hook_note_cleanup(const char *name, const char *uuid, bool is_running);
[[nodiscard]] bool hook_sees_cleanup(const char *uuid);
/* domain: a name, a UUID, or "" for any. */
[[nodiscard]] bool hook_sees_cleanup_of(const char *domain);

typedef struct HookPaths {
        const char *script,
                *daemon_script; /* what libvirt runs for each domain, and when it starts or reloads */
        const char *program; /* what the scripts run */
        const char *driver_lock; /* held by the daemon that runs the QEMU driver */
        bool needs_policy; /* with SELinux, the program must have its label */
} HookPaths;

extern const HookPaths hook_paths; /* those of names.h */

typedef enum HookState {
        HOOK_UNKNOWN = 0, /* there is no report */
        HOOK_MISSING, /* a script or the program */
        HOOK_NOT_EXECUTABLE,
        HOOK_NO_POLICY, /* SELinux is active, but our module is not loaded or the program lacks its label */
        HOOK_NOT_LOADED, /* the running daemon has not called it since it was installed or changed */
        HOOK_ACTIVE, /* the running daemon calls it; or none runs, and the next one will find it */
} HookState;

const char *hook_state_to_string(HookState state);

/* For root. */

[[nodiscard]] HookState hook_state(const HookPaths *paths);

/* The process that runs the QEMU driver. Returns 1, 0 if there is none, or a negative errno. */
[[nodiscard]] int hook_find_daemon(const HookPaths *paths, pid_t *ret);

/* Records a call by this process. Does nothing unless it is a daemon that can run the QEMU driver. */
int hook_record_call(const HookPaths *paths, pid_t caller);

/* Removes the records if libvirt would not find the script now. */
void hook_expire_calls(const HookPaths *paths);

enum { HOOK_FINGERPRINT_SIZE = 256 };

/* Identifies the script and its two parent directories. Any change to them shows, even if undone. */
int hook_fingerprint(const char *script, char ret[static HOOK_FINGERPRINT_SIZE]);

typedef struct HookReport {
        HookState state;
        char fingerprint[HOOK_FINGERPRINT_SIZE]; /* "" unless the state is HOOK_ACTIVE */
        /* In that state, a script that libvirt runs after ours, or "". It can delay a launch after the hook's last check. */
        char later_script[NAME_MAX + 1];
} HookReport;

HookReport hook_report_make(const HookPaths *paths);
/* dir: DIR_HOOK_RUN. Leaves the file alone if it is up to date. */
int hook_report_write(StateDir dir, const HookReport *report);

/* For all users. */

HookReport hook_report_read(StateDir dir);

/* True if SELinux is active, and the program lacks the label of our module. */
[[nodiscard]] bool hook_lacks_policy(const char *program);

/* True for an SELinux context (USER:ROLE:TYPE[:RANGE]) of this type, or of any type if that is NULL. */
[[nodiscard]] bool selinux_context_has_type(const char *context, const char *type);
