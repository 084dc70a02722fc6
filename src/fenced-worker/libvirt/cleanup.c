/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/cleanup.h"

#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/lookup.h"
#include "qemu/domain-lock.h"

#define POLL_USEC (10 * USEC_PER_MSEC)

bool cleanup_await(const Job *job, const char *name, uint64_t deadline_usec) {
        if (!qemu_cleanup_is_pending(name))
                return true;
        job_trace(job, "Waiting for libvirt to clean up after the exit of QEMU.");
        while (loop_wait_interval(POLL_USEC, deadline_usec))
                if (!qemu_cleanup_is_pending(name))
                        return true;
        return false;
}

/* libvirt holds the domain's lock until the end of its clean-up. */
static bool answers_about_domain(Libvirt *libvirt, Job *job, uint64_t deadline_usec) {
        _cleanup_domain_ virDomainPtr domain = NULL;
        const WorkerEvent result = job->result;

        call_limit_begin(UINT64_MAX, deadline_usec);
        bool answers = libvirt_connect(libvirt, job) >= 0 &&
                       cleanup_await(job, job->input.request.name, deadline_usec) &&
                       libvirt_lookup_target(libvirt, job, &domain) >= 0;
        call_limit_end();
        job->result = result;
        return answers && !call_limit_is_exceeded();
}

bool cleanup_await_libvirt(Libvirt *libvirt, Job *job, uint64_t deadline_usec) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return true;
        if (!libvirt_await_destroy(libvirt, deadline_usec))
                return false;
        for (;;) {
                if (libvirt_is_lost(libvirt))
                        libvirt_disconnect(libvirt);
                if (answers_about_domain(libvirt, job, deadline_usec))
                        return true;
                libvirt_disconnect(libvirt);
                if (!loop_wait_interval(10 * POLL_USEC, deadline_usec)) /* libvirtd may be restarting */
                        return false;
        }
}
