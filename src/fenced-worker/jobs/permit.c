/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "jobs/permit.h"

#include "libvirt/reports.h"
#include "qemu/migration-state.h"
#include "sources/storage.h"

static bool may_be_absent(const Job *job) {
        return job->input.flags & WORKER_JOB_MAY_BE_ABSENT;
}

static PermitFacts recorded_facts(const Job *job, const IntentRecord *record) {
        return (PermitFacts){ .has_peers =
                                      job->input.flags & WORKER_JOB_HAS_PEERS || record->request.exclusive,
                .is_only_host = job->input.flags & WORKER_JOB_ONLY_HOST,
                .has_local_disks = record->has_local_disks == PRESENCE_YES,
                .may_have_copy = record->request.exclusive };
}

/* libvirt is not asked, since it may be cleaning up. */
static bool files_show_local_disks(Libvirt *libvirt, const char *uuid, bool may_have_copy) {
        _cleanup_(reports_done) Reports domains = {};

        if (libvirt->proof_method != PROOF_BY_PIDFD ||
                reports_read(libvirt, uuid, READ_DEFINITIONS, &domains) < 0)
                return false;
        const ReportedDomain *domain = reports_find(&domains, uuid);
        return domain &&
               !libvirt_definition_is_shared(&(Libvirt){ .uri = libvirt->uri }, domain->xml, may_have_copy);
}

StartPermit permit_choose(Libvirt *libvirt, const Job *job, const IntentRecord *record) {
        PermitFacts facts = recorded_facts(job, record);
        const char *uuid = record->request.uuid;

        if (facts.has_peers && !facts.may_have_copy)
                facts.may_have_copy = migration_state_has_migrated(uuid);
        bool is_unknown = record->has_local_disks == PRESENCE_UNKNOWN && !facts.may_have_copy;
        /* The kill has ignored a shareable disk, but a late start would share it with a copy that was started on another host meanwhile. */
        if (is_unknown ||
                (facts.has_local_disks && may_be_absent(job) && libvirt->proof_method == PROOF_BY_PIDFD))
                facts.has_local_disks = files_show_local_disks(libvirt, uuid, may_be_absent(job));
        return start_choose_permit(&facts);
}

void permit_set(
        HeldStart *held, StartPermit permit, const Job *job, uint64_t asked_usec, uint64_t reply_usec) {
        held->permit = permit;
        held->permit_end_usec = start_permit_end(permit,
                permit == PERMIT_LOCK || job->input.flags & WORKER_JOB_HAS_PEERS, asked_usec, reply_usec);
}

void permit_early_reply(Job *job, const HeldStart *held) {
        const ReplyFacts facts = { .wants_early_reply = job->input.request.wants_early_reply,
                .may_have_twin = job->result.act.migration == WORKER_MIGRATION_RECENT };

        if (start_may_follow_reply(held, &facts))
                job_allow_early_reply(job);
}

uint64_t permit_reply_time(const FenceRequest *request) {
        uint64_t boottime_usec = now_boottime(), now_usec = now_monotonic();

        return boottime_usec +
               start_request_wait(request->deadline_usec > now_usec ? request->deadline_usec - now_usec : 0);
}

bool permit_may_be_kill(const Job *job, const IntentRecord *record) {
        PermitFacts facts = recorded_facts(job, record);

        facts.has_local_disks = facts.has_local_disks && !may_be_absent(job);
        return start_choose_permit(&facts) == PERMIT_KILL;
}
