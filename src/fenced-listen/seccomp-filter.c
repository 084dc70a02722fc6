/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "seccomp-filter.h"

#include <asm/sockios.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <malloc.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#define DENY SCMP_ACT_ERRNO(EPERM)

/* The kernel ignores the upper 32 bits of an int argument, so the comparison must ignore them too. */
#define INT_IS(arg, value)  arg, SCMP_CMP_MASKED_EQ, UINT32_MAX, value
#define LACKS(arg, flag)    arg, SCMP_CMP_MASKED_EQ, flag, 0
#define OPTION(level, name) SCMP_SYS(setsockopt), 2, .args = { { INT_IS(1, level) }, { INT_IS(2, name) } }

/* The range of system call numbers. It does not start at 0 on MIPS and x32. */
enum { SYSCALL_FIRST = SCMP_SYS(read) & ~0xff, SYSCALL_COUNT = 1024 };

typedef struct SyscallRule {
        int syscall;
        unsigned n_args;
        struct scmp_arg_cmp args[2];
} SyscallRule;

/* The owner of a file descriptor receives signals from it, even where kill() is denied. */
static const SyscallRule denied[] = {
        { SCMP_SYS(fcntl), 1, { { INT_IS(1, F_SETOWN) } } },
        { SCMP_SYS(fcntl), 1, { { INT_IS(1, F_SETOWN_EX) } } },
        { SCMP_SYS(ioctl), 1, { { INT_IS(1, FIOSETOWN) } } },
        { SCMP_SYS(ioctl), 1, { { INT_IS(1, SIOCSPGRP) } } },
};

/* These system calls are denied with any other arguments. */
enum { N_CONNECT_RULES = 4 };
static const SyscallRule allowed[] = {
        /* The first N_CONNECT_RULES. MSG_FASTOPEN connects implicitly. */
        { SCMP_SYS(connect), 1, { { INT_IS(2, EXEC_ADDRESS_SIZE) } } },
        { SCMP_SYS(sendmsg), 1, { { LACKS(2, MSG_FASTOPEN) } } },
        { SCMP_SYS(sendmmsg), 1, { { LACKS(3, MSG_FASTOPEN) } } },
        { SCMP_SYS(sendto), 1, { { LACKS(3, MSG_FASTOPEN) } } },
        { SCMP_SYS(prlimit64), 1, { { INT_IS(0, 0) } } }, /* this process */
        /* With SO_LINGER, a listener could block the executor or systemd in close(). Other options, such as a
         * packet filter, would persist on systemd's sockets and affect the next listener. */
        { OPTION(SOL_SOCKET, SO_PASSCRED) }, /* sd-bus */
        { OPTION(SOL_SOCKET, SO_PEEK_OFF) },
        { OPTION(SOL_SOCKET, SO_RCVLOWAT) },
        { OPTION(SOL_SOCKET, SO_TIMESTAMP) },
        { OPTION(SOL_NETLINK, NETLINK_NO_ENOBUFS) },
        { OPTION(IPPROTO_TCP, TCP_NODELAY) },
        { OPTION(IPPROTO_IP, IP_ADD_MEMBERSHIP) },
        { OPTION(IPPROTO_IP, IP_DROP_MEMBERSHIP) },
        { OPTION(IPPROTO_IP, IP_MULTICAST_ALL) },
        { OPTION(IPPROTO_IP, IP_PKTINFO) },
        { OPTION(IPPROTO_IPV6, IPV6_JOIN_GROUP) },
        { OPTION(IPPROTO_IPV6, IPV6_LEAVE_GROUP) },
        { OPTION(IPPROTO_IPV6, IPV6_MULTICAST_ALL) },
        { OPTION(IPPROTO_IPV6, IPV6_RECVPKTINFO) },
};

/* libseccomp has no masked "not equal", so an allow list needs DENY as the default and a rule for every other system
 * call. That includes socketcall() where it exists: libc may use it, and its arguments cannot be inspected, so it
 * bypasses this filter just as it bypasses RestrictAddressFamilies=. libseccomp inserts faster in descending order. */
static int allow_others(scmp_filter_ctx ctx, const SyscallRule *rules, size_t n) {
        int r = 0;

        for (int nr = SYSCALL_FIRST + SYSCALL_COUNT - 1; nr >= SYSCALL_FIRST && r >= 0; nr--) {
                bool listed = false;

                for (size_t i = 0; i < n; i++)
                        listed |= rules[i].syscall == nr;
                if (!listed)
                        r = seccomp_rule_add(ctx, SCMP_ACT_ALLOW, nr, 0);
        }
        return r;
}

static int load_filter(uint32_t action, const SyscallRule *rules, size_t n) {
        scmp_filter_ctx ctx = seccomp_init(action == DENY ? SCMP_ACT_ALLOW : DENY);
        int r = ctx ? seccomp_attr_set(ctx, SCMP_FLTATR_ACT_BADARCH, DENY) : -ENOMEM;

        if (r >= 0)
                r = seccomp_attr_set(ctx, SCMP_FLTATR_CTL_NNP, 0); /* see seccomp_filter_install() */
        if (r >= 0)
                r = seccomp_attr_set(ctx, SCMP_FLTATR_API_SYSRAWRC, 1); /* errno instead of ECANCELED */
        for (size_t i = 0; i < n && r >= 0; i++)
                r = seccomp_rule_add_array(ctx, action, rules[i].syscall, rules[i].n_args, rules[i].args);
        /* By default they come last, after a comparison with every other number. The kernel caches only the verdicts of those others. */
        for (size_t i = 0; i < n && r >= 0; i++)
                (void) seccomp_syscall_priority(ctx, rules[i].syscall, 1);
        if (r >= 0 && action != DENY)
                r = allow_others(ctx, rules, n);
        if (r >= 0)
                r = seccomp_load(ctx);
        seccomp_release(ctx);
        (void) malloc_trim(0); /* otherwise 1 MB of freed heap stays resident in every listener */
        return r;
}

int seccomp_filter_install(bool keep_connect) {
        size_t skip = keep_connect ? N_CONNECT_RULES : 0;
        int r;

        if (!keep_connect && chdir(EXEC_SOCKET_DIR) < 0)
                return -errno;
        /* The units set NoNewPrivileges= and deny prctl(). seccomp_load() would treat that failure as fatal. */
        (void) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        r = load_filter(DENY, denied, ELEMENTSOF(denied));
        return r < 0 ? r : load_filter(SCMP_ACT_ALLOW, allowed + skip, ELEMENTSOF(allowed) - skip);
}
