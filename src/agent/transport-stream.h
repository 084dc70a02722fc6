/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* TCP and vsock: the guest connects, and sends the packet and its challenge. The host proves on the
 * same connection that it has the key. */

#include "handshake.h"
#include "reply-parser.h"
#include "request.h"

void tcp_request(const RequestSpec *spec, ReplyParser *ret);
void vsock_request(const RequestSpec *spec, ReplyParser *ret);

/* The port that vsock_request() connects to. Without a key, this is a port on which only root of the
 * host can listen, unless the user named another port. */
unsigned vsock_port(const Options *o, bool has_key);

/* Starts a client with new random bytes. */
int stream_start(const RequestSpec *spec, Handshake *ret);

/* Exchanges packet, challenge, proof and answer over a connected socket. */
void stream_session(int fd, const RequestSpec *spec, ReplyParser *ret);

/* Exchanges packet and answer without a key, where the hypervisor guarantees who the host is. */
void stream_session_unsigned(int fd, const RequestSpec *spec, ReplyParser *ret);

/* Sends the response to a host that has proved that it has the key, and reads the answer. */
void stream_finish(int fd, const RequestSpec *spec, const Handshake *c, ReplyParser *ret);
