/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-steps.h"

#include "gate/gate.h"
#include "setup/connect-nodes.h"
#include "setup/connect-plan.h"
#include "setup/connect-recovery.h"
#include "setup/corosync-edit.h"
#include "setup/key-files.h"
#include "setup/only-host.h"
#include "util/interrupts.h"
#include "util/waiting.h"

#include <poll.h>

enum { POLL_MSEC = 500 };

#define CTL SBINDIR "/fence-virtctl"
/* The executor gets the key when it starts. */
#define LOAD_KEY "systemctl --no-block try-restart " EXECUTOR_UNIT
/* Together they write the input to a file in /etc/corosync, which appears complete or not at all. */
#define RECEIVE(umask, filter, path)                                                             \
        "mkdir -p /etc/corosync && umask " umask " && " filter " >" path ".new && test -s " path \
        ".new && sync " path ".new"
#define INSTALL(path) " && mv " path ".new " path

/* With the executor's copies. */
#define DELETE_PASSWORDS "rm -f " POWER_CONF " " POWER_CONF "~ " ROOT_ACCEPTED_DIR "/power.conf"
#define DELETE_KEY \
        "rm -f " COROSYNC_KEY " " COROSYNC_KEY_COPY " " RESTART_DROPIN " && systemctl daemon-reload"
#define RELOAD_EXECUTOR  "systemctl try-reload-or-restart " EXECUTOR_UNIT
#define DISABLE_COROSYNC "systemctl -q disable --now corosync"

/* The files go last, since they show a repeated command that the step is incomplete. */
#define DELETE_SECRETS                                                                                   \
        AS_EXECUTOR "sh -c 'rm -rf " LAST_GOOD_CONF_DIR "*/keys' && " DELETE_PASSWORDS " && " DELETE_KEY \
                    " && touch " COROSYNC_CONF " && mv " COROSYNC_CONF " " COROSYNC_CONF_REMOVED         \
                    " && { systemctl try-restart " EXECUTOR_UNIT " || :; }"
/* A later cluster must not wait for the hosts of this one. */
#define DROP_PEERS                                                                                \
        "systemctl -q disable --now " CLUSTER_UNIT " && " DELETE_PASSWORDS " && " RELOAD_EXECUTOR \
        " && " AS_EXECUTOR "sh -c 'rm -f " STATE_DIR "/hosts " EXEC_RUN_DIR "/hosts " STATE_DIR   \
        "/" GATE_DECLARATION ".[0-9]*'"

/* If the executor keeps the setting, so do the files. */
#define DROP_ONLY_HOST                                                                                     \
        "file=" ONLY_HOST_PATH " old=" ONLY_HOST_REMOVED_PATH "; { [ ! -e $file ] || mv $file $old; } && " \
        "if " RELOAD_EXECUTOR "; then rm $old; else mv $old $file; false; fi"
#define DROP_ONLY_HOST_STEP \
        { "remove OnlyHost=yes", "OnlyHost=yes removed, with " ONLY_HOST_PATH, DROP_ONLY_HOST }

static const struct {
        const char *action, *done, *command; /* for a step that waits, `done` is what it waits for */
} steps[_STEP_MAX] = {
        [STEP_APT_GET] = { "install corosync", "corosync installed",
                "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=60 -o DPkg::Options::=--force-confold corosync" },
        [STEP_DNF] = { "install corosync", "corosync installed", "dnf install -y corosync" },
        [STEP_STOP] = { "stop corosync", "unconfigured corosync stopped", "systemctl stop corosync" },
        [STEP_DROP_ONLY_HOST_EARLY] = DROP_ONLY_HOST_STEP,
        [STEP_COPY_FILES] = { "copy the groups, keys, settings and power devices" },
        [STEP_MAKE_KEY] = { "create the key", COROSYNC_KEY " created",
                "test ! -e " COROSYNC_KEY " && corosync-keygen && " LOAD_KEY },
        [STEP_COPY_KEY] = { "copy the key", COROSYNC_KEY " copied",
                RECEIVE("277", "base64 -d", COROSYNC_KEY) INSTALL(COROSYNC_KEY) " && " LOAD_KEY },
        [STEP_RESTART_DROPIN] = { "link " RESTART_DROPIN, "corosync will be restarted if it crashes",
                "mkdir -p -m 755 " RESTART_DROPIN_DIR " && ln -s " LIBEXECDIR
                "/corosync-restart.conf " RESTART_DROPIN " && systemctl daemon-reload" },
        [STEP_LEAVE] = { "stop corosync", "corosync stopped and disabled", DISABLE_COROSYNC },
        [STEP_AWAIT_LEAVING] = { "leave the cluster", "the removed hosts to count as down" },
        [STEP_WRITE_CONF] = { "write " COROSYNC_CONF, COROSYNC_CONF " written" },
        [STEP_RELOAD] = { "reload corosync", "corosync reloaded", "corosync-cfgtool -R" },
        [STEP_RESTART] = { "restart corosync", "corosync restarted", "systemctl restart corosync" },
        [STEP_START] = { "start corosync", "corosync enabled and started",
                "systemctl -q enable --now corosync" },
        [STEP_AWAIT_COROSYNC] = { "join the cluster", "corosync to connect the hosts" },
        [STEP_FORGET] = { "forget the removed hosts", "no longer counts the removed hosts" },
        [STEP_DROP_ONLY_HOST] = DROP_ONLY_HOST_STEP,
        [STEP_SOCKET] = { "start " CLUSTER_UNIT, CLUSTER_UNIT " enabled and started",
                "systemctl -q enable --now " CLUSTER_UNIT },
        [STEP_REMOVE_DEVICES] = { "remove the power devices", "power devices of the removed hosts deleted" },
        [STEP_DELETE_SECRETS] = { "delete the keys", "the cluster's keys and BMC passwords deleted" },
        [STEP_SEPARATE] = { "disconnect the host", "disconnected; it is a single host, without a start gate",
                DROP_PEERS },
        [STEP_DELETE_CLUSTER] = { "delete the files of corosync", "corosync disabled, and its files deleted",
                DISABLE_COROSYNC " && " DELETE_KEY " && rm -f " COROSYNC_CONF },
        [STEP_AWAIT_HOSTS] = { "connect fence-virt", "fence-virt to connect the hosts" },
};

/* A host that joins listens as the others do, since their guests may migrate to it. */
static char *listeners_for(const Connect *c, size_t joining) {
        static const char *const units[] = { SERIAL_SOCKET_UNIT, VSOCK_SOCKET_UNIT, TCP_SOCKET_UNIT,
                MULTICAST_SOCKET_UNIT };
        const ConnectPlan *p = &c->plan;
        char *list = must(strdup(""));

        for (size_t k = 0; k < ELEMENTSOF(units) && !p->hosts[joining].is_established; k++) {
                size_t i = 0;

                while (i < p->n &&
                        !(c->gives_files[i] && facts_have(p->hosts[i].facts, "enabled", units[k])))
                        i++;
                if (i < p->n)
                        text_append(&list, " ", units[k]);
        }
        return list;
}

/* The power devices follow their host's name. That is done at the last moment, since only the old file has the old name. */
static char *write_conf_command(const ConnectPlan *p, const ConnectHost *h) {
        char *command = text_format(RECEIVE("022", "cat", COROSYNC_CONF));

        for (size_t i = 0; h->listed && i < h->listed->n; i++) {
                const Node *node = &h->listed->list[i];
                const ConnectHost *owner = connect_node_owner(p, h, node);

                if (!owner || !owner->node || streq(owner->node->name, node->name) ||
                        !node_name_is_plain(node->name) || !facts_have(h->facts, "device", node->name))
                        continue;
                text_append(&command, "", " && sed -i --follow-symlinks -E 's/^(\\s*Host\\s*=\\s*\"?)");
                for (const char *c = node->name; *c; c++)
                        text_append(&command, "", *c == '.' ? "\\." : (char[]){ *c, '\0' });
                free(TAKE(command,
                        text_format("%s(\"?\\s*)$/\\1%s\\2/' " POWER_CONF, command, owner->node->name)));
        }
        text_append(&command, "", INSTALL(COROSYNC_CONF) " && rm -f " COROSYNC_CONF_REMOVED);
        return command;
}

/* The executor drops a host by itself if that is still down with the new node list. The plan has verified more than the executor can. */
static char *command_for_removed(const ConnectPlan *p, const ConnectHost *h, ConnectStep step) {
        char *command = step == STEP_FORGET ? text_format(RELOAD_EXECUTOR) : NULL;

        FOR_EACH_HOST(removed, p) {
                const char *name = removed->name;
                _cleanup_free_ char *part =
                        step == STEP_FORGET ? text_format("{ " CTL " host %s forget || ! " CTL
                                                          " host | cut -d ' ' -f 1 | grep -qxF %s; }",
                                                      name, name)
                                            : text_format(CTL " host %s power --remove", name);

                if (!host_stays(removed) && (step == STEP_FORGET || facts_have(h->facts, "device", name)))
                        text_append(&command, " && ", part);
        }
        return command;
}

static char *command_of(const Connect *c, size_t i, ConnectStep step) {
        const ConnectHost *h = &c->plan.hosts[i];

        switch (step) {
        case STEP_WRITE_CONF:
                return write_conf_command(&c->plan, h);
        case STEP_FORGET:
        case STEP_REMOVE_DEVICES:
                return command_for_removed(&c->plan, h, step);
        case STEP_DELETE_SECRETS:
                return text_format("%s" DELETE_SECRETS, c->delete_keys[i] ?: "");
        default: {
                _cleanup_free_ char *more = step == STEP_SOCKET ? listeners_for(c, i) : NULL;

                return text_format("%s%s", steps[step].command, more ?: "");
        }
        }
}

static char *take_step(Connect *c, size_t i, ConnectStep step) {
        ConnectPlan *p = &c->plan;
        WAITING_FOR(0, "%s to %s", p->hosts[i].name, steps[step].action);

        if (step == STEP_COPY_FILES)
                return copy_plan_apply(&c->copies[i], &c->site.hosts[i]);
        _cleanup_(bytes_done) Bytes key = facts_key(p->hosts[p->key_host].facts);
        _cleanup_free_ char *conf = step == STEP_WRITE_CONF ? connect_plan_conf(p, &p->hosts[i]) : NULL,
                            *command = command_of(c, i, step);
        Bytes input = step == STEP_COPY_KEY ? key : conf ? (Bytes){ conf, strlen(conf) } : (Bytes){};

        char *why = site_run(&c->site.hosts[i], COMMAND("sh", "-c", command), input, NULL);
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

                if (!why || now_monotonic() >= deadline_usec || interrupt_is_pending())
                        return why;
                free(why);
                (void) poll(NULL, 0, POLL_MSEC);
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
