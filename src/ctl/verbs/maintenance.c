/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl maintenance: stops and starts corosync, once it is known that the peers will count this host as down. fenced-gate makes the
 * announcement, as for any other stop of corosync. */

#include "basic/wait.h"
#include "gate/gate.h"
#include "health/health.h"
#include "ipc/host-command.h"
#include "qemu/domain-files.h"
#include "setup/transaction.h"
#include "util/command.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"

#define LEAVE_UNIT "fence-virt-leave.service"

#define CHECK_USEC  (20 * USEC_PER_SEC)
#define RETURN_USEC (60 * USEC_PER_SEC)
/* By then, a host that runs has joined, and a power device has answered. */
#define JOIN_USEC (15 * USEC_PER_SEC)
#define POLL_USEC (250 * USEC_PER_MSEC)
enum { SETTLE_SEC = 10 };

static bool systemctl_says(const char *query, const char *unit) {
        _cleanup_free_ char *output = NULL;

        return command_run(COMMAND("systemctl", "--quiet", query, unit), &output);
}

/* NULL if there is none. */
static const char *find_peer_that_is_up(const Health *h) {
        for (size_t i = 1; i < h->n_hosts; i++)
                if (health_host_is_up(&h->hosts[i]))
                        return h->hosts[i].name;
        return NULL;
}

static int check_peers(Transaction *t, const Health *h, size_t n_left) {
        if (n_left == 0)
                return transaction_fail(t,
                        "No other host is up, so none could fence the guests. Let one rejoin first; see fence-virtctl host");
        if (h->n_hosts > 2 && 2 * n_left <= h->n_hosts)
                return transaction_fail(t,
                        "Only %zu of %zu hosts would be left, so stopped guests could not be fenced. Let another host rejoin first; see fence-virtctl host",
                        n_left, h->n_hosts);
        return 0;
}

static int check_gate(Transaction *t, const Health *h) {
        const ExecutorFacts *e = &h->facts->executor;

        if (e->gate == START_GATE_OPEN && !executor_find_finding(e, PROBLEM_HOOK_INACTIVE, NULL))
                return 0;
        return transaction_fail(t,
                "The start gate of this host is %s, so the other hosts could not rely on it. For the cure, run fence-virtctl",
                e->gate == START_GATE_CLOSED ? "closed" : "not in force");
}

static bool may_run_here(const Health *h, const HealthMember *member) {
        return !member->facts->is_repeated && streq(member->host, h->host) &&
               member->verdict.state != MEMBER_OFF && member->verdict.state != MEMBER_ABSENT;
}

static char *member_word(const HealthMember *member) {
        return shell_quote(*member->name == '-' ? member->uuid : member->name);
}

static bool has_autostart(const HealthMember *member) {
        _cleanup_free_ char *path = text_format(LIBVIRT_AUTOSTART_DIR "/%s.xml", member->name);

        return access(path, F_OK) == 0;
}

static size_t count_fellow_members(const Health *h, const HealthMember *member, const char *host) {
        size_t n = 0;

        for (const HealthMember *other = h->members; other < h->members + h->n_members; other++)
                n += streq(other->group, member->group) && streq(other->host, host) &&
                     other->verdict.state == MEMBER_ON;
        return n;
}

/* A cluster whose nodes are all on one host does not survive its loss. */
static const char *choose_destination(const Health *h, const HealthMember *member) {
        const char *best = find_peer_that_is_up(h);

        for (const HealthHost *peer = h->hosts + 1; peer < h->hosts + h->n_hosts; peer++)
                if (health_host_is_up(peer) &&
                        count_fellow_members(h, member, peer->name) < count_fellow_members(h, member, best))
                        best = peer->name;
        return best;
}

/* libvirt drops a domain's autostart with its definition, and a migration does not carry it. */
static void offer_migration(Transaction *t, const HealthMember *member, const char *peer) {
        _cleanup_free_ char *uri = text_format("qemu+ssh://%s/system", peer),
                            *destination = shell_quote(uri), *word = member_word(member);

        report_cure(t, "  virsh migrate --live --persistent --undefinesource %s %s", word, destination);
        if (has_autostart(member))
                report_cure(t, "  virsh -c %s autostart %s", destination, word);
}

static void offer_shutdowns(Transaction *t, const Health *h) {
        report_cure(t, "Otherwise run \"pcs cluster stop\" in each, and shut it down:");
        for (const HealthMember *member = h->members; member < h->members + h->n_members; member++) {
                _cleanup_free_ char *word = member_word(member);

                if (may_run_here(h, member))
                        report_cure(t, "  virsh shutdown %s", word);
        }
}

static int check_guests(Transaction *t, const Health *h) {
        _cleanup_free_ char *names = NULL;

        for (const HealthMember *member = h->members; member < h->members + h->n_members; member++)
                if (may_run_here(h, member))
                        text_append(&names, ", ", member->name);
        if (!names)
                return 0;
        report_cure(t, "If the other host can reach their disks, move them there:");
        for (const HealthMember *member = h->members; member < h->members + h->n_members; member++)
                if (may_run_here(h, member))
                        offer_migration(t, member, choose_destination(h, member));
        offer_shutdowns(t, h);
        return transaction_fail(
                t, "These members still run on %s, and could not be fenced: %s", h->host, names);
}

static int check_leaving(Transaction *t, const Health *h) {
        const Problem *silence = problems_find(&h->problems, PROBLEM_BACKEND_UNREACHABLE, NULL)
                                         ?: problems_find(&h->problems, PROBLEM_BACKEND_TIMEOUT, NULL);
        const Problem *difference = problems_find(&h->problems, PROBLEM_GROUPS_DIFFER, NULL);

        if (h->facts->executor.backend == BACKEND_CLUSTER && facts_have_stopped_corosync(h->facts))
                return transaction_fail(t,
                        "corosync is not running, so the other hosts cannot be told. First run fence-virtctl maintenance --end");
        if (check_peers(t, h, executor_count_hosts_up(&h->facts->executor) - 1) < 0 || check_gate(t, h) < 0)
                return -ECANCELED;
        if (difference)
                return transaction_fail(t,
                        "Cannot tell which guests are members: %s. For the cure, run fence-virtctl",
                        difference->summary);
        if (systemctl_says("is-active", "pacemaker.service"))
                return transaction_fail(t,
                        "Pacemaker runs on this host. It must move its guests before corosync stops, so use pcs cluster stop instead");
        if (silence)
                return transaction_fail(t,
                        "Cannot tell which guests run here: %s. For the cure, run fence-virtctl",
                        silence->summary);
        if (check_guests(t, h) < 0)
                return -ECANCELED;
        if (h->facts->executor.backend == BACKEND_AMQP)
                return transaction_fail(t,
                        "No guest is in the way. But with a broker, a host enters maintenance only when it shuts down, so use systemctl poweroff or systemctl reboot instead");
        if (!systemctl_says("is-active", LEAVE_UNIT))
                return transaction_fail(t, LEAVE_UNIT
                        " is not active, so the other hosts would not be told. Start it with systemctl start " LEAVE_UNIT);
        return 0;
}

static int undo_stop(Transaction *t, const Undo *u) {
        _cleanup_free_ char *output = NULL;

        return command_run(COMMAND("systemctl", "start", COROSYNC_UNIT), &output)
                       ? 0
                       : transaction_fail(t, "Cannot start corosync again: %s", output);
}

/* A guest may have started since the check, or another host may have entered maintenance. That host has told this one before it has
 * acknowledged this one's announcement, or has learned of it first. So at least one of the two sees the other here. */
static int check_stop(Transaction *t, const Health *h) {
        HostReply reply = {};

        if (maintenance_load(DIR_GATE).stage != MAINTENANCE_ACKNOWLEDGED)
                return transaction_fail(t,
                        "The other hosts were not told of the maintenance; journalctl -u " LEAVE_UNIT
                        " says why");
        if (host_command(&(HostCommand){ .verb = HOST_COUNT_SERVING }, SETTLE_SEC, &reply) < 0 ||
                reply.error != 0)
                return 0;
        return check_peers(t, h, strtoul(reply.text, NULL, 10));
}

/* user: for the record that the executor writes when fenced-gate announces the maintenance. */
static int expect_leave(Transaction *t, const char *user) {
        HostCommand command = { .verb = HOST_EXPECT_LEAVE };
        HostReply reply;

        COPY_STRING(command.user, user);
        if (host_command(&command, SETTLE_SEC, &reply) < 0)
                return transaction_fail(t, EXECUTOR_UNIT " does not answer; see fence-virtctl");
        return reply.error != 0 ? transaction_fail(t, "%s", reply.text) : 0;
}

static int stop_corosync(Transaction *t) {
        int r = transaction_step(t);

        if (r > 0)
                r = expect_leave(t, operator_name());
        if (r < 0)
                return r;
        r = transaction_run(t, COMMAND("systemctl", "stop", COROSYNC_UNIT));
        if (!t->dry_run)
                (void) host_command(&(HostCommand){ .verb = HOST_EXPECT_LEAVE }, SETTLE_SEC, &(HostReply){});
        return r;
}

static void warn_of_loss(Transaction *t, const Health *h) {
        size_t n_left = executor_count_hosts_up(&h->facts->executor) - 1;

        if (n_left == 1)
                report_warning(t,
                        "If %s fails meanwhile, no host is in service until a person ends this maintenance.",
                        find_peer_that_is_up(h));
        else if (2 * (n_left - 1) <= h->n_hosts)
                report_warning(t,
                        "If another host fails meanwhile, the rest are no majority. Its guests then cannot be fenced until a person ends this maintenance.");
}

static int begin_maintenance(Transaction *t, const Health *h) {
        if (facts_are_in_maintenance(h->facts) &&
                h->facts->executor.maintenance.stage == MAINTENANCE_ACKNOWLEDGED) {
                report_state(t, h->host, "is in maintenance");
                return 0;
        }
        int r = check_leaving(t, h);
        if (r >= 0)
                r = stop_corosync(t);
        if (r < 0)
                return r;
        r = t->dry_run ? 0 : check_stop(t, h);
        if (r < 0) {
                transaction_on_undo(t, (Undo){ .run = undo_stop });
                t->kept = "corosync was started again, and the host stays in service.";
                return r;
        }
        report_change(t, h->host, "is in maintenance, and starts no member");
        warn_of_loss(t, h);
        report_advice(t,
                "Any start of corosync ends that, as at a boot or in an upgrade of its package. Otherwise run: fence-virtctl maintenance --end");
        return 0;
}

static bool await_gate(uint64_t usec) {
        uint64_t deadline_usec = now_monotonic() + usec;
        WAITING_FOR(usec, "the other hosts to admit this one");

        while (!gate_is_open() && gate_is_enforced())
                if (!wait_interval(POLL_USEC, deadline_usec))
                        return false;
        (void) host_command(&(HostCommand){ .verb = HOST_SETTLED }, SETTLE_SEC, &(HostReply){});
        return true;
}

/* The hosts that do not answer, if no other does either; or NULL. The caller frees it. */
static char *find_lost_peers(void) {
        _cleanup_(health_done) Health h = {};
        char *names = NULL;

        if (health_load_executor(HEALTH_TIMEOUT_USEC, &h) < 0 || find_peer_that_is_up(&h))
                return NULL;
        for (size_t i = 1; i < h.n_hosts; i++)
                if (health_host_is_lost(&h.hosts[i]))
                        text_append(&names, " or ", h.hosts[i].name);
        return names;
}

static int await_return(Transaction *t) {
        if (await_gate(JOIN_USEC))
                return 0;
        _cleanup_free_ char *lost = find_lost_peers();
        if (!lost && await_gate(RETURN_USEC - JOIN_USEC))
                return 0;
        t->kept =
                "The maintenance has ended, and the gate opens by itself once the other hosts answer or are down.";
        if (lost)
                return transaction_fail(t,
                        "The start gate is still closed, because there is no answer from %s. For the cure, run fence-virtctl",
                        lost);
        return transaction_fail(t,
                "The start gate is still closed, because the other hosts have not admitted this one. For the cure, run fence-virtctl");
}

static int end_maintenance(Transaction *t, const Health *h) {
        bool has_left =
                h->facts->executor.backend == BACKEND_CLUSTER && !systemctl_says("is-active", COROSYNC_UNIT);
        int r = has_left ? transaction_run(t, COMMAND("systemctl", "start", COROSYNC_UNIT)) : 0;

        if (r >= 0 && !t->dry_run)
                r = await_return(t);
        if (r < 0)
                return r;
        (has_left ? report_change : report_state)(t, h->host, "is in service");
        if (has_left)
                report_advice(t,
                        "Start its guests, or move them back. A migration drops a guest's autostart, so then run virsh autostart here.");
        if (has_left && systemctl_says("is-enabled", "pacemaker.service") &&
                !systemctl_says("is-active", "pacemaker.service"))
                report_advice(t, "If Pacemaker should run on this host, run: pcs cluster start");
        return 0;
}

static int change_service(Transaction *t, bool ends) {
        if (host_was_removed())
                return transaction_fail(t,
                        "This host was removed from its site, so it has no maintenance. For the way back, run fence-virtctl");
        _cleanup_(health_done) Health h = {};
        Waiting waiting = waiting_begin(CHECK_USEC, "the states of the hosts and guests");
        int r = health_load_executor(ends ? HEALTH_TIMEOUT_USEC : CHECK_USEC, &h);

        waiting_done(&waiting);
        if (r < 0 || !h.executor_answered)
                return transaction_fail(t, EXECUTOR_UNIT " does not answer; see fence-virtctl");
        if (!backend_kind_has_peers(h.facts->executor.backend))
                return transaction_fail(t,
                        "This host is not connected to other hosts, so it has none to tell. Shut its guests down as usual");
        return ends ? end_maintenance(t, &h) : begin_maintenance(t, &h);
}

int verb_maintenance(int argc, char *argv[]) {
        Transaction t = {};
        bool ends = false;
        const Option options[] = {
                { "end", NULL, "return this host to service", .flag = &ends },
                OPTION_DRY_RUN(&t.dry_run),
                OPTION_JSON(&t.json),
                {},
        };
        const Syntax syntax = { "maintenance [--end] [OPTION...]",
                "Takes this host out of service, so that the other hosts count its guests as off and keep fencing. It refuses while\n"
                "a member runs here, and prints the commands that move it. The host keeps running.",
                options };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n > 0)
                return options_error(
                        &syntax, "maintenance takes no host. Type it on the host that it is for.");
        r = transaction_begin(&t);
        return transaction_end(&t, r < 0 ? r : change_service(&t, ends));
}
