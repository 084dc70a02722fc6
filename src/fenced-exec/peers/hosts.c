/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts.h"
#include "log.h"
#include "peers/confirmations.h"
#include "peers/layout.h"
#include "peers/negotiation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct Hosts {
        PeerLink *link;
        HostStateClient *host_state;
        Confirmations *words; /* NULL: there is a fenced-outage */
        Cluster *cluster;
        const HostsHandler *handler;
        void *userdata;
        Host *list[NODES_MAX];
        size_t n;
        Host *stranger; /* stands for the nodes that corosync.conf did not have when it was read */
        uint32_t strangers[NODES_MAX]; /* which of them are there */
        size_t n_strangers;
        /* What was logged about each entry of `list`, so that forged or replayed messages cannot flood the log. Entry n is for all unknown nodes */
        struct {
                bool wrong_key, wrong_version;
                int version;
        } logged[NODES_MAX + 1];
};

/* all->n for an unknown node. */
static size_t index_of(const Hosts *all, uint32_t node) {
        size_t i = 0;

        while (i < all->n && host_node(all->list[i]) != node)
                i++;
        return i;
}

static Host *find(const Hosts *all, uint32_t node) {
        size_t i = index_of(all, node);

        return i < all->n ? all->list[i] : NULL;
}

static void lose(Hosts *all, Host *h) {
        host_lose(h);
        all->handler->lost(h, all->userdata);
}

static void say_hello(Hosts *all, uint32_t node) {
        const MessageHeader head = { .kind = MESSAGE_HELLO };
        PeerMessage l;

        peer_link_begin(all->link, &head, &l);
        negotiation_offer(&l);
        peer_link_send(all->link, node, &l);
}

/* Its guests are not found before somebody reloads. So nobody can be off as long as it is there. */
static void meet_stranger(Hosts *all, uint32_t node, bool is_here) {
        size_t i = 0;

        while (i < all->n_strangers && all->strangers[i] != node)
                i++;
        if (is_here && i == all->n_strangers && i < NODES_MAX) {
                log_warning(
                        "Node %u of the cluster was not in %s when that was read. Run: systemctl reload fence-virt-exec",
                        node, all->cluster->kind->nodes);
                all->strangers[all->n_strangers++] = node;
        } else if (!is_here && i < all->n_strangers)
                all->strangers[i] = all->strangers[--all->n_strangers];
        host_set_this(all->stranger, all->n_strangers == 0);
}

static void on_changed(LinkKind what, uint32_t node, void *userdata) {
        Hosts *all = userdata;
        Host *h = find(all, node);

        if (what == LINK_LEFT && node == 0) {
                all->n_strangers = 0; /* who is there is told again */
                for (size_t i = 0; i < all->n; i++) {
                        if (host_id(all->list[i]))
                                lose(all, all->list[i]);
                        host_explain(all->list[i], peer_link_trouble(all->link));
                }
        } else if (!h)
                meet_stranger(all, node, what != LINK_LEFT);
        else if (what == LINK_SELF)
                for (size_t i = 0; i < all->n; i++)
                        host_set_this(all->list[i], all->list[i] == h);
        else if (what == LINK_LEFT) {
                host_explain(h, "");
                lose(all, h);
        } else
                say_hello(all, node);
}

/* Hosts that were cloned with their machine id cannot be told apart. */
static bool is_twin(const Hosts *all, const Host *h, const HostId *id) {
        const Host *other = NULL;

        for (size_t i = 0; i < all->n; i++) {
                const HostId *known = host_id(all->list[i]);

                if (known && all->list[i] != h && memcmp(known, id, sizeof(*id)) == 0)
                        other = all->list[i];
        }
        if (!other && memcmp(&all->cluster->me, id, sizeof(*id)) != 0)
                return false;
        log_error("Node %u of the cluster has the machine id of %s. Remove /etc/machine-id there, run "
                  "systemd-machine-id-setup, and reboot it.",
                host_node(h), other ? "another node" : "this host");
        return true;
}

/* fenced-cluster could say that the message is another host's. So that is under seal. */
static void hear_goodbye(const Hosts *all, const Host *h, PeerMessage *l) {
        ShutdownNotice g;

        if (message_get(l, &shutdown_layout, &g) && g.node == host_node(h))
                host_state_tell(all->host_state, g.node, g.ring);
}

/* The sender's node number is not authenticated, so this never changes the state of a connected host. */
static void on_rejected(uint32_t node, int error, void *userdata) {
        Hosts *all = userdata;
        Host *h = find(all, node);
        size_t i = index_of(all, node);
        const char *name = h ? host_backend(h)->address : "an unknown host";
        bool wrong_key = error == -EBADMSG;

        if (h && !host_id(h))
                host_explain(h, wrong_key ? "its messages fail authentication"
                                          : "incompatible peer protocol version");
        if (wrong_key && !TAKE(all->logged[i].wrong_key, true))
                log_warning(
                        "Message from %s (node %u) failed authentication, ignoring. All hosts must have the same %s.",
                        name, node, all->cluster->kind->common);
        if (!wrong_key && !TAKE(all->logged[i].wrong_version, true))
                log_warning("Message from %s (node %u) has an incompatible peer protocol version, ignoring. "
                            "This host supports versions %d to %d. Upgrade fence-virt on the older host.",
                        name, node, PEER_VERSION_MIN, PEER_VERSION_MAX);
}

static void on_hello(Hosts *all, Host *h, const MessageHeader *head, PeerMessage *l) {
        uint32_t node = host_node(h);
        size_t i = index_of(all, node);

        if (is_twin(all, h, &head->from))
                return;
        if (all->words)
                confirmations_forget(all->words, node);
        int version = negotiation_accept(l);
        if (version < 0) {
                on_rejected(node, version, all);
                return;
        }
        if (version > all->logged[i].version) {
                log_info("Using peer protocol version %d with %s.", version, host_backend(h)->address);
                all->logged[i].version = version;
        }
        host_greet(h, head);
        all->handler->met(h, all->userdata);
}

static void on_message(uint32_t node, const MessageHeader *head, PeerMessage *l, void *userdata) {
        Hosts *all = userdata;
        Host *h = find(all, node);

        if (!h)
                return;
        if (head->kind == MESSAGE_HELLO)
                on_hello(all, h, head, l);
        else if (!host_has_written(h, head))
                return;
        else if (head->kind == MESSAGE_PING)
                host_write(h, MESSAGE_PONG, &(HostCall){}, NULL, NULL);
        else if (head->kind == MESSAGE_SHUTDOWN)
                hear_goodbye(all, h, l);
        else if (!host_hear(h, head, l))
                all->handler->asked(h, head, l, all->userdata);
}

static void on_host_state(const HostStateReply *answer, void *userdata) {
        Host *h = find(userdata, answer->node);

        if (h)
                host_judge(h, answer);
}

/* One that has just died may still count as here. To write to it shows that nobody is there. */
static int is_here(uint32_t node, void *userdata) {
        Host *h = find(userdata, node);

        if (!h)
                return -ENOENT;
        host_write(h, MESSAGE_PING, &(HostCall){}, NULL, NULL);
        return host_id(h) || host_backend(h)->type->can == 0;
}

static const PeerLinkHandler peer_link_handler = {
        .changed = on_changed, .message = on_message, .rejected = on_rejected
};

Hosts *hosts_free(Hosts *all) {
        if (!all)
                return NULL;
        for (size_t i = 0; i < all->n; i++) {
                host_lose_link(all->list[i]);
                backend_unref(host_backend(all->list[i]));
        }
        if (all->stranger)
                backend_unref(host_backend(all->stranger));
        peer_link_free(all->link);
        host_state_free(all->host_state);
        confirmations_free(all->words);
        cluster_free(all->cluster);
        free(all);
        return NULL;
}

int hosts_new(sd_event *event, const HostsPaths *paths, Cluster *cluster, const HostsHandler *handler,
        void *userdata, Hosts **ret) {
        _cleanup_(hosts_freep) Hosts *all = calloc(1, sizeof(*all));

        if (!all)
                return -ENOMEM;
        all->handler = handler;
        all->userdata = userdata;
        int r = cluster->key
                        ? peer_link_new(event, paths->link, cluster, &peer_link_handler, all, &all->link)
                        : 0;
        if (r >= 0 && cluster->key && paths->alone)
                r = confirmations_new(event, paths->host_state, is_here, all, &all->words);
        if (r >= 0 && cluster->key)
                r = host_state_new(event, paths->host_state, on_host_state, all, &all->host_state);
        for (size_t i = 0; r >= 0 && i < cluster->nodes.n; i++) {
                r = host_new(event, all->link, all->host_state, cluster->nodes.list[i].id,
                        cluster->nodes.list[i].name, &all->list[i]);
                all->n += r >= 0;
        }
        if (r >= 0)
                r = host_new(event, NULL, NULL, 0, "a new node of the cluster", &all->stranger);
        if (r < 0)
                return r;
        host_set_this(all->stranger, true);
        all->cluster = cluster;
        *ret = TAKE(all, NULL);
        return 0;
}

void hosts_announce_shutdown(const Hosts *all, const char *path) {
        FILE *f = fopen(path, "re");
        ShutdownNotice g;

        if (f && all->link && fscanf(f, "%" SCNu32 " %" SCNx64, &g.node, &g.ring) == 2) {
                for (size_t i = 0; i < all->n; i++)
                        host_write(all->list[i], MESSAGE_SHUTDOWN, &(HostCall){}, &shutdown_layout, &g);
                peer_link_close(all->link);
        }
        if (f)
                (void) fclose(f);
}

bool hosts_are(const Hosts *all, const Cluster *c) {
        return cluster_equal(all->cluster, c);
}

uint64_t hosts_incarnation(const Hosts *all) {
        return all->link ? peer_link_incarnation(all->link) : 0;
}

void hosts_configure(Hosts *all, uint64_t connect_timeout_usec) {
        for (size_t i = 0; i < all->n; i++)
                host_configure(all->list[i], connect_timeout_usec);
}

size_t hosts_count(const Hosts *all) {
        return all->n + 1;
}

Host *hosts_get(const Hosts *all, size_t i) {
        return i < all->n ? all->list[i] : all->stranger;
}
