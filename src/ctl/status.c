/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl status: shows readiness, the active listeners, and the group members with their recent activity. */

#include "history.h"
#include "log.h"
#include "names.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>
#include <systemd/sd-bus.h>

typedef struct Member {
        char *group, *name;
        bool is_here, on;
        char requested[AGO_SIZE], fenced[AGO_SIZE];
} Member;

typedef struct Members {
        Member *list; /* sorted by group and name */
        size_t n;
} Members;

static void members_done(Members *m) {
        for (size_t i = 0; i < m->n; i++) {
                free(m->list[i].group);
                free(m->list[i].name);
        }
        free(m->list);
}

/* Returns NULL if the query fails. The caller frees the result. */
static char *unit_property(sd_bus *bus, const char *unit, const char *interface, const char *property) {
        _cleanup_free_ char *path = NULL;
        char *value = NULL;

        if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit, &path) >= 0)
                (void) sd_bus_get_property_string(
                        bus, "org.freedesktop.systemd1", path, interface, property, NULL, &value);
        return value;
}

static char *state_of(sd_bus *bus, const char *unit) {
        return unit_property(bus, unit, "org.freedesktop.systemd1.Unit", "ActiveState");
}

static bool show_executor(sd_bus *bus, bool *ret_degraded) {
        _cleanup_free_ char *state = state_of(bus, EXECUTOR_UNIT),
                            *text = unit_property(
                                    bus, EXECUTOR_UNIT, "org.freedesktop.systemd1.Service", "StatusText");
        bool ready = state && strcmp(state, "active") == 0,
             explained = text && strncmp(text, STATUS_NOT_READY, strlen(STATUS_NOT_READY)) == 0;

        if (ready || explained)
                (void) puts(text ? text : "");
        else
                printf(STATUS_NOT_READY EXECUTOR_UNIT
                        " is %s. For details, run: systemctl status " EXECUTOR_UNIT "\n",
                        state ? state : "unknown");
        *ret_degraded = has_peer_socket() && (!text || strncmp(text, "Ready", strlen("Ready")) != 0);
        return ready;
}

static bool show_listeners(sd_bus *bus) {
        static const struct {
                const char *unit, *transport;
        } listeners[] = {
                { "fence-virt-listen@serial.socket", "serial" },
                { "fence-virt-listen@vsock.socket", "vsock" },
                { "fence-virt-listen@tcp.socket", "tcp" },
                { "fence-virt-listen@multicast.socket", "multicast" },
                { "fence-virt-cluster.socket", "corosync" },
                { "fence-virt-amqp.socket", "AMQP" },
        };
        unsigned n = 0;

        for (size_t i = 0; i < ELEMENTSOF(listeners); i++) {
                _cleanup_free_ char *state = state_of(bus, listeners[i].unit);

                if (state && strcmp(state, "active") == 0)
                        printf("%s%s", n++ == 0 ? "Accepting requests over " : ", ", listeners[i].transport);
        }
        (void) puts(n > 0 ? "."
                          : "No listener is active. For channels, run: "
                            "systemctl enable --now fence-virt-listen@serial.socket");
        return n > 0;
}

static void load_history(sd_journal *journal, const char *uuid, Member *m) {
        char requested[80], fenced[80];

        (void) snprintf(requested, sizeof(requested), "FENCE_SOURCE_UUID=%s", uuid);
        (void) snprintf(fenced, sizeof(fenced), "FENCE_TARGET_UUID=%s", uuid);
        history_find_last(journal, (const char *const[]){ requested, NULL }, m->requested);
        history_find_last(journal,
                (const char *const[]){ fenced, "FENCE_RESULT=off-proven", "FENCE_RESULT=rebooted", NULL },
                m->fenced);
}

static int add_member(
        Members *all, sd_journal *journal, const char *group, const char *name, const char *uuid, bool on) {
        Member *list = reallocarray(all->list, all->n + 1, sizeof(*list));

        if (!list)
                return -ENOMEM;
        all->list = list;
        Member *m = &list[all->n++];
        *m = (Member){ .group = strdup(group),
                .name = strdup(name),
                .is_here = *uuid,
                .on = on,
                .requested = "-",
                .fenced = "-" };
        if (!m->group || !m->name)
                return -ENOMEM;
        if (*uuid)
                load_history(journal, uuid, m);
        return 0;
}

static int compare(const void *a, const void *b) {
        const Member *x = a, *y = b;
        int r = strcmp(x->group, y->group);

        return r != 0 ? r : strcmp(x->name, y->name);
}

static int read_members(sd_bus_message *reply, sd_journal *journal, Members *all) {
        const char *group, *name, *uuid;
        int on, r = sd_bus_message_enter_container(reply, 'a', "(sssb)");

        while (r >= 0 && (r = sd_bus_message_read(reply, "(sssb)", &group, &name, &uuid, &on)) > 0)
                r = add_member(all, journal, group, name, uuid, on);
        if (r >= 0 && all->n > 0)
                qsort(all->list, all->n, sizeof(*all->list), compare);
        return r;
}

static void print_members(const Members *all) {
        size_t group = strlen("GROUP"), name = strlen("DOMAIN");

        for (size_t i = 0; i < all->n; i++) {
                group = strlen(all->list[i].group) > group ? strlen(all->list[i].group) : group;
                name = strlen(all->list[i].name) > name ? strlen(all->list[i].name) : name;
        }
        if (all->n > 0)
                printf("\n%-*s  %-*s  %-8s  %-11s  %s\n", (int) group, "GROUP", (int) name, "DOMAIN",
                        "STATE", "LAST ASKED", "LAST FENCED");
        for (size_t i = 0; i < all->n; i++) {
                const Member *m = &all->list[i];

                printf("%-*s  %-*s  %-8s  %-11s  %s\n", (int) group, m->group, (int) name, m->name,
                        !m->is_here ? "not here"
                        : m->on     ? "on"
                                    : "off",
                        m->requested, m->fenced);
        }
}

static int show_members(sd_bus *bus) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        _cleanup_(sd_bus_error_free) sd_bus_error error = SD_BUS_ERROR_NULL;
        _cleanup_(members_done) Members all = {};
        sd_journal *journal = NULL;

        int r = sd_bus_call_method(
                bus, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE, "ListMembers", &error, &reply, "");
        if (r < 0) {
                log_error("Failed to list group members: %s", error.message ? error.message : "");
                return r;
        }
        r = sd_journal_open(&journal, SD_JOURNAL_LOCAL_ONLY);
        if (r >= 0)
                r = read_members(reply, journal, &all);
        sd_journal_close(journal);
        if (r < 0)
                return log_error_errno(r, "Failed to show group members: %m");
        print_members(&all);
        return 0;
}

int verb_status(int argc, char *argv[]) {
        _cleanup_(sd_bus_flush_close_unrefp) sd_bus *bus = NULL;

        if (argc > 1) {
                log_error("status takes no arguments.");
                return EXIT_USAGE;
        }
        int r = sd_bus_open_system(&bus);
        if (r < 0) {
                log_error_errno(r, "Failed to connect to the system bus: %m");
                return EXIT_FAILURE;
        }
        bool degraded, ready = show_executor(bus, &degraded), listening = show_listeners(bus);
        return ready && show_members(bus) >= 0 && listening && !degraded ? EXIT_SUCCESS : EXIT_FAILURE;
}
