/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/requester.h"
#include "basic/socket-address.h"
#include "policy/policy-data.h"

#include <arpa/inet.h>
#include <stdio.h>

int requester_from_address(const void *bytes, size_t size, Requester *r) {
        static const uint8_t mapped[12] = { [10] = 0xff, [11] = 0xff }; /* ::ffff:0.0.0.0/96 */
        bool is_mapped = size == 16 && memcmp(bytes, mapped, sizeof(mapped)) == 0;

        if (size != 4 && size != 16)
                return -EINVAL;
        memset(r->address, 0, sizeof(r->address));
        memcpy(r->address, is_mapped ? (const uint8_t *) bytes + 12 : bytes, is_mapped ? 4 : size);
        r->family = size == 4 || is_mapped ? AF_INET : AF_INET6;
        return inet_ntop(r->family, r->address, r->source, sizeof(r->source)) ? 0 : -errno;
}

static void set_cid(Requester *r, uint32_t cid) {
        r->family = AF_VSOCK;
        r->cid = cid;
        (void) snprintf(r->source, sizeof(r->source), "cid:%u", cid);
}

int requester_from_sockaddr(const struct sockaddr *address, socklen_t size, Requester *r) {
        SocketAddress a = {}; /* a copy, because the caller's bytes may not be aligned for their family */

        if (size < sizeof(address->sa_family))
                return -EINVAL;
        memcpy(&a, address, size < sizeof(a) ? size : sizeof(a));
        switch (a.any.sa_family) {
        case AF_INET:
                return size < sizeof(a.ipv4) ? -EINVAL : requester_from_address(&a.ipv4.sin_addr, 4, r);
        case AF_INET6:
                if (size < sizeof(a.ipv6))
                        return -EINVAL;
                if (a.ipv6.sin6_scope_id != 0)
                        r->interface = a.ipv6.sin6_scope_id;
                return requester_from_address(&a.ipv6.sin6_addr, 16, r);
        case AF_VSOCK:
                if (size < sizeof(a.vsock))
                        return -EINVAL;
                set_cid(r, a.vsock.svm_cid);
                return 0;
        default:
                return -EAFNOSUPPORT;
        }
}

int requester_from_peer(int fd, Requester *r) {
        SocketAddress peer = {};
        socklen_t size = sizeof(peer), size_type = sizeof(int);
        int type = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size_type) < 0)
                return errno == ENOTSOCK ? -EPROTOTYPE : -errno;
        if (type != SOCK_STREAM)
                return -EPROTOTYPE;
        if (getpeername(fd, &peer.any, &size) < 0)
                return -errno;
        return requester_from_sockaddr(&peer.any, size, r);
}

void requester_set_domain(Requester *r, const char *name, const char *uuid, const char *labels) {
        COPY_STRING(r->uuid, uuid);
        COPY_STRING(r->name, strlen(name) < sizeof(r->name) ? name : "");
        COPY_STRING(r->labels, labels);
}

bool requester_is_link_local(const Requester *r) {
        return r->family == AF_INET6 && r->address[0] == 0xfe && (r->address[1] & 0xc0) == 0x80;
}

bool requester_same_address(const Requester *a, const Requester *b) {
        if (a->family != b->family)
                return false;
        switch (a->family) {
        case AF_INET:
                return memcmp(a->address, b->address, 4) == 0;
        case AF_INET6:
                return memcmp(a->address, b->address, 16) == 0;
        case AF_VSOCK:
                return a->cid == b->cid;
        default:
                return false;
        }
}

/* NULL, or why the word is refused. */
static const char *take_word(const char *word, Requester *r) {
        uint8_t address[16];
        uint32_t cid;

        if (strncmp(word, "key:", 4) == 0) {
                if (*r->key || !wire_target_is_valid(word + 4))
                        return "specify key:NAME once, with a name of 1 to 63 bytes";
                COPY_STRING(r->key, word + 4);
        } else if (strncmp(word, "cid:", 4) == 0) {
                if (r->family != AF_UNSPEC || !policy_parse_cid(word + 4, &cid))
                        return "specify one cid:N or one address; guest CIDs start at 3";
                set_cid(r, cid);
        } else if (wire_is_uuid(word)) {
                if (*r->uuid)
                        return "specify one UUID, of the requester's own domain";
                policy_uuid_text(word, r->uuid);
        } else {
                bool is_v4 = inet_pton(AF_INET, word, address) == 1;

                if (r->family != AF_UNSPEC || (!is_v4 && inet_pton(AF_INET6, word, address) != 1))
                        return "specify key:NAME, one address or cid:N, and the UUID of the requester's domain";
                (void) requester_from_address(address, is_v4 ? 4 : 16, r);
        }
        return NULL;
}

int requester_parse(const char *words, Requester *ret, const char **reason) {
        _cleanup_free_ char *copy = strdup(words);
        Requester r = {};
        char *save = NULL;

        if (!copy)
                return -ENOMEM;
        for (char *word = strtok_r(copy, " \t", &save); word; word = strtok_r(NULL, " \t", &save)) {
                *reason = take_word(word, &r);
                if (*reason)
                        return -EINVAL;
        }
        if (!*r.source)
                COPY_STRING(r.source, r.uuid);
        *ret = r;
        return 0;
}
