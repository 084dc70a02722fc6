/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "probe.h"
#include "basic/wait.h"
#include "carrier.h"

#include <linux/errqueue.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdio.h>

#define RESOLVE_USEC (8 * USEC_PER_SEC)
/* Between two echo requests, and how long the last one is waited for. */
#define ECHO_USEC (200 * USEC_PER_MSEC)
#define PROBE_ADVICE \
        "Name an address and a TCP port of that host that no firewall blocks, with --probe=ADDRESS:PORT or Probe="

/* Read at a time from one socket, so that a flood cannot keep the probe from ending. */
enum { PACKETS_MAX = 1024 };

/* Targets */

static ProbeTarget *find_target(Learned *l, const Address *address) {
        for (ProbeTarget *t = l->targets; t < l->targets + l->n_targets; t++)
                if (address_equal(&t->address, address))
                        return t;
        return NULL;
}

static void add_target(Probe *p, const ProbeTarget *target) {
        Learned *l = p->learned;

        if (find_target(l, &target->address))
                return;
        if (l->n_targets < PROBE_TARGETS_MAX)
                l->targets[l->n_targets++] = *target;
        else
                p->has_too_many = true;
}

static bool add_name(Probe *p, const char *name, Learned *before, uint64_t deadline_usec) {
        Address found[PROBE_TARGETS_MAX + 1];
        int n = address_resolve(name, RESOLVE_OWN_FAMILIES, deadline_usec, found, ELEMENTSOF(found));

        for (int i = 0; i < n; i++)
                add_target(p, find_target(before, &found[i]) ?: &(ProbeTarget){ .address = found[i] });
        return n > 0;
}

void probe_init(Probe *p, const char (*names)[POWER_NAME_SIZE], size_t n_names) {
        uint64_t deadline_usec = now_monotonic() + RESOLVE_USEC;
        bool resolves = p->is_learning || p->learned->n_targets == 0;
        Learned before = *p->learned;

        if (resolves)
                p->learned->n_targets = 0;
        for (size_t i = 0; i < n_names; i++) {
                size_t used = strlen(p->names);

                if (!names[i][0])
                        continue;
                (void) snprintf(
                        p->names + used, sizeof(p->names) - used, "%s%s", used > 0 ? ", " : "", names[i]);
                if (!resolves || add_name(p, names[i], &before, deadline_usec))
                        continue;
                (void) snprintf(
                        p->unusable, sizeof(p->unusable), "the name %s cannot be resolved", names[i]);
                for (size_t k = 0; k < before.n_targets; k++)
                        add_target(p, &before.targets[k]);
        }
        if (!p->names[0])
                COPY_STRING(p->unusable, "no address of the host is known");
}

/* An address that cannot be probed from here, such as 127.0.1.1, would later veto every power-off. */
static void learn_targets(Probe *p) {
        Learned *l = p->learned;
        size_t n = 0;

        for (size_t i = 0; i < l->n_targets; i++) {
                if (!p->attempts[i].was_sent)
                        continue;
                memcpy(l->targets[i].interface, p->attempts[i].route.interface, IFNAMSIZ);
                p->attempts[n] = p->attempts[i];
                l->targets[n++] = l->targets[i];
        }
        l->n_targets = n;
        p->unusable[0] = '\0';
}

void probe_read_carrier(const Probe *p, PowerReply *reply) {
        Ports ports = {};

        /* Without a carrier, the route may be gone, or lead through another interface. */
        for (size_t i = 0; i < p->learned->n_targets; i++) {
                const char *learned = p->learned->targets[i].interface,
                           *interface = *learned ? learned : p->attempts[i].route.interface;

                if (*interface)
                        ports_add(&ports, SYSFS_NET, interface);
        }
        reply->carrier = ports.n == 0               ? CARRIER_UNKNOWN
                         : ports.n_with_carrier > 0 ? CARRIER_ANY
                                                    : CARRIER_NONE;
        reply->carrier_changes = ports.changes;
}

/* TCP */

static int start_connection(Address target, unsigned port) {
        _cleanup_close_ int fd = socket(target.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        bool is_ipv4 = target.any.sa_family == AF_INET;

        address_set_port(&target, (uint16_t) port);
        if (fd < 0 || setsockopt(fd, is_ipv4 ? SOL_IP : SOL_IPV6, is_ipv4 ? IP_RECVERR : IPV6_RECVERR,
                              &(int){ 1 }, sizeof(int)) < 0)
                return -errno;
        if (connect(fd, &target.any, sizeof(target)) < 0 && errno != EINPROGRESS)
                return -errno;
        return TAKE(fd, -1);
}

/* EHOSTUNREACH stands both for a host that does not answer ARP, and for the "prohibited" of a live host's firewall. */
static bool was_rejected(int fd) {
        union {
                struct cmsghdr header;
                uint8_t bytes[256];
        } control = {};
        struct msghdr m = { .msg_control = &control, .msg_controllen = sizeof(control) };
        struct sock_extended_err e;

        if (recvmsg(fd, &m, MSG_ERRQUEUE | MSG_DONTWAIT) < 0 ||
                control.header.cmsg_len < CMSG_LEN(sizeof(e)))
                return false;
        memcpy(&e, control.bytes + CMSG_LEN(0), sizeof(e));
        return e.ee_origin == SO_EE_ORIGIN_ICMP && e.ee_type == ICMP_DEST_UNREACH &&
               e.ee_code != ICMP_HOST_UNREACH;
}

/* For a socket that has an event. True if it is an answer. */
static bool collect_connection(ProbeAttempt *attempt) {
        _cleanup_close_ int fd = TAKE(attempt->fd, -1);
        int error = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) }) < 0)
                error = errno;
        if (error == 0 || error == ECONNREFUSED || error == ECONNRESET || error == EPIPE)
                return true;
        if (error == EHOSTUNREACH)
                attempt->error = was_rejected(fd) ? EACCES : 0;
        else if (error != ETIMEDOUT)
                attempt->error = error;
        return false;
}

/* Echoes */

static void send_echo_requests(Probe *p) {
        for (size_t i = 0; i < p->learned->n_targets; i++) {
                const ProbeAttempt *attempt = &p->attempts[i];
                int r = attempt->was_sent && !attempt->has_echo
                                ? echo_send(p->echo, &p->learned->targets[i].address, &attempt->route)
                                : 0;

                if (r < 0)
                        p->echo_error = -r;
        }
}

/* Another machine may have taken the address, and a proxy may answer for it. */
static void accept_echo(Probe *p, const Echo *echo) {
        ProbeTarget *target = find_target(p->learned, &echo->from);

        if (!target)
                return;
        ProbeAttempt *attempt = &p->attempts[target - p->learned->targets];
        if (p->is_learning && echo->has_mac && !attempt->has_echo) {
                target->has_mac = true;
                target->mac = echo->mac;
        }
        if (!echo->has_mac || !target->has_mac || memcmp(&echo->mac, &target->mac, ETH_ALEN) == 0)
                attempt->has_echo = true;
}

static void collect_echoes(Probe *p, bool are_fresh) {
        for (EchoKind kind = 0; kind < _ECHO_MAX; kind++)
                for (unsigned i = 0; i < PACKETS_MAX; i++) {
                        Echo echo;
                        int r = echo_receive(p->echo, kind, &echo);

                        if (r < 0)
                                break;
                        if (r > 0 && are_fresh)
                                accept_echo(p, &echo);
                }
}

static size_t count_echoes(const Probe *p) {
        size_t n = 0;

        for (size_t i = 0; i < p->learned->n_targets; i++)
                n += p->attempts[i].has_echo;
        return n;
}

/* The probe */

void probe_begin(Probe *p) {
        p->began_usec = now_monotonic();
        p->echo_error = 0;
        collect_echoes(p, false);
        for (size_t i = 0; i < p->learned->n_targets; i++) {
                const Address *address = &p->learned->targets[i].address;
                ProbeAttempt *attempt = &p->attempts[i];

                *attempt = (ProbeAttempt){ .fd = -1 };
                int r = address_find_route(address, &attempt->route);
                if (r >= 0)
                        r = start_connection(*address, p->port);
                attempt->was_sent = r >= 0;
                if (r >= 0)
                        attempt->fd = r;
                else
                        attempt->error = -r;
        }
        send_echo_requests(p);
}

/* Returns whether the kernel has answered before that time. */
static bool await_connections(Probe *p, uint64_t end_usec) {
        size_t n = p->learned->n_targets;

        for (;;) {
                struct pollfd events[PROBE_TARGETS_MAX];
                uint64_t now = now_monotonic();

                for (size_t i = 0; i < n; i++)
                        events[i] = (struct pollfd){ .fd = p->attempts[i].fd, .events = POLLOUT };
                (void) poll(events, n, msec_until(end_usec));
                for (size_t i = 0; i < n; i++)
                        if (events[i].revents && collect_connection(&p->attempts[i]))
                                return true;
                if (now >= end_usec)
                        return false;
        }
}

/* The echo requests are repeated at least once: the first may be older than a long reading. */
static bool await_answer(Probe *p, uint64_t end_usec) {
        bool answered;

        do {
                collect_echoes(p, true);
                send_echo_requests(p);
                answered = await_connections(p, now_monotonic() + ECHO_USEC);
        } while (!answered && now_monotonic() < end_usec);
        collect_echoes(p, true);
        if (answered && p->is_learning && count_echoes(p) < p->learned->n_targets) {
                sleep_usec(ECHO_USEC);
                collect_echoes(p, true);
        }
        return answered;
}

static const char *describe_error(int error) {
        if (error == ELOOP)
                return "the address belongs to this host";
        return error == EACCES ? "a firewall or router rejects the connection" : strerror(error);
}

static void describe_silence(const Probe *p, const char *failure, char message[static POWER_MESSAGE_SIZE]) {
        if (*failure)
                (void) snprintf(message, POWER_MESSAGE_SIZE, "Cannot probe the host: %.255s. " PROBE_ADVICE,
                        failure);
        else
                (void) snprintf(message, POWER_MESSAGE_SIZE,
                        "The host does not answer on port %u of %s. " PROBE_ADVICE, p->port, p->names);
}

ProbeResult probe_end(Probe *p, uint64_t duration_usec, char message[static POWER_MESSAGE_SIZE]) {
        bool answered = p->learned->n_targets > 0 && await_answer(p, p->began_usec + duration_usec);
        const char *failure = p->unusable;

        for (size_t i = 0; i < p->learned->n_targets; i++) {
                p->attempts[i].fd = safe_close(p->attempts[i].fd);
                if (p->attempts[i].error != 0)
                        failure = describe_error(p->attempts[i].error);
        }
        if (p->has_too_many)
                failure = "it has too many addresses";
        /* Once stored, a part of the addresses would count as all of them. */
        if (answered && p->is_learning && p->has_too_many) {
                if (!*message)
                        describe_silence(p, failure, message);
                return PROBE_FAILED;
        }
        if (answered) {
                if (p->is_learning)
                        learn_targets(p);
                return PROBE_ANSWERED;
        }
        if (!*message)
                describe_silence(p, failure, message);
        if (count_echoes(p) > 0)
                return PROBE_ECHOED;
        return *failure || p->echo_error != 0 ? PROBE_FAILED : PROBE_SILENT;
}
