/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include "peers/verdicts.h"

#include <sys/socket.h>
#include <sys/un.h>

typedef struct Answers {
        bool done;
        VerdictState states[HOSTS + 1]; /* by node */
        size_t sizes[HOSTS + 1];
} Answers;

static void on_verdicts(const PeerVerdict *list, size_t n, void *userdata) {
        Answers *a = userdata;

        for (const PeerVerdict *v = list; v < list + n; v++) {
                a->states[v->node] = v->state;
                a->sizes[v->node] = v->text ? strlen(v->text) : 0;
        }
        a->done = true;
}

static VerdictRound *begin_round(ClusterFixture *t, size_t from, uint64_t timeout_usec, Answers *a) {
        VerdictRound *round = NULL;

        cr_assert_eq(verdict_round_new(t->members[from].hosts, timeout_usec, on_verdicts, a, &round), 0);
        return round;
}

static void await_round(ClusterFixture *t, VerdictRound *round, const Answers *a) {
        loop_until(t->event, a->done);
        verdict_round_free(round);
}

/* The socket of the second host's service. */
static int listen_as_service(ClusterFixture *t, struct sockaddr_un *address) {
        int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        *address = (struct sockaddr_un){ AF_UNIX };
        (void) snprintf(address->sun_path, sizeof(address->sun_path), "%s/verdict", t->members[1].directory);
        cr_assert(bind(fd, (const void *) address, sizeof(*address)) == 0 && listen(fd, 8) == 0);
        t->members[1].paths.verdict = address->sun_path;
        return fd;
}

Test(verdicts, two_hosts_share_one_examination_of_the_largest_size) {
        static HostVerdict verdict;
        Answers first = {}, third = {};
        struct sockaddr_un address;
        ClusterFixture t;

        fixture_start(&t);
        _cleanup_close_ int service = listen_as_service(&t, &address);
        VerdictRound *rounds[] = { begin_round(&t, 0, 60 * USEC_PER_SEC, &first),
                begin_round(&t, 2, 60 * USEC_PER_SEC, &third) };
        settle(&t);
        _cleanup_close_ int connection = accept4(service, NULL, NULL, SOCK_CLOEXEC);
        cr_expect_lt(accept4(service, NULL, NULL, SOCK_CLOEXEC), 0);
        cr_assert_eq(ipc_recv(connection, IPC_VERDICT_QUERY, &(VerdictQuery){}, sizeof(VerdictQuery), 0), 0);
        memset(verdict.text, 'x', sizeof(verdict.text));
        cr_assert_eq(ipc_send(connection, IPC_VERDICT, &verdict, sizeof(verdict), 0), 0);
        await_round(&t, rounds[0], &first);
        await_round(&t, rounds[1], &third);

        cr_expect(first.sizes[2] == VERDICT_TEXT_MAX && third.sizes[2] == VERDICT_TEXT_MAX);
        cr_expect(first.states[3] == VERDICT_RECEIVED && first.sizes[3] == 0,
                "a host without the service says so at once");
        (void) unlink(address.sun_path);
        fixture_stop(&t);
}

Test(verdicts, a_round_ends_without_a_reply_and_without_its_hosts) {
        Answers silent = {}, orphan = {};
        struct sockaddr_un address;
        ClusterFixture t;

        fixture_start(&t);
        _cleanup_close_ int service = listen_as_service(&t, &address);
        await_round(&t, begin_round(&t, 0, USEC_PER_MSEC, &silent), &silent);
        cr_expect_eq(silent.states[2], VERDICT_AWAITED);
        _cleanup_close_ int unanswered = accept4(service, NULL, NULL, SOCK_CLOEXEC);
        cr_expect_geq(unanswered, 0, "the service was asked");

        VerdictRound *round = begin_round(&t, 0, 60 * USEC_PER_SEC, &orphan);
        stop_host(&t.members[0]);
        await_round(&t, round, &orphan);
        cr_expect_eq(orphan.states[2], VERDICT_UNREACHABLE);
        (void) unlink(address.sun_path);
        fixture_stop(&t);
}
