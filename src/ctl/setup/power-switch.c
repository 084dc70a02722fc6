/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Switches another host off or on for an operator, with the jobs of the real test. It asserts nothing: the executor reads the device itself.
 * It changes no file, and so does not wait for other transactions. */

#include "setup/power-switch.h"
#include "basic/log.h"
#include "gate/inventory-text.h"
#include "setup/power-client.h"

#include <stdio.h>

#define BY_HAND \
        "Switch it off by hand, make sure that it has no power, and run: fence-virtctl host %s confirm-off"

typedef struct Switch {
        Transaction t; /* for its error */
        const SwitchOptions *options;
        PeerDescription peer;
        char *word; /* the peer's name in a command */
        char *report; /* its lines */
        char *failures; /* a sentence for each device that has failed */
        bool was_accepted; /* the operator has answered the question */
        bool has_changed;
} Switch;

static void switch_done(Switch *s) {
        free(s->t.error);
        free(s->word);
        free(s->report);
        free(s->failures);
}

static _printf_(2, 3) void add_line(char **text, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *line = text_vformat(format, ap);
        va_end(ap);
        text_append(text, "\n", line);
}

/* Returns 0, for "try the next device". */
static int note_failure(Switch *s, const PowerReply *reply, const char *why) {
        _cleanup_free_ char *sentence =
                text_format("Cannot use %s: %s.", reply->agent[0] ? reply->agent : "fenced-power", why);

        text_append(&s->failures, " ", sentence);
        return 0;
}

static bool is_trusted(const Switch *s, uint64_t digest) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                if (digest != 0 && s->peer.trusted[i] == digest)
                        return true;
        return false;
}

/* Returns 1 if the device is known to belong to the peer, and reports its power. */
static int read_device(Switch *s, uint32_t device, PowerReply *ret) {
        PowerJob job = s->peer.job;

        job.kind = POWER_JOB_READ;
        job.device = device;
        int r = power_job_call(&s->t, &job, NULL, ret);
        if (r < 0)
                return r;
        if (ret->failure == DEVICE_FAILURE_NONE && ret->digest == 0) /* there is no such device */
                return 0;
        if (ret->power == DEVICE_UNKNOWN)
                return note_failure(s, ret, ret->message);
        if (!is_trusted(s, ret->digest))
                return note_failure(s, ret,
                        "It is disabled, or was not verified with its present options while the host was up, and may switch another machine");
        return 1;
}

static int send_on(Switch *s, uint32_t device, PowerReply *ret) {
        PowerJob job = s->peer.job;

        job.kind = POWER_JOB_OPERATOR_ON;
        job.device = device;
        return power_job_call(&s->t, &job, NULL, ret);
}

/* Off */

static SwitchFlags flags_of(const Switch *s, const PowerReply *reading) {
        return (s->options->force ? SWITCH_FORCE : 0) |
               (reading && reading->probe == PROBE_ANSWERED ? SWITCH_PEER_ANSWERS : 0);
}

static int ask_operator(Switch *s, const PowerReply *reading) {
        const char *host = s->peer.job.host;
        int n_guests = inventory_count_running(s->peer.node);
        _cleanup_free_ char *answer = NULL;
        HostReply doubt;

        if (s->options->confirmed || TAKE(s->was_accepted, true))
                return 0;
        int r = power_peer_step(&s->t, HOST_MAY_SWITCH_OFF, flags_of(s, reading), host, &doubt);
        if (r < 0)
                return r;
        if (doubt.text[0])
                log_notice("%s", doubt.text);
        if (reading->probe == PROBE_ANSWERED)
                log_notice("%s answers on the network, so its kernel is running.", host);
        if (s->peer.maintenance_boot != 0)
                log_notice(UNREPORTED_GUESTS_FORMAT " To see them, run there: virsh list", host);
        else if (n_guests > 0)
                log_notice("It ran %d guest%s when it last reported.", n_guests, n_guests == 1 ? "" : "s");
        (void) fprintf(stderr,
                "This cuts the power of %s, which stops all its guests. Type its name to go on: ", host);
        if (getline(&answer, &(size_t){ 0 }, stdin) < 0) {
                (void) fputc('\n', stderr);
                return transaction_fail(&s->t,
                        "Nothing was switched: there was no answer. To do without the question, add --yes.");
        }
        answer[strcspn(answer, "\n")] = '\0';
        return streq(answer, host)
                       ? 0
                       : transaction_fail(&s->t, "Nothing was switched: the answer was not \"%s\".", host);
}

/* As after a failed test. */
static int undo_wrong_device(Switch *s, uint32_t device, const PowerReply *off) {
        PowerReply on;
        int r = power_peer_note(&s->t, s->peer.job.host, off->agent, DEVICE_EVENT_TEST_BEGUN);

        if (send_on(s, device, &on) < 0 || on.power != DEVICE_ON)
                (void) note_failure(s, off, "Failed to switch its power on again; do that yourself");
        if (r < 0)
                return r;
        return note_failure(s, off,
                "It has switched off, but the host still answers. It switches another machine, or the host has a second feed. It is disabled until it passes the real test");
}

static int take_turn(Switch *s, const PowerReply *reading, uint64_t *ret_send_by_usec) {
        bool is_slow = power_shortest_turn(reading->command_msec, 0) >
                       s->peer.send_usec * TURN_PARTS / TURN_SEND_PARTS;
        HostReply turn;
        int r = power_peer_step(&s->t, HOST_TAKE_TURN, flags_of(s, reading) | (is_slow ? SWITCH_IS_SLOW : 0),
                s->peer.job.host, &turn);

        if (r < 0)
                return r;
        *ret_send_by_usec = strtoull(turn.text, NULL, 10);
        return 0;
}

/* Returns 1 if the device says "off", and the host does not answer. */
static int cut_power(Switch *s, uint32_t device) {
        PowerJob job = s->peer.job;
        PowerReply reading, off;
        int r = read_device(s, device, &reading);

        if (r <= 0)
                return r;
        if (reading.power == DEVICE_OFF && reading.probe == PROBE_ANSWERED)
                return note_failure(s, &reading, "It reports \"off\", but the host answers");
        if (reading.power == DEVICE_OFF) {
                add_line(&s->report, "%s is already off, according to %s.", job.host, reading.agent);
                return 1;
        }
        r = ask_operator(s, &reading);
        if (r < 0)
                return r;
        r = take_turn(s, &reading, &job.send_by_usec);
        if (r < 0)
                return r;
        job.kind = POWER_JOB_OPERATOR_OFF;
        job.device = device;
        job.digest = reading.digest;
        r = power_job_call(&s->t, &job, NULL, &off);
        if (r < 0)
                return r;
        if (off.off == POWER_OFF_REFUSED)
                (void) power_peer_note(&s->t, job.host, off.agent, DEVICE_EVENT_REFUSED);
        if (off.off != POWER_OFF_DONE && off.off != POWER_OFF_FOUND_OFF)
                return note_failure(s, &off, off.message);
        if (off.off == POWER_OFF_DONE && off.probe == PROBE_ANSWERED)
                return undo_wrong_device(s, device, &off);
        s->has_changed = off.off == POWER_OFF_DONE;
        add_line(&s->report,
                s->has_changed ? "Powered %s off with %s." : "%s is already off, according to %s.", job.host,
                off.agent);
        return 1;
}

static int await_evidence(Switch *s) {
        const char *host = s->peer.job.host;
        HostReply reply;

        /* This host may have powered it off for a fence, before or during this command. */
        int r = power_peer_cancel(&s->t, host, &reply);
        if (r >= 0)
                r = power_peer_step(&s->t, HOST_AWAIT_EVIDENCE, 0, host, &reply);
        if (r < 0)
                return r;
        if (reply.error != 0)
                return transaction_fail(&s->t,
                        "It stays off until \"fence-virtctl host %s power-on\". Its guests do not count as off, because %s. Make sure that it has no power, and run: fence-virtctl host %s confirm-off",
                        s->word, reply.text, s->word);
        add_line(&s->report, "It stays off. To switch it on again, run: fence-virtctl host %s power-on",
                s->word);
        add_line(&s->report, "The guests of %s now count as off, until it rejoins.", host);
        /* So that the operator's next command finds the gate open. */
        (void) power_peer_step(&s->t, HOST_SETTLED, 0, host, &reply);
        return 0;
}

static int switch_off(Switch *s) {
        const char *host = s->peer.job.host;
        HostReply reply;
        int r = power_peer_step(&s->t, HOST_MAY_SWITCH_OFF, flags_of(s, NULL), host, &reply);

        for (uint32_t device = 0; r == 0 && device < POWER_DEVICES_MAX; device++)
                r = cut_power(s, device);
        if (r != 0)
                return r < 0 ? r : await_evidence(s);
        if (!s->failures)
                return transaction_fail(
                        &s->t, "This host has no power device for %s. " BY_HAND, host, s->word);
        return transaction_fail(&s->t, "Failed to power %s off. " BY_HAND, host, s->word);
}

/* On */

/* Both devices: an outlet may have power while the BMC keeps the host off, and the reverse. */
static int switch_on(Switch *s) {
        const char *host = s->peer.job.host;
        HostReply reply;
        int r = power_peer_step(&s->t, HOST_MAY_SWITCH_ON, 0, host, &reply);

        for (uint32_t device = 0; r >= 0 && device < POWER_DEVICES_MAX; device++) {
                PowerReply reading, on;

                r = read_device(s, device, &reading);
                if (r <= 0)
                        continue;
                if (reading.power == DEVICE_ON) {
                        add_line(&s->report, "%s already has power, according to %s.", host, reading.agent);
                        continue;
                }
                r = send_on(s, device, &on);
                if (r >= 0 && on.power != DEVICE_ON)
                        r = note_failure(s, &on, on.message);
                else if (r >= 0) {
                        s->has_changed = true;
                        add_line(&s->report, "Powered %s on with %s. It rejoins by itself.", host, on.agent);
                }
        }
        if (r < 0)
                return r;
        if (!s->report && !s->failures)
                return transaction_fail(
                        &s->t, "This host has no power device for %s. Switch it on by hand.", host);
        if (s->failures && !s->has_changed)
                return transaction_fail(&s->t, "Failed to power %s on. Switch it on by hand.", host);
        return 0;
}

static int run(const char *name, const SwitchOptions *options, int (*action)(Switch *s)) {
        _cleanup_(switch_done) Switch s = { .options = options };

        if (geteuid() != 0)
                return output_error(
                        options->json, "permission-denied", "Permission denied. Run this command as root.");
        if (power_peer_describe(&s.t, name, &s.peer) < 0)
                return output_error(options->json, "failed", "%s", s.t.error);
        s.word = shell_quote(s.peer.job.host);
        if (action(&s) < 0) {
                for (char *rest = s.report, *line; (line = strsep(&rest, "\n"));)
                        text_append(&s.failures, " ", line);
                text_append(&s.failures, " ", s.t.error);
                return output_error(options->json, "failed", "%s", s.failures);
        }
        if (s.failures)
                log_warning("Warning: %s", s.failures);
        if (options->json) {
                json_object *document = output_document();

                put_bool(document, "changed", s.has_changed);
                put_string(document, "message", s.report);
                output_print(document);
        }
        for (char *rest = s.report, *line; !options->json && (line = strsep(&rest, "\n"));)
                output_line("%s", line);
        return EXIT_SUCCESS;
}

int host_switch_off(const char *name, const SwitchOptions *options) {
        return run(name, options, switch_off);
}

int host_switch_on(const char *name, const SwitchOptions *options) {
        return run(name, options, switch_on);
}
