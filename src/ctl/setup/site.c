/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/site.h"
#include "basic/ip-address.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "setup-scripts.h"
#include "util/host-settings.h"
#include "util/waiting.h"

#include <assert.h>
#include <ifaddrs.h>
#include <pwd.h>
#include <sys/wait.h>

enum { SSH_FAILURE = 255, ERRORS_SHOWN_MAX = 1500, CONTROL_DIRECTORY_MAX = 38 };

DEFINE_CLEANUP(struct ifaddrs *, freeifaddrs)

static bool has_address(const struct ifaddrs *interface, const Address *a) {
        Address own = {};

        if (!interface->ifa_addr || interface->ifa_addr->sa_family != a->any.sa_family)
                return false;
        memcpy(&own, interface->ifa_addr, socket_address_size(a));
        return address_equal(&own, a);
}

/* Debian gives a host's own names 127.0.1.1, which no interface lists. */
static bool is_loopback(const Address *a) {
        return a->any.sa_family == AF_INET &&
               ntohl(a->ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

bool site_is_local(const char *name, const char *address) {
        _cleanup_(freeifaddrsp) struct ifaddrs *interfaces = NULL;
        Address found[RESOLVE_ADDRESSES_MAX];

        if (strcasecmp(own_hostname(), name) == 0)
                return true;
        if (getifaddrs(&interfaces) < 0)
                return false;
        int n = address_resolve(address ? address : name, 0, UINT64_MAX, found, ELEMENTSOF(found));
        for (int k = 0; k < n; k++)
                for (const struct ifaddrs *i = interfaces; i; i = i->ifa_next)
                        if (is_loopback(&found[k]) || has_address(i, &found[k]))
                                return true;
        return false;
}

void site_add(Site *s, const char *name, const char *address) {
        if (!s->reports)
                s->reports = must(json_object_new_array());
        json_object *report = put_object(s->reports, NULL);

        put_string(report, "name", name);
        put_string(report, "result", "unfinished");
        put_bool(report, "changed", false);
        (void) put_array(report, "changes");
        (void) put_array(report, "warnings");
        s->hosts[s->n++] = (SiteHost){ name, address, site_is_local(name, address), report };
}

void site_done(Site *s) {
        json_object_put(s->reports);
}

/* One command's calls share a connection, so that ssh asks for a passphrase only once. */
static char *control_option(const Login *login) {
        const struct passwd *caller = login->caller ? getpwnam(login->caller) : NULL;
        _cleanup_free_ char *directory = caller ? text_format("%s/.ssh", caller->pw_dir) : NULL;

        if (!login->caller)
                return text_format("-oControlPath=/run/fence-virtctl-%d-%%C", getpid());
        /* The path of a socket is short. */
        if (!directory || strlen(directory) > CONTROL_DIRECTORY_MAX || access(directory, F_OK) < 0)
                return text_format("-oControlPath=none");
        return text_format("-oControlPath=~/.ssh/%d-%%C", getpid());
}

static CommandRun start_remote(const SiteHost *h, bool may_prompt, const char *const argv[], Bytes input) {
        const Login *login = &h->login;
        _cleanup_free_ char *command = shell_command(argv),
                            *line = text_format("%s%s", login->needs_sudo ? "sudo -n -- " : "", command),
                            *control = control_option(login),
                            *user = login->user ? text_format("-l%s", login->user) : NULL,
                            *address = login->uses_address ? text_format("-oHostName=%s", h->address) : NULL;
        /* -T also stands for an option that is not needed. */
        const char *const *as_caller = COMMAND("runuser", "-u", login->caller, "--", "ssh", "-T",
                user ?: "-T", may_prompt ? "-T" : "-oBatchMode=yes", "-oLogLevel=ERROR",
                "-oConnectTimeout=15", "-oServerAliveInterval=10", "-oControlMaster=auto",
                "-oControlPersist=15", control, address ?: "-T", "--", h->name, line);

        return command_start(login->caller ? as_caller : as_caller + 4, input);
}

static int run_remote(
        const SiteHost *h, bool may_prompt, const char *const argv[], Bytes *ret_output, Bytes *ret_errors) {
        return command_finish(start_remote(h, may_prompt, argv, (Bytes){}), ret_output, ret_errors);
}

/* The end of the text. Its lines stay apart, since some are commands. */
static const char *tidy(Bytes errors) {
        size_t n = 0;

        for (size_t i = 0; i < errors.size; i++)
                if (errors.data[i] != '\r')
                        errors.data[n++] = errors.data[i];
        while (n > 0 && strchr(" \n", errors.data[n - 1]))
                n--;
        errors.data[n] = '\0';
        return errors.data + (n > ERRORS_SHOWN_MAX ? n - ERRORS_SHOWN_MAX : 0);
}

static bool has_exited_with(int status, int code) {
        return status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == code;
}

static char *describe_failure(const SiteHost *h, const char *program, int status, Bytes errors) {
        if (status < 0)
                return text_format("Cannot run %s: %s.", h->local ? program : "ssh", strerror(-status));
        const char *why = tidy(errors);
        if (!h->local && has_exited_with(status, SSH_FAILURE))
                return text_format("%s%s Make sure that this works: ssh %s@%s true.",
                        *why ? why : "The connection was lost",
                        *why && why[strlen(why) - 1] == '.' ? "" : ".", h->login.user ?: "root", h->name);
        if (*why)
                return text_format("%s", why);
        return WIFEXITED(status) ? text_format("Exit status %d.", WEXITSTATUS(status))
                                 : text_format("Killed by signal %d.", WTERMSIG(status));
}

/* Tries h->login, and sets its needs_sudo. *ret_unreachable: no other login would do better. */
static char *try_login(SiteHost *h, bool may_prompt, bool *ret_unreachable) {
        _cleanup_(bytes_done) Bytes output = {}, errors = {}, sudo_output = {}, sudo_errors = {};
        int status = run_remote(h, may_prompt, COMMAND("id", "-u"), &output, &errors);

        *ret_unreachable = status < 0 || (status > 0 && starts_with(errors.data, "ssh: "));
        if (status != 0)
                return describe_failure(h, "ssh", status, errors);
        h->login.needs_sudo = !text_has_line(output.data, "", "0");
        status = h->login.needs_sudo ? run_remote(h, may_prompt, COMMAND("true"), &sudo_output, &sudo_errors)
                                     : 0;
        if (status == 0)
                return NULL;
        _cleanup_free_ char *why = describe_failure(h, "ssh", status, sudo_errors);
        return text_format("ssh logs in as a user who cannot run sudo without a password (%s).", why);
}

static bool has_configured_user(const SiteHost *h) {
        _cleanup_free_ char *settings = NULL;

        return command_run(COMMAND("ssh", "-G", "--", h->name), &settings) &&
               !text_has_line(settings, "user ", "root");
}

/* Root's ssh as it is configured, then with the user root, then that of the caller of sudo. Each is first tried without prompts, so that
 * a host which refuses root is not asked for root's password. */
static char *try_logins(SiteHost *h, bool uses_address, bool *ret_unreachable) {
        const char *caller = getenv("SUDO_USER"), *user = h->login.user;
        Login ways[3] = { { NULL, user } };
        _cleanup_free_ char *first_error = NULL;
        size_t n = 1;

        *ret_unreachable = false;
        if (!user && has_configured_user(h))
                ways[n++] = (Login){ NULL, "root" };
        if (caller && !streq(caller, "root") && getpwnam(caller))
                ways[n++] = (Login){ caller, user };
        for (int may_prompt = 0; may_prompt <= 1; may_prompt++)
                for (size_t i = 0; i < n && !*ret_unreachable; i++) {
                        _cleanup_(waiting_done) Waiting waiting = {};

                        if (!may_prompt)
                                waiting = waiting_begin(
                                        0, "ssh to log in to %s", uses_address ? h->address : h->name);
                        h->login = ways[i];
                        h->login.uses_address = uses_address;
                        _cleanup_free_ char *error = try_login(h, may_prompt, ret_unreachable);
                        h->has_logged_in = !error;
                        if (!error)
                                return NULL;
                        if (i == 0)
                                error = TAKE(first_error, error);
                }
        h->login = ways[0];
        return text_format("%s%s", first_error,
                *ret_unreachable
                        ? ""
                        : " A user who may run sudo without a password works too; see fence-virtctl(8).");
}

static bool name_leads_to(const char *name, const char *address) {
        Address found[RESOLVE_ADDRESSES_MAX], wanted;

        if (address_resolve(address, 0, UINT64_MAX, &wanted, 1) < 0)
                return false;
        int n = address_resolve(name, 0, UINT64_MAX, found, ELEMENTSOF(found));
        for (int i = 0; i < n; i++)
                if (address_equal(&found[i], &wanted))
                        return true;
        return false;
}

/* The name may be unknown, or still have the host's former address. */
char *site_log_in(SiteHost *h) {
        bool unreachable = false;
        char *error = h->local || h->has_logged_in ? NULL : try_logins(h, false, &unreachable);

        if (unreachable && h->address && !name_leads_to(h->name, h->address))
                free(TAKE(error, try_logins(h, true, &unreachable)));
        return error;
}

CommandRun site_start(const SiteHost *h, const char *const argv[], Bytes input) {
        assert(h->local || h->has_logged_in);
        return h->local ? command_start(argv, input) : start_remote(h, true, argv, input);
}

char *site_finish(
        const SiteHost *h, const char *program, CommandRun run, Bytes *ret_output, bool *ret_refused) {
        _cleanup_(bytes_done) Bytes output = {}, errors = {};
        int status = command_finish(run, &output, &errors);

        *ret_refused = has_exited_with(status, EXIT_FAILURE);
        if (status != 0)
                return describe_failure(h, program, status, errors);
        if (ret_output)
                *ret_output = TAKE(output, (Bytes){});
        return NULL;
}

char *site_run_full(
        SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output, bool *ret_refused) {
        *ret_refused = false;
        return site_log_in(h)
                       ?: site_finish(h, argv[0], site_start(h, argv, input), ret_output, ret_refused);
}

char *site_run(SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output) {
        return site_run_full(h, argv, input, ret_output, &(bool){ false });
}

char *site_run_script(
        SiteHost *h, const char *script, const char *const arguments[], Bytes input, Bytes *ret_output) {
        const char *const shell[] = { "sh", "-c", script, "sh" };
        size_t n = 0;

        while (arguments && arguments[n])
                n++;
        _cleanup_free_ const char **argv = must(calloc(ELEMENTSOF(shell) + n + 1, sizeof(*argv)));
        memcpy(argv, shell, sizeof(shell));
        for (size_t i = 0; i < n; i++)
                argv[ELEMENTSOF(shell) + i] = arguments[i];
        return site_run(h, argv, input, ret_output);
}

void site_warn(const Site *s, const SiteHost *h, const char *text) {
        put_string(json_object_object_get(h->report, "warnings"), NULL, text);
        if (!s->json)
                output_labelled(COLOUR_YELLOW, "Warning:", " %s", text);
}

void site_record(const Site *s, const SiteHost *h, const char *done, const char *command) {
        put_bool(h->report, "changed", true);
        put_string(json_object_object_get(h->report, "changes"), NULL, done);
        put_string(json_object_object_get(h->report, "commands"), NULL, command);
        if (!s->json)
                output_line(s->dry_run ? "%s# %s" : "%s: %s", h->name, s->dry_run ? command : done);
}

json_object *site_parse_json(Bytes output) {
        if (output.size == 0)
                return NULL;
        const char *newline = memrchr(output.data, '\n', output.size - 1);
        json_object *document = json_tokener_parse(newline ? newline + 1 : output.data);

        if (json_object_is_type(document, json_type_object))
                return document;
        json_object_put(document);
        return NULL;
}

json_object *site_ask_status(SiteHost *h) {
        _cleanup_(bytes_done) Bytes output = {};

        free(site_run_script(h, SCRIPT_STATUS, NULL, (Bytes){}, &output));
        return site_parse_json(output);
}

bool site_has_changed(const Site *s) {
        for (size_t i = 0; i < s->n; i++)
                if (json_object_get_boolean(json_object_object_get(s->hosts[i].report, "changed")))
                        return true;
        return false;
}

void site_print(Site *s, json_object *document) {
        put_bool(document, "changed", site_has_changed(s));
        if (s->reports)
                json_object_object_add(document, "hosts", json_object_get(s->reports));
        output_print(document);
}

int site_fail(Site *s, SiteHost *h, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *message = text_vformat(format, ap);
        va_end(ap);
        if (h)
                put_string(h->report, "result", "failed");
        for (const char *line = message, *end; *line; line = end + (*end == '\n')) {
                end = strchrnul(line, '\n');
                log_error("%.*s", (int) (end - line), line);
        }
        if (s->json) {
                json_object *document = output_document(), *error = put_object(document, "error");

                put_string(error, "id", "failed");
                put_string(error, "message", message);
                site_print(s, document);
        }
        return EXIT_FAILURE;
}
