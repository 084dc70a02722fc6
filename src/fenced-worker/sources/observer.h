/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gathers the facts about one domain for the rules. Each other file of this folder is a source, and only reads. */

#include "intent-file.h"
#include "libvirt/reports.h"
#include "rules/cause.h"
#include "storage/storage.h"

typedef enum Subject {
        SUBJECT_UUID = 0,
        SUBJECT_NAME, /* of a running domain */
        SUBJECT_NAME_OR_UUID,
} Subject;

/* A QEMU, kept open so that its PID cannot be reused. */
typedef struct OpenInstance {
        int pidfd; /* -1 if it is gone or unidentified */
        QemuKilled process;
} OpenInstance;

typedef struct Observer {
        Libvirt *libvirt;
        Job *job;
        Subject subject;
        const char *text; /* the subject's name or UUID */
        const IntentRecord *intent; /* only in a kill, which holds its lock; events are then watched, too */

        Site site;
        Facts facts;

        /* What the sources have found beside the facts. The first four are for the result. */
        char name[WORKER_NAME_SIZE], uuid[WORKER_UUID_SIZE], labels[WORKER_LABELS_SIZE];
        int state; /* virDomainState */
        virDomainPtr domain;
        int watch; /* the ID of the event callback, or -1 */
        bool got_event, got_saved_event;
        bool has_awaited_writes;
        char *stored_xml; /* of SOURCE_STORAGE, or NULL */
        Reports reports;
        const ReportedDomain *reported; /* or NULL */
        OpenInstance emulator; /* of SOURCE_PID_FILE */
        OpenInstance target; /* see STEP_BEGIN */
        /* See CauseDetails. */
        char error[WORKER_MESSAGE_SIZE], storage[STORAGE_WHY_SIZE];
        pid_t found_pid;
} Observer;

static inline QemuDomain observer_qemu(const Observer *o) {
        return qemu_domain(o->name, o->uuid);
}
