/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/suggestion.h"
#include "management/assessment.h"
#include "management/health.h"
#include "management/load-check.h"
#include "qemu/hook-state.h"
#include "request/listing.h"
#include "request/waiting.h"

#include <inttypes.h>
#include <stdio.h>

/* Each is compared with the names of all domains. */
enum { SUGGESTIONS_MAX = 16 };
enum { LABELS_FINDINGS_MAX = 16 };

typedef struct MemberTarget {
        const char *group; /* borrowed from the policy */
        char *text;
} MemberTarget;

struct HealthReply {
        const ExecutorView *executor;
        const Survey *survey;
        sd_bus_message *message;
        int error; /* the first one; later writes are skipped */
        char host[NODE_NAME_SIZE + 1];
        GroupSummary *groups;
        bool *never_matched;
        MemberTarget *targets;
        size_t n_targets, next;
        unsigned n_suggestions;
};

HealthReply *health_reply_free(HealthReply *h) {
        if (!h)
                return NULL;
        for (size_t i = 0; i < h->n_targets; i++)
                free(h->targets[i].text);
        free(h->targets);
        free(h->groups);
        free(h->never_matched);
        sd_bus_message_unref(h->message);
        free(h);
        return NULL;
}

/* Messages of peers and backends may be truncated or invalid UTF-8, which sd-bus would refuse. */
static void put_strings(HealthReply *h, char container, const char *signature, const char *const values[]) {
        if (h->error >= 0)
                h->error = sd_bus_message_open_container(h->message, container, signature);
        for (size_t i = 0; signature[i] && h->error >= 0; i++) {
                char text[1024];

                COPY_STRING(text, values[i]);
                utf8_make_printable(text, strlen(text));
                h->error = sd_bus_message_append_basic(h->message, 's', text);
        }
        if (h->error >= 0)
                h->error = sd_bus_message_close_container(h->message);
}

static void open_array(HealthReply *h, const char *signature) {
        if (h->error >= 0)
                h->error = sd_bus_message_open_container(h->message, 'a', signature);
}

static void close_array(HealthReply *h) {
        if (h->error >= 0)
                h->error = sd_bus_message_close_container(h->message);
}

static void put_property(HealthReply *h, const char *key, const char *value) {
        put_strings(h, 'e', "ss", (const char *const[]){ key, value });
}

static void put_finding(
        HealthReply *h, const char *id, const char *subject, const char *detail, const char *hint) {
        put_strings(h, 'r', "ssss", (const char *const[]){ id, subject, detail, hint });
}

/* Targets */

typedef void (*DomainVisitor)(HealthReply *h, const PolicyDomain *d, void *userdata);

/* The inventory stands in for the hosts that have not answered. A domain is visited once for each host that defines it. */
static void visit_domains(HealthReply *h, DomainVisitor visit, void *userdata) {
        const Inventory *inventory = &h->executor->dispatcher->inventory;

        for (const SurveyPart *p = h->survey->parts; p < h->survey->parts + h->survey->n; p++) {
                for (const SurveyDomain *d = p->domains; d && d < p->domains + p->n_domains; d++)
                        visit(h, RECORD_DOMAIN(d->record), userdata);
                for (size_t i = 0; p->state != SURVEY_LISTED && i < inventory->n; i++) {
                        const KnownDomain *d = &inventory->list[i];

                        if (d->node == p->backend->node && d->flags & DOMAIN_PRESENT)
                                visit(h, &(PolicyDomain){ d->name, d->uuid, d->labels }, userdata);
                }
        }
}

static void add_target(HealthReply *h, const char *group, const char *text) {
        MemberTarget *targets = array_grow(h->targets, h->n_targets, sizeof(*targets));
        char *copy = targets ? strdup(text) : NULL;

        if (targets)
                h->targets = targets;
        if (copy)
                targets[h->n_targets++] = (MemberTarget){ group, copy };
        else
                h->error = -ENOMEM;
}

/* Adds a domain that is a member through a label, or through Default=allow. */
static void add_domain(HealthReply *h, const PolicyDomain *d, void *userdata) {
        const Policy *policy = h->survey->policy;
        const char *text = wire_is_uuid(d->name) || !wire_target_is_valid(d->name) ? d->uuid : d->name,
                   *group;

        policy_mark_never(policy, d, h->never_matched);
        if (policy_n_groups(policy) == 0 && policy_is_fenceable(policy, d))
                add_target(h, "", text);
        if (!d->labels[0])
                return;
        const PolicyGroupSet groups = policy_groups_of(policy, &(PolicyDomain){ "", "", d->labels });
        for (size_t i = 0; policy_next_group(policy, &groups, &i, &group);)
                add_target(h, group, text);
}

static int compare_targets(const void *a, const void *b) {
        const MemberTarget *x = a, *y = b;
        int r = strcmp(x->group, y->group);

        return r != 0 ? r : strcmp(x->text, y->text);
}

static void find_targets(HealthReply *h) {
        const char *entry, *group;

        visit_domains(h, add_domain, NULL);
        for (size_t i = 0; policy_next_entry(h->survey->policy, &i, &entry, &group);)
                add_target(h, group, entry);
        if (h->n_targets > 0)
                qsort(h->targets, h->n_targets, sizeof(*h->targets), compare_targets);
}

/* Members */

typedef struct DomainSearch {
        const char *text;
        Suggestion nearest;
        bool found;
} DomainSearch;

static void consider_name(HealthReply *h, const PolicyDomain *d, void *userdata) {
        DomainSearch *s = userdata;

        suggestion_consider(&s->nearest, s->text, wire_is_uuid(s->text) ? d->uuid : d->name);
}

static Suggestion suggest(HealthReply *h, const char *text) {
        DomainSearch s = { text };

        if (h->n_suggestions++ < SUGGESTIONS_MAX)
                visit_domains(h, consider_name, &s);
        return s.nearest;
}

static void match_label(HealthReply *h, const PolicyDomain *d, void *userdata) {
        DomainSearch *s = userdata;

        s->found = s->found || labels_contain(d->labels, s->text);
}

static bool all_have_answered(const Survey *s) {
        for (size_t i = 0; i < s->n; i++)
                if (survey_state(&s->parts[i]) < SURVEY_DOWN)
                        return false;
        return true;
}

/* The domains with this label are targets of their own. */
static bool label_is_unused(HealthReply *h, const char *label) {
        DomainSearch s = { label };

        visit_domains(h, match_label, &s);
        return !s.found && all_have_answered(h->survey);
}

static const char *host_of(const HealthReply *h, const Backend *backend) {
        if (!backend || !(backend->type->supported_jobs & 1U << WORKER_JOB_ABSENCE))
                return "";
        return backend->type->is_peer || !strstr(backend->address, ":///") ? backend->address : h->host;
}

/* The member's host authorizes a request again, and its version of the group may exclude the requester. */
static bool group_differs_on(const HealthReply *h, const char *group, const Backend *backend) {
        const Hosts *hosts = *h->executor->hosts;
        PeerHealth peer;

        if (!hosts || !backend || backend->off || !hosts_peer_health(hosts, backend->node, &peer) ||
                !peer.groups->list)
                return false;
        const GroupDigest *theirs = group_digests_find(peer.groups, group);
        for (size_t i = 0; i < policy_n_groups(h->survey->policy); i++)
                if (streq(h->groups[i].name, group))
                        return !theirs || theirs->digest != h->groups[i].digest;
        return false;
}

static Assessment assess_target(const HealthReply *h, const MemberTarget *t) {
        Assessment a = assess(h->survey, *h->executor->hosts, t->text);
        const char *name = a.cause == MEMBER_CAUSE_ABSENT && wire_is_uuid(t->text)
                                   ? policy_name_reading(h->survey->policy, t->group, t->text)
                                   : NULL;

        return name ? assess(h->survey, *h->executor->hosts, name) : a;
}

static void put_member(HealthReply *h, const MemberTarget *t) {
        static const char *const answers[] = {
                [ANSWER_UNKNOWN] = "unknown", [ANSWER_NO] = "no", [ANSWER_YES] = "yes"
        };
        bool is_label = starts_with(t->text, LABEL_PREFIX);
        Assessment a = { .state = MEMBER_ABSENT,
                .now = ANSWER_NO,
                .if_crashed = ANSWER_NO,
                .cause = MEMBER_CAUSE_ABSENT };

        if (is_label && !label_is_unused(h, t->text))
                return;
        if (!is_label)
                a = assess_target(h, t);
        if (a.now == ANSWER_YES && group_differs_on(h, t->group, a.backend)) {
                a.now = a.if_crashed = a.if_host_dies = ANSWER_UNKNOWN;
                a.cause = MEMBER_CAUSE_GROUP_DIFFERS;
                a.detail[0] = '\0';
        }
        Suggestion nearest =
                !is_label && a.cause == MEMBER_CAUSE_ABSENT ? suggest(h, t->text) : (Suggestion){};
        bool may_be_elsewhere = member_may_be_elsewhere(
                h->executor->dispatcher->rules.settings, h->survey->policy, t->group, t->text);
        /* OnlyHost=yes is no cure where the group itself says that there is another host. */
        if (may_be_elsewhere && a.cause == MEMBER_CAUSE_SHARED_STORAGE && a.now == ANSWER_NO)
                a.cause = MEMBER_CAUSE_MAY_HAVE_MIGRATED;
        if (may_be_elsewhere && a.cause == MEMBER_CAUSE_ABSENT) {
                a.now = a.if_crashed = ANSWER_UNKNOWN;
                a.cause = MEMBER_CAUSE_ELSEWHERE;
        }
        put_strings(h, 'r', "sssssssssss",
                (const char *const[]){ t->group, a.name[0] ? a.name : t->text, a.uuid, host_of(h, a.backend),
                        member_state_to_string(a.state), answers[a.now], answers[a.if_crashed],
                        answers[a.if_host_dies], member_cause_to_string(a.cause), a.detail,
                        !streq(nearest.name, t->text) ? nearest.name : "" });
}

/* Findings */

/* A member has a verdict of its own. Any other domain may have been meant to be one. */
static void put_labels_flaw(HealthReply *h, const PolicyDomain *d, void *userdata) {
        const Policy *policy = h->survey->policy;
        LabelsFlaw flaw = labels_flaw(d->labels);
        unsigned *n = userdata;

        if (flaw == LABELS_COMPLETE ||
                (policy_n_groups(policy) > 0 && policy_has_member(policy, d) && policy_protects(policy, d)))
                return;
        if ((*n)++ < LABELS_FINDINGS_MAX)
                put_finding(h, "labels-invalid", d->name, labels_explain(d->labels), "");
}

static bool group_names_key(const Policy *policy, const char *group, const char *key) {
        const char *entry, *owner;

        for (size_t i = 0; policy_next_key(policy, &i, &entry, &owner);)
                if (streq(owner, group) && streq(entry, key))
                        return true;
        return false;
}

static void put_missing_key(HealthReply *h, const char *key, const char *group) {
        const Keyring *keyring = *h->executor->keyring;
        const char *first = keyring_known_as(keyring, key);
        char names[256];

        if (!first)
                put_finding(h, "key-missing", key, group, keyring_names(keyring, names, sizeof(names)));
        else if (!group_names_key(h->survey->policy, group, first))
                put_finding(h, "key-duplicate", key, group, first);
}

typedef struct DomainList {
        PolicyDomain *list;
        size_t n;
} DomainList;

static void collect_domain(HealthReply *h, const PolicyDomain *domain, void *userdata) {
        DomainList *all = userdata;
        PolicyDomain *list = array_grow(all->list, all->n, sizeof(*list));

        if (!list)
                return;
        all->list = list;
        list[all->n++] = *domain;
}

enum { NODE_FAULTS_MAX = 16 };

typedef struct NodeFaults {
        HealthReply *reply;
        const Requester *user;
        const char *nodes[NODE_FAULTS_MAX]; /* those that were reported */
        size_t n;
} NodeFaults;

static void put_node_fault(const char *node, const Reason *reason, void *userdata) {
        NodeFaults *faults = userdata;

        for (size_t i = 0; i < faults->n; i++)
                if (strcasecmp(faults->nodes[i], node) == 0)
                        return;
        if (faults->n == NODE_FAULTS_MAX)
                return;
        faults->nodes[faults->n++] = node;
        put_finding(faults->reply, "node-ambiguous", node, reason->text, faults->user->source);
}

static bool is_wrong(const HealthReply *h, const Sighting *s) {
        return sighting_contradicts(s, h->survey->policy, clock_usec(CLOCK_REALTIME));
}

/* True if the finding about the domain that is not the node has this one too. */
static bool is_covered(const HealthReply *h, const Sighting *is) {
        const Sightings *all = &h->executor->dispatcher->sightings;

        for (const Sighting *s = all->list; s < all->list + all->n; s++)
                if (uuid_equal(s->other_uuid, is->uuid) && strcasecmp(s->node, is->node) == 0 &&
                        is_wrong(h, s))
                        return true;
        return false;
}

static void put_wrong_nodes(HealthReply *h) {
        const Sightings *all = &h->executor->dispatcher->sightings;

        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                if (s->kind == SIGHTING_UNADDED)
                        put_finding(h, "node-not-added", s->node, s->other_name, s->name);
                if (s->kind == SIGHTING_NO_FENCING)
                        put_finding(h, "fencing-disabled", s->node, "", s->name);
                if (!is_wrong(h, s))
                        continue;
                if (s->kind == SIGHTING_NOT_NODE)
                        put_finding(h, "wrong-node", s->node, s->other_name, s->name);
                else if (!is_covered(h, s))
                        put_finding(h, "wrong-node", s->node, s->name, "");
        }
}

static void put_nodes(HealthReply *h) {
        const Dispatcher *dispatcher = h->executor->dispatcher;
        DomainList all = {};

        put_wrong_nodes(h);
        if (dispatcher->node_users.n > 0)
                visit_domains(h, collect_domain, &all);
        NodeFaults faults = { h };
        for (size_t i = 0; i < dispatcher->node_users.n; i++) {
                const Requester *user = faults.user = &dispatcher->node_users.list[i];

                nodes_dry_run(h->survey->policy, user, all.list, all.n, put_node_fault, &faults);
                if (streq(user->transport, "multicast") && !requester_uuid(user)[0])
                        put_finding(h, "node-names-multicast", user->source, "", "");
        }
        free(all.list);
}

static void put_configuration(HealthReply *h) {
        const Rules *rules = &h->executor->dispatcher->rules;
        const Keyring *keyring = *h->executor->keyring;
        const Policy *policy = h->survey->policy;
        const char *entry, *group;

        if (h->executor->rejected[0])
                put_finding(h, "configuration-rejected", "", h->executor->rejected, "");
        else if (rules->outdated)
                put_finding(h, "configuration-outdated", "", "", "");
        put_nodes(h);
        if (policy_n_groups(policy) == 0 && rules->settings->policy_default == POLICY_DEFAULT_DENY)
                put_finding(h, "no-groups", "", "", "");
        else if (h->n_targets == 0 && all_have_answered(h->survey))
                put_finding(h, "no-domains", "", "", "");
        if (keyring_size(keyring) == 0)
                put_finding(h, "no-keys", "", "", "");
        for (size_t i = 0; policy_next_key(policy, &i, &entry, &group);)
                if (!keyring_has(keyring, entry))
                        put_missing_key(h, entry, group);
        for (size_t i = 0;
                all_have_answered(h->survey) && policy_next_never(policy, h->never_matched, &i, &entry);)
                put_finding(h, "never-unmatched", entry, "", suggest(h, entry).name);
        if (policy_uses_labels(policy))
                visit_domains(h, put_labels_flaw, &(unsigned){ 0 });
}

static PolicyGroupSet groups_on(const Survey *s, const SurveyPart *part) {
        PolicyGroupSet all = {};

        for (const SurveyDomain *d = part->domains; d && d < part->domains + part->n_domains; d++) {
                if (!d->is_member)
                        continue;
                const PolicyGroupSet groups = policy_groups_of(s->policy, RECORD_DOMAIN(d->record));
                for (size_t i = 0; i < ELEMENTSOF(all.bits); i++)
                        all.bits[i] |= groups.bits[i];
        }
        return all;
}

static void put_differences(HealthReply *h, const SurveyPart *part, const PeerHealth *peer) {
        const PolicyGroupSet used = groups_on(h->survey, part);
        size_t n_common = 0;

        for (size_t i = 0; i < policy_n_groups(h->survey->policy); i++) {
                const GroupDigest *theirs = group_digests_find(peer->groups, h->groups[i].name);

                n_common += theirs != NULL;
                if (!theirs || theirs->digest != h->groups[i].digest)
                        put_finding(h, "groups-differ", peer->name, h->groups[i].name,
                                theirs                           ? "different"
                                : policy_group_set_has(&used, i) ? "missing"
                                                                 : "unused");
        }
        if (peer->groups->n > n_common)
                put_finding(h, "groups-differ", peer->name, "", "additional");
}

static void put_key_differences(HealthReply *h, const Backend *peer, const char *name) {
        KeyDifference found[KEY_DIGESTS_MAX];
        size_t n = hosts_compare_keys(*h->executor->hosts, peer->node, found);

        for (size_t i = 0; i < n; i++)
                put_finding(h, "keys-differ", name, found[i].key, found[i].kind);
}

/* The IDs of fence-virtctl's problems. */
static const char *const engine_problems[N_ENGINE_PROBLEMS] = {
        [ENGINE_PROBLEM_NONE] = "",
        [ENGINE_PROBLEM_CONNECTION] = "engine-connection",
        [ENGINE_PROBLEM_CERTIFICATE] = "engine-certificate",
        [ENGINE_PROBLEM_LOGIN] = "engine-login",
};

static void put_backend(HealthReply *h, const SurveyPart *part) {
        const Backend *backend = part->backend;
        PeerHealth peer;

        if (survey_state(part) == SURVEY_TIMED_OUT)
                put_finding(h, "backend-timeout", backend->address, "", "");
        else if (part->error[0] && backend->type->is_peer)
                put_finding(h, "peer-unreachable", backend->address, part->error, backend->remedy);
        else if (part->error[0])
                put_finding(h, "backend-unreachable", backend->address, part->error,
                        engine_problems[part->problem]);
        if (part->read_only[0])
                put_finding(h, "backend-read-only", backend->address, part->read_only, "");
        if (!backend->type->is_peer || !*h->executor->hosts ||
                !hosts_peer_health(*h->executor->hosts, backend->node, &peer))
                return;
        if (survey_state(part) == SURVEY_DOWN)
                put_finding(h, "peer-down", peer.name, peer.evidence, peer.must_stay_off ? "expires" : "");
        if (peer.warning[0])
                put_finding(h, "peer-warning", peer.name, peer.warning, "");
        if (part->state == SURVEY_LISTED && peer.groups->list)
                put_differences(h, part, &peer);
        if (part->state == SURVEY_LISTED)
                put_key_differences(h, backend, peer.name);
}

/* The first host that runs a member reports it. */
static void put_second_instances(HealthReply *h) {
        for (const SurveyPart *p = h->survey->parts; p < h->survey->parts + h->survey->n; p++)
                for (const SurveyDomain *d = p->domains; d && d < p->domains + p->n_domains; d++) {
                        const SurveyPart *other = survey_find_second_instance(p, d);

                        if (other && other > p)
                                put_finding(h, "member-runs-twice", d->record->name, host_of(h, p->backend),
                                        host_of(h, other->backend));
                }
}

static void put_hook(HealthReply *h) {
        HookState state = hook_report_read(DIR_HOOK_RUN).state;

        if (state != HOOK_ACTIVE)
                put_finding(h, "hook-inactive", HOOK_SCRIPT_PATH, hook_state_to_string(state), "");
}

static void put_findings(HealthReply *h) {
        const Hosts *hosts = *h->executor->hosts;

        open_array(h, "(ssss)");
        put_second_instances(h);
        put_configuration(h);
        for (size_t i = 0; i < h->survey->n; i++)
                put_backend(h, &h->survey->parts[i]);
        if (hosts && hosts_gate_reason(hosts)[0])
                put_finding(h, "gate-closed", h->host, hosts_gate_reason(hosts), "");
        if (hosts && hosts_objection(hosts))
                put_finding(h, "corosync-unsupported", COROSYNC_CONF, hosts_objection(hosts), "");
        if (hosts)
                put_hook(h);
        if (hosts && hosts_save_failed(hosts))
                put_finding(h, "states-not-saved", h->host, "", "");
        close_array(h);
}

/* Host loss and waiting fences. They are no findings, so they travel in the dictionary. */

static void put_property_of(HealthReply *h, const char *prefix, const char *name, const char *value) {
        char key[96];

        (void) snprintf(key, sizeof(key), "%s.%s", prefix, name);
        put_property(h, key, value);
}

static void put_outlook(HealthReply *h, unsigned number, uint32_t node, const char *silence) {
        static const char *const outcomes[] = { [LOSS_NEEDS_PERSON] = "needs-person",
                [LOSS_READ] = "read-power",
                [LOSS_POWER_OFF] = "power-off",
                [LOSS_PACEMAKER] = "pacemaker" };
        static const char *const states[] = { [DEVICE_STATE_UNCHECKED] = "unchecked",
                [DEVICE_STATE_WORKING] = "working",
                [DEVICE_STATE_FAILING] = "failing",
                [DEVICE_STATE_DISABLED] = "disabled" };
        const LossOutlook outlook = hosts_loss_outlook(*h->executor->hosts, node);
        char prefix[64];

        (void) snprintf(prefix, sizeof(prefix), "hosts.%u", number);
        put_property_of(h, prefix, "silence", silence);
        put_property_of(h, prefix, "if_lost", outcomes[outlook.outcome]);
        put_property_of(h, prefix, "reason", outlook.why);
        put_property_of(h, prefix, "needs_device", outlook.needs_device ? "yes" : "no");
        put_property_of(h, prefix, "switching", outlook.switching);
        put_property_of(h, prefix, "switch_error", outlook.switch_error);
        put_property_of(h, prefix, "device_failed", outlook.has_device_failed ? "yes" : "no");
        for (size_t i = 0; i < outlook.n_devices; i++) {
                (void) snprintf(prefix, sizeof(prefix), "hosts.%u.devices.%zu", number, i);
                put_property_of(h, prefix, "agent", outlook.devices[i].agent);
                put_property_of(h, prefix, "state", states[outlook.devices[i].state]);
                put_property_of(h, prefix, "may_power_off", outlook.devices[i].may_power_off ? "yes" : "no");
                put_property_of(h, prefix, "tested", outlook.devices[i].is_tested ? "yes" : "no");
                put_property_of(h, prefix, "needs_test", outlook.devices[i].needs_test ? "yes" : "no");
                put_property_of(h, prefix, "reason", outlook.devices[i].problem);
        }
}

static void put_outlooks(HealthReply *h) {
        unsigned n_peers = 0;
        PeerHealth peer;

        for (const SurveyPart *part = h->survey->parts; part < h->survey->parts + h->survey->n; part++)
                if (hosts_peer_health(*h->executor->hosts, part->backend->node, &peer))
                        put_outlook(h, ++n_peers, part->backend->node, peer.silence);
        if (n_peers > 0)
                put_outlook(h, 0, INVENTORY_LOCAL, "");
}

static void put_number(HealthReply *h, const char *key, uint64_t number) {
        char text[24];

        (void) snprintf(text, sizeof(text), "%" PRIu64, number);
        put_property(h, key, text);
}

static void put_maintenance(HealthReply *h, const Maintenance *m) {
        if (m->stage == MAINTENANCE_NONE)
                return;
        put_number(h, "maintenance.since", m->since_usec);
        put_property(h, "maintenance.user", m->user);
        put_property(h, "maintenance.acknowledged", m->stage == MAINTENANCE_ACKNOWLEDGED ? "yes" : "no");
}

static void put_waiting(HealthReply *h) {
        static const char *const waits[] = { [REQUEST_WAITS_FOR_ANSWER] = "answer",
                [REQUEST_WAITS_FOR_LOOKUP] = "lookup",
                [REQUEST_WAITS_FOR_OPERATION] = "operation",
                [REQUEST_WAITS_FOR_PROOF] = "proof" };
        WaitingRequest all[WAITING_REQUESTS_MAX];
        size_t n = dispatcher_list_waiting(h->executor->dispatcher, all);

        for (size_t i = 0; i < n; i++) {
                const FenceRequest *request = all[i].request;
                char prefix[32], key[64];

                (void) snprintf(prefix, sizeof(prefix), "waiting.%zu", i);
                put_property_of(h, prefix, "requester", request->requester.source);
                put_property_of(h, prefix, "action", action_to_string(fence_request_wish(request)));
                put_property_of(h, prefix, "target", request->name[0] ? request->name : request->target);
                put_property_of(h, prefix, "for", waits[all[i].wait]);
                put_property_of(h, prefix, "backend", all[i].backend);
                (void) snprintf(key, sizeof(key), "%s.since", prefix);
                put_number(h, key, clock_usec(CLOCK_REALTIME) - (now_boottime() - request->received_usec));
        }
}

static void put_foreign_nodes(HealthReply *h) {
        const Sightings *all = &h->executor->dispatcher->sightings;
        size_t n = 0;

        for (size_t i = 0; i < all->n; i++)
                n += all->list[i].kind == SIGHTING_FOREIGN;
        put_number(h, "foreign_nodes", n);
}

/* The reply */

static void put_head(HealthReply *h) {
        const Hosts *hosts = *h->executor->hosts;
        PeerHealth peer;

        open_array(h, "{ss}");
        put_property(h, "status", h->executor->status);
        put_property(h, "backend", backend_kind_name(h->executor->dispatcher->rules.settings->backend));
        put_property(h, "host", h->host);
        put_number(h, "loaded", h->executor->dispatcher->rules.loaded_usec);
        put_property(h, "starter", "fence-virt-start.path");
        put_property(h, "gate", hosts ? hosts_gate_state(hosts) : "");
        if (hosts) {
                put_outlooks(h);
                put_maintenance(h, hosts_maintenance(hosts));
        }
        if (hosts && hosts_pause_left(hosts) > 0)
                put_number(h, "paused_until", clock_usec(CLOCK_REALTIME) + hosts_pause_left(hosts));
        put_foreign_nodes(h);
        put_waiting(h);
        close_array(h);

        open_array(h, "(ss)");
        for (size_t i = 0; hosts && i < h->survey->n; i++)
                if (hosts_peer_health(hosts, h->survey->parts[i].backend->node, &peer))
                        put_strings(h, 'r', "ss", (const char *const[]){ peer.name, peer.state });
        close_array(h);

        open_array(h, "(sbb)");
        for (size_t i = 0; h->error >= 0 && i < policy_n_groups(h->survey->policy); i++)
                h->error = sd_bus_message_append(h->message, "(sbb)", h->groups[i].name,
                        h->groups[i].has_network_sources, h->groups[i].has_guest_sources);
        close_array(h);
}

int health_reply_new(
        sd_bus_message *call, const ExecutorView *executor, const Survey *survey, HealthReply **ret) {
        _cleanup_(health_reply_freep) HealthReply *h = calloc(1, sizeof(*h));
        const char *node = *executor->hosts ? hosts_own_name(*executor->hosts) : NULL;

        if (!h)
                return -ENOMEM;
        h->executor = executor;
        h->survey = survey;
        h->groups = policy_summarize(survey->policy);
        h->never_matched = calloc(policy_n_never(survey->policy) + 1, sizeof(*h->never_matched));
        if (!h->groups || !h->never_matched)
                return -ENOMEM;
        if (node)
                COPY_STRING(h->host, node);
        else
                (void) gethostname(h->host, sizeof(h->host) - 1);
        h->error = sd_bus_message_new_method_return(call, &h->message);
        find_targets(h);
        put_head(h);
        open_array(h, "(sssssssssss)");
        if (h->error < 0)
                return h->error;
        *ret = TAKE(h, NULL);
        return 0;
}

int health_reply_step(HealthReply *h) {
        if (h->next < h->n_targets) {
                const MemberTarget *t = &h->targets[h->next++];

                if (t == h->targets || compare_targets(t - 1, t) != 0)
                        put_member(h, t);
                return h->error < 0 ? h->error : 1;
        }
        close_array(h);
        put_findings(h);
        if (h->error >= 0)
                h->error = sd_bus_send(NULL, h->message, NULL);
        return h->error < 0 ? h->error : 0;
}
