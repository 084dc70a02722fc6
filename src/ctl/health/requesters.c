/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The requesters of each group need a way to a listener. This reads libvirt's status files, which cannot hang. They are readable only by
 * root; what cannot be inspected is assumed to work. */

#include "health/requesters.h"
#include "channel/channels-conf.h"
#include "health/bus.h"
#include "health/imported.h"
#include "qemu/domain-files.h"
#include "util/domain-channel.h"

static bool has_keys(const Health *h) {
        return !problems_find(&h->problems, "no-keys", NULL);
}

/* vsock does not count: it reaches only the domains that have the device, so inspect_member() decides for each. */
bool health_has_network(const Health *h) {
        return has_keys(h) && health_has_ip_listener(h);
}

static bool has_stopped_network_listener(const Health *h) {
        for (const Transport *t = health_transports; t < health_transports + HEALTH_TRANSPORTS_MAX; t++)
                if (t->has_port && !health_has_transport(h, t->name) &&
                        health_unit_state(h, t->unit).enabled)
                        return true;
        return false;
}

/* The guests may ask another host, unless this one is set up to listen. This host cannot see the listeners of others. */
static bool may_ask_peer(const Health *h, const HealthGroup *group) {
        return group->has_network_sources && h->n_hosts > 1 && has_keys(h) &&
               !has_stopped_network_listener(h);
}

static bool has_usable_source(const Health *h, const HealthGroup *group) {
        return group->has_guest_sources || (group->has_network_sources && health_has_network(h));
}

/* Without Sources=, a request counts only if it identifies the domain: by its channel, its CID, or a bridge port that is
 * protected against spoofing. */
static bool is_identified_without_channel(const Health *h, const Channels *instance) {
        return (health_has_transport(h, "vsock") && instance->has_vsock) ||
               (health_has_network(h) && instance->has_filter);
}

/* True if one of the member's groups accepts only the requests that identify a member. */
static bool needs_identity(const Health *h, const HealthMember *member) {
        const HealthStorage *s = h->storage;

        for (const HealthMember *m = h->members; m < h->members + h->n_members; m++)
                for (size_t i = 0; streq(m->uuid, member->uuid) && i < s->n_groups; i++)
                        if (streq(s->groups[i].name, m->group) && !has_usable_source(h, &s->groups[i]) &&
                                !may_ask_peer(h, &s->groups[i]))
                                return true;
        return false;
}

/* The command names the member as the file does, so that the group stays the same. */
static void suggest_add(const Health *h, Problem *p, const HealthMember *member) {
        const GroupFile *file = group_files_find(&h->storage->files, member->group);
        const ConfWord *word =
                file ? group_file_member(file, (Identity){ .name = member->name, .uuid = member->uuid })
                     : NULL;

        if (word)
                problem_command_add(p, file->name, word->text);
}

/* Even if two others can ask, this member may be the one that survives. */
static void add_disconnected(Health *h, const HealthMember *member, const DomainChannel *channel) {
        const char *key = "channel-disconnected";

        if (!streq(channel->instance.uuid, member->uuid) || problems_find(&h->problems, key, member->name))
                return;
        if (channel->instance.flaw)
                key = "channel-disconnected/invalid";
        else if (domain_channel_can_reattach(channel))
                key = "channel-disconnected/stuck";

        Problem *p = problem_add(&h->problems, key, member->name, "flaw", channel->instance.flaw);
        if (p->n_commands == 0)
                suggest_add(h, p, member);
        if (!needs_identity(h, member) || is_identified_without_channel(h, &channel->instance))
                p->severity = SEVERITY_WARN;
}

/* With LocalGuestsOnly=no, another host may still serve the guest, or this one the guests of others. */
static void check_macvtap(Health *h, const HealthMember *member, const Channels *instance) {
        const Settings *settings = h->storage->settings;

        if (!instance->has_macvtap || instance->has_other_interface ||
                !health_has_transport(h, "multicast") || health_has_transport(h, "tcp") ||
                problems_find(&h->problems, "multicast-macvtap", member->name))
                return;
        Problem *p = problem_add(&h->problems, "multicast-macvtap", member->name);
        suggest_add(h, p, member);
        if (settings && !settings->multicast_local_only)
                p->severity = SEVERITY_WARN;
}

static void inspect_member(Health *h, HealthMember *member, char *const *bind_directories) {
        DomainChannel channel;

        if (!domain_channel_read_live(member->name, bind_directories, &channel))
                return;
        bool is_disconnected = domain_channel_link(member->name, &channel) == LINK_DISCONNECTED;
        if (is_disconnected && health_has_transport(h, "serial"))
                add_disconnected(h, member, &channel);
        member->is_mute = streq(member->host, h->host) && (!channel.live || is_disconnected) &&
                          !is_identified_without_channel(h, &channel.instance);
        if (member->is_mute)
                check_macvtap(h, member, &channel.instance);
}

/* A port can be attached only to a controller that the domain was started with. */
bool health_channel_awaits_power_off(const char *name) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        Channels defined, running;

        if (channels_conf_load(CHANNELS_PATH, &conf, &(ConfError){}) < 0 ||
                !domain_channel_read_file(LIBVIRT_STATUS_DIR, name, conf.bind_directories, &running) ||
                !domain_channel_read_file(LIBVIRT_DEFINITION_DIR, name, conf.bind_directories, &defined))
                return false;
        return channels_any(&defined) && !channels_any(&running) && !running.has_controller;
}

static const char *no_requester_key(const Health *h, const HealthGroup *group) {
        if (!group->has_network_sources)
                return "no-requester";
        if (!has_keys(h))
                return "no-requester/no-key";
        return health_has_transport(h, "vsock") ? "no-requester/vsock" : "no-requester/network";
}

static const char *socket_to_enable(const Health *h) {
        return health_stopped_imported_socket(h) ?: "fence-virt-listen@tcp.socket";
}

static void add_no_requester(
        Health *h, const HealthGroup *group, const HealthMember *asker, const HealthMember *mute) {
        Problem *p = problem_add(&h->problems, no_requester_key(h, group), group->name, "target",
                asker ? asker->name : "its members", "member", mute->name, "unit", socket_to_enable(h));

        if (group->has_network_sources)
                return;
        if (health_channel_awaits_power_off(mute->name))
                problem_amend(p, "any/channel-pending", "member", mute->name);
        else if (problems_find(&h->problems, "channel-disconnected", mute->name))
                problem_amend(p, "no-requester/disconnected", "member", mute->name);
        else
                problem_command_add(p, group->name, mute->name);
}

static void mark_without_requester(const Health *h, HealthMember *member) {
        if (member->fenceable != HEALTH_YES)
                return;
        member->fenceable = member->fenceable_if_crashed = HEALTH_NO;
        member->fenceable_if_host_dies = h->n_hosts > 1 ? HEALTH_NO : HEALTH_UNKNOWN;
        member->cause = "no-requester";
        member->detail = "";
}

typedef struct Requesters {
        const HealthMember *asker; /* the only one that can ask, or NULL */
        const HealthMember *mute; /* the first that cannot; NULL if nothing is wrong */
} Requesters;

/* Two members that can ask suffice, because each can fence all others. A stopped member needs to fence nobody. */
static Requesters find_requesters(const HealthMember *members, size_t n) {
        Requesters found = {};

        for (const HealthMember *member = members; member < members + n; member++) {
                if (streq(member->state, "off") || streq(member->state, "absent"))
                        continue;
                if (member->is_mute)
                        found.mute = found.mute ?: member;
                else if (TAKE(found.asker, member))
                        return (Requesters){};
        }
        return found;
}

static void mark_group(const Health *h, HealthMember *members, size_t n, const HealthMember *asker) {
        for (HealthMember *member = members; member < members + n; member++)
                if (!asker || member == asker)
                        mark_without_requester(h, member);
}

static const HealthGroup *find_group(const Health *h, const char *name) {
        for (size_t i = 0; i < h->storage->n_groups; i++)
                if (streq(h->storage->groups[i].name, name))
                        return &h->storage->groups[i];
        return NULL;
}

/* Default=allow also covers domains that are in no cluster, so a single one that can ask suffices. */
static void check_default_requesters(Health *h) {
        const Requesters found = find_requesters(h->members, h->n_members);

        if (!found.mute || found.asker || health_has_network(h) || h->n_hosts > 1)
                return;
        problem_add(&h->problems, "no-requester/default", "", "unit", socket_to_enable(h));
        mark_group(h, h->members, h->n_members, NULL);
}

void health_check_requesters(Health *h) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};

        for (size_t i = 0; h->bus && h->n_transports == 0 && i < h->n_members; i++)
                mark_without_requester(h, &h->members[i]);
        if (h->n_transports == 0 || channels_conf_load(CHANNELS_PATH, &conf, &(ConfError){}) < 0)
                return;
        for (size_t i = 0; i < h->n_members; i++)
                inspect_member(h, &h->members[i], conf.bind_directories);
        if (h->storage->n_groups == 0 && h->n_members > 0)
                check_default_requesters(h);
        for (size_t first = 0, n; first < h->n_members; first += n) {
                const HealthGroup *group = find_group(h, h->members[first].group);

                n = health_group_size(h, first);
                const Requesters found = find_requesters(h->members + first, n);
                if (!group || has_usable_source(h, group) || !found.mute)
                        continue;
                if (may_ask_peer(h, group)) {
                        problem_add(&h->problems, "no-requester/peer", group->name, "member",
                                found.mute->name, "unit", socket_to_enable(h));
                        continue;
                }
                add_no_requester(h, group, found.asker, found.mute);
                mark_group(h, h->members + first, n, found.asker);
        }
}

static bool any_host_reports(const Health *h, const char *group) {
        for (size_t i = 0; i < h->problems.n; i++) {
                const Problem *p = h->problems.list[i];

                if (p->severity == SEVERITY_FAIL && streq(p->id, "no-requester") && streq(p->subject, group))
                        return true;
        }
        return false;
}

void health_check_site_requesters(Health *h, bool a_peer_has_network) {
        bool any_network = a_peer_has_network || health_has_network(h);

        for (size_t first = 0, n; first < h->n_members; first += n) {
                const HealthGroup *group = find_group(h, h->members[first].group);

                n = health_group_size(h, first);
                const Requesters found = find_requesters(h->members + first, n);
                if (!group || group->has_guest_sources || (group->has_network_sources && any_network) ||
                        !found.mute)
                        continue;
                mark_group(h, h->members + first, n, found.asker);
                if (any_host_reports(h, group->name))
                        continue;
                Problem *p = problem_add(&h->problems,
                        group->has_network_sources ? "no-requester/network" : "no-requester", group->name,
                        "target", found.asker ? found.asker->name : "its members", "member",
                        found.mute->name, "unit", socket_to_enable(h));
                if (!group->has_network_sources)
                        suggest_add(h, p, found.mute);
                if (!streq(found.mute->host, h->host))
                        p->host = must(strdup(found.mute->host));
        }
}

/* Whether some group of the domain has a requester other than the domain itself. */
static bool has_other_requester(const Health *h, const char *uuid) {
        for (size_t first = 0, n; first < h->n_members; first += n) {
                const HealthGroup *group = find_group(h, h->members[first].group);
                bool has_others = !group || group->has_guest_sources || group->has_network_sources;

                n = health_group_size(h, first);
                for (size_t i = first; (has_others || n > 1) && i < first + n; i++)
                        if (streq(h->members[i].uuid, uuid))
                                return true;
        }
        return false;
}

void health_check_groups(Health *h) {
        for (size_t first = 0, n; first < h->n_members; first += n) {
                const HealthMember *member = &h->members[first];
                const HealthGroup *group = find_group(h, member->group);
                const GroupFile *file = group_files_find(&h->storage->files, member->group);

                n = health_group_size(h, first);
                if (file && group_file_has_only_off(file))
                        problem_add(&h->problems, "group-without-reboot", member->group);
                if (group && !group->has_guest_sources && !group->has_network_sources && n == 1 &&
                        member->uuid[0] && !has_other_requester(h, member->uuid))
                        problem_add(&h->problems, "member-alone", member->name, "group", member->group);
        }
}
