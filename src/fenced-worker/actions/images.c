/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "actions/images.h"

#include "basic/log.h"
#include "gate/saved-image.h"
#include "libvirt/event-loop.h"

#define POLL_USEC    (10 * USEC_PER_MSEC)
#define TIMEOUT_USEC (15 * USEC_PER_SEC)

static int add_job(ImageJobKind kind, const char *uuid, const char *name) {
        int r = image_job_add(kind, uuid, name);

        return r < 0 ? log_warning_errno(r,
                               "Failed to write to " IMAGE_QUEUE_DIR
                               " for %s: %m. Run: systemd-tmpfiles --create fence-virt.conf",
                               name)
                     : 0;
}

int libvirt_note_fence(const char *uuid, const char *name) {
        return add_job(IMAGE_JOB_FENCED, uuid, name);
}

int libvirt_discard_image(Job *job, virDomainPtr domain) {
        uint64_t deadline_usec = now_monotonic() + TIMEOUT_USEC;
        char uuid[VIR_UUID_STRING_BUFLEN];
        const char *name = virDomainGetName(domain);
        int r = name && virDomainGetUUIDString(domain, uuid) >= 0 ? add_job(IMAGE_JOB_DISCARD, uuid, name)
                                                                  : -EINVAL;

        assert(job->granted);
        if (r < 0)
                return r;
        job_trace(job, "Waiting for fenced-gate to set the managed save image aside.");
        while ((r = image_job_result(uuid)) == -EINPROGRESS)
                if (!loop_wait_interval(POLL_USEC, deadline_usec))
                        return -ETIME;
        return r;
}
