/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Builds the health model from the replies of systemd and the executor. */

#include "health/health.h"
#include "basic/log.h"
#include "conf/conf.h"
#include "health/causes.h"
#include "health/findings.h"
#include "health/held.h"
#include "health/host-loss.h"
#include "health/imported.h"
#include "health/libvirt-units.h"
#include "health/lost-hosts.h"
#include "health/own-state.h"
#include "health/quiet.h"
#include "health/requesters.h"
#include "health/site.h"
#include "health/starts.h"
#include "util/host-settings.h"

static void read_transports(Health *h) {
        for (const Transport *t = health_transports; t < health_transports + HEALTH_TRANSPORTS_MAX; t++)
                if (health_has_active_unit(h->storage, t->unit) ||
                        (streq(t->name, "serial") && health_has_active_unit(h->storage, "fence-virt-vm@")))
                        h->transports[h->n_transports++] = t->name;
}

/* "" if the executor has not sent the key, as an older one may not. */
static const char *find_property(const Health *h, const char *prefix, const char *name) {
        const HealthStorage *s = h->storage;

        for (size_t i = 0; i < s->n_properties; i++)
                if (starts_with(s->properties[i].key, prefix) &&
                        streq(s->properties[i].key + strlen(prefix), name))
                        return s->properties[i].value;
        return "";
}

static HealthAnswer answer_of(const char *text) {
        return streq(text, "yes") ? HEALTH_YES : streq(text, "no") ? HEALTH_NO : HEALTH_UNKNOWN;
}

static void read_outlook(Health *h, size_t number) {
        _cleanup_free_ char *prefix = text_format("hosts.%zu.", number);
        HealthHost *host = &h->hosts[number];

        host->silence = find_property(h, prefix, "silence");
        host->if_lost = find_property(h, prefix, "if_lost");
        host->why = find_property(h, prefix, "reason");
        host->needs_device = streq(find_property(h, prefix, "needs_device"), "yes");
        host->switching = find_property(h, prefix, "switching");
        host->switch_error = find_property(h, prefix, "switch_error");
        while (host->n_devices < POWER_DEVICES_MAX) {
                _cleanup_free_ char *device = text_format("%sdevices.%zu.", prefix, host->n_devices);
                const HealthDevice d = { find_property(h, device, "agent"),
                        find_property(h, device, "state"), find_property(h, device, "reason"),
                        streq(find_property(h, device, "may_power_off"), "yes"),
                        answer_of(find_property(h, device, "tested")),
                        streq(find_property(h, device, "needs_test"), "yes") };

                if (!d.state[0])
                        return;
                host->devices[host->n_devices++] = d;
        }
}

/* Each of these reads one element of an array in the reply to GetHealth. They return 0 at its end. */

static int read_property(Health *h, sd_bus_message *m) {
        HealthStorage *s = h->storage;
        HealthProperty p;
        int r = sd_bus_message_read(m, "{ss}", &p.key, &p.value);

        if (r <= 0)
                return r;
        s->properties = must(array_grow(s->properties, s->n_properties, sizeof(p)));
        s->properties[s->n_properties++] = p;
        if (streq(p.key, "backend")) /* the findings need it */
                h->backend = p.value;
        return r;
}

static int read_peer(Health *h, sd_bus_message *m) {
        HealthHost host = {};
        int r = sd_bus_message_read(m, "(ss)", &host.name, &host.state);

        if (r > 0) {
                h->hosts = must(array_grow(h->hosts, h->n_hosts, sizeof(host)));
                h->hosts[h->n_hosts++] = host;
                read_outlook(h, h->n_hosts - 1); /* the findings need it */
        }
        return r;
}

static int read_group(Health *h, sd_bus_message *m) {
        HealthStorage *s = h->storage;
        const char *name;
        int network, guests, r = sd_bus_message_read(m, "(sbb)", &name, &network, &guests);

        if (r > 0) {
                s->groups = must(array_grow(s->groups, s->n_groups, sizeof(*s->groups)));
                s->groups[s->n_groups++] = (HealthGroup){ name, network, guests };
        }
        return r;
}

static int read_member(Health *h, sd_bus_message *m) {
        const char *now, *crashed, *host_dies;
        HealthMember member = {};
        int r = sd_bus_message_read(m, "(sssssssssss)", &member.group, &member.name, &member.uuid,
                &member.host, &member.state, &now, &crashed, &host_dies, &member.cause, &member.detail,
                &member.nearest);

        if (r <= 0)
                return r;
        const GroupFile *file = group_files_find(&h->storage->files, member.group);
        member.node =
                (file ? group_file_node(file, (Identity){ .name = member.name, .uuid = member.uuid }) : NULL)
                        ?: "";
        member.fenceable = answer_of(now);
        member.fenceable_if_crashed = answer_of(crashed);
        member.fenceable_if_host_dies = answer_of(host_dies);
        h->members = must(array_grow(h->members, h->n_members, sizeof(member)));
        h->members[h->n_members++] = member;
        return r;
}

static int read_finding(Health *h, sd_bus_message *m) {
        Finding f;
        int r = sd_bus_message_read(m, "(ssss)", &f.id, &f.subject, &f.detail, &f.hint);

        if (r > 0)
                health_add_finding(h, &f);
        return r;
}

static int read_reply(Health *h, sd_bus_message *m) {
        static const struct {
                const char *signature;
                int (*read)(Health *h, sd_bus_message *m);
        } arrays[] = {
                { "{ss}", read_property },
                { "(ss)", read_peer },
                { "(sbb)", read_group },
                { "(sssssssssss)", read_member },
                { "(ssss)", read_finding },
        };

        for (size_t i = 0; i < ELEMENTSOF(arrays); i++) {
                int r = sd_bus_message_enter_container(m, 'a', arrays[i].signature);
                while (r > 0)
                        r = arrays[i].read(h, m);
                if (r < 0 || sd_bus_message_exit_container(m) < 0)
                        return -EBADMSG;
        }
        return 0;
}

/* Of two members with one name, the one that cannot be fenced comes first. */
static int compare_members(const void *a, const void *b) {
        const HealthMember *x = a, *y = b;
        int r = strcmp(x->group, y->group);

        if (r == 0)
                r = strcmp(x->name, y->name);
        if (r == 0)
                r = (x->fenceable == HEALTH_YES) - (y->fenceable == HEALTH_YES);
        return r != 0 ? r : strcmp(x->uuid, y->uuid);
}

/* A group may have a domain by name, by UUID and by label. */
static void sort_members(Health *h) {
        size_t n = 0;

        if (h->n_members > 0)
                qsort(h->members, h->n_members, sizeof(*h->members), compare_members);
        for (const HealthMember *m = h->members; m && m < h->members + h->n_members; m++) {
                const HealthMember *last = n > 0 ? &h->members[n - 1] : NULL;

                if (!last || !streq(last->group, m->group) || !streq(last->name, m->name) ||
                        !streq(last->uuid, m->uuid))
                        h->members[n++] = *m;
        }
        h->n_members = n;
}

/* An absent domain has no UUID. */
static int compare_domains(const void *a, const void *b) {
        const HealthMember *x = a, *y = b;

        return strcmp(x->uuid, y->uuid) ?: strcmp(x->name, y->name);
}

/* A domain counts once, however many groups it is in. */
static char *count_guests(const Health *h) {
        _cleanup_free_ HealthMember *all = must(calloc(h->n_members + 1, sizeof(*all)));
        size_t n_here = 0, n_fenceable = 0, n_elsewhere = 0;

        for (size_t i = 0; i < h->n_members; i++)
                all[i] = h->members[i];
        qsort(all, h->n_members, sizeof(*all), compare_domains);
        for (size_t i = 0; i < h->n_members; i++) {
                if (i > 0 && compare_domains(&all[i - 1], &all[i]) == 0)
                        continue;
                n_elsewhere += health_member_is_elsewhere(&all[i]);
                n_here += !health_member_is_elsewhere(&all[i]);
                n_fenceable += all[i].fenceable == HEALTH_YES;
        }
        _cleanup_free_ char *others = text_format(
                " here; %zu more %s left to other hosts", n_elsewhere, n_elsewhere == 1 ? "is" : "are");
        _cleanup_free_ char *hosts = text_format(" on %zu hosts", health_count_hosts_up(h));
        return text_format("Ready: %zu of %zu %s can be fenced%s", n_fenceable, n_here,
                n_here == 1 ? "guest" : "guests",
                n_elsewhere > 0                ? others
                : health_count_hosts_up(h) > 1 ? hosts
                                               : "");
}

static void summarize(Health *h) {
        const Problem *first = NULL;

        problems_relate(&h->problems, h->host);
        for (size_t i = 0; i < h->problems.n && !first; i++)
                if (h->problems.list[i]->severity == SEVERITY_FAIL && !h->problems.list[i]->root)
                        first = h->problems.list[i];
        h->ready = !first;
        _cleanup_free_ char *limits = problems_describe_limits(&h->problems);
        h->summary = first    ? text_format(STATUS_NOT_READY "%s", first->summary)
                     : limits ? text_format(STATUS_LIMITED "%s", limits)
                              : count_guests(h);
}

static void name_libvirt_units(Health *h) {
        for (size_t i = 0; i < h->problems.n; i++)
                if (streq(h->problems.list[i]->key, "backend-unreachable"))
                        health_name_libvirt_units(h, h->problems.list[i]);
}

static void read_verdicts(Health *h, sd_bus_message *m) {
        const char *host, *state, *text;

        if (m && sd_bus_message_enter_container(m, 'a', "(sss)") >= 0)
                while (sd_bus_message_read(m, "(sss)", &host, &state, &text) > 0)
                        health_add_verdict(h, host, state, text);
}

static void set_reasons(Health *h) {
        for (size_t i = 0; i < h->n_members; i++)
                free(TAKE(h->members[i].reason, health_member_reason(&h->members[i])));
}

typedef enum HealthScope { SCOPE_EXECUTOR, SCOPE_HOST, SCOPE_SITE } HealthScope;

static int load_model(uint64_t timeout_usec, HealthScope scope, Health *ret) {
        HealthStorage *s = must(calloc(1, sizeof(*s)));
        _cleanup_(health_done) Health h = { .host = own_hostname(), .backend = "", .storage = s };
        _cleanup_free_ char *settings_error = NULL;

        s->unit_state = s->status = "";
        s->wants_verdicts = scope == SCOPE_SITE;
        int bus_error = health_query(s, timeout_usec);
        if (sd_bus_error_has_names(&s->health.error, SD_BUS_ERROR_ACCESS_DENIED,
                    SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED))
                return -EACCES;

        h.hosts = must(array_grow(NULL, h.n_hosts++, sizeof(*h.hosts)));
        h.executor_answered = s->health.message;
        h.bus = s->units.message ? s->bus : NULL;
        read_transports(&h);
        if (h.executor_answered) {
                (void) group_files_load(GROUP_FILES_DIR, &s->files); /* only for the nodes and actions */
                (void) host_settings_load(&s->settings, &settings_error);
                read_verdicts(&h, s->peers.message);
                int r = read_reply(&h, s->health.message);
                if (r < 0)
                        return r;
                h.host = find_property(&h, "", "host");
        } else
                health_add_executor_problem(&h, bus_error);
        h.gate = find_property(&h, "", "gate");
        h.starter = find_property(&h, "", "starter");
        h.hosts[0] = (HealthHost){ h.host, h.executor_answered ? "up" : "unresponsive", true };
        read_outlook(&h, 0);
        name_libvirt_units(&h);
        sort_members(&h);
        if (scope >= SCOPE_HOST) {
                health_add_own_state(&h);
                health_add_listener_problem(&h);
                health_add_unit_problems(&h);
                health_check_legacy_key(&h);
                health_check_starts(&h);
                health_check_requesters(&h);
                health_check_groups(&h);
                health_check_quiet(&h);
        }
        health_check_elsewhere(&h);
        health_check_departures(&h);
        set_reasons(&h);
        health_add_member_problems(&h);
        health_add_host_problems(&h);
        health_add_held_starts(&h);
        health_reduce_to_removal(&h);
        if (scope == SCOPE_SITE)
                health_probe_lost_hosts(&h);
        summarize(&h);
        h.hosts[0].ready = h.ready ? HEALTH_YES : HEALTH_NO;
        if (scope == SCOPE_SITE && h.n_hosts > 1) {
                health_combine_site(&h);
                set_reasons(&h);
                problems_relate(&h.problems, h.host);
        }
        *ret = TAKE(h, (Health){});
        return 0;
}

int health_load(uint64_t timeout_usec, Health *ret) {
        return load_model(timeout_usec, SCOPE_SITE, ret);
}

int health_load_host(uint64_t timeout_usec, Health *ret) {
        return load_model(timeout_usec, SCOPE_HOST, ret);
}

int health_load_executor(uint64_t timeout_usec, Health *ret) {
        return load_model(timeout_usec, SCOPE_EXECUTOR, ret);
}

void health_done(Health *h) {
        HealthStorage *s = h->storage;

        if (s) {
                bus_reply_done(&s->units);
                bus_reply_done(&s->status_text);
                bus_reply_done(&s->health);
                bus_reply_done(&s->peers);
                for (size_t i = 0; i < s->n_verdicts; i++)
                        json_object_put(s->verdicts[i].document);
                free(s->verdicts);
                settings_free(s->settings);
                sd_bus_close_unref(s->bus); /* a flush would wait for a hung bus */
                group_files_done(&s->files);
                free(s->properties);
                free(s->groups);
                free(s);
        }
        problems_done(&h->problems);
        free(h->summary);
        free(h->hosts);
        for (size_t i = 0; i < h->n_members; i++)
                free(h->members[i].reason);
        free(h->members);
        *h = (Health){};
}

MemberHistory *health_load_history(const Health *h, uint64_t deadline_usec) {
        MemberHistory *all = must(calloc(h->n_members + 1, sizeof(*all)));
        _cleanup_(history_freep) History *history = NULL;

        if (h->n_members > 0)
                (void) history_open(&history);
        for (size_t i = 0; i < h->n_members; i++) {
                if (now_monotonic() > deadline_usec) {
                        log_warning(
                                "Reading the journal takes too long; the times of %zu members are missing.",
                                h->n_members - i);
                        break;
                }
                all[i] = history_of_member(history, h->members[i].uuid);
        }
        return all;
}

int health_parse_timeout(const char *text, void *value) {
        uint64_t *ret_usec = value;
        unsigned seconds = 0;

        if (conf_parse_unsigned(text, &seconds, &(const char *){ NULL }) < 0 || seconds == 0 ||
                seconds > HEALTH_TIMEOUT_MAX_USEC / USEC_PER_SEC) {
                log_error("--timeout= takes a number of seconds from 1 to %u.",
                        (unsigned) (HEALTH_TIMEOUT_MAX_USEC / USEC_PER_SEC));
                return -EINVAL;
        }
        *ret_usec = seconds * USEC_PER_SEC;
        return 0;
}

int health_report_error(int error, bool json) {
        if (error == -EACCES)
                return output_error(json, "permission-denied",
                        "Failed to query the executor: polkit does not allow " POLKIT_ACTION_EXPLAIN
                        ". Run this command as root.");
        return output_error(json, "failed", "Failed to read the executor's reply: %s", strerror(-error));
}
