/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What happens if a host is lost, as text, as JSON and as problems. */

#include "health-private.h"

bool health_host_is_up(const HealthHost *host) {
        return streq(host->state, "up");
}

bool health_host_is_down(const HealthHost *host) {
        return streq(host->state, "down") || streq(host->state, "maintenance");
}

bool health_host_needs_person(const HealthHost *host) {
        return streq(host->if_lost, "needs-person");
}

char *health_host_outlook(const HealthHost *host) {
        static const char *const texts[][2] = {
                { "needs-person", "needs a person" },
                { "read-power", "it counts as down once a power device reports off; a hang needs a person" },
                { "power-off", "it is powered off automatically, if a power device answers" },
                { "pacemaker", "Pacemaker fences it" },
        };
        const char *text = host->if_lost;

        for (size_t i = 0; i < ELEMENTSOF(texts); i++)
                if (streq(host->if_lost, texts[i][0]))
                        text = texts[i][1];
        return text_format("%s%s%s", text, host->why[0] ? ": " : "", host->why);
}

json_object *health_hosts_to_json(const Health *h) {
        json_object *array = must(json_object_new_array());

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                json_object *o = put_object(array, NULL);

                put_string(o, "name", host->name);
                put_string(o, "state", host->state);
                put_bool(o, "local", host->local);
                put_string(o, "if_lost", or_null(host->if_lost));
                put_string(o, "if_lost_reason", host->why);
                json_object *devices = put_array(o, "power_devices");
                for (const HealthDevice *d = host->devices; d < host->devices + host->n_devices; d++) {
                        json_object *device = put_object(devices, NULL);

                        put_string(device, "agent", d->agent);
                        put_string(device, "state", d->state);
                        put_bool(device, "may_power_off", d->may_power_off);
                        put_string(device, "reason", d->problem);
                }
        }
        return array;
}

/* The device of a host that is down may have been unplugged with it. */
static void add_device_problem(Health *h, const HealthHost *host, const HealthDevice *d) {
        bool disabled = streq(d->state, "disabled");

        if (!disabled && (health_host_is_down(host) || !streq(d->state, "failing")))
                return;
        _cleanup_free_ char *name = shell_quote(host->name);
        Problem *p = problem_add(&h->problems, SEVERITY_WARN,
                disabled ? "power-device-disabled" : "power-device-failing", host->name,
                "the power device %s of %s %s%s", d->agent, host->name,
                disabled ? "is disabled" : "does not work",
                health_host_needs_person(host) ? ", so the loss of that host needs a person" : "");
        problem_cause(p, "%s", d->problem);
        if (disabled)
                problem_cure(p,
                        "correct its address or outlet, and set it up again: fence-virtctl host %s power%s %s OPTION=VALUE...",
                        name, d->may_power_off ? " --may-power-off" : "", d->agent);
        else
                problem_cure(
                        p, "remove that cause, then check the device: fence-virtctl host %s power", name);
}

static bool has_problem(const Health *h, const char *id_prefix, const HealthHost *host) {
        for (size_t i = 0; i < h->problems.n; i++)
                if (starts_with(h->problems.list[i]->id, id_prefix) &&
                        streq(h->problems.list[i]->subject, host->name))
                        return true;
        return false;
}

/* False where another problem has the cause: that of the host's device or gate, or of a host that is not up. */
static bool deserves_warning(const Health *h, const HealthHost *host) {
        size_t n_up = 0;

        if (!health_host_needs_person(host) || !health_host_is_up(host) ||
                has_problem(h, "power-device-", host))
                return false;
        for (size_t i = 0; i < h->n_hosts; i++)
                n_up += health_host_is_up(&h->hosts[i]);
        return host->needs_device ? n_up > 1 : n_up == h->n_hosts && !has_problem(h, "peer-warning", host);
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
                free(TAKE(names, text_format("%s or %s", names, host->name)));
                alone = false;
        }
        _cleanup_free_ char *name = shell_quote(alone ? first->name : "NAME");
        Problem *p = problem_add(&h->problems, SEVERITY_WARN, "loss-needs-person", alone ? first->name : "",
                "the loss of %s needs a person: the guests there cannot be fenced until it is confirmed",
                names);
        problem_cause(p, "%s", first->why);
        if (first->needs_device)
                problem_cure(p,
                        "on every other host, set up or repair %s BMC as in fenced-power(8): fence-virtctl host %s power --may-power-off fence_ipmilan ip=ADDRESS username=USER lanplus=1",
                        alone ? "its" : "that host's", name);
        else
                problem_cure(p,
                        "remove that cause, or be prepared to run on another host: fence-virtctl host %s off",
                        name);
}

void health_add_host_problems(Health *h) {
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                for (size_t i = 0; i < host->n_devices; i++)
                        add_device_problem(h, host, &host->devices[i]);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                if (deserves_warning(h, host))
                        add_loss_problem(h, host);
}
