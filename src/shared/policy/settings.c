/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/settings.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "ipc/outage-protocol.h"
#include "policy/policy-data.h"

#include <assert.h>
#include <glob.h>
#include <stdio.h>

enum { WORKERS_MIN = 2, WORKERS_MAX = 64 };

/* Just below the agent's default timeout. */
#define OPERATION_TIMEOUT_USEC (28 * USEC_PER_SEC)
/* A fence makes up to twice as many calls to a platform as the platform's own agent, which Pacemaker would give 60 seconds. */
#define PLATFORM_OPERATION_TIMEOUT_USEC (148 * USEC_PER_SEC)

static const char *const backend_names[_BACKEND_KIND_MAX] = {
        [BACKEND_AUTO] = "auto",
        [BACKEND_RHEVM] = "rhevm",
        [BACKEND_OVIRT] = "ovirt",
        [BACKEND_CLUSTER] = "cluster",
        [BACKEND_AMQP] = "amqp",
        [BACKEND_DELEGATE] = "delegate",
        [BACKEND_LIBVIRT] = "libvirt",
};

/* The first match wins. An oVirt engine locks libvirt and restarts guests that were stopped behind its back, so its
 * backends come first. The later rules match only what an administrator has set up deliberately. */
static const struct DetectionRule {
        BackendKind backend;
        const char *path; /* a glob that must match a file */
        const char *os[2]; /* or os-release has these lines, with or without quotes */
        const char *why;
} detection_rules[] = {
        { BACKEND_RHEVM, "/etc/rhev-hypervisor-release", {}, "this host is RHEV-H" },
        { BACKEND_RHEVM, NULL, { "ID=rhel", "VARIANT_ID=ovirt-node" }, "this host is RHVH" },
        { BACKEND_RHEVM, NULL, { "VARIANT=Red Hat Virtualization Host" }, "this host is RHVH" },
        { BACKEND_OVIRT, "/etc/ovirt-node-*-release", {}, "this host is an oVirt Node" },
        { BACKEND_OVIRT, NULL, { "VARIANT_ID=ovirt-node" }, "this host is an oVirt Node" },
        { BACKEND_OVIRT, "/etc/vdsm/vdsm.id", {}, "an oVirt engine manages this host" },
        { BACKEND_OVIRT, MANAGER_CONF, {}, MANAGER_CONF " exists" },
        { BACKEND_CLUSTER, CLUSTER_SOCKET_PATH, {}, "fence-virt-cluster.socket is active" },
        /* A stopped socket does not turn a cluster into a single host. */
        { BACKEND_CLUSTER, CLUSTER_ENABLED_PATH, {}, "fence-virt-cluster.socket is enabled" },
        { BACKEND_CLUSTER, "/etc/systemd/system/*.wants/fence-virt-cluster.socket", {},
                "fence-virt-cluster.socket is enabled" },
        { BACKEND_AMQP, AMQP_CONF, {}, AMQP_CONF " exists" },
        { BACKEND_DELEGATE, DELEGATE_CONF, {}, DELEGATE_CONF " exists" },
};

const char *backend_kind_name(BackendKind kind) {
        return backend_names[kind];
}

static int parse_backend(const char *value, void *target, const char **reason) {
        for (size_t i = 0; i < ELEMENTSOF(backend_names); i++)
                if (streq(value, backend_names[i])) {
                        *(BackendKind *) target = (BackendKind) i;
                        return 0;
                }
        *reason = "expected auto, rhevm, ovirt, cluster, amqp, delegate or libvirt";
        return -EINVAL;
}

const char *backend_kind_missing_feature(BackendKind kind) {
        static const char *const missing[_BACKEND_KIND_MAX] = {
                [BACKEND_RHEVM] = HAVE_OVIRT ? NULL : "ovirt",
                [BACKEND_OVIRT] = HAVE_OVIRT ? NULL : "ovirt",
                [BACKEND_CLUSTER] = HAVE_COROSYNC ? NULL : "corosync",
                [BACKEND_AMQP] = HAVE_AMQP ? NULL : "amqp",
                [BACKEND_DELEGATE] = HAVE_DELEGATE ? NULL : "delegate",
        };

        return missing[kind];
}

bool backend_kind_is_remote(BackendKind kind) {
        return kind == BACKEND_RHEVM || kind == BACKEND_OVIRT || kind == BACKEND_DELEGATE;
}

bool backend_kind_has_peers(BackendKind kind) {
        return kind == BACKEND_CLUSTER || kind == BACKEND_AMQP;
}

static bool exists(const char *root, const char *pattern) {
        char path[4096];
        glob_t found;

        (void) snprintf(path, sizeof(path), "%s%s", root, pattern);
        if (glob(path, GLOB_NOSORT, NULL, &found) != 0)
                return false;
        globfree(&found);
        return true;
}

static bool is_line(const char *line, const char *wanted) {
        for (; *line && *line != '\n'; line++)
                if (*line != '"' && *line != '\'' && *line != *wanted++)
                        return false;
        return *wanted == '\0';
}

static bool os_release_has(const char *root, const char *wanted) {
        char path[4096], line[1024];
        bool found = false;

        (void) snprintf(path, sizeof(path), "%s/etc/os-release", root);
        FILE *f = fopen(path, "re");
        if (!f)
                return false;
        while (!found && fgets(line, sizeof(line), f))
                found = is_line(line, wanted);
        (void) fclose(f);
        return found;
}

static bool rule_matches(const struct DetectionRule *rule, const char *root) {
        if (rule->path)
                return exists(root, rule->path);
        for (size_t i = 0; i < ELEMENTSOF(rule->os) && rule->os[i]; i++)
                if (!os_release_has(root, rule->os[i]))
                        return false;
        return true;
}

BackendKind backend_kind_detect(const char *root, bool only_host, const char **ret_why) {
        for (size_t i = 0; i < ELEMENTSOF(detection_rules); i++)
                if (!(backend_kind_has_peers(detection_rules[i].backend) && only_host) &&
                        rule_matches(&detection_rules[i], root)) {
                        *ret_why = detection_rules[i].why;
                        return detection_rules[i].backend;
                }
        *ret_why = only_host ? "of OnlyHost=yes" : "nothing else is set up";
        return BACKEND_LIBVIRT;
}

bool settings_may_have_peers(const Settings *s, const char *root) {
        char path[4096];

        if (backend_kind_has_peers(s->backend))
                return true;
        if (!s->backend_why || s->only_host)
                return false;
        for (const struct DetectionRule *rule = detection_rules;
                rule < detection_rules + ELEMENTSOF(detection_rules) && rule->backend != s->backend;
                rule++) {
                if (!backend_kind_has_peers(rule->backend))
                        continue;
                (void) snprintf(path, sizeof(path), "%s%s", root, rule->path);
                if (path_may_exist(path))
                        return true;
        }
        return false;
}

/* rhevm is valid only on RHEV and RHV hosts. */
static bool backend_kind_fits(BackendKind kind, const char *root) {
        for (size_t i = 0; kind == BACKEND_RHEVM && i < ELEMENTSOF(detection_rules); i++)
                if (detection_rules[i].backend == kind && rule_matches(&detection_rules[i], root))
                        return true;
        return kind != BACKEND_RHEVM;
}

typedef struct NeverWarnings {
        const char *lost, *other; /* lost: a protection may have been lost */
} NeverWarnings;

/* "# text" is a comment in every syntax. "; db1" may be meant as a separator, and "#1" as a name. */
static bool is_certain_comment(const char *comment) {
        return *comment == '#' && strchr(" \t", comment[strspn(comment, "#")]);
}

static int add_never_entries(ConfListReader *list, char *word, NeverList *never, const char **reason) {
        while (conf_list_next(list, word)) {
                int r = policy_check_member_word(word, reason);
                if (r < 0)
                        return r;
                if (never->entries.n >= POLICY_ENTRIES_MAX) {
                        *reason = "there are more than 65536 entries";
                        return -E2BIG;
                }
                if (conf_list_add(&never->entries, word) < 0 ||
                        conf_words_add(&never->entry_words, &never->origin, list, word) < 0)
                        return -ENOMEM;
        }
        return 0;
}

/* The old reading refused commas. Words without special characters are entries already, or part of a quoted name. */
static int add_never_aliases(
        const char *line, const char *comment, char *word, NeverList *never, NeverWarnings *warnings) {
        ConfListReader old = { .next = line, .literal = true };
        int r = 0;

        while (r >= 0 && conf_list_next(&old, word)) {
                bool in_comment = comment && old.start >= comment;

                if (in_comment && is_certain_comment(comment)) {
                        if (old.start > comment)
                                warnings->lost =
                                        "the comment protects nothing, but may have been meant to protect the "
                                        "names in it; list any such name before the #, and move the "
                                        "comment to a line of its own";
                } else if (in_comment || (conf_list_needs_quotes(word) && !strchr(word, ','))) {
                        r = conf_list_add(&never->aliases, word);
                        if (r >= 0)
                                r = conf_words_add(&never->alias_words, &never->origin, &old, word);
                }
        }
        if (comment && !is_certain_comment(comment))
                warnings->other =
                        "the text after ; or # may be names rather than a comment, so they are protected "
                        "too; move a comment to a line of its own, and separate names by spaces";
        return r;
}

static int parse_never_line(
        const char *line, char *word, NeverList *never, NeverWarnings *warnings, const char **reason) {
        ConfListReader list = { .next = line };
        size_t n = never->entries.n;

        int r = add_never_entries(&list, word, never, reason);
        if (r == -EINVAL && !strchr(line, ',')) {
                conf_list_truncate(&never->entries, n);
                conf_words_truncate(&never->entry_words, n);
                warnings->other = "this is not a valid list, so only spaces separate its words";
                return add_never_entries(
                        &(ConfListReader){ .next = line, .literal = true }, word, never, reason);
        }
        if (list.doubt)
                warnings->other = list.doubt;
        return r < 0 ? r : add_never_aliases(line, list.comment, word, never, warnings);
}

int never_list_parse(const char *value, void *target, const char **reason) {
        _cleanup_free_ char *copy = strdup(value), *word = strdup(value);
        int r = copy && word ? 0 : -ENOMEM;
        NeverList *never = target;
        NeverWarnings warnings = {};

        never->origin.value = copy;
        if (!*value)
                never_list_done(never);
        for (char *rest = copy; r >= 0 && rest;)
                r = parse_never_line(strsep(&rest, "\n"), word, never, &warnings, reason);
        never->origin.value = NULL;
        if (r < 0)
                return r;
        *reason = warnings.lost ? warnings.lost : warnings.other;
        return *reason ? CONF_WARNING : 0;
}

void never_list_find(const NeverList *never, const PolicyDomain *domain,
        void (*each)(const ConfWord *word, void *userdata), void *userdata) {
        bool (*const tests[][2])(const char *word, const PolicyDomain *domain) = {
                { policy_word_matches, policy_alias_matches },
                { policy_label_may_match, policy_label_may_match },
        };
        const ConfWords *const lists[] = { &never->entry_words, &never->alias_words };
        bool found = false;

        for (size_t pass = 0; pass < ELEMENTSOF(tests) && !found; pass++)
                for (size_t k = 0; k < ELEMENTSOF(lists); k++)
                        for (size_t i = 0; i < lists[k]->n; i++)
                                if (tests[pass][k](lists[k]->list[i].text, domain)) {
                                        each(&lists[k]->list[i], userdata);
                                        found = true;
                                }
}

void never_list_done(NeverList *never) {
        conf_words_truncate(&never->entry_words, 0);
        conf_words_truncate(&never->alias_words, 0);
        conf_list_done(&never->entries);
        conf_list_done(&never->aliases);
}

static int refuse(const char **reason, const char *what_to_write) {
        *reason = what_to_write;
        return -EINVAL;
}

static int parse_uri(const char *value, void *target, const char **reason) {
        char ***uris = target;
        size_t n = 0;

        if (!*value) {
                *uris = strv_free(*uris);
                return 0;
        }
        if (strpbrk(value, " \t"))
                return refuse(reason, "a URI cannot contain spaces; write one URI= line for each");
        for (; *uris && (*uris)[n]; n++)
                if (streq((*uris)[n], value))
                        return 0;
        if (n >= URIS_MAX)
                return refuse(reason,
                        "there are 16 URIs already, and more are not allowed; an empty URI= resets the list");
        if (!*uris)
                *uris = calloc(URIS_MAX + 1, sizeof(**uris));
        if (!*uris)
                return -ENOMEM;
        (*uris)[n] = strdup(value);
        return (*uris)[n] ? 0 : -ENOMEM;
}

static int parse_default(const char *value, void *target, const char **reason) {
        bool allow = streq(value, "allow");

        if (!allow && !streq(value, "deny"))
                return refuse(reason, "expected deny or allow");
        *(PolicyDefault *) target = allow ? POLICY_DEFAULT_ALLOW : POLICY_DEFAULT_DENY;
        return 0;
}

static int parse_power_agents(const char *value, void *target, const char **reason) {
        const ConfList *l = target;
        int r = conf_parse_list(value, target, reason);
        size_t size = 0;

        for (size_t i = 0; i < l->n; i++)
                size += strlen(l->words[i]) + 1;
        return size < POWER_AGENTS_SIZE ? r : refuse(reason, "the list is longer than 1022 bytes");
}

/* The names are part of the message key, so a line must always yield the same ones. */
static int parse_hosts(const char *value, void *target, const char **reason) {
        _cleanup_free_ char *word = malloc(strlen(value) + 1);
        ConfListReader list = { .next = value, .literal = true };
        int r = word ? 0 : -ENOMEM;
        bool plain = true;

        if (!*value)
                conf_list_done(target);
        while (r >= 0 && conf_list_next(&list, word)) {
                plain = plain && !conf_list_needs_quotes(word);
                r = conf_list_add(target, word);
        }
        *reason =
                "separate host names by spaces, without quotes, commas or a comment; hosts with an earlier "
                "version would read those as part of the names";
        return r < 0 || plain ? r : CONF_OBJECTION;
}

static int parse_hash(const char *value, void *target, const char **reason) {
        HashType h;

        if (hash_type_from_string(value, &h) < 0 || h == HASH_NONE)
                return refuse(reason, "expected sha1, sha256 or sha512");
        *(HashType *) target = h;
        return 0;
}

static int parse_minimum_hash(const char *value, void *target, const char **reason) {
        if (streq(value, "fx2"))
                *(HashType *) target = HASH_FX2;
        else if (parse_hash(value, target, reason) < 0)
                return refuse(reason, "expected sha1, sha256, sha512 or fx2");
        return 0;
}

static int parse_sec_between(const char *value, uint64_t minimum, uint64_t maximum, const char *range,
        void *target, const char **reason) {
        uint64_t usec = 0;
        int r = conf_parse_sec(value, &usec, reason);

        if (r < 0)
                return r;
        if (usec < minimum || usec > maximum) {
                *reason = range;
                return -ERANGE;
        }
        *(uint64_t *) target = usec;
        return 0;
}

static int parse_ended_here(const char *value, void *target, const char **reason) {
        return parse_sec_between(value, 0, 600 * USEC_PER_SEC, "expected 0 to 10min", target, reason);
}

static int parse_operation_timeout(const char *value, void *target, const char **reason) {
        return parse_sec_between(
                value, USEC_PER_SEC, 600 * USEC_PER_SEC, "expected 1s to 10min", target, reason);
}

static int parse_connect_timeout(const char *value, void *target, const char **reason) {
        return parse_sec_between(
                value, 100 * USEC_PER_MSEC, 60 * USEC_PER_SEC, "expected 100ms to 1min", target, reason);
}

static int parse_turn(const char *value, void *target, const char **reason) {
        return parse_sec_between(value, 10 * USEC_PER_SEC, TURN_SEC_MAX * USEC_PER_SEC,
                "expected 10s to 1min", target, reason);
}

static int parse_power_delay(const char *value, void *target, const char **reason) {
        return parse_sec_between(value, 0, 3600 * USEC_PER_SEC, "expected 0 to 1h", target, reason);
}

static int parse_unsigned_between(const char *value, unsigned minimum, unsigned maximum, const char *range,
        void *target, const char **reason) {
        unsigned n = 0;
        int r = conf_parse_unsigned(value, &n, reason);

        if (r < 0 || n < minimum || n > maximum) {
                *reason = range;
                return -ERANGE;
        }
        *(unsigned *) target = n;
        return 0;
}

static int parse_workers_max(const char *value, void *target, const char **reason) {
        return parse_unsigned_between(
                value, WORKERS_MIN, WORKERS_MAX, "expected a number from 2 to 64", target, reason);
}

static int parse_per_second(const char *value, void *target, const char **reason) {
        return parse_unsigned_between(
                value, 0, RATE_MAX, "expected a number up to 1000000, or 0 for no limit", target, reason);
}

static int parse_burst(const char *value, void *target, const char **reason) {
        return parse_unsigned_between(
                value, 1, RATE_MAX, "expected a number from 1 to 1000000", target, reason);
}

static int parse_in_flight(const char *value, void *target, const char **reason) {
        return parse_unsigned_between(value, 0, LIMITS_IN_FLIGHT_MAX,
                "expected a number up to 4096, or 0 for no limit", target, reason);
}

static int parse_fences(const char *value, void *target, const char **reason) {
        return parse_unsigned_between(value, 0, FENCE_LIMIT_MAX,
                "expected a number up to 10000, or 0 for no limit", target, reason);
}

static const ConfItem items[] = {
        { "Amqp", "Hosts", parse_hosts, offsetof(Settings, amqp_hosts), CONF_LIST | CONF_REPEATABLE },
        { "Cluster", "PowerAgents", parse_power_agents, offsetof(Settings, power_agents),
                CONF_LIST | CONF_REPEATABLE },
        { "Cluster", "VotingOnly", conf_parse_list, offsetof(Settings, voting_only),
                CONF_LIST | CONF_REPEATABLE },
        { "Power", "IsolationDelaySec", parse_power_delay, offsetof(Settings, isolation_usec), CONF_SCALAR },
        { "Power", "KdumpSec", parse_power_delay, offsetof(Settings, kdump_usec), CONF_SCALAR },
        { "Power", "TurnSec", parse_turn, offsetof(Settings, turn_usec), CONF_SCALAR },
        { "Libvirt", "URI", parse_uri, offsetof(Settings, uris), CONF_SCALAR | CONF_REPEATABLE },
        { "Libvirt", "OnlyHost", conf_parse_bool, offsetof(Settings, only_host), CONF_SCALAR },
        { "Libvirt", "EndedHereSec", parse_ended_here, offsetof(Settings, ended_here_usec), CONF_SCALAR },
        { "Policy", "Default", parse_default, offsetof(Settings, policy_default), CONF_SCALAR },
        { "Policy", "Never", never_list_parse, offsetof(Settings, never),
                CONF_LIST | CONF_REPEATABLE | CONF_LOCATED },
        { "Authentication", "MinimumHash", parse_minimum_hash, offsetof(Settings, minimum_hash),
                CONF_SCALAR },
        { "Authentication", "MulticastChallenge", parse_hash, offsetof(Settings, multicast_challenge),
                CONF_SCALAR },
        { "Multicast", "LocalGuestsOnly", conf_parse_bool, offsetof(Settings, multicast_local_only),
                CONF_SCALAR },
        { "Tcp", "LocalGuestsOnly", conf_parse_bool, offsetof(Settings, tcp_local_only), CONF_SCALAR },
        { "Compatibility", "UnknownIsOff", conf_parse_bool, offsetof(Settings, status_unknown_is_off),
                CONF_SCALAR },
        { "Executor", "Backend", parse_backend, offsetof(Settings, backend), CONF_SCALAR },
        { "Executor", "OperationTimeoutSec", parse_operation_timeout,
                offsetof(Settings, operation_timeout_usec), CONF_SCALAR },
        { "Executor", "ConnectTimeoutSec", parse_connect_timeout, offsetof(Settings, connect_timeout_usec),
                CONF_SCALAR },
        { "Executor", "WorkersMax", parse_workers_max, offsetof(Settings, workers_max), CONF_SCALAR },
        { "Limits", "QuestionsPerSec", parse_per_second,
                offsetof(Settings, limits.requester[LIMIT_QUERY].per_second), CONF_SCALAR },
        { "Limits", "QuestionsBurst", parse_burst, offsetof(Settings, limits.requester[LIMIT_QUERY].burst),
                CONF_SCALAR },
        { "Limits", "ActionsPerSec", parse_per_second,
                offsetof(Settings, limits.requester[LIMIT_ACTION].per_second), CONF_SCALAR },
        { "Limits", "ActionsBurst", parse_burst, offsetof(Settings, limits.requester[LIMIT_ACTION].burst),
                CONF_SCALAR },
        { "Limits", "ListenerPerSec", parse_per_second, offsetof(Settings, limits.listener.per_second),
                CONF_SCALAR },
        { "Limits", "ListenerBurst", parse_burst, offsetof(Settings, limits.listener.burst), CONF_SCALAR },
        { "Limits", "InFlight", parse_in_flight, offsetof(Settings, limits.in_flight), CONF_SCALAR },
        { "Limits", "FencesPerMinuteRequester", parse_fences, offsetof(Settings, fence_limit.requester),
                CONF_SCALAR },
        { "Limits", "FencesPerMinuteKey", parse_fences, offsetof(Settings, fence_limit.key), CONF_SCALAR },
        { "Limits", "FencesPerMinuteHost", parse_fences, offsetof(Settings, fence_limit.host), CONF_SCALAR },
};

/* Userdata for conf_each_file(). */
typedef struct SettingsLoader {
        Settings *settings;
        ConfError *error;
} SettingsLoader;

/* Keeps the first objection, unless an error follows. */
static int parse_file(const char *path, SettingsLoader *l) {
        bool was_only_host = l->settings->only_host;
        ConfError e = {};
        int r = conf_parse_file(path, items, ELEMENTSOF(items), l->settings, &e);

        if (l->settings->only_host != was_only_host) {
                free(TAKE(l->settings->only_host_origin, strdup(path)));
                if (!l->settings->only_host_origin)
                        return -ENOMEM;
        }
        if (r == -EBADMSG)
                *l->error = e;
        if (r == CONF_OBJECTION && !l->settings->objection.message[0])
                l->settings->objection = e;
        return r < 0 ? r : 0;
}

static int parse_dropin(const char *path, const char *stem, void *userdata) {
        SettingsLoader *l = userdata;
        int r = parse_file(path, l);

        return r == -ENOENT ? conf_refuse(l->error, path, 0,
                                      "the file disappeared while it was read; reload again")
                            : r;
}

int settings_load(const char *conf_path, const char *dropin_dir, Settings **ret, ConfError *ret_error) {
        _cleanup_(settings_freep) Settings *s = calloc(1, sizeof(*s));
        const char *reason;

        if (!s)
                return -ENOMEM;
        *s = (Settings){
                .minimum_hash = HASH_SHA256,
                .multicast_challenge = HASH_SHA256,
                .multicast_local_only = true,
                .connect_timeout_usec = 900 * USEC_PER_MSEC,
                .turn_usec = 15 * USEC_PER_SEC,
                .isolation_usec = 300 * USEC_PER_SEC,
                .workers_max = 16,
                .limits = LIMIT_SETTINGS_DEFAULT,
                .fence_limit = FENCE_LIMIT_SETTINGS_DEFAULT,
        };
        int r = parse_file(conf_path, &(SettingsLoader){ s, ret_error });
        if (r < 0 && r != -ENOENT)
                return r;
        r = conf_each_file(dropin_dir, ".conf", parse_dropin, &(SettingsLoader){ s, ret_error });
        if (r == -EBADMSG || r == -ENOMEM)
                return r;
        if (r < 0)
                return conf_refuse_access(ret_error, dropin_dir, "the directory cannot be read", r);
        if (backend_kind_has_peers(s->backend) && s->only_host)
                return conf_refuse(ret_error, conf_path, 0,
                        "OnlyHost=yes means that no other host runs these guests, so it conflicts with "
                        "Backend=cluster or amqp; remove one of the two");
        s->has_operation_timeout = s->operation_timeout_usec > 0;
        if (!s->has_operation_timeout)
                s->operation_timeout_usec = OPERATION_TIMEOUT_USEC;
        if (!s->uris && parse_uri("qemu:///system", &s->uris, &reason) < 0)
                return -ENOMEM;
        *ret = TAKE(s, NULL);
        return 0;
}

int settings_choose_backend(Settings *s, const char *root, const char *conf_path, ConfError *ret_error) {
        if (s->backend == BACKEND_AUTO)
                s->backend = backend_kind_detect(root, s->only_host, &s->backend_why);
        if (backend_kind_is_remote(s->backend) && !s->has_operation_timeout)
                s->operation_timeout_usec = PLATFORM_OPERATION_TIMEOUT_USEC;
        return backend_kind_fits(s->backend, root)
                       ? 0
                       : conf_refuse(ret_error, conf_path, 0,
                                 "Backend=rhevm is only for hosts that are RHEV-H or RHVH, and this host is not; write "
                                 "Backend=ovirt, which is equivalent");
}

int settings_load_directory(const char *directory, Settings **ret, ConfError *ret_error) {
        _cleanup_(settings_freep) Settings *s = NULL;
        char conf[4096], dropins[4096];

        (void) snprintf(conf, sizeof(conf), "%s/fence-virt.conf", directory);
        (void) snprintf(dropins, sizeof(dropins), "%s/fence-virt.conf.d", directory);
        int r = settings_load(conf, dropins, &s, ret_error);
        if (r < 0)
                return r;
        assert(s);
        r = settings_choose_backend(s, "", conf, ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(s, NULL);
        return 0;
}

int rules_load(const char *directory, InvalidGroups invalid, Rules *ret, ConfError *ret_error) {
        _cleanup_(rules_done) Rules rules = {};
        char groups[4096];

        (void) snprintf(groups, sizeof(groups), "%s/groups.d", directory);
        int r = settings_load_directory(directory, &rules.settings, ret_error);
        if (r < 0)
                return r;
        const NeverList *never = &rules.settings->never;
        r = policy_load(groups, rules.settings->policy_default, never->entries.words, invalid, &rules.policy,
                ret_error);
        if (r < 0)
                return r;
        r = policy_add_never_aliases(rules.policy, never->aliases.words);
        if (r < 0)
                return r;
        *ret = TAKE(rules, (Rules){});
        return 0;
}

void rules_done(Rules *rules) {
        rules->settings = settings_free(rules->settings);
        rules->policy = policy_unref(rules->policy);
}

Settings *settings_free(Settings *s) {
        if (s) {
                s->uris = strv_free(s->uris);
                free(s->only_host_origin);
                never_list_done(&s->never);
                conf_list_done(&s->power_agents);
                conf_list_done(&s->voting_only);
                conf_list_done(&s->amqp_hosts);
        }
        free(s);
        return NULL;
}
