/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that each member on this host can send requests. */

#include "doctor/checks.h"
#include "names.h"

#include <string.h>

/* True if the member need not use a channel. */
static bool has_other_path(const Doctor *d, const HealthMember *m, const ProbedDomain *domain) {
        const GroupFile *g = group_files_find(&d->groups, m->group);

        return !g || g->error < 0 || g->words[GROUP_SOURCES].n > 0 ||
               (domain->has_filter && health_has_ip_listener(&d->health)) ||
               (domain->has_vsock && health_has_transport(&d->health, "vsock"));
}

/* Names the member as the file does, so that the group stays the same. */
static void add_channel(const Doctor *d, Problem *p, const HealthMember *m) {
        const GroupFile *g = group_files_find(&d->groups, m->group);
        const ConfWord *word =
                g ? group_file_member(g, (Identity){ .name = m->name, .uuid = m->uuid }) : NULL;

        if (word)
                problem_command_add(p, g->name, word->text);
        else
                problem_cure(p, "add a channel as in fence-virt-channels(5)");
}

static void report_disconnected(
        Doctor *d, Severity severity, const HealthMember *m, const ProbedDomain *domain) {
        Problem *p = problem_add(&d->checks, severity, "channel-disconnected", m->name,
                "the channel of %s is not connected", m->name);

        if (!health_has_transport(&d->health, "serial")) {
                problem_cause(p, SERIAL_SOCKET_UNIT " is not active");
                problem_command(p, "systemctl enable --now " SERIAL_SOCKET_UNIT);
        } else if (domain->flaw) {
                problem_cause(p, "its definition is wrong: %s", domain->flaw);
                problem_cure(p, "replace the channel, then shut %s down and start it", m->name);
                add_channel(d, p, m);
        } else {
                problem_cause(p,
                        "no listener serves its socket, or QEMU may not connect to it. See journalctl -t fence-virt-hook");
                problem_command(p, "systemctl restart " SERIAL_SOCKET_UNIT);
        }
}

/* True if it has a working channel. */
static bool check_member(Doctor *d, const HealthMember *m, const ProbedDomain *domain) {
        bool optional = has_other_path(d, m, domain);
        Severity severity = optional || !domain->running ? SEVERITY_WARN : SEVERITY_FAIL;
        Problem *p;

        if (domain->live &&
                (domain->link == LINK_DISCONNECTED || !health_has_transport(&d->health, "serial")))
                report_disconnected(d, severity, m, domain);
        else if (domain->unserved || domain->flaw) {
                p = problem_add(&d->checks, domain->live ? SEVERITY_WARN : severity, "channel-invalid",
                        m->name, "a channel of %s is defined wrongly", m->name);
                problem_cause(p, "its definition is wrong: %s",
                        domain->unserved ? domain->unserved : domain->flaw);
                problem_cure(p, "replace the channel, then shut %s down and start it", m->name);
                add_channel(d, p, m);
        } else if (domain->running && domain->defined && !domain->live) {
                p = problem_add(
                        &d->checks, severity, "channel-not-live", m->name, "%s has no channel yet", m->name);
                problem_cause(p,
                        "it was added to the definition, and %s has not been powered off since. A reboot is not enough",
                        m->name);
                problem_cure(p,
                        "attach it to the running domain. If that is not possible, shut the domain down and start it");
                add_channel(d, p, m);
        } else if (domain->live && domain->persistent && !domain->defined) {
                p = problem_add(&d->checks, SEVERITY_WARN, "channel-not-persistent", m->name,
                        "%s will lose its channel when it is fenced", m->name);
                problem_cause(
                        p, "the channel was attached to the running domain, but is not in its definition");
                add_channel(d, p, m);
        } else if (!domain->live && !domain->defined && !optional) {
                p = problem_add(&d->checks, severity, "channel-missing", m->name,
                        "%s has no channel, so it cannot fence the other members", m->name);
                problem_cause(p,
                        "its definition has none, and the group has no Sources=. libvirt silently drops a <channel> that is outside <devices>");
                add_channel(d, p, m);
        }
        return domain->link == LINK_CONNECTED;
}

void doctor_check_channels(Doctor *d) {
        size_t n_connected = 0;

        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];
                const HealthMember *m = domain->inspected ? doctor_find_member(d, domain->uuid) : NULL;

                if (m)
                        n_connected += check_member(d, m, domain);
        }
        if (n_connected > 0)
                problem_add(&d->checks, SEVERITY_OK, "channels", "", "%zu member%s a connected channel",
                        n_connected, n_connected == 1 ? " has" : "s have");
}
