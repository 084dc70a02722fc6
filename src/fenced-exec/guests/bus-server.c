/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-server.h"
#include "guests/bus-peer.h"
#include "guests/bus-session.h"
#include "log.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <systemd/sd-id128.h>

enum { ACCEPTS_PER_WAKEUP = 64 };

struct BusServer {
        Guests *guests;
        int fd;
        gid_t listen_gid;
        sd_event_source *accept;
        BusProcesses processes;
        LIST_HEAD(, BusPeer) peers;
        WarningLimit warning_limit;
};

static void on_refused(const char *reason, void *userdata) {
        bus_peer_drop_now(userdata, reason);
}

/* sd-bus would find these messages itself, but one event loop iteration later. */
static void on_passed(unsigned n, void *userdata) {
        BusPeer *p = userdata;
        sd_bus *bus = sd_bus_ref(p->bus); /* a message may free the peer */

        while (n-- > 0 && sd_bus_process(bus, NULL) > 0)
                ;
        sd_bus_unref(bus);
}

static const BusFilterHandler filter_handler = { .passed = on_passed, .refused = on_refused };

/* Sees every message before the methods do. */
static int on_message(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusPeer *p = userdata;

        bus_peer_check_unread(p);
        return p->drop_reason ? 1 : 0;
}

static int on_disconnected(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        bus_peer_free(userdata);
        return 0;
}

/* may_connect() has checked the peer, so the peer need not authenticate here. Consumes fd. */
static int start_bus(BusPeer *p, int fd) {
        sd_event *event = p->guests->dispatcher->event;
        sd_id128_t id;
        int from_filter = -1;

        int r = sd_bus_new(&p->bus);
        if (r >= 0)
                r = bus_filter_new(event, fd, &filter_handler, p, &p->filter, &from_filter);
        if (r >= 0)
                r = sd_bus_set_fd(p->bus, from_filter, fd); /* owns both from here on */
        if (r < 0) {
                safe_close(from_filter);
                safe_close(fd);
                return r;
        }
        r = sd_id128_randomize(&id);
        if (r >= 0)
                r = sd_bus_set_server(p->bus, true, id);
        if (r >= 0)
                r = sd_bus_set_anonymous(p->bus, true);
        if (r >= 0)
                r = sd_bus_negotiate_fds(p->bus, true);
        if (r >= 0)
                r = sd_bus_add_filter(p->bus, NULL, on_message, p);
        if (r >= 0)
                r = bus_session_serve(p);
        if (r >= 0)
                r = sd_bus_match_signal(p->bus, NULL, NULL, "/org/freedesktop/DBus/Local",
                        "org.freedesktop.DBus.Local", "Disconnected", on_disconnected, p);
        if (r >= 0)
                r = sd_bus_start(p->bus);
        return r < 0 ? r : sd_bus_attach_event(p->bus, event, SD_EVENT_PRIORITY_NORMAL);
}

static bool may_connect(const BusServer *s, int fd, pid_t *ret) {
        struct ucred who;
        socklen_t size = sizeof(who);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) < 0)
                return false;
        *ret = who.pid;
        if (who.uid == 0 || who.uid == geteuid() || who.gid == s->listen_gid)
                return true;
        log_warning("Refusing a connection to the private bus from uid %u, gid %u.", (unsigned) who.uid,
                (unsigned) who.gid);
        return false;
}

static void serve(BusServer *s, int fd, pid_t pid) {
        BusPeer *p = calloc(1, sizeof(*p));
        BusProcess *process = p ? bus_process_join(&s->processes, pid) : NULL;

        if (!process) {
                if (p)
                        bus_warn_dropped(&s->warning_limit, event_now(s->guests->dispatcher->event), pid,
                                "it has too many connections, or there are too many listeners");
                free(p);
                safe_close(fd);
                return;
        }
        *p = (BusPeer){
                .guests = s->guests, .warning_limit = &s->warning_limit, .process = process, .pid = pid
        };
        LIST_INSERT_HEAD(&s->peers, p, entry);
        int r = start_bus(p, fd);
        if (r < 0) {
                log_error_errno(r, "Cannot serve a listener: %m");
                bus_peer_free(p);
        }
}

static int on_accept(sd_event_source *source, int listen_fd, uint32_t revents, void *userdata) {
        BusServer *s = userdata;
        pid_t pid;

        for (unsigned i = 0; i < ACCEPTS_PER_WAKEUP; i++) {
                int fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

                if (fd < 0 && (errno == ECONNABORTED || errno == EINTR)) /* the peer is already gone */
                        continue;
                if (fd < 0) /* no more peers, or a failure, after which systemd restarts us */
                        return errno == EAGAIN ? 0 : -errno;
                if (may_connect(s, fd, &pid))
                        serve(s, fd, pid);
                else
                        safe_close(fd);
        }
        return 0;
}

int bus_server_new(Guests *guests, int fd, gid_t listen_gid, BusServer **ret) {
        BusServer *s = calloc(1, sizeof(*s));
        if (!s) {
                safe_close(fd);
                return -ENOMEM;
        }
        *s = (BusServer){ .guests = guests, .fd = fd, .listen_gid = listen_gid };
        int r = fcntl(fd, F_SETFL, O_NONBLOCK) < 0 ? -errno : 0;
        if (r >= 0)
                r = sd_event_add_io(guests->dispatcher->event, &s->accept, fd, EPOLLIN, on_accept, s);
        if (r >= 0)
                r = sd_event_source_set_exit_on_failure(s->accept, true);
        if (r < 0) {
                bus_server_free(s);
                return r;
        }
        *ret = s;
        return 0;
}

BusServer *bus_server_free(BusServer *s) {
        if (!s)
                return NULL;
        while (!LIST_EMPTY(&s->peers))
                bus_peer_free(LIST_FIRST(&s->peers));
        sd_event_source_disable_unref(s->accept);
        safe_close(s->fd);
        free(s);
        return NULL;
}
