/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Replaces fenced-worker in the executor's tests, and hangs, dies, stops or misbehaves on demand. The URI selects the
 * mode: fake:good, fake:other (has "elsewhere" instead of vm1..vm5), fake:down, fake:silent or fake:broken. A directory
 * may follow ("fake:good:/tmp/x"): the file "acts" there gets a line for each ACT that took effect, and the backend is
 * unreachable while the file "down" exists. Each PING adds a line to "pings". Targets:
 *
 *   vm1..vm4 run, vm5 is off; their UUIDs end in the number; vm4 and vm5 have the label "red" if labels are requested
 *   hang     never answers; die: kills itself; stop: stops itself; ambiguous...: is reported as ambiguous
 *   slow     (UUID ends in 9) ACT starts, then waits for the file "go" in the directory
 *   waiting  (UUID ends in 8) ACT waits for "go" before it requests the grant
 *   mortal   (UUID ends in 7) the first worker that acts on it dies after the grant
 *   (UUID ends in 6) the first worker that acts on it dies before it requests the grant
 *   (UUID ends in d) like slow, but says that it waits for the disk vdb
 *   vnetN is a port of vmN with a filter, tapN one without; vm3 has the MAC address of fake-kernel.c
 *   crashed  (UUID ends in c) has just stopped */

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>

#include "ipc/worker-protocol.h"

#define UUID_BASE "00000000-0000-4000-8000-00000000000"

static const char *uri, *directory;

static const struct {
        const char *name;
        char last;
        PowerState power;
        const char *labels;
} domains[] = {
        { "vm1", '1', POWER_ON },
        { "vm2", '2', POWER_ON },
        { "vm3", '3', POWER_ON },
        { "vm4", '4', POWER_ON, "red" },
        { "vm5", '5', POWER_OFF, "red" },
        { "mortal", '7', POWER_ON },
        { "waiting", '8', POWER_ON },
        { "slow", '9', POWER_ON },
};

static bool is_meant(size_t i, const char *target) {
        char uuid[WORKER_UUID_SIZE];

        (void) snprintf(uuid, sizeof(uuid), UUID_BASE "%c", domains[i].last);
        return strcmp(domains[i].name, target) == 0 || strcmp(uuid, target) == 0;
}

static void set_labels(const WorkerJob *j, size_t i, char ret[static WORKER_LABELS_SIZE]) {
        if (j->flags & WORKER_JOB_LABELS && domains[i].labels)
                (void) snprintf(ret, WORKER_LABELS_SIZE, "%s", domains[i].labels);
}

static void send_bytes(const void *p, size_t size) {
        if (send(WORKER_FD, p, size, MSG_NOSIGNAL) != (ssize_t) size)
                exit(0);
}

static void send_event(const WorkerEvent *e) {
        if (ipc_send(WORKER_FD, IPC_WORKER_EVENT, e, sizeof(*e), 0) < 0)
                exit(0);
}

static WorkerEvent event_for(const WorkerJob *j, WorkerEventKind kind, WorkerResult result) {
        return (WorkerEvent){ .kind = kind, .job = j->kind, .result = result, .id = j->id };
}

/* Exits with the executor, which may have died before prctl(). */
[[noreturn]] static void hang(void) {
        char byte;

        while (recv(WORKER_FD, &byte, 1, 0) > 0)
                ;
        exit(0);
}

static void wait_for_go(void) {
        char path[512];

        (void) snprintf(path, sizeof(path), "%s/go", directory);
        while (access(path, F_OK) < 0)
                (void) nanosleep(&(struct timespec){ .tv_nsec = 5 * 1000 * 1000 }, NULL);
}

/* Appends a line to a file in the directory. Returns true if the file already existed. */
static bool append_line(const char *name, const WorkerJob *j) {
        char path[512];
        bool before;

        if (!directory)
                return false;
        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
        before = access(path, F_OK) >= 0;
        FILE *f = fopen(path, "ae");
        if (f) {
                (void) fprintf(f, "%s %s\n", action_to_string((Action) j->request.action), j->request.uuid);
                (void) fclose(f);
        }
        return before;
}

static void resolve(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_NOT_FOUND);
        bool other = strncmp(uri, "fake:other", 10) == 0;

        if (strcmp(j->target, "hang") == 0)
                hang();
        if (strcmp(j->target, "die") == 0)
                (void) raise(SIGKILL);
        if (strcmp(j->target, "stop") == 0)
                (void) raise(SIGSTOP);
        if (strncmp(j->target, "ambiguous", 9) == 0)
                e.result = WORKER_AMBIGUOUS;
        for (size_t i = 0; !other && i < ELEMENTSOF(domains); i++)
                if (is_meant(i, j->target)) {
                        e.result = WORKER_FOUND;
                        e.power = domains[i].power;
                        (void) snprintf(e.name, sizeof(e.name), "%s", domains[i].name);
                        (void) snprintf(e.uuid, sizeof(e.uuid), UUID_BASE "%c", domains[i].last);
                        set_labels(j, i, e.labels);
                }
        if (strcmp(j->target, "crashed") == 0)
                e = (WorkerEvent){ .kind = WORKER_EVENT_RESULT,
                        .job = j->kind,
                        .result = WORKER_FOUND,
                        .id = j->id,
                        .power = POWER_OFF,
                        .name = "crashed",
                        .uuid = UUID_BASE "c",
                        .resolve.has_just_stopped = true };
        if (other && strcmp(j->target, "elsewhere") == 0) {
                e.result = WORKER_FOUND;
                e.power = POWER_ON;
                (void) snprintf(e.name, sizeof(e.name), "elsewhere");
                (void) snprintf(e.uuid, sizeof(e.uuid), UUID_BASE "e");
        }
        send_event(&e);
}

static bool ask(const WorkerJob *j, WorkerEventKind kind) {
        const WorkerEvent e = event_for(j, kind, WORKER_FAILED);
        WorkerGrant grant;

        send_event(&e);
        if (ipc_recv(WORKER_FD, IPC_WORKER_GRANT, &grant, sizeof(grant), 0) < 0)
                exit(0);
        return grant.id == j->id && (kind != WORKER_EVENT_DEAD || grant.restart != RESTART_UNWANTED);
}

static void act(const WorkerJob *j) {
        WorkerEvent e = event_for(
                j, WORKER_EVENT_RESULT, j->request.action == ACTION_ON ? WORKER_ON : WORKER_OFF_PROVEN);
        char last = j->request.uuid[35];

        if (last == '8')
                wait_for_go();
        if (last == '6' && !append_line("died", j))
                (void) raise(SIGKILL);
        if (!ask(j, WORKER_EVENT_READY))
                exit(1);
        if (last == 'd') {
                WorkerEvent waiting = event_for(j, WORKER_EVENT_WAITING, WORKER_FAILED);

                (void) snprintf(waiting.message, sizeof(waiting.message), "A write may still reach vdb");
                send_event(&waiting);
        }
        if (last == '9' || last == 'd')
                wait_for_go();
        if (last == '7' && !append_line("died", j))
                (void) raise(SIGKILL);
        (void) append_line("acts", j);
        if (j->request.action == ACTION_REBOOT && ask(j, WORKER_EVENT_DEAD))
                e.result = WORKER_REBOOTED;
        (void) snprintf(e.act.proof, sizeof(e.act.proof), "fake");
        send_event(&e);
}

static void list(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_OK);

        e.n_records = ELEMENTSOF(domains);
        send_event(&e);
        for (size_t i = 0; i < ELEMENTSOF(domains); i++) {
                WorkerRecord r = { .state = domains[i].power == POWER_ON ? 1 : 5 };

                (void) snprintf(r.name, sizeof(r.name), "%s", domains[i].name);
                (void) snprintf(r.uuid, sizeof(r.uuid), UUID_BASE "%c", domains[i].last);
                set_labels(j, i, r.labels);
                send_bytes(&r, sizeof(r));
        }
}

/* Domain vmN owns a socket path that ends in "vmN.sock", regardless of the process, and the CID N+2. */
static void identify(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_NOT_FOUND);
        const char *name = strrchr(j->target, '/');
        char expected[32];

        (void) snprintf(e.message, sizeof(e.message), "it is no domain of ours");
        for (size_t i = 0; i < ELEMENTSOF(domains); i++) {
                (void) snprintf(expected, sizeof(expected), "/%s.sock", domains[i].name);
                bool is_it = j->kind == WORKER_JOB_IDENTIFY_CID ? j->subject == i + 3
                                                                : name && strcmp(name, expected) == 0;
                if (!is_it || domains[i].power != POWER_ON)
                        continue;
                e.result = WORKER_FOUND;
                e.power = POWER_ON;
                e.message[0] = 0;
                (void) snprintf(e.name, sizeof(e.name), "%s", domains[i].name);
                (void) snprintf(e.uuid, sizeof(e.uuid), UUID_BASE "%c", domains[i].last);
                set_labels(j, i, e.labels);
        }
        send_event(&e);
}

static bool is_down(void) {
        char path[512];

        (void) snprintf(path, sizeof(path), "%s/down", directory ? directory : "/nonexistent");
        return strncmp(uri, "fake:down", 9) == 0 || access(path, F_OK) >= 0;
}

static void identify_port(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_NOT_FOUND);
        unsigned i = j->kind == WORKER_JOB_IDENTIFY_MAC && strcmp(j->target, "525400010203") == 0 ? 3 : 0;

        (void) snprintf(e.message, sizeof(e.message), "it is no domain of ours");
        if ((i > 0 || sscanf(j->target, "vnet%u", &i) == 1 || sscanf(j->target, "tap%u", &i) == 1) &&
                i >= 1 && i <= 4) {
                e.result = WORKER_FOUND;
                e.power = POWER_ON;
                (void) snprintf(e.name, sizeof(e.name), "vm%u", i);
                (void) snprintf(e.uuid, sizeof(e.uuid), UUID_BASE "%u", i);
        }
        send_event(&e);
}

static void list_ports(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_OK);

        e.n_records = 4;
        send_event(&e);
        for (unsigned i = 1; i <= 4; i++) {
                WorkerRecord r = {};

                (void) snprintf(r.name, sizeof(r.name), "vm%u", i);
                (void) snprintf(r.uuid, sizeof(r.uuid), UUID_BASE "%u", i);
                (void) snprintf(r.port, sizeof(r.port), i == 2 ? "tap%u" : "vnet%u", i);
                send_bytes(&r, sizeof(r));
        }
}

static void serve(const WorkerJob *j) {
        WorkerEvent e = event_for(j, WORKER_EVENT_RESULT, WORKER_OK);

        if (j->kind == WORKER_JOB_PING)
                (void) append_line("pings", j);
        if (j->kind == WORKER_JOB_RESOLVE)
                (void) append_line("lookups", j);
        if (strncmp(uri, "fake:silent", 11) == 0)
                hang();
        if (strncmp(uri, "fake:broken", 11) == 0) {
                e.kind = _WORKER_EVENT_MAX;
                send_event(&e);
        } else if (is_down()) {
                e.result = WORKER_UNREACHABLE;
                (void) snprintf(e.message, sizeof(e.message), "it is down");
                send_event(&e);
        } else if (j->kind == WORKER_JOB_RESOLVE)
                resolve(j);
        else if (j->kind == WORKER_JOB_ACT)
                act(j);
        else if (j->kind == WORKER_JOB_LIST)
                list(j);
        else if (j->kind == WORKER_JOB_IDENTIFY_PROCESS || j->kind == WORKER_JOB_IDENTIFY_CID)
                identify(j);
        else if (j->kind == WORKER_JOB_IDENTIFY_PORT || j->kind == WORKER_JOB_IDENTIFY_MAC)
                identify_port(j);
        else if (j->kind == WORKER_JOB_LIST_PORTS)
                list_ports(j);
        else
                send_event(&e);
}

int main(int argc, char *argv[]) {
        WorkerJob j;

        (void) prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (argc != 2 || strncmp(argv[1], "--uri=", 6) != 0)
                return 1;
        uri = argv[1] + 6;
        directory = strchr(uri, '/');
        for (bool warm = false; ipc_recv(WORKER_FD, IPC_WORKER_JOB, &j, sizeof(j), 0) == 0; warm = true) {
                if (warm && strcmp(j.target, "stop-if-warm") == 0)
                        (void) raise(SIGSTOP);
                serve(&j);
        }
        return 0;
}
