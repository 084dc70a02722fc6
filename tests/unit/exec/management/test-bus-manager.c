/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The management interface, on a private D-Bus daemon. tests/lab/explain covers polkit. */

#include <spawn.h>
#include <sys/wait.h>

#include "bus-fixture.h"
#include "management/bus-manager.h"
#include "management/explain.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

typedef struct System {
        Fixture *f;
        BusManager *manager;
        char path[64], address[80];
        pid_t daemon;
        sd_bus *client;
} System;

typedef struct Explained {
        bool done;
        int allowed;
        char error[128], group[64], reason[320], name[64], uuid[40];
} Explained;

static void bus_down(System *s) {
        cr_assert_eq(kill(s->daemon, SIGKILL), 0);
        cr_assert_eq(waitpid(s->daemon, NULL, 0), s->daemon);
        (void) unlink(s->path);
}

static System set_up(void) {
        System s = { .f = fixture() };

        (void) snprintf(s.path, sizeof(s.path), "%s/system", s.f->directory);
        (void) snprintf(s.address, sizeof(s.address), "unix:path=%s", s.path);
        cr_assert_eq(setenv("DBUS_SYSTEM_BUS_ADDRESS", s.address, true), 0);
        cr_assert_eq(bus_manager_new(&s.f->manager->view, &s.f->manager->guests.trials, &s.manager), 0);
        return s;
}

static void tear_down(System *s) {
        bus_manager_free(s->manager);
        sd_bus_flush_close_unref(s->client);
        bus_down(s);
        fixture_end(s->f);
}

static int on_explained(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        Explained *e = userdata;
        const char *group, *reason, *name, *uuid;

        e->done = true;
        if (sd_bus_message_is_method_error(m, NULL)) {
                (void) snprintf(e->error, sizeof(e->error), "%s", sd_bus_message_get_error(m)->name);
                return 0;
        }
        cr_assert_geq(sd_bus_message_read(m, "bssss", &e->allowed, &group, &reason, &name, &uuid), 0);
        (void) snprintf(e->group, sizeof(e->group), "%s", group);
        (void) snprintf(e->reason, sizeof(e->reason), "%s", reason);
        (void) snprintf(e->name, sizeof(e->name), "%s", name);
        (void) snprintf(e->uuid, sizeof(e->uuid), "%s", uuid);
        return 0;
}

static void send_explain(
        System *s, const char *requester, const char *action, const char *target, Explained *e) {
        *e = (Explained){};
        cr_assert_geq(sd_bus_call_method_async(s->client, NULL, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                              "Explain", on_explained, e, "sss", requester, action, target),
                0);
}

static Explained ask_why(System *s, const char *requester, const char *action, const char *target) {
        Explained e;

        send_explain(s, requester, action, target, &e);
        loop_until(s->f->event, e.done);
        return e;
}

/* Waits until the interface answers. */
static void wait_for_it(System *s) {
        Explained e = { .error = "not yet" };

        for (uint64_t end = now_monotonic() + LOOP_LIMIT_USEC; e.error[0] && now_monotonic() < end;)
                e = ask_why(s, "", "monitor", "");
        cr_assert_str_empty(e.error);
}

/* Starts the bus, and waits for the interface. */
static void bus_up(System *s) {
        char address[96];
        char *argv[] = { (char *) "dbus-daemon", (char *) "--session", (char *) "--nofork",
                (char *) "--nopidfile", address, NULL };

        (void) snprintf(address, sizeof(address), "--address=%s", s->address);
        cr_assert_eq(posix_spawnp(&s->daemon, argv[0], NULL, NULL, argv, environ), 0);
        cr_assert_geq(sd_bus_new(&s->client), 0);
        cr_assert_geq(sd_bus_set_address(s->client, s->address), 0);
        cr_assert_geq(sd_bus_set_bus_client(s->client, true), 0);
        cr_assert_geq(sd_bus_set_watch_bind(s->client, true), 0);
        cr_assert_geq(sd_bus_start(s->client), 0);
        cr_assert_geq(sd_bus_attach_event(s->client, s->f->event, 0), 0);
        loop_until(s->f->event, sd_bus_is_ready(s->client) > 0);
        wait_for_it(s);
}

Test(bus_manager, explains_what_would_become_of_a_request) {
        static const struct {
                const char *requester, *action, *target;
                bool allowed;
                const char *group, *reason, *name, *uuid;
        } table[] = {
                { "key:web", "off", "vm1", true, "web", "group web allows off", "vm1", VM("1") },
                { "key:web", "off", VM("1"), true, "web", "group web allows off", "vm1", VM("1") },
                { "key:web", "off", "vm3", false, "", "vm3 is not in any of the requester's groups", "vm3",
                        VM("3") },
                { "key:web", "off", "nosuch", false, "", "nosuch is not in any of the requester's groups",
                        "", "" },
                { "key:web", "off", "ambiguous", true, "web", "several domains match this target", "", "" },
                { "key:web", "list", "", true, "web", "group web allows list to its members", "", "" },
                { "key:web", "list", "vm1", true, "web", "group web allows list", "vm1", VM("1") },
                { "key:web", "monitor", "", true, "web", "group web allows off to its members", "", "" },
                { "key:no 10.0.0.1", "off", "vm1", false, "",
                        "10.0.0.1 with key:no is not a source of any group", "", "" },
                { "cid:3", "off", "vm1", false, "", "the requester has neither a key nor a verified domain",
                        "", "" },
                { VM("2"), "off", "vm1", true, "web", "group web allows off", "vm1",
                        VM("1") }, /* a member by its name */
                { VM("3"), "off", "vm1", false, "", "vm3 is not a source of any group", "", "" },
                { VM("f"), "off", "vm1", false, "", VM("f") " is not a source of any group", "", "" },
        };
        System s = set_up();

        bus_up(&s);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Explained e = ask_why(&s, table[i].requester, table[i].action, table[i].target);

                cr_expect_str_empty(e.error, "row %zu", i);
                cr_expect_eq(e.allowed, table[i].allowed, "row %zu", i);
                cr_expect_str_eq(e.group, table[i].group, "row %zu", i);
                cr_expect_str_eq(e.reason, table[i].reason, "row %zu", i);
                cr_expect_str_eq(e.name, table[i].name, "row %zu", i);
                cr_expect_str_eq(e.uuid, table[i].uuid, "row %zu", i);
        }
        cr_expect_eq(n_acts(s.f), 0);
        cr_expect_eq(s.f->n_audit, 0);
        cr_expect_null(location_cache_find(&s.f->manager->dispatcher.backends.locations, "vm1"));
        tear_down(&s);
}

static int on_details(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        const char *requester[3], *target[3];
        int never;

        cr_assert_geq(sd_bus_message_skip(m, "bssss"), 0);
        cr_assert_gt(sd_bus_message_read(m, "b(sss)(sss)", &never, &requester[0], &requester[1],
                             &requester[2], &target[0], &target[1], &target[2]),
                0);
        (void) snprintf(userdata, 512, "%d %s|%s|%s %s|%s|%s", never, requester[0], requester[1],
                requester[2], target[0], target[1], target[2]);
        return 0;
}

Test(bus_manager, the_details_have_the_domains_as_they_were_matched) {
        static const char *const rows[][3] = {
                { VM("4"), "vm1", "0 vm4|" VM("4") "|red vm1|" VM("1") "|" },
                { "key:web", "vm4", "1 || vm4|" VM("4") "|red" },
                { "key:web", "nosuch", "0 || nosuch||" },
                { "key:no", "vm4", "0 || ||" },
        };
        System s = set_up();

        write_file(s.f->groups, "web.conf", "[Group]\nMembers=metadata:red vm1\nSources=key:web\n", 0600);
        set_conf(s.f, "[Policy]\nNever=vm4\n");
        bus_up(&s);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char text[512] = "";

                cr_assert_geq(
                        sd_bus_call_method_async(s.client, NULL, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                                "ExplainDetails", on_details, text, "sss", rows[i][0], "off", rows[i][1]),
                        0);
                loop_until(s.f->event, text[0]);
                cr_expect_str_eq(text, rows[i][2]);
        }
        tear_down(&s);
}

static int on_members(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        const char *group, *name, *uuid;
        char *text = userdata;
        size_t n = 0;
        int on;

        if (sd_bus_message_is_method_error(m, NULL))
                n = (size_t) snprintf(text, 512, "%s", sd_bus_message_get_error(m)->name);
        else {
                cr_assert_geq(sd_bus_message_enter_container(m, 'a', "(sssb)"), 0);
                while (sd_bus_message_read(m, "(sssb)", &group, &name, &uuid, &on) > 0)
                        n += (size_t) snprintf(text + n, 512 - n, "%s %s %s %s, ", group, name,
                                *uuid ? uuid + strlen(uuid) - 1 : "-", on ? "on" : "off");
        }
        text[n] = '.'; /* marks the reply as received */
        return 0;
}

static void list_members(System *s, char text[static 512]) {
        memset(text, 0, 512);
        cr_assert_geq(sd_bus_call_method_async(s->client, NULL, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                              "ListMembers", on_members, text, ""),
                0);
        loop_until(s->f->event, strchr(text, '.'));
}

Test(bus_manager, lists_the_members_of_groups_by_name_and_label) {
        System s = set_up();
        char text[512];

        write_file(s.f->groups, "db.conf", "[Group]\nMembers=vm4 nosuch\n", 0600);
        write_file(s.f->groups, "web.conf", "[Group]\nMembers=metadata:red vm1\n", 0600);
        cr_assert_eq(load_conf(s.f, &(ConfError){}), 0);
        bus_up(&s);
        list_members(&s, text);
        cr_expect_str_eq(text, "web vm1 1 on, db vm4 4 on, web vm4 4 on, web vm5 5 off, db nosuch - off, .");
        write_file(s.f->directory, "down", "", 0600);
        list_members(&s, text);
        cr_expect(strstr(text, BUS_ERROR_UNREACHED), "%s", text);
        tear_down(&s);
}

Test(bus_manager, refuses_what_no_request_could_be) {
        static const char *const bad[][3] = {
                { "web", "off", "vm1" },
                { "key:web", "explode", "vm1" },
                { "key:web", "off", "" },
                { "key:web", "monitor", "vm1" },
                { "key:web", "off", "vm1\n" },
                { "key:web", "off", "0123456789012345678901234567890123456789012345678901234567890123" },
        };
        System s = set_up();

        bus_up(&s);
        for (size_t i = 0; i < ELEMENTSOF(bad); i++) {
                Explained e = ask_why(&s, bad[i][0], bad[i][1], bad[i][2]);

                cr_expect_str_eq(e.error, SD_BUS_ERROR_INVALID_ARGS, "row %zu", i);
        }
        tear_down(&s);
}

Test(bus_manager, is_bounded_and_fencing_goes_on_beside_it) {
        Explained e[EXPLAINS_MAX], more;
        System s = set_up();

        write_file(s.f->groups, "web.conf", "[Group]\nMembers=hang vm1\nSources=key:web\n", 0600);
        cr_assert_eq(load_conf(s.f, &(ConfError){}), 0);
        bus_up(&s);
        for (size_t i = 0; i < ELEMENTSOF(e); i++) {
                send_explain(&s, "key:web", "off", "hang", &e[i]);
                (void) ask_why(&s, "", "monitor", ""); /* so the call before is authorized */
        }
        more = ask_why(&s, "", "monitor", "");
        cr_expect_str_eq(more.error, BUS_ERROR_BUSY);
        cr_expect_eq(request(s.f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
        tear_down(&s);
}

Test(bus_manager, comes_with_the_bus_and_comes_back_with_it) {
        System s = set_up();

        cr_expect_eq(request(s.f, ACTION_OFF, "vm1"), REPLY_SUCCESS, "there is no bus");
        bus_up(&s);

        sd_bus_flush_close_unref(s.client);
        bus_down(&s);
        cr_expect_eq(request(s.f, ACTION_OFF, "vm2"), REPLY_SUCCESS, "the bus is gone");
        bus_up(&s);

        cr_assert_eq(kill(s.daemon, SIGSTOP), 0);
        cr_expect_eq(request(s.f, ACTION_REBOOT, "vm1"), REPLY_SUCCESS, "the bus is stopped");
        cr_assert_eq(kill(s.daemon, SIGCONT), 0);
        wait_for_it(&s);
        tear_down(&s);
}

/* Appends each entry of an array of string structs as a line. */
static void read_lines(sd_bus_message *m, const char *fields, FILE *f) {
        char signature[32];

        (void) snprintf(signature, sizeof(signature), "(%s)", fields);
        cr_assert_gt(sd_bus_message_enter_container(m, 'a', signature), 0);
        while (sd_bus_message_enter_container(m, 'r', fields) > 0) {
                for (const char *value; sd_bus_message_read(m, "s", &value) > 0;)
                        (void) fprintf(f, "%s|", value);
                (void) fputc('\n', f);
                cr_assert_geq(sd_bus_message_exit_container(m), 0);
        }
        cr_assert_geq(sd_bus_message_exit_container(m), 0);
}

typedef struct HealthText {
        bool done;
        char text[4096]; /* members and findings, or the name of the error */
} HealthText;

static int on_health(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        HealthText *h = userdata;
        FILE *f = fmemopen(h->text, sizeof(h->text), "w");

        if (sd_bus_message_is_method_error(m, NULL))
                (void) fputs(sd_bus_message_get_error(m)->name, f);
        else {
                cr_assert_geq(sd_bus_message_skip(m, "a{ss}a(ss)a(sbb)"), 0);
                read_lines(m, "sssssssssss", f);
                read_lines(m, "ssss", f);
        }
        cr_assert_eq(fclose(f), 0);
        h->done = true;
        return 0;
}

static void send_health(System *s, uint64_t timeout_usec, HealthText *h) {
        *h = (HealthText){};
        cr_assert_geq(sd_bus_call_method_async(s->client, NULL, MANAGER_NAME, BUS_PATH, MANAGER_INTERFACE,
                              "GetHealth", on_health, h, "t", timeout_usec),
                0);
}

Test(bus_manager, reports_the_health_of_each_member) {
        static const char *const lines[] = {
                "web|vm1|" VM("1") "|",
                "|on|no|no|unknown|denied|vm1 is protected by Never=||\n",
                "web|vm4|" VM("4") "|",
                "|on|yes|yes|unknown||||\n",
                "|off|yes|yes|unknown||||\n",
                "web|metadata:blue|||absent|no|no|unknown|absent|||\n",
                "web|slwo|||absent|no|no|unknown|absent||slow|\n",
                "key-missing|wbe|web|web|\n",
                "never-unmatched|Mortal||mortal|\n",
        };
        System s = set_up();
        HealthText h;

        write_file(s.f->groups, "web.conf",
                "[Group]\nMembers=vm1 slwo metadata:red metadata:blue\nSources=key:wbe\n", 0600);
        set_conf(s.f, "[Policy]\nNever=vm1 Mortal\n");
        bus_up(&s);
        send_health(&s, LOOP_LIMIT_USEC / 2, &h);
        loop_until(s.f->event, h.done);
        for (size_t i = 0; i < ELEMENTSOF(lines); i++)
                cr_expect(strstr(h.text, lines[i]), "no %s in %s", lines[i], h.text);
        cr_expect_null(strstr(h.text, "metadata:red"));
        cr_expect_eq(n_acts(s.f), 0);
        cr_expect_eq(s.f->n_audit, 0);
        send_health(&s, 0, &h);
        loop_until(s.f->event, h.done);
        cr_expect_str_eq(h.text, SD_BUS_ERROR_INVALID_ARGS);
        tear_down(&s);
}

Test(bus_manager, health_checks_of_a_hung_backend_are_limited_and_do_not_block_fencing) {
        System s = set_up();
        HealthText h[SURVEYS_MAX + 1];

        set_conf(s.f, "[Libvirt]\nURI=fake:silent\n");
        bus_up(&s);
        send_health(&s, 100 * USEC_PER_MSEC, h);
        loop_until(s.f->event, h->done);
        cr_expect(strstr(h->text, "|fake:silent|"), "a finding names the backend: %s", h->text);
        for (size_t i = 0; i < ELEMENTSOF(h); i++)
                send_health(&s, 60 * USEC_PER_SEC, &h[i]);
        loop_until(s.f->event, h[SURVEYS_MAX].done);
        cr_expect_str_eq(h[SURVEYS_MAX].text, BUS_ERROR_BUSY);
        cr_expect_eq(request(s.f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
        cr_expect_not(h->done);
        tear_down(&s);
}
