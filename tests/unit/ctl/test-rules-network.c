/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rules about the way from a guest to a network listener. facts-fixture.h explains the rows. */

#include "facts-fixture.h"

#define MAC1 "52:54:00:00:00:01"
#define MAC2 "52:54:00:00:00:02"

static Link *link_of(const char *name) {
        const Link *link = network_find_link_by_name(&f->network, name);

        cr_assert_not_null(link, "%s", name);
        return &fixture.links[link - fixture.links];
}

/* master, parent: names, or NULL. */
static Link *add_link(const char *name, LinkKind kind, const char *master, const char *parent) {
        const Link link = { name, (unsigned) f->network.n_links + 1, kind,
                master ? link_of(master)->index : 0, parent ? link_of(parent)->index : 0, .is_up = true,
                .has_carrier = true, .has_joined = PRESENCE_YES };

        fixture.links[f->network.n_links++] = link;
        return link_of(name);
}

/* The guests have a key, and their ports are attached like this. The host has an address on eth0. */
static void attach(UnitId listener, LinkKind kind, const char *master, const char *parent) {
        use_key(listener);
        fixture.interfaces[0] = (GuestInterface){ add_link("vnet1", kind, master, parent)->name, MAC1 };
        fixture.interfaces[1] = (GuestInterface){ add_link("vnet2", kind, master, parent)->name, MAC2 };
        for (size_t i = 0; i < 2; i++)
                ONE(fixture.members[i].domain.interfaces, fixture.members[i].domain.n_interfaces,
                        fixture.interfaces[i]);
}

static void add_card(void) {
        add_link("eth0", LINK_OTHER, NULL, NULL)->has_ipv4 = true;
}

static Link *use_bridge(UnitId listener) {
        add_card();
        add_link("br0", LINK_BRIDGE, NULL, NULL)->has_ipv4 = true;
        attach(listener, LINK_TAP, "br0", NULL);
        return link_of("br0");
}

static Link *add_uplink(void) {
        return add_link("eth1", LINK_OTHER, "br0", NULL);
}

static void use_vlan(UnitId listener) {
        use_bridge(listener)->has_ipv4 = false;
        add_link("br0.10", LINK_VLAN, NULL, "br0")->has_ipv4 = true;
}

static void use_macvtap(UnitId listener) {
        add_card();
        attach(listener, LINK_MACVTAP, NULL, "eth0");
}

static void add_macvlan(void) {
        add_link("lan", LINK_MACVLAN, NULL, "eth0")->has_ipv4 = true;
}

static Link *use_switch(UnitId listener) {
        add_card();
        add_link("ovs-system", LINK_OPEN_VSWITCH, NULL, NULL)->is_up = false;
        add_link("ovs0", LINK_OPEN_VSWITCH, NULL, NULL)->has_ipv4 = true;
        attach(listener, LINK_TAP, "ovs-system", NULL);
        fixture.interfaces[0].switch_name = fixture.interfaces[1].switch_name = "ovs0";
        return link_of("ovs0");
}

static void forget_interfaces(void) {
        web1->domain.n_interfaces = web2->domain.n_interfaces = 0;
}

static void use_default_allow(void) {
        f->executor.n_groups = 0;
        web1->group = web2->group = "";
}

static void iptables(const char *rules) {
        f->network.firewall.iptables = rules;
}

#define DROPS     "-P INPUT DROP\n-A INPUT -i lo -j ACCEPT"
#define MAY_DROP  "-P INPUT DROP\n-A INPUT -s 10.0.0.0/8 -j ACCEPT"
#define DROPS_UDP "-A INPUT -p udp -j DROP"

/* libvirt's two zones, and its policy for the routed one. */
static void firewalld(const char *zone, const char *zone_ports, const char *policy_ports) {
        _cleanup_free_ char *text = text_format(
                "{'default_zone':'public','zones':{'public':{'target':'default','ports':[['1229','tcp']]},"
                "'%s':{'target':'%s','interfaces':['br0'],'ports':[%s],'rules_str':[%s]}},"
                "'policies':{'libvirt-to-host':{'priority':-1,'target':'REJECT','ingress_zones':['libvirt-routed'],'egress_zones':['HOST'],'ports':[%s]}}}",
                zone, streq(zone, "libvirt") ? "ACCEPT" : "default", zone_ports,
                streq(zone, "libvirt") ? "'rule priority=\"32767\" reject'" : "", policy_ports);

        f->network.firewall.firewalld = json(text);
}

#define OPEN "['1229','tcp']"

/* Keeps the newest first. */
static SeenRequest *see(
        FenceCause cause, UnitId listener, const char *link, const char *mac, unsigned seconds_ago) {
        uint64_t usec = NOW - seconds_ago * USEC_PER_SEC;
        SeenRequest *request = &fixture.requests[f->n_requests++];

        for (; request > fixture.requests && request[-1].end_usec < usec; request--)
                *request = request[-1];
        *request = (SeenRequest){ cause == FENCE_CAUSE_NONE ? REQUEST_SERVED : REQUEST_REFUSED, listener,
                usec, link_of(link)->index, mac, "", "default", "web2", "why", cause, "10.0.0.1", "status",
                "", usec };
        return request;
}

static SeenRequest *refuse_web1(void) {
        (void) use_bridge(UNIT_MULTICAST);
        return see(FENCE_CAUSE_NOT_LOCAL, UNIT_MULTICAST, "br0", MAC1, 60);
}

/* The members have no channels, and are to fence each other over TCP. */
static void omit_sources(void) {
        (void) use_bridge(UNIT_TCP);
        fixture.groups[0].has_network_sources = false;
        write_group("web", "Members=web1 web2");
}

static SeenRequest *see_monitor(const char *key) {
        SeenRequest *request = see(FENCE_CAUSE_NONE, UNIT_TCP, "br0", MAC1, 60);

        request->action = "monitor";
        request->target = "";
        request->key = key;
        return request;
}

static SeenRequest *monitor_beside_channels(void) {
        omit_sources();
        listen_on(UNIT_SERIAL);
        for (DomainFacts **d = (DomainFacts *[]){ &web1->domain, &web2->domain, NULL }; *d; d++) {
                (*d)->live.has_channel = (*d)->stored.has_channel = true;
                (*d)->link = LINK_CONNECTED;
        }
        return see_monitor("default");
}

static SeenRequest *deny_monitor(SeenRequest *request) {
        request->outcome = REQUEST_DENIED;
        request->cause = FENCE_CAUSE_NO_GROUP;
        return request;
}

/* clang-format off */

/* The links */
FINDS_NOTHING(a_bridge_is_served, use_bridge(UNIT_MULTICAST))
FINDS_NOTHING(a_vlan_has_the_address, use_vlan(UNIT_MULTICAST))
FINDS_NOTHING(open_vswitch_is_served, use_switch(UNIT_MULTICAST))
FINDS_NOTHING(an_internal_port_has_the_address, use_switch(UNIT_MULTICAST)->has_ipv4 = false; add_link("mgmt", LINK_OPEN_VSWITCH, NULL, NULL)->has_ipv4 = true)
FINDS(open_vswitch_has_no_address, PROBLEM_MULTICAST_NO_ADDRESS, LIMITS, "from ovs0", use_switch(UNIT_MULTICAST)->has_ipv4 = false)
FINDS_NOTHING(macvtap_reaches_a_macvlan_device, use_macvtap(UNIT_MULTICAST); add_macvlan())
FINDS(macvtap_does_not_reach_its_host, PROBLEM_MULTICAST_MACVTAP, FAILS, "macvlan device on eth0", use_macvtap(UNIT_MULTICAST))
FINDS(macvtap_may_reach_another_host, PROBLEM_MULTICAST_MACVTAP, WARNS, "web2", use_macvtap(UNIT_MULTICAST); fixture.settings.multicast_local_only = false)
FINDS(macvtap_needs_a_router_for_tcp, PROBLEM_TCP_MACVTAP, LIMITS, "add web web1", use_macvtap(UNIT_TCP))
FINDS_NOTHING(macvtap_beside_a_channel, use_macvtap(UNIT_MULTICAST); listen_on(UNIT_SERIAL);
        for (size_t i = 0; i < 2; i++) web1[i].domain.live.has_channel = web1[i].domain.stored.has_channel = true)
FINDS(a_closed_bridge_has_no_address, PROBLEM_MULTICAST_NO_ADDRESS, FAILS, "from br0", use_bridge(UNIT_MULTICAST)->has_ipv4 = false)
FINDS(a_bridge_with_an_uplink_has_no_address, PROBLEM_MULTICAST_NO_ADDRESS, LIMITS, "br0", use_bridge(UNIT_MULTICAST)->has_ipv4 = false; add_uplink())
FINDS_NOTHING(tcp_comes_through_a_router, use_bridge(UNIT_TCP)->has_ipv4 = false; add_uplink())
FINDS(a_closed_bridge_is_not_joined, PROBLEM_MULTICAST_INTERFACE, FAILS, "--interface=br0", use_bridge(UNIT_MULTICAST)->has_joined = PRESENCE_NO)
FINDS(tcp_makes_up_for_multicast, PROBLEM_MULTICAST_INTERFACE, WARNS, "br0", use_bridge(UNIT_MULTICAST)->has_joined = PRESENCE_NO; listen_on(UNIT_TCP))
FINDS_NOTHING(a_bridge_without_members_is_not_joined, use_bridge(UNIT_MULTICAST);
        add_link("br1", LINK_BRIDGE, NULL, NULL)->has_joined = PRESENCE_NO; add_link("vnet9", LINK_TAP, "br1", NULL))
FINDS(unknown_requesters_may_be_on_any_bridge, PROBLEM_MULTICAST_INTERFACE, WARNS, "br0", use_bridge(UNIT_MULTICAST)->has_joined = PRESENCE_NO; forget_interfaces())
FINDS(a_bridge_snoops, PROBLEM_MULTICAST_SNOOPING, WARNS, "dev br0", use_bridge(UNIT_MULTICAST)->snoops_without_querier = true)
FINDS_NOTHING(the_links_are_hidden, use_macvtap(UNIT_MULTICAST); iptables(DROPS); f->network.n_links = 0)
FINDS_NOTHING(a_second_card_is_passed_through, use_macvtap(UNIT_MULTICAST); fixture.interfaces[1].device = ""; web1->domain.n_interfaces = 2)

/* The address of the listener */
#define BIND(host) unit(UNIT_TCP)->address = (ListenAddress){ host, 1229 }
FINDS(tcp_is_on_loopback, PROBLEM_TCP_LOOPBACK, FAILS, "at 127.0.0.1", use_bridge(UNIT_TCP); BIND("127.0.0.1"))
FINDS(multicast_is_beside_loopback, PROBLEM_TCP_LOOPBACK, WARNS, "at ::1", use_bridge(UNIT_TCP); BIND("::1"); listen_on(UNIT_MULTICAST))
FINDS_NOTHING(a_fence_has_come_through_a_proxy, use_bridge(UNIT_TCP); BIND("127.0.0.1"); see(FENCE_CAUSE_NONE, UNIT_TCP, "br0", "", 60)->has_fenced = true)
FINDS_NOTHING(tcp_is_on_the_bridge, use_bridge(UNIT_TCP); BIND("10.0.0.1"))
FINDS_NOTHING(a_guest_without_a_port_may_reach_loopback, use_bridge(UNIT_TCP); BIND("127.0.0.1"); fixture.interfaces[0].device = fixture.interfaces[1].device = "")

/* The firewalls */
FINDS(iptables_drops, PROBLEM_FIREWALL_BLOCKS_IPTABLES, FAILS, "iptables blocks 1229/tcp on br0", use_bridge(UNIT_TCP); iptables(DROPS))
FINDS(iptables_may_drop, PROBLEM_FIREWALL_BLOCKS_IPTABLES, LIMITS, "may block", use_bridge(UNIT_TCP); iptables(MAY_DROP))
FINDS(ufw_drops, PROBLEM_FIREWALL_BLOCKS_UFW, FAILS, "ufw allow 1229/udp", use_bridge(UNIT_MULTICAST); iptables("-P INPUT DROP\n-A INPUT -j ufw-user-input"))
FINDS(ip6tables_drops, PROBLEM_FIREWALL_BLOCKS_IPTABLES, FAILS, "ip6tables -I INPUT",
        Link *bridge = use_bridge(UNIT_TCP); bridge->has_ipv4 = false; bridge->has_ipv6 = true; f->network.firewall.ip6tables = DROPS)
FINDS(only_ipv6_is_open, PROBLEM_FIREWALL_BLOCKS_IPTABLES, LIMITS, "iptables may block", use_bridge(UNIT_TCP)->has_ipv6 = true; iptables(DROPS))
FINDS(nftables_drops, PROBLEM_FIREWALL_BLOCKS_NFTABLES, FAILS, "nft insert rule inet filter input tcp dport 1229 accept", use_bridge(UNIT_TCP);
        f->network.firewall.nftables = json("{'nftables':[{'chain':{'family':'inet','table':'filter','name':'input','hook':'input','policy':'drop'}}]}"))
FINDS(the_zone_of_nat_rejects, PROBLEM_FIREWALL_BLOCKS, FAILS, "--zone=libvirt --add-port=1229/tcp", use_bridge(UNIT_TCP); firewalld("libvirt", "", ""))
FINDS_NOTHING(the_zone_of_nat_is_open, use_bridge(UNIT_TCP); firewalld("libvirt", OPEN, ""))
FINDS(a_policy_wins_over_the_zone, PROBLEM_FIREWALL_BLOCKS_POLICY, FAILS, "--policy=libvirt-to-host --add-port=1229/tcp",
        use_bridge(UNIT_TCP); firewalld("libvirt-routed", OPEN, ""))
FINDS_NOTHING(the_policy_is_open, use_bridge(UNIT_TCP); firewalld("libvirt-routed", "", OPEN))
FINDS_NOTHING(the_zone_of_the_vlan_counts, use_vlan(UNIT_TCP); firewalld("libvirt", "", ""))
FINDS(a_vlan_is_blocked, PROBLEM_FIREWALL_BLOCKS_IPTABLES, FAILS, "on br0.10", use_vlan(UNIT_TCP); iptables("-A INPUT -i br0.+ -j DROP"))
FINDS(the_way_through_a_router_is_blocked, PROBLEM_FIREWALL_BLOCKS_IPTABLES, FAILS, "on eth0", use_bridge(UNIT_TCP)->has_ipv4 = false; add_uplink(); iptables(DROPS))
FINDS(one_of_two_listeners_is_blocked, PROBLEM_FIREWALL_BLOCKS_IPTABLES, WARNS, "1229/udp", use_bridge(UNIT_TCP); listen_on(UNIT_MULTICAST); iptables(DROPS_UDP))
FINDS(a_peer_may_serve_the_guests, PROBLEM_FIREWALL_BLOCKS_IPTABLES, LIMITS, "blocks", use_bridge(UNIT_TCP); iptables(DROPS); connect_peer(BACKEND_CLUSTER, PEER_UP))
FINDS(unknown_requesters_may_be_outside, PROBLEM_FIREWALL_BLOCKS_IPTABLES, WARNS, "on eth0", use_key(UNIT_TCP); add_card(); iptables(DROPS))
FINDS(default_allow_needs_only_one_requester, PROBLEM_FIREWALL_BLOCKS_IPTABLES, WARNS, "on br1", use_bridge(UNIT_TCP); use_default_allow();
        add_link("br1", LINK_BRIDGE, NULL, NULL)->has_ipv4 = true; link_of("vnet2")->master = link_of("br1")->index; iptables("-A INPUT -i br1 -j DROP"))

/* A request that was served ends a guess */
FINDS_NOTHING(a_doubtful_firewall_has_let_one_pass, use_bridge(UNIT_TCP); iptables(MAY_DROP); see(FENCE_CAUSE_NONE, UNIT_TCP, "br0", "", 60))
FINDS(one_over_another_link_proves_nothing, PROBLEM_FIREWALL_BLOCKS_IPTABLES, LIMITS, "br0", use_bridge(UNIT_TCP); iptables(MAY_DROP); see(FENCE_CAUSE_NONE, UNIT_TCP, "eth0", "", 60))
FINDS(one_over_another_transport_proves_nothing, PROBLEM_FIREWALL_BLOCKS_IPTABLES, LIMITS, "br0",
        use_bridge(UNIT_TCP); iptables(MAY_DROP); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 60))
FINDS(a_firewall_was_closed_since, PROBLEM_FIREWALL_BLOCKS_IPTABLES, FAILS, "br0", use_bridge(UNIT_TCP); iptables(DROPS); see(FENCE_CAUSE_NONE, UNIT_TCP, "br0", MAC1, 60))
FINDS_NOTHING(a_second_card_of_the_host_is_on_the_network, use_bridge(UNIT_MULTICAST)->has_ipv4 = false; add_uplink(); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "eth0", MAC1, 60))
FINDS_NOTHING(a_switch_reflects_macvtap, use_macvtap(UNIT_MULTICAST); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "eth0", MAC2, 60))
FINDS_NOTHING(a_router_reflects_macvtap, use_macvtap(UNIT_TCP); see(FENCE_CAUSE_NONE, UNIT_TCP, "eth0", "", 60))
FINDS(the_listener_was_changed_since, PROBLEM_MULTICAST_INTERFACE, FAILS, "br0", use_bridge(UNIT_MULTICAST)->has_joined = PRESENCE_NO;
        see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 60); unit(UNIT_MULTICAST_SERVICE)->active_since_usec = NOW)
FINDS_NOTHING(multicast_has_just_arrived, use_bridge(UNIT_MULTICAST)->snoops_without_querier = true; see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 60))

/* Requests that are not served */
FINDS(a_member_is_refused, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "of web1 arrive over multicast", refuse_web1())
FINDS(a_member_is_denied, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "Sources= of group web", use_bridge(UNIT_TCP); see(FENCE_CAUSE_NO_GROUP, UNIT_TCP, "br0", "", 60)->uuid = WEB1)
FINDS(callbacks_fail, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "firewall of the guest",
        refuse_web1()->cause = FENCE_CAUSE_NO_CHALLENGE; see(FENCE_CAUSE_NO_CHALLENGE, UNIT_MULTICAST, "br0", MAC1, 58))
FINDS_NOTHING(one_callback_fails, refuse_web1()->cause = FENCE_CAUSE_NO_CHALLENGE)
FINDS(another_member_is_served, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "web1", refuse_web1(); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC2, 5))
FINDS(it_was_served_before, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "web1", refuse_web1(); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 120))
FINDS_NOTHING(it_was_served_since, refuse_web1(); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 5))
FINDS_NOTHING(another_copy_was_served, refuse_web1(); see(FENCE_CAUSE_NONE, UNIT_MULTICAST, "br0", MAC1, 61))
FINDS_NOTHING(the_refusal_is_old, refuse_web1()->arrival_usec = NOW - 3600 * USEC_PER_SEC)
FINDS(an_old_fence_was_refused, PROBLEM_REQUESTS_NOT_SERVED, FAILS, "use a channel", refuse_web1()->arrival_usec = NOW - 3600 * USEC_PER_SEC; fixture.requests[0].is_fence = true)
FINDS_NOTHING(the_configuration_was_loaded_since, refuse_web1(); f->executor.loaded_usec = NOW)
FINDS_NOTHING(the_member_has_arrived_since, refuse_web1(); web1->domain.files.status_usec = NOW)
FINDS_NOTHING(a_stranger_is_refused, refuse_web1()->mac = "52:54:00:00:00:66")
FINDS_NOTHING(a_sender_without_a_key_is_refused, refuse_web1()->key = "")
FINDS_NOTHING(another_cluster_uses_the_address, refuse_web1()->key = "db"; write_group("db", "Members=db1\nSources=key:db"))
FINDS_NOTHING(a_member_asks_for_another_cluster, refuse_web1()->target = "db1")
FINDS_NOTHING(the_guest_of_another_host_is_refused, refuse_web1(); connect_peer(BACKEND_CLUSTER, PEER_UP); web1->host = "kvm2"; web1->domain = (DomainFacts){})

/* Guests on the network without Sources= */
FINDS(a_port_gives_no_rights, PROBLEM_NO_REQUESTER, FAILS, "run: fence-virtctl add web web1 --key=web --no-channel", omit_sources(); see_monitor("web"))
FINDS(a_denial_shows_the_key, PROBLEM_CHANNEL_MISSING, FAILS, "Sources=key:web", omit_sources(); deny_monitor(see_monitor("web")))
FINDS(the_host_has_one_key, PROBLEM_NO_REQUESTER, FAILS, "Sources=key:lab", omit_sources(); f->configuration.only_key = "lab")
FINDS(the_key_is_unknown, PROBLEM_NO_REQUESTER, FAILS, "fence-virtctl key list", omit_sources())
FINDS(connected_hosts_need_the_same_source, PROBLEM_NO_REQUESTER, FAILS, "--no-channel --all-hosts", omit_sources(); see_monitor("web"); connect_peer(BACKEND_CLUSTER, PEER_UP))
FINDS(the_device_does_not_use_the_channels, PROBLEM_SOURCE_MISSING, LIMITS, "web1 sends over tcp", deny_monitor(monitor_beside_channels()))
FINDS(that_device_is_denied, PROBLEM_SOURCE_MISSING, LIMITS, "--key=default", deny_monitor(monitor_beside_channels()))
FINDS(a_source_is_known_only_by_its_port, PROBLEM_SOURCE_MISSING, LIMITS, "10.0.0.1 sends", deny_monitor(monitor_beside_channels())->uuid = WEB3; write_group("web", "Members=web1 web2\nSources=" WEB3))
FINDS_NOTHING(the_group_has_the_key, use_bridge(UNIT_TCP); see_monitor("default"))
FINDS_NOTHING(the_group_has_the_address, use_bridge(UNIT_TCP); see_monitor("web"); write_group("web", "Members=web1 web2\nSources=10.0.0.0/24"))
FINDS_NOTHING(a_member_has_the_key_of_another_group, deny_monitor(monitor_beside_channels()); write_group("db", "Members=db1\nSources=key:default"))
FINDS_NOTHING(the_group_has_changed_to_channels, deny_monitor(monitor_beside_channels()); f->configuration.changed_usec = NOW)
FINDS_NOTHING(the_denied_device_is_gone, deny_monitor(monitor_beside_channels())->end_usec = NOW - 3600 * USEC_PER_SEC)
FINDS_NOTHING(a_member_with_a_channel_tries_the_network, deny_monitor(monitor_beside_channels())->action = "list")

/* clang-format on */
