/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the header of local messages, and a worker's validation of its job. A refused job has a printable reason. */

#include "fuzz.h"
#include "worker/job.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        Job j = { .fd = -1 };

        log_set_max_level(-1);
        if (size == 0 || ipc_unpack(data, size, IPC_WORKER_JOB, &j.input, sizeof(j.input)) < 0)
                return 0;
        check(size == sizeof(j.input) + sizeof(IpcHeader));
        if (job_check(&j))
                check(j.input.kind < _WORKER_JOB_MAX && memchr(j.input.target, 0, sizeof(j.input.target)));
        else
                check(j.result.message[0] && fuzz_is_printable(j.result.message, sizeof(j.result.message)));
        return 0;
}
