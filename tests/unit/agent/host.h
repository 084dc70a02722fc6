/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A fake host that runs the other end of a session in a child process. */

#include "handshake.h"
#include "protocol/auth-fx2.h"
#include "protocol/auth.h"
#include "transport.h"

typedef struct FakeHost {
        const AuthKey *key;
        bool fx2; /* false: v1, like fence_virtd */
        HashType auth; /* of v1 */
        bool has_packet; /* TCP: a packet precedes the challenge */
        const uint8_t *packet; /* FX2 over multicast: the packet that the host has received */
        size_t cut; /* hang up after this many bytes of proof, answer and tag; SIZE_MAX: never */
        size_t flip; /* the byte among these that is wrong; SIZE_MAX: none */
        const uint8_t *answer;
        size_t n_answer;
} FakeHost;

/* By default, the host sends everything, and nothing wrong. */
#define FAKE_HOST(...) ((FakeHost){ .auth = HASH_SHA256, .cut = SIZE_MAX, .flip = SIZE_MAX, __VA_ARGS__ })

/* Speaks over fd and ends the process. The exit status is 0 if the guest sent the right bytes. */
[[noreturn]] void fake_host_speak(int fd, const FakeHost *h);

/* Runs fake_host_speak() in a child process, which closes `other` first. `other` may be -1. */
int fake_host_start(int fd, int other, const FakeHost *h);

/* Waits for the child process and returns its exit status. */
int fake_host_wait(int pid);

/* The v1 response to any challenge. Hosts without FX2 also answer an FX2 challenge like this. */
void fake_v1_response(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret[static WIRE_MAC_SIZE]);

/* Makes what the host sends before the answer: its response and its challenge. */
void fake_proof(const FakeHost *h, const uint8_t packet[static WIRE_PACKET_SIZE],
        const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret[static WIRE_MAC_SIZE + WIRE_CHALLENGE_SIZE]);

/* Builds a RequestSpec with default options. */
void fake_spec(RequestSpec *q, Options *o, const AuthKey *key, Action action);

/* Make a raw key, a key for FX2 only from the same bytes, and the file of the latter. */
enum { FAKE_FILE_MAX = 128 };
AuthKey *fake_key(uint8_t first);
AuthKey *fake_fx2_key(uint8_t first);
size_t fake_fx2_file(uint8_t first, char ret[static FAKE_FILE_MAX]);
