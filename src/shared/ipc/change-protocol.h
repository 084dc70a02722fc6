/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fenced-change, the privileged libvirt helper. The executor and its workers have read-only access to
 * libvirt, and can make only the changes listed here. Each SOCK_SEQPACKET connection has its own process, which
 * validates every field and sends one ChangeReply per ChangeRequest, but see `reports_exit`. */

#include "audit/fence-request.h"
#include "ipc/ipc.h"

/* The time that all queries before a destroy may wait for libvirt, together. */
#define KILL_BUDGET_USEC (500 * USEC_PER_MSEC)
#define LOCATE_USEC      (2 * USEC_PER_SEC)

/* How long a saved definition lasts, unless the start of its domain is held or was dropped. */
enum { DEFINITION_KEEP_SEC = 600 };

typedef enum ChangeKind : uint32_t {
        /* Connects to the libvirt daemon at `uri`. Must come before any change of a domain */
        CHANGE_CONNECT = 1,
        /* Destroys the domain */
        CHANGE_KILL,
        /* The same, but saves its live definition for CHANGE_RESTART, or for the CHANGE_START of a transient domain */
        CHANGE_KILL_FOR_REBOOT,
        /* Aborts its outgoing migration. VIR_ERR_OPERATION_TIMEOUT: libvirt is still trying */
        CHANGE_ABORT_MIGRATION,
        /* Deletes its managed save image; for the drivers whose images fenced-gate cannot keep */
        CHANGE_REMOVE_MANAGED_SAVE,
        /* Starts it; a transient domain from its saved definition. fenced-gate makes the starts of the QEMU driver */
        CHANGE_START,
        /* Unprivileged clients may occupy all connection slots of the daemon at `uri`. Keeps one free while this
         * connection is open, and replies each time after none was free */
        CHANGE_FREE_SLOT,
        /* Connects to the read-only libvirt socket at the path `uri`, and attaches the descriptor to the reply */
        CHANGE_OPEN_READ_ONLY,
        /* Deletes the saved definition of the domain, which is that of an earlier instance */
        CHANGE_FORGET_DEFINITION,
        /* Like CHANGE_START, but prefers the saved definition, which includes hot-plugged devices */
        CHANGE_RESTART,
        /* Saves its live definition now, in case CHANGE_KILL_FOR_REBOOT cannot */
        CHANGE_KEEP_DEFINITION,

        /* The rest need no CHANGE_CONNECT, and concern qemu:///system. */

        /* Reads libvirt's files for the domain whose name or UUID is in `uri`, or for all domains if that is "". The reply has a file
         * with a DomainReport for each match */
        CHANGE_READ_FILES,
        /* Ends a quiet domain with signals, and replies after its exit. VIR_ERR_OPERATION_DENIED: nothing was done */
        CHANGE_SIGNAL,
        /* The same, but saves its live definition for CHANGE_RESTART */
        CHANGE_SIGNAL_FOR_REBOOT,
        /* Reads the log of the domain whose name is in `uri` */
        CHANGE_READ_LOG,
        /* Resolves the paths of the disks of the domain whose name is in `uri`, and of the directories that this host exports. The reply has
         * a file with the Locations. VIR_ERR_OPERATION_TIMEOUT: storage hangs */
        CHANGE_LOCATE_DISKS,
        /* Waits until no write of an exited instance can reach a disk. Has the domain's UUID, and in `uri` its name or "". With READ_DEFINITIONS,
         * the disks of a stopped domain's definition count too. VIR_ERR_OPERATION_TIMEOUT: one still can; see writes/disk-record.h.
         * VIR_ERR_RESOURCE_BUSY: the disks were not found in time */
        CHANGE_AWAIT_WRITES,
        _CHANGE_KIND_MAX,
} ChangeKind;

/* Each includes those before it. The later files may be on storage that hangs. */
typedef enum ReadDepth {
        READ_STATUS = 0, /* finds only a running domain, by its name */
        READ_DEFINITIONS,
        READ_IMAGES, /* sets DomainReport.image */
} ReadDepth;

typedef struct ChangeRequest {
        ChangeKind kind;
        char uuid
                [DOMAIN_UUID_SIZE]; /* of the domain; "" if the request has a `uri`, except for AWAIT_WRITES */
        char uri[256]; /* CONNECT, FREE_SLOT, OPEN_READ_ONLY: see daemon-uri.h. READ_FILES, READ_LOG, LOCATE_DISKS; else "" */
        Trace trace; /* with `uuid` */
        /* KILL, KILL_FOR_REBOOT: if the domain is quiet until its QEMU exits, send an extra reply then, with CHANGE_EXITED */
        uint8_t reports_exit;
        uint8_t depth; /* READ_FILES, AWAIT_WRITES: a ReadDepth */
        /* KILL_FOR_REBOOT, KEEP_DEFINITION, ABORT_MIGRATION: how long to wait for libvirt. LOCATE_DISKS, AWAIT_WRITES: for the storage */
        uint32_t budget_msec;
} ChangeRequest;

/* What a reply without an error says beyond "done". */
typedef enum ChangeDetail : uint32_t {
        CHANGE_PLAIN = 0,
        CHANGE_EXITED, /* see `reports_exit` */
        CHANGE_ABORTED_EARLY, /* ABORT_MIGRATION: before all memory was sent */
        CHANGE_NO_IMAGE, /* REMOVE_MANAGED_SAVE: there was none */
        CHANGE_CANNOT_SIGNAL, /* READ_FILES: fenced-change lacks CAP_KILL */
} ChangeDetail;

/* The last instance in a domain's log. */
typedef struct LogReport {
        uint64_t mark; /* log_mark() */
        uint64_t stopped_usec; /* log_stopped_since() */
        uint32_t end; /* LogEnd */
        char uuid[DOMAIN_UUID_SIZE]; /* or "" */
} LogReport;

typedef struct ChangeReply {
        int32_t error; /* virErrorNumber, or an errno with OPEN_READ_ONLY; 0: done */
        ChangeDetail detail;
        LogReport log; /* READ_LOG */
        char message[256]; /* for the journal */
} ChangeReply;

/* It is followed by the live definition, or else the stored one, without passwords and with a NUL. */
typedef struct DomainReport {
        char name[DOMAIN_NAME_SIZE], uuid[DOMAIN_UUID_SIZE], labels[DOMAIN_LABELS_SIZE];
        uint8_t has_status; /* libvirt has started it, and not cleaned up since */
        uint8_t is_being_destroyed; /* a destroy of ours or a clean-up has not ended, so libvirt begins no start */
        uint8_t is_persistent;
        uint8_t image; /* Presence of a managed save image */
        /* These five come from the status. */
        uint8_t state; /* virDomainState */
        uint8_t activity; /* Activity */
        uint8_t is_incoming; /* it may still run on the source of a migration */
        uint8_t job; /* StatusJob */
        int32_t pid;
        uint32_t xml_size; /* with the NUL; 0 for a stopped domain among all */
} DomainReport;

static_assert(sizeof(DomainReport) == 440, "see IPC_VERSION");
static_assert(sizeof(ChangeRequest) == 320, "see IPC_VERSION");
/* i386 pads this less. */
static_assert(_Alignof(uint64_t) < 8 || sizeof(ChangeReply) == 328, "see IPC_VERSION");
