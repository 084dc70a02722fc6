/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Fills in a Requester (fence-request.h). Each function changes only the fields that its comment names. */

#include "audit/fence-request.h"

#include <sys/socket.h>

/* Queries the peer of a connected AF_INET, AF_INET6 or AF_VSOCK stream socket. Sets family and source, address or cid,
 * and the interface of an IPv6 link-local address. An IPv4 peer of an IPv6 socket is AF_INET. -EPROTOTYPE if fd is not
 * a stream socket, -EAFNOSUPPORT for other families. */
int requester_from_peer(int fd, Requester *r);

/* The same for a known address. -EINVAL if it is too short for its family. */
int requester_from_sockaddr(const struct sockaddr *address, socklen_t size, Requester *r);

/* The same for the 4 or 16 bytes of an address. -EINVAL for any other size. */
int requester_from_address(const void *bytes, size_t size, Requester *r);

/* Call this only with a verified domain: the requester gets that domain's rights. */
void requester_set_domain(Requester *r, const char *name, const char *uuid, const char *labels);

/* Link-local addresses mean nothing without their interface. */
[[nodiscard]] bool requester_is_link_local(const Requester *r);

/* False if either address is unknown. */
[[nodiscard]] bool requester_same_address(const Requester *a, const Requester *b);

/* Parses a requester in the syntax of Sources=, for policy queries only, never for a real request. Accepts at most one
 * key:NAME, one address or cid:N, and one UUID, which counts as a verified domain without an address. Sets *reason with -EINVAL. */
int requester_parse(const char *words, Requester *ret, const char **reason);
