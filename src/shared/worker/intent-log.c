/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "intent-log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The file may be truncated, or from another version. Checks that its strings are terminated. */
static bool is_valid(const IntentRecord *b, ssize_t size) {
        const FenceRequest *o = &b->request;

        return size == sizeof(*b) &&
               memcmp(b->version, INTENT_LOG_VERSION, sizeof(INTENT_LOG_VERSION)) == 0 &&
               b->phase <= INTENT_COMPLETED && o->action < _ACTION_MAX &&
               memchr(b->uri, '\0', sizeof(b->uri)) && memchr(o->uuid, '\0', sizeof(o->uuid)) &&
               memchr(o->name, '\0', sizeof(o->name)) && memchr(b->labels, '\0', sizeof(b->labels)) &&
               memchr(b->proof, '\0', sizeof(b->proof));
}

void intent_log_read(int fd, IntentRecord *ret) {
        IntentRecord b = {};

        *ret = is_valid(&b, pread(fd, &b, sizeof(b), 0)) ? b : (IntentRecord){};
}

void intent_log_peek(const char *directory, const char *uuid, IntentRecord *ret) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, uuid);
        _cleanup_close_ int fd = wire_is_uuid(uuid) ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
        intent_log_read(fd, ret);
}

bool intent_log_is_killing_for(const char *directory, const char *uuid, const FenceRequest *request) {
        IntentRecord b;

        intent_log_peek(directory, uuid, &b);
        return b.phase == INTENT_KILL && memcmp(b.request.idempotency_key, request->idempotency_key,
                                                 sizeof(request->idempotency_key)) == 0;
}

RequesterState intent_log_requester_state(const char *directory, const FenceRequest *request) {
        const char *uuid = requester_uuid(&request->requester);
        IntentRecord b;

        if (strcasecmp(uuid, request->uuid) == 0)
                return REQUESTER_ALIVE;
        intent_log_peek(directory, uuid, &b);
        return b.dead_usec > request->received_usec ? REQUESTER_FENCED
               : b.phase == INTENT_KILL             ? REQUESTER_BEING_FENCED
                                                    : REQUESTER_ALIVE;
}
