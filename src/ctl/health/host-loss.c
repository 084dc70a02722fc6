/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The problems that would keep the loss of a host from being resolved. */

#include "health/host-loss.h"
#include "health/storage.h"

/* The device of a host that is down may have been unplugged with it. */
static void add_device_problem(Health *h, const HealthHost *host, const HealthDevice *device) {
        const char *effect =
                health_host_needs_person(host) ? ", so the loss of that host needs a person" : "";

        if (streq(device->state, "disabled"))
                problem_add(&h->problems, "power-device-disabled", host->name, "agent", device->agent,
                        "effect", effect, "error", device->problem, "options",
                        device->may_power_off ? " --may-power-off" : "", "test",
                        device->needs_test ? " --test-by-power-off" : "");
        else if (streq(device->state, "failing") && !health_host_is_down(host))
                problem_add(&h->problems, "power-device-failing", host->name, "agent", device->agent,
                        "effect", effect, "error", device->problem);
        else if (health_device_is_untested(device) && health_host_is_up(host))
                problem_add(&h->problems, "power-device-untested", host->name, "agent", device->agent);
}

/* The host on which all running members are, if there are several; or NULL. */
static const HealthHost *find_common_host(const Health *h, const HealthMember *members, size_t n) {
        const char *name = NULL;
        size_t n_running = 0;

        for (const HealthMember *member = members; member < members + n; member++) {
                if (streq(member->state, "off") || streq(member->state, "absent"))
                        continue;
                if (name && !streq(name, member->host))
                        return NULL;
                name = member->host;
                n_running++;
        }
        for (const HealthHost *host = h->hosts; n_running > 1 && host < h->hosts + h->n_hosts; host++)
                if (streq(host->name, name))
                        return host;
        return NULL;
}

/* Only a request leads to a power-off. A requester that is identified by a key or an address may be anywhere. */
static void add_placement_problems(Health *h) {
        const HealthStorage *s = h->storage;

        for (size_t first = 0, n; first < h->n_members; first += n) {
                n = health_group_size(h, first);
                const HealthHost *host = find_common_host(h, h->members + first, n);

                if (!host || !health_host_is_up(host) || !streq(host->if_lost, "power-off"))
                        continue;
                for (const HealthGroup *group = s->groups; group && group < s->groups + s->n_groups; group++)
                        if (streq(group->name, h->members[first].group) && !group->has_network_sources &&
                                !group->has_guest_sources)
                                problem_add(
                                        &h->problems, "group-on-one-host", group->name, "host", host->name);
        }
}

/* False where another problem has the cause: that of the host's device or gate, or of a host that is not up. */
static bool deserves_warning(const Health *h, const HealthHost *host) {
        bool has_device_problem = problems_find(&h->problems, "power-device-failing", host->name) ||
                                  problems_find(&h->problems, "power-device-disabled", host->name);
        size_t n_up = health_count_hosts_up(h);

        if (!health_host_needs_person(host) || !health_host_is_up(host) || has_device_problem)
                return false;
        return host->needs_device
                       ? n_up > 1
                       : n_up == h->n_hosts && !problems_find(&h->problems, "peer-warning", host->name);
}

/* Adds one warning for this host and all with the same cause, unless an earlier one has it. */
static void add_loss_problem(Health *h, const HealthHost *first) {
        _cleanup_free_ char *names = text_format("%s", first->name);
        bool alone = true;

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                if (host == first || !streq(host->why, first->why) || !deserves_warning(h, host))
                        continue;
                if (host < first)
                        return;
                text_append(&names, " or ", host->name);
                alone = false;
        }
        problem_add(&h->problems, first->needs_device ? "loss-needs-person/no-device" : "loss-needs-person",
                alone ? first->name : "", "hosts", names, "reason", first->why, "host", first->name,
                "others", alone ? "" : ", and likewise for each of the others");
}

void health_add_host_problems(Health *h) {
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                for (size_t i = 0; i < host->n_devices; i++)
                        add_device_problem(h, host, &host->devices[i]);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                if (deserves_warning(h, host))
                        add_loss_problem(h, host);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                if (host->switch_error[0])
                        problem_add(&h->problems, "power-switch-failing", host->name, "wanted",
                                host->switching, "error", host->switch_error);
        add_placement_problems(h);
}
