/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The members that have stayed off since their fence. One host may have recorded the fence, and another the last start, so each puts what it
 * knows into its verdict, and all draw the same conclusion. */

#include "health/rules/stayed-off.h"
#include "health/rules/rules.h"

/* What the hosts together know about a member. */
typedef struct SiteStop {
        MemberStop all; /* the latest times, and whether any host has a start */
        const char *host; /* of those that define it, the one that started it last; or NULL */
        uint64_t started_there_usec;
        bool is_incomplete; /* some host has said nothing, and may have run the guest since */
} SiteStop;

void stayed_off_put_facts(json_object *verdict, const HostFacts *f) {
        if (!f->are_stops_read)
                return;
        json_object *all = put_object(verdict, STOPPED_FIELD);
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberStop *stop = &f->members[i].stop;

                if (stop->fenced_usec == 0 && stop->started_usec == 0 && !stop->is_defined &&
                        !stop->has_start)
                        continue;
                json_object *entry = put_object(all, f->members[i].uuid);
                put_number(entry, "fenced", (int64_t) stop->fenced_usec);
                put_number(entry, "started", (int64_t) stop->started_usec);
                put_bool(entry, "defined", stop->is_defined);
                put_bool(entry, "has_start", stop->has_start);
        }
}

static MemberStop read_entry(json_object *entry) {
        return (MemberStop){
                .fenced_usec = json_object_get_uint64(json_object_object_get(entry, "fenced")),
                .started_usec = json_object_get_uint64(json_object_object_get(entry, "started")),
                .is_defined = json_object_get_boolean(json_object_object_get(entry, "defined")),
                .has_start = json_object_get_boolean(json_object_object_get(entry, "has_start")),
        };
}

static bool is_better_host(const SiteStop *site, const char *host, MemberStop stop) {
        if (!site->host || stop.started_usec > site->started_there_usec)
                return true;
        return stop.started_usec == site->started_there_usec && strcmp(host, site->host) < 0;
}

static void add_host(SiteStop *site, const char *host, MemberStop stop) {
        if (stop.fenced_usec > site->all.fenced_usec)
                site->all.fenced_usec = stop.fenced_usec;
        if (stop.started_usec > site->all.started_usec)
                site->all.started_usec = stop.started_usec;
        site->all.has_start = site->all.has_start || stop.has_start;
        if (stop.is_defined && is_better_host(site, host, stop)) {
                site->host = host;
                site->started_there_usec = stop.started_usec;
        }
}

static SiteStop combine_hosts(const HostFacts *f, const MemberFacts *member) {
        const ExecutorFacts *e = &f->executor;
        SiteStop site = { .is_incomplete = !f->are_stops_read };

        if (f->are_stops_read)
                add_host(&site, e->host, member->stop);
        for (const HealthHost *peer = e->hosts + 1; peer < e->hosts + e->n_hosts; peer++) {
                const SiteVerdict *v = health_host_is_up(peer) ? executor_find_verdict(e, peer->name) : NULL;
                json_object *all = v ? json_object_object_get(v->document, STOPPED_FIELD) : NULL;

                if (all)
                        add_host(&site, peer->name, read_entry(json_object_object_get(all, member->uuid)));
                else
                        site.is_incomplete = true;
        }
        return site;
}

static bool has_stayed_off(const SiteStop *site) {
        return site->host && !site->is_incomplete && !site->all.has_start &&
               site->all.fenced_usec > site->all.started_usec;
}

void judge_stayed_off(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];
                char ago[AGO_SIZE];

                if (members[i].verdict.state != MEMBER_OFF || member->is_repeated)
                        continue;
                const SiteStop site = combine_hosts(f, member);
                if (!has_stayed_off(&site))
                        continue;
                history_format_age(site.all.fenced_usec, f->now_usec, ago);
                Problem *p = problem_add(out, PROBLEM_STAYED_OFF, member->name, "ago", ago, "domain",
                        *member->name == '-' ? member->uuid : member->name);
                if (!streq(site.host, f->executor.host))
                        p->host = must(strdup(site.host));
        }
}

bool health_member_has_stayed_off(const Health *h, const HealthMember *member) {
        for (size_t i = 0; i < h->problems.n; i++)
                if (h->problems.list[i]->kind == PROBLEM_STAYED_OFF &&
                        streq(h->problems.list[i]->subject, member->name))
                        return true;
        return false;
}
