/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "state-file.h"
#include "state/files.h"

typedef struct Cluster {
        State state;
        NodeStatus status; /* of node 2 */
        int64_t now_sec;
} Cluster;

static const uint32_t nodes[] = { 1, 2 };

static uint64_t now_usec(const Cluster *c) {
        return (uint64_t) c->now_sec * USEC_PER_SEC;
}

static void set_members(Cluster *c, size_t n, bool quorate) {
        history_set_members(&c->state.history, nodes, n, quorate, now_usec(c));
        sbd_record_quorum(&c->state.sbd, &c->state.history);
}

static void poll_node(Cluster *c, bool sbd_runs, bool online, bool unclean, bool expected_up) {
        FenceStatus *f = &c->status.fence;

        c->status.online = online;
        c->status.failed = unclean && expected_up;
        f->off = !online && !unclean;
        f->ago_usec = (uint64_t) (c->now_sec - f->last_sec) * USEC_PER_SEC;
        f->rejection[0] = '\0';
        sbd_record_sample(&c->state.sbd, &c->state.history, nodes, sbd_runs ? 2 : 1);
        (void) sbd_check(&c->state.sbd, &c->state.history, &c->status, now_usec(c));
        (void) history_record_fence(&c->state.history, f, now_usec(c));
}

static void restart_service(Cluster *c) {
        char path[] = "/tmp/test-outage-sbd-XXXXXX";

        cr_assert(mkdtemp(path));
        state_dir_relocate(DIR_OUTAGE, path);
        state_save(&c->state);
        c->state = (State){ .version = STATE_VERSION };
        state_restore(&c->state);
        cr_assert(state_remove(DIR_OUTAGE, "state") == 0 && rmdir(path) == 0);
        state_dir_relocate(DIR_OUTAGE, "");
}

static void run_step(Cluster *c, char step) {
        c->now_sec++;
        switch (step) {
        case 'j': /* node 2 joins */
                sbd_record_joins(&c->state.sbd, &c->state.history, &nodes[1], 1);
                set_members(c, 2, true);
                break;
        case 'l': /* it leaves, or quorum returns */
        case 'q': /* quorum is lost */
                set_members(c, 1, step == 'l');
                break;
        case 's': /* a poll finds it online with sbd */
        case 'n': /* without sbd */
                poll_node(c, step == 's', true, false, true);
                break;
        case 'x': /* failed */
        case 'u': /* unclean, because Pacemaker has not seen it since its own start */
                poll_node(c, false, false, true, step == 'x');
                break;
        case 'f': /* fenced */
        case 'm': /* confirmed manually */
                c->status.fence.n++;
                c->status.fence.last_sec = c->now_sec;
                c->status.fence.manual = step == 'm';
                poll_node(c, false, false, false, false);
                break;
        case 'o': /* offline and clean */
                poll_node(c, false, false, false, false);
                break;
        case 'r':
                restart_service(c);
                break;
        default: /* time passes */
                c->now_sec += 10;
        }
}

Test(sbd, a_fence_counts_only_if_the_node_was_lost_while_sbd_ran) {
        static const struct {
                const char *steps;
                bool off;
                const char *rejection;
        } rows[] = {
                { "js", false },
                { "jo", false },
                { "jn", false, "SBD_PACEMAKER=yes" },
                { "jns", false },
                { "jsnn", false, "SBD_PACEMAKER=yes" },
                { "jsln", false },
                { "jslx.f", true },
                { "jslx.fo", true },
                { "jslnx.f", true },
                { "jsnlx.f", true },
                { "jslf", true },
                { "jsrlxr.f", true },
                { "jslx.fjslx.f", true },
                { "jslo.m", true },
                { "jslo", false, "stops with the cluster" },
                { "jslo.f", false, "stops with the cluster" },
                { "jslo.u.f", false, "stops with the cluster" },
                { "jsl.f", false, "stops with the cluster" },
                { "jslx.fjslo.f", false, "stops with the cluster" },
                { "jslxjslo.f", false, "stops with the cluster" },
                { "jnlx.f", false, "not seen running" },
                { "jnlf", false, "not seen running" },
                { "jsnnlx.f", false, "not seen running" },
                { "jsljnlx.f", false, "not seen running" },
                { "jslxqlx.f", false, "not seen running" },
                { "lu.f", false, "not seen running" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                for (int needs_sbd = 0; needs_sbd <= 1; needs_sbd++) {
                        Cluster c = { .state.version = STATE_VERSION,
                                .status = { .fence.node = 2, .needs_sbd = needs_sbd },
                                .now_sec = 1000 };
                        const char *steps = rows[i].steps, *rejection = c.status.fence.rejection;

                        for (const char *step = steps; *step; step++)
                                run_step(&c, *step);
                        /* With a power device instead, each of these fences counts. */
                        bool off = rows[i].off || (!needs_sbd && steps[strlen(steps) - 1] == 'f');
                        cr_expect_eq(history_is_off(&c.state.history, 2), off, "%s, %d", steps, needs_sbd);
                        if (needs_sbd && rows[i].rejection)
                                cr_expect(strstr(rejection, rows[i].rejection), "%s: %s", steps, rejection);
                        else if (!c.status.fence.manual)
                                cr_expect_str_empty(rejection, "%s: %s", steps, rejection);
                }
}
