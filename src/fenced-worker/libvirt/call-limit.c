/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/call-limit.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

/* The signal is repeated, for a caller that connects again. */
#define AGAIN_USEC (100 * USEC_PER_MSEC)

/* A worker has a few dozen, and gets the lowest numbers. */
enum { DESCRIPTORS_MAX = 256 };

/* Global, like the timer and its handler. */
static uint64_t limit_usec, limit_end_usec; /* 0: no limit */
static volatile sig_atomic_t is_exceeded;

static bool leads_to_libvirt(int fd) {
        struct sockaddr_un peer = {};
        socklen_t size = sizeof(peer) - 1;

        return getpeername(fd, (void *) &peer, &size) >= 0 && peer.sun_family == AF_UNIX &&
               strstr(peer.sun_path, "/run/libvirt/");
}

void call_limit_exceed(void) {
        is_exceeded = true;
        for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
                if (leads_to_libvirt(fd))
                        (void) shutdown(fd, SHUT_RDWR);
}

static void on_alarm(int number) {
        int saved_errno = errno;

        call_limit_exceed();
        errno = saved_errno;
}

static void set_timer(uint64_t usec) {
        const struct itimerval timer = { .it_interval.tv_usec = usec > 0 ? AGAIN_USEC : 0,
                .it_value = { (time_t) (usec / USEC_PER_SEC), (suseconds_t) (usec % USEC_PER_SEC) } };

        (void) setitimer(ITIMER_REAL, &timer, NULL);
}

uint64_t call_limit_deadline(void) {
        uint64_t now = now_monotonic();

        if (limit_usec == 0)
                return UINT64_MAX;
        if (is_exceeded || now >= limit_end_usec)
                return now;
        return limit_usec < limit_end_usec - now ? now + limit_usec : limit_end_usec;
}

void call_limit_renew(void) {
        if (limit_usec == 0)
                return;
        uint64_t deadline_usec = call_limit_deadline(), now = now_monotonic();
        set_timer(deadline_usec > now ? deadline_usec - now : 1);
}

void call_limit_pause(void) {
        if (limit_usec > 0)
                set_timer(0);
}

/* Without SA_RESTART, so that a connect() to a full backlog ends too. */
void call_limit_begin(uint64_t usec, uint64_t end_usec) {
        (void) sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
        limit_usec = usec;
        limit_end_usec = end_usec;
        call_limit_renew();
}

void call_limit_end(void) {
        call_limit_pause();
        limit_usec = 0;
}

bool call_limit_is_exceeded(void) {
        return is_exceeded;
}

void call_limit_forget(void) {
        is_exceeded = false;
}
