/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/cause.h"

#include "basic/names.h"
#include "gate/saved-image.h"
#include "ipc/change-protocol.h"
#include "qemu/pid-file.h"

#include <assert.h>
#include <stdio.h>

#define CHECK_OTHERS "Check that it runs on no other host"
#define RESTORE_PATH "Restore the path to that storage, or switch this host off"
#define MAY_WRITE    "QEMU has not exited, and a write may still reach its disk $d. " RESTORE_PATH
#define START_HERE   "If it is not, start it here with virsh"

/* A dollar sign and a letter stand for a member of CauseDetails; see detail(). */
static const struct {
        const char *name, *text;
        bool has_process; /* a process is left, and the domain's disks may say why */
} causes[_CAUSE_MAX] = {
        [CAUSE_NONE] = { "none", "" },

        [CAUSE_LIBVIRT_ERROR] = { "libvirt-error", "$e" },
        [CAUSE_AMBIGUOUS] = { "ambiguous", "$t is the UUID of one domain and the name of another" },
        [CAUSE_UUID_AS_NAME] = { "uuid-as-name",
                "No domain has the UUID $t. Ignoring the domain that has it as its name" },
        [CAUSE_UNDEFINED] = { "undefined",
                "No domain has the UUID $t; this does not prove that it is not running" },
        [CAUSE_STATE_UNKNOWN] = { "state-unknown", "libvirt cannot tell whether the domain is running" },
        [CAUSE_NO_PROOF_METHOD] = { "no-proof-method",
                "Nothing was done: termination of a domain of $r cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there" },

        [CAUSE_RUNNING] = { "running", "The domain is running" },
        [CAUSE_NO_QEMU] = { "no-qemu",
                "libvirt says running, but the domain has no QEMU. Remove " LIBVIRT_STATUS_DIR
                "/$n.xml, and restart libvirt's daemon" },
        [CAUSE_CLEANUP] = { "cleanup",
                "Nothing was done: libvirt has yet to clean up after the last QEMU of the domain" },
        [CAUSE_LEFTOVER] = { "leftover", "libvirt says shut off, but QEMU process $p still exists" },
        [CAUSE_EXITING] = { "exiting",
                "libvirt says shut off, but process $p, a QEMU or its helper, is still exiting and may belong to the domain",
                true },
        [CAUSE_PROCESSES_UNKNOWN] = { "processes-unknown",
                "libvirt says shut off, but checking for a QEMU process failed: $e" },
        [CAUSE_WRITES_PENDING] = { "writes-pending",
                "QEMU has stopped, but a write may still reach its disk $d. " RESTORE_PATH },
        [CAUSE_WRITES_UNKNOWN] = { "writes-unknown",
                "QEMU has stopped, but its writes may not have ended: $e" },
        [CAUSE_SAVED] = { "saved",
                "Would resume from its managed save image. An off request sets that aside" },
        [CAUSE_OPERATION] = { "operation", "The domain is being destroyed or restarted" },
        [CAUSE_OWN_KILL] = { "own-kill", "" },

        [CAUSE_MIGRATED] = { "migrated",
                "The domain has migrated to another host and may be running there" },
        [CAUSE_DEPARTED] = { "departed", "Migrated to another host and may be running there. " START_HERE },
        [CAUSE_UNWATCHED_MIGRATION] = { "unwatched-migration",
                "Its log may end with a migration that our hook has not seen, so it may be running on another host. " START_HERE },
        [CAUSE_LOG_UNKNOWN] = { "log-unknown",
                "Shut off here, but neither its log nor our hook rules out a migration. See fence-virtctl doctor" },
        [CAUSE_OUTSIDE] = { "outside",
                "It has migrated away, and no connected host has reported its arrival. If it runs nowhere, run on its last host: rm " HOOK_STATE_DIR
                "/$u" },
        [CAUSE_SHARED] = { "shared", "Shut off here, but may run on another host: $s. $w" },
        [CAUSE_KILLED_SHARED] = { "killed-shared",
                "The domain was destroyed here, but may have been started on another host" },

        [CAUSE_STARTING] = { "starting",
                "An incoming migration or a restore of the domain is still in progress" },
        [CAUSE_ARRIVING] = { "arriving",
                "An incoming migration is still in progress; the domain is running on the source host" },
        [CAUSE_JOB_UNKNOWN] = { "job-unknown",
                "libvirt does not tell whether the paused domain is migrating" },
        [CAUSE_JOB_ENDED] = { "job-ended", "The domain has stopped, and may have migrated" },
        [CAUSE_LEAVING] = { "leaving", "Cannot abort the outgoing migration of the domain" },
        [CAUSE_POST_COPY] = { "post-copy",
                "Cannot abort post-copy migration: the domain already runs on the destination host. Fence it there" },
        [CAUSE_INTERRUPTED] = { "interrupted",
                "Migration failed after all memory was sent: the domain is paused here and may run on the destination. Check there and destroy one instance" },

        [CAUSE_NO_GRANT] = { "no-grant", "$e" },
        [CAUSE_DESTROY_FAILED] = { "destroy-failed", "Destroy failed: $e" },
        [CAUSE_NOT_EXITED] = { "not-exited", "QEMU process $p still exists after the domain was stopped",
                true },
        [CAUSE_NO_STOP_EVENT] = { "no-stop-event",
                "QEMU exited, but libvirt did not report whether the domain had migrated away first" },
        [CAUSE_LEFT] = { "left",
                "The domain migrated to another host just before it was destroyed, and is running there" },
        [CAUSE_MAY_HAVE_LEFT] = { "may-have-left",
                "Stopped here, but it may have migrated to another host first. " CHECK_OTHERS },
        [CAUSE_NOT_RULED_OUT] = { "not-ruled-out",
                "Destroyed here, but a migration of the paused domain was not ruled out. " CHECK_OTHERS },
        [CAUSE_SIGNAL_UNPROVEN] = { "signal-unproven", "Ended here without libvirt, but $e. " CHECK_OTHERS },
        [CAUSE_SPLIT_BRAIN] = { "split-brain",
                "Destroyed here, but a migration had failed after all memory was sent. Check for a second instance on the destination" },
        [CAUSE_IMAGE_REMAINS] = { "image-remains",
                "Shut off, but would resume from its managed save image, which cannot be set aside ($e). To delete it, run: virsh managedsave-remove $c" },
        [CAUSE_FENCE_NOT_NOTED] = { "fence-not-noted",
                "Shut off, but may resume from a managed save image, since " IMAGE_QUEUE_DIR
                " cannot be written" },

        [CAUSE_WOULD_SPLIT] = { "would-split",
                "Its migration failed after all memory was sent, so it may also run on the destination" },
        [CAUSE_WOULD_ARRIVE] = { "would-arrive", "It is migrating from another host" },
        [CAUSE_WOULD_BE_LATE] = { "would-be-late",
                "It is migrating, and may already run on the destination" },
        [CAUSE_QEMU_NOT_ASKED] = { "qemu-not-asked",
                "It is migrating while paused, so a fence depends on its QEMU, which was not asked" },
        [CAUSE_QEMU_SILENT] = { "qemu-silent",
                "It is migrating while paused, and its QEMU does not respond" },

        [CAUSE_NO_LIBVIRT] = { "no-libvirt", "its files do not suffice" },
        [CAUSE_NOT_QUIET] = { "not-quiet", "$a" },
        [CAUSE_MAY_BE_STARTING] = { "may-be-starting", "it is being started or restored" },
        [CAUSE_LIBVIRT_BUSY] = { "libvirt-busy", "libvirt is busy with it, and may be starting it" },
        [CAUSE_HOOK_MISSES_START] = { "hook-misses-start",
                "libvirt does not call our hook, which would show a start" },
        [CAUSE_PROCESS_IN_DOUBT] = { "process-in-doubt",
                "a QEMU or its helper is still exiting, or the process table cannot be read", true },
        [CAUSE_UNIDENTIFIED] = { "unidentified", "its PID file does not name its QEMU", true },
        [CAUSE_CANNOT_SIGNAL] = { "cannot-signal", "fenced-change lacks CAP_KILL" },
        [CAUSE_SIGNAL_REFUSED] = { "signal-refused", "$e", true },
        [CAUSE_EXIT_UNPROVEN] = { "exit-unproven", "it may have migrated before its exit" },
        [CAUSE_HAS_IMAGE] = { "has-image", "it has a managed save image" },
        [CAUSE_MAY_HAVE_IMAGE] = { "may-have-image", "it may have a managed save image" },
        [CAUSE_HOOK_MISSES_IMAGE] = { "hook-misses-image",
                "it may have a managed save image, and libvirt does not call our hook" },
};

static const char *detail(char letter, const CauseDetails *details, const char *pid) {
        switch (letter) {
        case 'a':
                return details->activity;
        case 'c':
                return details->name_in_command;
        case 'd':
                return details->disks;
        case 'e':
                return details->error;
        case 'n':
                return details->name;
        case 'p':
                return pid;
        case 'r':
                return details->uri;
        case 's':
                return details->storage;
        case 't':
                return details->target;
        case 'w': /* the way out. Beside AllowAbsent=, OnlyHost= would confirm an old copy */
                return details->may_be_absent
                               ? "Start it unless it runs there. If it is an old copy, undefine it"
                               : "If no other host runs guests of this one, set OnlyHost=yes (fence-virt.conf(5))";
        default:
                assert(letter == 'u');
                return details->uuid;
        }
}

bool cause_names_disks(Cause cause) {
        assert(cause < _CAUSE_MAX);
        return cause == CAUSE_WRITES_PENDING || causes[cause].has_process;
}

void cause_describe(Cause cause, const CauseDetails *details, char ret[static CAUSE_TEXT_SIZE]) {
        char pid[16];
        size_t n = 0;

        assert(cause < _CAUSE_MAX && causes[cause].text);
        (void) snprintf(pid, sizeof(pid), "%d", details->pid);
        ret[0] = '\0';
        const char *text = causes[cause].has_process && details->disks[0] ? MAY_WRITE : causes[cause].text;
        for (const char *p = text; *p; p++) {
                copy_string_sized(ret + n, CAUSE_TEXT_SIZE - n,
                        *p == '$' ? detail(*++p, details, pid) : (const char[]){ *p, '\0' });
                n += strlen(ret + n);
        }
}

const char *cause_to_string(Cause cause) {
        assert(cause < _CAUSE_MAX && causes[cause].name);
        return causes[cause].name;
}
