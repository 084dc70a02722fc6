/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl explain: asks the executor whether it would allow a request, and shows the lines that decide it. */

#include "basic/log.h"
#include "health/health.h"
#include "protocol/action.h"
#include "util/domain-probe.h"
#include "util/host-map.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"
#include "verbs/explain-rules.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <systemd/sd-bus.h>

#define CALL_TIMEOUT_USEC (40 * USEC_PER_SEC)

enum { SOURCES_MAX = 2 }; /* a key, and an address or CID */

/* A domain on the command line. name and uuid are NULL if they are unknown. */
typedef struct NamedDomain {
        const char *shown, *name, *uuid;
} NamedDomain;

typedef struct Explanation {
        Health health;
        DomainProbe *domains;
        GroupFiles groups;
        bool has_groups; /* they could be read */
        char *words; /* holds the parts of REQUESTER */
        char *requester_word, *target_word; /* hold the domains, also those that were given as nodes */
        char *ambiguity; /* of a node name */
        const char *sources[SOURCES_MAX], *action;
        size_t n_sources;
        NamedDomain requester, target; /* .shown is NULL if there is none */
        sd_bus_message *reply;
        int allowed, by_never;
        const char *group, *reason, *found_name, *found_uuid;
        PolicyDomain judged_requester, judged_target; /* as the executor compared them with the policy */
        Citations rules;
} Explanation;

static void explanation_done(Explanation *e) {
        citations_done(&e->rules);
        sd_bus_message_unref(e->reply);
        free(e->words);
        free(e->requester_word);
        free(e->target_word);
        free(e->ambiguity);
        group_files_done(&e->groups);
        domain_probe_free(e->domains);
        health_done(&e->health);
}

static NamedDomain find_domain(const Explanation *e, const char *word) {
        const ProbedDomain *local = domain_probe_find(e->domains, word);
        bool is_uuid = wire_is_uuid(word);

        if (local)
                return (NamedDomain){ word, local->name, local->uuid };
        for (size_t i = 0; i < e->health.n_members; i++) {
                const HealthMember *member = &e->health.members[i];

                if (*member->uuid && (is_uuid ? uuid_equal(member->uuid, word) : streq(member->name, word)))
                        return (NamedDomain){ word, member->name, member->uuid };
        }
        return is_uuid ? (NamedDomain){ word, NULL, word } : (NamedDomain){ word, word, NULL };
}

static Identity identify(const void *userdata, const char *word) {
        NamedDomain d = find_domain(userdata, word);

        return (Identity){ .name = d.name, .uuid = d.uuid };
}

/* The result points into *storage. It is empty if the word is ambiguous. */
static NamedDomain find_domain_or_node(Explanation *e, const char *word, char **storage) {
        free(TAKE(*storage, NULL));
        free(TAKE(e->ambiguity, NULL));
        int r = host_map_resolve(
                &(NodeScope){ &e->groups, NULL, identify, e }, word, storage, &e->ambiguity);
        if (r < 0)
                return (NamedDomain){};
        NamedDomain d = find_domain(e, *storage);
        if (r > 0)
                log_info("The node %s is the domain %s.", word, d.name ?: d.shown);
        return d;
}

static bool is_source(const char *word) {
        uint8_t address[16];

        return strncmp(word, "key:", 4) == 0 || strncmp(word, "cid:", 4) == 0 ||
               inet_pton(AF_INET, word, address) == 1 || inet_pton(AF_INET6, word, address) == 1;
}

/* Returns NULL, or the word that is not understood. */
static const char *parse_requester(Explanation *e, const char *text) {
        e->words = must(strdup(text));
        NamedDomain whole = find_domain(e, text);

        if (!is_source(text) && whole.uuid) {
                e->requester = whole;
                return NULL;
        }
        for (char *save = NULL, *word = strtok_r(e->words, " ", &save); word;
                word = strtok_r(NULL, " ", &save))
                if (is_source(word) && e->n_sources < SOURCES_MAX)
                        e->sources[e->n_sources++] = word;
                else if (e->requester.shown ||
                         !(e->requester = find_domain_or_node(e, word, &e->requester_word)).uuid)
                        return word;
        return NULL;
}

static int call_executor(Explanation *e, const char *requester, const char *target, sd_bus_error *error) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = NULL;
        PolicyDomain *from = &e->judged_requester, *to = &e->judged_target;
        WAITING_FOR(CALL_TIMEOUT_USEC, EXECUTOR_UNIT);

        int r = sd_bus_open_system(&bus);
        if (r < 0)
                return r;
        r = sd_bus_set_method_call_timeout(bus, CALL_TIMEOUT_USEC);
        if (r < 0)
                return r;
        r = sd_bus_call_method(bus, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE, "ExplainDetails", error,
                &e->reply, "sss", requester, e->action, target);
        if (r < 0)
                return r;
        r = sd_bus_message_read(
                e->reply, "bssss", &e->allowed, &e->group, &e->reason, &e->found_name, &e->found_uuid);
        if (r < 0)
                return r;
        return sd_bus_message_read(e->reply, "b(sss)(sss)", &e->by_never, &from->name, &from->uuid,
                &from->labels, &to->name, &to->uuid, &to->labels);
}

/* Returns -1 to continue, or an exit status. */
static int ask_executor(Explanation *e, bool json) {
        _cleanup_(sd_bus_error_free) sd_bus_error error = SD_BUS_ERROR_NULL;
        _cleanup_free_ char *requester = text_format("%s %s %s", e->requester.uuid ? e->requester.uuid : "",
                e->sources[0] ? e->sources[0] : "", e->sources[1] ? e->sources[1] : "");
        const char *target = e->target.shown ? e->target.shown : "";

        /* Guests can name such a domain only by its UUID. */
        if (!wire_target_is_valid(target) && e->target.uuid)
                target = e->target.uuid;
        int r = call_executor(e, requester, target, &error);
        if (r >= 0)
                return -1;
        const char *why = error.message ? error.message : strerror(-r);
        if (r == -EINVAL) {
                log_error("Invalid request: %s.", why);
                return EXIT_USAGE;
        }
        if (r == -EACCES)
                return output_error(json, "permission-denied",
                        "Cannot ask the executor: %s. Run this command as root.", why);
        return output_error(
                json, "executor-unavailable", "Cannot ask the executor: %s. Run: fence-virtctl doctor", why);
}

static void find_never(Explanation *e) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_free_ char *error = NULL;

        if (host_settings_load(&settings, &error) < 0)
                log_notice("Cannot show the lines of Never=: %s", error);
        else
                cite_never(&e->rules, &settings->never, e->target.shown, &e->judged_target);
}

/* Shows the deciding group or, if there is none, all groups of the requester and of the target. */
static void find_rules(Explanation *e) {
        const GroupFiles groups = e->groups;

        if (e->by_never && e->target.shown) {
                find_never(e);
                return;
        }
        /* The executor does not look at the target if the requester may not act on any domain. */
        if (!*e->judged_target.name && !*e->judged_target.uuid)
                e->judged_target = (PolicyDomain){ e->target.name ?: "", e->target.uuid ?: "", "" };
        if (!e->has_groups)
                log_notice("Cannot read " GROUP_FILES_DIR ". To see the lines, run this command as root.");
        for (const GroupFile *file = groups.list; file && file < groups.list + groups.n; file++) {
                if (*e->group && !streq(file->name, e->group))
                        continue;
                if (e->requester.shown)
                        cite_domain(&e->rules, file, e->requester.shown, &e->judged_requester, true);
                for (size_t i = 0; i < e->n_sources; i++)
                        cite_source(&e->rules, file, e->sources[i]);
                if (*e->group)
                        cite_actions(&e->rules, file, e->action);
        }
        for (const GroupFile *file = groups.list; file && e->target.shown && file < groups.list + groups.n;
                file++)
                if (!*e->group || streq(file->name, e->group))
                        cite_domain(&e->rules, file, e->target.shown, &e->judged_target, false);
}

static bool files_are_in_force(const Health *h) {
        return !problems_find(&h->problems, PROBLEM_CONFIGURATION_REJECTED, NULL) &&
               !problems_find(&h->problems, PROBLEM_CONFIGURATION_OUTDATED, NULL);
}

static bool would_be_executed(const Explanation *e) {
        return e->allowed && (!e->target.shown || *e->found_uuid);
}

static void print_json(const Explanation *e) {
        json_object *document = output_document();

        put_bool(document, "allowed", e->allowed);
        put_string(document, "group", *e->group ? e->group : NULL);
        put_string(document, "reason", e->reason);
        put_string(document, "target", *e->found_uuid ? e->found_name : NULL);
        put_string(document, "target_uuid", *e->found_uuid ? e->found_uuid : NULL);
        put_bool(document, "files_in_force", files_are_in_force(&e->health));
        json_object *rules = put_array(document, "rules");
        for (size_t i = 0; i < e->rules.n; i++) {
                json_object *object = put_object(rules, NULL);

                put_string(object, "subject", e->rules.list[i].subject);
                put_string(object, "file", e->rules.list[i].file);
                put_number(object, "line", e->rules.list[i].line);
                put_string(object, "text", e->rules.list[i].text);
        }
        output_print(document);
}

static void print_text(const Explanation *e) {
        _cleanup_(table_done) Table table = { .n_columns = 4 };

        if (!e->allowed)
                output_labelled(COLOUR_RED, "DENIED   ", "%s", e->reason);
        else if (would_be_executed(e))
                output_labelled(COLOUR_GREEN, "ALLOWED  ", "%s", e->reason);
        else
                output_labelled(COLOUR_YELLOW, "ALLOWED  ", "but it would fail: %s", e->reason);
        for (size_t i = 0; i < e->rules.n; i++) {
                const Citation *rule = &e->rules.list[i];
                _cleanup_free_ char *place = text_format("%s:%u", rule->file, rule->line);

                table_add_row(&table, (const char *const[]){ "       ", rule->subject, place, rule->text });
        }
        table_print(&table);
        if (!files_are_in_force(&e->health))
                output_prose(
                        "The files differ from the configuration in force. Run: systemctl reload fence-virt-exec");
}

static int explain(const char *requester, const char *action, const char *target, bool json) {
        _cleanup_(explanation_done) Explanation e = { .action = action };

        if (health_load_scope(HEALTH_TIMEOUT_USEC, SCOPE_CONFIGURATION, TRY_NOTHING, &e.health) == -EACCES)
                return output_error(json, "permission-denied",
                        "polkit does not allow " POLKIT_ACTION_EXPLAIN ". Run this command as root.");
        e.domains = domain_probe(HEALTH_TIMEOUT_USEC);
        e.has_groups = group_files_load(GROUP_FILES_DIR, &e.groups) >= 0;
        const char *unknown = parse_requester(&e, requester);
        if (!unknown && target)
                e.target = find_domain_or_node(&e, target, &e.target_word);
        if (e.ambiguity)
                return output_error(json, "failed", "%s", e.ambiguity);
        if (unknown && !e.health.executor_answered)
                return output_error(json, "executor-unavailable",
                        "The executor does not answer. Run: fence-virtctl doctor");
        if (unknown)
                return output_error(json, "failed",
                        "Cannot find the requester \"%s\". Give one domain or node of this host or of a group, a UUID, key:NAME, cid:N or an address.",
                        unknown);
        int r = ask_executor(&e, json);
        if (r >= 0)
                return r;
        find_rules(&e);
        if (json)
                print_json(&e);
        else
                print_text(&e);
        return would_be_executed(&e) ? EXIT_SUCCESS : EXIT_FAILURE;
}

int verb_explain(int argc, char *argv[]) {
        bool json = false;
        const Syntax syntax = {
                .usage = "explain [--json] REQUESTER ACTION [DOMAIN]",
                .description =
                        "Shows whether a request would be allowed, and the lines that decide it. Changes nothing.\n\n"
                        "  REQUESTER  a domain's name, node or UUID, key:NAME, cid:N, an address, or several as one argument\n"
                        "  ACTION     off, on, reboot, status, list or monitor",
                .options = (const Option[]){ OPTION_JSON(&json), {} },
                .examples = "Examples:\n"
                            "  fence-virtctl explain web1 off web2\n"
                            "  fence-virtctl explain 'key:web 192.168.122.11' reboot web2",
                .operands = "REQUESTER ACTION [DOMAIN]",
        };
        Action action;
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (action_from_string(operands[1], &action) < 0)
                return options_error(&syntax,
                        "The action \"%s\" is none of off, on, reboot, status, list and monitor.",
                        operands[1]);
        return explain(operands[0], operands[1], operands[2], json);
}
