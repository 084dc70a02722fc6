/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts-private.h"
#include "qemu/hook-state.h"

#include "basic/log.h"
#include "gate/gate.h"
#include "peers/power/control.h"

#include <libgen.h>
#include <sys/inotify.h>

static int on_update(sd_event_source *s, void *userdata) {
        hosts_update(userdata);
        return 0;
}

static int on_tick(sd_event_source *s, uint64_t usec, void *userdata) {
        Hosts *hosts = userdata;

        if (!hosts->states.gate_open)
                outage_client_poll(&hosts->outage);
        hosts->report_due = true;
        hosts_update(hosts);
        return 0;
}

static int on_file(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        hosts_check_files(userdata);
        return 0;
}

static int on_gate_file(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        hosts_changed(userdata);
        return 0;
}

typedef struct Path {
        char text[PATH_MAX];
} Path;

static Path parent_of(const char *path) {
        Path copy, parent;

        COPY_STRING(copy.text, path);
        COPY_STRING(parent.text, dirname(copy.text));
        return parent;
}

/* If a directory cannot be watched, the next heartbeat notices the change. */
static void watch(Hosts *hosts, const char *directory, uint32_t mask, sd_event_inotify_handler_t handler,
        sd_event_source **source) {
        *source = sd_event_source_disable_unref(*source);
        (void) sd_event_add_inotify(hosts->dispatcher->event, source, directory, mask, handler, hosts);
}

static void watch_link(Hosts *hosts) {
        watch(hosts, parent_of(hosts->paths->enabled).text, IN_CREATE | IN_DELETE | IN_MOVE, on_file,
                &hosts->watches[0]);
}

/* systemctl creates the directory of the link when it enables the first socket. The path of a directory that has just
 * been created is in the kernel's cache. */
static int on_unit_directory(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        Hosts *hosts = userdata;
        Path directory = parent_of(hosts->paths->enabled);

        if (event->len > 0 && streq(event->name, basename(directory.text)))
                watch_link(hosts);
        return on_file(s, event, userdata);
}

static int on_hook_file(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        return event->len == 0 || streq(event->name, HOOK_REPORT_NAME) ? on_file(s, event, userdata) : 0;
}

static void watch_gate(Hosts *hosts) {
        const Path directory = parent_of(hosts->paths->enabled);

        watch(hosts, parent_of(directory.text).text, IN_CREATE, on_unit_directory, &hosts->watches[1]);
        watch(hosts, state_dir_path(hosts->paths->gate_dir), IN_MOVED_TO | IN_DELETE, on_gate_file,
                &hosts->watches[2]);
        watch(hosts, state_dir_path(hosts->paths->hook_dir), IN_MOVED_TO | IN_DELETE, on_hook_file,
                &hosts->watches[3]);
        watch_link(hosts);
        hosts_check_files(hosts);
}

int hosts_new(Dispatcher *dispatcher, const HostsPaths *paths, Cluster *cluster, Hosts **ret) {
        _cleanup_(hosts_freep) Hosts *hosts = calloc(1, sizeof(*hosts));
        sd_event *event = dispatcher->event;

        if (!hosts) {
                cluster_free(cluster);
                return -ENOMEM;
        }
        hosts->dispatcher = hosts->inbound.dispatcher = dispatcher;
        hosts->paths = paths;
        hosts->cluster = cluster;
        hosts->started_usec = event_now(event);
        hosts->outage = (OutageClient){ paths->outage, hosts_on_outage, hosts };

        int r = sd_event_add_defer(event, &hosts->update, on_update, hosts);
        if (r < 0)
                return r;
        r = event_add_timer(event, &hosts->tick, 10 * USEC_PER_MSEC, on_tick, hosts);
        if (r < 0)
                return r;
        hosts->inventory = (InventorySync){ dispatcher, NULL, hosts->update };
        r = inventory_sync_init(&hosts->inventory);
        if (r < 0)
                return r;
        r = hosts_restore(hosts);
        if (r < 0)
                return r;
        hosts_load_maintenance(hosts);
        r = hosts_gate_new(hosts);
        if (r < 0)
                return r;
        r = start_locks_new(hosts, &hosts->start_locks);
        if (r < 0)
                return r;
        r = granted_locks_new(event, &hosts->inbound.locks);
        if (r < 0)
                return r;
        r = verdicts_new(hosts, &hosts->verdicts);
        if (r < 0)
                return r;
        r = hosts_load_own_declaration(hosts);
        if (r < 0)
                return r;
        r = hosts_listen(hosts);
        if (r < 0)
                return r;
        r = hosts_power_new(hosts, &hosts->power);
        if (r < 0)
                return r;
        r = peer_backend_new(
                event, NULL, NULL, NULL, 0, "an unlisted node of the cluster", &hosts->unlisted);
        if (r < 0)
                return r;
        r = cluster->key
                    ? peer_link_new(event, paths->link, cluster, &hosts_link_handler, hosts, &hosts->link)
                    : 0;
        if (r < 0)
                return r;
        r = paths->outage ? outage_client_start(&hosts->outage, event) : 0;
        if (r < 0)
                return r;

        hosts->generation = hosts->inbound.incarnation =
                hosts->link ? peer_link_incarnation(hosts->link) : 0;
        watch_gate(hosts);
        operations_observe(dispatcher->operations, hosts_record_kill, hosts_follow_reboot, hosts);
        *ret = TAKE(hosts, NULL);
        return 0;
}

Hosts *hosts_free(Hosts *hosts) {
        if (!hosts)
                return NULL;
        operations_observe(hosts->dispatcher->operations, NULL, NULL, NULL);
        hosts_store_done(hosts);
        start_permission_free(hosts->start_permission);
        start_locks_free(hosts->start_locks);
        verdicts_free(hosts->verdicts);
        inbound_requests_done(&hosts->inbound);
        hosts->inbound.locks = granted_locks_free(hosts->inbound.locks);
        hosts->states.n = 0;
        hosts_remove_peers(hosts);
        if (hosts->unlisted)
                backend_unref(&hosts->unlisted->backend);
        inventory_sync_done(&hosts->inventory);
        inventory_done(&hosts->dispatcher->inventory);
        hosts->dispatcher->is_detached = false;
        peer_link_free(hosts->link);
        outage_client_done(&hosts->outage);
        ipc_server_done(&hosts->commands);
        sd_event_source_disable_unref(hosts->update);
        sd_event_source_disable_unref(hosts->tick);
        hosts_power_free(hosts->power);
        for (size_t i = 0; i < ELEMENTSOF(hosts->watches); i++)
                sd_event_source_disable_unref(hosts->watches[i]);
        own_declaration_done(&hosts->declaration);
        cluster_free(hosts->cluster);
        keyring_unref(hosts->keyring);
        free(hosts->gate);
        free(hosts);
        return NULL;
}

/* Hosts get a new key one after the other, so the connections continue with the previous one meanwhile. A peer that was rejected
 * sends no second HELLO, and a third key cannot be kept; then all peers must join again. */
static void change_key(Hosts *hosts, AuthKey *key) {
        uint32_t connected[NODES_MAX];
        bool must_rejoin = false;
        size_t n = 0;

        for (size_t i = 0; i < hosts->n; i++) {
                const Peer *p = hosts->peers[i];

                must_rejoin = must_rejoin || p->greeting != GREETING_NONE_DUE || peer_has_previous_key(p);
                if (p->host->connected)
                        connected[n++] = peer_node(p);
        }
        log_notice("The key of the hosts has changed.");
        AuthKey *previous = TAKE(hosts->cluster->key, key);
        /* The PING has the new key, so only a peer that has it answers. */
        for (size_t i = 0; i < hosts->n; i++)
                peer_write(hosts->peers[i]->host, MESSAGE_PING, &(PeerCall){}, NULL, NULL);
        peer_link_keep_key(hosts->link, previous, connected, n);
        if (must_rejoin)
                peer_link_reset(hosts->link);
}

bool hosts_set_nodes(Hosts *hosts, Cluster *c) {
        if (!cluster_has_same_link(hosts->cluster, c))
                return false;
        hosts->cluster->nodes = c->nodes;
        hosts->cluster->system = c->system;
        if (c->key && !auth_key_equal(c->key, hosts->cluster->key))
                change_key(hosts, TAKE(c->key, NULL));
        return true;
}

void hosts_configure(Hosts *hosts) {
        char *agents = hosts->outage.query.power_agents;
        size_t n = 0, before = hosts->n;
        bool first = !TAKE(hosts->is_configured, true);

        if (first) {
                hosts_rebuild(hosts);
                hosts_load_peer_declarations(hosts);
        }
        agents[0] = '\0';
        for (char **name = hosts->dispatcher->rules.settings->power_agents.words;
                name && *name && n < POWER_AGENTS_SIZE; name++)
                n += (size_t) snprintf(agents + n, POWER_AGENTS_SIZE - n, "%s\n", *name);
        hosts_apply_nodes(hosts);
        /* The transport reports a node only once, so it has to start again if an ignored node now counts. */
        if (hosts->has_ignored && hosts->n > before) {
                hosts->has_ignored = false;
                peer_link_reset(hosts->link);
        }
        hosts_gate_configure(hosts, true);
        hosts_power_configure(hosts);
        /* The gate is declared only with its declaration on disk. */
        if (first) {
                hosts_update_declaration(hosts);
                hosts_flush(hosts);
                hosts_update_declaration(hosts);
        }
        /* The policy decides which domains are gated, and whether labels are listed. */
        hosts_domain_changed(hosts, NULL);
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->host->connected)
                        inventory_sync_request(&hosts->peers[i]->inventory, 0);
        if (first) {
                hosts_gate_update(hosts);
                hosts_save(hosts);
                hosts_flush(hosts);
        }
        hosts_update(hosts);
}

static bool is_enabled(const HostsPaths *paths) {
        return access(paths->enabled, F_OK) == 0;
}

void hosts_remove_gate(Hosts *hosts, const HostsPaths *cluster, const HostsPaths *amqp) {
        if (hosts) {
                hosts_gate_configure(hosts, false);
                hosts_update(hosts);
                hosts_flush(hosts);
        }
        if (hosts && hosts->link) {
                hosts_update(hosts); /* sends the reports that waited for the disk */
                peer_link_close(hosts->link);
        }
        if (cluster->state_dir != DIR_NONE)
                hosts_gate_remove(cluster, is_enabled(cluster) ? cluster->enabled
                                           : is_enabled(amqp)  ? amqp->enabled
                                                               : NULL);
}

void hosts_domain_changed(Hosts *hosts, const WorkerRecord *record) {
        hosts->generation++;
        inventory_sync_request(&hosts->inventory, record ? INVENTORY_DELAY_USEC : 0);
        if (!record) {
                hosts_report_soon(hosts);
                return;
        }
        /* An event has no labels. Those of a new domain arrive with the next list. */
        const KnownDomain *known = inventory_get(&hosts->dispatcher->inventory, INVENTORY_LOCAL, record);
        char unread[LABELS_SIZE];
        WorkerRecord event = *record;

        labels_set_flaw(unread, LABELS_UNREAD);
        event.ungated = !policy_is_fenceable(hosts->dispatcher->rules.policy,
                &(PolicyDomain){ record->name, record->uuid,
                        known && known->flags & DOMAIN_PRESENT ? known->labels : unread });
        inventory_event(&hosts->dispatcher->inventory, INVENTORY_LOCAL, record);
        for (size_t i = 0; i < hosts->n; i++)
                peer_write_domain(hosts->peers[i]->host, &(PeerCall){ hosts->generation }, &event);
}

const char *hosts_warning(const Hosts *hosts) {
        if (hosts_save_failed(hosts))
                return "the host states cannot be written to disk; see journalctl -u fence-virt-exec";
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->warning[0])
                        return hosts->peers[i]->warning;
        return "";
}
