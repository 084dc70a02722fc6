/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks for evidence against "fence-virtctl host NAME confirm-off". What is silent, or cannot be asked, contradicts nothing. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "basic/wait.h"
#include "setup/power-client.h"
#include "util/host-probe.h"
#include "util/waiting.h"
#include "verbs.h"

#include <poll.h>

#define EVIDENCE_USEC (5 * USEC_PER_SEC)
/* Covers one lost packet. */
#define PROBE_USEC (2500 * USEC_PER_MSEC)

static void add_sentence(char **evidence, const char *clause) {
        _cleanup_free_ char *line = text_format("  %s.", clause);

        text_append(evidence, "\n", line);
}

/* The set-up of a device has verified its probe, so a refusal then comes from the host's kernel. */
static HostProbe make_probe(const PowerJob *job, const HostDevice *device) {
        HostProbe probe = { .port = device ? device->probe_port : POWER_PROBE_PORT,
                .counts_refusal = device };

        if (device && device->probe_address[0])
                COPY_STRING(probe.names[0], device->probe_address);
        else
                memcpy(probe.names, job->addresses, sizeof(probe.names));
        return probe;
}

/* An outlet stays on when its host shuts down. */
static bool bmc_says_on(int fd, uint64_t deadline_usec) {
        PowerReply reply;

        return fd >= 0 && poll_until(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, deadline_usec) > 0 &&
               ipc_recv(fd, IPC_POWER_REPLY, &reply, sizeof(reply), 0) >= 0 && reply.power == DEVICE_ON &&
               !reply.is_outlet;
}

static void ask_host(Transaction *t, PowerJob job, char **evidence) {
        _cleanup_close_ int file = open_readonly(AT_FDCWD, POWER_CONF, 0);
        uint64_t began_usec = now_monotonic();
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        int jobs[POWER_DEVICES_MAX] = { -1, -1 };
        bool is_on = false;
        WAITING_FOR(EVIDENCE_USEC, "a sign that %s is running", job.host);

        if (file >= 0)
                (void) power_conf_read(file, POWER_CONF, &conf, &(ConfError){});
        job.kind = POWER_JOB_READ;
        for (job.device = 0;
                conf && job.device < POWER_DEVICES_MAX && power_conf_find(conf, job.host, job.device);
                job.device++)
                jobs[job.device] = power_job_send(t, &job, NULL);

        const HostProbe probe = make_probe(&job, conf ? power_conf_find(conf, job.host, 0) : NULL);
        _cleanup_free_ char *answer = host_probe(&probe, began_usec + PROBE_USEC);
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                is_on = is_on || bmc_says_on(jobs[i], began_usec + EVIDENCE_USEC);
                (void) safe_close(jobs[i]);
        }
        if (is_on)
                add_sentence(evidence, "Its BMC says \"on\"");
        if (answer)
                add_sentence(evidence, answer);
}

char *host_find_evidence(const char *name) {
        PeerDescription peer = {};
        Transaction t = {};
        char *evidence = NULL;

        /* The executor refuses the command for an unknown or a connected host. */
        if (power_peer_describe(&t, name, &peer) >= 0 && peer.boot == 0)
                ask_host(&t, peer.job, &evidence);
        free(t.error);
        return evidence;
}
