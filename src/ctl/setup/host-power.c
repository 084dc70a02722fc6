/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl host NAME power: sets up, checks and removes the power devices of another host. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "basic/unix-connect.h"
#include "gate/gate.h"
#include "ipc/host-command.h"
#include "ipc/power-protocol.h"
#include "policy/settings.h"
#include "setup/transaction.h"
#include "util/command.h"
#include "verbs.h"

#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>

/* What "host NAME power" asks the executor and fenced-power. Functions with a Transaction fail through it. */

#define DECLARATION_USEC (10 * USEC_PER_SEC)
enum { COMMAND_SEC = 10, CHECK_SEC = 70, REPLY_MSEC = 120 * 1000, POLL_MSEC = 200 };

static int ask_executor(Transaction *t, HostVerb verb, uint32_t flags, const char *name,
        unsigned timeout_sec, HostReply *ret) {
        HostCommand command = { .verb = verb, .flags = flags };

        COPY_STRING(command.name, name);
        int r = host_command(&command, timeout_sec, ret);
        if (r < 0)
                return transaction_fail(t,
                        "Failed to ask " EXECUTOR_UNIT
                        " about %s: it does not answer, or this host is not connected to other hosts. See fence-virtctl host",
                        name);
        return ret->error == 0 || ret->error == EIO ? 0 : transaction_fail(t, "%s", ret->text);
}

/* name: anything that names a host in "fence-virtctl host". */
static int power_peer_describe(Transaction *t, const char *name, PeerDescription *ret) {
        HostReply reply;
        int r = ask_executor(t, HOST_DESCRIBE, 0, name, COMMAND_SEC, &reply);

        static_assert(sizeof(*ret) < sizeof(reply.text), "it fits into the reply");
        if (r < 0)
                return r;
        memcpy(ret, reply.text, sizeof(*ret));
        return 0;
}

/* The same for a peer that must be up, and have declared a system UUID. Waits a little for that. */
static int power_peer_await(Transaction *t, const char *name, PeerDescription *ret) {
        uint64_t end_usec = now_monotonic() + DECLARATION_USEC;

        do {
                int r = power_peer_describe(t, name, ret);

                if (r < 0 || (ret->boot != 0 && ret->job.system_uuid[0]))
                        return r;
                (void) poll(NULL, 0, POLL_MSEC);
        } while (now_monotonic() < end_usec);
        if (ret->boot == 0)
                return transaction_fail(t,
                        "A power device of %s can be verified only while that host is up; see fence-virtctl host. "
                        "To change only the password of a lost host's device, edit " POWER_CONF
                        " and reload fence-virt-exec",
                        name);
        return transaction_fail(t,
                "%s has declared no system UUID that only it has. Upgrade fence-virt there if it is older. Otherwise write the UUID that its BMC shows "
                "(for a PDU, any new one) to " CONFDIR
                "/system-uuid there, and run: systemctl reload fence-virt-exec",
                name);
}

/* Has the executor check the peer's devices. ret->error is EIO if one does not work. */
static int power_peer_check(Transaction *t, const char *name, CheckPowerFlags flags, HostReply *ret) {
        int r = ask_executor(t, HOST_CHECK_POWER, CHECK_POWER_BEGIN | flags, name, COMMAND_SEC, ret);

        return r < 0 ? r : ask_executor(t, HOST_CHECK_POWER, 0, name, CHECK_SEC, ret);
}

static int make_memfd(const char *text) {
        _cleanup_close_ int fd = memfd_create("power.conf", MFD_CLOEXEC);
        int r = fd < 0 ? -errno : write_all(fd, text, strlen(text));

        if (r < 0)
                return r;
        return lseek(fd, 0, SEEK_SET) < 0 ? -errno : TAKE(fd, -1);
}

/* Returns the connection. candidate: the text that replaces power.conf for this job, or NULL. */
static int power_job_send(Transaction *t, const PowerJob *job, const char *candidate) {
        _cleanup_close_ int fd = unix_connect(POWER_SOCKET_PATH, SOCK_SEQPACKET),
                            attached = candidate ? make_memfd(candidate) : -1;

        if (fd < 0)
                return transaction_fail(t,
                        "Failed to connect to " POWER_SOCKET_PATH
                        ": %s. Run: systemctl start fence-virt-power.socket",
                        strerror(-fd));
        int r = candidate && attached < 0 ? attached
                                          : ipc_send_with_fd(fd, IPC_POWER_JOB, job, sizeof(*job), attached);
        return r < 0 ? transaction_fail(t, "Failed to send a job to fenced-power: %s", strerror(-r))
                     : TAKE(fd, -1);
}

static int power_job_receive(Transaction *t, int fd, PowerReply *ret) {
        int r = poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, REPLY_MSEC) <= 0
                        ? -ETIMEDOUT
                        : ipc_recv(fd, IPC_POWER_REPLY, ret, sizeof(*ret), 0, NULL);

        if (r < 0)
                return transaction_fail(t,
                        "fenced-power gave no result: %s. See: journalctl -u 'fence-virt-power@*'",
                        strerror(-r));
        ret->message[sizeof(ret->message) - 1] = '\0';
        return 0;
}

/* Reads a device, and fails unless it reports "on" and the probe is answered. */
static int power_job_verify(Transaction *t, const PowerJob *job, const char *candidate, PowerReply *ret) {
        _cleanup_close_ int fd = power_job_send(t, job, candidate);
        int r = fd < 0 ? fd : power_job_receive(t, fd, ret);

        if (r < 0)
                return r;
        if (ret->power == DEVICE_OFF)
                return transaction_fail(t,
                        "The device reports \"off\" while %s is up, so it belongs to another machine. Correct its address or plug=",
                        job->host);
        if (ret->power != DEVICE_ON || ret->probe != PROBE_ANSWERED)
                return transaction_fail(t, "%s", ret->message);
        return 0;
}

/* The real test of a power device: powers the peer off and on, and watches it go and return. */

#define SEND_USEC   (45 * USEC_PER_SEC)
#define LOSS_USEC   (POWER_STAY_OFF_USEC - 5 * USEC_PER_SEC)
#define RETURN_USEC (20 * 60 * USEC_PER_SEC)
enum { TEST_POLL_MSEC = 500 };

static int refuse_guests(Transaction *t, const char *host, uint32_t node) {
        int n = inventory_count_running(node);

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

        while (now_monotonic() < end_usec) {
                PeerDescription now = {};

                if (power_peer_describe(t, before->job.host, &now) >= 0 &&
                        (returns ? now.boot != 0 : now.boot == 0))
                        return now.boot != before->boot;
                (void) poll(NULL, 0, TEST_POLL_MSEC);
        }
        return false;
}

/* Returns whether the device has cut the power of this very host. */
static bool has_silenced(Transaction *t, const PeerDescription *peer, const PowerReply *off) {
        return off->off == POWER_OFF_DONE && off->probe == PROBE_SILENT && await_peer(t, peer, false);
}

/* candidate and digest: of a device that power_job_verify() has accepted. force: although the peer runs guests. */
static int power_test(
        Transaction *t, const PeerDescription *peer, const char *candidate, uint64_t digest, bool force) {
        const char *host = peer->job.host;
        PowerJob job = peer->job;
        PowerReply off = {}, on = {};
        int r = force ? 0 : refuse_guests(t, host, peer->node);

        if (r < 0)
                return r;
        log_notice("Powering %s off. It is switched on again even if you interrupt this command.", host);
        job.kind = POWER_JOB_TEST;
        job.digest = digest;
        job.send_by_usec = now_boottime() + SEND_USEC;
        _cleanup_close_ int fd = power_job_send(t, &job, candidate);
        r = fd < 0 ? fd : power_job_receive(t, fd, &off);
        if (r < 0)
                return r;
        if (off.off == POWER_OFF_NOT_BEGUN || off.off == POWER_OFF_FOUND_OFF)
                return transaction_fail(t, "The test did not begin: %s",
                        off.off == POWER_OFF_FOUND_OFF ? "the device was off already. Check plug="
                                                       : off.message);

        bool passed = has_silenced(t, peer, &off);
        (void) ipc_send(fd, IPC_FRAMED, IPC_POWER_ON, "", 0, 0);
        r = power_job_receive(t, fd, &on);
        if (r < 0 || on.power != DEVICE_ON)
                return transaction_fail(t, "Failed to switch the power of %s on again; do that yourself. %s",
                        host, r < 0 ? t->error : on.message);
        if (off.off != POWER_OFF_DONE)
                return transaction_fail(t, "Failed to power %s off: %s", host, off.message);
        if (!passed)
                return transaction_fail(t,
                        "The device switched off and on again, but %s did not fall silent. The outlet feeds another machine, or the host has a second feed. "
                        "Correct plug=; for two outlets of one PDU, write plug=1,2",
                        host);
        log_notice("%s fell silent, and has power again. Waiting up to 20 minutes for it to boot.", host);
        if (!await_peer(t, peer, true))
                return transaction_fail(t,
                        "%s has not returned from a new boot. Check that the outlet feeds this host rather than a switch, and that its firmware "
                        "starts it when the power returns",
                        host);
        report_change(t, host, "powered off and on");
        return 0;
}

/* The command */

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

static bool is_from_input(const char *option) {
        return streq(strchr(option, '='), "=-");
}

/* No message shows a value, which may be a password. */
static int check_options(char **options) {
        for (char **o = options; *o; o++) {
                int n_name = (int) strcspn(*o, "=");

                if (!(*o)[n_name] || strpbrk(*o, "\r\n"))
                        return refuse_usage(
                                "Argument %d after the agent is not one line of the form OPTION=VALUE",
                                (int) (o - options) + 1);
                if (power_option_is_secret(*o) && !is_from_input(*o))
                        return refuse_usage(
                                "Other users can see a secret on the command line. Write %.*s=- and give its value on standard input or the terminal",
                                n_name, *o);
        }
        return 0;
}

static int check_arguments(Arguments *a, const char *agent) {
        if (agent && agent_parse_name(agent, a->agent) && !a->agent[0])
                return refuse_usage(
                        "Expected a fence agent after \"power\", such as fence_ipmilan or fence_redfish");
        if ((a->flags.remove || !agent) &&
                (a->flags.may_power_off || a->flags.probe || a->flags.test || *a->options))
                return refuse_usage(a->flags.remove ? "--remove takes only an agent"
                                                    : "These options need the agent and all of its options");
        if (a->flags.force && !a->flags.test)
                return refuse_usage("--force applies only to --test-by-power-off");
        if (a->flags.dry_run && a->flags.test)
                return refuse_usage("--test-by-power-off has no dry run");
        if (a->flags.probe && strpbrk(a->flags.probe, "\r\n\\"))
                return refuse_usage("--probe takes ADDRESS, ADDRESS:PORT or :PORT");
        return check_options(a->options);
}

/* Agents strip the quotation marks, which keep blanks and backslashes from the parser. */
static void write_option(FILE *f, const char *option, const char *value) {
        size_t n = strlen(value);
        const char *quote =
                n > 0 && (strpbrk(value, " \t\"\\") || (uint8_t) value[n - 1] >= 0x80) ? "\"" : "";

        (void) fprintf(f, "Option=%.*s=%s%s%s\n", (int) strcspn(option, "="), option, quote, value, quote);
}

/* An empty line sets nothing. */
static void write_secret(FILE *f, const Arguments *a, const char *option) {
        _cleanup_free_ char *line = NULL,
                            *prompt = text_format("%.*s of %s for %s: ", (int) strcspn(option, "="), option,
                                    a->agent, a->host);
        char *value = isatty(STDIN_FILENO)                        ? getpass(prompt)
                      : getline(&line, &(size_t){ 0 }, stdin) > 0 ? line
                                                                  : NULL;

        if (!value)
                return;
        value[strcspn(value, "\r\n")] = '\0';
        if (*value)
                write_option(f, option, value);
        explicit_bzero(value, strlen(value));
}

/* All settings of the device but Host= and Tested=. Reads the secrets. */
static char *format_settings(const Arguments *a) {
        bool has_password = false;
        char *text = NULL;
        size_t size;
        FILE *f = must(open_memstream(&text, &size));

        (void) fprintf(f, "Agent=%s\n", a->agent);
        for (char **o = a->options; *o; o++) {
                if (is_from_input(*o))
                        write_secret(f, a, *o);
                else
                        write_option(f, *o, strchr(*o, '=') + 1);
                has_password = has_password || is_from_input(*o) || starts_with(*o, "passw");
        }
        if (!has_password)
                write_secret(f, a, "password");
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

/* Returns the device's settings, with Tested= if the test is to come or still counts. NULL if they are invalid. */
static char *complete_settings(
        Transaction *t, const Arguments *a, const PowerFile *f, const PowerJob *job, const char *settings) {
        size_t index = find_index(f->conf, job->host, a->agent);
        const HostDevice *old = power_conf_find(f->conf, job->host, index);
        _cleanup_free_ char *device = text_format("Host=%s\n%s", job->host, settings),
                            *text = must(power_conf_replace(f->text, old, device));
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        ConfError e = {};

        if (power_conf_parse(POWER_CONF, text, strlen(text), &conf, &e) < 0) {
                (void) transaction_fail(t, "Cannot use this device: %s", e.message);
                return NULL;
        }
        uint64_t binding = host_device_binding(power_conf_find(conf, job->host, index), job->system_uuid);
        if (a->flags.test || (old && old->tested == binding))
                return text_format("%sTested=%016" PRIx64 "\n", device, binding);
        return TAKE(device, NULL);
}

static void warn_if_slow(
        Transaction *t, const Arguments *a, const PeerDescription *peer, const PowerReply *reading) {
        /* Leaves a margin, and time for a power-off that is ordered late in the turn. */
        unsigned turn_sec = 3 * reading->status_msec / 1000 + 1;

        if (!a->flags.may_power_off || reading->status_msec * USEC_PER_MSEC < peer->send_usec)
                return;
        _cleanup_free_ char *remedy =
                turn_sec > TURN_SEC_MAX
                        ? text_format("use a faster device")
                        : text_format("set [Power] TurnSec=%u in fence-virt.conf on all hosts", turn_sec);
        report_warning(t,
                "%s takes %.1f s to read the power, which is too slow to power the host off in a turn. "
                "For IPMI, try cipher=17 or cipher=3. Otherwise %s.",
                a->agent, reading->status_msec / 1000.0, remedy);
}

/* The executor trusts the device after its own check. A failure of the host's other device must not prevent the repair of this one. */
static int enable_device(Transaction *t, const PeerDescription *peer, size_t index) {
        PowerJob other = peer->job;
        PowerReply reading = {};
        HostReply check;
        int r = power_peer_check(t, peer->job.host, CHECK_POWER_ENABLE << index, &check);

        if (r < 0 || check.error == 0)
                return r;
        other.device = index == 0;
        if (power_job_verify(t, &other, NULL, &reading) >= 0 || reading.digest == 0)
                return transaction_fail(t, "The executor's check failed: %s", check.text);
        report_warning(t, "The other power device of %s does not work: %s", peer->job.host, t->error);
        return 0;
}

static int set_device(Transaction *t, const Arguments *a, const PowerFile *f, const char *settings) {
        PowerReply reading = {};
        PeerDescription peer = {};
        int r = power_peer_await(t, a->host, &peer);

        if (r < 0)
                return r;
        _cleanup_free_ char *device = complete_settings(t, a, f, &peer.job, settings);
        if (!device)
                return -ECANCELED;
        size_t index = find_index(f->conf, peer.job.host, a->agent);
        const HostDevice *old = power_conf_find(f->conf, peer.job.host, index);
        _cleanup_free_ char *candidate = must(power_conf_replace("", NULL, device)),
                            *text = must(power_conf_replace(f->text, old, device));
        r = power_job_verify(t, &peer.job, candidate, &reading);
        if (r < 0)
                return r;
        r = a->flags.test ? power_test(t, &peer, candidate, reading.digest, a->flags.force) : 0;
        if (r < 0)
                return r;
        if (!streq(text, f->text)) {
                r = store_power_conf(t, f, text);
                if (r < 0)
                        return r;
                report_change(t, peer.job.host, "saved in " POWER_CONF);
        }
        report_state(t, peer.job.host, "%s works, and %s", a->agent,
                a->flags.may_power_off ? "may power it off" : "only reads its power");
        if (old && old->may_power_off && !a->flags.may_power_off)
                report_warning(t,
                        "%s may no longer power %s off. To keep that, repeat the command with --may-power-off.",
                        a->agent, peer.job.host);
        warn_if_slow(t, a, &peer, &reading);
        return t->dry_run ? 0 : enable_device(t, &peer, index);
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
        if (!streq(text, f->text))
                return store_power_conf(t, f, text);
        report_state(t, host, "has no such power device in " POWER_CONF);
        return 0;
}

static int change_devices(const Arguments *a) {
        /* Before the lock is taken: the terminal may wait for long. */
        _cleanup_free_ char *settings = !a->flags.remove && geteuid() == 0 ? format_settings(a) : NULL;
        _cleanup_(power_file_done) PowerFile f = {};
        Transaction t = { .json = a->flags.json, .dry_run = a->flags.dry_run };

        if (transaction_begin(&t) < 0 || load_power_conf(&t, &f) < 0)
                return transaction_end(&t, -ECANCELED);
        return transaction_end(&t, settings ? set_device(&t, a, &f, settings) : remove_devices(&t, a, &f));
}

static int list_devices(const Arguments *a) {
        Transaction t = {};
        HostReply check;

        if (geteuid() != 0)
                return output_error(
                        a->flags.json, "permission-denied", "Permission denied. Run this command as root.");
        int r = power_peer_check(&t, a->host, 0, &check);
        _cleanup_free_ char *error = t.error;
        if (r < 0 || (a->flags.json && check.error != 0))
                return output_error(a->flags.json, "failed", "%s", r < 0 ? error : check.text);
        if (a->flags.json) {
                json_object *document = output_document();

                put_bool(document, "changed", false);
                put_string(document, "message", check.text);
                output_print(document);
        }
        for (char *rest = check.text, *line; !a->flags.json && (line = strsep(&rest, "\n"));)
                output_line("%s", line);
        return check.error == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int host_power(const PowerOptions *flags, const char *host, char **words) {
        Arguments a = { .flags = *flags, .host = host, .options = *words ? words + 1 : words };

        if (check_arguments(&a, *words) < 0)
                return EXIT_USAGE;
        if (!HAVE_DELEGATE)
                return output_error(flags->json, "failed",
                        "This build of fence-virt has no fenced-power. Build it with -Ddelegate=enabled.");
        /* A core dump would contain the passwords. */
        (void) prctl(PR_SET_DUMPABLE, 0);
        return a.agent[0] || a.flags.remove ? change_devices(&a) : list_devices(&a);
}
