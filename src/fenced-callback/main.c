/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-callback: connects to guests for the multicast listener (callback-protocol.h). It never reads from them. It does not exit
 * when it is idle, since a callback must not wait for its start. */

#include "address-check.h"
#include "basic/log.h"
#include "basic/rtnetlink.h"
#include "basic/socket-address.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>

/* The executor sends its request right after connecting, so above the maximum the oldest connection is idle and is
 * closed. */
enum { CONNECTIONS_MAX = 64 };

typedef struct Server {
        struct pollfd fds[1 + CONNECTIONS_MAX]; /* the listening socket, then oldest first */
        nfds_t n_fds;
        int netlink_fd;
        uid_t owner; /* of the listening socket; the only permitted client */
        bool allow_local;
        Bucket calls;
} Server;

static int log_refusal(const CallbackRequest *request) {
        char text[INET6_ADDRSTRLEN] = "?";

        (void) inet_ntop(request->family, request->address, text, sizeof(text));
        log_warning("Refusing callback to %s port %u. For local addresses, use --allow-local", text,
                request->port);
        return EPERM;
}

/* Returns 0 and a connecting socket, or a positive errno. */
static int connect_to_guest(Server *s, const CallbackRequest *request, int *ret_fd) {
        SocketAddress sa = {};
        _cleanup_close_ int fd = -1;
        RouteReply route;
        int r;

        if (now_monotonic() > request->deadline_usec) /* as that of a trial always is */
                return ETIME;
        if (!bucket_take(&s->calls, CALL_LIMIT, now_monotonic()))
                return EBUSY;
        if (!address_check_request(request, s->allow_local))
                return log_refusal(request);
        r = rtnetlink_route(s->netlink_fd, request->family, request->address, request->ifindex, &route);
        if (r < 0)
                return -r;
        if (!address_check_route(route.type, s->allow_local))
                return log_refusal(request);
        if (request->family == AF_INET) {
                sa.ipv4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(request->port) };
                memcpy(&sa.ipv4.sin_addr, request->address, 4);
        } else {
                sa.ipv6 = (struct sockaddr_in6){ .sin6_family = AF_INET6,
                        .sin6_port = htons(request->port),
                        .sin6_scope_id = request->ifindex };
                memcpy(&sa.ipv6.sin6_addr, request->address, 16);
        }
        fd = socket(request->family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd < 0)
                return errno;
        if (now_monotonic() > request->deadline_usec)
                return ETIME;
        if (connect(fd, &sa.any, socket_address_size(&sa)) < 0 && errno != EINPROGRESS)
                return errno;
        *ret_fd = TAKE(fd, -1);
        return 0;
}

/* Answers one request. If sending would block, the client is not waiting for the reply. */
static void serve_request(Server *s, int fd) {
        _cleanup_close_ int guest_fd = -1;
        CallbackRequest request;

        if (ipc_recv(fd, IPC_CALLBACK_REQUEST, &request, sizeof(request), MSG_DONTWAIT) < 0)
                return;
        const CallbackReply reply = { .error = connect_to_guest(s, &request, &guest_fd) };
        (void) ipc_send_with_fd(fd, IPC_CALLBACK_REPLY, &reply, sizeof(reply), MSG_DONTWAIT, guest_fd);
}

static void close_connection(Server *s, nfds_t i) {
        (void) safe_close(s->fds[i].fd);
        s->n_fds--;
        memmove(s->fds + i, s->fds + i + 1, (s->n_fds - i) * sizeof(*s->fds));
}

static int accept_connection(Server *s) {
        struct ucred who = {};
        socklen_t size = sizeof(who);
        int fd = accept4(s->fds[0].fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd < 0)
                return errno == EAGAIN || errno == EINTR || errno == ECONNABORTED ? 0 : -errno;
        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) < 0 || who.uid != s->owner) {
                (void) safe_close(fd);
                return 0;
        }
        if (s->n_fds > CONNECTIONS_MAX)
                close_connection(s, 1);
        s->fds[s->n_fds++] = (struct pollfd){ .fd = fd, .events = POLLIN };
        return 0;
}

static int run(Server *s) {
        for (;;) {
                int r = poll(s->fds, s->n_fds, -1);

                if (r < 0 && errno != EINTR)
                        return log_error_errno(errno, "poll() failed: %m");
                if (r < 0)
                        continue;
                for (nfds_t i = s->n_fds; i-- > 1;)
                        if (s->fds[i].revents != 0) {
                                /* With POLLHUP, the client has abandoned the callback. */
                                if (s->fds[i].revents == POLLIN)
                                        serve_request(s, s->fds[i].fd);
                                close_connection(s, i);
                        }
                r = s->fds[0].revents != 0 ? accept_connection(s) : 0;
                if (r < 0)
                        return log_error_errno(r, "Cannot accept connections: %m");
        }
}

/* Only the owner of the socket (SocketUser= in the socket unit) may send requests. */
static int take_sockets(Server *s) {
        struct sockaddr_un sa = {};
        socklen_t length = sizeof(sa) - 1;
        struct stat st;
        int n = sd_listen_fds(false), flags;

        for (int fd = SD_LISTEN_FDS_START; fd < SD_LISTEN_FDS_START + n; fd++)
                if (sd_is_socket_unix(fd, SOCK_SEQPACKET, 1, NULL, 0) > 0)
                        s->fds[0] = (struct pollfd){ .fd = fd, .events = POLLIN };
                else if (rtnetlink_is_socket(fd, 0))
                        s->netlink_fd = fd;
        if (s->fds[0].fd < 0 || s->netlink_fd < 0)
                return log_error_errno(ENOTCONN, "No sockets were passed. Start fence-virt-callback.socket");
        flags = fcntl(s->fds[0].fd, F_GETFL);
        if (flags < 0 || fcntl(s->fds[0].fd, F_SETFL, flags | O_NONBLOCK) < 0)
                return log_error_errno(errno, "Cannot make the socket non-blocking: %m");
        if (getsockname(s->fds[0].fd, (void *) &sa, &length) < 0 || stat(sa.sun_path, &st) < 0)
                return log_error_errno(errno, "Cannot determine the owner of the socket: %m");
        s->owner = st.st_uid;
        return 0;
}

int main(int argc, char *argv[]) {
        Server s = { .fds = { { .fd = -1 } }, .n_fds = 1, .netlink_fd = -1 };

        log_parse_environment();
        bool has_option = argc == 2 && streq(argv[1], "--allow-local");
        s.allow_local = has_option || environment_allows_local();
        if (argc > 1 && !has_option) {
                log_error("Expected no arguments, or only --allow-local");
                return EXIT_FAILURE;
        }
        return take_sockets(&s) < 0 || run(&s) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
