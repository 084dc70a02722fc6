/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/origin.h"
#include "names.h"
#include "wire.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

static const struct {
        const char *name;
        int type, family; /* AF_INET includes AF_INET6 */
        RequestFormat format;
} transports[] = {
        { "multicast", SOCK_DGRAM, AF_INET, FORMAT_MULTICAST },
        { "serial", SOCK_STREAM, AF_UNIX, FORMAT_FRAME },
        { "tcp", SOCK_STREAM, AF_INET, FORMAT_STREAM },
        { "vsock", SOCK_STREAM, AF_VSOCK, FORMAT_VSOCK },
};

void origin_clear(Origin *o) {
        o->process.pidfd = safe_close(o->process.pidfd);
}

/* Unverified input from the listener. Source and interface are used only for multicast, where the socket lacks them. */
typedef struct ListenerInput {
        const char *transport;
        const void *source;
        size_t source_size;
        uint32_t interface;
} ListenerInput;

static int read_listener_input(sd_bus_message *m, ListenerInput *c) {
        const char *key;
        int r = sd_bus_message_enter_container(m, 'a', "{sv}");

        while (r >= 0 && (r = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
                r = sd_bus_message_read(m, "s", &key);
                if (r < 0)
                        break;
                if (strcmp(key, ORIGIN_TRANSPORT) == 0)
                        r = sd_bus_message_read(m, "v", "s", &c->transport);
                else if (strcmp(key, ORIGIN_IFINDEX) == 0)
                        r = sd_bus_message_read(m, "v", "u", &c->interface);
                else if (strcmp(key, ORIGIN_SOURCE) == 0) {
                        r = sd_bus_message_enter_container(m, 'v', "ay");
                        if (r >= 0)
                                r = sd_bus_message_read_array(m, 'y', &c->source, &c->source_size);
                        if (r >= 0)
                                r = sd_bus_message_exit_container(m);
                } else
                        r = sd_bus_message_skip(m, "v");
                if (r >= 0)
                        r = sd_bus_message_exit_container(m);
        }
        return r < 0 ? r : sd_bus_message_exit_container(m);
}

static int ask_kernel(int fd, const ListenerInput *c, Origin *o) {
        Requester *who = &o->requester;

        if (o->format == FORMAT_MULTICAST) {
                who->interface = c->interface;
                return requester_from_address(c->source, c->source_size, who);
        }
        if (o->format != FORMAT_FRAME)
                return requester_from_peer(fd, who);
        int r = peer_process_from_socket(fd, &o->process);
        if (r < 0)
                return r;
        who->family = AF_UNIX;
        (void) snprintf(who->source, sizeof(who->source), "pid:%d", (int) o->process.pid);
        return 0;
}

int origin_read(sd_bus_message *m, int fd, Origin *ret) {
        Origin o = { .process.pidfd = -1 };
        socklen_t size = sizeof(int);
        ListenerInput input = {};
        int type, family, r = read_listener_input(m, &input);

        if (r < 0)
                return r;
        if (!input.transport || getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) < 0 ||
                getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size) < 0)
                return -EINVAL;
        if (family == AF_INET6)
                family = AF_INET;
        for (size_t i = 0; i < ELEMENTSOF(transports); i++) {
                if (strcmp(transports[i].name, input.transport) != 0 || type != transports[i].type ||
                        family != transports[i].family)
                        continue;
                o.format = transports[i].format;
                (void) snprintf(o.requester.transport, sizeof(o.requester.transport), "%s", input.transport);
                r = ask_kernel(fd, &input, &o);
                if (r >= 0)
                        *ret = o;
                return r;
        }
        return -EINVAL;
}

size_t request_format_size(RequestFormat f) {
        return f == FORMAT_FRAME ? WIRE_SERIAL_SIZE : WIRE_PACKET_SIZE;
}
