/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* libvirt's test driver has the domains. The functions below replace libvirt's, and imitate a virtqemud that asks virtnwfilterd. */

#include "basic/wait.h"
#include "jobs/handlers.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/lookup.h"
#include "sources/storage.h"

#include <criterion/criterion.h>
#include <stdatomic.h>
#include <stdio.h>

TestSuite(filters, .timeout = 60);

#define FILTER     "<filterref filter='clean-traffic'><parameter name='IP' value='192.0.2.1'/></filterref>"
#define LIMIT_USEC (500 * USEC_PER_MSEC)

static struct {
        bool is_missing, has_restarted;
        virConnectPtr first_client;
        uint64_t start_usec;
        atomic_uint n_calls;
} nwfilterd;

const char *virConnectGetType(virConnectPtr connection) {
        return "QEMU";
}

int virConnectListAllNWFilterBindings(
        virConnectPtr connection, virNWFilterBindingPtr **ret, unsigned flags) {
        nwfilterd.n_calls++;
        if (nwfilterd.is_missing || (nwfilterd.has_restarted && connection == nwfilterd.first_client))
                return -1;
        sleep_usec(nwfilterd.start_usec);
        *ret = calloc(1, sizeof(virNWFilterBindingPtr));
        return *ret ? 1 : -1;
}

const char *virNWFilterBindingGetPortDev(virNWFilterBindingPtr binding) {
        return "port0";
}

char *virNWFilterBindingGetXMLDesc(virNWFilterBindingPtr binding, unsigned flags) {
        return strdup("<filterbinding>" FILTER "</filterbinding>");
}

int virNWFilterBindingFree(virNWFilterBindingPtr binding) {
        return 0;
}

typedef struct Outcome {
        unsigned n_clean;
        bool replaces_connection;
} Outcome;

/* Runs the job for a domain with that filter on port0, and expects it to succeed without libvirt counting as silent. */
static Outcome run_job(WorkerJobKind kind, const char *filter, uint64_t usec) {
        Libvirt libvirt = { .uri = "test:///default",
                .connection = virConnectOpen("test:///default"),
                .proof_method = PROOF_BY_PIDFD,
                .change_fd = -1,
                .opener_fd = -1 };
        Job job = { .input = { .kind = kind, .target = "port0", .deadline_usec = now_monotonic() + usec },
                .fd = -1 };
        Outcome outcome = {};
        char xml[1024];

        (void) snprintf(xml, sizeof(xml),
                "<domain type='test'><name>web</name><memory>1024</memory><os><type>hvm</type></os><devices>"
                "<interface type='bridge'><source bridge='br0'/><target dev='port0'/>%s</interface>"
                "</devices></domain>",
                filter);
        _cleanup_domain_ virDomainPtr domain = virDomainCreateXML(libvirt.connection, xml, 0);
        cr_assert_not_null(domain);
        nwfilterd.first_client = libvirt.connection;

        call_limit_begin(LIMIT_USEC, UINT64_MAX);
        int r = (kind == WORKER_JOB_LIST_PORTS ? libvirt_list_ports : libvirt_identify_port)(&libvirt, &job);
        call_limit_end();
        cr_expect_geq(r, 0);
        cr_expect_not(call_limit_is_exceeded());
        cr_expect_eq(job.result.result, kind == WORKER_JOB_LIST_PORTS ? WORKER_OK : WORKER_FOUND, "%s",
                job.result.message);
        for (size_t i = 0; i < job.result.n_records; i++)
                outcome.n_clean += streq(job.records[i].port, "port0") &&
                                   (kind != WORKER_JOB_LIST_PORTS || job.records[i].is_protected);
        outcome.replaces_connection = libvirt.is_spent;

        cr_expect_eq(virDomainDestroy(domain), 0);
        job_done(&job);
        domain_list_done(&libvirt.listed);
        (void) virConnectClose(libvirt.connection);
        return outcome;
}

static const WorkerJobKind kinds[] = { WORKER_JOB_IDENTIFY_PORT, WORKER_JOB_LIST_PORTS };

Test(filters, a_domain_without_a_filter_starts_no_other_daemon) {
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                cr_expect_eq(run_job(kinds[i], "", 30 * USEC_PER_SEC).n_clean, 0);
        cr_expect_eq(nwfilterd.n_calls, 0);
}

Test(filters, the_start_of_the_daemon_may_take_longer_than_the_call_limit) {
        nwfilterd.start_usec = 2 * LIMIT_USEC;
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                cr_expect_eq(run_job(kinds[i], FILTER, 30 * USEC_PER_SEC).n_clean, 1);
}

Test(filters, without_the_daemon_the_job_succeeds_and_no_port_is_clean) {
        nwfilterd.is_missing = true;
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                cr_expect_eq(run_job(kinds[i], FILTER, 30 * USEC_PER_SEC).n_clean, 0);
        cr_expect_eq(nwfilterd.n_calls, 2 * ELEMENTSOF(kinds), "once more on a new connection");
}

Test(filters, a_daemon_that_hangs_does_not_hold_the_job) {
        nwfilterd.start_usec = 600 * USEC_PER_SEC;
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                Outcome outcome = run_job(kinds[i], FILTER, 4 * LIMIT_USEC);

                cr_expect_eq(outcome.n_clean, 0);
                cr_expect(outcome.replaces_connection);
        }
}

/* It keeps virtnwfilterd running. */
Test(filters, a_connection_that_works_is_kept) {
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                cr_expect_not(run_job(kinds[i], FILTER, 30 * USEC_PER_SEC).replaces_connection);
}

Test(filters, after_a_restart_of_the_daemon_a_new_connection_is_used) {
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                nwfilterd.has_restarted = true;
                Outcome outcome = run_job(kinds[i], FILTER, 30 * USEC_PER_SEC);

                cr_expect_eq(outcome.n_clean, 1);
                cr_expect(outcome.replaces_connection);
        }
}

static bool spends_connection(const char *disk) {
        Libvirt libvirt = {
                .uri = "test:///default", .connection = virConnectOpen("test:///default"), .change_fd = -1
        };
        char xml[1024];

        (void) snprintf(xml, sizeof(xml), "<domain><name>web</name><devices>%s</devices></domain>", disk);
        (void) libvirt_definition_is_shared(&libvirt, xml, false);
        (void) virConnectClose(libvirt.connection);
        return libvirt.is_spent;
}

Test(filters, a_connection_that_may_have_lost_virtstoraged_is_not_kept) {
        cr_assert_eq(loop_init(), 0);
        cr_expect(spends_connection("<disk type='volume'><source pool='default-pool' volume='a'/></disk>"));
        cr_expect_not(spends_connection("<disk type='file'><source file='/a'/></disk>"));
}
