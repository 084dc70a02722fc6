/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the facts say about a domain. Every kind of job asks these rules, so that their answers agree. No I/O. */

#include "rules/cause.h"
#include "rules/facts.h"

typedef enum Standing {
        STANDING_UNKNOWN = 0,
        STANDING_UNDEFINED,
        STANDING_RUNNING, /* in any state, on this host. It has a cause if libvirt says otherwise */
        STANDING_STOPPED, /* on this host, which says nothing about others. Only from domain_locate() */
        STANDING_ELSEWHERE, /* stopped here, but it may run on another host */
        STANDING_OFF, /* on every host. The cause is CAUSE_OWN_KILL if that is the only evidence */
        _STANDING_MAX,
} Standing;

typedef struct Knowledge {
        Standing standing;
        Cause cause;
} Knowledge;

/* Considers only this host. */
Knowledge domain_locate(Evaluation *e);

/* How much evidence "off" needs. */
typedef enum Purpose {
        PURPOSE_START = 0, /* no other host can run the domain. Only for domain_assess_start() */
        PURPOSE_STATUS, /* or it has stopped here within EndedHereSec= */
        PURPOSE_FENCE, /* or the reply to our own kill may have been lost */
        PURPOSE_EXCLUSIVE, /* none about other hosts, since the caller asks them */
} Purpose;

Knowledge domain_assess(Evaluation *e, Purpose purpose);

/* Whether an on request may record a start. With STANDING_OFF it may, and start_choose_permit() says for how long. libvirt may have yet
 * to clean up: the start waits for that. */
typedef struct StartBasis {
        Knowledge knowledge;
        bool has_local_disks, is_transient;
} StartBasis;

/* is_exclusive: see FenceRequest.exclusive. */
StartBasis domain_assess_start(Evaluation *e, bool is_exclusive);

/* For a domain that has stopped here: why it may have left for another host, or CAUSE_NONE. has_arrived: it was seen to run here. */
[[nodiscard]] Cause domain_departure(Evaluation *e, bool has_arrived);

/* The same for a host that may not be a peer, and so cannot be asked. */
[[nodiscard]] bool domain_may_run_outside(Evaluation *e);

/* For an active domain, while libvirt answers. */
MigrationJob domain_migration_job(Evaluation *e);

/* True if the other hosts must be asked in spite of this result of domain_assess(); see WorkerMigration. */
[[nodiscard]] bool domain_may_have_twin(Evaluation *e, Knowledge knowledge);

/* For a domain with this result: true if a managed save image is known to exist. */
[[nodiscard]] bool domain_is_saved(Evaluation *e, Knowledge knowledge);

/* Without libvirt: why a noted fence would not keep the domain from resuming, or CAUSE_NONE. */
[[nodiscard]] Cause domain_image_obstacle(Evaluation *e);

/* A rule that relies on the lack of both an image and a process calls this before it looks for processes. */
void domain_read_image(Evaluation *e);

/* For a list, which is no proof: false only if the domain's QEMU is not running here. Needs no process table. */
[[nodiscard]] bool domain_is_listed_as_running(Evaluation *e);

/* Only a domain that runs, and is not paused, may send requests: the destination of a migration has the same UUID. */
[[nodiscard]] bool domain_may_ask(Evaluation *e);

typedef struct AbsenceQuestion {
        bool fences; /* the fence is noted afterwards, so the hook refuses an image that was not seen */
        bool locks_start;
} AbsenceQuestion;

/* Why this host cannot confirm that it neither runs the domain nor would resume it, or CAUSE_NONE. */
[[nodiscard]] Cause domain_absence(Evaluation *e, AbsenceQuestion question);

/* Why a write of an instance that has exited may still arrive, or CAUSE_NONE. Read it after the processes. */
[[nodiscard]] Cause domain_write_obstacle(Evaluation *e);

/* During a kill: why a process of the target may still write, or CAUSE_NONE. */
[[nodiscard]] Cause domain_exit_obstacle(Evaluation *e);
