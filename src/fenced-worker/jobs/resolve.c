/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-start.h"
#include "jobs/handlers.h"
#include "jobs/slow-start.h"
#include "rules/kill.h"
#include "rules/trace.h"
#include "sources/evaluate.h"
#include "sources/interfaces.h"
#include "sources/records.h"

typedef struct Resolution {
        bool predicts;
        Knowledge knowledge;
        bool may_have_twin, is_arriving, is_saved;
        Cause obstacle;
} Resolution;

static void resolve(Evaluation *e, void *userdata) {
        Resolution *resolution = userdata;

        resolution->knowledge = domain_assess(e, PURPOSE_STATUS);
        resolution->may_have_twin = domain_may_have_twin(e, resolution->knowledge);
        /* Only the job shows a migration: a boot, too, is paused and "starting up". */
        resolution->is_arriving = resolution->may_have_twin && is_local_qemu(e) &&
                                  resolution->knowledge.standing == STANDING_RUNNING &&
                                  fact_status(e).job == STATUS_JOB_IN;
        resolution->is_saved = e->site->has_peers && domain_is_saved(e, resolution->knowledge);
        resolution->obstacle = resolution->predicts && resolution->knowledge.standing == STANDING_RUNNING
                                       ? kill_predict(e)
                                       : CAUSE_NONE;
}

static WorkerResult result_of(Cause cause) {
        switch (cause) {
        case CAUSE_UNDEFINED:
        case CAUSE_UUID_AS_NAME:
                return WORKER_NOT_FOUND;
        case CAUSE_AMBIGUOUS:
                return WORKER_AMBIGUOUS;
        default:
                return WORKER_FOUND;
        }
}

static Obstacle obstacle_of(const Observer *o, const Resolution *resolution) {
        Cause cause = resolution->obstacle ?: resolution->knowledge.cause;

        if (resolution->knowledge.standing == STANDING_RUNNING && o->state == VIR_DOMAIN_SHUTOFF)
                return OBSTACLE_STRAY_PROCESS;
        if (cause == CAUSE_WRITES_PENDING || cause == CAUSE_WRITES_UNKNOWN)
                return OBSTACLE_WRITES;
        return resolution->obstacle != CAUSE_NONE ? OBSTACLE_MIGRATING : OBSTACLE_NONE;
}

/* For a peer that holds a start of the domain. It asks for the UUID and for the name. */
static uint32_t find_last_start(const Observer *o, Knowledge knowledge) {
        if (!o->site.has_peers || o->site.method != PROOF_BY_PIDFD || knowledge.standing == STANDING_RUNNING)
                return 0;
        uint64_t msec = held_instance_age(o->text, o->text) / USEC_PER_MSEC;
        return msec < UINT32_MAX ? (uint32_t) msec + 1 : 0;
}

static bool needs_interfaces(const Observer *o, Standing standing) {
        if (o->site.method != PROOF_BY_PIDFD || (standing != STANDING_OFF && standing != STANDING_ELSEWHERE))
                return false;
        return o->job->input.flags & WORKER_JOB_MACS || (standing == STANDING_OFF && !o->site.has_peers);
}

int libvirt_resolve(Libvirt *libvirt, Job *job) {
        static const PowerState powers[_STANDING_MAX] = {
                [STANDING_RUNNING] = POWER_ON,
                [STANDING_ELSEWHERE] = POWER_NOT_HERE,
                [STANDING_OFF] = POWER_OFF,
        };
        _cleanup_(observer_done) Observer o =
                observer_new(libvirt, job, SUBJECT_NAME_OR_UUID, job->input.target);
        Resolution resolution = { .predicts = job->input.flags & WORKER_JOB_CHECK_CHANGE };
        WorkerEvent *result = &job->result;

        if (libvirt_resolve_slow_start(libvirt, job))
                return 0;
        int r = observer_evaluate(&o, resolve, &resolution);
        if (r < 0)
                return r;
        const Knowledge knowledge = resolution.knowledge;
        observer_trace(&o, NULL, standing_to_string(knowledge.standing), knowledge.cause);
        if (knowledge.cause == CAUSE_LIBVIRT_ERROR)
                return observer_fail(&o, knowledge.cause);
        if (result_of(knowledge.cause) == WORKER_FOUND)
                observer_identify(&o);
        if (cause_needs_libvirt(knowledge.cause))
                return observer_fail(&o, knowledge.cause);
        if (knowledge.cause != CAUSE_UNDEFINED)
                observer_explain(&o, resolution.obstacle ?: knowledge.cause);
        result->result = result_of(knowledge.cause);
        result->power = powers[knowledge.standing];
        bool is_on = result->power == POWER_ON;
        result->resolve = (ResolveReport){
                .obstacle = obstacle_of(&o, &resolution),
                .started_msec = find_last_start(&o, knowledge),
                .is_executing = is_on && o.state == VIR_DOMAIN_RUNNING,
                .may_have_twin = resolution.may_have_twin,
                .is_arriving = resolution.is_arriving,
                .is_saved = resolution.is_saved,
                .has_just_stopped = knowledge.standing == STANDING_OFF &&
                                    markers_say_stopped_within(&o, JUST_STOPPED_USEC),
        };
        if (result->result == WORKER_FOUND && needs_interfaces(&o, knowledge.standing))
                observer_report_interfaces(&o);
        return 0;
}
