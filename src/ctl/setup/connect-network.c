/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-network.h"

#include "basic/log.h"
#include "setup/connect-nodes.h"
#include "setup/connect-plan.h"
#include "util/port-test.h"
#include "util/waiting.h"
#include "verbs.h"

#include <stdio.h>

#define TEST_USEC (8 * USEC_PER_SEC)

static const char *const arrival_names[] = {
        [ARRIVAL_NONE] = "none", [ARRIVAL_DROPPED] = "dropped", [ARRIVAL_PASSED] = "passed"
};

/* The arguments are the port, this host's address, and those of the peers. */
int verb_port_test(int argc, char *argv[]) {
        PortTest test = { .n = argc > 3 ? (size_t) argc - 3 : 0 };
        bool is_valid = test.n > 0 && test.n <= NODES_MAX &&
                        conf_parse_unsigned(argv[1], &test.port, &(const char *){ NULL }) >= 0 &&
                        test.port <= UINT16_MAX && address_parse(argv[2], &test.own);

        for (size_t i = 0; is_valid && i < test.n; i++)
                is_valid = address_parse(argv[3 + i], &test.peers[i]) &&
                           test.peers[i].any.sa_family == test.own.any.sa_family;
        if (!is_valid)
                return EXIT_USAGE;
        int r = port_test_run(&test, TEST_USEC);
        if (r < 0) {
                log_error_errno(r, "Failed to open a raw socket at %s: %m", argv[2]);
                return EXIT_FAILURE;
        }
        for (size_t i = 0; i < test.n; i++)
                printf("\n%s=%s\n", arrival_names[test.arrivals[i]], argv[3 + i]);
        return EXIT_SUCCESS;
}

typedef struct NetworkTrial {
        char *addresses
                [NODES_MAX]; /* of each host, as this one looks it up; NULL for a host that it does not test */
        CommandRun run;
        bool has_begun;
        Bytes output; /* empty if the test has failed to run */
} NetworkTrial;

typedef struct NetworkTrials {
        NetworkTrial of_host[NODES_MAX];
} NetworkTrials;

static void trials_done(NetworkTrials *all) {
        for (NetworkTrial *t = all->of_host; t < all->of_host + NODES_MAX; t++) {
                for (size_t i = 0; i < NODES_MAX; i++)
                        free(t->addresses[i]);
                bytes_done(&t->output);
        }
}

static void warn_untested(Connect *c, size_t i, const char *why) {
        _cleanup_free_ char *text = text_format(
                "corosync's port on %s cannot be tested in advance: %s", c->plan.hosts[i].name, why);

        site_warn(&c->site, &c->site.hosts[i], text);
}

static void begin_trial(Connect *c, size_t i, NetworkTrial *t) {
        const ConnectPlan *p = &c->plan;
        const ConnectHost *h = &p->hosts[i];
        _cleanup_free_ char *port = text_format("%u", p->nodes.port),
                            *own = h->node ? connect_look_up(p, h, h->node->addresses[0]) : NULL;
        const char *argv[4 + NODES_MAX + 1] = { SBINDIR "/fence-virtctl", PORT_TEST_VERB, port, own };
        size_t n = 4;

        for (size_t k = 0; k < p->n; k++) {
                const ConnectHost *peer = &p->hosts[k];

                if (!connect_plan_must_prove(p, h, peer))
                        continue;
                t->addresses[k] = connect_look_up(p, h, peer->node->addresses[0]);
                if (t->addresses[k])
                        argv[n++] = t->addresses[k];
        }
        t->has_begun = n > 4 && own;
        if (t->has_begun)
                t->run = site_start(&c->site.hosts[i], argv, (Bytes){});
}

static bool has_result(const NetworkTrials *all, size_t receiver, size_t sender, Arrival arrival) {
        const NetworkTrial *t = &all->of_host[receiver];

        return t->addresses[sender] && all->of_host[sender].output.data &&
               facts_have(t->output, arrival_names[arrival], t->addresses[sender]);
}

static char *find_failure(const ConnectPlan *p, const NetworkTrials *all, Arrival arrival) {
        for (size_t i = 0; i < p->n; i++)
                for (size_t k = 0; k < p->n; k++) {
                        if (!has_result(all, i, k, arrival))
                                continue;
                        const char *name = p->hosts[i].name, *sender = p->hosts[k].name,
                                   *from = all->of_host[i].addresses[k];
                        if (arrival == ARRIVAL_DROPPED)
                                return text_format(
                                        "The firewall of %s drops what %s (%s) sends to corosync's UDP port %u. "
                                        "Open that port on every host; firewalld's service for it is high-availability.",
                                        name, sender, from, p->nodes.port);
                        return text_format(
                                "What %s (%s) sends to corosync's UDP port %u does not arrive at %s (%s). "
                                "Check the firewall of %s, and the routes and firewalls between them.",
                                sender, from, p->nodes.port, name, p->hosts[i].node->addresses[0], sender);
                }
        return NULL;
}

char *connect_prove_network(Connect *c) {
        _cleanup_(trials_done) NetworkTrials all = {};

        for (size_t i = 0; i < c->plan.n; i++)
                begin_trial(c, i, &all.of_host[i]);
        WAITING_FOR(TEST_USEC, "the hosts to exchange datagrams on UDP port %u", c->plan.nodes.port);
        for (size_t i = 0; i < c->plan.n; i++) {
                NetworkTrial *t = &all.of_host[i];
                _cleanup_free_ char *why = t->has_begun ? site_finish(&c->site.hosts[i], "fence-virtctl",
                                                                  t->run, &t->output, &(bool){ false })
                                                        : NULL;

                if (why)
                        warn_untested(c, i, why);
        }
        return find_failure(&c->plan, &all, ARRIVAL_DROPPED) ?: find_failure(&c->plan, &all, ARRIVAL_NONE);
}
