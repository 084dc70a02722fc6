/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Three hosts in one process, each with a domain, plus a fake relay that can hold messages and a fake fenced-outage. Like the real
 * relays, it keeps the order of the messages from one host to another: later ones wait behind a held one. */

#include "fake-backend.h"

#include "loop.h"
#include "peers/hosts-private.h"
#include "peers/link/message.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

enum { HOSTS = 3, KIND_OFFSET = 8 /* of the type in a message */ };

typedef struct ClusterFixture ClusterFixture;

typedef struct Member {
        ClusterFixture *fixture;
        uint32_t node;
        Dispatcher dispatcher;

        Hosts *hosts;
        FakeDomain domains[4]; /* with a terminating entry */
        char record[2048]; /* the last audit record */
        unsigned n_records;

        char path[64], directory[64] /* as in /run */, state_directory[64], hook_directory[64];
        HostsPaths paths;
        int listening, relay; /* the relay's end; -1: not connected */
        bool deaf; /* messages to it are dropped */
        sd_event_source *accepting, *reading;
} Member;

typedef struct Packet {
        LinkHeader header;
        uint8_t message[LINK_MESSAGE_MAX];
} Packet;

typedef struct RelayedPacket {
        Packet packet;
        size_t size;
        uint32_t from, to;
        bool is_held; /* otherwise it only waits behind one that is */
} RelayedPacket;

struct ClusterFixture {
        sd_event *event;
        char directory[32];
        Member members[HOSTS];
        int host_state; /* listening socket of the fake fenced-outage */
        char host_state_path[64];
        OutageKind host_states[HOSTS + 1]; /* by node */
        int clients[16];
        size_t n_clients, n_asked; /* urgent queries */
        MessageType held_kind; /* the relay holds messages of this kind */
        RelayedPacket *queue;
        size_t n_queued, n_held;
};

typedef struct Outcome {
        bool done;
        Reply reply;
        size_t n_records;
        Record records[8]; /* the first ones of a list */
        RequestContext *context;
} Outcome;

typedef struct Path {
        char text[512];
} Path;

Path path_join(const char *directory, const char *name);

extern const char secret[]; /* the cluster key */

void release_and_hold(ClusterFixture *t, MessageType next);
void release(ClusterFixture *t);
void hang_up(Member *m);
void start_host(ClusterFixture *t, uint32_t node, uint8_t id, const char *key, PolicyDefault policy);
void stop_host(Member *m);
/* As a reload does after the key of the hosts has changed. */
void set_key(const Member *m, const char *key);
size_t n_known(const Member *m);
/* Fails the test if there is none. */
Peer *known_peer(const Hosts *hosts, uint32_t node);
/* What fenced-outage reports from now on. */
void set_outage(ClusterFixture *t, uint32_t node, OutageKind kind);
void switch_off(ClusterFixture *t, uint32_t node);
/* Runs until all hosts have exchanged their states and domain lists. */
void settle(ClusterFixture *t);
/* The durable writes of this host block until the result is closed. */
int stall_disk(const Member *m);
/* Makes this host allow every request. */
void allow_all(Member *m);
void fixture_start(ClusterFixture *t);
void fixture_stop(ClusterFixture *t);
void request_at(
        ClusterFixture *t, size_t from, Action action, const char *target, uint64_t usec, Outcome *o);
void request(ClusterFixture *t, Action action, const char *target, uint64_t usec, Outcome *o);
/* Returns once the relay holds a message of this kind. */
void request_and_hold(ClusterFixture *t, MessageType kind, Action action, const char *target, Outcome *o);
Reply ask(ClusterFixture *t, Action action, const char *target);
/* For a request that depends on a lost host, and is expected to fail. Skips the wait for the host's return, and gives it a short deadline. */
Reply ask_in_vain(ClusterFixture *t, Action action, const char *target);
void expect_record(const Member *m, const char *field);
