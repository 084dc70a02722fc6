/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/writes.h"

#include "basic/log.h"
#include "basic/wait.h"
#include "libvirt/event-loop.h"
#include "qemu/hook-state.h"
#include "rules/kill.h"
#include "writes/disk-record.h"

/* Only a fence waits longer. A lookup must answer before its host counts as unresponsive. */
#define BRIEF_USEC (500 * USEC_PER_MSEC)
/* After a longer wait, the domain may have been started. */
#define FRESH_USEC (50 * USEC_PER_MSEC)
/* The reason for a wait can change, as when a server turns out to have stalled. */
#define EXPLAIN_USEC (2 * USEC_PER_SEC)

static bool is_hook_active(void) {
        return hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
}

static ChangeReply ask_for_writes(Observer *o, ReadDepth depth, uint64_t usec) {
        ChangeRequest request = { .kind = CHANGE_AWAIT_WRITES,
                .depth = depth,
                .budget_msec = (uint32_t) min_usec(usec / USEC_PER_MSEC, UINT32_MAX),
                .trace = trace_pass_on(o->libvirt->trace) };

        COPY_STRING(request.uuid, o->uuid);
        COPY_STRING(request.uri, o->name);
        return libvirt_ask_helper(o->libvirt, &request, NULL);
}

void observer_record_disks(Observer *o) {
        if (o->site.method == PROOF_BY_PIDFD && !is_hook_active())
                (void) ask_for_writes(o, READ_STATUS, 0);
}

/* The hook records the disks before libvirt removes the PID file, so read that before the record. */
static bool is_record_complete(const QemuDomain *qemu, bool has_hook) {
        pid_t pid = 0;
        _cleanup_close_ int pid_file = qemu->name[0] ? qemu_pid_file_open(qemu, &pid) : -ENOENT;

        return pid_file == -ENOENT ? has_hook : pid_file >= 0 && disk_record_is_final(qemu, pid);
}

/* 0 if there is none. Its disks are in the record, too. */
static pid_t find_running(const QemuDomain *qemu) {
        pid_t pid = 0;

        safe_close(qemu->name[0] ? qemu_pidfd_open(qemu, &pid) : -1);
        return pid;
}

void observer_describe_disks(const Observer *o, Cause cause, char ret[static CAUSE_DISKS_SIZE]) {
        const QemuDomain qemu = observer_qemu(o);

        disk_record_describe(
                &qemu, cause == CAUSE_WRITES_PENDING ? find_running(&qemu) : 0, ret, CAUSE_DISKS_SIZE);
}

void observer_explain_wait(const Observer *o, Cause cause) {
        char disks[CAUSE_DISKS_SIZE], text[CAUSE_TEXT_SIZE];

        observer_describe_disks(o, cause, disks);
        if (!disks[0])
                return;
        cause_describe(cause, &(CauseDetails){ .disks = disks }, text);
        if (cause == CAUSE_WRITES_PENDING)
                log_warning("Domain %s is not off yet. %s", o->name[0] ? o->name : o->uuid, text);
        job_explain_wait(o->job, text);
}

static void explain_if_changed(const Observer *o, char explained[static CAUSE_DISKS_SIZE]) {
        char disks[CAUSE_DISKS_SIZE];

        observer_describe_disks(o, CAUSE_WRITES_PENDING, disks);
        if (streq(disks, explained))
                return;
        copy_string_sized(explained, CAUSE_DISKS_SIZE, disks);
        observer_explain_wait(o, CAUSE_WRITES_PENDING);
}

/* A kill has no limit. If it failed, its retry could not tell that the guest has ended here, and a reboot would lose its restart. */
static ChangeReply await_writes(Observer *o, ReadDepth depth) {
        WorkerJob *input = &o->job->input;

        job_trace(o->job, "Waiting for fenced-change to see the last writes of the domain end.");
        ChangeReply reply = ask_for_writes(
                o, depth, min_usec(usec_until(input->deadline_usec - KILL_REPLY_MARGIN_USEC), BRIEF_USEC));
        bool needs_time = reply.error == VIR_ERR_OPERATION_TIMEOUT || reply.error == VIR_ERR_RESOURCE_BUSY;
        if (!needs_time || input->kind != WORKER_JOB_ACT || input->request.action == ACTION_ON)
                return reply;
        char explained[CAUSE_DISKS_SIZE] = "";
        explain_if_changed(o, explained);
        if (!o->job->granted)
                return ask_for_writes(o, depth, usec_until(input->deadline_usec - KILL_REPLY_MARGIN_USEC));
        intent_set_delayed(o->uuid, true);
        while ((reply = ask_for_writes(o, depth, EXPLAIN_USEC)).error != 0) {
                explain_if_changed(o, explained);
                if (reply.error != VIR_ERR_OPERATION_TIMEOUT) /* fenced-change may be stopped meanwhile */
                        (void) loop_wait(-1, NULL, now_monotonic() + BRIEF_USEC);
        }
        input->deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        return reply;
}

void observe_writes(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);
        uint64_t began_usec = now_monotonic();
        bool has_hook = is_hook_active();
        pid_t running = find_running(&qemu);

        if ((running > 0 || is_record_complete(&qemu, has_hook)) && disk_record_is_empty(&qemu, running)) {
                o->facts.writes = WRITES_ENDED;
                return;
        }
        const ChangeReply reply = await_writes(o, has_hook ? READ_STATUS : READ_DEFINITIONS);
        if (reply.error != 0) {
                COPY_STRING(o->error, reply.message);
                o->facts.writes = reply.error == VIR_ERR_OPERATION_TIMEOUT ? WRITES_PENDING : WRITES_UNKNOWN;
                return;
        }
        o->facts.writes = WRITES_ENDED;
        if (now_monotonic() > began_usec + FRESH_USEC && !TAKE(o->has_awaited_writes, true))
                facts_forget(&o->facts);
}
