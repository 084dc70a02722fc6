/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The starts that this host holds or has dropped, and the members that it has lost track of. */

#include "health/held.h"
#include "conf/labels.h"
#include "health/storage.h"
#include "ipc/worker-protocol.h"
#include "qemu/domain-files.h"
#include "qemu/migration-state.h"
#include "state/files.h"

/* The executor confirms an ordinary migration within this time. */
#define CONFIRMED_USEC (5 * USEC_PER_SEC)
/* A younger start may belong to a request that is still waiting for it, and is not reported as held. */
#define UNDER_WAY_USEC (SLOW_START_USEC - START_LEAD_USEC)

bool health_start_is_held(const HeldStart *held) {
        const StartProgress progress = held_report_read(held).progress;
        /* Every reboot has a record for a moment. */
        bool is_under_way = held->permit != PERMIT_NONE && held_age(held) < UNDER_WAY_USEC &&
                            start_cause_class(progress.cause) == START_WAITS_BRIEFLY &&
                            progress.cause != START_CAUSE_NO_LIBVIRT;

        return held->kind != HELD_ON && progress.stage < START_STAGE_DONE && !is_under_way;
}

const char *health_held_kind(const HeldStart *held) {
        return held_is_automatic(held) ? "autostart" : "restart";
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

/* The hook knows only the UUID. */
static const char *member_name(const Health *h, const char *uuid) {
        for (size_t i = 0; i < h->n_members; i++)
                if (uuid_equal(h->members[i].uuid, uuid))
                        return h->members[i].name;
        return uuid;
}

static bool runs(const Health *h, const HeldStart *held) {
        for (size_t i = 0; i < h->n_members; i++)
                if ((uuid_equal(h->members[i].uuid, held->uuid) || streq(h->members[i].name, held->name)) &&
                        streq(h->members[i].state, "on"))
                        return true;
        return false;
}

static bool uses_labels(const GroupFiles *files) {
        for (size_t i = 0; i < files->n; i++) {
                const ConfWords *members = &files->list[i].words[GROUP_MEMBERS];

                for (size_t j = 0; j < members->n; j++)
                        if (starts_with(members->list[j].text, LABEL_PREFIX))
                                return true;
        }
        return false;
}

/* A stopped transient domain is listed only where a group names it, not for a label or Default=allow. */
static bool may_be_member(const Health *h, const HeldStart *held) {
        const GroupFiles *files = &h->storage->files;

        for (const HealthMember *m = h->members; m && m < h->members + h->n_members; m++)
                if (uuid_equal(m->uuid, held->uuid) || uuid_equal(m->name, held->uuid) ||
                        streq(m->name, held->name))
                        return true;
        return !h->executor_answered || (held->is_transient && (files->n == 0 || uses_labels(files)));
}

/* The first line of the status is about the members. */
static void set_limit(const Health *h, Problem *p, const HeldStart *held) {
        if (!may_be_member(h, held))
                p->limit = LIMIT_NONE;
}

/* libvirt forgets a transient domain with its QEMU. That is no mistake in Members=. */
static void explain_absence(Health *h, const HeldStart *held) {
        for (size_t i = 0; held->is_transient && i < h->problems.n; i++) {
                Problem *p = h->problems.list[i];

                if (streq(p->id, "member-absent") && p->severity == SEVERITY_FAIL &&
                        (streq(p->subject, held->name) || uuid_equal(p->subject, held->uuid)))
                        problem_amend(p, "member-absent/transient");
        }
}

/* The domain may have been renamed or undefined since. */
static void add_dropped_start(const DroppedStart *dropped, void *userdata) {
        Health *h = userdata;
        const HeldStart *held = &dropped->held;
        const char *name = member_name(h, held->uuid);
        _cleanup_free_ char *reason = word_reason(held, dropped->reason);
        bool has_definition = state_exists(DIR_CHANGE_RUN, held->uuid);

        if (held->is_transient || name == held->uuid)
                name = held->name;
        _cleanup_close_ int stored = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        bool is_undefined =
                !held->is_transient && stored == -ENOENT && member_name(h, held->uuid) == held->uuid;
        explain_absence(h, held);
        if (runs(h, held) || is_undefined)
                return;
        Problem *p = problem_add(&h->problems,
                !held->is_transient ? "start-dropped"
                : has_definition    ? "start-dropped/transient"
                                    : "start-dropped/lost",
                name, "start", health_held_kind(held), "reason", reason, "domain",
                name[0] == '-' ? held->uuid : name);
        set_limit(h, p, held);
}

static void add_held_start(const HeldStart *held, void *userdata) {
        Health *h = userdata;
        _cleanup_free_ char *reason = health_held_reason(held, streq(h->gate, "closed"));
        const HeldReport report = held_report_read(held);

        /* Its record stays while it cannot be stored as dropped. */
        if (report.progress.stage == START_STAGE_DROPPED &&
                start_cause_class(report.progress.cause) == START_IS_GIVEN_UP &&
                !state_exists(DIR_DROPPED, held->uuid)) {
                DroppedStart dropped = { *held };

                COPY_STRING(dropped.reason, report.reason);
                add_dropped_start(&dropped, h);
        }
        if (!health_start_is_held(held))
                return;
        explain_absence(h, held);
        Problem *p = problem_add(&h->problems, "start-held",
                held->name[0] ? held->name : member_name(h, held->uuid), "start", health_held_kind(held),
                "reason", reason, "domain", held->name[0] && held->name[0] != '-' ? held->name : held->uuid);
        set_limit(h, p, held);
}

void health_add_held_starts(Health *h) {
        held_each(add_held_start, h);
        dropped_each(add_dropped_start, h);
}

void health_check_departures(Health *h) {
        for (HealthMember *member = h->members;
                h->n_hosts > 1 && member && member < h->members + h->n_members; member++) {
                bool is_lost =
                        member->fenceable == HEALTH_YES && streq(member->state, "off") &&
                        migration_state_is_unaccounted(member->uuid) &&
                        state_time(DIR_DEPARTED, member->uuid) + CONFIRMED_USEC < clock_usec(CLOCK_REALTIME);

                if (!is_lost)
                        continue;
                member->state = "unknown";
                member->fenceable = member->fenceable_if_crashed = member->fenceable_if_host_dies =
                        HEALTH_NO;
                member->cause = "migrated-away";
                member->detail = "";
        }
}
