/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "exec-bus.h"
#include "unix-connect.h"

#define INTERFACE_LOCAL "org.freedesktop.DBus.Local" /* sd-bus itself */

int exec_bus_open(
        sd_event *event, const char *path, sd_bus_message_handler_t handler, void *userdata, sd_bus **ret) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = NULL;
        _cleanup_close_ int fd = unix_connect(path, SOCK_STREAM | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = sd_bus_new(&bus);
        if (r < 0)
                return r;
        r = sd_bus_set_fd(bus, fd, fd);
        if (r < 0)
                return r;
        fd = -1; /* the bus closes it */
        r = sd_bus_set_connected_signal(bus, true);
        if (r < 0)
                return r;
        r = sd_bus_add_filter(bus, NULL, handler, userdata);
        if (r < 0)
                return r;
        r = sd_bus_start(bus);
        if (r < 0)
                return r;
        r = sd_bus_attach_event(bus, event, SD_EVENT_PRIORITY_NORMAL);
        if (r < 0)
                return r;
        *ret = TAKE(bus, NULL);
        return 0;
}

bool exec_bus_is_connected(sd_bus_message *m) {
        return sd_bus_message_is_signal(m, INTERFACE_LOCAL, "Connected") > 0;
}

bool exec_bus_is_lost(sd_bus_message *m) {
        return sd_bus_message_is_signal(m, INTERFACE_LOCAL, "Disconnected") > 0;
}

int exec_bus_new_call(sd_bus *bus, const char *method, sd_bus_message **ret) {
        return sd_bus_message_new_method_call(bus, ret, NULL, BUS_PATH, BUS_INTERFACE, method);
}

static int append_source(sd_bus_message *m, const Address *source) {
        int r = sd_bus_message_open_container(m, 'e', "sv");

        if (r >= 0)
                r = sd_bus_message_append(m, "s", ORIGIN_SOURCE);
        if (r >= 0)
                r = sd_bus_message_open_container(m, 'v', "ay");
        if (r >= 0)
                r = sd_bus_message_append_array(m, 'y', source->bytes, address_size(source));
        if (r >= 0)
                r = sd_bus_message_close_container(m);
        return r < 0 ? r : sd_bus_message_close_container(m);
}

int exec_bus_append_origin(sd_bus_message *m, const ExecOrigin *origin) {
        int r = sd_bus_message_open_container(m, 'a', "{sv}");

        if (r >= 0)
                r = sd_bus_message_append(m, "{sv}", ORIGIN_TRANSPORT, "s", origin->transport);
        if (r >= 0 && origin->source)
                r = sd_bus_message_append(m, "{sv}", ORIGIN_IFINDEX, "u", origin->ifindex);
        if (r >= 0 && origin->source)
                r = append_source(m, origin->source);
        return r < 0 ? r : sd_bus_message_close_container(m);
}

int exec_bus_read_open(sd_bus_message *m, ExecAnswer *ret) {
        int r = sd_bus_message_read(m, "t", &ret->session.id);

        if (r < 0 || sd_bus_message_at_end(m, true) != 0)
                return r;
        return sd_bus_message_read(m, "h", &ret->call_fd);
}

int exec_bus_read_prove(sd_bus_message *m, ExecAnswer *ret) {
        const void *response, *challenge;
        size_t n_response = 0, n_challenge = 0;
        int r = sd_bus_message_read_array(m, 'y', &response, &n_response);

        if (r >= 0)
                r = sd_bus_message_read_array(m, 'y', &challenge, &n_challenge);
        if (r < 0)
                return r;
        if (n_response != WIRE_MAC_SIZE || n_challenge != WIRE_CHALLENGE_SIZE)
                return -EBADMSG;
        ret->response = response;
        ret->challenge = challenge;
        return 0;
}

int exec_bus_read_commit(sd_bus_message *m, ExecAnswer *ret) {
        return sd_bus_message_read_array(m, 'y', &ret->reply, &ret->reply_size);
}

int exec_bus_read_report(sd_bus_message *m, ExecAnswer *ret) {
        return 0;
}

bool exec_bus_is_refusal(const sd_bus_error *e) {
        return sd_bus_error_has_names(e, BUS_ERROR_REFUSED, BUS_ERROR_DUPLICATE);
}
