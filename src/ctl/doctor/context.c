/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/context.h"

#include <stdio.h>
#include <string.h>

#define SYSTEMD_NAME "org.freedesktop.systemd1"

#define PROBE_TIMEOUT_USEC (10 * USEC_PER_SEC)
#define CALL_TIMEOUT_USEC  (3 * USEC_PER_SEC)

bool doctor_wants_group(const Doctor *d, const char *group) {
        return !d->group || strcmp(d->group, group) == 0;
}

const HealthMember *doctor_find_member(const Doctor *d, const char *word) {
        for (size_t i = 0; *word && i < d->health.n_members; i++) {
                const HealthMember *m = &d->health.members[i];

                if (doctor_wants_group(d, m->group) &&
                        (strcmp(m->name, word) == 0 || strcmp(m->uuid, word) == 0))
                        return m;
        }
        return NULL;
}

size_t doctor_group_size(const Doctor *d, size_t first) {
        const HealthMember *members = d->health.members;
        size_t end = first;

        while (end < d->health.n_members && strcmp(members[end].group, members[first].group) == 0)
                end++;
        return end - first;
}

static bool is_member(const char *uuid, const void *userdata) {
        return doctor_find_member(userdata, uuid);
}

static bool libvirt_is_down(const Doctor *d) {
        for (size_t i = 0; i < d->health.problems.n; i++) {
                const Problem *p = d->health.problems.list[i];

                if (strcmp(p->id, "backend-unreachable") == 0 && strcmp(p->subject, "qemu:///system") == 0)
                        return true;
        }
        return false;
}

/* If systemd or the bus hangs, each further call would wait for its timeout. */
static sd_bus *connect_to_systemd(void) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = NULL;

        if (sd_bus_open_system(&bus) < 0 || sd_bus_set_method_call_timeout(bus, CALL_TIMEOUT_USEC) < 0)
                return NULL;
        for (uint64_t end = now_monotonic() + CALL_TIMEOUT_USEC; sd_bus_is_ready(bus) <= 0;) {
                int r = sd_bus_process(bus, NULL);
                uint64_t now = now_monotonic();

                if (r < 0 || now >= end || (r == 0 && sd_bus_wait(bus, end - now) < 0))
                        return NULL;
        }
        int r = sd_bus_call_method(
                bus, SYSTEMD_NAME, "/", "org.freedesktop.DBus.Peer", "Ping", NULL, NULL, "");
        return r < 0 ? NULL : TAKE(bus, NULL);
}

int doctor_load(Doctor *d, const char *group) {
        *d = (Doctor){ .group = group };
        if (geteuid() != 0)
                return -EACCES;
        int r = health_load(DOCTOR_MODEL_TIMEOUT_USEC, &d->health);
        if (r < 0)
                return r;
        (void) group_files_load(GROUP_FILES_DIR, &d->groups); /* the check of the configuration reports it */
        if (d->health.n_members > 0 && !libvirt_is_down(d))
                d->domains = domain_probe(PROBE_TIMEOUT_USEC, is_member, d);
        (void) history_open(&d->history);
        d->bus = connect_to_systemd();
        return 0;
}

void doctor_done(Doctor *d) {
        problems_done(&d->checks);
        domain_probe_free(d->domains);
        history_free(d->history);
        sd_bus_close_unref(d->bus);
        group_files_done(&d->groups);
        health_done(&d->health);
}

Problem *doctor_find_problem(const Doctor *d, const char *id) {
        for (size_t i = 0; i < d->health.problems.n; i++)
                if (strcmp(d->health.problems.list[i]->id, id) == 0)
                        return d->health.problems.list[i];
        return NULL;
}

void doctor_drop_problem(Doctor *d, const char *id) {
        problems_remove(&d->health.problems, doctor_find_problem(d, id));
}

void doctor_clear_commands(Problem *p) {
        while (p->n_commands > 0)
                free(p->commands[--p->n_commands]);
}

Severity doctor_severity(const Doctor *d) {
        return d->health.ready ? SEVERITY_WARN : SEVERITY_FAIL;
}

/* NULL without a bus. */
static char *unit_path(const Doctor *d, const char *unit) {
        char *path = NULL;

        return d->bus && sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit, &path) >= 0 ? path
                                                                                                : NULL;
}

static char *property(const Doctor *d, const char *path, const char *name) {
        char *value = NULL;

        if (path)
                (void) sd_bus_get_property_string(
                        d->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Unit", name, NULL, &value);
        return value ? value : must(strdup(""));
}

DoctorUnit doctor_unit(const Doctor *d, const char *unit) {
        _cleanup_free_ char *path = unit_path(d, unit), *load = property(d, path, "LoadState"),
                            *active = property(d, path, "ActiveState"),
                            *file = property(d, path, "UnitFileState");
        DoctorUnit u = {
                .exists = *load && strcmp(load, "not-found") != 0,
                .masked = strcmp(load, "masked") == 0,
                .enabled = strcmp(file, "enabled") == 0,
                .active = strcmp(active, "active") == 0 || strcmp(active, "reloading") == 0,
                .failed = strcmp(active, "failed") == 0,
        };

        if (u.active)
                (void) sd_bus_get_property_trivial(d->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Unit",
                        "ActiveEnterTimestamp", NULL, 't', &u.active_since_usec);
        return u;
}

void doctor_start_unit(const Doctor *d, Problem *p, const char *unit) {
        if (doctor_unit(d, unit).masked)
                problem_command(p, "systemctl unmask %s", unit);
        problem_command(p, "systemctl start %s", unit);
}

bool doctor_socket_address(const Doctor *d, const char *unit, char ret_address[static DOCTOR_ADDRESS_SIZE],
        unsigned *ret_port) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        _cleanup_free_ char *path = unit_path(d, unit);
        const char *type, *address, *reason;

        if (!path ||
                sd_bus_get_property(d->bus, SYSTEMD_NAME, path, SYSTEMD_NAME ".Socket", "Listen", NULL,
                        &reply, "a(ss)") < 0 ||
                sd_bus_message_enter_container(reply, 'a', "(ss)") < 0)
                return false;
        while (sd_bus_message_read(reply, "(ss)", &type, &address) > 0) {
                const char *colon = strrchr(address, ':');

                if (colon && strchr("[0123456789", *address) &&
                        conf_parse_unsigned(colon + 1, ret_port, &reason) >= 0) {
                        (void) snprintf(
                                ret_address, DOCTOR_ADDRESS_SIZE, "%.*s", (int) (colon - address), address);
                        return true;
                }
        }
        return false;
}
