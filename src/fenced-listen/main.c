/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-listen: receives requests from guests over one transport and relays them to the executor. */

#include "accept.h"
#include "basic/log.h"
#include "basic/names.h"
#include "channel.h"
#include "conf/conf.h"
#include "ipc/callback-protocol.h"
#include "seccomp-filter.h"

#include <getopt.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>

enum {
        IDLE_DEFAULT = 30, /* seconds */
        IDLE_MAX = 24 * 60 * 60,
        DESCRIPTORS_SPARE = 64, /* for the sockets of systemd, event loop, bus and reports */
};

typedef struct Arguments {
        ListenerOptions listener;
        const char *connect; /* NULL: systemd passes the sockets */
        bool idle_given;
} Arguments;

static int parse_idle(Arguments *a, const char *s) {
        unsigned n = 0;

        if (conf_parse_unsigned(s, &n, &(const char *){ NULL }) < 0 || n > IDLE_MAX)
                return log_error_errno(
                        EINVAL, "--idle=%s: not a number of seconds between 0 and %d", s, IDLE_MAX);
        a->idle_given = true;
        a->listener.idle_usec = n * USEC_PER_SEC;
        return 0;
}

static int add_pattern(InterfaceFilter *filter, const char *pattern) {
        if (*pattern == '\0' || filter->n_patterns >= INTERFACE_PATTERNS_MAX)
                return log_error_errno(EINVAL,
                        "--interface=%s: must not be empty, nor given more than %d times", pattern,
                        INTERFACE_PATTERNS_MAX);
        filter->patterns[filter->n_patterns++] = pattern;
        return 0;
}

/* An option that would have no effect is an error. */
static int settle_options(Arguments *a) {
        ListenerOptions *o = &a->listener;
        const ListenerTransport *t = o->transport;
        const char *misplaced;

        if (!t)
                return log_error_errno(EINVAL, "--transport= is missing");
        misplaced = a->connect && !t->dials                 ? "--connect="
                    : a->idle_given && !t->idles            ? "--idle="
                    : o->filter.n_patterns > 0 && !t->joins ? "--interface="
                    : o->filter.local && !t->has_local      ? "--allow-local"
                                                            : NULL;
        if (misplaced)
                return log_error_errno(EINVAL, "--transport=%s does not support %s", t->name, misplaced);
        if (a->idle_given && a->connect)
                return log_error_errno(EINVAL, "--idle= and --connect= are mutually exclusive");
        if (t->joins && environment_allows_local())
                o->filter.local = true;
        if (!t->idles || a->connect)
                o->idle_usec = 0;
        return 0;
}

static int parse_argv(int argc, char *argv[], Arguments *a) {
        static const struct option options[] = {
                { "transport", required_argument, NULL, 't' },
                { "interface", required_argument, NULL, 'i' },
                { "allow-local", no_argument, NULL, 'l' },
                { "idle", required_argument, NULL, 'w' },
                { "connect", required_argument, NULL, 'c' },
                {},
        };
        ListenerOptions *o = &a->listener;
        int c, r = 0;

        while (r >= 0 && (c = getopt_long(argc, argv, "", options, NULL)) >= 0)
                switch (c) {
                case 't':
                        o->transport = transport_find(optarg);
                        if (!o->transport)
                                return log_error_errno(EINVAL, "--transport=%s: unknown transport", optarg);
                        break;
                case 'i':
                        r = add_pattern(&o->filter, optarg);
                        break;
                case 'l':
                        o->filter.local = true;
                        break;
                case 'w':
                        r = parse_idle(a, optarg);
                        break;
                case 'c':
                        if (!dial_path_is_valid(optarg))
                                return log_error_errno(
                                        EINVAL, "--connect=%s: not the absolute path of a socket", optarg);
                        a->connect = optarg;
                        break;
                default:
                        r = -EINVAL; /* getopt has logged the error */
                }
        if (r >= 0 && optind < argc)
                return log_error_errno(EINVAL, "%s: unexpected argument", argv[optind]);
        return r < 0 ? r : settle_options(a);
}

/* A connection needs two descriptors: its socket, and a copy in a message to the executor. If LimitNOFILE= is low,
 * allow fewer connections, so that each can complete. */
static int fit_descriptors(ListenerLimits *limits) {
        rlim_t needed = 2 * limits->connections + DESCRIPTORS_SPARE;
        struct rlimit limit;

        if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
                return log_error_errno(errno, "Cannot read RLIMIT_NOFILE: %m");
        if (limit.rlim_cur >= needed)
                return 0;
        limit.rlim_cur = limit.rlim_max < needed ? limit.rlim_max : needed;
        if (setrlimit(RLIMIT_NOFILE, &limit) < 0)
                return log_error_errno(errno, "Cannot raise RLIMIT_NOFILE: %m");
        if (limit.rlim_cur >= needed)
                return 0;
        if (limit.rlim_cur < 2 * DESCRIPTORS_SPARE)
                return log_error_errno(
                        EMFILE, "LimitNOFILE= is too low: set at least %d", 2 * DESCRIPTORS_SPARE);
        limits->connections = (unsigned) (limit.rlim_cur - DESCRIPTORS_SPARE) / 2;
        log_warning("LimitNOFILE= is low and allows only %u connections", limits->connections);
        return 0;
}

/* Not fatal: systemd's own filters fail on the same kernels. */
static void install_filters(ListenerOptions *o, bool connects) {
        int r = seccomp_filter_install(connects);

        if (r < 0)
                log_warning_errno(r, "Cannot install seccomp filters, continuing with a weaker sandbox: %m");
        else if (!connects)
                o->exec_path = EXEC_SOCKET_NAME;
}

static int run(int argc, char *argv[]) {
        _cleanup_(sd_event_unrefp) sd_event *event = NULL;
        _cleanup_(listener_freep) Listener *listener = NULL;
        _cleanup_(dial_freep) Dial *dial = NULL;
        Arguments arguments = { .listener = { .netlink = { -1, -1 },
                                        .idle_usec = IDLE_DEFAULT * USEC_PER_SEC,
                                        .exec_path = EXEC_SOCKET_PATH,
                                        .limits = LIMITS_DEFAULT } };
        ListenerOptions *o = &arguments.listener;
        int r = parse_argv(argc, argv, &arguments);

        if (r < 0)
                return r;
        r = fit_descriptors(&o->limits);
        if (r < 0)
                return r;
        if (!arguments.connect)
                r = transport_take_sockets(o->transport, &o->netlink, o->fds, &o->n_fds);
        if (r < 0)
                return r;
        install_filters(o, arguments.connect);
        r = sd_event_default(&event);
        if (r >= 0)
                r = sd_event_set_signal_exit(event, true);
        if (r >= 0)
                r = sd_event_set_watchdog(event, true);
        if (r < 0)
                return log_error_errno(r, "Cannot create the event loop: %m");
        r = listener_new(event, o, &listener);
        if (r >= 0)
                r = accept_start(listener);
        if (r >= 0 && arguments.connect)
                r = dial_new(listener, arguments.connect, &dial);
        if (r < 0)
                return log_error_errno(r, "Cannot start the listener: %m");
        (void) sd_notify(false, "READY=1");
        r = sd_event_loop(event);
        (void) sd_notify(false, "STOPPING=1");
        return r < 0 ? log_error_errno(r, "The event loop failed: %m") : 0;
}

int main(int argc, char *argv[]) {
        log_parse_environment();
        return run(argc, argv) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
