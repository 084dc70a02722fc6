/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/evaluate.h"

#include "basic/log.h"
#include "gate/saved-image.h"
#include "qemu/labels-xml.h"
#include "rules/trace.h"
#include "sources/files.h"
#include "sources/kernel.h"
#include "sources/libvirt.h"
#include "sources/records.h"
#include "sources/storage.h"
#include "sources/writes.h"

#include <stdio.h>

static void (*const sources[_SOURCE_MAX])(Observer *o) = {
        [SOURCE_LIBVIRT] = observe_libvirt,
        [SOURCE_JOB] = observe_job,
        [SOURCE_MONITOR] = observe_monitor,
        [SOURCE_LAST_JOB] = observe_last_job,
        [SOURCE_IMAGE] = observe_image,
        [SOURCE_PERSISTENCE] = observe_persistence,
        [SOURCE_DAEMON] = observe_daemon,
        [SOURCE_DEFINITION] = observe_definition,
        [SOURCE_STATUS] = observe_status,
        [SOURCE_IMAGE_FILE] = observe_image_file,
        [SOURCE_LOG] = observe_log,
        [SOURCE_PID_FILE] = observe_pid_file,
        [SOURCE_PROCESSES] = observe_processes,
        [SOURCE_TARGET] = observe_target,
        [SOURCE_EXIT] = observe_exit,
        [SOURCE_COROSYNC] = observe_corosync,
        [SOURCE_MARKERS] = observe_markers,
        [SOURCE_STARTS] = observe_starts,
        [SOURCE_INTENT] = observe_intent,
        [SOURCE_STORAGE] = observe_storage,
        [SOURCE_WRITES] = observe_writes,
};

Observer observer_new(Libvirt *libvirt, Job *job, Subject subject, const char *text) {
        Observer o = { libvirt, job, subject, text,
                .site = { .method = (uint8_t) libvirt->proof_method,
                        .is_only_host = job->input.flags & WORKER_JOB_ONLY_HOST,
                        .has_peers = job->input.flags & WORKER_JOB_HAS_PEERS,
                        .has_one_connection = libvirt->opener_fd >= 0 },
                .watch = -1, .emulator.pidfd = -1, .target.pidfd = -1 };

        if (subject == SUBJECT_UUID) {
                COPY_STRING(o.uuid, text);
                COPY_STRING(o.name, job->input.request.name);
        }
        labels_set_flaw(o.labels, LABELS_UNREAD);
        return o;
}

void observer_done(Observer *o) {
        observer_drop_domain(o);
        free(TAKE(o->stored_xml, NULL));
        reports_done(&o->reports);
        o->emulator.pidfd = safe_close(o->emulator.pidfd);
        o->target.pidfd = safe_close(o->target.pidfd);
}

int observer_evaluate(Observer *o, void (*rule)(Evaluation *e, void *userdata), void *userdata) {
        for (;;) {
                /* A call that was cut off may look like an answer, so nothing that was observed counts. */
                if (o->libvirt->connection && libvirt_is_lost(o->libvirt)) {
                        if (!o->job->has_asked && !o->job->granted) {
                                job_fail(o->job, "%s",
                                        o->error[0] ? o->error : "Lost the connection to libvirt");
                                return -ENOTCONN;
                        }
                        observer_drop_domain(o);
                        libvirt_disconnect(o->libvirt);
                        facts_forget(&o->facts);
                        o->facts.events.are_missing = true;
                }
                o->facts.is_granted = o->job->granted;
                Evaluation e = { &o->site, &o->facts };
                rule(&e, userdata);
                if (e.missing == SOURCE_NONE)
                        return 0;
                o->facts.observed |= 1U << e.missing;
                sources[e.missing](o);
        }
}

void observer_trace(const Observer *o, const KillProgress *progress, const char *result, Cause cause) {
        const Trace trace = fence_request_trace(&o->job->input.request);
        char line[RULES_LINE_SIZE], outcome[64];

        if (!trace_is_on(trace))
                return;
        (void) snprintf(outcome, sizeof(outcome), "%s%s%s", result, cause ? " " : "",
                cause ? cause_to_string(cause) : "");
        rules_line_format(&o->site, &o->facts, progress, outcome, line);
        trace_log(trace, "Facts of %s: %s", o->name[0] ? o->name : o->text, line);
}

void observer_identify(const Observer *o) {
        WorkerEvent *result = &o->job->result;

        COPY_STRING(result->name, o->name);
        COPY_STRING(result->uuid, o->uuid);
        memcpy(result->labels, o->labels, sizeof(result->labels));
}

void observer_explain(const Observer *o, Cause cause) {
        char disks[CAUSE_DISKS_SIZE] = "";
        const CauseDetails details = { .uri = o->libvirt->uri,
                .target = o->text,
                .name = o->name,
                .uuid = o->uuid,
                .name_in_command = domain_in_command(o->name),
                .error = o->error,
                .storage = o->storage,
                .disks = disks,
                .activity = activity_describe(o->facts.status.activity),
                .pid = (int) o->found_pid,
                .may_be_absent = o->job->input.flags & WORKER_JOB_MAY_BE_ABSENT };
        char text[CAUSE_TEXT_SIZE];

        if (cause_names_disks(cause))
                observer_describe_disks(o, cause, disks);
        cause_describe(cause, &details, text);
        if (cause_needs_libvirt(cause))
                (void) libvirt_fail_needed(o->job, text);
        /* libvirt could do nothing about a QEMU that waits for a disk. */
        if (!cause_needs_libvirt(cause) || disks[0])
                job_set_message(o->job, "%s", text);
}

int observer_fail(const Observer *o, Cause cause) {
        o->job->result.result = WORKER_FAILED;
        /* The reason why libvirt does not answer says more. */
        if (cause != CAUSE_NO_LIBVIRT || o->job->granted)
                observer_explain(o, cause);
        return cause_needs_libvirt(cause) ? -ENOTCONN : 0;
}
