/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The fence agent, installed as fence_virt and fence_xvm. */

#include "basic/log.h"
#include "basic/wait.h"
#include "key-file.h"
#include "options.h"
#include "protocol/auth.h"
#include "race-wait.h"
#include "retry.h"
#include "transport.h"
#include "version.h"

#include <signal.h>
#include <stdio.h>

enum { EXIT_OFF = 2, EXIT_DENIED = 3, EXIT_NO_REPLY = 255, INPUT_MAX = 64 * 1024 };

static char *read_input(void) {
        _cleanup_free_ char *text = malloc(INPUT_MAX + 1);
        size_t n;

        if (!text)
                return NULL;
        n = fread(text, 1, INPUT_MAX + 1, stdin);
        if (n > INPUT_MAX || ferror(stdin) || memchr(text, 0, n)) {
                log_error(
                        "Standard input cannot be read, or is not a list of parameters (UTF-8, at most 64 KiB)");
                return NULL;
        }
        text[n] = 0;
        return TAKE(text, NULL);
}

static bool is_target(const Record *record, const char *target) {
        return streq(record->name, target) || uuid_equal(record->uuid, target);
}

/* Without pcmk_host_list, Pacemaker uses a device for every node that it lists. One with a fixed domain would then
 * fence that domain in place of another node. fence_virtd ignores the case of names. */
static void print_records(const Options *o, const ReplyParser *rp) {
        for (size_t i = 0; i < rp->n_records; i++) {
                const Record *record = &rp->records[i];

                if (!o->list_target_only || is_target(record, o->target) ||
                        strcasecmp(record->name, o->target) == 0)
                        printf("%-32s %s %s\n", record->name, record->uuid,
                                record->state == 1 ? "on" : "off");
        }
}

/* Prints the result and returns the exit status. */
static int print_result(const Options *o, const ReplyParser *rp) {
        static const struct {
                int status;
                const char *error;
        } outcomes[_VERDICT_MAX] = {
                [VERDICT_FAILED] = { EXIT_FAILURE, "Operation failed" },
                [VERDICT_NO_REPLY] = { EXIT_NO_REPLY, "Unknown response (-1)" },
                [VERDICT_DENIED] = { EXIT_DENIED, "Permission denied" },
                [VERDICT_PENDING] = { EXIT_NO_REPLY, "Unknown response (-1)" },
                [VERDICT_SUCCESS] = { EXIT_SUCCESS },
                [VERDICT_OFF] = { EXIT_OFF },
        };

        if (rp->reason[0])
                log_error("%s", rp->reason);
        if (outcomes[rp->verdict].error)
                log_error("%s", outcomes[rp->verdict].error);
        else if (rp->action == ACTION_STATUS)
                puts(rp->verdict == VERDICT_OFF ? "Status: OFF" : "Status: ON");
        print_records(o, rp);
        return outcomes[rp->verdict].status;
}

/* A wrong name in pcmk_host_map is a common cause, so list the domains that this guest can see. */
static void log_visible_domains(const Transport *t, const RequestSpec *spec) {
        _cleanup_(reply_parser_done) ReplyParser list = {};
        char names[512] = "";
        size_t n = 0;

        request_follow_up(t, spec, ACTION_LIST, &list);
        for (size_t i = 0; i < list.n_records; i++) {
                const Record *record = &list.records[i];

                if (is_target(record, spec->options->target))
                        return;
                if (n < sizeof(names))
                        n += (size_t) snprintf(names + n, sizeof(names) - n, " %s", record->name);
        }
        if (n > 0)
                log_error("This guest has access to these %s only:%s%s",
                        spec->options->node_names ? "nodes" : "domains", names,
                        n < sizeof(names) ? "" : "...");
}

/* The reply is only "failed" or "denied"; the reason is in the host's journal. The history leaves out the queries. */
static void log_hint(const Transport *t, const RequestSpec *spec) {
        bool has_target = action_has_target(spec->action);

        log_error("%s%s%s: for the reason, run on the host: %s", action_to_string(spec->action),
                has_target ? " " : "", has_target ? spec->options->target : "",
                action_changes_power(spec->action) ? "fence-virtctl history" : "journalctl -t fence-virt");
        if (has_target)
                log_visible_domains(t, spec);
}

/* The default key may be absent (a device can be configured before its guests). Any other key must be valid. */
static int validate_key(const Options *o) {
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        const Transport *t = transport_choose(o);

        if (t && t->key != KEY_UNUSED && key_file_load(o, &key) < 0 && o->has_key_file)
                return EXIT_FAILURE;
        return EXIT_SUCCESS;
}

static void log_no_transport(const Options *o) {
        char text[256] = "";
        size_t n = 0;

        for (size_t i = 0; i < discover_n_probes && n < sizeof(text); i++)
                if (discover_probes[i].missing)
                        n += (size_t) snprintf(text + n, sizeof(text) - n, "%s%s", i > 0 ? ", " : "",
                                discover_probes[i].missing);
        log_error("No transport to the host found: %s. Add a virtio channel named " DISCOVER_PORT
                  ", or copy the host's key to %s. A VM channel must be selected explicitly: -A 10.0.2.179",
                text, o->key_file);
}

/* The delays decide the winner of a fence race. They add up, so that the second still decides between two isolated nodes. */
static void delay_request(const Transport *t, const RequestSpec *spec) {
        const Options *o = spec->options;
        bool minds_network = t->works_without_network && o->isolation_delay_sec > 0;

        if (minds_network && action_kills(o->action))
                race_wait(t, spec);
        if (minds_network && o->action == ACTION_MONITOR)
                race_warn();
        if (action_changes_power(o->action))
                sleep_usec(o->delay_sec * USEC_PER_SEC);
}

static int run_request(Options *o) {
        _cleanup_(auth_key_freep) AuthKey *key = NULL;
        _cleanup_(reply_parser_done) ReplyParser parser = {};
        uint64_t deadline = now_monotonic() + o->timeout_sec * USEC_PER_SEC, delay_began;
        const Transport *t;
        RequestSpec spec;

        discover_optional_host(o, deadline);
        /* Report configuration errors before the delay. */
        if (!transport_choose(o) && !discover(discover_probes, discover_n_probes, o, deadline)) {
                log_no_transport(o);
                return EXIT_NO_REPLY;
        }
        t = transport_choose(o);
        if (t->key != KEY_UNUSED && (options_check(o) > 0 || key_file_load(o, &key) < 0))
                return EXIT_FAILURE;
        spec = (RequestSpec){ .options = o, .key = key, .action = o->action, .deadline = deadline };
        delay_began = now_monotonic();
        delay_request(t, &spec);
        spec.deadline += now_monotonic() - delay_began;
        log_debug("Sending request over %s: %s %s, timeout %u s", t->name, action_to_string(o->action),
                o->target ? o->target : "", o->timeout_sec);
        request_with_retry(t, &spec, &parser);
        int status = print_result(o, &parser);
        bool host_refused =
                (parser.verdict == VERDICT_FAILED || parser.verdict == VERDICT_DENIED) && !parser.reason[0];
        if (host_refused && spec.action != ACTION_NULL)
                log_hint(t, &spec);
        if (o->start_if_off && spec.action == ACTION_REBOOT && parser.verdict == VERDICT_SUCCESS)
                request_start_if_off(t, &spec);
        return status;
}

/* On success, o->key_file may point to *ret, which the caller frees. */
static int find_key(Options *o, char **ret) {
        const KeySearchPath search = key_search_path();
        int r = o->has_key_file ? 0 : key_file_find(&search, ret);

        if (r < 0)
                return log_error_errno(r, "Cannot look for a key: %m");
        if (r > 0) {
                o->key_file = *ret;
                o->has_key_file = true;
        }
        return 0;
}

static int run(Options *o) {
        _cleanup_free_ char *key_file = NULL;

        if (o->task == TASK_METADATA) {
                options_print_metadata(o->program, stdout);
                return EXIT_SUCCESS;
        }
        if (find_key(o, &key_file) < 0)
                return EXIT_FAILURE;
        return o->task == TASK_VALIDATE ? validate_key(o) : run_request(o);
}

/* Fails if the output could not be written, for instance to a closed pipe. */
static int flush_output(int status) {
        if (fflush(stdout) == 0 && !ferror(stdout))
                return status;
        log_error_errno(errno, "Cannot write to standard output: %m");
        return status == EXIT_SUCCESS ? EXIT_FAILURE : status;
}

int main(int argc, char *argv[]) {
        const Program *program = program_by_path(argc > 0 ? argv[0] : "");
        bool from_input = argc <= 1;
        _cleanup_free_ char *input = NULL;
        unsigned n_errors;
        Options o;

        log_parse_environment();
        /* For a static agent, the guest's openssl.cnf and provider modules belong to a different build of OpenSSL. */
        auth_init(!STATIC_AGENT);
        (void) signal(SIGPIPE, SIG_IGN);
        options_init(&o, program);
        if (from_input) {
                input = read_input();
                if (!input)
                        return EXIT_FAILURE;
                n_errors = options_parse_input(&o, input);
        } else
                n_errors = options_parse_arguments(&o, argc, argv);
        if (o.debug > 0)
                log_set_max_level(LOG_DEBUG);
        if (o.help) {
                options_print_usage(program, stdout);
                return flush_output(EXIT_SUCCESS);
        }
        if (o.version) {
                printf("%s " BUILD_VERSION "\n", program->name);
                return flush_output(EXIT_SUCCESS);
        }
        /* An invalid value would also be reported as missing. */
        if (n_errors == 0)
                n_errors = options_check(&o);
        if (n_errors == 1 && !from_input && o.task != TASK_VALIDATE)
                log_error("For help, run: %s --help", program->name);
        if (n_errors > 0)
                return EXIT_FAILURE;
        return flush_output(run(&o));
}
