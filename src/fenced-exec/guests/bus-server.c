/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-server.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/token-bucket.h"
#include "guests/bus-filter.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-id128.h>

/* --- limits --- */

struct BusProcess {
        BusProcesses *all;
        pid_t pid;
        unsigned n_connections;
        size_t n_sessions;
        LIST_ENTRY(BusProcess) entry;
};

static BusProcess *find_or_add_process(BusProcesses *all, pid_t pid) {
        BusProcess *p;

        LIST_FOREACH(p, &all->list, entry)
                if (p->pid == pid)
                        return p;
        if (all->n >= BUS_PROCESSES_MAX)
                return NULL;
        p = calloc(1, sizeof(*p));
        if (!p)
                return NULL;
        *p = (BusProcess){ .all = all, .pid = pid };
        LIST_INSERT_HEAD(&all->list, p, entry);
        all->n++;
        return p;
}

BusProcess *bus_process_join(BusProcesses *all, pid_t pid) {
        BusProcess *p = find_or_add_process(all, pid);

        if (!p || p->n_connections >= BUS_CONNECTIONS_MAX)
                return NULL;
        p->n_connections++;
        return p;
}

void bus_process_leave(BusProcess *p) {
        if (--p->n_connections > 0)
                return;
        LIST_REMOVE(p, entry);
        p->all->n--;
        free(p);
}

bool bus_process_open(BusProcess *p) {
        if (p->n_sessions >= BUS_SESSIONS_MAX)
                return false;
        p->n_sessions++;
        return true;
}

void bus_process_close(BusProcess *p, size_t n) {
        p->n_sessions -= n;
}

void bus_unread_add(BusUnread *u, size_t size) {
        u->sizes[u->next] = size < UINT32_MAX ? (uint32_t) size : UINT32_MAX;
        u->next = (u->next + 1) % BUS_UNREAD_MAX;
}

bool bus_unread_is_over(const BusUnread *u, uint64_t n_queued) {
        uint64_t bytes = 0;

        if (n_queued > BUS_UNREAD_MAX)
                return true;
        for (size_t i = 1; i <= n_queued; i++)
                bytes += u->sizes[(u->next + BUS_UNREAD_MAX - i) % BUS_UNREAD_MAX];
        return bytes > BUS_UNREAD_BYTES_MAX;
}

/* --- listeners --- */

struct BusServer {
        Guests *guests;
        int fd;
        gid_t listen_gid;
        sd_event_source *accept;
        BusProcesses processes;
        LIST_HEAD(, BusPeer) peers;
        /* Keep a compromised listener from flooding the journal with warnings. */
        Bucket warnings;
        unsigned n_suppressed;
};

/* One listener's connection to the private bus, with its sessions. */
typedef struct BusPeer {
        BusServer *server;
        BusProcess *process;
        pid_t pid;
        BusFilter *filter;
        sd_bus *bus; /* reads from the filter, writes to the listener */
        sd_event_source *later; /* bus_peer_drop() was called */
        const char *drop_reason;
        Session *sessions[BUS_SESSIONS_MAX];
        size_t n;
        LIST_ENTRY(BusPeer) entry;
        BusUnread unread;
} BusPeer;

/* Also leaves the sessions. The peer must be in a list. */
static BusPeer *bus_peer_free(BusPeer *p) {
        if (!p)
                return NULL;
        LIST_REMOVE(p, entry);
        bus_process_close(p->process, p->n);
        while (p->n > 0) {
                Session *session = p->sessions[--p->n];

                session->gone = NULL; /* a session that changes a domain outlives the peer */
                session_lose_listener(session);
        }
        bus_process_leave(p->process);
        bus_filter_free(p->filter);
        sd_event_source_disable_unref(p->later);
        sd_bus_close_unref(p->bus);
        free(p);
        return NULL;
}

static void bus_warn_dropped(BusServer *s, pid_t pid, const char *reason) {
        static const Rate rate = { .per_second = 1, .burst = 10 };

        if (!bucket_take(&s->warnings, rate, event_now(s->guests->dispatcher->event))) {
                s->n_suppressed++;
                return;
        }
        log_warning("Dropping the listener with pid %d: %s (%u earlier warnings were not logged).",
                (int) pid, reason, TAKE(s->n_suppressed, 0));
}

/* Disconnects a listener with a warning. */
static void bus_peer_drop_now(BusPeer *p, const char *reason) {
        bus_warn_dropped(p->server, p->pid, reason);
        bus_peer_free(p);
}

static int on_later(sd_event_source *source, void *userdata) {
        BusPeer *p = userdata;

        bus_peer_drop_now(p, p->drop_reason);
        return 0;
}

/* Defers that to the event loop, for callers that may still use the peer. */
static void bus_peer_drop(BusPeer *p, const char *reason) {
        if (!p->later &&
                sd_event_add_defer(p->server->guests->dispatcher->event, &p->later, on_later, p) >= 0)
                p->drop_reason = reason;
}

/* Calls bus_peer_drop() if the listener does not read its replies. */
static void bus_peer_check_unread(BusPeer *p) {
        uint64_t n = 0;

        if (sd_bus_get_n_queued_write(p->bus, &n) >= 0 && bus_unread_is_over(&p->unread, n))
                bus_peer_drop(p, "it does not read its replies");
}

/* --- the methods of names.h --- */

static const char *const refusal_reasons[_REFUSAL_REASON_MAX] = {
        [REFUSED_SIZE] = "invalid request size",
        [REFUSED_SYNTAX] = "malformed request",
        [REFUSED_NOT_TO_GROUP] = "sent to an address of this host instead of the multicast group",
        [REFUSED_INTERFACE] = "received on an interface that is not served",
        [REFUSED_CALLBACK_ADDRESS] = "the callback address is on this host or differs from the source",
        [REFUSED_CALLBACK_PORT] = "the callback port is privileged",
};

static void on_gone(Session *session, void *userdata) {
        BusPeer *p = userdata;

        if (session->answer_size > 0) {
                bus_unread_add(&p->unread, session->answer_size);
                bus_peer_check_unread(p);
        }
        for (size_t i = 0; i < p->n; i++)
                if (p->sessions[i] == session) {
                        p->sessions[i] = p->sessions[--p->n];
                        bus_process_close(p->process, 1);
                        return;
                }
}

static void attach_session(BusPeer *p, Session *session) {
        session->gone = on_gone;
        session->gone_userdata = p;
        p->sessions[p->n++] = session;
}

static Session *find_session(BusPeer *p, uint64_t id) {
        for (size_t i = 0; i < p->n; i++)
                if (p->sessions[i]->id == id)
                        return p->sessions[i];
        return NULL;
}

/* Finds the session of a call. Drops the listener if the session expects a different call, which our listeners never
 * cause. An unknown session is tolerated: it may have timed out, or a newer request may have ended it. */
static int find_session_in_phase(BusPeer *p, uint64_t id, SessionPhase phase, Session **ret) {
        Session *session = find_session(p, id);

        if (!session)
                return -EACCES;
        if (session->phase != phase) {
                bus_peer_drop(p, "a call out of sequence");
                return -EPROTO;
        }
        *ret = session;
        return 0;
}

/* Reads the socket on which a request arrived, and the listener's description of it. */
static int read_origin(sd_bus_message *m, int *ret_fd, Origin *ret) {
        int r = sd_bus_message_read(m, "h", ret_fd);

        return r < 0 ? r : origin_read(m, *ret_fd, ret);
}

/* Maps the errors that listeners handle. sd-bus gives the others System.Error names. */
static int error_reply(int r, sd_bus_error *error) {
        switch (r) {
        case -EACCES:
                return sd_bus_error_set_const(error, BUS_ERROR_REFUSED, "Refused");
        case -EALREADY:
                return sd_bus_error_set_const(
                        error, BUS_ERROR_DUPLICATE, "Another session has this request");
        case -EBUSY:
                return sd_bus_error_set_const(error, BUS_ERROR_BUSY, "Too many sessions");
        default:
                return r;
        }
}

static int open_session(
        BusPeer *p, sd_bus_message *m, Origin *origin, const uint8_t *bytes, sd_bus_error *error) {
        Session *session;

        if (!bus_process_open(p->process))
                return error_reply(-EBUSY, error);
        int r = session_open(p->server->guests, origin, bytes, &session);
        if (r < 0) {
                bus_process_close(p->process, 1);
                return error_reply(r, error);
        }
        attach_session(p, session);
        const char *reason = session_identify(session, m);
        if (reason)
                session_refuse(session, reason);
        return 1;
}

/* Reads the request from the guest's connection, not from the listener: the listener may be compromised, and an
 * unsigned request is authenticated only by its connection. */
static int method_open(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusPeer *p = userdata;
        _cleanup_(origin_clear) Origin origin = { .process.pidfd = -1 };
        uint8_t bytes[WIRE_PACKET_SIZE];
        int fd, r = read_origin(m, &fd, &origin);

        if (r < 0)
                return r;
        if (origin.format == FORMAT_MULTICAST)
                return -EINVAL;
        if (recv(fd, bytes, request_format_size(origin.format), MSG_DONTWAIT) !=
                (ssize_t) request_format_size(origin.format)) {
                session_report(p->server->guests, &origin, "there is no request on the guest's connection");
                return error_reply(-EACCES, error);
        }
        return open_session(p, m, &origin, bytes, error);
}

static int method_open_datagram(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        _cleanup_(origin_clear) Origin origin = { .process.pidfd = -1 };
        const void *bytes;
        size_t size;
        int fd, r = sd_bus_message_read_array(m, 'y', &bytes, &size);

        if (r < 0)
                return r;
        r = read_origin(m, &fd, &origin);
        if (r < 0)
                return r;
        if (origin.format != FORMAT_MULTICAST)
                return -EINVAL;
        if (size != WIRE_PACKET_SIZE)
                return -EMSGSIZE;
        return open_session(userdata, m, &origin, bytes, error);
}

static int method_prove(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        const void *guest_challenge;
        Session *session;
        uint64_t id;
        size_t size;
        int r = sd_bus_message_read(m, "t", &id);

        if (r < 0)
                return r;
        r = sd_bus_message_read_array(m, 'y', &guest_challenge, &size);
        if (r < 0)
                return r;
        if (size != WIRE_CHALLENGE_SIZE)
                return -EMSGSIZE;
        r = find_session_in_phase(userdata, id, PHASE_OPENED, &session);
        if (r < 0)
                return error_reply(r, error);
        const char *reason = session_prove(session, guest_challenge, m);
        if (reason)
                session_refuse(session, reason);
        return 1;
}

static int method_commit(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        Session *session;
        uint64_t id;
        int fd, r = sd_bus_message_read(m, "th", &id, &fd);

        if (r < 0)
                return r;
        r = find_session_in_phase(userdata, id, PHASE_PROVED, &session);
        if (r < 0)
                return error_reply(r, error);
        fd = fcntl(fd, F_DUPFD_CLOEXEC, 3); /* the message owns the original */
        if (fd < 0)
                return -errno;
        const char *reason = session_commit(session, fd, m);
        if (reason)
                session_refuse(session, reason);
        return 1;
}

/* A call that wants no reply makes sd-bus return 0, which would mean that the method is unknown. */
static int reply_empty(sd_bus_message *m) {
        int r = sd_bus_reply_method_return(m, "");

        return r < 0 ? r : 1;
}

static int method_abort(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        uint64_t id;
        int r = sd_bus_message_read(m, "t", &id);

        if (r < 0)
                return r;
        Session *session = find_session(userdata, id);
        if (session)
                session_abort(session, "the guest hung up");
        return reply_empty(m);
}

static int method_report(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusPeer *p = userdata;
        _cleanup_(origin_clear) Origin origin = { .process.pidfd = -1 };
        uint8_t reason;
        int fd, r = sd_bus_message_read(m, "y", &reason);

        if (r < 0)
                return r;
        r = read_origin(m, &fd, &origin);
        if (r < 0)
                return r;
        if (reason >= _REFUSAL_REASON_MAX || !refusal_reasons[reason])
                return -EINVAL;
        session_report(p->server->guests, &origin, refusal_reasons[reason]);
        return reply_empty(m);
}

static const sd_bus_vtable vtable[] = {
        SD_BUS_VTABLE_START(0),
        SD_BUS_METHOD("Open", "ha{sv}", "t", method_open, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("OpenDatagram", "ayha{sv}", "th", method_open_datagram, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("Prove", "tay", "ayay", method_prove, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("Commit", "th", "ay", method_commit, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("Abort", "t", "", method_abort, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_METHOD("Report", "yha{sv}", "", method_report, SD_BUS_VTABLE_UNPRIVILEGED),
        SD_BUS_VTABLE_END,
};

/* --- the server --- */

enum { ACCEPTS_PER_WAKEUP = 64 };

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
        sd_event *event = p->server->guests->dispatcher->event;
        _cleanup_close_ int to_listener = fd, from_filter = -1;
        sd_id128_t id;

        int r = sd_bus_new(&p->bus);
        if (r < 0)
                return r;
        r = bus_filter_new(event, fd, &filter_handler, p, &p->filter, &from_filter);
        if (r < 0)
                return r;
        r = sd_bus_set_fd(p->bus, from_filter, to_listener);
        if (r < 0)
                return r;
        to_listener = from_filter = -1; /* the bus closes both */
        r = sd_id128_randomize(&id);
        if (r < 0)
                return r;
        r = sd_bus_set_server(p->bus, true, id);
        if (r < 0)
                return r;
        r = sd_bus_set_anonymous(p->bus, true);
        if (r < 0)
                return r;
        r = sd_bus_add_filter(p->bus, NULL, on_message, p);
        if (r < 0)
                return r;
        r = sd_bus_add_object_vtable(p->bus, NULL, BUS_PATH, BUS_INTERFACE, vtable, p);
        if (r < 0)
                return r;
        r = sd_bus_match_signal(p->bus, NULL, NULL, "/org/freedesktop/DBus/Local",
                "org.freedesktop.DBus.Local", "Disconnected", on_disconnected, p);
        if (r < 0)
                return r;
        r = sd_bus_start(p->bus);
        if (r < 0)
                return r;
        return sd_bus_attach_event(p->bus, event, SD_EVENT_PRIORITY_NORMAL);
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

static void serve_listener(BusServer *s, int fd, pid_t pid) {
        BusPeer *p = calloc(1, sizeof(*p));
        BusProcess *process = p ? bus_process_join(&s->processes, pid) : NULL;

        if (!process) {
                if (p)
                        bus_warn_dropped(
                                s, pid, "it has too many connections, or there are too many listeners");
                free(p);
                safe_close(fd);
                return;
        }
        *p = (BusPeer){ .server = s, .process = process, .pid = pid };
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
                        serve_listener(s, fd, pid);
                else
                        safe_close(fd);
        }
        return 0;
}

int bus_server_new(Guests *guests, int fd, gid_t listen_gid, BusServer **ret) {
        _cleanup_(bus_server_freep) BusServer *s = calloc(1, sizeof(*s));

        if (!s) {
                safe_close(fd);
                return -ENOMEM;
        }
        *s = (BusServer){ .guests = guests, .fd = fd, .listen_gid = listen_gid };
        if (fcntl(fd, F_SETFL, O_NONBLOCK) < 0)
                return -errno;
        int r = sd_event_add_io(guests->dispatcher->event, &s->accept, fd, EPOLLIN, on_accept, s);
        if (r < 0)
                return r;
        r = sd_event_source_set_exit_on_failure(s->accept, true);
        if (r < 0)
                return r;
        *ret = TAKE(s, NULL);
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
