/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks the files of the backends that log in elsewhere, and gives the cure for the errors that they report. */

#include "doctor/checks.h"

#include <string.h>
#include <sys/stat.h>

/* The first row whose text is in the summary applies. */
static const struct {
        const char *backend, *error, *cure;
} cures[] = {
        { "amqp", "refused the login",
                "correct User=, Password= or the virtual host of Url= in " AMQP_CONF
                ", then restart fence-virt-amqp" },
        { "amqp", "verification",
                "set CaFile= in " AMQP_CONF
                " to the CA of the broker, and use the name of its certificate in Url=. Then restart fence-virt-amqp" },
        { "amqp", "broker cannot be reached",
                "start the broker. If it runs, check Url= and CaFile= in " AMQP_CONF
                ", and the firewall of its host" },
        { "amqp", "failed on the broker",
                "give the user its permissions on the broker, as in fenced-amqp(8)" },
        { "amqp", "fail authentication",
                "make " AMQP_KEY
                " and Hosts= identical on all hosts, and run systemctl reload fence-virt-exec on each" },
        { "cluster", "fail authentication",
                "make /etc/corosync/authkey identical on all hosts, and run systemctl restart fence-virt-exec on each" },
        { "ovirt", "Login to the engine",
                "correct User= and Password= in " MANAGER_CONF ", then run " RELOAD_COMMAND },
        { "ovirt", "certificate",
                "set CaFile= in " MANAGER_CONF
                " to the CA of the engine, and use the name of its certificate in Url=. Then run " RELOAD_COMMAND },
        { "ovirt", "Cannot query engine",
                "start the engine. If it runs, check Url= in " MANAGER_CONF
                ", name resolution and the firewall" },
};

static void refine(const char *backend, Problem *p) {
        for (size_t i = 0; i < ELEMENTSOF(cures); i++)
                if (strcmp(backend, cures[i].backend) == 0 && strcasestr(p->summary, cures[i].error)) {
                        problem_cure(p, "%s", cures[i].cure);
                        doctor_clear_commands(p);
                        return;
                }
}

static void check_mode(Doctor *d, const char *path) {
        struct stat st;

        if (stat(path, &st) < 0 || !(st.st_mode & (S_IRWXG | S_IRWXO)))
                return;
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "password-exposed", path,
                "%s can be accessed by other users", path);
        problem_cause(p, "it is the place for passwords, but has mode %04o", st.st_mode & 07777);
        problem_command(p, "chmod 0600 %s", path);
        problem_command(p, RELOAD_COMMAND);
}

void doctor_check_remote(Doctor *d) {
        const char *backend = strcmp(d->health.backend, "rhevm") == 0 ? "ovirt" : d->health.backend;

        check_mode(d, MANAGER_CONF);
        check_mode(d, DELEGATE_CONF);
        check_mode(d, AMQP_CONF);
        check_mode(d, POWER_CONF);
        for (size_t i = 0; i < d->health.problems.n; i++)
                if (strstr(d->health.problems.list[i]->id, "-unreachable"))
                        refine(backend, d->health.problems.list[i]);
}
