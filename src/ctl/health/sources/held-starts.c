/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/held.h"
#include "health/sources/sources.h"
#include "ipc/worker-protocol.h"
#include "qemu/domain-files.h"
#include "state/files.h"

/* A younger start may belong to a request that is still waiting for it, and is not reported as held. */
#define UNDER_WAY_USEC (SLOW_START_USEC - START_LEAD_USEC)

bool health_start_is_pending(const HeldStart *held) {
        return held->kind != HELD_ON && held_report_read(held).progress.stage < START_STAGE_DONE;
}

static bool is_held(const HeldStart *held) {
        const StartProgress progress = held_report_read(held).progress;
        /* Every reboot has a record for a moment. */
        bool is_under_way = held->permit != PERMIT_NONE && held_age(held) < UNDER_WAY_USEC &&
                            start_cause_class(progress.cause) == START_WAITS_BRIEFLY &&
                            progress.cause != START_CAUSE_NO_LIBVIRT;

        return health_start_is_pending(held) && !is_under_way;
}

/* Without its last full stop. */
static char *word_reason(const HeldStart *held, const char *reason) {
        _cleanup_free_ char *name = shell_quote(held->name);
        char *text = NULL;

        /* The commands in it are written for any domain. */
        for (const char *end; held->name[0] && (end = strstr(reason, " DOMAIN\""));
                reason = end + strlen(" DOMAIN")) {
                _cleanup_free_ char *part = text_format("%.*s %s", (int) (end - reason), reason, name);

                text_append(&text, "", part);
        }
        size_t n = strlen(reason);
        _cleanup_free_ char *rest =
                text_format("%.*s", (int) (n > 0 && reason[n - 1] == '.' ? n - 1 : n), reason);
        text_append(&text, "", rest);
        return text;
}

char *health_held_reason(const HeldStart *held, bool gate_is_closed) {
        const HeldReport report = held_report_read(held);

        if (gate_is_closed)
                return word_reason(held, start_cause_text(START_CAUSE_GATE_CLOSED));
        return word_reason(held, report.reason[0] ? report.reason : start_cause_text(START_CAUSE_NONE));
}

static void add_dropped(const DroppedStart *dropped, void *userdata) {
        const HeldStart *held = &dropped->held;
        _cleanup_close_ int definition = domain_file_open(LIBVIRT_DEFINITION_DIR, held->name, ".xml");
        Gathering *g = userdata;
        const StartRecord record = {
                .held = *held,
                .is_dropped = true,
                .reason = gathering_keep(g, word_reason(held, dropped->reason)),
                .has_kept_definition = state_exists(DIR_CHANGE_RUN, held->uuid),
                .is_undefined = definition == -ENOENT,
        };

        APPEND(g->facts.starts, g->facts.n_starts, record);
}

static void add_held(const HeldStart *held, void *userdata) {
        const HeldReport report = held_report_read(held);
        bool is_given_up = report.progress.stage == START_STAGE_DROPPED &&
                           start_cause_class(report.progress.cause) == START_IS_GIVEN_UP;
        Gathering *g = userdata;

        /* Its record stays while it cannot be stored as dropped. */
        if (is_given_up && !state_exists(DIR_DROPPED, held->uuid)) {
                DroppedStart dropped = { *held };

                COPY_STRING(dropped.reason, report.reason);
                add_dropped(&dropped, g);
        }
        if (!is_held(held))
                return;
        const char *reason =
                gathering_keep(g, health_held_reason(held, g->facts.executor.gate == START_GATE_CLOSED));
        APPEND(g->facts.starts, g->facts.n_starts, (StartRecord){ .held = *held, .reason = reason });
}

void gather_starts(Gathering *g) {
        held_each(add_held, g);
        dropped_each(add_dropped, g);
        gathering_keep(g, g->facts.starts);
}
