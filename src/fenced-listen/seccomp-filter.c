/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "seccomp-filter.h"
#include "base.h"

#include <asm/sockios.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

/* Arguments have 64 bits. The system calls below use the lower half. */
#define LOWER_HALF  (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? sizeof(uint32_t) : 0)
#define ARGUMENT(n) (offsetof(struct seccomp_data, args) + (n) * sizeof(uint64_t) + LOWER_HALF)

/* yes, no: the number of lines to skip. */
#define LOAD(offset)        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
#define EQUALS(k, yes, no)  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, k, yes, no)
#define HAS_BIT(k, yes, no) BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, k, yes, no)
#define SKIP(n)             BPF_STMT(BPF_JMP | BPF_JA, n)
#define RETURN(k)           BPF_STMT(BPF_RET | BPF_K, k)
#define ALLOW               RETURN(SECCOMP_RET_ALLOW)
#define FORBID              RETURN(SECCOMP_RET_ERRNO | EPERM)

/* Adds a filter. SystemCallArchitectures= refuses other architectures. Where socketcall() exists,
 * it bypasses this filter and RestrictAddressFamilies=. */
static int install(struct sock_filter *lines, size_t n) {
        const struct sock_fprog program = { (unsigned short) n, lines };

        /* systemd has done this already, and then it fails here. */
        (void) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) < 0 ? -errno : 0;
}

int confine_connections(void) {
        struct sock_filter lines[] = {
                LOAD(offsetof(struct seccomp_data, nr)),
                EQUALS(__NR_connect, 3, 0),
                EQUALS(__NR_sendmsg, 4, 0),
                EQUALS(__NR_sendto, 5, 0),
                EQUALS(__NR_sendmmsg, 4, 7),
                /* connect(fd, address, size) */
                LOAD(ARGUMENT(2)),
                EQUALS(CONFINED_ADDRESS_SIZE, 5, 4),
                /* sendmsg(fd, message, flags) */
                LOAD(ARGUMENT(2)),
                SKIP(1),
                /* sendto(fd, bytes, n, flags, ...), sendmmsg(fd, messages, n, flags) */
                LOAD(ARGUMENT(3)),
                HAS_BIT(MSG_FASTOPEN, 0, 1), /* connects */
                FORBID,
                ALLOW,
        };

        return chdir(EXEC_SOCKET_DIR) < 0 ? -errno : install(lines, ELEMENTSOF(lines));
}

#define OPTION(level, name) ((unsigned) (level) << 16 | (name))

/* With SO_LINGER, a listener could make the executor or systemd wait in close(). Other options,
 * such as a packet filter, would stay on systemd's sockets and affect the next listener. */
static int confine_setsockopt(void) {
        static const unsigned options[] = {
                OPTION(SOL_SOCKET, SO_PASSCRED), /* sd-bus */
                OPTION(SOL_SOCKET, SO_PEEK_OFF),
                OPTION(SOL_SOCKET, SO_RCVLOWAT),
                OPTION(SOL_NETLINK, NETLINK_NO_ENOBUFS),
                OPTION(IPPROTO_TCP, TCP_NODELAY),
                OPTION(IPPROTO_IP, IP_ADD_MEMBERSHIP),
                OPTION(IPPROTO_IP, IP_DROP_MEMBERSHIP),
                OPTION(IPPROTO_IP, IP_MULTICAST_ALL),
                OPTION(IPPROTO_IP, IP_PKTINFO),
                OPTION(IPPROTO_IPV6, IPV6_JOIN_GROUP),
                OPTION(IPPROTO_IPV6, IPV6_LEAVE_GROUP),
                OPTION(IPPROTO_IPV6, IPV6_MULTICAST_ALL),
                OPTION(IPPROTO_IPV6, IPV6_RECVPKTINFO),
        };
        enum { N = ELEMENTSOF(options), FIRST = 8 };
        struct sock_filter lines[FIRST + N + 2] = {
                LOAD(offsetof(struct seccomp_data, nr)),
                EQUALS(__NR_setsockopt, 1, 0),
                ALLOW,
                /* setsockopt(fd, level, name, ...) */
                LOAD(ARGUMENT(1)),
                BPF_STMT(BPF_ALU | BPF_LSH | BPF_K, 16),
                BPF_STMT(BPF_MISC | BPF_TAX, 0),
                LOAD(ARGUMENT(2)),
                BPF_STMT(BPF_ALU | BPF_OR | BPF_X, 0),
        };

        for (size_t i = 0; i < N; i++)
                lines[FIRST + i] = (struct sock_filter) EQUALS(options[i], (uint8_t) (N - i), 0);
        lines[FIRST + N] = (struct sock_filter) FORBID;
        lines[FIRST + N + 1] = (struct sock_filter) ALLOW;
        return install(lines, ELEMENTSOF(lines));
}

/* A process that owns a descriptor gets signals from it, even where kill() is forbidden. */
static int confine_signals(void) {
        struct sock_filter lines[] = {
                LOAD(offsetof(struct seccomp_data, nr)),
                EQUALS(__NR_fcntl, 3, 0),
                EQUALS(__NR_ioctl, 5, 0),
                EQUALS(__NR_prlimit64, 7, 0),
                ALLOW,
                /* fcntl(fd, command, ...) */
                LOAD(ARGUMENT(1)),
                EQUALS(F_SETOWN, 7, 0),
                EQUALS(F_SETOWN_EX, 6, 5),
                /* ioctl(fd, request, ...) */
                LOAD(ARGUMENT(1)),
                EQUALS(FIOSETOWN, 4, 0),
                EQUALS(SIOCSPGRP, 3, 2),
                /* prlimit(pid, ...): 0 is this process */
                LOAD(ARGUMENT(0)),
                EQUALS(0, 0, 1),
                ALLOW,
                FORBID,
        };

        return install(lines, ELEMENTSOF(lines));
}

int confine_options(void) {
        int r = confine_signals();

        return r < 0 ? r : confine_setsockopt();
}
