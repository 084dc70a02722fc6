/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-plan.h"
#include "setup/corosync-edit.h"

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
#define LIST(x)    "has=conf\nconf=nodelist {\n" x "conf=}\n"
#define CONF(x)    LIST(x) "conf=quorum {\nconf=provider: corosync_votequorum\nconf=}\n"
#define PAIR       CONF(NODE(1) NODE(2))
#define KEY_FILE   "conf=totem {\nconf=keyfile: /root/key\nconf=}\n"
#define IPV4       "conf=totem {\nconf=ip_version: ipv4\nconf=}\n"
#define OURS(x)    "conf=# Written by fence-virtctl connect.\n" CONF(x) "key=QQ==\nhas=restart-dropin\n"
#define JOINED     "member=1\nmember=2\nloaded=1\nloaded=2\n"
#define OLD(n)     HOST(n) OURS(NODE(1) NODE(2)) RUNNING JOINED
#define BY_NAME(n) "conf=node {\nconf=nodeid: " #n "\nconf=ring0_addr: kvm" #n "\nconf=}\n"
#define NAMED      CONF(BY_NAME(1) BY_NAME(2)) "key=QQ==\nlooked-up=kvm1\nlooked-up=kvm2\n"

typedef struct Case {
        const char *arguments, *facts[3], *want;
} Case;

/* The error, or a letter for each step of each host, and then corosync.conf. */
static char *outcome(const Case *c) {
        _cleanup_free_ char *arguments = must(strdup(c->arguments));
        _cleanup_(connect_plan_done) ConnectPlan p = {};
        char *text = NULL;

        /* "!" stands for --remove. */
        for (char *rest = arguments, *word; !text && (word = strsep(&rest, " "));)
                text = connect_plan_add_host(
                        &p, word + (*word == '!'), *word == '!' ? WISH_REMOVED : WISH_CONNECTED);
        for (size_t i = 0; !text && i < p.n; i++)
                if (c->facts[i]) {
                        p.hosts[i].facts = (Bytes){ must(strdup(c->facts[i])), strlen(c->facts[i]) };
                        p.hosts[i].state = (Bytes){ must(strdup(c->facts[i])), strlen(c->facts[i]) };
                }
        if (!text)
                text = connect_plan_make(&p);
        if (text)
                return text;
        for (size_t i = 0; i < p.n; i++) {
                text_append(&text, "", "[");
                for (size_t step = 0; step < _STEP_MAX; step++)
                        if (p.hosts[i].needs[step] && !connect_step_waits(step))
                                text_append(&text, "", (char[]){ "adxoFMKDv.CLTR.fsOSpwz."[step], '\0' });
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
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) }, "[MDCRS][KDCRS]" },
                { "kvm1 kvm2", { HOST(1) NAMES STOCK, BARE(2) "has=apt-get\n" }, "[xMDCRS][axKDCRS]" },
                { "kvm1 kvm2", { BARE(1) NAMES "has=dnf\n", HOST(2) "key=QQ==\n" }, "[dxKDCRS][DCRS]" },
                { "kvm1 kvm2", { HOST(1) NAMES "has=only-host-file\n", HOST(2) }, "[MDCROS][KDCRS]" },
                { "kvm1 kvm2", { HOST(1) NAMES, NULL }, "[MDCRS][xKDCRS]" },
                { "kvm1 kvm2", { HOST(1) PAIR "key=QQ==\n", HOST(2) STOCK }, "[RS][xKCRS]" },
                { "kvm2 kvm1", { HOST(2) PAIR RUNNING "key=QQ==\n", HOST(1) PAIR RUNNING "key=QQ==\n" },
                        "[][]" },
                { "kvm1 kvm2",
                        { HOST(1) PAIR RUNNING "key=QQ==\n",
                                HOST(2) PAIR RUNNING "key=QQ==\nhas=unconnected-executor\n" },
                        "[][S]" },
                { "kvm1 kvm2", { HOST(1) PAIR RUNNING, HOST(2) CONF(NODE(2) NODE(1)) RUNNING }, "[M][K]" },
                { "kvm1 kvm2", { HOST(1) PAIR KEY_FILE RUNNING, HOST(2) PAIR KEY_FILE "active=corosync\n" },
                        "[][RS]" },
                { "a.example b.example", { HOST(1) PAIR RUNNING "key=QQ==\n", HOST(2) PAIR RUNNING },
                        "[][KL]" },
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
                { "kvm1 -oProxyCommand=x@kvm2", {}, "Invalid" },
                { "kvm1 -l@kvm2", {}, "Invalid user name" },
                { "kvm1 @kvm2", {}, "Invalid user name" },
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
                { "kvm1 kvm2", { HOST(1) NAMES, "\nhostname=kvm1" HOST(2) }, "kvm2 has the hostname kvm1" },
                { "kvm1 kvm2", { HOST(1) NAMES, "\nmachine=m2\n" }, "Install fence-virt-host" },
                { "kvm1 kvm2", { HOST(1) NAMES, BARE(2) }, "kvm2 has no corosync" },
                { "kvm1 kvm2", { HOST(1) NAMES, BARE(2) }, "enable the repository HighAvailability" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "other-backend=Backend=amqp\n" },
                        "by Backend=amqp" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "only-host=/etc/my site.conf\n" },
                        "/d' '/etc/my site.conf' && systemctl" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) STOCK "active=pacemaker\n" },
                        "Pacemaker runs on kvm2" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "has=conf\n" }, "cluster without kvm1" },
                { "kvm1 kvm2", { HOST(1) NAMES, HOST(2) "has=conf\nconf=}\n" }, "corosync.conf:1 on kvm2" },
                { "kvm1 kvm2", { HOST(1) CONF(NODE(1) NODE(3)), HOST(2) }, "cluster without kvm2" },
                { "kvm1 kvm2", { HOST(1) PAIR, HOST(2) CONF(NODE(1) NODE(2) NODE(3)) }, "has other nodes" },
                { "kvm1 kvm2", { HOST(1) PAIR, HOST(3) }, "node kvm2 with the address 10.0.0.2" },
                { "kvm1=10.1.0.1 kvm2", { HOST(1) PAIR "address=10.1.0.1\n", HOST(2) PAIR },
                        "with the address 10.0.0.1" },
                { "kvm1 kvm2", { HOST(1) PAIR KEY_FILE, HOST(2) }, "key elsewhere" },
                { "kvm1 kvm2", { HOST(1) LIST(NODE(1) NODE(2)), HOST(2) }, "without a quorum provider" },
                { "kvm1 kvm2", { HOST(1) NAMES "key=QQ==\n", HOST(2) "key=Qg==\n" }, "authkey differs" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, a_host_is_added_only_to_a_file_that_connect_has_written) {
        static const Case cases[] = {
                { "kvm1 kvm2 me@kvm3=10.0.0.3", { OLD(1), OLD(2), HOST(3) }, "[CL][C][KDCRS]" },
                { "kvm3=10.0.0.3 kvm1 kvm2", { HOST(3), OLD(1), OLD(2) },
                        "name: kvm3\n        nodeid: 3\n        ring0_addr: 10.0.0.3\n" },
                { "kvm1 kvm2 kvm3",
                        { HOST(1) OURS(NODE(1) NODE(2) NODE(3)) RUNNING JOINED, OLD(2), HOST(3) },
                        "[L][C][KDCRS]" },
                { "kvm1 kvm2 kvm3=10.0.0.3", { OLD(1), NULL, HOST(3) }, "[CL][C][KDCRS]" },
                { "kvm1 kvm2", { OLD(1), NULL }, "[][]" },
                { "kvm1 kvm2 kvm3=10.0.0.3",
                        { OLD(1), OLD(2) "conf=totem {\nconf=token: 1\nconf=}\n", HOST(3) },
                        "differs between kvm1 and kvm2, so the reload" },
                { "kvm1 kvm2 kvm3", { OLD(1), OLD(2), HOST(3) }, "Write kvm3=ADDRESS" },
                { "kvm1 kvm2 kvm3=fd00::3", { OLD(1), OLD(2), HOST(3) "address=fd00::3\n" },
                        "either all IPv4 or all IPv6" },
                { "kvm1 kvm3=10.0.0.3", { OLD(1), HOST(3) },
                        "To remove kvm2, run: fence-virtctl connect kvm1 kvm3=10.0.0.3 --remove kvm2" },
                { "kvm1 kvm2=10.0.0.3", { OLD(1), HOST(3) }, "[CL][KDCRS]" },
                { "kvm1 kvm2", { OLD(1), HOST(2) OURS(NODE(1) NODE(2) NODE(3)) RUNNING },
                        "To keep kvm3, run: fence-virtctl connect kvm1 kvm2 kvm3" },
                { "kvm1 kvm2 kvm3=10.0.0.3", { HOST(1) PAIR, HOST(2) PAIR, HOST(3) },
                        "pcs cluster node add kvm3" },
                { "kvm1 kvm2 kvm3=10.0.0.3",
                        { OLD(1) "conf=quorum {\nconf=expected_votes: 2\nconf=}\n", OLD(2), HOST(3) },
                        "pcs cluster node add" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, corosync_must_take_each_host_for_its_own_node) {
        static const Case cases[] = {
                { "kvm.a.example=10.0.0.1 kvm.b.example=10.0.0.2",
                        { "\nhostname=kvm" HOST(1), "\nhostname=kvm" HOST(2) },
                        "kvm.b.example has the hostname kvm, so corosync would take it for kvm.a.example" },
                { "kvm1 kvm2", { HOST(1) NAMES, "\nhostname=kvm1.b.example" HOST(2) },
                        "would take it for kvm1" },
                { "kvm.a.example=10.0.0.1 kvm.b.example=10.0.0.2",
                        { "\nhostname=kvm.a.example" HOST(1), "\nhostname=kvm.b.example" HOST(2) },
                        "[MDCRS][KDCRS]" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

#define MET(n, peer, state)                                           \
        "host-id=h" #n "\nown-node=" #n "\nhost-id:" #peer "=h" #peer \
        "\nhas=met-peers\nhas=peers\npeer:kvm" #peer "=" state "\n"
#define AT(n)       "loaded-address:" #n "=10.0.0." #n "\n"
#define UP(n, peer) OLD(n) MET(n, peer, "up") AT(1) AT(2) "gate=open\n"
#define MOVED(name)                                                                                \
        "\nmachine=m2\nhostname=" name "\naddress=10.0.0.42\nhas=fence-virt\nhas=corosync\n" OURS( \
                NODE(1) NODE(2)) RUNNING JOINED MET(2, 1, "up") AT(1) AT(2)

Test(connect, a_host_is_known_by_its_machine) {
        static const Case cases[] = {
                { "kvm1 kvm2", { UP(1, 2) "resolves:kvm2=10.0.0.42\n", MOVED("kvm2") }, "[CT][CT]" },
                { "kvm1 kvm2", { UP(1, 2), MOVED("kvm2") }, "no longer has the address 10.0.0.2" },
                { "kvm1 new=10.0.0.42", { UP(1, 2), MOVED("new") },
                        "name: new\nnodeid: 2\n        ring0_addr: 10.0.0.42\n" },
                { "kvm1 alias", { UP(1, 2), UP(2, 1) }, "[][]" },
                { "kvm1 new", { UP(1, 2), "\nhostname=new" UP(2, 1) }, "[CL][C]" },
                { "kvm1 new !kvm2", { UP(1, 2), "\nhostname=new" UP(2, 1), NULL },
                        "To rename it, omit --remove" },
                { "kvm1 kvm2", { UP(1, 2) "active=pacemaker\nresolves:kvm2=10.0.0.42\n", MOVED("kvm2") },
                        "Pacemaker runs there" },
                { "kvm1 kvm2", { UP(1, 2), HOST(2) "host-id=other\n" },
                        "on kvm1, run: fence-virtctl host kvm2 confirm-off --force" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, a_host_is_removed_only_if_it_can_run_no_member) {
        static const Case cases[] = {
                { "kvm1 !kvm2", { UP(1, 2) "device=kvm2\n", UP(2, 1) }, "[spz][vw]" },
                { "kvm1 !kvm2", { UP(1, 2), UP(2, 1) "runs=web2\n" }, "kvm2 runs web2" },
                { "kvm1 !kvm2", { UP(1, 2) "runs:kvm2=web2\nguest=web2\n", UP(2, 1) }, "kvm2 runs web2" },
                { "kvm1 !kvm2", { UP(1, 2), UP(2, 1) "has=unknown-guests\n" },
                        "Cannot tell whether kvm2 runs members" },
                { "kvm1 !kvm2", { UP(1, 2), NULL }, "on kvm1, run: fence-virtctl host kvm2 confirm-off" },
                { "kvm1 !kvm2", { OLD(1), NULL }, "Cannot tell whether kvm2 counts as down" },
                { "kvm1 !kvm2", { OLD(1) MET(1, 2, "unresponsive"), UP(2, 1) },
                        "its start gate is not closed" },
                { "kvm1 !kvm2", { OLD(1) MET(1, 2, "unresponsive"), OLD(2) "gate=closed\n" },
                        "is not the one that kvm1 knows" },
                { "kvm1 !kvm2", { UP(1, 2) "has=fixed-backend\n", UP(2, 1) }, "has Backend=cluster" },
                { "kvm1 !kvm2", { OLD(1), OLD(2) "runs=web2\n" }, "[sz][vsz]" },
                { "kvm1 !kvm2", { HOST(1) RUNNING, UP(2, 1) }, "Run the command on a host that stays" },
                { "kvm1 !kvm2", { HOST(1) PAIR, HOST(2) PAIR }, "pcs cluster node remove kvm2" },
                { "kvm1 kvm3=10.0.0.3 !kvm2", { OLD(1) MET(1, 2, "down"), HOST(3), NULL },
                        "[CLf][KDCRS][]" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, corosync_loads_a_change_that_all_hosts_have) {
        static const Case cases[] = {
                { "kvm1 kvm2", { OLD(1), OLD(2) }, "[][]" },
                { "kvm1 kvm2", { OLD(1) "has=unloaded-change\n", OLD(2) "has=unloaded-change\n" }, "[L][]" },
                { "kvm1 kvm2", { OLD(1) "has=unloaded-change\nconf=# mine\n", OLD(2) }, "[][]" },
                { "kvm1 kvm2", { OLD(1), HOST(2) OURS(NODE(1) NODE(2)) RUNNING "loaded=1\nmember=1\n" },
                        "[][xR]" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, the_names_in_an_existing_file_must_resolve_to_their_nodes) {
        static const Case cases[] = {
                { "kvm1 kvm2", { HOST(1) NAMED NAMES, HOST(2) NAMED NAMES }, "[RS][RS]" },
                { "kvm1 kvm2", { HOST(1) NAMED "resolves:kvm1=127.0.1.1\n" NAMES, HOST(2) NAMED NAMES },
                        "On kvm1, the address kvm1 in /etc/corosync/corosync.conf resolves to 127.0.1.1" },
                { "kvm1 kvm2", { HOST(1) NAMED NAMES, HOST(2) NAMED "resolves:kvm2=10.0.0.2\n" },
                        "resolves to nothing" },
                { "kvm1 kvm2", { HOST(1) NAMED NAMES, HOST(2) NAMED "resolves:kvm1=10.0.0.9\n" NAMES },
                        "resolves to 10.0.0.9" },
                { "kvm1 kvm2", { HOST(1) NAMED NAMES "resolves:kvm2=fd00::9\n", HOST(2) NAMED NAMES },
                        "resolves to fd00::9" },
                { "kvm1 kvm2",
                        { HOST(1) NAMED IPV4 "resolves:kvm2=fd00::9\n" NAMES, HOST(2) NAMED IPV4 NAMES },
                        "[RS][RS]" },
                { "kvm1 kvm2", { HOST(1) NAMED RUNNING JOINED, HOST(2) NAMED RUNNING JOINED }, "[][]" },
        };

        expect_all(cases, ELEMENTSOF(cases));
}

Test(connect, an_edit_of_the_nodes_keeps_all_other_lines) {
        Nodes nodes = { 2,
                { { 1, "a", { "10.0.0.1" } }, { 2, "b", { "10.0.0.2" } }, { 7, "c", { "10.0.0.3" } } } };
        _cleanup_free_ char *made = corosync_conf_new(&nodes),
                            *two = text_format("%s# a comment {\nsystem {\n  two_node: x\n}\n", made);

        nodes.n = 3;
        _cleanup_free_ char *three = corosync_conf_set_nodes(two, &nodes);
        cr_expect(
                strstr(two, "two_node: 1") && !strstr(three, "two_node: 1") && strstr(three, "nodeid: 7\n"),
                "%s", three);
        nodes.n = 2;
        _cleanup_free_ char *again = corosync_conf_set_nodes(three, &nodes);
        cr_expect_str_eq(again, two);
}
