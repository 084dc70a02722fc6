/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The causes and cures of the problems of this host, its backends and its peers. */

#include "health-private.h"

#define RELOAD "systemctl reload " EXECUTOR_UNIT
/* A host has only one of the two daemons, and systemctl tolerates a missing unit only in a pattern. */
#define RELOAD_LIBVIRT "systemctl try-reload-or-restart 'libvirtd*.service' 'virtqemud*.service'"

static void add_not_running(Health *h) {
        const HealthStorage *s = h->storage;
        Problem *p;

        if (starts_with(s->status, STATUS_NOT_READY)) {
                p = problem_add(&h->problems, SEVERITY_FAIL, "executor-not-running", EXECUTOR_UNIT, "%s",
                        s->status + strlen(STATUS_NOT_READY));
                problem_cause(p, "the executor cannot start with this configuration");
                problem_cure(p, "correct it, then restart the executor");
        } else {
                p = problem_add(&h->problems, SEVERITY_FAIL, "executor-not-running", EXECUTOR_UNIT,
                        EXECUTOR_UNIT " is %s. For details, run: systemctl status " EXECUTOR_UNIT,
                        s->unit_state);
                problem_cause(p, "it was never started, was stopped, or has failed");
                problem_cure(p, "start it");
        }
        problem_command(p, "systemctl restart " EXECUTOR_UNIT);
}

void health_add_executor_problem(Health *h, int bus_error) {
        const HealthStorage *s = h->storage;
        const sd_bus_error *e = &s->health.error;
        bool absent =
                sd_bus_error_has_names(e, SD_BUS_ERROR_SERVICE_UNKNOWN, SD_BUS_ERROR_NAME_HAS_NO_OWNER);
        Problem *p;

        if (!s->units.message) {
                p = problem_add(&h->problems, SEVERITY_FAIL, "executor-not-running", EXECUTOR_UNIT,
                        "the state of " EXECUTOR_UNIT " is unknown, because the system bus does not answer");
                problem_cause(p, "%s",
                        bus_error < 0 ? strerror(-bus_error) : "neither systemd nor the executor replied");
                problem_cure(p, "see systemctl status dbus.service. Fencing may still work");
                return;
        }
        if (absent && !streq(s->unit_state, "active")) {
                add_not_running(h);
                return;
        }
        p = problem_add(&h->problems, SEVERITY_FAIL, "executor-not-answering", EXECUTOR_UNIT,
                EXECUTOR_UNIT " does not answer on the system bus");
        if (sd_bus_error_has_name(e, BUS_ERROR_BUSY)) {
                problem_cause(p, "too many health checks are in progress");
                problem_cure(p, "try again");
                return;
        }
        problem_cause(p, "%s",
                absent ? "it cannot own the name " MANAGER_NAME
                : sd_bus_error_has_name(e, SD_BUS_ERROR_UNKNOWN_METHOD)
                        ? "it was not restarted after an upgrade"
                : e->message ? e->message
                             : "no reply arrived in time");
        problem_cure(p, "restart it");
        if (absent)
                problem_command(p, "systemctl reload dbus.service");
        problem_command(p, "systemctl restart " EXECUTOR_UNIT);
}

void health_add_listener_problem(Health *h) {
        Problem *p;

        if (h->knows_transports && h->n_transports == 0) {
                p = problem_add(&h->problems, SEVERITY_FAIL, "no-listener", "", "no listener is active");
                problem_cause(p, "no socket unit accepts the requests of guests");
                problem_cure(p,
                        "enable the socket of the guests' transport: serial (for channels), vsock, tcp or multicast");
                problem_command(p, "systemctl enable --now fence-virt-listen@serial.socket");
        } else if (!h->knows_transports && h->executor_answered) {
                p = problem_add(&h->problems, SEVERITY_FAIL, "no-listener", "",
                        "the state of the listeners is unknown");
                problem_cause(p, "systemd does not answer");
                problem_cure(p, "see journalctl _PID=1");
        }
}

/* Each of these adds the problem for one kind of finding. */

static void add_rejected(Health *h, const Finding *f) {
        Problem *p =
                problem_add(&h->problems, SEVERITY_FAIL, f->id, "", "the old configuration is in force");

        problem_cause(p, "%s", f->detail);
        problem_cure(p, "correct the file, then reload");
        problem_command(p, RELOAD);
}

static void add_outdated(Health *h, const Finding *f) {
        Problem *p = problem_add(
                &h->problems, SEVERITY_FAIL, f->id, "", "the files have changed since they were loaded");

        problem_cause(p, "a file in " CONFDIR " was edited without a reload");
        problem_cure(p, "reload");
        problem_command(p, RELOAD);
}

static void add_no_groups(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_FAIL, f->id, "", "no group is configured");

        problem_cause(p, GROUP_FILES_DIR " has no file NAME.conf, so every request is denied");
        problem_cure(p, "name the guests that may fence each other: fence-virtctl add GROUP DOMAIN...");
}

static void add_no_domains(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_FAIL, f->id, "", "there is no domain to fence");

        problem_cause(p, "the backend %s shows no domain that the policy covers", h->backend);
        problem_cure(p, "define the guests, or correct Members=, Backend= or URI=");
}

static void add_no_keys(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_WARN, f->id, "", "there is no key");

        h->storage->has_keys = false;
        problem_cause(p, "requests over TCP and multicast are rejected without one");
        problem_cure(p,
                "if guests use them, create a key and copy it to the guests: fence-virtctl key new default");
}

static void add_key_missing(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_FAIL, f->id, f->subject,
                "group %s names key:%s, but there is no such key", f->detail, f->subject);

        problem_cause(p, "the keys of this host are: %s", f->hint);
        problem_cure(p,
                "correct Sources= in " GROUP_FILES_DIR "/%s.conf, or copy the key to " CONFDIR
                "/keys; then reload",
                f->detail);
}

static void add_never(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_WARN, f->id, f->subject,
                "Never=%s protects nothing%s%s%s", f->subject, f->hint[0] ? ". Did you mean " : "", f->hint,
                f->hint[0] ? "?" : "");

        problem_cause(p, "no domain has that name, UUID or label");
        problem_cure(p, "correct or remove the entry in " CONFDIR "/fence-virt.conf, then reload");
}

static void add_labels(Health *h, const Finding *f) {
        Problem *p =
                problem_add(&h->problems, SEVERITY_WARN, f->id, f->subject, "%s: %s", f->subject, f->detail);

        problem_cause(p, "Members=metadata: may miss this domain, and any Never=metadata: protects it");
        problem_cure(p, "correct its labels; see METADATA in fence-virt-groups(5)");
}

static void add_unreachable(Health *h, const Finding *f) {
        Problem *p =
                problem_add(&h->problems, SEVERITY_FAIL, f->id, f->subject, "%s: %s", f->subject, f->detail);
        bool is_engine = streq(h->backend, "ovirt") || streq(h->backend, "rhevm");

        problem_cause(p, "%s", f->detail);
        problem_cure(p, "%s",
                is_engine ? "check the engine, and its address and account in " MANAGER_CONF
                : streq(h->backend, "delegate")
                        ? "check the platform, and the agent's options in " DELEGATE_CONF
                        : "start or restart libvirt's daemon; fence-virtctl doctor names the unit");
}

static void add_timeout(Health *h, const Finding *f) {
        Problem *p = problem_add(
                &h->problems, SEVERITY_FAIL, f->id, f->subject, "%s did not answer in time", f->subject);

        problem_cause(p, "it hangs or is slow, so the state of its domains is unknown");
        problem_cure(p, "to tell which, wait longer: fence-virtctl status --timeout=30");
}

static void add_read_only(Health *h, const Finding *f) {
        Problem *p = problem_add(
                &h->problems, SEVERITY_FAIL, f->id, f->subject, "%s cannot stop a domain", f->subject);

        problem_cause(p, "%s", f->detail);
        problem_cure(p, "give fenced-change(8) access to libvirt on that host");
        if (strstr(f->detail, "fence-virt-change.socket") && strstr(f->subject, ":///"))
                problem_command(p, "systemctl restart fence-virt-change.socket");
}

/* The remedy is no command: declaring a running host down corrupts data. */
static void add_peer_unreachable(Health *h, const Finding *f) {
        Problem *p =
                problem_add(&h->problems, SEVERITY_FAIL, f->id, f->subject, "%s: %s", f->subject, f->detail);

        problem_cause(p,
                "no domain that may run on %s can be confirmed off until that host answers or is down",
                f->subject);
        problem_cure(p, "%s", f->hint);
}

static void add_peer_down(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_WARN, f->id, f->subject,
                "%s is down, and its guests count as off", f->subject);

        problem_cause(p, "%s", f->detail);
        problem_cure(p, "start the host again; it rejoins by itself");
}

static void add_peer_warning(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_WARN, f->id, f->subject,
                "a failure of %s may need a manual confirmation", f->subject);

        problem_cause(p, "%s", f->detail);
        problem_cure(p, "remove that cause, or be prepared to run: fence-virtctl host NAME off");
}

static void add_groups_differ(Health *h, const Finding *f) {
        bool additional = streq(f->hint, "additional"), harmless = additional || streq(f->hint, "unused");
        Problem *p;

        if (additional)
                p = problem_add(&h->problems, SEVERITY_WARN, f->id, f->subject,
                        "%s has groups that this host lacks", f->subject);
        else
                p = problem_add(&h->problems, harmless ? SEVERITY_WARN : SEVERITY_FAIL, f->id, f->subject,
                        "group %s %s on %s", f->detail,
                        streq(f->hint, "different") ? "differs" : "is missing", f->subject);
        problem_cause(p, "the host of the requester and the host of the target must both allow a request");
        problem_cure(p, "make " GROUP_FILES_DIR "/%s.conf the same on both hosts, then reload on both",
                additional ? "*" : f->detail);
}

static void add_gate_closed(Health *h, const Finding *f) {
        Problem *p = problem_add(&h->problems, SEVERITY_FAIL, f->id, f->subject,
                "the start gate is closed, so fenced guests cannot be started here");

        problem_cause(p, "%s", f->detail);
        problem_cure(p,
                "it opens when the other hosts answer or are down; see fence-virtctl host and fenced-gate(8)");
}

void health_add_hook_problem(Problems *problems, HookState state) {
        Problem *p = problem_add(problems, SEVERITY_WARN, "hook-inactive", HOOK_SCRIPT_PATH,
                "the libvirt hook is inactive: migrations are not recorded, and there is no start gate");

        switch (state) {
        case HOOK_MISSING:
                problem_cause(p, HOOK_SCRIPT_PATH ", " HOOK_DAEMON_SCRIPT_PATH " or " HOOK_PROGRAM_PATH
                                                  " is missing");
                problem_cure(p, "reinstall the package");
                break;
        case HOOK_NOT_EXECUTABLE:
                problem_cause(p, "a file of the hook is not executable");
                problem_cure(p, "correct its mode, then reload libvirt. Domains keep running");
                problem_command(
                        p, "chmod 0755 " HOOK_SCRIPT_PATH " " HOOK_DAEMON_SCRIPT_PATH " " HOOK_PROGRAM_PATH);
                problem_command(p, RELOAD_LIBVIRT);
                break;
        case HOOK_NO_POLICY:
                problem_cause(p,
                        "SELinux is active without the policy of fence-virt. If it is enforcing, no channel connects either");
                problem_cure(p, "install fence-virt-selinux; see fence-virt-selinux(7)");
                break;
        case HOOK_NOT_LOADED:
                problem_cause(p,
                        "the running libvirt daemon has not called the hook since that was installed or changed");
                problem_cure(p, "reload libvirt. Domains keep running");
                problem_command(p, RELOAD_LIBVIRT);
                break;
        default:
                problem_cause(p, HOOK_WATCH_UNIT " does not report the state of the hook");
                problem_cure(p, "restart it. If that fails, see journalctl -u " HOOK_WATCH_UNIT);
                problem_command(p, "systemctl unmask " HOOK_WATCH_UNIT);
                problem_command(p, "systemctl restart " HOOK_WATCH_UNIT);
        }
}

static void add_hook_inactive(Health *h, const Finding *f) {
        health_add_hook_problem(&h->problems, hook_state_from_string(f->detail));
}

static void add_not_saved(Health *h, const Finding *f) {
        Problem *p = problem_add(
                &h->problems, SEVERITY_WARN, f->id, f->subject, "the host states cannot be written to disk");

        problem_cause(p, STATE_DIR " is full, read-only or stalled; see journalctl -u " EXECUTOR_UNIT);
        problem_cure(p, "make it writable, or repair its storage");
}

void health_add_finding(Health *h, const Finding *f) {
        static const struct {
                const char *id;
                void (*add)(Health *h, const Finding *f);
        } kinds[] = {
                { "configuration-rejected", add_rejected },
                { "configuration-outdated", add_outdated },
                { "no-groups", add_no_groups },
                { "no-domains", add_no_domains },
                { "no-keys", add_no_keys },
                { "key-missing", add_key_missing },
                { "never-unmatched", add_never },
                { "labels-invalid", add_labels },
                { "backend-unreachable", add_unreachable },
                { "backend-timeout", add_timeout },
                { "backend-read-only", add_read_only },
                { "peer-unreachable", add_peer_unreachable },
                { "peer-down", add_peer_down },
                { "peer-warning", add_peer_warning },
                { "groups-differ", add_groups_differ },
                { "gate-closed", add_gate_closed },
                { "hook-inactive", add_hook_inactive },
                { "states-not-saved", add_not_saved },
        };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (streq(f->id, kinds[i].id)) {
                        kinds[i].add(h, f);
                        return;
                }
        /* from a newer executor */
        problem_cause(
                problem_add(&h->problems, SEVERITY_FAIL, f->id, f->subject, "%s %s", f->id, f->subject),
                "%s", f->detail);
}
