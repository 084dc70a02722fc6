/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/identity.h"
#include "util/output.h"

bool member_is_identified_without_channel(const HostFacts *f, const MemberFacts *member) {
        const DomainFacts *domain = &member->domain;
        const DefinitionFacts *definition = domain->live.is_read ? &domain->live : &domain->stored;

        return definition->has_vsock && facts_have_transport(f, UNIT_VSOCK);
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
        return member->domain.live.is_read && !facts_member_needs_no_network(f, member);
}

bool member_channel_awaits_power_off(const MemberFacts *member) {
        const DefinitionFacts *live = &member->domain.live;

        return live->is_read && member->domain.stored.has_channel && !live->has_channel &&
               !live->has_controller;
}
