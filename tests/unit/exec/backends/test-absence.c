/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/absence.h"
#include "fake-backend.h"
#include "loop.h"

#include <stdio.h>

#define VM "00000000-0000-4000-8000-000000000001"

typedef struct Outcome {
        bool ready, done;
        char why[128];
} Outcome;

static void on_ready(void *userdata) {
        ((Outcome *) userdata)->ready = true;
}

static void on_done(const char *why, void *userdata) {
        Outcome *o = userdata;

        o->done = true;
        (void) snprintf(o->why, sizeof(o->why), "%s", why ? why : "");
}

/* A peer requests the proof, and hangs before it grants the second check. */
Test(absence, fails_at_the_deadline_without_a_grant) {
        FakeDomain domains[] = { { "web1", VM, POWER_NOT_HERE }, {} };
        sd_event *event = loop_new();
        const char uuids[1][WORKER_UUID_SIZE] = { VM };
        Backends all = {};
        Outcome o = {};
        Absence *a;

        Backend *list[] = { fake_backend_new(event, domains) };
        backends_replace(&all, list, 1);
        const AbsenceRequest proof = { .uuids = uuids,
                .n_uuids = 1,
                .deadline_usec = now_monotonic() + 100 * USEC_PER_MSEC,
                .ready = on_ready,
                .done = on_done,
                .userdata = &o };
        cr_assert_eq(absence_new(&all, &proof, &a), 0);
        loop_until(event, o.done);
        cr_expect(o.ready);
        cr_expect_str_eq(o.why, "fake: the deadline passed");
        backends_replace(&all, NULL, 0);
        sd_event_unref(event);
}
