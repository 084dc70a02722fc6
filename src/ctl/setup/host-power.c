/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host NAME power: sets up, checks and removes the power devices of another host. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "health/health.h"
#include "policy/settings.h"
#include "setup/power-test.h"
#include "setup/power-words.h"
#include "setup/site.h"
#include "util/command.h"
#include "util/host-settings.h"
#include "verbs.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/prctl.h>

/* A shorter delay matters for no TurnSec=, and is not saved. */
enum { NOTABLE_DELAY_MSEC = 2000 };

typedef struct Arguments {
        PowerOptions flags;
        const char *host;
        char agent[AGENT_NAME_SIZE];
        char **options; /* ends with NULL */
} Arguments;

/* power.conf before the change */
typedef struct PowerFile {
        char path[PATH_MAX]; /* behind a symlink */
        char *text; /* "" if it is missing */
        PowerConf *conf;
} PowerFile;

static void power_file_done(PowerFile *f) {
        free(f->text);
        (void) power_conf_free(f->conf);
}

static _printf_(1, 2) int refuse_usage(const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *text = text_vformat(format, ap);
        va_end(ap);
        log_error("%s. See fence-virtctl host --help.", text);
        return -EINVAL;
}

static bool uses_saved_device(const Arguments *a) {
        return (a->flags.test || a->flags.new_password) && !*a->options && !a->flags.may_power_off &&
               !a->flags.probe;
}

static int check_arguments(Arguments *a, const char *agent) {
        if (agent && agent_parse_name(agent, a->agent) && !a->agent[0])
                return refuse_usage(
                        "Expected a fence agent after \"power\", such as fence_ipmilan or fence_redfish");
        bool sets_device = a->flags.may_power_off || a->flags.probe || *a->options;
        if (a->flags.new_password && (sets_device || a->flags.test || a->flags.remove || a->flags.cancel))
                return refuse_usage(
                        "--new-password takes only an agent, and reads the password from standard input");
        if (a->flags.cancel &&
                (agent || sets_device || a->flags.test || a->flags.remove || a->flags.dry_run))
                return refuse_usage("--cancel takes no agent and no other option");
        if (a->flags.remove && (sets_device || a->flags.test))
                return refuse_usage("--remove takes only an agent");
        if (!agent && sets_device)
                return refuse_usage("These options need the agent and all of its options");
        if (a->flags.force && !a->flags.test)
                return refuse_usage("--force applies only to --test-by-power-off");
        if (a->flags.all_hosts &&
                (a->flags.test || a->flags.cancel || (!agent && !a->flags.remove && !a->flags.new_password)))
                return refuse_usage(
                        "--all-hosts only sets up, changes or removes a device. Check, test and cancel on each host");
        if (a->flags.dry_run && a->flags.test)
                return refuse_usage("--test-by-power-off has no dry run");
        if (a->flags.probe && strpbrk(a->flags.probe, "\r\n\\"))
                return refuse_usage("--probe takes ADDRESS, ADDRESS:PORT or :PORT");
        return 0;
}

static void write_option(FILE *f, const char *option, const char *value) {
        _cleanup_free_ char *setting = power_word_to_setting(option, value);

        (void) fputs(setting, f);
        explicit_bzero(setting, strlen(setting));
}

/* An empty line sets nothing. */
static void write_secret(FILE *f, const Arguments *a, const char *option, FILE *answers) {
        _cleanup_free_ char *line = NULL,
                            *prompt = text_format("%.*s of %s for %s: ", (int) strcspn(option, "="), option,
                                    a->agent[0] ? a->agent : "the device", a->host);
        char *value = isatty(STDIN_FILENO)                        ? getpass(prompt)
                      : getline(&line, &(size_t){ 0 }, stdin) > 0 ? line
                                                                  : NULL;

        if (!value)
                return;
        value[strcspn(value, "\r\n")] = '\0';
        if (*value)
                write_option(f, option, value);
        if (answers)
                (void) fprintf(answers, "%s\n", value);
        explicit_bzero(value, strlen(value));
}

/* All settings of the device but Host= and Tested=, or only its new password. Reads the secrets, and repeats them to `answers` unless that is NULL. */
static char *format_settings(const Arguments *a, FILE *answers) {
        bool has_password = false;
        char *text = NULL;
        size_t size;
        FILE *f = must(open_memstream(&text, &size));

        if (!a->flags.new_password)
                (void) fprintf(f, "Agent=%s\n", a->agent);
        for (char **o = a->options; *o; o++) {
                if (power_word_is_from_input(*o))
                        write_secret(f, a, *o, answers);
                else
                        write_option(f, *o, strchr(*o, '=') + 1);
                has_password = has_password || starts_with(*o, "passw") ||
                               (power_word_is_from_input(*o) && !starts_with(*o, "hexadecimal"));
        }
        if (!has_password)
                write_secret(f, a, "password", answers);
        if (a->flags.may_power_off)
                (void) fputs("MayPowerOff=yes\n", f);
        if (a->flags.probe)
                (void) fprintf(f, "Probe=%s\n", a->flags.probe);
        return must(text_stream_close(f) < 0 ? NULL : text);
}

static int load_power_conf(Transaction *t, PowerFile *f) {
        char why[CONF_ERROR_SIZE];
        ConfError e = {};

        if (!realpath(POWER_CONF, f->path))
                (void) strcpy(f->path, POWER_CONF);
        ssize_t n = read_file_alloc(AT_FDCWD, f->path, CONF_FILE_MAX, &f->text);
        if (n < 0 && n != -ENOENT)
                return transaction_fail(t, "Failed to read " POWER_CONF ": %s", strerror((int) -n));
        if (n < 0)
                f->text = must(strdup(""));
        if (power_conf_parse(POWER_CONF, f->text, n < 0 ? 0 : (size_t) n, &f->conf, &e) < 0)
                return transaction_fail(
                        t, "%s. Correct that file first", conf_error_format(&e, why, sizeof(why)));
        return 0;
}

/* A file without devices and comments is removed, unless that would leave a dangling symlink. */
static int write_text(Transaction *t, const char *path, const char *text) {
        _cleanup_free_ char *output = NULL;
        const char *rest = text + (starts_with(text, "[Power]") ? strlen("[Power]") : 0);

        if (!rest[strspn(rest, "\n")] && streq(path, POWER_CONF))
                return unlink(path) < 0 ? transaction_fail(t, "Failed to remove %s: %m", path) : 0;
        int r = text_file_write(path, text, true);
        if (r < 0)
                return transaction_fail(t, "Failed to write %s: %s", path, strerror(-r));
        /* The new file has the label of its directory. */
        if (access("/sys/fs/selinux/enforce", F_OK) == 0 &&
                !command_run(COMMAND("restorecon", path), &output))
                report_warning(t, "Failed to label %s: %s", path, output);
        return 0;
}

static int undo_store(Transaction *t, const Undo *u) {
        return write_text(t, u->name, u->text);
}

static int store_power_conf(Transaction *t, const PowerFile *f, const char *text) {
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        r = write_text(t, f->path, text);
        if (r < 0)
                return r;
        transaction_on_undo(t, (Undo){ undo_store, must(strdup(f->path)), must(strdup(f->text)) });
        return transaction_reload(t, false);
}

/* The index of the host's device with this agent, or else that of a new one. */
static size_t find_index(const PowerConf *c, const char *host, const char *agent) {
        size_t i = 0;

        for (const HostDevice *d; (d = power_conf_find(c, host, i)) && !streq(d->agent, agent);)
                i++;
        return i;
}

/* A device in the form in which it will be saved. */
typedef struct Candidate {
        char *settings; /* without the results of a real test */
        const HostDevice *old; /* which it replaces, or NULL */
        size_t index;
        bool is_same; /* as that one, but for its password, probe and permission */
        uint64_t marks[2]; /* host_device_test_mark(), without and with a UUID */
        uint64_t tested;
        uint32_t delay_msec;
} Candidate;

static void candidate_done(Candidate *c) {
        free(c->settings);
}

static char *format_candidate(const Candidate *c) {
        char *text = must(strdup(c->settings));

        if (c->tested != 0)
                free(TAKE(text, text_format("%sTested=%016" PRIx64 "\n", text, c->tested)));
        if (c->delay_msec >= NOTABLE_DELAY_MSEC)
                free(TAKE(text, text_format("%sTestedDelaySec=%" PRIu32 "ms\n", text, c->delay_msec)));
        return text;
}

static bool has_same_address(const HostDevice *a, const HostDevice *b) {
        char first[POWER_VALUE_SIZE], second[POWER_VALUE_SIZE];

        (void) host_device_option(a, "ip", first);
        (void) host_device_option(b, "ip", second);
        return streq(first, second);
}

/* Keeps the results of an earlier test that still count. One that is to come counts in advance, since a PDU is not even read without it. */
static int make_candidate(Transaction *t, const Arguments *a, const PowerFile *f, const PowerJob *job,
        const char *settings, Candidate *ret) {
        ret->index = find_index(f->conf, job->host, a->agent);
        ret->old = power_conf_find(f->conf, job->host, ret->index);
        ret->settings = text_format("Host=%s\n%s", job->host, settings);

        _cleanup_free_ char *text = must(power_conf_replace(f->text, ret->old, ret->settings));
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        ConfError e = {};
        if (power_conf_parse(POWER_CONF, text, strlen(text), &conf, &e) < 0)
                return transaction_fail(t, "Cannot use this device: %s", e.message);

        const HostDevice *d = power_conf_find(conf, job->host, ret->index), *old = ret->old;
        ret->marks[false] = host_device_test_mark(d, job->system_uuid, false);
        ret->marks[true] = host_device_test_mark(d, job->system_uuid, true);
        ret->is_same = old && host_device_binding(old, job->system_uuid) ==
                                      host_device_binding(d, job->system_uuid);
        if (a->flags.test)
                ret->tested = ret->marks[false];
        else if (old && (old->tested == ret->marks[false] || old->tested == ret->marks[true]))
                ret->tested = old->tested;
        /* Another account makes a device no faster. */
        if (old && has_same_address(old, d))
                ret->delay_msec = old->tested_delay_msec;
        return 0;
}

static void warn_if_slow(
        Transaction *t, const Arguments *a, const PeerDescription *peer, const PowerReply *times) {
        uint64_t needed_usec = power_shortest_turn(times->command_msec, times->delay_msec);
        /* Leaves a margin. */
        unsigned turn_sec = (unsigned) (needed_usec * 5 / 4 / USEC_PER_SEC) + 1;

        if (!a->flags.may_power_off || needed_usec <= peer->send_usec * TURN_PARTS / TURN_SEND_PARTS)
                return;
        if (turn_sec > TURN_SEC_MAX && needed_usec <= TURN_SEC_MAX * USEC_PER_SEC)
                turn_sec = TURN_SEC_MAX;
        _cleanup_free_ char *remedy =
                turn_sec > TURN_SEC_MAX
                        ? text_format("Use a faster device")
                        : text_format("Set [Power] TurnSec=%u in fence-virt.conf on all hosts", turn_sec);
        if (power_shortest_turn(0, times->delay_msec) == needed_usec)
                report_warning(t,
                        "The power goes %.1f s after the command of %s, which is too slow for a turn: a split could power both hosts off. "
                        "So it only reads the power. %s.",
                        times->delay_msec / 1000.0, a->agent, remedy);
        else
                report_warning(t,
                        "%s takes %.1f s to send its command, which is too slow to power the host off in a turn. %s.",
                        a->agent, times->command_msec / 1000.0, remedy);
}

/* The executor trusts the device after its own check. A failure of the host's other device must not prevent the repair of this one. */
static int enable_device(Transaction *t, const Arguments *a, const PeerDescription *peer, size_t index) {
        PowerJob other = peer->job;
        PowerReply reading = {};
        HostReply check;
        int r = power_peer_note(
                t, peer->job.host, a->agent, a->flags.test ? DEVICE_EVENT_TEST_PASSED : DEVICE_EVENT_SET_UP);

        if (r < 0)
                return r;
        r = power_peer_check(t, peer->job.host, CHECK_POWER_LOG_IN, &check);
        if (r < 0 || check.error == 0)
                return r;
        other.device = index == 0;
        if (power_job_verify(t, &other, NULL, &reading) >= 0 || reading.digest == 0)
                return transaction_fail(t, "The executor's check failed: %s", check.text);
        report_warning(t, "The other power device of %s does not work: %s", peer->job.host, t->error);
        return 0;
}

/* Adds what it has measured to the candidate, and to the reading. */
static int test_device(Transaction *t, const Arguments *a, const PeerDescription *peer, const char *text,
        Candidate *c, PowerReply *reading) {
        const PowerTest test = { .peer = peer,
                .candidate = text,
                .digest = reading->digest,
                .agent = a->agent,
                .is_saved = c->is_same,
                .force = a->flags.force };
        PowerReply measured;
        int r = power_test(t, &test, &measured);

        if (r < 0)
                return r;
        c->tested = c->marks[reading->has_uuid != 0];
        c->delay_msec = measured.delay_msec;
        reading->delay_msec = measured.delay_msec;
        /* An agent's time includes its wait for the effect. */
        if (power_agent_protocol(a->agent) != PROTOCOL_OTHER)
                reading->command_msec = measured.command_msec;
        report_state(t, peer->job.host, "the command took %.1f s, and the power went %.1f s later",
                measured.command_msec / 1000.0, measured.delay_msec / 1000.0);
        return 0;
}

static void report_device(
        Transaction *t, const Arguments *a, const char *host, const HostDevice *old, bool is_tested) {
        report_state(t, host, "%s works, and %s", a->agent,
                a->flags.may_power_off ? "may power it off" : "only reads its power");
        if (old && old->may_power_off && !a->flags.may_power_off)
                report_warning(t,
                        "%s may no longer power %s off. To keep that, repeat the command with --may-power-off.",
                        a->agent, host);
        if (!a->flags.may_power_off || is_tested)
                return;
        report_advice(t,
                "Only a real test shows that the account may switch the power, and how fast. When %s runs no guests, run on %s:",
                host, own_hostname());
        report_advice(t, "  fence-virtctl host %s power --test-by-power-off %s", host, a->agent);
}

/* A host in maintenance may have been shut down, so its silence does not show that the device or the probe is wrong. */
static int verify_device(
        Transaction *t, const PeerDescription *peer, const Candidate *c, const char *text, PowerReply *ret) {
        const char *host = peer->job.host;
        int r = power_job_verify(t, &peer->job, text, ret);

        if (r >= 0 || peer->maintenance_boot == 0 || ret->power == DEVICE_UNKNOWN ||
                ret->probe == PROBE_ANSWERED)
                return r;
        if (ret->power == DEVICE_ON)
                return transaction_fail(t,
                        "%s is in maintenance, and may be shut down or booting. Repeat this command when it is running. If it is: %s",
                        host, ret->message);
        if (!c->is_same || peer->trusted[c->index] == 0)
                return transaction_fail(t,
                        "%s is off, and the test needs it running. Switch it on by hand, and repeat this command when it has booted",
                        host);
        _cleanup_free_ char *word = shell_quote(host);
        return transaction_fail(t,
                "%s is off, and the test needs it running. Run \"fence-virtctl host %s power-on\", and repeat this command when it has booted",
                host, word);
}

static int set_device(Transaction *t, const Arguments *a, const PowerFile *f, const char *settings) {
        PowerReply reading = {};
        PeerDescription peer = {};
        int r = power_peer_await(t, a->host, a->flags.test, &peer);

        if (r < 0)
                return r;
        if (peer.has_borrowed_uuid && power_conf_count(f->conf, peer.job.host) > 0)
                return transaction_fail(t, BORROWED_UUID_FORMAT, peer.job.host);
        if (peer.has_borrowed_uuid)
                report_warning(t,
                        "%s has the system UUID of an earlier installation. If that ran on other hardware, this device belongs to the wrong "
                        "machine, and only a real test can show that.",
                        peer.job.host);
        _cleanup_(candidate_done) Candidate c = {};
        r = make_candidate(t, a, f, &peer.job, settings, &c);
        if (r < 0)
                return r;
        _cleanup_free_ char *tried = format_candidate(&c),
                            *alone = must(power_conf_replace("", NULL, tried));
        r = verify_device(t, &peer, &c, alone, &reading);
        if (r < 0)
                return r;
        r = a->flags.test ? test_device(t, a, &peer, alone, &c, &reading) : 0;
        if (r < 0)
                return r;

        _cleanup_free_ char *device = format_candidate(&c),
                            *text = must(power_conf_replace(f->text, c.old, device));
        if (!streq(text, f->text)) {
                r = store_power_conf(t, f, text);
                if (r < 0)
                        return r;
                report_change(t, peer.job.host, "saved in " POWER_CONF);
        }
        report_device(t, a, peer.job.host, c.old, reading.is_tested);
        warn_if_slow(t, a, &peer, &reading);
        return t->dry_run ? 0 : enable_device(t, a, &peer, c.index);
}

static bool sets_password(const char *line) {
        const char *value = line + strcspn(line, "=\n");
        char name[AGENT_NAME_SIZE];

        if (*value != '=' || !starts_with(line + strspn(line, " \t"), "Option"))
                return false;
        power_option_name(value + 1 + strspn(value + 1, " \t"), name);
        return streq(name, "password");
}

/* NULL if the settings have no password. */
static char *replace_password(const char *settings, const char *new_line) {
        for (const char *line = settings; *line; line = strchr(line, '\n') + 1)
                if (sets_password(line))
                        return text_format("%.*s%s%s", (int) (line - settings), settings, new_line,
                                strchr(line, '\n') + 1);
        return NULL;
}

/* password: its new line, or NULL. */
static int set_saved_device(Transaction *t, Arguments a, const PowerFile *f, const char *password) {
        PeerDescription peer = {};
        int r = power_peer_describe(t, a.host, &peer);

        if (r < 0)
                return r;
        if (!a.agent[0] && power_conf_count(f->conf, peer.job.host) > 1)
                return transaction_fail(t,
                        "%s has two power devices. Add the agent of the one that you mean", peer.job.host);
        const HostDevice *d = power_conf_find(
                f->conf, peer.job.host, a.agent[0] ? find_index(f->conf, peer.job.host, a.agent) : 0);
        if (!d)
                return transaction_fail(t,
                        "%s has no such power device in " POWER_CONF
                        ". Add the agent and all of its options",
                        peer.job.host);
        _cleanup_free_ char *settings = must(host_device_lines(f->text, d, true));
        if (password && !*password)
                return transaction_fail(
                        t, "The new password is empty. Type it, or pass it on standard input");
        if (password)
                free(TAKE(settings, replace_password(settings, password)));
        if (!settings)
                return transaction_fail(
                        t, "That device has no option password=. Set it up again with all of its options");
        COPY_STRING(a.agent, d->agent);
        a.flags.may_power_off = d->may_power_off;
        return set_device(t, &a, f, settings);
}

static int remove_devices(Transaction *t, const Arguments *a, const PowerFile *f) {
        _cleanup_free_ char *text = must(strdup(f->text));
        const char *host = a->host;
        PeerDescription peer;

        /* The host may have left the cluster. */
        if (power_conf_count(f->conf, host) == 0 && f->conf->n_devices > 0 &&
                power_peer_describe(t, host, &peer) >= 0)
                host = peer.job.host;
        /* Backwards, so that the positions of the earlier device stay valid. */
        for (size_t i = power_conf_count(f->conf, host); i-- > 0;) {
                const HostDevice *d = power_conf_find(f->conf, host, i);

                if (a->agent[0] && !streq(d->agent, a->agent))
                        continue;
                _cleanup_free_ char *before = text;
                text = must(power_conf_replace(before, d, ""));
                report_change(t, host, "removed %s", d->agent);
        }
        if (!streq(text, f->text)) {
                report_advice(t,
                        "If a removed device has just powered %s off, switch that host on yourself.", host);
                return store_power_conf(t, f, text);
        }
        report_state(t, host, "has no such power device in " POWER_CONF);
        return 0;
}

static int change_devices(const Arguments *a, const PowerWords *words) {
        bool has_settings = !a->flags.remove && !(a->flags.test && uses_saved_device(a)) && !words->refusal;
        /* Before the lock is taken: the terminal may wait for long. */
        _cleanup_free_ char *settings = has_settings && geteuid() == 0 ? format_settings(a, NULL) : NULL;
        _cleanup_(power_file_done) PowerFile f = {};
        Transaction t = { .json = a->flags.json, .dry_run = a->flags.dry_run };

        if (transaction_begin(&t) < 0 || load_power_conf(&t, &f) < 0)
                return transaction_end(&t, -ECANCELED);
        if (words->refusal)
                return transaction_end(&t, transaction_fail(&t, "%s", words->refusal));
        if (words->ignored)
                report_warning(&t, "Ignored, since it does not apply here: %s.", words->ignored);
        if (a->flags.remove)
                return transaction_end(&t, remove_devices(&t, a, &f));
        return transaction_end(&t, uses_saved_device(a) ? set_saved_device(&t, *a, &f, settings)
                                                        : set_device(&t, a, &f, settings));
}

static int change_on_all_hosts(const Arguments *a) {
        _cleanup_(bytes_done) Bytes answers = {}, settings = {};
        FILE *f = must(open_memstream(&answers.data, &answers.size));

        if (!a->flags.remove && geteuid() == 0) {
                settings.data = format_settings(a, f);
                settings.size = strlen(settings.data);
        }
        (void) must(text_stream_close(f) < 0 ? NULL : answers.data);
        return all_hosts_run(&(Transaction){ .json = a->flags.json, .dry_run = a->flags.dry_run },
                &(RepeatedCommand){ a->flags.argc, a->flags.argv, .input = answers, .except = a->host });
}

/* The commands that the executor executes and answers. */
static int list_or_cancel(const Arguments *a) {
        Transaction t = {};
        HostReply check;

        if (geteuid() != 0)
                return output_error(
                        a->flags.json, "permission-denied", "Permission denied. Run this command as root.");
        int r = a->flags.cancel ? power_peer_cancel(&t, a->host, &check)
                                : power_peer_check(&t, a->host, CHECK_POWER_LOG_IN, &check);
        _cleanup_free_ char *error = t.error;
        if (r < 0 || (a->flags.json && check.error == EIO))
                return output_error(a->flags.json, "failed", "%s", r < 0 ? error : check.text);
        if (a->flags.json) {
                json_object *document = output_document();

                put_bool(document, "changed", a->flags.cancel && check.error != EALREADY);
                put_string(document, "message", check.text);
                output_print(document);
        }
        for (char *rest = check.text, *line; !a->flags.json && (line = strsep(&rest, "\n"));)
                output_line("%s", line);
        return check.error == EIO ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* Before the password is asked for. */
static int refuse_own_host(const Arguments *a) {
        return output_error(a->flags.json, "failed",
                "%s is this host, and only the others can use its power device. Give the command on another host, or add --all-hosts.",
                a->host);
}

static bool is_own_host(const char *name) {
        _cleanup_(health_done) Health h = {};

        return health_load_executor(HEALTH_TIMEOUT_USEC, &h) >= 0 && h.executor_answered &&
               streq(h.host, name);
}

int host_power(const PowerOptions *flags, const char *host, char **words) {
        Arguments a = { .flags = *flags, .host = host, .options = *words ? words + 1 : words };

        if (check_arguments(&a, *words) < 0)
                return EXIT_USAGE;
        _cleanup_(power_words_done) PowerWords sorted = {};
        power_words_sort(a.agent, a.options, &sorted);
        if (sorted.is_usage_error) {
                (void) refuse_usage("%s", sorted.refusal);
                return EXIT_USAGE;
        }
        a.options = sorted.options;
        if (!HAVE_DELEGATE)
                return output_error(flags->json, "failed",
                        "This build of fence-virt has no fenced-power. Build it with -Ddelegate=enabled.");
        /* A core dump would contain the passwords. */
        (void) prctl(PR_SET_DUMPABLE, 0);
        /* A refusal needs no other host, and its words may include a password. */
        if (a.flags.all_hosts && role_of_process() == ROLE_ALONE && !sorted.refusal)
                return change_on_all_hosts(&a);
        if (a.agent[0] && !a.flags.remove && !sorted.refusal && role_of_process() == ROLE_ALONE &&
                is_own_host(host))
                return refuse_own_host(&a);
        return a.agent[0] || a.flags.remove || uses_saved_device(&a) ? change_devices(&a, &sorted)
                                                                     : list_or_cancel(&a);
}
