/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/power-test.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "gate/gate.h"
#include "gate/inventory-text.h"
#include "util/waiting.h"

#define LOSS_USEC      (POWER_STAY_OFF_USEC - 5 * USEC_PER_SEC)
#define RETURN_USEC    (20 * 60 * USEC_PER_SEC)
#define TEST_POLL_USEC (500 * USEC_PER_MSEC)

static int refuse_guests(Transaction *t, const PeerDescription *peer) {
        const char *host = peer->job.host;
        int n = inventory_count_running(peer->node);

        if (peer->maintenance_boot != 0)
                return transaction_fail(t,
                        UNREPORTED_GUESTS_FORMAT
                        " The test would stop them. Check with \"virsh list\" there that it runs none, and add --force",
                        host);
        if (n < 0)
                return transaction_fail(t,
                        "The test would cut the power of %s, whose guests are not known here. Check that it runs none, and add --force",
                        host);
        if (n > 0)
                return transaction_fail(t,
                        "The test would cut the power of %s, which runs %d guest%s. Migrate or shut down its guests, or add --force",
                        host, n, n == 1 ? "" : "s");
        return 0;
}

/* Waits until the peer is connected with a boot ID other than its old one or, without `returns`, is disconnected. */
static bool await_peer(Transaction *t, const PeerDescription *before, bool returns) {
        uint64_t end_usec = now_monotonic() + (returns ? RETURN_USEC : LOSS_USEC);
        WAITING_FOR(returns ? RETURN_USEC : LOSS_USEC, "%s to %s", before->job.host,
                returns ? "boot" : "fall silent");

        while (now_monotonic() < end_usec) {
                PeerDescription now = {};

                if (power_peer_describe(t, before->job.host, &now) >= 0 &&
                        (returns ? now.boot != 0 : now.boot == 0))
                        return now.boot != (before->boot ?: before->maintenance_boot);
                sleep_usec(TEST_POLL_USEC);
        }
        return false;
}

/* Returns whether the device has cut the power of this very host. */
static bool has_silenced(Transaction *t, const PeerDescription *peer, const PowerReply *off) {
        return off->off == POWER_OFF_DONE && off->probe != PROBE_ANSWERED && await_peer(t, peer, false);
}

/* *ret_off is also set after a failure, unless the job has not replied. */
static int cycle_power(Transaction *t, const PowerTest *test, PowerReply *ret_off) {
        const PeerDescription *peer = test->peer;
        const char *host = peer->job.host;
        PowerJob job = peer->job;
        PowerReply off = {}, on = {};

        log_notice(
                "Powering %s off. If you interrupt this command, the host is still switched on again, but the device is not used until it passes the test.",
                host);
        if (peer->boot == 0)
                log_notice(
                        "The test ends when %s has booted and rejoined, which ends its maintenance.", host);
        job.kind = POWER_JOB_TEST;
        job.digest = test->digest;
        job.send_by_usec = now_boottime() + OPERATOR_SEND_USEC;
        _cleanup_close_ int fd = power_job_send(t, &job, test->candidate);
        int r = fd < 0 ? fd : power_job_receive(t, fd, &off);
        if (r < 0)
                return r;
        *ret_off = off;
        if (off.off == POWER_OFF_FOUND_OFF)
                return transaction_fail(
                        t, "The test did not begin: the device was off already. Check plug=");
        if (off.off == POWER_OFF_NOT_SENT)
                return transaction_fail(t, "The test did not begin: %s", off.message);
        if (off.off == POWER_OFF_REFUSED)
                return transaction_fail(t, "Failed to power %s off: %s", host, off.message);

        bool passed = has_silenced(t, peer, &off);
        (void) ipc_send(fd, IPC_POWER_ON, "", 0, 0);
        r = power_job_receive(t, fd, &on);
        if (r < 0 || on.power != DEVICE_ON)
                return transaction_fail(t, "Failed to switch the power of %s on again; do that yourself. %s",
                        host, r < 0 ? t->error : on.message);
        if (off.off != POWER_OFF_DONE)
                return transaction_fail(t,
                        "Failed to power %s off: %s. If it still goes off, switch it on yourself", host,
                        off.message);
        if (!passed)
                return transaction_fail(t,
                        "The device switched off and on again, but %s did not fall silent. It switches another machine, or the host has a second feed. "
                        "Correct its address or plug=; for two outlets of one PDU, write plug=1,2",
                        host);
        log_notice("%s fell silent, and has power again.", host);
        if (!await_peer(t, peer, true))
                return transaction_fail(t,
                        "%s has not returned from a new boot. Check that the outlet feeds this host rather than a switch, and that its firmware "
                        "starts it when the power returns",
                        host);
        report_change(t, host, "powered off and on");
        return 0;
}

/* Keeps the error of the test. was_trusted: the device needed no test before this one. */
static void record_failure(Transaction *t, const PowerTest *test, const PowerReply *off, bool was_trusted) {
        const char *host = test->peer->job.host;
        bool has_refused = off->off == POWER_OFF_REFUSED,
             is_void = has_refused || off->off == POWER_OFF_NOT_SENT;
        Transaction inner = {};
        HostReply check;

        if (has_refused && test->is_saved &&
                power_peer_note(&inner, host, test->agent, DEVICE_EVENT_REFUSED) >= 0)
                t->kept = "The saved device counts as unable to switch until it passes this test.";
        if (is_void && was_trusted &&
                power_peer_note(&inner, host, test->agent, DEVICE_EVENT_TEST_VOID) >= 0)
                (void) power_peer_check(&inner, host, 0, &check);
        else
                t->kept =
                        "The device of this agent is disabled, whatever its options, until it passes this test.";
        free(inner.error);
}

int power_test(Transaction *t, const PowerTest *test, PowerReply *ret_measured) {
        const char *host = test->peer->job.host;
        PowerReply off = {};
        HostReply check;
        int r = test->force ? 0 : refuse_guests(t, test->peer);

        if (r < 0)
                return r;
        int was_trusted = power_peer_note(t, host, test->agent, DEVICE_EVENT_TEST_BEGUN);
        if (was_trusted < 0)
                return was_trusted;
        /* So that the status shows it, even if this command is interrupted. The devices of a host in maintenance are not checked. */
        r = test->peer->boot != 0 ? power_peer_check(t, host, 0, &check) : 0;
        if (r < 0)
                off.off = POWER_OFF_NOT_SENT;
        else
                r = cycle_power(t, test, &off);
        if (r < 0) {
                record_failure(t, test, &off, was_trusted);
                return r;
        }
        *ret_measured = off;
        return 0;
}
