/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The known windows of the product, and which violations each of them excuses. */

#include "world.h"

#define SECOND BIT(VIOLATION_SECOND_INSTANCE)
#define STOP   BIT(VIOLATION_START_AFTER_STOP)
#define LOST   BIT(VIOLATION_LOST_RESTART)

static const struct {
        const char *name, *text;
        unsigned violations;
        unsigned limit; /* of its violations in a million runs; about twice the usual number */
} gaps[_GAP_MAX] = {
        [GAP_LATE_LAUNCH] = { "late-launch", "the permit ends between its last check and the launch of QEMU",
                SECOND | STOP | BIT(VIOLATION_OUTDATED_IMAGE), 700 },
        [GAP_FOREIGN_RELEASE] = { "foreign-release",
                "the end of one lease releases the start lock of another host", SECOND | STOP, 20 },
        [GAP_LATE_EDIT] = { "late-edit",
                "the disks become shared after the starter's lookup, and the hook does not refuse the attempt",
                SECOND | STOP, 20 },
        [GAP_UNSTORED] = { "unstored", "the host is reset before the starter has stored a restart", LOST,
                1700 },
        [GAP_UNNOTED] = { "unnoted", "an instance comes and goes without our \"started\" hook",
                SECOND | STOP, 2000 },
        [GAP_TAKEN_FOR_OURS] = { "taken-for-ours",
                "the hook notes an instance under the lease of another attempt, which libvirt refuses", STOP,
                60 },
        [GAP_FAILED_UNANSWERED] = { "failed-unanswered",
                "a \"started\" hook after ours fails an attempt, and the answer is lost or for an earlier record",
                LOST, 1200 },
        [GAP_UNREPORTED] = { "unreported", "a peer goes down before it has reported an instance",
                SECOND | STOP, 20 },
        [GAP_LOST_LEASE] = { "lost-lease",
                "the starter has died, and the end of another start removes its lease while its call is queued",
                SECOND | STOP | BIT(VIOLATION_START_AFTER_OFF), 20 },
        [GAP_NO_STANDBY] = { "no-standby",
                "libvirt kills the new QEMU by mistake before the starter has replaced its record with a standby record",
                LOST, 6000 },
        [GAP_STANDBY_RESET] = { "standby-reset",
                "the host is reset before it has repeated the start of a QEMU that libvirt has killed by mistake",
                LOST, 1400 },
};

const char *gap_name(Gap gap) {
        return gaps[gap].name;
}

const char *gap_text(Gap gap) {
        return gaps[gap].text;
}

uint64_t gap_limit(Gap gap, uint64_t n_runs) {
        return 5 + n_runs * gaps[gap].limit / 1000000;
}

Gaps gap_enter(const Host *h, Gap gap) {
        trace(h, "gap: %s", gaps[gap].text);
        return BIT(gap);
}

void gap_enter_attempt(Host *h, Gap gap) {
        Gaps entered = gap_enter(h, gap);

        h->starter.gaps |= entered;
        if (h->queued.exists && h->queued.record_id != 0)
                h->queued.gaps |= entered;
        if (is_starting(h) && h->phase < PHASE_LAUNCH && h->call.record_id != 0)
                h->call.gaps |= entered;
}

int gaps_explain(Gaps entered, Violation violation) {
        for (int gap = 0; gap < _GAP_MAX; gap++)
                if (entered & BIT(gap) && gaps[gap].violations & BIT(violation))
                        return gap;
        return -1;
}
