/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-plan.h"

#include <criterion/criterion.h>

#define BARE(n)                                                     \
        "\nmachine=m" #n "\nhostname=kvm" #n "\naddress=10.0.0." #n \
        "\naddress=192.168.122.1\nhas=fence-virt\n"
#define HOST(n) BARE(n) "has=corosync\n"
#define NAMES   "resolves:kvm1=10.0.0.1\nresolves:kvm2=10.0.0.2\n"
#define STOCK   "has=conf\nhas=stock-conf\nactive=corosync\nenabled=corosync\n"
#define RUNNING "active=corosync\nenabled=corosync\nactive=" CLUSTER_UNIT "\nenabled=" CLUSTER_UNIT "\n"
#define NODE(n) \
        "conf=node {\nconf=name: kvm" #n "\nconf=nodeid: " #n "\nconf=ring0_addr: 10.0.0." #n "\nconf=}\n"
#define LIST(x)  "has=conf\nconf=nodelist {\n" x "conf=}\n"
#define CONF(x)  LIST(x) "conf=quorum {\nconf=provider: corosync_votequorum\nconf=}\n"
#define PAIR     CONF(NODE(1) NODE(2))
#define KEY_FILE "conf=totem {\nconf=keyfile: /root/key\nconf=}\n"

typedef struct Case {
        const char *arguments, *facts[3], *want;
} Case;

/* The error, or a letter for each step of each host, and then corosync.conf. */
static char *outcome(const Case *c) {
        _cleanup_free_ char *arguments = must(strdup(c->arguments));
        _cleanup_(connect_plan_done) ConnectPlan p = {};
        char *text = NULL;

        for (char *rest = arguments; rest && !text;)
                text = connect_plan_add_host(&p, strsep(&rest, " "));
        for (size_t i = 0; !text && i < p.n; i++)
                if (c->facts[i])
                        p.hosts[i].facts = (Bytes){ must(strdup(c->facts[i])), strlen(c->facts[i]) };
        if (!text)
                text = connect_plan_make(&p);
        if (text)
                return text;
        for (size_t i = 0; i < p.n; i++) {
                text_append(&text, "", "[");
                for (size_t step = 0; step < _STEP_MAX; step++)
                        if (p.hosts[i].needs[step])
                                text_append(&text, "", (char[]){ "adxMKCRS"[step], '\0' });
                text_append(&text, "", "]");
        }
        text_append(&text, "\n", p.conf);
        return text;
}

static void expect_all(const Case *cases, size_t n) {
        for (size_t i = 0; i < n; i++) {
                _cleanup_free_ char *got = outcome(&cases[i]);

                cr_expect_not_null(
                        strstr(got, cases[i].want), "case %zu: wanted %s, got %s", i, cases[i].want, got);
        }
}

Test(connect, each_host_gets_the_steps_that_it_lacks) {
        static const Case cases[] = {
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) }, "[MCRS][KCRS]" },
                { "kvm1 kvm2", { HOST(1) NAMES STOCK, BARE(2) "has=apt-get\n" }, "[xMCRS][axKCRS]" },
                { "kvm1 kvm2", { BARE(1) NAMES "has=dnf\n", HOST(2) "key=QQ==\n" }, "[dxKCRS][CRS]" },
                { "kvm1 kvm2", { HOST(1) NAMES, NULL }, "[MCRS][xKCRS]" },
                { "kvm1 kvm2", { HOST(1) PAIR "key=QQ==\n", HOST(2) STOCK }, "[RS][xKCRS]" },
                { "kvm2 kvm1", { HOST(2) PAIR RUNNING "key=QQ==\n", HOST(1) PAIR RUNNING "key=QQ==\n" },
                        "[][]" },
                { "kvm1 kvm2", { HOST(1) PAIR RUNNING, HOST(2) CONF(NODE(2) NODE(1)) RUNNING }, "[M][K]" },
                { "kvm1 kvm2", { HOST(1) PAIR KEY_FILE RUNNING, HOST(2) PAIR KEY_FILE "active=corosync\n" },
                        "[][RS]" },
                { "a.example b.example", { HOST(1) PAIR RUNNING "key=QQ==\n", HOST(2) PAIR RUNNING },
                        "[][K]" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, a_node_gets_an_address_that_the_others_can_use) {
        static const Case cases[] = {
                { "kvm1 kvm2",
                        { HOST(1) "resolves:kvm1=127.0.1.1\nresolves:kvm2=10.0.0.2\n", HOST(2) NAMES },
                        "nodeid: 1\n        ring0_addr: 10.0.0.1\n" },
                { "kvm1 kvm2", { HOST(1) "resolves:kvm1=127.0.1.1\nresolves:kvm2=10.0.0.2\n", HOST(2) },
                        "Write kvm1=ADDRESS" },
                { "kvm1 kvm2", { HOST(1) "resolves:kvm1=192.168.122.1\n", HOST(2) }, "Write kvm1=ADDRESS" },
                { "kvm1=10.0.0.1 kvm2", { HOST(1) "resolves:kvm2=10.0.0.9\n", HOST(2) },
                        "Write kvm2=ADDRESS" },
                { "kvm1=10.1.0.1 kvm2", { HOST(1) NAMES "address=10.1.0.1\n", HOST(2) },
                        "ring0_addr: 10.1.0.1\n" },
                { "kvm1=10.1.0.1 kvm2", { HOST(1) NAMES, HOST(2) }, "10.1.0.1 is not an address of kvm1" },
                { "kvm1=FD00:0::1 kvm2",
                        { HOST(1) NAMES "address=fd00::1\n",
                                HOST(2) "address=fd00::2\nresolves:kvm2=fd00::2\n" },
                        "ring0_addr: fd00::2\n" },
                { "kvm1=fd00::1 kvm2", { HOST(1) NAMES "address=fd00::1\n", HOST(2) },
                        "either all IPv4 or all IPv6" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) }, "votequorum\n    two_node: 1\n}" },
                { "kvm1 kvm2 kvm3=10.0.0.3", { HOST(1) NAMES, HOST(2), HOST(3) }, "votequorum\n}" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, bad_arguments_are_refused) {
        static const Case cases[] = {
                { "kvm1 KVM1", {}, "named twice" },
                { "kvm1 -oProxyCommand", {}, "Invalid host name" },
                { "kvm1 a/b", {}, "Invalid host name" },
                { "kvm1 a\nb", {}, "Invalid host name" },
                { "kvm1 =10.0.0.2", {}, "Invalid host name" },
                { "kvm1 kvm2=", {}, "Invalid address" },
                { "kvm1 kvm2=other", {}, "Invalid address" },
                { "kvm1 kvm2=::1", {}, "Invalid address" },
                { "kvm1 kvm2=fe80::1", {}, "Invalid address" },
                { "a b c d e f g h i j k l m n o p q r s t u v w x y z a1 a2 a3 a4 a5 a6 a7", {},
                        "more than 32" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, nothing_of_another_setup_is_overwritten) {
        static const Case cases[] = {
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "machine=m1\n" }, "same machine ID" },
                { "kvm1 kvm2", { HOST(1) NAMES, "\nmachine=\n" }, "kvm2 has no machine ID" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "hostname=kvm1\n" }, "kvm2 has the hostname kvm1" },
                { "kvm1 kvm2", { HOST(1) NAMES, "\nmachine=m2\n" }, "Install fence-virt-host" },
                { "kvm1 kvm2", { HOST(1) NAMES, BARE(2) }, "kvm2 has no corosync" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "other-backend=Backend=amqp\n" },
                        "by Backend=amqp" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) STOCK "active=pacemaker\n" },
                        "Pacemaker runs on kvm2" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "has=conf\n" }, "cluster without kvm1" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "has=conf\nconf=}\n" }, "corosync.conf:1 on kvm2" },
                { "kvm1 kvm2", { HOST(1) CONF(NODE(1) NODE(3)), HOST(2) }, "cluster without kvm2" },
                { "kvm1 kvm2", { HOST(1) PAIR, HOST(2) CONF(NODE(1) NODE(2) NODE(3)) }, "different nodes" },
                { "kvm1 kvm2", { HOST(1) PAIR, HOST(3) }, "cluster without kvm2" },
                { "kvm1=10.1.0.1 kvm2", { HOST(1) PAIR "address=10.1.0.1\n", HOST(2) PAIR },
                        "has the address 10.0.0.1" },
                { "kvm1 kvm2", { HOST(1) PAIR KEY_FILE, HOST(2) }, "key elsewhere" },
                { "kvm1 kvm2", { HOST(1) LIST(NODE(1) NODE(2)), HOST(2) }, "without a quorum provider" },
                { "kvm1 kvm2", { HOST(1) NAMES "key=QQ==\n", HOST(2) "key=Qg==\n" }, "authkey differs" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}
