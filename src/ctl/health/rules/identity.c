/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/identity.h"
#include "policy/port-rule.h"
#include "util/output.h"

static bool may_all_be_clean(const NetworkFacts *network, const Link *bridge) {
        for (size_t i = 0; i < network->n_links; i++) {
                const Link *port = &network->links[i];

                if (port->master == bridge->index && port->is_up && port->is_clean == PRESENCE_NO)
                        return false;
        }
        return true;
}

/* port: NULL if it is not known. What is not known is assumed to hold. */
static bool port_identifies(const HostFacts *f, UnitId listener, const Link *port) {
        PortFacts facts = { .is_local_only = facts_are_local_only(f, listener) != PRESENCE_NO,
                .is_clean = true,
                .are_all_clean = true };

        if (port) {
                const Link *bridge = network_find_link(&f->network, port->master);

                if (!bridge || bridge->kind != LINK_BRIDGE)
                        return false;
                facts.is_clean = port->is_clean != PRESENCE_NO;
                facts.are_all_clean = may_all_be_clean(&f->network, bridge);
        }
        return port_proof(&facts) == PORT_IDENTIFIES;
}

static bool has_identifying_port(const HostFacts *f, const DomainFacts *domain, UnitId listener) {
        if (!facts_have_transport(f, listener))
                return false;
        if (!domain->live.is_read)
                return port_identifies(f, listener, NULL);
        for (size_t i = 0; i < domain->n_interfaces; i++)
                if (port_identifies(f, listener,
                            network_find_link_by_name(&f->network, domain->interfaces[i].device)))
                        return true;
        return false;
}

bool member_is_identified_without_channel(const HostFacts *f, const MemberFacts *member) {
        const DomainFacts *domain = &member->domain;
        const DefinitionFacts *definition = domain->live.is_read ? &domain->live : &domain->stored;

        if (definition->has_vsock && facts_have_transport(f, UNIT_VSOCK))
                return true;
        if (!definition->has_filter || !facts_have_keys(f))
                return false;
        return has_identifying_port(f, domain, UNIT_TCP) || has_identifying_port(f, domain, UNIT_MULTICAST);
}

static bool is_mute_on_peer(const HostFacts *f, const MemberFacts *member) {
        const SiteVerdict *verdict = executor_find_verdict(&f->executor, member->host);
        json_object *mute = verdict ? json_object_object_get(verdict->document, "mute") : NULL;

        for (size_t i = 0; i < array_length(mute); i++)
                if (streq(member->uuid, get_string(json_object_array_get_idx(mute, i), NULL)))
                        return true;
        return false;
}

bool member_is_mute(const HostFacts *f, const MemberFacts *member, bool with_peers) {
        if (!streq(member->host, f->executor.host))
                return with_peers && is_mute_on_peer(f, member);
        if (!member->domain.live.is_read || facts_member_needs_no_network(f, member))
                return false;
        return !member_is_identified_without_channel(f, member);
}

bool member_channel_awaits_power_off(const MemberFacts *member) {
        const DefinitionFacts *live = &member->domain.live;

        return live->is_read && member->domain.stored.has_channel && !live->has_channel &&
               !live->has_controller;
}
