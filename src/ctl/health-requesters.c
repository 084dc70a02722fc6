/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that the requesters of each group have a way to a listener. It reads libvirt's status files, which cannot hang.
 * They are readable only by root; what cannot be inspected is assumed to work. */

#include "channels-conf.h"
#include "domain-channel.h"
#include "domain-files.h"
#include "file-io.h"
#include "health-private.h"

bool health_has_transport(const Health *h, const char *transport) {
        for (size_t i = 0; i < h->n_transports; i++)
                if (streq(h->transports[i], transport))
                        return true;
        return false;
}

bool health_has_ip_listener(const Health *h) {
        return health_has_transport(h, "tcp") || health_has_transport(h, "multicast");
}

static bool has_network(const Health *h) {
        return h->storage->has_keys && (health_has_ip_listener(h) || health_has_transport(h, "vsock"));
}

/* Requests of a source may also arrive at another host. */
static bool has_usable_source(const Health *h, const HealthGroup *g) {
        return g->has_guest_sources || (g->has_network_sources && (has_network(h) || h->n_hosts > 1));
}

/* Without Sources=, a request counts only if it identifies the domain: by its channel, its CID, or a bridge port that is
 * protected against spoofing. */
static bool can_ask(const Health *h, const HealthMember *m, char *const *bind_directories) {
        _cleanup_free_ char *path = text_format(LIBVIRT_STATUS_DIR "/%s.xml", m->name), *xml = NULL;
        DomainChannel c = {};
        const char *reason;
        ssize_t size =
                streq(m->host, h->host) ? read_file_alloc(AT_FDCWD, path, DOMAIN_XML_MAX, &xml) : -ENOENT;

        if (size < 0 || channels_parse(xml, (size_t) size, bind_directories, &c.instance, &reason) < 0)
                return true;
        c.live = channels_any(&c.instance);
        return (c.live && domain_channel_link(m->name, &c) != LINK_DISCONNECTED) ||
               (health_has_transport(h, "vsock") && c.instance.has_vsock) ||
               (h->storage->has_keys && health_has_ip_listener(h) && c.instance.has_filter);
}

static void add_problem(
        Health *h, const HealthGroup *g, const HealthMember *asker, const HealthMember *mute) {
        Problem *p = problem_add(&h->problems, SEVERITY_FAIL, "no-requester", g->name,
                "no requester of group %s can fence %s", g->name, asker ? asker->name : "its members");

        problem_cause(p, "%s has no connected channel, and %s", mute->name,
                !g->has_network_sources ? "the group has no Sources="
                : h->storage->has_keys  ? "no network listener is active"
                                        : "there is no key");
        if (g->has_network_sources) {
                problem_cure(p,
                        "enable the socket of the guests' transport: tcp, multicast or vsock. Or add channels with fence-virtctl add");
                problem_command(p, "systemctl enable --now fence-virt-listen@tcp.socket");
        } else {
                problem_cure(p, "add a channel to each member, or name a key in Sources=");
                problem_command_add(p, g->name, mute->name);
        }
}

static void mark(const Health *h, HealthMember *m) {
        if (m->fenceable != HEALTH_YES)
                return;
        m->fenceable = m->fenceable_if_crashed = HEALTH_NO;
        m->fenceable_if_host_dies = h->n_hosts > 1 ? HEALTH_NO : HEALTH_UNKNOWN;
        m->cause = "no-requester";
        m->detail = "";
}

/* Two members that can ask suffice, because each can fence all others. A stopped member needs to fence nobody. */
static void check_group(
        Health *h, const HealthGroup *g, HealthMember *members, size_t n, char *const *bind_directories) {
        const HealthMember *asker = NULL, *mute = NULL;

        for (const HealthMember *m = members; m < members + n; m++) {
                if (streq(m->state, "off") || streq(m->state, "absent"))
                        continue;
                if (!can_ask(h, m, bind_directories))
                        mute = mute ?: m;
                else if (TAKE(asker, m))
                        return;
        }
        if (!mute)
                return;
        add_problem(h, g, asker, mute);
        for (HealthMember *m = members; m < members + n; m++)
                if (!asker || m == asker)
                        mark(h, m);
}

void health_check_requesters(Health *h) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        const HealthStorage *s = h->storage;

        for (size_t i = 0; h->knows_transports && h->n_transports == 0 && i < h->n_members; i++)
                mark(h, &h->members[i]);
        if (h->n_transports == 0 || channels_conf_load(CHANNELS_PATH, &conf, &(ConfError){}) < 0)
                return;
        for (size_t first = 0, end = 0; first < h->n_members; first = end) {
                while (end < h->n_members && streq(h->members[end].group, h->members[first].group))
                        end++;
                for (const HealthGroup *g = s->groups; g && g < s->groups + s->n_groups; g++)
                        if (streq(g->name, h->members[first].group) && !has_usable_source(h, g))
                                check_group(h, g, h->members + first, end - first, conf.bind_directories);
        }
}
