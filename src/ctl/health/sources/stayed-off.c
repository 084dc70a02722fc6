/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* When this host last saw a fence and a start of each member that is off. */

#include "health/sources/sources.h"
#include "qemu/activity.h"

/* The status has a deadline, and a host may have hundreds of stopped domains. */
#define BUDGET_USEC (700 * USEC_PER_MSEC)

/* The hook may be inactive, and the log may have been rotated. */
static uint64_t find_last_start(const MemberFacts *member, const LogInstance *log) {
        uint64_t age_usec = held_instance_age(member->uuid, member->name),
                 now_usec = clock_usec(CLOCK_REALTIME), hook_usec = now_usec - min_usec(age_usec, now_usec),
                 usec = hook_usec > log->start_usec ? hook_usec : log->start_usec;

        /* A shutdown without a time may have followed any fence. */
        return usec == 0 && log->stop == LOG_STOP_SHUTDOWN ? now_usec : min_usec(usec, now_usec);
}

static bool has_start_record(const HostFacts *f, const char *uuid) {
        for (size_t i = 0; i < f->n_starts; i++)
                if (uuid_equal(f->starts[i].held.uuid, uuid))
                        return true;
        return held_exists(uuid);
}

static bool read_stop(Gathering *g, MemberFacts *member) {
        /* In this order, a start that ends meanwhile is still noticed. */
        bool has_start = has_start_record(&g->facts, member->uuid);
        LogInstance log;

        if (domain_log_end(member->name, &log) == LOG_END_UNKNOWN && !log.is_read)
                return false;
        if (log.uuid[0] && !uuid_equal(log.uuid, member->uuid))
                log = (LogInstance){};
        member->stop = (MemberStop){
                .fenced_usec = history_last_left_off(gathering_history(g), member->uuid),
                .started_usec = find_last_start(member, &log),
                .is_defined = member->domain.stored.is_read,
                .has_start = has_start,
        };
        return true;
}

void gather_stayed_off(Gathering *g) {
        uint64_t deadline_usec = now_monotonic() + BUDGET_USEC;
        HostFacts *f = &g->facts;

        if (!facts_have_answer(f) || backend_kind_is_remote(f->executor.backend))
                return;
        for (MemberFacts *member = f->members; member && member < f->members + f->n_members; member++)
                if (member->answer.state == MEMBER_OFF && !member->is_repeated && *member->uuid &&
                        (now_monotonic() > deadline_usec || !read_stop(g, member)))
                        return;
        f->are_stops_read = true;
}
