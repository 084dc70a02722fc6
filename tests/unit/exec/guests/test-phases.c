/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A compromised listener makes every call in every phase of a session. */

#include "basic/log.h"
#include "bus-fixture.h"

/* The state of the session when the call arrives. */
typedef enum Moment {
        MOMENT_IDENTIFYING, /* Open is not answered */
        MOMENT_OPENED,
        MOMENT_PROVED,
        MOMENT_COMMITTED, /* nothing has happened to the domain */
        MOMENT_STARTED, /* it is being killed */
        MOMENT_DETACHED, /* the same, but the session was aborted */
        MOMENT_OVER,
        _MOMENT_MAX,
} Moment;

typedef enum What { WHAT_PROVE, WHAT_COMMIT, WHAT_COMMIT_ELSEWHERE, WHAT_ABORT, WHAT_LEAVE, _WHAT_MAX } What;

typedef enum Guest { GUEST_OPEN, GUEST_HALF_CLOSED, GUEST_CLOSED, _GUEST_MAX } Guest;

/* Whether the session expects this call. Abort is always allowed, and disconnecting is not a call. */
static bool is_expected(Moment m, What w) {
        return w == WHAT_ABORT || w == WHAT_LEAVE || (w == WHAT_PROVE && m == MOMENT_OPENED) ||
               ((w == WHAT_COMMIT || w == WHAT_COMMIT_ELSEWHERE) && m == MOMENT_PROVED);
}

/* The listener may not know yet that a session is over, so calls for it fail but are tolerated. */
static bool is_known(Moment m, Guest g) {
        return m < MOMENT_COMMITTED || (m < MOMENT_DETACHED && g == GUEST_OPEN);
}

typedef struct Scenario {
        Fixture *f;
        sd_bus *bus; /* of the listener under test */
        uint64_t id;
        uint8_t response[64];
        Call open, commit, call;
} Scenario;

static void call_with_id(Scenario *s, const char *member, const uint8_t *bytes, int fd, Call *c) {
        sd_bus_message *m = new_call(s->bus, member);

        cr_assert_geq(sd_bus_message_append(m, "t", s->id), 0);
        if (fd >= 0) { /* the guest sends it, if it can, and the listener passes the connection */
                (void) send(s->f->guest, bytes, 64, MSG_NOSIGNAL);
                cr_assert_geq(sd_bus_message_append(m, "h", fd), 0);
        } else if (bytes)
                cr_assert_geq(sd_bus_message_append_array(m, 'y', bytes, 64), 0);
        send_call(s->bus, m, c);
}

static void open_it(Scenario *s, Moment m) {
        static const char *const targets[_MOMENT_MAX] = { "vm1", "vm1", "vm1", "waiting", "slow", "slow",
                "vm1" };
        uint8_t packet[WIRE_PACKET_SIZE];

        make_packet(s->f->key, ACTION_OFF, targets[m], packet);
        open_packet(s->f, s->bus, packet, sizeof(packet), s->f->host, &s->open);
        cr_assert_str_empty(s->open.error);
        s->id = s->open.id;
}

static void reach(Scenario *s, Moment m) {
        open_it(s, m);
        if (m == MOMENT_IDENTIFYING)
                newest(s->f)->phase = PHASE_IDENTIFYING;
        if (m <= MOMENT_OPENED)
                return;
        call_with_id(s, "Prove", guest_challenge, -1, &s->call);
        loop_until(s->f->event, s->call.done);
        cr_assert_eq(auth_respond(s->f->key, HASH_SHA256, s->call.second, s->response), 0);
        if (m == MOMENT_PROVED)
                return;
        call_with_id(s, "Commit", s->response, s->f->host, &s->commit);
        if (m == MOMENT_OVER) {
                loop_until(s->f->event, s->commit.done);
                free(s->commit.bytes);
                return;
        }
        loop_until(s->f->event, newest_operates(s->f));
        if (m != MOMENT_COMMITTED)
                loop_until(s->f->event, newest_has_started(s->f));
        if (m == MOMENT_DETACHED) {
                call_with_id(s, "Abort", NULL, -1, &s->call);
                loop_until(s->f->event, s->call.done);
        }
}

/* A worker that is starting holds copies of this process's sockets until exec closes them, so close() is not enough. */
static void leave(sd_bus *bus) {
        int fd = sd_bus_get_fd(bus);

        if (fd >= 0)
                (void) shutdown(fd, SHUT_RDWR);
        sd_bus_close(bus);
}

static void do_it(Scenario *s, What w, int elsewhere) {
        switch (w) {
        case WHAT_PROVE:
                call_with_id(s, "Prove", guest_challenge, -1, &s->call);
                break;
        case WHAT_COMMIT:
                call_with_id(s, "Commit", s->response, s->f->host, &s->call);
                break;
        case WHAT_COMMIT_ELSEWHERE:
                call_with_id(s, "Commit", s->response, elsewhere, &s->call);
                break;
        case WHAT_ABORT:
                call_with_id(s, "Abort", NULL, -1, &s->call);
                break;
        default:
                leave(s->bus);
        }
}

static void change_guest(Fixture *f, Guest g) {
        if (g == GUEST_HALF_CLOSED)
                (void) shutdown(f->guest, SHUT_WR);
        else if (g == GUEST_CLOSED)
                f->guest = safe_close(f->guest);
}

static void renew_guest(Fixture *f) {
        f->guest = safe_close(f->guest);
        f->host = safe_close(f->host);
        make_pair(f);
}

static void go(const Fixture *f, bool on) {
        char path[64];

        (void) snprintf(path, sizeof(path), "%s/go", f->directory);
        if (on)
                write_file(f->directory, "go", "", 0600);
        else
                (void) unlink(path);
}

static void run_scenario(Fixture *f, Moment m, What w, Guest g) {
        Scenario s = { .f = f, .bus = connect_bus(f) };
        size_t records = f->n_audit;
        int pair[2];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
        reach(&s, m);
        change_guest(f, g);
        do_it(&s, w, pair[0]);
        if (w != WHAT_LEAVE)
                loop_until(f->event, s.call.done || sd_bus_is_open(s.bus) <= 0);
        if (is_known(m, g) && !is_expected(m, w))
                loop_until(f->event, sd_bus_is_open(s.bus) <= 0); /* the listener is dropped */
        go(f, true);
        free(s.call.bytes);
        (void) sd_bus_flush(s.bus);
        leave(s.bus);
        sd_bus_unref(s.bus);
        loop_until(f->event, f->manager->guests.n == 0);
        size_t n = f->n_audit - records;
        cr_expect(n == 1 || (n == 0 && m < MOMENT_COMMITTED && !(m == MOMENT_PROVED && w == WHAT_COMMIT)),
                "moment %d, call %d, guest %d: %zu records", (int) m, (int) w, (int) g, n);
        close(pair[0]);
        close(pair[1]);
        go(f, false);
        renew_guest(f);
}

Test(phases, every_call_at_every_moment_leaves_one_record_and_nothing_else, .timeout = 300) {
        Fixture *f = fixture();

        log_set_max_level(LOG_EMERG);
        set_conf(f, "[Limits]\nActionsPerSec=0\n");
        run_scenario(f, MOMENT_STARTED, WHAT_LEAVE, GUEST_OPEN); /* workers are kept from here on */
        cr_assert_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS);
        renew_guest(f);
        size_t before = n_open();
        for (Moment m = 0; m < _MOMENT_MAX; m++)
                for (What w = 0; w < _WHAT_MAX; w++)
                        for (Guest g = 0; g < _GUEST_MAX; g++) {
                                run_scenario(f, m, w, g);
                                cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_SUCCESS);
                                renew_guest(f);
                                cr_expect_leq(n_open(), before + 8, "moment %d, call %d, guest %d", (int) m,
                                        (int) w, (int) g);
                        }
        fixture_end(f);
}
