/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/lost-peers.h"
#include "util/output.h"

/* By then, corosync or the broker has noticed a loss, and systemd has restarted an executor that hangs. */
#define NOTICE_USEC (60 * USEC_PER_SEC)

/* fenced-amqp tells systemd why it has no connection. */
static ProblemKey key_for_broker(const HostFacts *f) {
        switch (facts_unit(f, UNIT_AMQP_SERVICE)->error) {
        case EACCES:
                return PROBLEM_PEER_UNREACHABLE_BROKER_LOGIN;
        case EKEYREJECTED:
                return PROBLEM_PEER_UNREACHABLE_BROKER_CERTIFICATE;
        case EHOSTUNREACH:
                return PROBLEM_PEER_UNREACHABLE_BROKER_CONNECTION;
        case EPERM:
                return PROBLEM_PEER_UNREACHABLE_BROKER_PERMISSION;
        default:
                return PROBLEM_PEER_UNREACHABLE;
        }
}

ProblemKey lost_peer_key(const HostFacts *f, const char *name) {
        const HealthHost *host = executor_find_peer(&f->executor, name);

        if (host && health_host_is_up(host))
                return PROBLEM_PEER_UNREACHABLE_BACKEND;
        /* Its messages arrive, so the broker is not at fault. The executor's hint has the cure. */
        if (host && host->silence == SILENCE_INCOMPATIBLE)
                return PROBLEM_PEER_UNREACHABLE;
        if (host && host->silence == SILENCE_NO_EXECUTOR)
                return PROBLEM_PEER_UNREACHABLE_NO_EXECUTOR;
        if (host && host->silence == SILENCE_MAINTENANCE)
                return PROBLEM_PEER_UNREACHABLE_MAINTENANCE;
        return f->executor.backend == BACKEND_AMQP ? key_for_broker(f) : PROBLEM_PEER_UNREACHABLE;
}

bool lost_peer_is_unexplained(const HostFacts *f, const HealthHost *host) {
        if (!health_host_is_lost(host) || host->silence == SILENCE_WRONG_KEY ||
                host->silence == SILENCE_INCOMPATIBLE || host->silence == SILENCE_OWN_TRANSPORT)
                return false;
        return executor_find_finding(&f->executor, PROBLEM_PEER_UNREACHABLE, host->name) &&
               lost_peer_key(f, host->name) == PROBLEM_PEER_UNREACHABLE;
}

static ProblemKey key_for_probe(const LostPeer *peer) {
        if (peer->arrival == ARRIVAL_DROPPED)
                return PROBLEM_PEER_UNREACHABLE_BLOCKED;
        if (peer->arrival == ARRIVAL_PASSED)
                return PROBLEM_PEER_UNREACHABLE_ONE_WAY;
        if (!peer->evidence)
                return PROBLEM_UNKNOWN;
        return peer->was_listened_to ? PROBLEM_PEER_UNREACHABLE_NO_COROSYNC
                                     : PROBLEM_PEER_UNREACHABLE_RUNNING;
}

bool lost_peers_include_running_one(const HostFacts *f) {
        for (size_t i = 0; i < f->cluster.n_lost; i++)
                if (key_for_probe(&f->cluster.lost[i]) != PROBLEM_UNKNOWN)
                        return true;
        return false;
}

static bool has_waited_too_long(const HostFacts *f, const HealthHost *host) {
        for (size_t i = 0; i < f->executor.n_waiting; i++)
                if (streq(f->executor.waiting[i].backend, host->name) &&
                        f->executor.waiting[i].since_usec + NOTICE_USEC < f->now_usec)
                        return true;
        return false;
}

/* By the outlook that the table of the hosts prints. A person acts only if nothing else will. */
static ProblemKey key_for_outlook(const HostFacts *f, const HealthHost *host) {
        if (host->silence == SILENCE_CONNECTED)
                return has_waited_too_long(f, host) ? PROBLEM_PEER_UNREACHABLE_STUCK
                                                    : PROBLEM_PEER_UNREACHABLE_CONNECTED;
        if (host->silence == SILENCE_ANSWERS)
                return PROBLEM_PEER_UNREACHABLE_RUNNING;
        if (host->silence != SILENCE_SILENT && host->silence != SILENCE_HAS_POWER)
                return PROBLEM_UNKNOWN;
        if (host->if_lost == IF_LOST_PACEMAKER)
                return PROBLEM_PEER_UNREACHABLE_PACEMAKER;
        if (*host->switching && !*host->switch_error)
                return PROBLEM_PEER_UNREACHABLE_SWITCHING;
        if (host->if_lost == IF_LOST_POWER_OFF && !*host->switch_error)
                return PROBLEM_PEER_UNREACHABLE_POWER_OFF;
        return host->silence == SILENCE_HAS_POWER ? PROBLEM_PEER_UNREACHABLE_HAS_POWER
                                                  : PROBLEM_PEER_UNREACHABLE_SILENT;
}

bool lost_peer_has_usable_device(const HealthHost *host) {
        if (!host || *host->switch_error || host->has_device_failed)
                return false;
        for (size_t i = 0; i < host->n_devices; i++)
                if (host->devices[i].state != POWER_DEVICE_FAILING &&
                        host->devices[i].state != POWER_DEVICE_DISABLED)
                        return true;
        return false;
}

/* An outlet says nothing about a hang, but can end it. Without a majority, power-off is refused, and its "off" would not count. */
static bool can_switch_off(const HostFacts *f, const HealthHost *host) {
        return executor_has_majority(&f->executor) && lost_peer_has_usable_device(host);
}

/* Without corosync's membership, power-off takes an answer to the probe for a sign of service. */
static const char *options_of_power_off(const HostFacts *f, const HealthHost *host) {
        return f->executor.backend == BACKEND_AMQP && host && host->silence == SILENCE_ANSWERS ? " --force"
                                                                                               : "";
}

/* What to do on a host that does not hang after all. NULL if it certainly does not, or no person is needed. */
static char *format_check(const Problem *p) {
        switch (p->key) {
        case PROBLEM_PEER_UNREACHABLE_HAS_POWER:
        case PROBLEM_PEER_UNREACHABLE_STAYS_ON:
        case PROBLEM_PEER_UNREACHABLE_SILENT:
        case PROBLEM_PEER_UNREACHABLE_NO_EVIDENCE:
                return text_format(
                        "if you can log in to %s, repair the network between the hosts", p->subject);
        case PROBLEM_PEER_UNREACHABLE_RUNNING:
        case PROBLEM_PEER_UNREACHABLE_NO_COROSYNC:
                return text_format(
                        "the kernel of %s runs. If you can log in, see its own status", p->subject);
        default:
                return NULL;
        }
}

void lost_peer_explain(const HostFacts *f, Problem *p) {
        const HealthHost *host = executor_find_peer(&f->executor, p->subject);
        _cleanup_free_ char *word = shell_quote(p->subject),
                            *how = can_switch_off(f, host)
                                           ? text_format(" with \"fence-virtctl host %s power-off%s\"", word,
                                                     options_of_power_off(f, host))
                                           : NULL;

        if (p->key == PROBLEM_PEER_UNREACHABLE && host && key_for_outlook(f, host) != PROBLEM_UNKNOWN)
                problem_amend(p, key_for_outlook(f, host), "host", f->executor.host, "how", how, "evidence",
                        "it answers the probe");
        if (host && host->if_lost == IF_LOST_NEEDS_PERSON && *host->why) {
                if (p->key == PROBLEM_PEER_UNREACHABLE_SILENT)
                        problem_amend(p, PROBLEM_PEER_UNREACHABLE_NO_EVIDENCE, "reason", host->why);
                else if (p->key == PROBLEM_PEER_UNREACHABLE_HAS_POWER)
                        problem_amend(p, PROBLEM_PEER_UNREACHABLE_STAYS_ON, "reason", host->why);
        }
        for (size_t i = 0; i < f->cluster.n_lost; i++) {
                const LostPeer *peer = &f->cluster.lost[i];
                ProblemKey key = key_for_probe(peer);

                if (streq(peer->name, p->subject) && key != PROBLEM_UNKNOWN)
                        problem_amend(p, key, "port", DECIMAL(f->cluster.port), "host", f->executor.host,
                                "evidence", peer->evidence, "how", how);
        }
        _cleanup_free_ char *check = format_check(p);
        if (check && how)
                problem_amend(
                        p, PROBLEM_ANY_HANG_DEVICE, "check", check, "force", options_of_power_off(f, host));
        else if (check)
                problem_amend(p, PROBLEM_ANY_HANG_BY_HAND, "check", check);
}
