/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor as listeners see it: the private bus on a socket, a scripted worker (fake-worker.c), and one group with
 * vm1, vm2, vm5, slow, waiting and ambiguous for the key "web". */

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-bus.h>

#include "basic/names.h"
#include "executor.h"
#include "guests/bus-server.h"
#include "loop.h"
#include "protocol/auth.h"

typedef union Address {
        struct sockaddr sa;
        struct sockaddr_in in;
        struct sockaddr_un un;
} Address;

typedef struct Fixture {
        char directory[32], groups[64], keys[64], socket[64], acts[64], callback[64], ovirt[64];
        sd_event *event;
        Executor *manager;
        BusServer *server;
        sd_bus *bus; /* the listener's end */
        AuthKey *key;
        char audit[16][2048]; /* one record per line of FIELD=value, joined by '\n' */
        size_t n_audit;
        int callbacks; /* stands in for the socket of fenced-callback */
        int guest, host; /* both ends of a loopback connection */
} Fixture;

typedef struct Call {
        bool done;
        sd_bus_message *reply;
        char error[128];
        uint64_t id;
        int call; /* multicast: delivers the guest connection; otherwise -1 */
        uint8_t first[64], second[64];
        uint8_t *bytes;
        size_t size;
} Call;

/* One copy of a multicast request. A zero means the default. */
typedef struct Copy {
        Action action;
        const char *target;
        uint8_t seqno; /* the same for all copies of a request; default: random */
        uint8_t guest; /* from 127.0.0.(1 + guest) */
        uint16_t port; /* 1229 */
        uint32_t interface;
        uint64_t age_usec;
        uint8_t nonce; /* the same for the same packet; default: random */
} Copy;

/* True if the newest audit record contains this text, such as "FIELD=value\n". */
bool audited(const Fixture *f, const char *field);

/* Replaces a file. */
void write_file(const char *directory, const char *name, const char *text, mode_t mode);
/* Fails the test on any error. */
Fixture *fixture(void);
void fixture_end(Fixture *f);
/* Loads the configuration in the fixture's directory. */
int load_conf(Fixture *f, ConfError *ret_error);

/* Reloads the configuration with these additional lines. */
void set_conf(Fixture *f, const char *lines);

/* A call on the private bus. send_call() consumes it, and fills *c when the reply arrives. */
sd_bus_message *new_call(sd_bus *bus, const char *method);
void send_call(sd_bus *bus, sd_bus_message *m, Call *c);

/* Calls Open for a request on fd over this transport. */
void send_open(sd_bus *bus, const char *transport, int fd, Call *c);

/* These wait for the reply, except commit(). commit() and open_packet() first write the guest's bytes to f->guest. */
void open_packet(Fixture *f, sd_bus *bus, const void *packet, size_t size, int fd, Call *c);
/* By multicast, from 127.0.0.1 at this interface. The agent's first copy. */
void open_multicast(Fixture *f, Action action, const char *target, uint32_t interface, Call *c);
void open_copy(Fixture *f, Copy copy, Call *c);
void make_packet(
        const AuthKey *key, Action action, const char *target, uint8_t packet[static WIRE_PACKET_SIZE]);
void prove(Fixture *f, uint64_t id, const uint8_t challenge[static 64], Call *c);
void commit(Fixture *f, uint64_t id, const uint8_t response[static 64], int fd, Call *c);

/* Calls OpenDatagram, or Prove, and does not wait. */
void send_copy(Fixture *f, Copy copy, Call *c);
void send_prove(Fixture *f, uint64_t id, const uint8_t challenge[static 64], Call *c);

/* Sends Commit for a session whose Prove has this result. */
void answer_challenge(Fixture *f, uint64_t id, const Call *proved, Call *result);

/* Runs a session up to Commit, which is sent but not waited for. */
void ask(Fixture *f, Action action, const char *target, Call *result);

/* Runs a whole session and returns the first byte of the reply. */
uint8_t request(Fixture *f, Action action, const char *target);

/* The newest session; whether its request has reached the backend; whether its domain may have changed. */
Session *newest(const Fixture *f);
bool newest_operates(const Fixture *f);
bool newest_has_started(const Fixture *f);

/* How often a domain was acted on, and looked up. */
unsigned n_acts(const Fixture *f);
unsigned n_lookups(const Fixture *f);

/* Another listener. */
sd_bus *connect_bus(const Fixture *f);

/* A new loopback connection in f->guest and f->host. */
void make_pair(Fixture *f);

extern const uint8_t guest_challenge[64];
