/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-exec: authenticates and authorizes fence requests, and dispatches them to the backends. */

#include "basic/log.h"
#include "basic/names.h"
#include "basic/subprocess.h"
#include "executor.h"
#include "gate/gate.h"
#include "gate/start-lock.h"
#include "guests/bus-server.h"
#include "identity/replay.h"
#include "management/bus-manager.h"
#include "peers/link/cluster-config.h"
#include "protocol/auth.h"
#include "qemu/hook-state.h"
#include "request/recovery.h"
#include "version.h"

#include <grp.h>
#include <malloc.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-event.h>

/* A host in trouble swaps, and fencing must not wait for its disks. If RLIMIT_MEMLOCK is finite, lock only the current
 * mappings: with MCL_FUTURE, allocations above the limit would fail. */
static void lock_memory(void) {
        struct rlimit limit;
        int flags = MCL_CURRENT | MCL_ONFAULT;

        if (getrlimit(RLIMIT_MEMLOCK, &limit) >= 0 && limit.rlim_cur == RLIM_INFINITY)
                flags |= MCL_FUTURE;
        if (mlockall(flags) < 0)
                log_notice("Cannot lock memory (%s). Fencing may be slow when this host swaps.",
                        strerror(errno));
}

static void notify_status(Executor *executor) {
        char status[sizeof(executor->status)];

        executor_status(executor, status, sizeof(status));
        if (streq(status, executor->status))
                return;
        memcpy(executor->status, status, sizeof(status));
        (void) sd_notifyf(false, "STATUS=%s", status);
}

static void describe_error(const ConfError *e, int error, char *buffer, size_t size) {
        if (error != -EBADMSG && error != -ENOPKG)
                (void) snprintf(buffer, size, "Cannot load the configuration: %s", strerror(-error));
        else
                (void) conf_error_format(e, buffer, size);
}

/* On failure, executor->rejected has the error message. */
static int load_configuration(Executor *executor, int (*read)(Configuration *ret, ConfError *ret_error)) {
        _cleanup_(configuration_done) Configuration c = {};
        ConfError e = {};
        int r = read(&c, &e);

        if (r >= 0)
                r = executor_configure(executor, &c);
        executor->rejected[0] = 0;
        if (r < 0)
                describe_error(&e, r, executor->rejected, sizeof(executor->rejected));
        return r;
}

static void accept_configuration(Executor *executor);

static int on_accepted(sd_event_source *s, const siginfo_t *si, void *userdata) {
        Executor *executor = userdata;

        executor->accepting = sd_event_source_unref(executor->accepting);
        if (executor->accepts_again)
                accept_configuration(executor);
        else if (si->si_code != CLD_EXITED || si->si_status != 0)
                log_warning(
                        "Cannot save a copy of the configuration in " LAST_GOOD_CONF_DIR
                        ". If a file is invalid at the next start, an older copy is used, if there is one.");
        return 0;
}

/* Saving the copy can block for long, so a child process does it. */
static void accept_configuration(Executor *executor) {
        const char *const arguments[] = { LIBEXECDIR "/accept-configuration", NULL };
        pid_t pid;

        executor->accepts_again = executor->accepting;
        if (executor->accepting)
                return;
        int r = subprocess_spawn(arguments, environ, (const int[]){ -1, -1, -1, -1 }, SPAWN_UNBLOCKED, &pid);
        if (r >= 0)
                r = event_add_exit(executor->event, &executor->accepting, pid, on_accepted, executor);
        if (r >= 0)
                r = sd_event_source_set_child_process_own(executor->accepting, true);
        if (r < 0)
                log_warning_errno(r, "Cannot keep a copy of the configuration: %m");
}

/* See CONF_OBJECTION. */
static void start_despite_objections(Executor *executor) {
        const Settings *s = executor->dispatcher.rules.settings;
        char why[CONF_ERROR_SIZE];
        OtherFiles o = {};

        other_files_recall_secret(&o);
        if (configuration_has_objection(s, CONFDIR, &o))
                log_error("%s", conf_error_format(&o.objection, why, sizeof(why)));
        if (o.has_copy)
                (void) conf_error_format(&o.objection, executor->rejected, sizeof(executor->rejected));
        if (!s->objection.message[0])
                accept_configuration(executor);
}

/* Falls back to the last known good configuration if the files are invalid. */
static int load_first(Executor *executor) {
        char rejected[sizeof(executor->rejected)];
        executor_watch(executor, CONFDIR);
        int r = load_configuration(executor, configuration_load_current);
        if (r >= 0) {
                start_despite_objections(executor);
                return 0;
        }
        memcpy(rejected, executor->rejected, sizeof(rejected));
        bool has_old = r != -ENOPKG && load_configuration(executor, configuration_load_last_good) >= 0;
        memcpy(executor->rejected, rejected, sizeof(rejected));
        log_error("%s%s", has_old ? "Keeping the old configuration. " : "", executor->rejected);
        return has_old ? 0 : r;
}

static int on_reload(sd_event_source *s, const struct signalfd_siginfo *si, void *userdata) {
        Executor *executor = userdata;

        (void) sd_notify(false, "RELOADING=1");
        executor_watch(executor, CONFDIR);
        if (load_configuration(executor, configuration_reload) < 0) {
                log_error("Keeping the old configuration. %s", executor->rejected);
                executor_reload_nodes(executor);
        } else {
                log_info("Configuration reloaded.");
                accept_configuration(executor);
        }
        notify_status(executor);
        (void) sd_notify(false, "READY=1");
        return 0;
}

static const char *detect_backend(void) {
        const char *why = NULL;

        (void) backend_kind_detect("", false, &why);
        return why;
}

typedef struct Startup {
        Executor *executor;
        const char *backend_why; /* before the configuration was read */
} Startup;

/* systemd drops a reload while the service starts. So what has changed since the files were read is loaded without one. */
static int on_started(sd_event_source *s, void *userdata) {
        const Startup *startup = userdata;

        if (startup->executor->dispatcher.rules.outdated || detect_backend() != startup->backend_why)
                return on_reload(NULL, NULL, startup->executor);
        return 0;
}

/* The check follows the events of inotify, and begins when systemd would pass a reload on. */
static int announce_start(Startup *startup) {
        _cleanup_(sd_event_source_unrefp) sd_event_source *source = NULL;

        (void) sd_notify(false, "READY=1");
        (void) sd_notify_barrier(false, USEC_PER_SEC);
        int r = sd_event_add_defer(startup->executor->event, &source, on_started, startup);
        if (r >= 0)
                r = sd_event_source_set_priority(source, SD_EVENT_PRIORITY_IDLE);
        return r < 0 ? r : sd_event_source_set_floating(source, true);
}

/* Updates STATUS= after each event. A timer would wake an idle executor. */
static int on_post(sd_event_source *s, void *userdata) {
        notify_status(userdata);
        return 0;
}

/* Returns the socket of the private bus. *ret_netlink is the rtnetlink socket that LocalGuestsOnly=
 * needs, or -1 if a drop-in has removed it. */
static int take_sockets(int *ret_netlink) {
        int n = sd_listen_fds(true), bus = -1, netlink = -1;

        for (int fd = SD_LISTEN_FDS_START; fd < SD_LISTEN_FDS_START + n; fd++) {
                int *slot = sd_is_socket_unix(fd, SOCK_STREAM, 1, NULL, 0) > 0 ? &bus
                            : rtnetlink_is_socket(fd, 0)                       ? &netlink
                                                                               : NULL;

                if (slot && *slot < 0)
                        *slot = fd;
        }
        if (bus < 0) {
                log_error("systemd passed no socket for the private bus. Start fence-virt-exec.socket.");
                return -EINVAL;
        }
        *ret_netlink = netlink;
        return bus;
}

static int set_up_event(sd_event **ret) {
        sigset_t mask;

        sigemptyset(&mask);
        sigaddset(&mask, SIGHUP);
        sigaddset(&mask, SIGCHLD);
        if (sigprocmask(SIG_BLOCK, &mask, NULL) < 0)
                return -errno;
        int r = sd_event_default(ret);
        if (r < 0)
                return r;
        r = sd_event_set_signal_exit(*ret, true);
        if (r < 0)
                return r;
        return sd_event_set_watchdog(*ret, true);
}

static int run_executor(void) {
        const ExecutorPaths paths = { LIBEXECDIR "/fenced-worker", DIR_EXEC_RUN, DIR_EXEC_STATE,
                CALLBACK_SOCKET_PATH,
                { CLUSTER_SOCKET_PATH, OUTAGE_SOCKET_PATH, CLUSTER_ENABLED_PATH, DIR_EXEC_STATE,
                        DIR_EXEC_RUN, DIR_GATE, DIR_HOOK_RUN, POWER_SOCKET_PATH, POWER_CONF,
                        VERDICT_SOCKET_PATH },
                { AMQP_SOCKET_PATH, NULL, AMQP_ENABLED_PATH, DIR_EXEC_STATE, DIR_EXEC_RUN, DIR_GATE,
                        DIR_HOOK_RUN, POWER_SOCKET_PATH, POWER_CONF, VERDICT_SOCKET_PATH },
                MANAGER_SOCKET_PATH, DELEGATE_SOCKET_PATH };
        _cleanup_(sd_event_unrefp) sd_event *event = NULL;
        _cleanup_(executor_freep) Executor *executor = NULL;
        _cleanup_(bus_server_freep) BusServer *server = NULL;
        _cleanup_(bus_manager_freep) BusManager *management = NULL;
        _cleanup_(recovery_freep) Recovery *recovery = NULL;
        const struct group *listeners = getgrnam(LISTEN_GROUP);

        auth_init(true);
        int netlink, fd = take_sockets(&netlink);
        if (fd < 0)
                return fd;
        int r = set_up_event(&event);
        if (r < 0)
                return log_error_errno(r, "Cannot set up the event loop: %m");
        r = executor_new(event, &paths, NULL, NULL, &executor);
        if (r < 0)
                return log_error_errno(r, "Cannot start: %m");
        if (netlink >= 0) {
                executor->guests.identities.kernel = (NeighbourKernel){ neighbour_call_socket, &netlink };
                executor->dispatcher.bridges =
                        (BridgeWitness){ neighbour_find_age, &executor->guests.identities.kernel };
        }
        sightings_store_open(&executor->dispatcher.sightings_store, event, DIR_EXEC_STATE,
                &executor->dispatcher.sightings);
        node_users_load(&executor->dispatcher.node_users, DIR_EXEC_RUN);
        Startup startup = { executor, detect_backend() };
        r = load_first(executor);
        if (r < 0) {
                (void) sd_notifyf(false, "STATUS=" STATUS_NOT_READY "%s", executor->rejected);
                return r;
        }
        r = bus_server_new(&executor->guests, fd, listeners ? listeners->gr_gid : getegid(), &server);
        if (r >= 0)
                r = bus_manager_new(&executor->view, &executor->guests.trials, &management);
        if (r >= 0)
                r = recovery_new(&executor->dispatcher, &recovery);
        if (r >= 0)
                r = sd_event_add_signal(event, NULL, SIGHUP, on_reload, executor);
        if (r >= 0)
                r = sd_event_add_post(event, NULL, on_post, executor);
        if (r < 0)
                return log_error_errno(r, "Cannot set up the buses and event sources: %m");
        /* Domain lists are large and rare. By default, glibc would keep their memory for reuse. */
        (void) mallopt(M_MMAP_THRESHOLD, 64 * 1024);
        (void) malloc_trim(0);
        lock_memory();
        notify_status(executor);
        r = announce_start(&startup);
        if (r >= 0)
                r = sd_event_loop(event);
        if (r < 0)
                return log_error_errno(r, "Event loop failed: %m");
        (void) sd_notify(false, "STOPPING=1");

        r = replay_save(executor->guests.replay, DIR_EXEC_STATE);
        if (r < 0)
                log_warning_errno(r, "Cannot write " STATE_DIR "/" REPLAY_NAME
                                     ": %m. After a reboot, old requests could be replayed.");
        return 0;
}

/* Drops privileges, so that the check sees the files with the executor's permissions. */
static int become_executor(void) {
        const struct passwd *p = getpwnam(EXEC_USER);

        if (!p || initgroups(p->pw_name, p->pw_gid) < 0 || setgid(p->pw_gid) < 0 || setuid(p->pw_uid) < 0)
                return log_error_errno(p ? errno : ESRCH, "Cannot become the user " EXEC_USER ": %m");
        return 0;
}

/* directory: NULL for the current files. start: also succeed if the last known good configuration is usable. */
static int check_configuration(const char *directory, bool start) {
        _cleanup_(configuration_done) Configuration c = {}, old = {};
        char rejected[600];
        ConfError e = {}, key_error = {};
        /* Only root can read the original. */
        bool lacks_key = geteuid() == 0 && !start && cluster_key_check(&key_error) < 0;
        _cleanup_(auth_key_freep) AuthKey *legacy = start ? NULL : legacy_key_read();
        OtherFiles others = {};

        if (!start && (directory || geteuid() == 0))
                other_files_check_secret(directory ? directory : CONFDIR, &others);
        else if (!start)
                other_files_recall_secret(&others);
        if (geteuid() == 0 && become_executor() < 0)
                return -EPERM;
        int r = directory ? configuration_load(directory, getenv("CREDENTIALS_DIRECTORY"), &c, &e)
                          : configuration_load_current(&c, &e);
        if (r >= 0)
                legacy_key_warn_of_duplicates(legacy, &c);
        if (r >= 0 && lacks_key && c.settings->backend == BACKEND_CLUSTER) {
                e = key_error;
                r = -EBADMSG;
        }
        if (r >= 0 && !start &&
                configuration_has_objection(c.settings, directory ? directory : CONFDIR, &others)) {
                e = others.objection;
                r = -EBADMSG;
        }
        if (r >= 0)
                return 0;
        describe_error(&e, r, rejected, sizeof(rejected));
        log_error("%s", rejected);
        return start && r != -ENOPKG && configuration_load_last_good(&old, &e) >= 0 ? 0 : r;
}

static int show_settings(void) {
        _cleanup_(settings_freep) Settings *s = NULL;
        char rejected[600];
        ConfError e = {};

        int r = settings_load_directory(CONFDIR, &s, &e);
        if (r < 0) {
                describe_error(&e, r, rejected, sizeof(rejected));
                return log_error_errno(r, "%s", rejected);
        }
        printf("Backend=%s\nHasPeers=%d\nIsRemote=%d\nDefault=%s\n", backend_kind_name(s->backend),
                backend_kind_has_peers(s->backend), backend_kind_is_remote(s->backend),
                s->policy_default == POLICY_DEFAULT_ALLOW ? "allow" : "deny");
        for (char *const *uri = s->uris; *uri; uri++)
                printf("URI=%s\n", *uri);
        return 0;
}

/* The steps of a start or reload that need root. */
static int prepare_as_root(bool starting) {
        int key = cluster_key_copy(), uuid = own_uuid_copy(), files = other_files_prepare(starting);
        int legacy = legacy_key_copy();

        return key < 0 || uuid < 0 || files < 0 || legacy < 0 ? -EIO : 0;
}

int main(int argc, char *argv[]) {
        log_parse_environment();
        if (argc <= 1)
                return run_executor() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc <= 3 && streq(argv[1], "--check"))
                return check_configuration(argv[2], false) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && streq(argv[1], "--check-start"))
                return check_configuration(NULL, true) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && (streq(argv[1], "--prepare=start") || streq(argv[1], "--prepare=reload")))
                return prepare_as_root(streq(argv[1], "--prepare=start")) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && streq(argv[1], "--copy-cluster-key"))
                return cluster_key_copy() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && streq(argv[1], "--show-settings"))
                return show_settings() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
        if (argc == 2 && streq(argv[1], "--version")) {
                (void) puts("fenced-exec " BUILD_VERSION);
                return EXIT_SUCCESS;
        }
        (void) fputs(
                "fenced-exec is started by fence-virt-exec.socket. To validate the configuration, run: fenced-exec --check\n",
                stderr);
        return EXIT_FAILURE;
}
