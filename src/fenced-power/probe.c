/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "probe.h"
#include "basic/subprocess.h"

#include <linux/errqueue.h>
#include <netdb.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdio.h>

#define GETENT       "/usr/bin/getent"
#define RESOLVE_USEC (3 * USEC_PER_SEC)
#define PROBE_ADVICE \
        "Name an address and a TCP port of that host that no firewall blocks, with --probe=ADDRESS:PORT or Probe="

/* False unless the address is numeric. */
static bool add_target(Probe *p, const char *address) {
        const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                .ai_socktype = SOCK_STREAM };
        struct addrinfo *found;
        char port[16];

        (void) snprintf(port, sizeof(port), "%u", p->port);
        if (getaddrinfo(address, port, &hints, &found) != 0)
                return false;
        if (p->n < PROBE_TARGETS_MAX)
                memcpy(&p->targets[p->n++], found->ai_addr, found->ai_addrlen);
        else
                COPY_STRING(p->unusable, "the host has too many addresses");
        freeaddrinfo(found);
        return true;
}

/* In another process, because getaddrinfo() has no deadline. Its lines look like "10.0.0.2 STREAM kvm2". */
static bool resolve(Probe *p, const char *name, uint64_t deadline_usec) {
        Subprocess getent = { .path = GETENT,
                .argv = (const char *const[]){ GETENT, "--", "ahosts", name, NULL },
                .input = "",
                .deadline_usec = deadline_usec,
                .watch = -1 };
        bool found = false;

        char *rest = subprocess_run(&getent) == 0 ? getent.output : NULL;
        for (char *line; (line = strsep(&rest, "\n"));)
                if (strstr(line, " STREAM") && add_target(p, strsep(&line, " ")))
                        found = true;
        subprocess_done(&getent);
        return found;
}

void probe_init(Probe *p, const char (*names)[POWER_NAME_SIZE], size_t n_names, unsigned port) {
        uint64_t deadline_usec = now_monotonic() + RESOLVE_USEC;

        *p = (Probe){ .port = port };
        for (size_t i = 0; i < n_names; i++) {
                size_t used = strlen(p->names);

                if (!names[i][0])
                        continue;
                (void) snprintf(
                        p->names + used, sizeof(p->names) - used, "%s%s", used > 0 ? ", " : "", names[i]);
                if (!add_target(p, names[i]) && !resolve(p, names[i], deadline_usec))
                        (void) snprintf(p->unusable, sizeof(p->unusable), "the name %s cannot be resolved",
                                names[i]);
        }
        if (!p->names[0])
                COPY_STRING(p->unusable, "no address of the host is known");
}

/* Such a connection is answered whatever the other host does. */
static bool leads_to_this_host(int fd, const ProbeAddress *target) {
        ProbeAddress source = {};

        if (getsockname(fd, &source.any, &(socklen_t){ sizeof(source) }) < 0)
                return false;
        if (target->any.sa_family == AF_INET)
                return source.ipv4.sin_addr.s_addr == target->ipv4.sin_addr.s_addr;
        return memcmp(&source.ipv6.sin6_addr, &target->ipv6.sin6_addr, sizeof(struct in6_addr)) == 0;
}

static int start_connection(const ProbeAddress *target) {
        _cleanup_close_ int fd =
                socket(target->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        bool is_ipv4 = target->any.sa_family == AF_INET;

        if (fd < 0 || setsockopt(fd, is_ipv4 ? SOL_IP : SOL_IPV6, is_ipv4 ? IP_RECVERR : IPV6_RECVERR,
                              &(int){ 1 }, sizeof(int)) < 0)
                return -errno;
        if (connect(fd, &target->any, sizeof(*target)) < 0 && errno != EINPROGRESS)
                return -errno;
        return leads_to_this_host(fd, target) ? -ELOOP : TAKE(fd, -1);
}

void probe_begin(Probe *p) {
        p->began_usec = now_monotonic();
        for (size_t i = 0; i < p->n; i++) {
                int fd = start_connection(&p->targets[i]);

                p->fds[i] = fd < 0 ? -1 : fd;
                p->errors[i] = fd < 0 ? -fd : 0;
        }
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
static bool collect(Probe *p, size_t i) {
        _cleanup_close_ int fd = TAKE(p->fds[i], -1);
        int error = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) }) < 0)
                error = errno;
        if (error == 0 || error == ECONNREFUSED || error == ECONNRESET || error == EPIPE)
                return true;
        if (error == EHOSTUNREACH)
                p->errors[i] = was_rejected(fd) ? EACCES : 0;
        else if (error != ETIMEDOUT)
                p->errors[i] = error;
        return false;
}

static bool await_answer(Probe *p, uint64_t end_usec) {
        for (;;) {
                struct pollfd events[PROBE_TARGETS_MAX];
                uint64_t now = now_monotonic();

                for (size_t i = 0; i < p->n; i++)
                        events[i] = (struct pollfd){ .fd = p->fds[i], .events = POLLOUT };
                (void) poll(events, p->n, now < end_usec ? (int) ((end_usec - now) / USEC_PER_MSEC) + 1 : 0);
                for (size_t i = 0; i < p->n; i++)
                        if (events[i].revents && collect(p, i))
                                return true;
                if (now >= end_usec)
                        return false;
        }
}

static const char *describe_error(int error) {
        if (error == ELOOP)
                return "the address belongs to this host";
        return error == EACCES ? "a firewall or router rejects the connection" : strerror(error);
}

ProbeResult probe_end(Probe *p, uint64_t duration_usec, char message[static POWER_MESSAGE_SIZE]) {
        bool answered = p->n > 0 && await_answer(p, p->began_usec + duration_usec);
        const char *failure = p->unusable;

        for (size_t i = 0; i < p->n; i++) {
                p->fds[i] = safe_close(p->fds[i]);
                if (p->errors[i] != 0)
                        failure = describe_error(p->errors[i]);
        }
        if (answered)
                return PROBE_ANSWERED;
        if (!*message && *failure)
                (void) snprintf(message, POWER_MESSAGE_SIZE, "Cannot probe the host: %.255s. " PROBE_ADVICE,
                        failure);
        else if (!*message)
                (void) snprintf(message, POWER_MESSAGE_SIZE,
                        "The host does not answer on port %u of %s. " PROBE_ADVICE, p->port, p->names);
        return *failure ? PROBE_FAILED : PROBE_SILENT;
}
