/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What fenced-delegate concludes from each kind of agent. No agent is run: subprocess_run() models fencing.py. */

#include <criterion/criterion.h>

#include "agents/agent-run.h"
#include "basic/file-io.h"
#include "basic/subprocess.h"
#include "basic/wait.h"
#include "delegate.h"
#include "scratch.h"

TestSuite(proof, .init = scratch_set_up, .fini = scratch_tear_down);

/* DOZING is suspended just before the agent's "off" action looks at it. UNKILLABLE runs, and "off" leaves it IN_SHUTDOWN. */
typedef enum State { RUNNING, STOPPED, SUSPENDED, DOZING, UNKILLABLE, IN_SHUTDOWN } State;

static State machine;
static const char *listing = "";

static unsigned off_sec, n_off_failures; /* how long each "off" action takes, and how many fail first */
static unsigned status_sec, request_sec = 60;
static unsigned n_starts, n_start_refusals; /* the "on" actions so far, and how many fail first */
static unsigned start_sec; /* from an "on" action until the machine runs */
static unsigned
        late_stop_sec; /* if set: the "off" action times out, and the machine stops so long after its beginning */
static time_t start_due, stop_due; /* 0: none is in progress */
static uint64_t off_allowed_usec; /* of the last "off" action */
static char last_input[256];
static time_t clock_sec = 1000;

int test_clock(clockid_t clock, struct timespec *ret) __asm__("__wrap_clock_gettime");

/* Advances by itself, so that loops reach their deadline. */
int test_clock(clockid_t clock, struct timespec *ret) {
        static long msec;

        msec++;
        *ret = (struct timespec){ .tv_sec = clock_sec + msec / 1000, .tv_nsec = msec % 1000 * 1000000 };
        return 0;
}

void test_sleep(uint64_t usec) __asm__("__wrap_sleep_usec");
bool test_wait(uint64_t interval_usec, uint64_t deadline_usec) __asm__("__wrap_wait_interval");

void test_sleep(uint64_t usec) {
        clock_sec += (time_t) ((usec + USEC_PER_SEC - 1) / USEC_PER_SEC);
}

bool test_wait(uint64_t interval_usec, uint64_t deadline_usec) {
        if (now_monotonic() >= deadline_usec)
                return false;
        test_sleep(interval_usec);
        return true;
}

static int answer(Subprocess *r, const char *output, int status) {
        r->output = strdup(output);
        return status;
}

static int start(Subprocess *r) {
        if (++n_starts <= n_start_refusals)
                return answer(r, "", 1);
        time_t allowed_sec = (time_t) (usec_until(r->deadline_usec) / USEC_PER_SEC);
        if (start_sec > allowed_sec) {
                start_due = start_due ?: clock_sec + start_sec;
                clock_sec += allowed_sec;
                return -ETIMEDOUT;
        }
        clock_sec += start_sec;
        machine = RUNNING;
        return answer(r, "Success: Powered ON\n", 0);
}

static void finish_tasks(void) {
        if (stop_due > 0 && clock_sec >= stop_due) {
                stop_due = 0;
                machine = STOPPED;
        }
        if (start_due > 0 && clock_sec >= start_due) {
                start_due = 0;
                machine = RUNNING;
        }
}

int subprocess_run(Subprocess *r) {
        finish_tasks();
        COPY_STRING(last_input, r->input);
        if (strstr(r->input, "action=status\n"))
                clock_sec += status_sec;
        if (strstr(r->input, NONEXISTENT_PLUG))
                return answer(r, "", 1);
        if (strstr(r->input, "action=status\n"))
                return machine == RUNNING || machine == DOZING || machine == UNKILLABLE
                               ? answer(r, "Status: ON\n", 0)
                               : answer(r, "Status: OFF\n", 2);
        if (strstr(r->input, "action=on\n"))
                return start(r);
        if (!strstr(r->input, "action=off\n"))
                return answer(r, listing, 0);
        off_allowed_usec = r->deadline_usec - now_monotonic();
        if (late_stop_sec > 0) {
                stop_due = stop_due ?: clock_sec + late_stop_sec;
                clock_sec += (time_t) (off_allowed_usec / USEC_PER_SEC) + 1;
                return -ETIMEDOUT;
        }
        clock_sec += off_sec;
        if (n_off_failures > 0) {
                n_off_failures--;
                return answer(r, "", 1);
        }
        if (machine == UNKILLABLE) {
                machine = IN_SHUTDOWN;
                return answer(r, "Success: Powered OFF\n", 0);
        }
        if (machine == DOZING)
                machine = SUSPENDED;
        if (machine != RUNNING)
                return answer(r, "Success: Already OFF\n", 0);
        machine = STOPPED;
        return answer(r, "Success: Powered OFF\n", 0);
}

void subprocess_done(Subprocess *r) {
        free(TAKE(r->output, NULL));
}

static int discard(const struct iovec *fields, int n, void *userdata) {
        return 0;
}

/* Each call configures a machine without a history. */
static Delegate *configure(const char *agent) {
        static unsigned n_machines;
        char text[256];
        void *state;

        (void) snprintf(text, sizeof(text), "[Delegate]\nAgent=%s\nOnlyHost=yes\nDomain=web%u=101\n", agent,
                n_machines++);
        scratch_write_text("delegate.conf", text);
        cr_assert_eq(setenv("RUNTIME_DIRECTORY", scratch, 1), 0);
        cr_assert_eq(backend_delegate.open(scratch, &state), 0);
        Delegate *d = state;
        cr_assert(d->map, "%s: %s", agent, d->conf_error.message);
        return d;
}

static Job run(Delegate *d, WorkerJobKind kind, Action action) {
        static uint8_t n_jobs;
        _cleanup_(audit_freep) Audit *audit = NULL;
        Job j = { .fd = -1,
                .input = { .kind = kind, .deadline_usec = now_monotonic() + request_sec * USEC_PER_SEC } };

        cr_assert_eq(audit_new(discard, NULL, &audit), 0);
        n_jobs++;
        j.audit = audit;
        j.input.request = (FenceRequest){ .id = { n_jobs },
                .idempotency_key = { n_jobs },
                .action = action,
                .deadline_usec = j.input.deadline_usec,
                .received_usec = now_boottime() };
        memcpy(j.input.request.uuid, d->map->machines->uuid, DOMAIN_UUID_SIZE);
        memcpy(j.input.target, d->map->machines->name, DOMAIN_NAME_SIZE);
        backend_delegate.run(d, &j);
        j.audit = NULL;
        return j;
}

#define TRUSTED "\nTrustOff=yes"

Test(proof, off_succeeds_only_with_proof_and_a_lookup_predicts_it) {
        static const struct {
                const char *agent;
                State before;
                PowerState lookup;
                Action action;
                WorkerResult result;
                State after;
                const char *distrust; /* in the lookup's message, and in that of a failure */
        } rows[] = {
                { "fence_xenapi", RUNNING, POWER_ON, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
                { "fence_xenapi", STOPPED, POWER_OFF, ACTION_OFF, WORKER_ALREADY_OFF, STOPPED },
                { "fence_virsh", RUNNING, POWER_ON, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED, "saved" },
                { "fence_virsh", RUNNING, POWER_ON, ACTION_REBOOT, WORKER_REBOOTED, RUNNING, "saved" },
                { "fence_virsh", SUSPENDED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, SUSPENDED, "saved" },
                { "fence_virsh", SUSPENDED, POWER_UNKNOWN, ACTION_REBOOT, WORKER_FAILED, SUSPENDED,
                        "saved" },
                { "fence_virsh", DOZING, POWER_ON, ACTION_OFF, WORKER_FAILED, SUSPENDED, "saved" },
                { "fence_virsh", DOZING, POWER_ON, ACTION_REBOOT, WORKER_FAILED, SUSPENDED, "saved" },
                { "fence_virsh", STOPPED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, STOPPED,
                        "TrustOff=yes" },
                { "fence_virsh", STOPPED, POWER_UNKNOWN, ACTION_ON, WORKER_ON, RUNNING, "saved" },
                { "fence_virsh" TRUSTED, STOPPED, POWER_OFF, ACTION_OFF, WORKER_ALREADY_OFF, STOPPED },
                { "fence_pve", SUSPENDED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, SUSPENDED,
                        "hibernated" },
                { "fence_vmware_rest", SUSPENDED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, SUSPENDED,
                        "suspended" },
                { "fence_nutanix_ahv", SUSPENDED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, SUSPENDED,
                        "paused" },
                { "fence_skalar", RUNNING, POWER_ON, ACTION_OFF, WORKER_FAILED, RUNNING, "unreachable" },
                { "fence_cisco_ucs", RUNNING, POWER_ON, ACTION_OFF, WORKER_FAILED, RUNNING,
                        "unknown power state as off. To accept that risk, set TrustOff=yes" },
                { "fence_cisco_ucs" TRUSTED, RUNNING, POWER_ON, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
                { "fence_zvmip", STOPPED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, STOPPED, "undefined" },
                { "fence_site", STOPPED, POWER_UNKNOWN, ACTION_OFF, WORKER_FAILED, STOPPED, "TrustOff=yes" },
                { "fence_site", RUNNING, POWER_ON, ACTION_OFF, WORKER_FAILED, RUNNING, "TrustOff=yes" },
                { "fence_site" TRUSTED, RUNNING, POWER_ON, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Delegate *d = configure(rows[i].agent);
                const char *distrust = rows[i].distrust;

                machine = rows[i].before;
                WorkerEvent e = run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result;
                cr_expect(e.result == WORKER_FOUND && e.power == rows[i].lookup, "row %zu: %u", i, e.power);
                bool never = fence_agent_find(d->map->agents->name)->kind == AGENT_UNTRUSTED;
                cr_expect_eq(e.resolve.obstacle,
                        !distrust ? OBSTACLE_NONE
                        : never   ? OBSTACLE_UNFENCEABLE
                                  : OBSTACLE_OFF_UNTRUSTED,
                        "row %zu", i);
                cr_expect(distrust ? strstr(e.message, distrust) != NULL : !e.message[0], "row %zu: %s", i,
                        e.message);
                e = run(d, WORKER_JOB_ACT, rows[i].action).result;
                cr_expect(e.result == rows[i].result && machine == rows[i].after, "row %zu: %u %s", i,
                        e.result, e.message);
                cr_expect(e.result != WORKER_FAILED || (distrust && strstr(e.message, distrust)),
                        "row %zu: %s", i, e.message);
                backend_delegate.close(d);
        }
}

Test(proof, fence_virsh_proves_nothing_once_libvirt_may_have_given_up) {
        static const struct {
                const char *agent;
                State before;
                unsigned off_sec, n_failures;
                Action action;
                WorkerResult result;
                State after;
        } rows[] = {
                { "fence_virsh", RUNNING, 39, 0, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
                { "fence_virsh", UNKILLABLE, 40, 0, ACTION_OFF, WORKER_FAILED, IN_SHUTDOWN },
                { "fence_virsh", UNKILLABLE, 40, 0, ACTION_REBOOT, WORKER_FAILED, IN_SHUTDOWN },
                /* The agent times out, and its first "virsh destroy" fails during the second attempt. */
                { "fence_virsh", UNKILLABLE, 20, 1, ACTION_OFF, WORKER_FAILED, IN_SHUTDOWN },
                { "fence_virsh" TRUSTED, RUNNING, 40, 0, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
                { "fence_pve", RUNNING, 40, 0, ACTION_OFF, WORKER_OFF_PROVEN, STOPPED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Delegate *d = configure(rows[i].agent);
                bool fails = rows[i].result == WORKER_FAILED;

                machine = rows[i].before;
                off_sec = rows[i].off_sec;
                n_off_failures = rows[i].n_failures;
                WorkerEvent e = run(d, WORKER_JOB_ACT, rows[i].action).result;
                cr_expect(e.result == rows[i].result && machine == rows[i].after, "row %zu: %u %s", i,
                        e.result, e.message);
                cr_expect(!fails || (strstr(e.message, "40 s") &&
                                            strstr(e.message, "stonith_admin --confirm")),
                        "row %zu: %s", i, e.message);
                cr_expect_eq(run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result.power,
                        fails ? POWER_UNKNOWN : POWER_OFF, "row %zu", i);
                backend_delegate.close(d);
        }
}

Test(proof, an_earlier_power_off_gives_a_status_but_proof_only_for_two_minutes) {
        Delegate *d = configure("fence_virsh");

        machine = RUNNING;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_OFF_PROVEN);
        cr_expect_eq(run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result.power, POWER_OFF);
        clock_sec += 110;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_ALREADY_OFF);
        clock_sec += 11;
        machine = SUSPENDED;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_FAILED);
        machine = RUNNING;
        cr_expect_eq(run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result.power, POWER_ON);
        machine = SUSPENDED;
        cr_expect_eq(run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result.power, POWER_UNKNOWN);
        backend_delegate.close(d);
}

Test(proof, a_machine_that_was_seen_running_is_no_longer_left_off) {
        Delegate *d = configure("fence_pve");

        machine = RUNNING;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_OFF_PROVEN);
        machine = DOZING;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_FAILED);
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_FAILED);
        backend_delegate.close(d);
}

Test(proof, an_action_may_outlast_the_deadline_by_a_minute) {
        Delegate *d = configure("fence_pve");

        machine = RUNNING;
        status_sec = 59;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_OFF_PROVEN);
        cr_expect_eq((off_allowed_usec + USEC_PER_SEC / 2) / USEC_PER_SEC, 60);
        backend_delegate.close(d);
}

/* An "off" through another host cannot end the repetition. */
Test(proof, a_refused_start_is_repeated_for_a_minute_only) {
        Delegate *d = configure("fence_xenapi");

        machine = RUNNING;
        n_start_refusals = 3;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_REBOOT).result.result, WORKER_REBOOTED);
        time_t began = clock_sec;
        n_start_refusals = 1000;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_REBOOT).result.result, WORKER_OFF_START_FAILED);
        cr_expect(clock_sec - began >= 55 && clock_sec - began <= 65, "%ld s", (long) (clock_sec - began));
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_OFF).result.result, WORKER_ALREADY_OFF);
        backend_delegate.close(d);
}

Test(proof, no_start_follows_a_successful_off) {
        static const struct {
                const char *agent;
                Action action; /* whose start times out */
                unsigned start_sec;
                WorkerResult first, last; /* of the "off", which is repeated until it succeeds */
        } rows[] = {
                { "fence_pve", ACTION_REBOOT, 80, WORKER_OFF_PROVEN, WORKER_OFF_PROVEN },
                { "fence_xenapi", ACTION_REBOOT, 80, WORKER_OFF_PROVEN, WORKER_OFF_PROVEN },
                { "fence_xenapi", ACTION_ON, 80, WORKER_OFF_PROVEN, WORKER_OFF_PROVEN },
                { "fence_pve", ACTION_REBOOT, 300, WORKER_FAILED, WORKER_OFF_PROVEN },
                { "fence_xenapi", ACTION_REBOOT, 1000000, WORKER_FAILED,
                        WORKER_ALREADY_OFF }, /* it is lost */
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Delegate *d = configure(rows[i].agent);

                machine = rows[i].action == ACTION_ON ? STOPPED : RUNNING;
                start_sec = rows[i].start_sec;
                (void) run(d, WORKER_JOB_ACT, rows[i].action);
                cr_assert(machine == STOPPED && start_due > 0, "row %zu", i);
                WorkerEvent e = run(d, WORKER_JOB_ACT, ACTION_OFF).result;
                cr_expect_eq(e.result, rows[i].first, "row %zu: %u %s", i, e.result, e.message);
                for (unsigned n = 0; n < 5 && e.result == WORKER_FAILED; n++)
                        e = run(d, WORKER_JOB_ACT, ACTION_OFF).result;
                cr_expect_eq(e.result, rows[i].last, "row %zu: %u %s", i, e.result, e.message);
                clock_sec += 3600;
                finish_tasks();
                cr_expect_eq(machine, STOPPED, "row %zu", i);
                backend_delegate.close(d);
        }
}

Test(proof, a_machine_that_goes_off_after_its_reboot_has_failed_is_restarted) {
        static const struct {
                Action first, second;
                unsigned stop_sec;
                State after;
        } rows[] = {
                { ACTION_REBOOT, ACTION_NULL, 200, RUNNING },
                { ACTION_REBOOT, ACTION_REBOOT, 200, RUNNING },
                { ACTION_REBOOT, ACTION_OFF, 200, STOPPED },
                { ACTION_OFF, ACTION_NULL, 200, STOPPED },
                { ACTION_REBOOT, ACTION_NULL, 1000, STOPPED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Delegate *d = configure("fence_pve");

                machine = RUNNING;
                late_stop_sec = rows[i].stop_sec;
                cr_expect_eq(
                        run(d, WORKER_JOB_ACT, rows[i].first).result.result, WORKER_FAILED, "row %zu", i);
                if (rows[i].second != ACTION_NULL)
                        (void) run(d, WORKER_JOB_ACT, rows[i].second);
                backend_delegate.idle(d);
                clock_sec += 3600;
                finish_tasks();
                backend_delegate.idle(d);
                cr_expect_eq(machine, rows[i].after, "row %zu", i);
                backend_delegate.close(d);
        }
}

Test(proof, a_restart_gets_as_long_as_its_request) {
        Delegate *d = configure("fence_pve");

        machine = RUNNING;
        request_sec = 148;
        status_sec = off_sec = start_sec = 62;
        cr_expect_eq(run(d, WORKER_JOB_ACT, ACTION_REBOOT).result.result, WORKER_REBOOTED);
        cr_expect_eq(n_starts, 1);
        backend_delegate.close(d);
}

Test(proof, fence_ibm_vpc_gets_a_token_file_that_it_can_write) {
        Delegate *d = configure("fence_ibm_vpc\nOption=token_file=/mine");

        cr_expect_eq(run(d, WORKER_JOB_RESOLVE, ACTION_NULL).result.power, POWER_ON);
        cr_expect(starts_with(last_input, "token_file=/dev/shm/[hash].token\ntoken_file=/mine\n"), "%s",
                last_input);
        backend_delegate.close(d);
}

Test(proof, ping_fails_if_no_machine_can_be_fenced) {
        static const struct {
                const char *agent;
                WorkerResult result;
        } rows[] = { { "fence_virsh", WORKER_OK }, { "fence_site", WORKER_UNREACHABLE },
                { "fence_site" TRUSTED, WORKER_OK },
                { "fence_site\nDomain=other=1\nAgent=fence_xenapi", WORKER_OK } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Delegate *d = configure(rows[i].agent);

                cr_expect_eq(
                        run(d, WORKER_JOB_PING, ACTION_NULL).result.result, rows[i].result, "row %zu", i);
                backend_delegate.close(d);
        }
}

Test(proof, list_reads_the_state_in_any_case) {
        static const struct {
                const char *listing;
                bool off;
        } rows[] = { { "101,,off\n", true }, { "101,web,OFF\n", true },
                { "100,,on\r\n\r\n101,a,b,Off\r\n", true }, { "101,,off", true }, { "101,,on\n", false },
                { "101,off,UNKNOWN\n", false }, { "1010,,off\n", false }, { "102,101,off\n", false },
                { "101,off\n", false }, { "", false } };
        Delegate *d = configure("fence_virsh");

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                listing = rows[i].listing;
                Job j = run(d, WORKER_JOB_LIST, ACTION_NULL);
                cr_assert_eq(j.result.n_records, 1);
                cr_expect_eq(j.records->state, rows[i].off ? WORKER_STATE_SHUTOFF : WORKER_STATE_RUNNING,
                        "row %zu", i);
                job_done(&j);
        }
        backend_delegate.close(d);
}

Test(proof, agents_that_leave_the_machine_running_are_refused) {
        static const char *const refused[] = { "fence_scsi", "fence_mpath", "fence_brocade",
                "fence_cisco_mds", "fence_ifmib", "fence_sanbox2", "fence_aws_vpc_net", "fence_sbd",
                "fence_kdump", "fence_crosslink", "fence_dummy" };

        for (size_t i = 0; i < ELEMENTSOF(refused); i++)
                cr_expect_not_null(agent_forbidden_reason(refused[i]), "%s", refused[i]);
}

static bool has_word(const char *text, const char *word) {
        for (const char *p = text + 1; (p = strstr(p, word)); p++)
                if (strchr(" \n", p[-1]) && strchr(" \n", p[strlen(word)]))
                        return true;
        return false;
}

Test(proof, the_manual_lists_the_agents_of_the_table) {
        static char outage[32768], delegate[32768];

        cr_assert_gt(
                read_file_string(AT_FDCWD, MAN_DIR "/fenced-outage.8.scd", 0, outage, sizeof(outage)), 0);
        cr_assert_gt(
                read_file_string(AT_FDCWD, MAN_DIR "/fenced-delegate.8.scd", 0, delegate, sizeof(delegate)),
                0);
        const char *power_agents = strstr(outage, "```");
        cr_assert(power_agents);
        for (const FenceAgent *a = fence_agents; a->name; a++) {
                bool has_prefix = strncmp(a->name, "fence_", strlen("fence_")) == 0;

                cr_expect_eq(fence_agent_find(a->name), a, "%s is in the table twice", a->name);
                cr_expect_eq(has_word(power_agents, a->name + (has_prefix ? strlen("fence_") : 0)),
                        a->kind == AGENT_POWER || a->kind == AGENT_WATCHDOG, "%s", a->name);
                if ((a->also_off || a->flaw) && has_prefix && !agent_forbidden_reason(a->name))
                        cr_expect(has_word(delegate, a->name), "%s", a->name);
        }
}
