/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The starts that this host holds, and the members that it has lost track of. */

#include "basic/marker.h"
#include "health/private.h"
#include "qemu/migration-state.h"

/* The executor confirms an ordinary migration within this time. */
#define CONFIRMED_USEC (5 * USEC_PER_SEC)

char *health_held_reason(const HeldStart *held, bool gate_is_closed) {
        const char *reason = gate_is_closed    ? "the start gate is closed"
                             : held->reason[0] ? held->reason
                                               : "fence-virt-start.service has yet to try";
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

/* The hook knows only the UUID. */
static const char *member_name(const Health *h, const char *uuid) {
        for (size_t i = 0; i < h->n_members; i++)
                if (uuid_equal(h->members[i].uuid, uuid))
                        return h->members[i].name;
        return uuid;
}

static void add_held_start(const HeldStart *held, void *userdata) {
        Health *h = userdata;
        _cleanup_free_ char *reason = health_held_reason(held, streq(h->gate, "closed"));

        problem_add(&h->problems, "start-held", held->name[0] ? held->name : member_name(h, held->uuid),
                "start", held->kind == HELD_RESTART ? "restart" : "autostart", "reason", reason, "domain",
                held->name[0] ? held->name : held->uuid);
}

void health_add_held_starts(Health *h) {
        held_each(add_held_start, h);
}

void health_check_departures(Health *h) {
        for (HealthMember *member = h->members;
                h->n_hosts > 1 && member && member < h->members + h->n_members; member++) {
                bool is_lost = member->fenceable == HEALTH_YES && streq(member->state, "off") &&
                               migration_state_is_unaccounted(&marker_paths, member->uuid) &&
                               marker_time(DEPARTED_DIR, member->uuid) + CONFIRMED_USEC <
                                       clock_usec(CLOCK_REALTIME);

                if (!is_lost)
                        continue;
                member->state = "unknown";
                member->fenceable = member->fenceable_if_crashed = member->fenceable_if_host_dies =
                        HEALTH_NO;
                member->cause = "migrated-away";
                member->detail = "";
        }
}
