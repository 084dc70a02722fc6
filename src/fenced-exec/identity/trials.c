/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/trials.h"
#include "identity/callback-client.h"
#include "ipc/callback-protocol.h"
#include "protocol/auth.h"

#include <sys/socket.h>

static void stop_waiting(Trial *trial) {
        if (TAKE(trial->awaits_callback, false))
                (void) safe_close(trial->callback_fd);
}

void trials_done(Trials *all) {
        for (size_t i = 0; i < TRIALS_MAX; i++)
                stop_waiting(&all->list[i]);
}

static Trial *find_trial(Trials *all, uint64_t token) {
        for (size_t i = 0; token != 0 && i < TRIALS_MAX; i++)
                if (all->list[i].token == token)
                        return &all->list[i];
        return NULL;
}

int trials_begin(Trials *all, uint64_t *ret_token) {
        Trial *trial = &all->list[all->next];
        uint64_t token;
        int r = random_bytes(&token, sizeof(token));

        if (r < 0)
                return r;
        stop_waiting(trial);
        *trial = (Trial){ .token = token | 1 };
        all->next = (all->next + 1) % TRIALS_MAX;
        *ret_token = trial->token;
        return 0;
}

static void read_callback_reply(Trial *trial) {
        CallbackReply reply;
        int r = ipc_recv(trial->callback_fd, IPC_CALLBACK_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);

        if (r == -EAGAIN)
                return;
        if (r >= 0)
                trial->stages |= TRIAL_STAGE_CALLBACK;
        stop_waiting(trial);
}

int trials_get(Trials *all, uint64_t token) {
        Trial *trial = find_trial(all, token);

        if (!trial)
                return -ESRCH;
        if (trial->awaits_callback)
                read_callback_reply(trial);
        return (int) trial->stages;
}

static void try_callback(Trial *trial, const char *callback) {
        if (trial->awaits_callback || trial->stages & TRIAL_STAGE_CALLBACK)
                return;
        trial->callback_fd =
                callback_request(callback, &(Requester){ .family = AF_INET }, CALLBACK_PORT_NONE, 0);
        trial->awaits_callback = trial->callback_fd >= 0;
}

static int decode(RequestFormat format, const uint8_t *bytes, Request *ret) {
        if (format == FORMAT_FRAME)
                return wire_decode_serial(bytes, ret);
        return wire_decode_packet(bytes, format == FORMAT_MULTICAST ? WIRE_MULTICAST : WIRE_STREAM, ret);
}

bool trials_take(Trials *all, RequestFormat format, const uint8_t *bytes, const char *callback) {
        static const TrialStage stages[_FORMAT_MAX] = {
                [FORMAT_FRAME] = TRIAL_STAGE_CHANNEL,
                [FORMAT_STREAM] = TRIAL_STAGE_TCP,
                [FORMAT_MULTICAST] = TRIAL_STAGE_MULTICAST,
        };
        Request request;
        uint64_t token;

        if (decode(format, bytes, &request) < 0 || !trial_read_token(&request, &token))
                return false;
        Trial *trial = find_trial(all, token);
        if (!trial)
                return true;
        trial->stages |= stages[format];
        if (format == FORMAT_MULTICAST)
                try_callback(trial, callback);
        return true;
}
