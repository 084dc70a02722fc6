/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Converts the replies to GetHealth and GetVerdicts. */

#include "health/sources/sources.h"
#include "problems/problem-table.h"
#include "util/host-settings.h"

typedef struct Property {
        const char *key, *value;
} Property;

typedef struct ReplyReader {
        HostFacts *facts;
        Property *properties;
        size_t n_properties;
} ReplyReader;

/* "" if the executor has not sent the key. */
static const char *find_property(const ReplyReader *r, const char *prefix, const char *name) {
        for (size_t i = 0; i < r->n_properties; i++)
                if (starts_with(r->properties[i].key, prefix) &&
                        streq(r->properties[i].key + strlen(prefix), name))
                        return r->properties[i].value;
        return "";
}

static HealthAnswer answer_of(const char *text) {
        static const char *const words[] = { [HEALTH_NO] = "no", [HEALTH_YES] = "yes" };

        return (HealthAnswer) find_word(words, ELEMENTSOF(words), text, HEALTH_UNKNOWN);
}

static BackendKind backend_of(const char *text) {
        for (BackendKind kind = BACKEND_AUTO; kind < _BACKEND_KIND_MAX; kind++)
                if (streq(backend_kind_name(kind), text))
                        return kind;
        return BACKEND_AUTO;
}

static void read_devices(const ReplyReader *r, const char *host_prefix, HealthHost *host) {
        while (host->n_devices < POWER_DEVICES_MAX) {
                _cleanup_free_ char *prefix = text_format("%sdevices.%zu.", host_prefix, host->n_devices);
                const char *state = find_property(r, prefix, "state");

                if (!*state)
                        return;
                host->devices[host->n_devices++] = (HealthDevice){
                        .agent = find_property(r, prefix, "agent"),
                        .state = (PowerDeviceState) find_word(power_device_state_names,
                                _POWER_DEVICE_STATE_MAX, state, POWER_DEVICE_OTHER),
                        .problem = find_property(r, prefix, "reason"),
                        .may_power_off = answer_of(find_property(r, prefix, "may_power_off")) == HEALTH_YES,
                        .tested = answer_of(find_property(r, prefix, "tested")),
                        .needs_test = answer_of(find_property(r, prefix, "needs_test")) == HEALTH_YES,
                        .state_text = state,
                };
        }
}

static HealthHost read_host(const ReplyReader *r, size_t number, const char *name, const char *state) {
        static const char *const silences[_SILENCE_MAX] = {
                [SILENCE_WRONG_KEY] = "wrong-key",
                [SILENCE_INCOMPATIBLE] = "incompatible",
                [SILENCE_OWN_TRANSPORT] = "own-transport",
                [SILENCE_CONNECTED] = "connected",
                [SILENCE_NO_EXECUTOR] = "no-executor",
                [SILENCE_MAINTENANCE] = "maintenance",
                [SILENCE_ANSWERS] = "answers",
                [SILENCE_HAS_POWER] = "has-power",
                [SILENCE_UNLISTED] = "unlisted",
                [SILENCE_SILENT] = "silent",
        };

        assert(state);
        _cleanup_free_ char *prefix = text_format("hosts.%zu.", number);
        const char *if_lost = find_property(r, prefix, "if_lost");
        HealthHost host = {
                .name = name,
                .state = (PeerState) find_word(peer_state_names, _PEER_STATE_MAX, state, PEER_OTHER),
                .local = number == 0,
                .if_lost = (IfLost) find_word(if_lost_names, _IF_LOST_MAX, if_lost, IF_LOST_OTHER),
                .why = find_property(r, prefix, "reason"),
                .needs_device = answer_of(find_property(r, prefix, "needs_device")) == HEALTH_YES,
                .switching = find_property(r, prefix, "switching"),
                .switch_error = find_property(r, prefix, "switch_error"),
                .has_device_failed = answer_of(find_property(r, prefix, "device_failed")) == HEALTH_YES,
                .silence = (Silence) find_word(
                        silences, _SILENCE_MAX, find_property(r, prefix, "silence"), SILENCE_OTHER),
                .state_text = state,
                .if_lost_text = if_lost,
        };

        read_devices(r, prefix, &host);
        return host;
}

/* Each of these reads one element of an array in the reply to GetHealth. They return 0 at its end. */

static int read_property(ReplyReader *reader, sd_bus_message *m) {
        Property p;
        int r = sd_bus_message_read(m, "{ss}", &p.key, &p.value);

        if (r > 0)
                APPEND(reader->properties, reader->n_properties, p);
        return r;
}

static int read_peer(ReplyReader *reader, sd_bus_message *m) {
        ExecutorFacts *e = &reader->facts->executor;
        const char *name, *state;
        int r = sd_bus_message_read(m, "(ss)", &name, &state);

        if (r <= 0)
                return r;
        const HealthHost host = read_host(reader, e->n_hosts, name, state);
        APPEND(e->hosts, e->n_hosts, host);
        return r;
}

static int read_group(ReplyReader *reader, sd_bus_message *m) {
        ExecutorFacts *e = &reader->facts->executor;
        const char *name;
        int network, guests, r = sd_bus_message_read(m, "(sbb)", &name, &network, &guests);

        if (r > 0)
                APPEND(e->groups, e->n_groups, (HealthGroup){ name, network, guests });
        return r;
}

static int read_member(ReplyReader *reader, sd_bus_message *m) {
        const char *now, *crashed, *host_dies, *cause, *detail;
        MemberFacts member = {};
        int r = sd_bus_message_read(m, "(sssssssssss)", &member.group, &member.name, &member.uuid,
                &member.host, &member.state_text, &now, &crashed, &host_dies, &cause, &detail,
                &member.nearest);

        if (r <= 0)
                return r;
        member.answer = (MemberAnswer){ member_state_from_string(member.state_text), answer_of(now),
                answer_of(crashed), answer_of(host_dies), member_cause_from_string(cause), detail };
        APPEND(reader->facts->members, reader->facts->n_members, member);
        return r;
}

static int read_finding(ReplyReader *reader, sd_bus_message *m) {
        ExecutorFacts *e = &reader->facts->executor;
        Finding finding = {};
        int r = sd_bus_message_read(
                m, "(ssss)", &finding.id, &finding.subject, &finding.detail, &finding.hint);

        if (r <= 0)
                return r;
        finding.kind = problem_key_kind(problem_key_from_string(finding.id));
        APPEND(e->findings, e->n_findings, finding);
        return r;
}

static int read_arrays(ReplyReader *reader, sd_bus_message *m) {
        static const struct {
                const char *signature;
                int (*read)(ReplyReader *reader, sd_bus_message *m);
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
                        r = arrays[i].read(reader, m);
                if (r < 0 || sd_bus_message_exit_container(m) < 0)
                        return -EBADMSG;
        }
        return 0;
}

static void read_waiting(const ReplyReader *r, ExecutorFacts *e) {
        static const char *const waits[_FENCE_WAIT_MAX] = { [WAIT_ANSWER] = "answer",
                [WAIT_LOOKUP] = "lookup",
                [WAIT_OPERATION] = "operation",
                [WAIT_PROOF] = "proof" };

        for (;;) {
                _cleanup_free_ char *prefix = text_format("waiting.%zu.", e->n_waiting);
                const char *wait = find_property(r, prefix, "for");

                if (!*wait)
                        return;
                const WaitingFence fence = { .requester = find_property(r, prefix, "requester"),
                        .action = find_property(r, prefix, "action"),
                        .target = find_property(r, prefix, "target"),
                        .wait = (FenceWait) find_word(waits, _FENCE_WAIT_MAX, wait, WAIT_OTHER),
                        .wait_text = wait,
                        .backend = find_property(r, prefix, "backend"),
                        .since_usec = strtoull(find_property(r, prefix, "since"), NULL, 10) };
                APPEND(e->waiting, e->n_waiting, fence);
        }
}

static Maintenance read_maintenance(const ReplyReader *r) {
        HealthAnswer acknowledged = answer_of(find_property(r, "maintenance.", "acknowledged"));
        Maintenance m = { acknowledged == HEALTH_YES ? MAINTENANCE_ACKNOWLEDGED : MAINTENANCE_ANNOUNCED,
                strtoull(find_property(r, "maintenance.", "since"), NULL, 10) };

        COPY_STRING(m.user, find_property(r, "maintenance.", "user"));
        return acknowledged == HEALTH_UNKNOWN ? (Maintenance){} : m;
}

static void read_own_properties(const ReplyReader *reader, ExecutorFacts *e) {
        bool has_answered = e->call == CALL_ANSWERED;

        e->host = has_answered ? find_property(reader, "", "host") : own_hostname();
        e->backend_text = find_property(reader, "", "backend");
        e->backend = backend_of(e->backend_text);
        e->gate = (StartGate) find_word(
                start_gate_names, _START_GATE_MAX, find_property(reader, "", "gate"), START_GATE_NONE);
        e->loaded_usec = strtoull(find_property(reader, "", "loaded"), NULL, 10);
        e->paused_until_usec = strtoull(find_property(reader, "", "paused_until"), NULL, 10);
        e->n_foreign_nodes = strtoul(find_property(reader, "", "foreign_nodes"), NULL, 10);
        e->maintenance = has_answered ? read_maintenance(reader) : maintenance_load(DIR_GATE);
        e->hosts[0] =
                read_host(reader, 0, e->host, peer_state_names[has_answered ? PEER_UP : PEER_UNRESPONSIVE]);
}

/* Of two members with one name, the one that cannot be fenced comes first. */
static int compare_members(const void *a, const void *b) {
        const MemberFacts *x = a, *y = b;
        int r = strcmp(x->group, y->group);

        if (r == 0)
                r = strcmp(x->name, y->name);
        if (r == 0)
                r = (x->answer.fenceable == HEALTH_YES) - (y->answer.fenceable == HEALTH_YES);
        return r != 0 ? r : strcmp(x->uuid, y->uuid);
}

static bool is_same_member(const MemberFacts *a, const MemberFacts *b) {
        return streq(a->group, b->group) && streq(a->name, b->name) && streq(a->uuid, b->uuid);
}

/* A group may have a domain by name, by UUID and by label. */
static void sort_members(HostFacts *f) {
        size_t n = 0;

        if (f->n_members > 0)
                qsort(f->members, f->n_members, sizeof(*f->members), compare_members);
        for (size_t i = 0; i < f->n_members; i++)
                if (n == 0 || !is_same_member(&f->members[n - 1], &f->members[i]))
                        f->members[n++] = f->members[i];
        f->n_members = n;
}

static void read_verdicts(Gathering *g) {
        ExecutorFacts *e = &g->facts.executor;
        sd_bus_message *m = g->verdicts.message;
        const char *host, *state, *text;

        if (!m || sd_bus_message_enter_container(m, 'a', "(sss)") < 0)
                return;
        while (sd_bus_message_read(m, "(sss)", &host, &state, &text) > 0) {
                VerdictDelivery delivery =
                        streq(state, "received") ? VERDICT_HAS_ARRIVED : VERDICT_IS_MISSING;

                APPEND(e->verdicts, e->n_verdicts,
                        (SiteVerdict){ host, delivery, gathering_keep_json(g, verdict_parse(text)) });
        }
        gathering_keep(g, e->verdicts);
}

static CallResult result_of(const BusReply *reply) {
        if (reply->message)
                return CALL_ANSWERED;
        if (sd_bus_error_has_names(
                    &reply->error, SD_BUS_ERROR_SERVICE_UNKNOWN, SD_BUS_ERROR_NAME_HAS_NO_OWNER))
                return CALL_NO_NAME;
        return sd_bus_error_has_name(&reply->error, BUS_ERROR_BUSY) ? CALL_BUSY : CALL_FAILED;
}

int gather_executor(Gathering *g, int bus_error) {
        ExecutorFacts *e = &g->facts.executor;
        ReplyReader reader = { &g->facts };

        e->call = result_of(&g->health);
        e->verdicts_call = result_of(&g->verdicts);
        if (g->bus)
                e->error = g->health.error.message;
        else if (bus_error < 0)
                e->error = gathering_copy(g, strerror(-bus_error));
        APPEND(e->hosts, e->n_hosts, (HealthHost){});
        int r = e->call == CALL_ANSWERED ? read_arrays(&reader, g->health.message) : 0;
        gathering_keep(g, reader.properties);
        gathering_keep(g, e->hosts);
        gathering_keep(g, e->groups);
        gathering_keep(g, e->findings);
        gathering_keep(g, g->facts.members);
        if (r < 0)
                return r;
        read_own_properties(&reader, e);
        e->paused_until_text =
                e->paused_until_usec != 0 ? gathering_format_time(g, e->paused_until_usec) : "";
        if (e->maintenance.since_usec != 0)
                e->maintenance_since_text = gathering_format_time(g, e->maintenance.since_usec);
        read_waiting(&reader, e);
        gathering_keep(g, e->waiting);
        sort_members(&g->facts);
        if (e->call == CALL_ANSWERED)
                read_verdicts(g);
        return 0;
}
