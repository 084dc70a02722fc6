/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts-private.h"

#include "gate.h"
#include "peers/message-layout.h"
#include "peers/negotiation.h"

#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>

static int on_update(sd_event_source *s, void *userdata) {
        hosts_update(userdata);
        return 0;
}

static int on_tick(sd_event_source *s, uint64_t usec, void *userdata) {
        Hosts *all = userdata;

        if (!all->states.gate_open)
                outage_client_poll(&all->outage);
        all->report_due = true;
        hosts_update(all);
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

/* If a directory cannot be watched, the next heartbeat notices the change. */
static void watch_parent(
        Hosts *all, Path file, uint32_t mask, sd_event_inotify_handler_t handler, sd_event_source **source) {
        *source = sd_event_source_disable_unref(*source);
        (void) sd_event_add_inotify(all->dispatcher->event, source, dirname(file.text), mask, handler, all);
}

static void watch_link(Hosts *all) {
        watch_parent(all, path_join(all->paths->enabled, ""), IN_CREATE | IN_DELETE | IN_MOVE, on_file,
                &all->watches[0]);
}

/* systemctl creates the directory of the link when it enables the first socket. The path of a directory that has just
 * been created is in the kernel's cache. */
static int on_unit_directory(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        Hosts *all = userdata;
        Path link = path_join(all->paths->enabled, "");

        if (event->len > 0 && strcmp(event->name, basename(dirname(link.text))) == 0)
                watch_link(all);
        return on_file(s, event, userdata);
}

static int on_hook_file(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        const Hosts *all = userdata;
        Path report = path_join(all->paths->hook, "");

        return event->len == 0 || strcmp(event->name, basename(report.text)) == 0
                       ? on_file(s, event, userdata)
                       : 0;
}

static void watch_gate(Hosts *all) {
        Path link = path_join(all->paths->enabled, "");

        watch_parent(all, path_join(dirname(link.text), ""), IN_CREATE, on_unit_directory, &all->watches[1]);
        watch_parent(all, path_join(all->paths->gate_dir, GATE_OPEN), IN_MOVED_TO | IN_DELETE, on_gate_file,
                &all->watches[2]);
        watch_parent(all, path_join(all->paths->hook, ""), IN_MOVED_TO | IN_DELETE, on_hook_file,
                &all->watches[3]);
        watch_link(all);
        hosts_check_files(all);
}

int hosts_new(Dispatcher *dispatcher, const HostsPaths *paths, Cluster *cluster, Hosts **ret) {
        _cleanup_(hosts_freep) Hosts *all = calloc(1, sizeof(*all));
        sd_event *event = dispatcher->event;

        if (!all) {
                cluster_free(cluster);
                return -ENOMEM;
        }
        all->dispatcher = all->inbound.dispatcher = dispatcher;
        all->paths = paths;
        all->cluster = cluster;
        all->started_usec = event_now(event);
        all->outage = (OutageClient){ paths->outage, hosts_on_outage, all };

        int r = sd_event_add_defer(event, &all->update, on_update, all);
        all->inventory = (InventorySync){ dispatcher, NULL, all->update };
        if (r >= 0)
                r = sd_event_add_time(
                        event, &all->tick, CLOCK_MONOTONIC, UINT64_MAX, 10 * USEC_PER_MSEC, on_tick, all);
        if (r >= 0)
                r = inventory_sync_init(&all->inventory);
        if (r >= 0)
                r = hosts_restore(all);
        if (r >= 0)
                r = hosts_load_own_declaration(all);
        if (r >= 0)
                r = hosts_listen(all);
        if (r >= 0)
                r = hosts_power_init(all);
        if (r >= 0)
                r = host_new(event, NULL, NULL, NULL, 0, "an unlisted node of the cluster", &all->unlisted);
        if (r >= 0 && cluster->key)
                r = peer_link_new(event, paths->link, cluster, &hosts_link_handler, all, &all->link);
        if (r >= 0 && paths->outage)
                r = outage_client_start(&all->outage, event);
        if (r < 0)
                return r;

        Backend *unlisted = host_backend(all->unlisted);
        (void) snprintf(unlisted->remedy, sizeof(unlisted->remedy),
                "Correct %s, and run: systemctl reload fence-virt-exec", cluster->kind->nodes);
        all->generation = all->inbound.incarnation = all->link ? peer_link_incarnation(all->link) : 0;
        watch_gate(all);
        operations_observe_kills(dispatcher->operations, hosts_record_kill, all);
        *ret = TAKE(all, NULL);
        return 0;
}

Hosts *hosts_free(Hosts *all) {
        if (!all)
                return NULL;
        operations_observe_kills(all->dispatcher->operations, NULL, NULL);
        hosts_store_done(all);
        start_permission_free(all->start_permission);
        inbound_requests_done(&all->inbound);
        all->states.n = 0;
        hosts_remove_peers(all);
        if (all->unlisted)
                backend_unref(host_backend(all->unlisted));
        inventory_sync_done(&all->inventory);
        inventory_done(&all->dispatcher->inventory);
        peer_link_free(all->link);
        outage_client_done(&all->outage);
        ipc_server_done(&all->commands);
        sd_event_source_disable_unref(all->update);
        sd_event_source_disable_unref(all->tick);
        sd_event_source_disable_unref(all->power.timer);
        for (size_t i = 0; i < ELEMENTSOF(all->watches); i++)
                sd_event_source_disable_unref(all->watches[i]);
        own_declaration_done(&all->declaration);
        cluster_free(all->cluster);
        free(all);
        return NULL;
}

bool hosts_set_nodes(Hosts *all, const Cluster *c) {
        if (!cluster_has_same_link(all->cluster, c))
                return false;
        all->cluster->nodes = c->nodes;
        memcpy(all->cluster->system_uuid, c->system_uuid, sizeof(c->system_uuid));
        return true;
}

void hosts_configure(Hosts *all) {
        char *agents = all->outage.query.power_agents;
        size_t n = 0, before = all->n;
        bool first = !TAKE(all->is_configured, true);

        if (first) {
                hosts_rebuild(all);
                hosts_load_peer_declarations(all);
        }
        agents[0] = '\0';
        for (char **name = all->dispatcher->rules.settings->power_agents.words;
                name && *name && n < POWER_AGENTS_SIZE; name++)
                n += (size_t) snprintf(agents + n, POWER_AGENTS_SIZE - n, "%s\n", *name);
        hosts_apply_nodes(all);
        /* The transport reports a node only once, so it has to start again if an ignored node now counts. */
        if (all->has_ignored && all->n > before) {
                all->has_ignored = false;
                peer_link_reset(all->link);
        }
        hosts_gate_configure(all);
        hosts_power_find_configuration(all);
        for (size_t i = 0; i < all->n; i++)
                peer_check_devices(all->peers[i]);
        /* The gate is declared only with its declaration on disk. */
        if (first) {
                hosts_update_declaration(all);
                hosts_flush(all);
                hosts_update_declaration(all);
        }
        /* The policy decides which domains are gated, and whether labels are listed. */
        hosts_domain_changed(all, NULL);
        for (size_t i = 0; i < all->n; i++)
                if (host_id(all->peers[i]->host))
                        inventory_sync_request(&all->peers[i]->inventory, 0);
        if (first) {
                hosts_gate_update(all);
                hosts_save(all);
                hosts_flush(all);
        }
        hosts_update(all);
}

static bool is_enabled(const HostsPaths *paths) {
        return access(paths->enabled, F_OK) == 0;
}

void hosts_remove_gate(Hosts *all, const HostsPaths *cluster, const HostsPaths *amqp) {
        if (all) {
                all->can_gate = false;
                hosts_update(all);
                hosts_flush(all);
        }
        if (all && all->link) {
                hosts_update(all); /* sends the reports that waited for the disk */
                peer_link_close(all->link);
        }
        if (cluster->state_dir)
                hosts_gate_remove(cluster, is_enabled(cluster) ? cluster->enabled
                                           : is_enabled(amqp)  ? amqp->enabled
                                                               : NULL);
}

void hosts_domain_changed(Hosts *all, const WorkerRecord *record) {
        all->generation++;
        inventory_sync_request(&all->inventory, record ? INVENTORY_DELAY_USEC : 0);
        if (!record) {
                all->report_due = true;
                hosts_changed(all);
                return;
        }
        /* An event has no labels. Those of a new domain arrive with the next list. */
        const KnownDomain *known = inventory_get(&all->dispatcher->inventory, INVENTORY_LOCAL, record);
        char unread[LABELS_SIZE];
        WorkerRecord event = *record;

        labels_set_flaw(unread, LABELS_UNREAD);
        event.ungated = !policy_is_fenceable(all->dispatcher->rules.policy,
                &(PolicyDomain){ record->name, record->uuid,
                        known && known->flags & DOMAIN_PRESENT ? known->labels : unread });
        inventory_event(&all->dispatcher->inventory, INVENTORY_LOCAL, record);
        for (size_t i = 0; i < all->n; i++)
                if (host_version(all->peers[i]->host) >= PEER_VERSION_STATES)
                        host_write(all->peers[i]->host, MESSAGE_DOMAIN, &(HostCall){ all->generation },
                                record_layout(host_version(all->peers[i]->host)), &event);
}

const char *hosts_gate_reason(const Hosts *all) {
        return all->gate_reason;
}

const char *hosts_warning(const Hosts *all) {
        if (hosts_store_has_failed(all))
                return "the host states cannot be written to disk; see journalctl -u fence-virt-exec";
        for (size_t i = 0; i < all->n; i++)
                if (all->peers[i]->warning[0])
                        return all->peers[i]->warning;
        return "";
}
