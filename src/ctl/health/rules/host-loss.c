/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What would keep the loss of a host from being resolved. */

#include "health/rules/host-loss.h"
#include "health/rules/rules.h"

char *health_host_outlook(const HealthHost *host) {
        static const char *const texts[_IF_LOST_MAX] = {
                [IF_LOST_NEEDS_PERSON] = "needs a person",
                [IF_LOST_READ_POWER] =
                        "it counts as down once a power device reports off; a hang needs a person",
                [IF_LOST_POWER_OFF] = "it is powered off automatically, if a power device answers",
                [IF_LOST_PACEMAKER] = "Pacemaker fences it",
        };

        if (*host->switching && *host->switch_error)
                return text_format("the attempts to switch it %s fail", host->switching);
        if (*host->switching)
                return text_format(
                        "it is being switched %s", streq(host->switching, "on") ? "on again" : "off");
        return text_format(
                "%s%s%s", texts[host->if_lost] ?: host->if_lost_text, *host->why ? ": " : "", host->why);
}

/* The device of a host that is down may have been unplugged with it. */
static void check_device(const HealthHost *host, const HealthDevice *device, Problems *out) {
        const char *effect =
                host->if_lost == IF_LOST_NEEDS_PERSON ? ", so the loss of that host needs a person" : "";

        if (device->state == POWER_DEVICE_DISABLED)
                problem_add(out, PROBLEM_POWER_DEVICE_DISABLED, host->name, "agent", device->agent, "effect",
                        effect, "error", device->problem, "options",
                        device->may_power_off ? " --may-power-off" : "", "test",
                        device->needs_test ? " --test-by-power-off" : "");
        else if (device->state == POWER_DEVICE_FAILING && !health_host_is_down(host))
                problem_add(out, PROBLEM_POWER_DEVICE_FAILING, host->name, "agent", device->agent, "effect",
                        effect, "error", device->problem);
        else if (health_device_is_untested(device) && health_host_is_up(host))
                problem_add(out, PROBLEM_POWER_DEVICE_UNTESTED, host->name, "agent", device->agent);
}

static bool has_broken_device(const HealthHost *host) {
        for (size_t i = 0; i < host->n_devices; i++)
                if (host->devices[i].state == POWER_DEVICE_FAILING ||
                        host->devices[i].state == POWER_DEVICE_DISABLED)
                        return true;
        return false;
}

/* False where another problem has the cause: that of the host's device or gate, or of a host that is not up. */
static bool deserves_warning(const ExecutorFacts *e, const HealthHost *host) {
        size_t n_up = executor_count_hosts_up(e);

        if (host->if_lost != IF_LOST_NEEDS_PERSON || !health_host_is_up(host) || has_broken_device(host))
                return false;
        if (host->needs_device)
                return n_up > 1;
        return n_up == e->n_hosts && !executor_find_finding(e, PROBLEM_PEER_WARNING, host->name);
}

/* Adds one warning for this host and all with the same cause, unless an earlier one has it. */
static void add_loss_problem(const ExecutorFacts *e, const HealthHost *first, Problems *out) {
        _cleanup_free_ char *names = text_format("%s", first->name);
        bool alone = true;

        for (const HealthHost *host = e->hosts; host < e->hosts + e->n_hosts; host++) {
                if (host == first || !streq(host->why, first->why) || !deserves_warning(e, host))
                        continue;
                if (host < first)
                        return;
                text_append(&names, " or ", host->name);
                alone = false;
        }
        problem_add(out,
                first->needs_device ? PROBLEM_LOSS_NEEDS_PERSON_NO_DEVICE : PROBLEM_LOSS_NEEDS_PERSON,
                alone ? first->name : "", "hosts", names, "reason", first->why, "host", first->name,
                "others", alone ? "" : ", and likewise for each of the others");
}

/* The host on which all running members are, if there are several; or NULL. */
static const HealthHost *find_common_host(const ExecutorFacts *e, const HealthMember *members, size_t n) {
        const char *name = NULL;
        size_t n_running = 0;

        for (const HealthMember *member = members; member < members + n; member++) {
                if (member->verdict.state == MEMBER_OFF || member->verdict.state == MEMBER_ABSENT)
                        continue;
                if (name && !streq(name, member->host))
                        return NULL;
                name = member->host;
                n_running++;
        }
        for (const HealthHost *host = e->hosts; n_running > 1 && host < e->hosts + e->n_hosts; host++)
                if (streq(host->name, name))
                        return host;
        return NULL;
}

/* Only a request leads to a power-off. A requester that is identified by a key or an address may be anywhere. */
static void check_placement(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t first = 0, n; first < f->n_members; first += n) {
                n = facts_group_size(f, first);
                const HealthHost *host = find_common_host(&f->executor, members + first, n);

                if (!host || !health_host_is_up(host) || host->if_lost != IF_LOST_POWER_OFF)
                        continue;
                const HealthGroup *group = executor_find_group(&f->executor, members[first].group);
                if (group && !group->has_network_sources && !group->has_guest_sources)
                        problem_add(out, PROBLEM_GROUP_ON_ONE_HOST, group->name, "host", host->name);
        }
}

void judge_host_loss(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ExecutorFacts *e = &f->executor;

        for (const HealthHost *host = e->hosts; host < e->hosts + e->n_hosts; host++)
                for (size_t i = 0; i < host->n_devices; i++)
                        check_device(host, &host->devices[i], out);
        for (const HealthHost *host = e->hosts; host < e->hosts + e->n_hosts; host++)
                if (deserves_warning(e, host))
                        add_loss_problem(e, host, out);
        for (const HealthHost *host = e->hosts; host < e->hosts + e->n_hosts; host++)
                if (*host->switch_error)
                        problem_add(out, PROBLEM_POWER_SWITCH_FAILING, host->name, "wanted", host->switching,
                                "error", host->switch_error);
        if (e->paused_until_usec != 0)
                problem_add(out, PROBLEM_POWER_OFF_PAUSED, e->host, "end", e->paused_until_text);
        check_placement(f, members, out);
}

void judge_power_hosts(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; facts_have_answer(f) && i < f->configuration.n_power_hosts; i++) {
                const PowerHost *host = &f->configuration.power_hosts[i];

                if (!executor_find_peer(&f->executor, host->name))
                        problem_add(
                                out, PROBLEM_POWER_HOST_UNKNOWN, host->name, "line", DECIMAL(host->line));
        }
}

void judge_power_checks(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->costly->n_failed_power_checks; i++) {
                const FailedPowerCheck *check = &f->costly->failed_power_checks[i];

                problem_add(out, PROBLEM_POWER_NOT_CHECKED, check->host, "error", check->error);
        }
}
