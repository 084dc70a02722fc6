/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/site.h"
#include "basic/log.h"

#include <ifaddrs.h>
#include <limits.h>
#include <netdb.h>
#include <sys/wait.h>

enum { SSH_FAILURE = 255, ERRORS_SHOWN_MAX = 1500 };

DEFINE_CLEANUP(struct addrinfo *, freeaddrinfo)
DEFINE_CLEANUP(struct ifaddrs *, freeifaddrs)

static struct addrinfo *resolve(const char *name) {
        struct addrinfo *list = NULL;

        return getaddrinfo(name, NULL, &(struct addrinfo){ .ai_socktype = SOCK_DGRAM }, &list) == 0 ? list
                                                                                                    : NULL;
}

static bool is_same_address(const struct sockaddr *a, const struct sockaddr *b) {
        if (!a || a->sa_family != b->sa_family)
                return false;
        if (a->sa_family == AF_INET)
                return ((const struct sockaddr_in *) (const void *) a)->sin_addr.s_addr ==
                       ((const struct sockaddr_in *) (const void *) b)->sin_addr.s_addr;
        return IN6_ARE_ADDR_EQUAL(&((const struct sockaddr_in6 *) (const void *) a)->sin6_addr,
                &((const struct sockaddr_in6 *) (const void *) b)->sin6_addr);
}

/* Debian gives a host's own names 127.0.1.1, which no interface lists. */
static bool is_loopback(const struct sockaddr *a) {
        return a->sa_family == AF_INET &&
               ntohl(((const struct sockaddr_in *) (const void *) a)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT ==
                       IN_LOOPBACKNET;
}

bool site_is_local(const char *name, const char *address) {
        _cleanup_(freeifaddrsp) struct ifaddrs *interfaces = NULL;
        char hostname[HOST_NAME_MAX + 1] = "";

        if (gethostname(hostname, sizeof(hostname)) == 0 && strcasecmp(hostname, name) == 0)
                return true;
        if (getifaddrs(&interfaces) < 0)
                return false;
        _cleanup_(freeaddrinfop) struct addrinfo *list = resolve(address ? address : name);
        for (const struct addrinfo *a = list; a; a = a->ai_next)
                for (const struct ifaddrs *i = interfaces; i; i = i->ifa_next)
                        if (is_loopback(a->ai_addr) || is_same_address(i->ifa_addr, a->ai_addr))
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
static int run_remote(
        const SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output, Bytes *ret_errors) {
        _cleanup_(freeaddrinfop) struct addrinfo *known = h->address ? resolve(h->name) : NULL;
        _cleanup_free_ char *line = shell_command(argv),
                            *control = text_format("-oControlPath=/run/fence-virtctl-%d-%%C", getpid()),
                            *address =
                                    h->address && !known ? text_format("-oHostName=%s", h->address) : NULL;

        return command_exchange(
                COMMAND("ssh", "-T", "-lroot", "-oLogLevel=ERROR", "-oConnectTimeout=15",
                        "-oServerAliveInterval=10", "-oControlMaster=auto", "-oControlPersist=15", control,
                        address ? address : "-T", "--", h->name, line),
                input, ret_output, ret_errors);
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

char *site_run_full(
        const SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output, bool *ret_refused) {
        _cleanup_(bytes_done) Bytes output = {}, errors = {};
        int status = h->local ? command_exchange(argv, input, &output, &errors)
                              : run_remote(h, argv, input, &output, &errors);

        *ret_refused = status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAILURE;
        if (status < 0)
                return text_format("Cannot run %s: %s.", h->local ? argv[0] : "ssh", strerror(-status));
        if (status == 0) {
                if (ret_output)
                        *ret_output = TAKE(output, (Bytes){});
                return NULL;
        }
        const char *why = tidy(errors);
        if (!h->local && WIFEXITED(status) && WEXITSTATUS(status) == SSH_FAILURE)
                return text_format("%s%s Make sure that this works: ssh root@%s true.",
                        *why ? why : "The connection was lost",
                        *why && why[strlen(why) - 1] == '.' ? "" : ".", h->name);
        if (*why)
                return text_format("%s", why);
        return WIFEXITED(status) ? text_format("Exit status %d.", WEXITSTATUS(status))
                                 : text_format("Killed by signal %d.", WTERMSIG(status));
}

char *site_run(const SiteHost *h, const char *const argv[], Bytes input, Bytes *ret_output) {
        return site_run_full(h, argv, input, ret_output, &(bool){ false });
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

void site_print(Site *s, json_object *document) {
        bool changed = false;

        for (size_t i = 0; i < s->n; i++)
                changed = changed ||
                          json_object_get_boolean(json_object_object_get(s->hosts[i].report, "changed"));
        put_bool(document, "changed", changed);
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
