/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks both ends of the transports: that the sockets listen, now and after a reboot, and that each member here has a channel. */

#include "basic/file-io.h"
#include "doctor/doctor.h"
#include "health/requesters.h"

#include <glob.h>
#include <systemd/sd-login.h>

/* Returns the PID of a fence_virtd in this network namespace, or 0. */
static pid_t find_fence_virtd(void) {
        _cleanup_(globfree) glob_t files = {};
        char name[32], ours[64] = "";

        if (readlink("/proc/self/ns/net", ours, sizeof(ours) - 1) < 0 ||
                glob("/proc/[0-9]*/comm", GLOB_NOSORT, NULL, &files) != 0)
                return 0;
        for (size_t i = 0; i < files.gl_pathc; i++) {
                if (read_file_string(AT_FDCWD, files.gl_pathv[i], 0, name, sizeof(name)) < 0 ||
                        !streq(name, "fence_virtd\n"))
                        continue;
                pid_t pid = (pid_t) strtol(files.gl_pathv[i] + strlen("/proc/"), NULL, 10);
                _cleanup_free_ char *path = text_format("/proc/%d/ns/net", (int) pid);
                char theirs[64] = "";

                if (readlink(path, theirs, sizeof(theirs) - 1) > 0 && streq(ours, theirs))
                        return pid;
        }
        return 0;
}

static void report_fence_virtd(Doctor *d, pid_t pid, bool blocks) {
        const char *key = blocks ? "fence-virtd-running/blocks" : "fence-virtd-running";
        _cleanup_free_ char *unit = NULL;

        if (sd_pid_get_unit(pid, &unit) >= 0 && streq(unit, "fence_virtd.service"))
                problem_add(&d->checks, key, "fence_virtd", "unit", unit);
        else
                problem_add(&d->checks, key, "fence_virtd", "pid", DECIMAL(pid));
}

static void report_stopped(Doctor *d, const char *unit, bool failed, bool competes_with_fence_virtd) {
        const char *key = "socket-stopped/failed";
        ListenAddress address = {};

        if (!failed)
                key = "socket-stopped";
        else if (competes_with_fence_virtd)
                key = "socket-stopped/fence-virtd";
        else if (health_socket_address(&d->health, unit, &address))
                key = "socket-stopped/port";
        problem_add(
                &d->checks, key, unit, "port", DECIMAL(address.port), "masked", doctor_if_masked(d, unit));
        if (strstr(unit, "-listen@"))
                d->has_stopped_listener = true;
}

/* The health model accepts this, since requests may arrive at another host. */
static bool has_only_peer_socket(const Health *h) {
        return h->n_transports == 1 &&
               (health_has_transport(h, "corosync") || health_has_transport(h, "AMQP"));
}

void doctor_check_listeners(Doctor *d) {
        UnitState units[HEALTH_TRANSPORTS_MAX];
        pid_t fence_virtd = find_fence_virtd();
        bool blocked = false;

        for (size_t i = 0; i < HEALTH_TRANSPORTS_MAX; i++) {
                units[i] = health_unit_state(&d->health, health_transports[i].unit);
                blocked |= health_transports[i].has_port && units[i].failed;
        }
        if (has_only_peer_socket(&d->health))
                problem_add(&d->checks, "no-listener/only-peers", "");
        if (fence_virtd > 0)
                report_fence_virtd(d, fence_virtd, blocked);
        for (size_t i = 0; i < HEALTH_TRANSPORTS_MAX; i++) {
                const char *unit = health_transports[i].unit;

                if (units[i].active && units[i].enabled)
                        problem_add(&d->checks, "socket", unit, "transport", health_transports[i].name);
                else if (!units[i].active && (units[i].enabled || units[i].failed))
                        report_stopped(
                                d, unit, units[i].failed, health_transports[i].has_port && fence_virtd > 0);
        }
}

/* True if the member need not use a channel. */
static bool has_other_path(const Doctor *d, const HealthMember *member, const ProbedDomain *domain) {
        const GroupFile *file = group_files_find(&d->groups, member->group);

        return !file || file->error < 0 || file->words[GROUP_SOURCES].n > 0 ||
               (domain->has_filter && health_has_ip_listener(&d->health)) ||
               (domain->has_vsock && health_has_transport(&d->health, "vsock"));
}

/* Names the member as the file does, so that the group stays the same. */
static void suggest_channel(const Doctor *d, Problem *p, const HealthMember *member) {
        const GroupFile *file = group_files_find(&d->groups, member->group);
        const ConfWord *word =
                file ? group_file_member(file, (Identity){ .name = member->name, .uuid = member->uuid })
                     : NULL;

        if (streq(p->id, "channel-not-live") && health_channel_awaits_power_off(member->name))
                problem_amend(p, "any/channel-pending", "member", member->name);
        else if (word)
                problem_command_add(p, file->name, word->text);
        else
                problem_amend(p, "any/channel-by-hand");
}

static void check_channel(Doctor *d, const HealthMember *member, const ProbedDomain *domain) {
        bool optional = has_other_path(d, member, domain),
             is_served = health_has_transport(&d->health, "serial");
        bool harmless = optional || !domain->running, needs_new_channel = true;
        Problem *p;

        if (problems_find(&d->health.problems, "channel-disconnected", member->name))
                return;
        if (domain->live && !is_served) {
                p = problem_add(&d->checks, "channel-disconnected/no-socket", member->name);
                needs_new_channel = false;
        } else if (domain->unserved || domain->flaw) {
                p = problem_add(&d->checks, "channel-invalid", member->name, "flaw",
                        domain->unserved ?: domain->flaw);
                harmless = harmless || domain->live;
        } else if (domain->running && domain->defined && !domain->live)
                p = problem_add(&d->checks, "channel-not-live", member->name);
        else if (domain->live && domain->persistent && !domain->defined)
                p = problem_add(&d->checks, "channel-not-persistent", member->name);
        else if (!domain->live && !domain->defined && !optional)
                p = problem_add(&d->checks, "channel-missing", member->name);
        else
                return;

        if (harmless)
                p->severity = SEVERITY_WARN;
        if (needs_new_channel)
                suggest_channel(d, p, member);
}

void doctor_check_channels(Doctor *d) {
        size_t n_connected = 0;

        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];
                const HealthMember *member = domain->inspected ? doctor_find_member(d, domain->uuid) : NULL;

                if (!member)
                        continue;
                check_channel(d, member, domain);
                n_connected += domain->link == LINK_CONNECTED;
        }
        if (n_connected > 0)
                problem_add(&d->checks, "channels", "", "count", DECIMAL(n_connected), "members_have",
                        n_connected == 1 ? "member has" : "members have");
}
