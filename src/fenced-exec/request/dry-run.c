/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/dry-run.h"
#include "request/authorization.h"

#define NIL_UUID "00000000-0000-0000-0000-000000000000"

bool prediction_is_success(Prediction p) {
        return p == PREDICT_STOPS || p == PREDICT_IS_OFF || p == PREDICT_RUNS_NOWHERE;
}

/* A member is a source of its own groups, so the target itself stands for any requester of them. */
static void predict_verdict(const Policy *policy, const LookupResult *found, DryRun *run) {
        const Lookup *domain = &run->domain;
        bool known = domain->kind == LOOKUP_FOUND, by_uuid = wire_is_uuid(found->text);
        const char *name = known ? domain->name : found->text;
        Requester requester = {};

        requester_set_domain(&requester, name,
                known     ? domain->uuid
                : by_uuid ? found->text
                          : NIL_UUID,
                domain->labels);
        run->verdict = authorize_target(policy, &requester, ACTION_OFF, found, &run->why);
        if (run->verdict != VERDICT_ALLOW)
                run->verdict = authorize_target(policy, &requester, ACTION_REBOOT, found, &(Reason){});
        /* Such a name identifies no requester, but the domain can be a target by its UUID. */
        if (strlen(name) >= sizeof(requester.name) &&
                policy_is_fenceable(policy, &(PolicyDomain){ name, domain->uuid, domain->labels }))
                run->verdict = VERDICT_ALLOW;
}

static Prediction predict_step(const Decision *decision, const Lookup *lookups) {
        if (decision->step == STEP_FAIL_NOT_FOUND)
                return PREDICT_NOT_FOUND;
        if (decision->step == STEP_FAIL_UNREACHABLE)
                return PREDICT_UNREACHABLE;
        if (decision->step != STEP_OPERATE)
                return PREDICT_AMBIGUOUS;

        PowerState power = lookups[decision->index].power;
        if (decision->discards || power == POWER_ON)
                return PREDICT_STOPS;
        if (power == POWER_OFF)
                return PREDICT_IS_OFF;
        return power == POWER_NOT_HERE ? PREDICT_UNCONFIRMED : PREDICT_STATE_UNKNOWN;
}

/* Executes the steps of decision.h on a copy of the lookups. Without may_move there are no retries, and each round
 * either waits for more backends or stops an instance, so the loop ends. */
static void predict_outcome(Located located, bool has_peers, DryRun *run) {
        Decision decision = { .action = ACTION_OFF, .has_peers = has_peers, .deadline_usec = UINT64_MAX };
        Lookup lookups[BACKENDS_MAX];

        located.lookups = memcpy(lookups, located.lookups, located.n * sizeof(*lookups));
        for (;;) {
                Step step = decision_located(&decision, &located, 0);

                if (step == STEP_LOCATE)
                        continue;
                if (step == STEP_PROVE || step == STEP_REPLY_OFF) {
                        run->prediction = decision.killed ? PREDICT_STOPS : PREDICT_RUNS_NOWHERE;
                        return;
                }
                run->index = decision.index;
                run->prediction = predict_step(&decision, lookups);
                if (run->prediction != PREDICT_STOPS ||
                        decision_operated(&decision, &(WorkerEvent){ .result = WORKER_OFF_PROVEN }, 0) !=
                                STEP_VERIFY)
                        return;
                lookups[decision.index].power = POWER_NOT_HERE;
                lookups[decision.index].saved = false;
                located.outcome = resolve_decide(lookups, located.n, &located.index);
        }
}

DryRun dry_run(
        const Inventory *inventory, const Policy *policy, const char *target, Lookup *lookups, size_t n) {
        Located located = { .lookups = lookups, .n = n };
        bool has_peers = inventory->backends;
        CachedLocation known;
        DryRun run = {};

        located.outcome = resolve_decide(lookups, n, &located.index);

        LookupResult found = { target, located.outcome, NULL, lookups, n };
        if (located.outcome == RESOLVE_FOUND || located.outcome == RESOLVE_TWICE) {
                found.domain = &lookups[located.index];
                run.domain = *found.domain;
                run.index = located.index;
        } else if (inventory_find(inventory, target, &known)) {
                found.cached = &known;
                run.domain = known.domain;
                located.known = !inventory_is_undefined(inventory, &known.domain);
        }
        predict_verdict(policy, &found, &run);

        /* If all backends have answered, the inventory only selects the kind of proof. Searching it takes long. */
        if (has_peers && !resolve_is_certain(lookups, n)) {
                bool named = run.domain.kind == LOOKUP_FOUND;

                inventory_annotate(inventory, named ? run.domain.name : target,
                        named ? run.domain.uuid : target, lookups, n);
                located.has_namesake = inventory_has_namesake(inventory, target, run.domain.uuid);
        }
        predict_outcome(located, has_peers, &run);
        return run;
}
