/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Serial transport: a tty, a virtio port, or a TCP connection that terminates in the hypervisor (VM channel). It is not
 * authenticated, because the hypervisor controls what is at the other end. */

#include "reply-parser.h"
#include "request.h"

#include <sys/types.h>

/* Cancels a pending request from a child process, even if the agent is killed while it waits for the reply. Pacemaker
 * sends SIGKILL to the process group of an agent that times out, so the child has its own group. */

typedef struct CancelOnExit {
        void (*cancel)(void *userdata);
        void *userdata;
        pid_t child; /* negative: no child, so this process has to call cancel() */
        int fd; /* pipe to the child, which sees EOF when this process exits */
} CancelOnExit;

/* cancel() runs at most once, in this process or the child. It must return soon and use no inherited descriptor but `fd`,
 * which may be negative. */
void cancel_on_exit_setup(CancelOnExit *helper, int fd, void (*cancel)(void *userdata), void *userdata);

/* If `needed`, waits until cancel() has run. Otherwise returns at once. */
void cancel_on_exit_finish(CancelOnExit *helper, bool needed);

/* --- sessions --- */

/* The part of the timeout that is reserved for cancelling the request. fence-virt hosts acknowledge within 100 ms. */
uint64_t serial_cancel_usec(uint64_t deadline);

int serial_make_frame(const RequestSpec *spec, uint8_t ret[static WIRE_SERIAL_SIZE]);

typedef struct Cancellation {
        const RequestSpec *spec;
        int fd; /* negative: the device was released, and is opened again */
        uint64_t limit_usec;
} Cancellation;

/* Cancels the request of a Cancellation within its limit. For cancel_on_exit_setup(). */
void serial_cancel(void *cancellation);

/* If ret->may_be_pending, the host is told so. */
void device_request(const RequestSpec *spec, ReplyParser *ret);
void channel_request(const RequestSpec *spec, ReplyParser *ret);

/* Runs one session on `fd`, which stays open. Retransmits after a reconnect, or after `retransmit_usec` without
 * input. */
void serial_session(int fd, const RequestSpec *spec, uint64_t retransmit_usec, ReplyParser *ret);

/* Returns true if a host replies to "null" on the device before the deadline. Otherwise restores the tty settings. */
bool device_answers(const RequestSpec *spec);
