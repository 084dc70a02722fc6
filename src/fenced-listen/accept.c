/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "accept.h"
#include "basic/log.h"
#include "basic/rtnetlink.h"
#include "channel.h"
#include "connection.h"
#include "datagram.h"

#include <sys/epoll.h>
#include <sys/socket.h>

/* Checks the connection limits, and evicts another connection if necessary. */
static bool make_room(Listener *l, const Address *address, bool idle) {
        Slot *victim = NULL;

        if (!connection_table_admits(&l->table, &l->options.limits, address, idle, &victim))
                return false;
        if (victim)
                victim->destroy(victim);
        return true;
}

static bool is_shortage(int error) {
        return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

/* accept(2) also reports errors of the new connection. They do not affect the listening socket. */
static bool is_connection_error(int error) {
        return error == ECONNABORTED || error == EINTR || error == EPROTO || error == EPERM ||
               error == ENETDOWN || error == ENOPROTOOPT || error == EHOSTDOWN || error == ENONET ||
               error == EHOSTUNREACH || error == EOPNOTSUPP || error == ENETUNREACH || error == ETIMEDOUT ||
               error == ECONNRESET;
}

/* An idle channel still belongs to a guest, so channels are never evicted for one another. */
static bool can_accept_channel(Listener *l, const Address *process) {
        const ListenerLimits *limits = &l->options.limits;

        if (connection_table_count(&l->table, process) >= limits->channels_per_process)
                return false;
        if (l->table.n < limits->connections)
                return true;
        log_full(l->warned ? LOG_DEBUG : LOG_WARNING,
                "%u channels are connected. Further channels are refused until a channel closes",
                l->table.n);
        l->warned = true;
        return false;
}

static void take_channel(Listener *l, int fd) {
        Address process = address_of_peer_process(fd);

        if (can_accept_channel(l, &process))
                (void) channel_new(l, fd, NULL, NULL, NULL);
        else
                (void) safe_close(fd);
}

static void take_connection(Listener *l, int fd, const Address *address) {
        bool refused = address_is_vsock_host(address) && !l->options.filter.local;

        if (!refused && make_room(l, address, true))
                connection_accept(l, fd, address);
        else
                (void) safe_close(fd);
}

static int on_connection(sd_event_source *s, int listen_fd, uint32_t revents, void *userdata) {
        Listener *l = userdata;

        for (unsigned i = 0; i < ACCEPTS_PER_WAKEUP; i++) {
                SocketAddress sa = {};
                socklen_t length = sizeof(sa);
                int fd = accept4(listen_fd, &sa.any, &length, SOCK_CLOEXEC | SOCK_NONBLOCK);
                Address address;

                if (fd < 0 && errno == EAGAIN)
                        return 0;
                if (fd < 0 && is_connection_error(errno))
                        continue;
                if (fd < 0 && is_shortage(errno))
                        return listener_pause(l);
                if (fd < 0)
                        return log_error_errno(errno, "Cannot accept connections: %m");
                address = address_from_sockaddr(&sa);
                if (l->options.transport->flow)
                        take_connection(l, fd, &address);
                else
                        take_channel(l, fd);
        }
        return 0;
}

static int find_route(const Listener *l, const Address *address, RouteReply *ret) {
        return rtnetlink_route(
                l->options.netlink.query, address->family, address->bytes, address->scope, ret);
}

/* Returns 0, or the reason not to call back the sender of this datagram. */
static RefusalReason check_datagram(Listener *l, const Datagram *d, const Address *group, Sender *ret) {
        RefusalReason reason =
                datagram_check(d, group, multicast_groups_serves(l->multicast, d->ifindex), ret);
        RouteReply to_source = {}, to_sender = {};

        if (reason != 0)
                return reason;
        if (find_route(l, &ret->address, &to_sender) < 0 ||
                (ret->is_masqueraded && find_route(l, &d->source, &to_source) < 0))
                return REFUSED_CALLBACK_ADDRESS;
        return datagram_check_routes(d, ret, &to_source, &to_sender, l->options.filter.local);
}

static void serve_datagram(Listener *l, int fd, const Datagram *d, const Address *group) {
        ExecOrigin origin = { l->options.transport->name, &d->source, d->ifindex };
        Sender sender = {};
        ExecCall *call;

        if (callback_backoff_active(&l->backoff, &d->source, listener_now(l)))
                return;
        if (datagram_is_trial(d)) {
                if (make_room(l, &d->source, false))
                        connection_call_back(l, fd, d, &(Sender){ d->source });
                return;
        }
        RefusalReason reason = check_datagram(l, d, group, &sender);
        if (reason != 0)
                (void) exec_client_report(l->exec, reason, &origin, fd, NULL, NULL, &call);
        else if (!callback_backoff_active(&l->backoff, &sender.address, listener_now(l)) &&
                 make_room(l, &sender.address, false))
                connection_call_back(l, fd, d, &sender);
}

static const Address *group_of(const Listener *l, int fd) {
        size_t i = 0;

        while (l->options.fds[i] != fd)
                i++;
        return l->groups + i;
}

static int on_datagram(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        Listener *l = userdata;

        for (unsigned i = 0; i < DATAGRAMS_PER_WAKEUP; i++) {
                Datagram d;
                int r = datagram_receive(fd, &d);

                if (r == 0)
                        return 0;
                if (r < 0 && is_shortage(-r))
                        return listener_pause(l);
                if (r < 0)
                        return log_error_errno(r, "Cannot receive datagrams: %m");
                serve_datagram(l, fd, &d, group_of(l, fd));
        }
        return 0;
}

/* Ends also under a flood: the socket's buffer limits what has arrived before the call. */
static int read_queued_datagrams(Listener *l) {
        uint64_t begin = now_monotonic();

        for (size_t i = 0; i < l->options.n_fds; i++)
                for (Datagram d = {}; d.arrival_usec <= begin;) {
                        int r = datagram_receive(l->options.fds[i], &d);

                        if (r < 0)
                                return r;
                        if (r == 0)
                                break;
                        serve_datagram(l, l->options.fds[i], &d, l->groups + i);
                }
        return 0;
}

static int add_socket(Listener *l, size_t i) {
        bool datagrams = l->options.transport->type == SOCK_DGRAM;
        int fd = l->options.fds[i], r = datagrams ? datagram_prepare(fd) : 0;

        if (r < 0)
                return r;
        r = address_of_socket(fd, l->groups + i);
        if (r < 0)
                return r;
        r = sd_event_add_io(
                l->event, l->sockets + i, fd, EPOLLIN, datagrams ? on_datagram : on_connection, l);
        if (r < 0)
                return r;
        return sd_event_source_set_exit_on_failure(l->sockets[i], true);
}

int accept_start(Listener *l) {
        const ListenerOptions *o = &l->options;

        for (size_t i = 0; i < o->n_fds; i++) {
                int r = add_socket(l, i);
                if (r < 0)
                        return r;
        }
        if (!o->transport->joins)
                return 0;
        l->read_queued_datagrams = read_queued_datagrams;
        return multicast_groups_new(l->event, &o->netlink, o->fds, o->n_fds, &o->filter, &l->multicast);
}
