/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-session.h"
#include "names.h"

#include <fcntl.h>
#include <sys/socket.h>

static const char *const refusal_reasons[_REFUSAL_REASON_MAX] = {
        [REFUSED_SIZE] = "invalid request size",
        [REFUSED_SYNTAX] = "malformed request",
        [REFUSED_NOT_TO_GROUP] = "sent to an address of this host instead of the multicast group",
        [REFUSED_INTERFACE] = "received on an interface that is not served",
        [REFUSED_CALLBACK_ADDRESS] = "the callback address is on this host or differs from the source",
        [REFUSED_CALLBACK_PORT] = "the callback port is privileged",
};

static void on_gone(Session *c, void *userdata) {
        BusPeer *p = userdata;

        if (c->answer_size > 0) {
                bus_unread_add(&p->unread, c->answer_size);
                bus_peer_check_unread(p);
        }
        for (size_t i = 0; i < p->n; i++)
                if (p->sessions[i] == c) {
                        p->sessions[i] = p->sessions[--p->n];
                        bus_process_close(p->process, 1);
                        return;
                }
}

static void attach_session(BusPeer *p, Session *c) {
        c->gone = on_gone;
        c->gone_userdata = p;
        p->sessions[p->n++] = c;
}

static Session *find(BusPeer *p, uint64_t id) {
        for (size_t i = 0; i < p->n; i++)
                if (p->sessions[i]->id == id)
                        return p->sessions[i];
        return NULL;
}

/* Finds the session of a call. Drops the listener if the session expects a different call, which our listeners never
 * cause. An unknown session is tolerated: it may have timed out. */
static int find_in(BusPeer *p, uint64_t id, Phase phase, Session **ret) {
        Session *c = find(p, id);

        if (!c)
                return -ENXIO;
        if (c->phase != phase) {
                bus_peer_drop(p, "a call out of sequence");
                return -EPROTO;
        }
        *ret = c;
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
        Session *c;

        if (!bus_process_open(p->process))
                return error_reply(-EBUSY, error);
        int r = session_open(p->guests, origin, bytes, &c);
        if (r < 0) {
                bus_process_close(p->process, 1);
                return error_reply(r, error);
        }
        attach_session(p, c);
        const char *reason = session_identify(c, m);
        if (reason)
                session_refuse(c, reason);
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
                session_report(p->guests, &origin, "there is no request on the guest's connection");
                return error_reply(-EACCES, error);
        }
        return open_session(p, m, &origin, bytes, error);
}

static int method_open_datagram(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        _cleanup_(origin_clear) Origin origin = { .process.pidfd = -1 };
        const void *bytes;
        size_t size;
        int fd, r = sd_bus_message_read_array(m, 'y', &bytes, &size);

        if (r >= 0)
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
        Session *c;
        uint64_t id;
        size_t size;
        int r = sd_bus_message_read(m, "t", &id);

        if (r >= 0)
                r = sd_bus_message_read_array(m, 'y', &guest_challenge, &size);
        if (r < 0)
                return r;
        if (size != WIRE_CHALLENGE_SIZE)
                return -EMSGSIZE;
        r = find_in(userdata, id, PHASE_OPENED, &c);
        if (r < 0)
                return r;
        const char *reason = session_prove(c, guest_challenge, m);
        if (reason)
                session_refuse(c, reason);
        return 1;
}

static int method_commit(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        Session *c;
        uint64_t id;
        int fd, r = sd_bus_message_read(m, "th", &id, &fd);

        if (r >= 0)
                r = find_in(userdata, id, PHASE_PROVED, &c);
        if (r < 0)
                return r;
        fd = fcntl(fd, F_DUPFD_CLOEXEC, 3); /* the message owns the original */
        if (fd < 0)
                return -errno;
        const char *reason = session_commit(c, fd, m);
        if (reason)
                session_refuse(c, reason);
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
        Session *c = find(userdata, id);
        if (c)
                session_abort(c, "the guest hung up");
        return reply_empty(m);
}

static int method_report(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        BusPeer *p = userdata;
        _cleanup_(origin_clear) Origin origin = { .process.pidfd = -1 };
        uint8_t reason;
        int fd, r = sd_bus_message_read(m, "y", &reason);

        if (r >= 0)
                r = read_origin(m, &fd, &origin);
        if (r < 0)
                return r;
        if (reason >= _REFUSAL_REASON_MAX || !refusal_reasons[reason])
                return -EINVAL;
        session_report(p->guests, &origin, refusal_reasons[reason]);
        return reply_empty(m);
}

int bus_session_serve(BusPeer *p) {
        static const sd_bus_vtable vtable[] = {
                SD_BUS_VTABLE_START(0),
                SD_BUS_METHOD("Open", "ha{sv}", "t", method_open, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_METHOD(
                        "OpenDatagram", "ayha{sv}", "th", method_open_datagram, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_METHOD("Prove", "tay", "ayay", method_prove, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_METHOD("Commit", "th", "ay", method_commit, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_METHOD("Abort", "t", "", method_abort, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_METHOD("Report", "yha{sv}", "", method_report, SD_BUS_VTABLE_UNPRIVILEGED),
                SD_BUS_VTABLE_END,
        };

        return sd_bus_add_object_vtable(p->bus, NULL, BUS_PATH, BUS_INTERFACE, vtable, p);
}
