/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A child process that plays the executor, and a guest's socket. The target of a request tells the
 * executor what to do:
 *
 *   refuse, duplicate  Open is refused with this error
 *   mute-open          Open is not answered
 *   slow-open          Open is answered when another Open comes
 *   short-proof        Prove answers with one byte too few
 *   empty-reply        Commit answers without a byte
 *   hang               Commit is not answered
 *   die                Commit ends the connection
 *   list               Commit answers with FAKE_LIST_SIZE bytes
 *   anything else      Commit answers with one zero byte
 *
 * A captured frame of a channel gets the captured reply. Another frame gets the magic and the first
 * byte of its seqno, or FAKE_LIST_SIZE bytes for "list".
 *
 * Prove expects and sends the bytes of exchange-tcp-status.json. Other bytes cause the event
 * FAKE_WRONG. Every call is an event, in order. Sessions are numbered from 1 on each connection. */

#include "basic/base.h"
#include "listener.h"
#include "protocol/wire.h"

#include <netinet/in.h>
#include <sys/types.h>

enum {
        FAKE_CONNECTED = 'c',
        FAKE_OPEN = 'O',
        FAKE_PROVE = 'P',
        FAKE_COMMIT = 'C',
        FAKE_ABORT = 'A',
        FAKE_REPORT = 'R', /* followed by '0' + reason */
        FAKE_WRONG = 'W',
        FAKE_LIST_SIZE = 1 + 5000 * WIRE_RECORD_SIZE + WIRE_RECORD_SIZE + 1,
};

typedef struct FakeExecutor {
        pid_t pid;
        int events; /* read end of a pipe */
        char path[108]; /* of its socket */
} FakeExecutor;

/* Listens on `path` when this returns. */
void fake_executor_start(FakeExecutor *f, const char *path);
void fake_executor_stop(FakeExecutor *f);

/* Waits for the next event. */
char fake_executor_next(FakeExecutor *f);

/* Waits for the next event, which must be this one. */
void fake_executor_expect(FakeExecutor *f, char event);

/* Fails if there is an event. */
void fake_executor_expect_nothing(FakeExecutor *f);

/* The exchange of exchange-tcp-status.json. */
extern const struct VectorHandshake *fake_handshake(void);

/* A canonical request for a target: status, or list for "". */
void fake_packet(const char *target, WireKind kind, const uint8_t address[4], uint16_t port,
        uint8_t ret[static WIRE_PACKET_SIZE]);

/* The same for a channel: status, or null for "". `number` is the first byte of its seqno. */
void fake_frame(const char *target, uint8_t number, uint8_t ret[static WIRE_SERIAL_SIZE]);

/* A guest's blocking socket. A wait that takes too long ends the test. */
int guest_connect(const struct sockaddr_in *to);
int guest_connect_local(const char *path);
void guest_send(int fd, const void *bytes, size_t n);
void guest_expect(int fd, const void *bytes, size_t n);
/* Expects end of file or a reset, without a byte before. */
void guest_expect_end(int fd);
/* Reads until end of file. Returns the number of bytes. */
size_t guest_read_all(int fd);
/* In a child: runs a listener, and exits with the result of its loop. */
void listener_serve(ListenerOptions *o);
void fence_by_channel(int fd);
