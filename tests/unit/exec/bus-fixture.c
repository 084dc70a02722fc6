/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "bus-fixture.h"

#include "workers.h"

static int capture(const struct iovec *fields, int n, void *userdata) {
        Fixture *f = userdata;
        char *line = f->audit[f->n_audit % ELEMENTSOF(f->audit)];
        size_t used = 0;

        for (int i = 0; i < n; i++)
                used += (size_t) snprintf(line + used, sizeof(f->audit[0]) - used, "%.*s\n",
                        (int) fields[i].iov_len, (const char *) fields[i].iov_base);
        f->n_audit++;
        return 0;
}

bool audited(const Fixture *f, const char *field) {
        return f->n_audit > 0 && strstr(f->audit[(f->n_audit - 1) % ELEMENTSOF(f->audit)], field);
}

void write_file(const char *directory, const char *name, const char *text, mode_t mode) {
        char path[128];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
        int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
        cr_assert_geq(fd, 0, "%s", path);
        cr_assert_eq(write(fd, text, strlen(text)), (ssize_t) strlen(text));
        close(fd);
}

static const char secret[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

void make_pair(Fixture *f) {
        Address a = { .in = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) } };
        socklen_t size = sizeof(a);
        int l = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

        cr_assert_eq(bind(l, &a.sa, sizeof(a)), 0);
        cr_assert_eq(listen(l, 1), 0);
        cr_assert_eq(getsockname(l, &a.sa, &size), 0);
        f->guest = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(connect(f->guest, &a.sa, sizeof(a)), 0);
        f->host = accept4(l, NULL, NULL, SOCK_CLOEXEC);
        cr_assert_geq(f->host, 0);
        close(l);
}

sd_bus *connect_bus(const Fixture *f) {
        Address a = { .un.sun_family = AF_UNIX };
        sd_bus *bus = NULL;

        (void) snprintf(a.un.sun_path, sizeof(a.un.sun_path), "%s", f->socket);
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(connect(fd, &a.sa, sizeof(a.un)), 0);
        cr_assert_geq(sd_bus_new(&bus), 0);
        cr_assert_geq(sd_bus_set_fd(bus, fd, fd), 0);
        cr_assert_geq(sd_bus_negotiate_fds(bus, true), 0);
        cr_assert_geq(sd_bus_start(bus), 0);
        cr_assert_geq(sd_bus_attach_event(bus, f->event, 0), 0);
        loop_until(f->event,
                sd_bus_is_ready(bus) > 0); /* or the first call would wait for a server in this thread */
        return bus;
}

static int listen_at(const char *path, int type) {
        Address a = { .un.sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);

        (void) snprintf(a.un.sun_path, sizeof(a.un.sun_path), "%s", path);
        cr_assert_eq(bind(fd, &a.sa, sizeof(a.un)), 0);
        cr_assert_eq(listen(fd, 1024), 0); /* callback requests are never accepted */
        return fd;
}

int load_conf(Fixture *f, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};
        int r = configuration_load(f->directory, NULL, &c, ret_error);

        return r < 0 ? r : executor_configure(f->manager, &c);
}

Fixture *fixture(void) {
        static const char group[] = "[Group]\nMembers=vm1 vm2 vm5 slow waiting ambiguous\nSources=key:web\n";
        Fixture *f = calloc(1, sizeof(*f));
        char conf[128];

        strcpy(f->directory, "/tmp/test-bus-XXXXXX");
        cr_assert_not_null(mkdtemp(f->directory));
        (void) snprintf(f->groups, sizeof(f->groups), "%s/groups.d", f->directory);
        (void) snprintf(f->keys, sizeof(f->keys), "%s/keys", f->directory);
        (void) snprintf(f->socket, sizeof(f->socket), "%s/bus", f->directory);
        (void) snprintf(f->acts, sizeof(f->acts), "%s/acts", f->directory);
        cr_assert_eq(mkdir(f->groups, 0700), 0);
        cr_assert_eq(mkdir(f->keys, 0700), 0);
        (void) snprintf(conf, sizeof(conf), "[Libvirt]\nURI=fake:good:%s\n", f->directory);
        write_file(f->directory, "fence-virt.conf", conf, 0600);
        write_file(f->groups, "web.conf", group, 0600);
        write_file(f->keys, "web.key", secret, 0600);
        cr_assert_eq(auth_key_new(secret, strlen(secret), &f->key, NULL), 0);

        f->event = loop_new();
        (void) snprintf(f->callback, sizeof(f->callback), "%s/callback", f->directory);
        f->callbacks = listen_at(f->callback, SOCK_SEQPACKET);
        (void) snprintf(f->ovirt, sizeof(f->ovirt), "%s/ovirt", f->directory);
        ExecutorPaths paths = { FAKE_WORKER, .callback = f->callback, .manager = f->ovirt };
        cr_assert_eq(executor_new(f->event, &paths, capture, f, &f->manager), 0);
        ConfError e = {};
        cr_assert_eq(load_conf(f, &e), 0, "%s: %s", e.path, e.message);

        cr_assert_eq(bus_server_new(
                             &f->manager->guests, listen_at(f->socket, SOCK_STREAM), getegid(), &f->server),
                0);
        f->bus = connect_bus(f);
        make_pair(f);
        return f;
}

void set_conf(Fixture *f, const char *lines) {
        ConfError e = {};
        char conf[512];

        (void) snprintf(conf, sizeof(conf), "[Libvirt]\nURI=fake:good:%s\n%s", f->directory, lines);
        write_file(f->directory, "fence-virt.conf", conf, 0600);
        cr_assert_eq(load_conf(f, &e), 0, "%s: %s", e.path, e.message);
}

void fixture_end(Fixture *f) {
        sd_bus_flush_close_unref(f->bus);
        bus_server_free(f->server);
        executor_free(f->manager);
        sd_event_unref(f->event);
        auth_key_free(f->key);
        safe_close(f->callbacks);
        safe_close(f->guest);
        safe_close(f->host);
        remove_directory_of_workers(f->directory);
        free(f);
}

static int on_reply(sd_bus_message *m, void *userdata, sd_bus_error *error) {
        Call *c = userdata;
        const void *p;
        size_t n;

        c->done = true;
        if (sd_bus_message_is_method_error(m, NULL)) {
                (void) snprintf(c->error, sizeof(c->error), "%s", sd_bus_message_get_error(m)->name);
                return 0;
        }
        const char *signature = sd_bus_message_get_signature(m, true);
        if (strcmp(signature, "t") == 0)
                cr_assert_geq(sd_bus_message_read(m, "t", &c->id), 0);
        else if (strcmp(signature, "th") == 0) {
                cr_assert_geq(sd_bus_message_read(m, "th", &c->id, &c->call), 0);
                c->call = fcntl(c->call, F_DUPFD_CLOEXEC, 3);
                cr_assert_geq(c->call, 0);
        } else if (strcmp(signature, "ayay") == 0 || strcmp(signature, "tayay") == 0) {
                if (signature[0] == 't')
                        cr_assert_geq(sd_bus_message_read(m, "t", &c->id), 0);
                cr_assert_geq(sd_bus_message_read_array(m, 'y', &p, &n), 0);
                cr_assert_eq(n, 64);
                memcpy(c->first, p, n);
                cr_assert_geq(sd_bus_message_read_array(m, 'y', &p, &n), 0);
                cr_assert_eq(n, 64);
                memcpy(c->second, p, n);
        } else if (strcmp(signature, "ay") == 0) {
                cr_assert_geq(sd_bus_message_read_array(m, 'y', &p, &n), 0);
                c->bytes = malloc(n);
                memcpy(c->bytes, p, n);
                c->size = n;
        }
        return 0;
}

sd_bus_message *new_call(sd_bus *bus, const char *method) {
        sd_bus_message *m = NULL;

        cr_assert_geq(sd_bus_message_new_method_call(bus, &m, NULL, BUS_PATH, BUS_INTERFACE, method), 0);
        return m;
}

void send_call(sd_bus *bus, sd_bus_message *m, Call *c) {
        *c = (Call){ .call = -1 };
        cr_assert_geq(sd_bus_call_async(bus, NULL, m, on_reply, c, UINT64_MAX), 0);
        sd_bus_message_unref(m);
}

void send_open(sd_bus *bus, const char *transport, int fd, Call *c) {
        sd_bus_message *m = new_call(bus, "Open");

        cr_assert_geq(sd_bus_message_append(m, "ha{sv}", fd, 1, ORIGIN_TRANSPORT, "s", transport), 0);
        send_call(bus, m, c);
}

void open_packet(Fixture *f, sd_bus *bus, const void *packet, size_t size, int fd, Call *c) {
        cr_assert_eq(send(f->guest, packet, size, MSG_NOSIGNAL), (ssize_t) size);
        send_open(bus, "tcp", fd, c);
        loop_until(f->event, c->done);
}

void make_packet(
        const AuthKey *key, Action action, const char *target, uint8_t packet[static WIRE_PACKET_SIZE]) {
        Request r = { .action = action, .hash = HASH_SHA256 };

        (void) snprintf(r.target, sizeof(r.target), "%s", target);
        cr_assert_eq(random_bytes(r.random, sizeof(r.random)), 0);
        cr_assert_eq(random_bytes(r.seqno, sizeof(r.seqno)), 0);
        cr_assert_eq(wire_encode_packet(&r, WIRE_STREAM, packet), 0);
        cr_assert_eq(auth_sign_packet(key, packet), 0);
}

void send_prove(Fixture *f, uint64_t id, const uint8_t challenge[static 64], Call *c) {
        sd_bus_message *m = new_call(f->bus, "Prove");

        cr_assert_geq(sd_bus_message_append(m, "t", id), 0);
        cr_assert_geq(sd_bus_message_append_array(m, 'y', challenge, 64), 0);
        send_call(f->bus, m, c);
}

void prove(Fixture *f, uint64_t id, const uint8_t challenge[static 64], Call *c) {
        send_prove(f, id, challenge, c);
        loop_until(f->event, c->done);
}

void commit(Fixture *f, uint64_t id, const uint8_t response[static 64], int fd, Call *c) {
        sd_bus_message *m = new_call(f->bus, "Commit");

        cr_assert_eq(send(f->guest, response, 64, MSG_NOSIGNAL), 64);
        cr_assert_geq(sd_bus_message_append(m, "th", id, fd), 0);
        send_call(f->bus, m, c);
}

const uint8_t guest_challenge[64] = { 0xff, 0xff, 1, 2, 3 };

void answer_challenge(Fixture *f, uint64_t id, const Call *proved, Call *result) {
        uint8_t response[64];

        cr_assert_str_empty(proved->error);
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, proved->second, response), 0);
        commit(f, id, response, f->host, result);
}

void ask(Fixture *f, Action action, const char *target, Call *result) {
        uint8_t packet[WIRE_PACKET_SIZE], response[64];
        Call c;

        make_packet(f->key, action, target, packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_assert_str_empty(c.error);
        uint64_t id = c.id;
        prove(f, id, guest_challenge, &c);
        cr_assert_str_empty(c.error);
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, guest_challenge, response), 0);
        cr_assert_arr_eq(c.first, response, 64, "the host proves that it has the key");
        answer_challenge(f, id, &c, result);
}

uint8_t request(Fixture *f, Action action, const char *target) {
        Call c;

        ask(f, action, target, &c);
        loop_until(f->event, c.done);
        cr_assert_str_empty(c.error);
        cr_assert_geq(c.size, 1);
        uint8_t reply = c.bytes[0];
        free(c.bytes);
        return reply;
}

Session *newest(const Fixture *f) {
        return LIST_FIRST(&f->manager->guests.sessions);
}

bool newest_operates(const Fixture *f) {
        const Session *c = newest(f);

        return c && c->context && operation_is_awaited(f->manager->dispatcher.operations, &c->request);
}

bool newest_has_started(const Fixture *f) {
        const Session *c = newest(f);

        return c && c->context && request_has_started(c->context);
}

static unsigned count_lines(const char *path) {
        char line[128];
        unsigned n = 0;
        FILE *file = fopen(path, "re");

        while (file && fgets(line, sizeof(line), file))
                n++;
        if (file)
                (void) fclose(file);
        return n;
}

unsigned n_acts(const Fixture *f) {
        return count_lines(f->acts);
}

unsigned n_lookups(const Fixture *f) {
        char path[64];

        (void) snprintf(path, sizeof(path), "%s/lookups", f->directory);
        return count_lines(path);
}

void send_copy(Fixture *f, Copy copy, Call *c) {
        sd_bus_message *m = new_call(f->bus, "OpenDatagram");
        int udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        Request r = { .action = copy.action,
                .hash = HASH_SHA256,
                .family = AF_INET,
                .port = copy.port ?: 1229,
                .seqno = { copy.seqno } };
        const uint8_t source[4] = { 127, 0, 0, 1 + copy.guest };
        cr_assert_leq(copy.age_usec, now_monotonic(), "the copy is older than the boot");
        uint64_t arrival_usec = copy.age_usec > 0 ? now_monotonic() - copy.age_usec : UINT64_MAX;
        uint8_t packet[WIRE_PACKET_SIZE];

        memcpy(r.address, source, sizeof(source));
        (void) snprintf(r.target, sizeof(r.target), "%s", copy.target ?: "");
        r.random[0] = copy.nonce;
        if (copy.nonce == 0)
                cr_assert_eq(random_bytes(r.random, sizeof(r.random)), 0);
        if (copy.seqno == 0)
                cr_assert_eq(random_bytes(r.seqno, sizeof(r.seqno)), 0);
        cr_assert_eq(wire_encode_packet(&r, WIRE_MULTICAST, packet), 0);
        cr_assert_eq(auth_sign_packet(f->key, packet), 0);
        cr_assert_geq(sd_bus_message_append_array(m, 'y', packet, sizeof(packet)), 0);
        cr_assert_geq(sd_bus_message_append(m, "h", udp), 0);
        cr_assert_geq(sd_bus_message_open_container(m, 'a', "{sv}"), 0);
        cr_assert_geq(sd_bus_message_append(m, "{sv}", ORIGIN_TRANSPORT, "s", "multicast"), 0);
        cr_assert_geq(sd_bus_message_append(m, "{sv}", ORIGIN_IFINDEX, "u", copy.interface), 0);
        cr_assert_geq(sd_bus_message_append(m, "{sv}", ORIGIN_ARRIVAL, "t", arrival_usec), 0);
        cr_assert_geq(sd_bus_message_open_container(m, 'e', "sv"), 0);
        cr_assert_geq(sd_bus_message_append(m, "s", ORIGIN_SOURCE), 0);
        cr_assert_geq(sd_bus_message_open_container(m, 'v', "ay"), 0);
        cr_assert_geq(sd_bus_message_append_array(m, 'y', source, sizeof(source)), 0);
        cr_assert_geq(sd_bus_message_close_container(m), 0);
        cr_assert_geq(sd_bus_message_close_container(m), 0);
        cr_assert_geq(sd_bus_message_close_container(m), 0);
        send_call(f->bus, m, c);
        close(udp);
}

void open_copy(Fixture *f, Copy copy, Call *c) {
        send_copy(f, copy, c);
        loop_until(f->event, c->done);
}

void open_multicast(Fixture *f, Action action, const char *target, uint32_t interface, Call *c) {
        open_copy(f, (Copy){ action, target, .interface = interface }, c);
}
