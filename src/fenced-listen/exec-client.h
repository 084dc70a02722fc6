/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asynchronous client of the executor's private bus (names.h). Open and Report connect on demand. */

#include "address.h"
#include "basic/names.h"
#include "protocol/wire.h"

#include <systemd/sd-event.h>

/* Above these limits, Open and Report fail. Open sessions continue, each with one call at a time. */
enum {
        EXEC_CALLS_MAX = 1024, /* unanswered calls */
        EXEC_REPORTS_MAX = 32, /* unanswered Reports. The audit log may miss part of a flood */
        EXEC_QUEUE_MAX = 1024, /* messages that the executor has not read */
};

typedef struct ExecClient ExecClient;
typedef struct ExecCall ExecCall;

/* A session ends with its connection. Zero: no session. */
typedef struct ExecSession {
        uint64_t connection, id;
} ExecSession;

typedef struct ExecOrigin {
        const char *transport;
        const Address *source; /* of a datagram, else NULL */
        uint32_t ifindex; /* of a datagram */
        /* Of a datagram or a channel's request, else 0. The time limit of Open counts from then. */
        uint64_t arrival_usec;
} ExecOrigin;

/* Each call sets its own fields. They are valid until the handler returns. */
typedef struct ExecAnswer {
        ExecSession session; /* Open */
        int call_fd; /* Open with a datagram: borrowed, for callback_take(). Else -1 */
        /* Prove */
        const uint8_t *response; /* WIRE_MAC_SIZE bytes */
        const uint8_t *challenge; /* WIRE_CHALLENGE_SIZE bytes */
        const void *reply; /* Commit */
        size_t reply_size;
} ExecAnswer;

/* Called once from the event loop, after the call was freed, and never from a function of this header. answer is NULL
 * if the executor refused, failed or disconnected: close without sending anything. */
typedef void (*ExecHandler)(const ExecAnswer *answer, void *userdata);

/* path: the executor's socket. */
int exec_client_new(sd_event *event, const char *path, ExecClient **ret);

/* Handlers of unanswered calls are not called. */
void exec_client_free(ExecClient *c);
DEFINE_CLEANUP(ExecClient *, exec_client_free);

/* These return 0 and set *ret_call, which is valid until the handler is called. Descriptors are
 * duplicated. -ESTALE: the session's connection is gone. -EBUSY, -ENOBUFS: Open or Report is above
 * a limit. -ETIMEDOUT: the request has waited for too long.
 *
 * datagram: WIRE_PACKET_SIZE bytes if the origin has a source, else NULL. With NULL, the executor
 * reads the request from evidence_fd, and the caller must not read from it until the answer. */
int exec_client_open(ExecClient *c, const ExecOrigin *origin, int evidence_fd, const uint8_t *datagram,
        ExecHandler handler, void *userdata, ExecCall **ret_call);
int exec_client_prove(ExecClient *c, const ExecSession *session,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], ExecHandler handler, void *userdata,
        ExecCall **ret_call);
int exec_client_commit(ExecClient *c, const ExecSession *session, int peer_fd, ExecHandler handler,
        void *userdata, ExecCall **ret_call);

/* The handler will not be called. If this was an Open, the session that it opens is aborted. */
void exec_call_cancel(ExecCall *call);

/* Tells the executor why a request was refused. handler may be NULL. */
int exec_client_report(ExecClient *c, RefusalReason reason, const ExecOrigin *origin, int evidence_fd,
        ExecHandler handler, void *userdata, ExecCall **ret_call);

/* Best effort. */
void exec_client_abort(ExecClient *c, const ExecSession *session);

/* The number of unanswered calls, including cancelled calls. */
unsigned exec_client_outstanding(const ExecClient *c);
