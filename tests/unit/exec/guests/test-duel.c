/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Two requesters whose domains are unknown. The second is challenged after the first fence, whose target it may be. */

#include "bus-fixture.h"

typedef struct Duel {
        Fixture *f;
        Call first, second;
} Duel;

static uint64_t open_session(Fixture *f, Copy copy) {
        Call c;

        open_copy(f, copy, &c);
        cr_assert_str_empty(c.error);
        safe_close(c.call);
        return c.id;
}

/* Starts a fence of "slow", and sends Prove for another request. Returns true if that is held. */
static bool duel_begin(Duel *d, Copy second) {
        Fixture *f = d->f = fixture();
        Call proved;

        set_conf(f, "[Multicast]\nLocalGuestsOnly=no\n");
        uint64_t id = open_session(f, (Copy){ ACTION_OFF, "slow" });
        prove(f, id, guest_challenge, &proved);
        answer_challenge(f, id, &proved, &d->first);
        loop_until(f->event, newest_has_started(f));
        send_prove(f, open_session(f, second), guest_challenge, &d->second);
        loop_until(f->event, newest(f)->phase != PHASE_OPENED);
        return newest(f)->phase == PHASE_HELD;
}

static void duel_end(Duel *d) {
        write_file(d->f->directory, "go", "", 0600);
        loop_until(d->f->event, d->first.done && d->second.done);
        cr_expect_str_empty(d->second.error);
        free(d->first.bytes);
        fixture_end(d->f);
}

Test(duel, a_kill_that_hangs_holds_the_second_requester_for_a_limited_time) {
        Duel d;

        cr_assert(duel_begin(&d, (Copy){ ACTION_OFF, "vm1", .guest = 1 }));
        loop_until(d.f->event, d.second.done);
        cr_expect(!d.first.done);
        duel_end(&d);
}

Test(duel, only_a_possible_opponent_is_held) {
        static const struct {
                const char *what;
                Copy copy;
        } table[] = {
                { "a query", { ACTION_STATUS, "vm1", .guest = 1 } },
                { "the same target", { ACTION_OFF, "slow", .guest = 1 } },
                { "the same guest", { ACTION_OFF, "vm1", .port = 1230 } },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Duel d;

                cr_expect(!duel_begin(&d, table[i].copy), "%s", table[i].what);
                duel_end(&d);
        }
}
