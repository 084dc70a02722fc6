/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* TCP and vsock transports: request, handshake and reply use one connection, which the guest opens. */

#include "handshake.h"
#include "reply-parser.h"
#include "request.h"

void tcp_request(const RequestSpec *spec, ReplyParser *ret);
void vsock_request(const RequestSpec *spec, ReplyParser *ret);

/* Without a key, the default is a privileged port, on which only root on the host can listen. */
unsigned vsock_port(const Options *o, bool has_key);

/* Starts a handshake with a new nonce. */
int stream_start(const RequestSpec *spec, GuestHandshake *ret);

/* Call it after sending the packet, so that it runs while the host works. Returns false after failing *rp. */
bool stream_derive_keys(const RequestSpec *spec, ReplyParser *rp);

/* Exchanges request, handshake and reply over a connected socket. */
void stream_session(int fd, const RequestSpec *spec, ReplyParser *ret);

/* The same without a handshake, for use where the hypervisor guarantees the host's identity. */
void stream_session_unsigned(int fd, const RequestSpec *spec, ReplyParser *ret);

/* Sends our challenge response to an authenticated host, and reads the reply. */
void stream_finish(int fd, const RequestSpec *spec, const GuestHandshake *handshake, ReplyParser *ret);
