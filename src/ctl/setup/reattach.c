/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl reattach, for fence-virt-reattach.service: repairs the channels that QEMU does not connect again by itself. */

#include "basic/log.h"
#include "basic/wait.h"
#include "qemu/domain-files.h"
#include "setup/channel-device.h"
#include "util/domain-channel.h"
#include "verbs.h"

#include <libvirt/virterror.h>

/* The listener may exit again meanwhile. Beyond this, the unit fails and is restarted. */
enum { PASSES_MAX = 3 };
#define POLL_USEC (250 * USEC_PER_MSEC)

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

/* Leaves in the list the domains that are still cut off after QEMU has had its time. */
static void await_reconnection(ConfList *cut) {
        uint64_t deadline_usec = now_monotonic() + CHANNEL_CONNECT_USEC;

        while (cut->n > 0 && wait_interval(POLL_USEC, deadline_usec))
                for (size_t i = cut->n; i-- > 0;)
                        if (!is_cut(cut->words[i])) {
                                cut->words[i] = TAKE(cut->words[cut->n - 1], cut->words[i]);
                                conf_list_truncate(cut, cut->n - 1);
                        }
}

/* An unplug would wait behind a job or a hung QEMU, and delay the other domains. */
static int repair(Transaction *t, const Domain *d, int probe) {
        virDomainControlInfo control;

        if (!is_cut(d->name))
                return 0;
        if (virDomainGetControlInfo(d->handle, &control, 0) < 0 || control.state != VIR_DOMAIN_CONTROL_OK)
                return transaction_fail(t,
                        "Cannot attach the channel of %s again yet: libvirt is busy with that domain",
                        d->name);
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

static bool repair_all(const ConfList *cut, int probe) {
        virConnectPtr connection = virConnectOpen("qemu:///system");
        bool ok = true;

        if (!connection) {
                log_error("Cannot attach the channel of %s again yet: %s", cut->words[0],
                        virGetLastErrorMessage());
                return false;
        }
        for (size_t i = 0; i < cut->n; i++)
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
                if (cut.n > 0 && channel_probe_is_connected(probe) && !repair_all(&cut, probe))
                        return EXIT_FAILURE;
        }
        log_error("Channels keep being disconnected. See journalctl -u fence-virt-listen@serial.");
        return EXIT_FAILURE;
}
