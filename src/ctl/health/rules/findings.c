/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The problems that the executor has found, with what this host knows about their causes. */

#include "health/rules/lost-peers.h"
#include "health/rules/rules.h"
#include "health/rules/site.h"
#include "health/rules/spelling.h"

static bool is_local_uri(const char *subject) {
        return strstr(subject, ":///");
}

static ProblemKey key_for_backend(const HostFacts *f, const Finding *finding) {
        if (*finding->hint)
                return problem_key_variant(PROBLEM_BACKEND_UNREACHABLE, finding->hint);
        if (finding->daemon && finding->daemon->waits_for_hook)
                return PROBLEM_BACKEND_UNREACHABLE_HOOK;
        if (facts_backend_is_engine(f))
                return PROBLEM_BACKEND_UNREACHABLE_OVIRT;
        if (f->executor.backend == BACKEND_DELEGATE)
                return PROBLEM_BACKEND_UNREACHABLE_DELEGATE;
        return PROBLEM_BACKEND_UNREACHABLE;
}

static ProblemKey key_for_keys(const HostFacts *f, const Finding *finding) {
        ProblemKey key = problem_key_variant(PROBLEM_KEYS_DIFFER, finding->hint);

        if (key == PROBLEM_KEYS_DIFFER_MISSING &&
                site_peer_has_removed_key(f, finding->subject, finding->detail))
                return PROBLEM_KEYS_DIFFER_REMOVED;
        return key;
}

static ProblemKey key_for_down(const HostFacts *f, const Finding *finding) {
        const HealthHost *host = executor_find_peer(&f->executor, finding->subject);

        if (streq(finding->hint, "expires"))
                return PROBLEM_PEER_DOWN_EXPIRES;
        if (host && streq(host->switching, "on") && !*host->switch_error)
                return PROBLEM_PEER_DOWN_SWITCHING;
        if (host && host->state == PEER_MAINTENANCE)
                return PROBLEM_PEER_DOWN_MAINTENANCE;
        return lost_peer_has_usable_device(host) ? PROBLEM_PEER_DOWN_DEVICE : PROBLEM_PEER_DOWN;
}

static ProblemKey key_for(const HostFacts *f, const Finding *finding) {
        switch (finding->kind) {
        case PROBLEM_BACKEND_UNREACHABLE:
                return key_for_backend(f, finding);
        case PROBLEM_BACKEND_READ_ONLY:
                if (is_local_uri(finding->subject) && !unit_is_active(facts_unit(f, UNIT_CHANGE_SOCKET)))
                        return PROBLEM_BACKEND_READ_ONLY_SOCKET;
                return finding->kind;
        case PROBLEM_GROUPS_DIFFER:
                return problem_key_variant(finding->kind, finding->hint);
        case PROBLEM_HOOK_INACTIVE:
                return problem_key_variant(finding->kind, finding->detail);
        case PROBLEM_KEY_DUPLICATE:
                return streq(finding->hint, "fence_xvm") ? PROBLEM_KEY_DUPLICATE_LEGACY : finding->kind;
        case PROBLEM_KEYS_DIFFER:
                return key_for_keys(f, finding);
        case PROBLEM_NEVER_UNMATCHED:
                return *finding->hint ? PROBLEM_NEVER_UNMATCHED_MISSPELLED : finding->kind;
        case PROBLEM_PEER_DOWN:
                return key_for_down(f, finding);
        case PROBLEM_PEER_UNREACHABLE:
                return lost_peer_key(f, finding->subject);
        default:
                return finding->kind;
        }
}

/* The executor sees only a connection that fails. */
static void explain_mask(const HostFacts *f, Problem *p) {
        const char *socket = unit_names[facts_helper_socket(f)];
        _cleanup_free_ char *service = text_format("%.*s@.service", (int) strcspn(socket, "."), socket);
        const char *masked =
                f->systemd.is_helper_masked ? service : facts_if_masked(f, facts_helper_socket(f));

        if (masked)
                problem_amend(
                        p, PROBLEM_ANY_HELPER_MASKED, "unit", masked, "socket", socket, "service", service);
}

/* Gives the cure that fits the state of libvirt's units. */
static void explain_daemon(const HostFacts *f, const LibvirtDaemon *d, Problem *p) {
        _cleanup_free_ char *service = text_format("%s.service", d->name),
                            *socket = text_format("%s.socket", d->name),
                            *read_only = text_format("%s-ro.socket", d->name);
        bool runs = unit_is_active(&d->service);
        bool listens = unit_is_active(&d->socket) && unit_is_active(&d->read_only_socket);
        bool is_masked = d->service.load == UNIT_MASKED || d->socket.load == UNIT_MASKED ||
                         d->read_only_socket.load == UNIT_MASKED;

        if (!unit_exists(&d->socket))
                return;
        if (!runs && !listens)
                problem_amend(p, PROBLEM_ANY_LIBVIRT_NOT_RUNNING, "host", f->executor.host);
        problem_amend(p, listens ? PROBLEM_ANY_LIBVIRT_HANGS : PROBLEM_ANY_LIBVIRT_STOPPED, "daemon",
                d->name, "socket", socket, "read_only_socket", read_only, "masked_service",
                is_masked ? service : NULL, "running_service", runs ? service : NULL, "stopped_socket",
                unit_is_active(&d->socket) ? read_only : socket,
                d->socket.is_enabled ? "enabled_socket" : "disabled_socket", socket);
}

static void explain_libvirt(const HostFacts *f, const Finding *finding, Problem *p) {
        /* Only doctor waits long enough to tell a hang from a slow answer. */
        bool has_failed =
                p->key == PROBLEM_BACKEND_UNREACHABLE || (p->key == PROBLEM_BACKEND_TIMEOUT && f->costly);

        if (finding->daemon && finding->daemon->is_autostarting)
                problem_amend(p, PROBLEM_ANY_LIBVIRT_AUTOSTART, "host", f->executor.host);
        else if (has_failed && strstr(finding->subject, ":///session"))
                problem_amend(p, PROBLEM_ANY_LIBVIRT_SESSION);
        else if (has_failed && finding->daemon)
                explain_daemon(f, finding->daemon, p);
}

static void explain(const HostFacts *f, const Finding *finding, Problem *p) {
        switch (finding->kind) {
        case PROBLEM_BACKEND_UNREACHABLE:
                if (backend_kind_is_remote(f->executor.backend))
                        explain_mask(f, p);
                explain_libvirt(f, finding, p);
                break;
        case PROBLEM_BACKEND_TIMEOUT:
                if (backend_kind_is_remote(f->executor.backend) && !is_local_uri(finding->subject))
                        problem_amend(p, PROBLEM_ANY_PLATFORM_SLOW);
                explain_libvirt(f, finding, p);
                break;
        case PROBLEM_BACKEND_READ_ONLY:
                if (is_local_uri(finding->subject))
                        explain_mask(f, p);
                break;
        case PROBLEM_KEY_MISSING:
                spelling_explain_key(f, p);
                break;
        case PROBLEM_PEER_UNREACHABLE:
                lost_peer_explain(f, p);
                break;
        default:
                break;
        }
}

static void add_finding(const HostFacts *f, const Finding *finding, Problems *out) {
        if (finding->kind == PROBLEM_UNKNOWN) {
                (void) problem_add_unknown(out, finding->id, finding->subject, finding->detail);
                return;
        }
        Problem *p = problem_add(out, key_for(f, finding), finding->subject, "detail", finding->detail,
                "hint", finding->hint, "backend", f->executor.backend_text);
        explain(f, finding, p);
}

static void add_findings(const HostFacts *f, bool of_maintenance, Problems *out) {
        for (size_t i = 0; i < f->executor.n_findings; i++) {
                const Finding *finding = &f->executor.findings[i];

                if (finding->kind == PROBLEM_WRONG_NODE || finding->kind == PROBLEM_NODE_NOT_ADDED ||
                        finding->kind == PROBLEM_FENCING_DISABLED)
                        continue; /* see wrong-nodes.c */
                if ((key_for(f, finding) == PROBLEM_PEER_UNREACHABLE_MAINTENANCE) == of_maintenance)
                        add_finding(f, finding, out);
        }
}

/* No loss is resolved without a majority, so a host in maintenance comes first. But a lost host that runs must return in any case, and
 * that restores the majority too. */
void judge_findings(const HostFacts *f, const HealthMember *members, Problems *out) {
        bool maintenance_is_first = !lost_peers_include_running_one(f);

        add_findings(f, maintenance_is_first, out);
        add_findings(f, !maintenance_is_first, out);
}
