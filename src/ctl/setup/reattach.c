/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl reattach, for fence-virt-reattach.service: repairs the channels that QEMU does not connect again by itself. */

#include "basic/log.h"
#include "basic/wait.h"
#include "qemu/domain-files.h"
#include "qemu/timed-call.h"
#include "setup/channel-device.h"
#include "util/domain-channel.h"
#include "verbs.h"

#include <libvirt/virterror.h>

/* The listener may exit again meanwhile. Beyond this, the unit fails and is restarted. */
enum { PASSES_MAX = 3 };
#define POLL_USEC   (250 * USEC_PER_MSEC)
#define ANSWER_USEC (2 * USEC_PER_SEC)

/* Reads libvirt's status file, so that a healthy host needs no libvirt for this. */
static bool is_cut(const char *name) {
        DomainChannel c;

        if (channel_device_is_unplugged(name))
                return true;
        return domain_channel_read_live(name, NULL, &c) && domain_channel_can_reattach(&c) &&
               domain_channel_link(name, &c) == LINK_DISCONNECTED;
}

static int add_if_cut(const char *name, int fd, void *userdata) {
        return is_cut(name) ? conf_list_add(userdata, name) : 0;
}

static void drop_domain(ConfList *cut, size_t i) {
        cut->words[i] = TAKE(cut->words[cut->n - 1], cut->words[i]);
        conf_list_truncate(cut, cut->n - 1);
}

/* Leaves in the list the domains that are still cut off after half of QEMU's time. */
static void await_reconnection(ConfList *cut) {
        uint64_t deadline_usec = now_monotonic() + CHANNEL_CONNECT_USEC / 2;

        while (cut->n > 0 && wait_interval(POLL_USEC, deadline_usec))
                for (size_t i = cut->n; i-- > 0;)
                        if (!is_cut(cut->words[i]))
                                drop_domain(cut, i);
}

/* The first call is harmless and needs QEMU's main loop, also for a domain without disks. */
static int call_monitor_and_get_job(LibvirtCall *call) {
        virDomainBlockStatsStruct stats;

        (void) virDomainBlockStats(call->domain, "", &stats, sizeof(stats));
        return call_get_job_operation(call);
}

/* Returns why the domain has to wait, or NULL. A stalled QEMU may still reconnect, and its unplug would delay the other domains. */
static const char *find_obstacle(virDomainPtr domain) {
        static const char busy[] = "libvirt is busy with that domain";
        virDomainControlInfo control;

        if (virDomainGetControlInfo(domain, &control, 0) < 0 || control.state != VIR_DOMAIN_CONTROL_OK)
                return busy;
        _cleanup_(timed_call_freep) TimedCall *timed =
                timed_call_start(call_monitor_and_get_job, &(LibvirtCall){ .domain = domain });
        const LibvirtCall *job = timed_call_wait(timed, now_monotonic() + ANSWER_USEC);
        if (!job)
                return "its QEMU does not answer";
        /* An unplug would wait for a migration, a dump or a snapshot, but not for a backup. */
        return job->value > VIR_DOMAIN_JOB_OPERATION_UNKNOWN && job->value != VIR_DOMAIN_JOB_OPERATION_BACKUP
                       ? busy
                       : NULL;
}

/* Leaves in the list the domains whose QEMU answers. False if there were others. */
static bool drop_stalled(virConnectPtr connection, ConfList *cut) {
        bool ok = true;

        for (size_t i = cut->n; i-- > 0;) {
                virDomainPtr domain = virDomainLookupByName(connection, cut->words[i]);

                if (!domain)
                        continue;
                const char *obstacle = find_obstacle(domain);
                (void) virDomainFree(domain);
                if (!obstacle)
                        continue;
                log_error("Cannot attach the channel of %s again yet: %s", cut->words[i], obstacle);
                drop_domain(cut, i);
                ok = false;
        }
        return ok;
}

static int repair(Transaction *t, const Domain *d, int probe) {
        if (!is_cut(d->name))
                return 0;
        const char *obstacle = find_obstacle(d->handle); /* it may be new */
        if (obstacle)
                return transaction_fail(
                        t, "Cannot attach the channel of %s again yet: %s", d->name, obstacle);
        int r = channel_device_reattach(t, d, probe);
        if (r > 0)
                log_notice("%s: channel attached again", d->name);
        return r;
}

static bool repair_domain(virConnectPtr connection, const char *name, int probe) {
        const Domain d = { .handle = virDomainLookupByName(connection, name), .name = name };
        Transaction t = { .is_quiet = true };

        if (!d.handle)
                return !is_cut(name);
        int r = transaction_begin(&t);
        bool ok = transaction_end(&t, r < 0 ? r : repair(&t, &d, probe)) == EXIT_SUCCESS;
        (void) virDomainFree(d.handle);
        return ok;
}

static bool repair_all(ConfList *cut, int probe) {
        virConnectPtr connection = virConnectOpen("qemu:///system");

        if (!connection) {
                log_error("Cannot attach the channel of %s again yet: %s", cut->words[0],
                        virGetLastErrorMessage());
                return false;
        }
        bool ok = drop_stalled(connection, cut);
        /* A QEMU that has just continued needs its second to reconnect. */
        await_reconnection(cut);
        for (size_t i = 0; i < cut->n && channel_probe_is_connected(probe); i++)
                ok = repair_domain(connection, cut->words[i], probe) && ok;
        (void) virConnectClose(connection);
        return ok;
}

int verb_reattach(int argc, char *argv[]) {
        domains_silence_libvirt();
        for (unsigned pass = 0; pass < PASSES_MAX; pass++) {
                _cleanup_(conf_list_done) ConfList cut = {};

                (void) domain_files_each(LIBVIRT_STATUS_DIR, add_if_cut, &cut);
                if (cut.n == 0)
                        return EXIT_SUCCESS;
                _cleanup_close_ int probe = channel_probe_open();
                /* The next start of the socket brings another run. */
                if (probe == -ECONNREFUSED || probe == -ENOENT)
                        return EXIT_SUCCESS;
                await_reconnection(&cut);
                if (cut.n > 0 && !repair_all(&cut, probe))
                        return EXIT_FAILURE;
        }
        log_error("Channels keep being disconnected. See journalctl -u fence-virt-listen@serial.");
        return EXIT_FAILURE;
}
