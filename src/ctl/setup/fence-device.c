/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/membership.h"
#include "util/host-map.h"

/* Pacemaker gives up after ten attempts, long before a person has confirmed the loss of a host. All of 2.1 and 3.0 take this name. */
#define KEEP_TRYING "stonith-max-attempts=INFINITY"

typedef struct HostMap {
        HostMapEntry *list;
        size_t n;
} HostMap;

static void host_map_done(HostMap *map) {
        free(map->list);
}

static bool has_domain(const HostMap *map, const char *word) {
        for (const HostMapEntry *e = map->list; e < map->list + map->n; e++)
                if (group_word_is_domain(word, e->uuid ? (Identity){ .name = e->name, .uuid = e->uuid }
                                                       : identity_of_word(e->name)))
                        return true;
        return false;
}

/* One entry for each domain, and for each label. */
static HostMap host_map_of(const Membership *m, const GroupFile *g) {
        const ConfWords *members = &g->words[GROUP_MEMBERS];
        HostMap map = { .list = must(calloc(members->n + 1, sizeof(*map.list))) };

        for (size_t i = 0; i < members->n; i++) {
                Identity id = membership_identify(m, members->list[i].text);

                if (!has_domain(&map, members->list[i].text))
                        map.list[map.n++] = (HostMapEntry){
                                .node = group_file_node(g, id), .name = id.name, .uuid = id.uuid
                        };
        }
        return map;
}

static const char *name_of(const HostMapEntry *e) {
        return e->name ? e->name : e->uuid;
}

int fence_device_check(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        for (size_t i = 0; i < map.n; i++) {
                const char *node = host_map_node(&map.list[i]);

                /* Pacemaker ignores the case of node names. */
                for (size_t k = 0; node && k < i; k++)
                        if (host_map_node(&map.list[k]) &&
                                strcasecmp(node, host_map_node(&map.list[k])) == 0)
                                return transaction_fail(&m->t,
                                        "%s and %s would both be the cluster node %s. Give each its own node, as DOMAIN=NODE",
                                        name_of(&map.list[k]), name_of(&map.list[i]), node);
        }
        return 0;
}

static char *format_map(const Membership *m, const GroupFile *g) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, g);

        return must(host_map_format(map.list, map.n));
}

static void warn_of_gaps(Membership *m) {
        _cleanup_(host_map_done) HostMap map = host_map_of(m, &m->group);

        for (size_t i = 0; i < map.n; i++)
                if (!host_map_node(&map.list[i]))
                        report_warning(&m->t,
                                "pcmk_host_map lacks %s, so the cluster cannot fence it. Add it as UUID=NODE.",
                                name_of(&map.list[i]));
}

static void advise(Membership *m, const char *introduction, const char *pcs, const char *crm) {
        report_advice(&m->t, "%s, on one cluster node:", introduction);
        report_advice(&m->t, "  %s", pcs);
        report_advice(&m->t, "or");
        report_advice(&m->t, "  %s", crm);
}

static void report_creation(Membership *m, const char *id, const char *map) {
        _cleanup_free_ char *parameters = text_format("pcmk_host_map=\"%s\" meta failure-timeout=30s", map),
                            *pcs = text_format("pcs stonith create %s fence_virt %s", id, parameters),
                            *crm = text_format("crm configure primitive %s stonith:fence_virt params %s", id,
                                    parameters);
        json_object *next = put_object(m->t.document, "next");

        put_string(next, "pcs", pcs);
        put_string(next, "crm", crm);
        warn_of_gaps(m);
        advise(m, "Next", pcs, crm);
        if (m->no_channel || backend_kind_is_remote(m->settings->backend))
                report_advice(&m->t, "For TCP, also set ipaddr= to this host's address.");
        if (!backend_kind_has_peers(m->settings->backend))
                return;
        put_string(next, "pcs_property", "pcs property set " KEEP_TRYING);
        put_string(next, "crm_property", "crm configure property " KEEP_TRYING);
        advise(m, "So that Pacemaker keeps trying after the loss of a host", "pcs property set " KEEP_TRYING,
                "crm configure property " KEEP_TRYING);
        report_advice(&m->t, "Pacemaker 3.0.2 and later prefer the name fencing-max-attempts.");
}

static void report_update(Membership *m, const char *id, const char *map) {
        _cleanup_free_ char *pcs = NULL, *crm = NULL;

        if (m->group.words[GROUP_MEMBERS].n > 0) {
                pcs = text_format("pcs stonith update %s pcmk_host_map=\"%s\"", id, map);
                crm = text_format("crm resource param %s set pcmk_host_map \"%s\"", id, map);
        } else {
                pcs = text_format("pcs stonith delete %s", id);
                crm = text_format("crm --wait resource stop %s && crm configure delete %s", id, id);
        }
        advise(m, "If the fence device exists", pcs, crm);
}

void fence_device_report(Membership *m, bool creates) {
        _cleanup_free_ char *map = format_map(m, &m->group), *before = m->old ? format_map(m, m->old) : NULL;
        char id[DEVICE_ID_SIZE];

        host_map_device_id(m->group.name, id);
        if (creates)
                report_creation(m, id, map);
        if (before && !streq(before, map))
                report_update(m, id, map);
}
