/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "executor.h"
#include "backends/libvirt.h"
#include "backends/remote.h"
#include "basic/log.h"
#include "basic/names.h"
#include "identity/replay.h"
#include "request/dispatcher.h"
#include "request/witnesses.h"

#include <stdio.h>
#include <sys/inotify.h>

int executor_new(
        sd_event *event, const ExecutorPaths *paths, AuditSink sink, void *sink_userdata, Executor **ret) {
        _cleanup_(executor_freep) Executor *executor = calloc(1, sizeof(*executor));
        Audit *audit = NULL;

        if (!executor)
                return -ENOMEM;
        executor->event = sd_event_ref(event);
        executor->paths = *paths;
        executor->view = (ExecutorView){ &executor->dispatcher, &executor->hosts, &executor->guests.keyring,
                executor->status, executor->rejected };
        executor->load_check.dispatcher = &executor->dispatcher;
        guests_init(&executor->guests, &executor->dispatcher, paths->callback);
        int r = audit_new(sink, sink_userdata, &audit);
        if (r < 0)
                return r;
        r = dispatcher_init(&executor->dispatcher, event, audit);
        if (r < 0)
                return r;
        executor->dispatcher.completed_requests = DIR_COMPLETED;
        r = replay_open(paths->replay_run, paths->replay_state, &executor->guests.replay);
        if (r < 0)
                return r;
        r = limits_new(&executor->guests.limits);
        if (r < 0)
                return r;
        *ret = TAKE(executor, NULL);
        return 0;
}

Executor *executor_free(Executor *executor) {
        if (!executor)
                return NULL;
        guests_done(&executor->guests);
        load_check_done(&executor->load_check);
        for (size_t i = 0; i < ELEMENTSOF(executor->watches); i++)
                sd_event_source_disable_unref(executor->watches[i]);
        sd_event_source_disable_unref(executor->accepting);
        domain_events_free(executor->events);
        hosts_free(executor->hosts);
        dispatcher_done(&executor->dispatcher);
        keyring_unref(executor->guests.keyring);
        replay_free(executor->guests.replay);
        limits_free(executor->guests.limits);
        sd_event_unref(executor->event);
        free(executor);
        return NULL;
}

/* Logged once per load, not per request. */
static void warn_about_v1_keys(const Settings *s, const Keyring *k) {
        char files[512];
        size_t n = s->minimum_hash == HASH_FX2 ? 0 : keyring_v1_files(k, files, sizeof(files));

        if (n > 0)
                log_notice("%s %s: v1 is allowed, so an on-path attacker can forge replies; see "
                           "fence-virt-keys(5), FX2.",
                        n == 1 ? "Key" : "Keys", files);
}

/* Keeps the peers if transport and key are the same: requests may be in progress. */
static int load_hosts(Executor *executor, BackendKind backend, Cluster **cluster) {
        const HostsPaths *paths = backend == BACKEND_AMQP ? &executor->paths.amqp : &executor->paths.cluster;

        if (executor->hosts && *cluster && hosts_set_nodes(executor->hosts, *cluster))
                return 0;
        if (!*cluster)
                hosts_remove_gate(executor->hosts, &executor->paths.cluster, &executor->paths.amqp);
        executor->events = domain_events_free(executor->events);
        executor->hosts = hosts_free(executor->hosts);
        if (!*cluster)
                return 0;
        log_info("Guests can also fence guests on the other hosts in %s.", (*cluster)->kind->nodes);
        int r = hosts_new(&executor->dispatcher, paths, TAKE(*cluster, NULL), &executor->hosts);
        if (r < 0) /* the old peers are gone, so restart */
                (void) sd_event_exit(executor->event, r);
        return r;
}

/* Leaves *ret untouched if this host or its peers execute the requests. */
static int load_remote(const Executor *executor, const Settings *s, Backend **ret) {
        if (s->backend == BACKEND_DELEGATE)
                return remote_backend_new(executor->event, executor->paths.delegate, s, ret);
        return backend_kind_is_remote(s->backend)
                       ? remote_backend_new(executor->event, executor->paths.manager, s, ret)
                       : 0;
}

/* Requesters on channels are identified through libvirt, whichever backend executes the request. */
static int load_backends(Executor *executor, Configuration *c) {
        _cleanup_(backend_unrefp) Backend *remote = NULL;
        Backend *list[BACKENDS_MAX];
        size_t n = 0;

        int r = load_remote(executor, c->settings, &remote);
        if (r < 0)
                return r;
        r = libvirt_load(&executor->dispatcher.local, executor->event, executor->paths.worker, c->settings);
        if (r < 0)
                return r;
        for (size_t i = 0; i < executor->dispatcher.local.n; i++)
                queue_set_policy(executor->dispatcher.local.list[i],
                        c->settings->backend == BACKEND_LIBVIRT ? c->policy : NULL);
        r = load_hosts(executor, c->settings->backend, &c->cluster);
        if (r < 0 || executor->hosts) /* hosts_configure() sets the backends */
                return r;
        for (size_t i = 0; !remote && i < executor->dispatcher.local.n; i++)
                list[n++] = backend_ref(executor->dispatcher.local.list[i]);

        if (remote)
                list[n++] = TAKE(remote, NULL);

        backends_replace(&executor->dispatcher.backends, list, n);

        return 0;
}

static void on_domain_event(const WorkerRecord *record, void *userdata) {
        hosts_domain_changed(((Executor *) userdata)->hosts, record);
}

int executor_configure(Executor *executor, Configuration *c) {
        Rules *rules = &executor->dispatcher.rules;
        const char *before = rules->settings ? rules->settings->backend_why : NULL,
                   *why = c->settings->backend_why;
        int r = load_backends(executor, c);

        if (r < 0)
                return r;
        if (why && why != before)
                log_info("Backend=auto means %s, because %s.", backend_kind_name(c->settings->backend), why);
        const Configuration old = { rules->settings, rules->policy, executor->guests.keyring, c->cluster };
        *rules = (Rules){
                .settings = c->settings, .policy = c->policy, .loaded_usec = clock_usec(CLOCK_REALTIME)
        };

        executor->guests.keyring = c->keyring;
        *c = old;
        executor->events = domain_events_free(executor->events);
        for (size_t i = 0; executor->hosts && i < executor->dispatcher.local.n; i++)
                if (domain_events_add(&executor->events, executor->dispatcher.local.list[i],
                            executor->paths.worker, on_domain_event, executor) < 0)
                        return sd_event_exit(executor->event, -ENOMEM);
        if (executor->hosts) {
                hosts_set_keyring(executor->hosts, executor->guests.keyring);
                hosts_configure(executor->hosts);
        }
        warn_about_v1_keys(rules->settings, executor->guests.keyring);
        port_scan_loaded(&executor->guests.identities.ports);
        load_check_start(&executor->load_check);
        witnesses_review_policy(&executor->dispatcher);
        return 0;
}

/* Ignores the temporary files of editors, and channels.conf, which is read by the hook. */
static int on_change(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        Executor *executor = userdata;
        const char *name = event->len > 0 ? event->name : "", *end = strrchr(name, '.');

        if (end && end != name && (streq(end, ".conf") || streq(end, ".key")) &&
                !streq(name, "channels.conf"))
                executor->dispatcher.rules.outdated = true;
        return 0;
}

void executor_watch(Executor *executor, const char *directory) {
        static const char *const names[EXECUTOR_WATCHES] = { "", "fence-virt.conf.d", "groups.d", "keys" };
        const uint32_t changes = IN_ATTRIB | IN_CLOSE_WRITE | IN_DELETE | IN_MOVE;
        char path[4096];

        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                executor->watches[i] = sd_event_source_disable_unref(executor->watches[i]);
                (void) snprintf(path, sizeof(path), "%s/%s", directory, names[i]);
                int r = sd_event_add_inotify(
                        executor->event, &executor->watches[i], path, changes, on_change, executor);
                if (r < 0)
                        log_full_errno(LOG_DEBUG, r, "Cannot watch %s: %m", path);
        }
}

void executor_reload_nodes(Executor *executor) {
        _cleanup_(cluster_freep) Cluster *c = NULL;

        if (executor->hosts &&
                cluster_load(COROSYNC_CONF, getenv("CREDENTIALS_DIRECTORY"), &c, &(ConfError){}) >= 0 &&
                hosts_set_nodes(executor->hosts, c))
                hosts_configure(executor->hosts);
}

/* Returns false if every backend is either healthy or known to be off. */
static bool format_backend_error(const Executor *executor, const Backends *all, char *buffer, size_t size) {
        for (size_t i = 0; i < all->n; i++) {
                const Backend *b = all->list[i];
                const char *last_error = b->last_error[0] ? b->last_error : "does not answer";

                if (b->unresponsive && b->off)
                        continue;
                size_t n_running = b->unresponsive && b->node != 0
                                           ? inventory_count(&executor->dispatcher.inventory, b->node, NULL,
                                                     DOMAIN_RUNNING)
                                           : 0;
                if (n_running > 0)
                        (void) snprintf(buffer, size, "%s: %s. Guests that may still run there: %zu",
                                b->address, last_error, n_running);
                else if (b->unresponsive || b->last_error[0])
                        (void) snprintf(buffer, size, "%s: %s", b->address, last_error);
                else
                        continue;
                return true;
        }
        return false;
}

static void format_hosts_off(const Backends *all, char *buffer, size_t size) {
        size_t n = 0;

        buffer[0] = '\0';
        for (size_t i = 0; i < all->n && n < size; i++)
                if (all->list[i]->unresponsive && all->list[i]->off)
                        n += (size_t) snprintf(buffer + n, size - n, "%s%s", n == 0 ? " Off: " : ", ",
                                all->list[i]->address);
}

void executor_status(const Executor *executor, char *buffer, size_t size) {
        const Rules *rules = &executor->dispatcher.rules;
        size_t n_keys = keyring_size(executor->guests.keyring), n_groups = policy_n_groups(rules->policy);
        const char *why = rules->settings->backend_why;
        const char *warning = executor->hosts ? hosts_warning(executor->hosts) : "";
        char backend[160], off[160];

        (void) snprintf(backend, sizeof(backend), "Backend: %s%s%s",
                backend_kind_name(rules->settings->backend), why ? ", because " : "", why ? why : "");
        format_hosts_off(&executor->dispatcher.backends, off, sizeof(off));
        if (executor->rejected[0])
                (void) snprintf(buffer, size, "Old configuration in force: %s", executor->rejected);
        else if (rules->outdated)
                (void) snprintf(buffer, size,
                        "The files have changed since they were loaded. Run: systemctl reload fence-virt-exec");
        else if (n_keys == 0)
                (void) snprintf(buffer, size,
                        "No keys configured; TCP and multicast requests will be rejected. See fence-virt-keys(5).");
        else if (executor->hosts && *hosts_gate_reason(executor->hosts))
                (void) snprintf(
                        buffer, size, "The start gate is closed: %s", hosts_gate_reason(executor->hosts));
        else if (format_backend_error(executor, &executor->dispatcher.backends, buffer, size) ||
                 (backend_kind_needs_libvirt(rules->settings->backend) &&
                         format_backend_error(executor, &executor->dispatcher.local, buffer, size))) {
                size_t n = strlen(buffer);

                /* it may have been auto-detected */
                if (backend_kind_is_remote(rules->settings->backend))
                        (void) snprintf(buffer + n, size - n, " (%s)", backend);
        } else if (n_groups == 0 && rules->settings->policy_default == POLICY_DEFAULT_DENY)
                (void) snprintf(buffer, size,
                        "No groups configured; all fencing requests will be denied. See fence-virt-groups(5).");
        else
                (void) snprintf(buffer, size,
                        "Ready. Keys: %zu, groups: %zu, hypervisors: %zu. %s.%s%s%s%s%s%s", n_keys, n_groups,
                        executor->dispatcher.local.n, backend, *warning ? " Warning: " : "", warning,
                        *warning ? "." : "", off,
                        executor->load_check.on_shared_storage[0]
                                ? " Off cannot be confirmed (OnlyHost=) after a guest powered itself off: "
                                : "",
                        executor->load_check.on_shared_storage);
}
