/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-steps.h"

#include "basic/wait.h"
#include "gate/gate.h"
#include "setup-scripts.h"
#include "setup/connect-nodes.h"
#include "setup/connect-plan.h"
#include "setup/connect-recovery.h"
#include "setup/corosync-edit.h"
#include "setup/only-host.h"
#include "util/interrupts.h"
#include "util/waiting.h"

#define POLL_USEC (500 * USEC_PER_MSEC)

#define DROP_ONLY_HOST_STEP \
        { "remove OnlyHost=yes", "OnlyHost=yes removed, with " ONLY_HOST_PATH, SCRIPT_STEP_DROP_ONLY_HOST }

static const struct {
        const char *action, *done, *script; /* for a step that waits, `done` is what it waits for */
} steps[_STEP_MAX] = {
        [STEP_APT_GET] = { "install corosync", "corosync installed", SCRIPT_STEP_APT_GET },
        [STEP_DNF] = { "install corosync", "corosync installed", SCRIPT_STEP_DNF_INSTALL },
        [STEP_STOP] = { "stop corosync", "unconfigured corosync stopped", SCRIPT_STEP_STOP },
        [STEP_DROP_ONLY_HOST_EARLY] = DROP_ONLY_HOST_STEP,
        [STEP_COPY_FILES] = { "copy the groups, keys, settings and power devices" },
        [STEP_MAKE_KEY] = { "create the key", COROSYNC_KEY " created", SCRIPT_STEP_MAKE_KEY },
        [STEP_COPY_KEY] = { "copy the key", COROSYNC_KEY " copied", SCRIPT_STEP_COPY_KEY },
        [STEP_RESTART_DROPIN] = { "link " RESTART_DROPIN, "corosync will be restarted if it crashes",
                SCRIPT_STEP_RESTART_DROPIN },
        [STEP_LEAVE] = { "stop corosync", "corosync stopped and disabled", SCRIPT_STEP_LEAVE },
        [STEP_AWAIT_LEAVING] = { "leave the cluster", "the removed hosts to count as down" },
        [STEP_WRITE_CONF] = { "write " COROSYNC_CONF, COROSYNC_CONF " written", SCRIPT_WRITE_CONF },
        [STEP_RELOAD] = { "reload corosync", "corosync reloaded", SCRIPT_STEP_RELOAD },
        [STEP_RESTART] = { "restart corosync", "corosync restarted", SCRIPT_STEP_RESTART },
        [STEP_START] = { "start corosync", "corosync enabled and started", SCRIPT_STEP_START },
        [STEP_AWAIT_COROSYNC] = { "join the cluster", "corosync to connect the hosts" },
        [STEP_FORGET] = { "forget the removed hosts", "no longer counts the removed hosts",
                SCRIPT_STEP_FORGET },
        [STEP_DROP_ONLY_HOST] = DROP_ONLY_HOST_STEP,
        [STEP_SOCKET] = { "start " CLUSTER_UNIT, CLUSTER_UNIT " enabled and in use", SCRIPT_STEP_SOCKET },
        [STEP_REMOVE_DEVICES] = { "remove the power devices", "power devices of the removed hosts deleted",
                SCRIPT_STEP_REMOVE_DEVICES },
        [STEP_DELETE_SECRETS] = { "delete the keys", "the cluster's keys and BMC passwords deleted",
                SCRIPT_STEP_DELETE_SECRETS },
        [STEP_SEPARATE] = { "disconnect the host", "disconnected; it is a single host, without a start gate",
                SCRIPT_STEP_SEPARATE },
        [STEP_DELETE_CLUSTER] = { "delete the files of corosync", "corosync disabled, and its files deleted",
                SCRIPT_STEP_DELETE_CLUSTER },
        [STEP_AWAIT_HOSTS] = { "connect fence-virt", "fence-virt to connect the hosts" },
};

static void add_argument(ConfList *arguments, const char *word) {
        (void) must(conf_list_add(arguments, word) < 0 ? NULL : arguments);
}

static bool is_enabled_on_others(const Connect *c, const char *unit) {
        for (size_t i = 0; i < c->plan.n; i++)
                if (c->gives_files[i] && facts_have(c->plan.hosts[i].facts, "enabled", unit))
                        return true;
        return false;
}

/* A host that joins listens as the others do, since their guests may migrate to it. It also writes the metrics, unless their timer is masked. */
static void add_common_units(ConfList *arguments, const Connect *c, const ConnectHost *joining) {
        static const char *const listeners[] = { SERIAL_SOCKET_UNIT, VSOCK_SOCKET_UNIT, TCP_SOCKET_UNIT,
                MULTICAST_SOCKET_UNIT };

        if (joining->is_established)
                return;
        for (size_t i = 0; i < ELEMENTSOF(listeners); i++)
                if (is_enabled_on_others(c, listeners[i]))
                        add_argument(arguments, listeners[i]);
        if (host_has(joining, "disabled-metrics") && is_enabled_on_others(c, METRICS_TIMER_UNIT))
                add_argument(arguments, METRICS_TIMER_UNIT);
}

/* The power devices follow their host's name. */
static void add_renamed_hosts(ConfList *arguments, const ConnectPlan *p, const ConnectHost *h) {
        for (size_t i = 0; h->listed && i < h->listed->n; i++) {
                const Node *node = &h->listed->list[i];
                const ConnectHost *owner = connect_node_owner(p, h, node);

                if (!owner || !owner->node || streq(owner->node->name, node->name) ||
                        !node_name_is_plain(node->name) || !facts_have(h->facts, "device", node->name))
                        continue;
                add_argument(arguments, node->name);
                add_argument(arguments, owner->node->name);
        }
}

static ConfList arguments_of(const Connect *c, size_t i, ConnectStep step) {
        const ConnectHost *h = &c->plan.hosts[i];
        ConfList arguments = {};

        switch (step) {
        case STEP_WRITE_CONF:
                add_renamed_hosts(&arguments, &c->plan, h);
                break;
        case STEP_FORGET:
        case STEP_REMOVE_DEVICES:
                FOR_EACH_HOST(other, &c->plan)
                        if (!host_stays(other) &&
                                (step == STEP_FORGET || facts_have(h->facts, "device", other->name)))
                                add_argument(&arguments, other->name);
                break;
        case STEP_SOCKET:
                add_common_units(&arguments, c, h);
                break;
        case STEP_DELETE_SECRETS:
                for (size_t k = 0; k < c->delete_keys[i].n; k++)
                        add_argument(&arguments, c->delete_keys[i].words[k]);
                break;
        default:
                break;
        }
        return arguments;
}

/* The script, with its arguments in place of "$@". */
static char *command_of(const Connect *c, size_t i, ConnectStep step) {
        static const char placeholder[] = " \"$@\"";
        const char *script = steps[step].script, *at = strstr(script, placeholder);
        _cleanup_(conf_list_done) ConfList arguments = arguments_of(c, i, step);
        char *command = must(strndup(script, at ? (size_t) (at - script) : strlen(script)));

        for (size_t k = 0; k < arguments.n; k++) {
                _cleanup_free_ char *word = shell_quote(arguments.words[k]);

                text_append(&command, " ", word);
        }
        text_append(&command, "", at ? at + strlen(placeholder) : "");
        return command;
}

static char *take_step(Connect *c, size_t i, ConnectStep step) {
        ConnectPlan *p = &c->plan;
        WAITING_FOR(0, "%s to %s", p->hosts[i].name, steps[step].action);

        if (step == STEP_COPY_FILES)
                return copy_plan_apply(&c->copies[i], &c->site.hosts[i]);
        _cleanup_(bytes_done) Bytes key = facts_key(p->hosts[p->key_host].facts);
        _cleanup_free_ char *conf = step == STEP_WRITE_CONF ? connect_plan_conf(p, &p->hosts[i]) : NULL;
        _cleanup_(conf_list_done) ConfList arguments = arguments_of(c, i, step);
        Bytes input = step == STEP_COPY_KEY ? key : conf ? (Bytes){ conf, strlen(conf) } : (Bytes){};

        char *why = site_run_script(
                &c->site.hosts[i], steps[step].script, (const char *const *) arguments.words, input, NULL);
        return why || step != STEP_MAKE_KEY
                       ? why
                       : facts_gather(&c->site, &c->site.hosts[i], NULL, &p->hosts[i].facts);
}

/* A command for a person to type; a comment where the real one reads from ssh. */
static char *describe_step(const Connect *c, size_t i, ConnectStep step) {
        _cleanup_free_ char *paths = NULL;

        for (size_t k = 0; k < c->copies[i].files.n; k++)
                text_append(&paths, " ", c->copies[i].files.list[k].path);
        if (step == STEP_COPY_FILES)
                return text_format("# copy from the other hosts: %s", paths);
        if (step == STEP_COPY_KEY)
                return text_format("# copy " COROSYNC_KEY " from %s, with mode 0400",
                        c->plan.hosts[c->plan.key_host].name);
        return step == STEP_WRITE_CONF ? text_format("# write " COROSYNC_CONF) : command_of(c, i, step);
}

static void record_step(Connect *c, size_t i, ConnectStep step) {
        _cleanup_free_ char *command = describe_step(c, i, step),
                            *copied = copy_plan_describe(&c->copies[i]);

        site_record(
                &c->site, &c->site.hosts[i], step == STEP_COPY_FILES ? copied : steps[step].done, command);
}

/* Whether a host has left depends on the others, too. */
static char *find_obstacle(Connect *c, size_t i, ConnectStep step) {
        for (size_t k = 0; k < c->plan.n; k++) {
                ConnectHost *h = &c->plan.hosts[k];

                if (k != i && (step != STEP_AWAIT_LEAVING || !host_stays(h)))
                        continue;
                _cleanup_free_ char *why = facts_gather_state(&c->site.hosts[k], &h->state);
                if (why)
                        return text_format("Cannot check %s: %s", h->name, why);
                if (!host_stays(h))
                        facts_gather_members(&c->site.hosts[k], &h->state);
        }
        return connect_plan_obstacle(&c->plan, &c->plan.hosts[i], step);
}

static char *await_step(Connect *c, size_t i, ConnectStep step, uint64_t deadline_usec) {
        for (;;) {
                char *why = find_obstacle(c, i, step);

                if (!why || interrupt_is_pending() || !wait_interval(POLL_USEC, deadline_usec))
                        return why;
                free(why);
        }
}

static int take_step_everywhere(Connect *c, ConnectStep step) {
        uint64_t deadline_usec = now_monotonic() + c->timeout_usec;
        _cleanup_(waiting_done) Waiting waiting = {};
        bool waits = connect_step_waits(step);
        Site *s = &c->site;

        if (waits)
                waiting = waiting_begin(c->timeout_usec, "%s", steps[step].done);
        for (size_t i = 0; i < s->n; i++) {
                if (!c->plan.hosts[i].needs[step])
                        continue;
                _cleanup_free_ char *why = s->dry_run ? NULL
                                           : waits    ? await_step(c, i, step, deadline_usec)
                                                      : take_step(c, i, step);
                if (why) {
                        _cleanup_free_ char *recovery = connect_plan_recovery(&c->plan, step);

                        waiting_done(&waiting);
                        return site_fail(s, &s->hosts[i], "Failed to %s on %s: %s\n%s", steps[step].action,
                                s->hosts[i].name, why, recovery);
                }
                if (!waits)
                        record_step(c, i, step);
        }
        return EXIT_SUCCESS;
}

/* Hosts with different node lists may not reach each other, so these steps end together. */
static bool may_stop_before(ConnectStep step) {
        return step <= STEP_WRITE_CONF || step > STEP_START;
}

int connect_take_steps(Connect *c) {
        for (ConnectStep step = 0; step < _STEP_MAX; step++) {
                if (!connect_plan_needs(&c->plan, step))
                        continue;
                if (step >= STEP_LEAVE && !c->site.dry_run)
                        (void) interrupts_block(&(sigset_t){});
                if (may_stop_before(step) && interrupt_is_pending()) {
                        _cleanup_free_ char *recovery = connect_plan_recovery(&c->plan, step);

                        return site_fail(&c->site, NULL, "Interrupted.\n%s", recovery);
                }
                if (take_step_everywhere(c, step) != EXIT_SUCCESS)
                        return EXIT_FAILURE;
        }
        return EXIT_SUCCESS;
}
