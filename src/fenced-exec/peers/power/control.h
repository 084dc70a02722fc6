/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects rules.h to fenced-power, the peers and the operator: checks each peer's devices while it is up, reads them while it is lost,
 * and switches its power. This header is all that the rest of peers/ uses. */

#include "ipc/host-command.h"
#include "peers/hosts-private.h"

int hosts_power_new(Hosts *hosts, HostsPower **ret);
HostsPower *hosts_power_free(HostsPower *power);
/* After a reload. Without power.conf, no job is started and no PING sent. */
void hosts_power_configure(Hosts *hosts);
void hosts_power_update(Hosts *hosts);

int peer_control_new(Peer *p, PeerControl **ret);
PeerControl *peer_control_free(PeerControl *c);
/* Before this executor has changed its declaration. */
void peer_power_load_turn(const Peer *p);
/* These discard the checks in progress, and schedule new ones. */
void peer_power_connect(Peer *p);
void peer_power_disconnect(Peer *p);

/* pause.c */

/* end_usec: as in POWER_PAUSE_NAME, which the caller has written. */
void hosts_power_set_pause(Hosts *hosts, uint64_t end_usec, const char *user);

/* views.c */

void peer_receive_ping(Peer *p, const MessageHeader *head, PeerMessage *m);
void peer_receive_pong(Peer *p, const MessageHeader *head, PeerMessage *m);

/* commands.c: these write the text of the reply, and return its errno. */

int peer_power_describe(const Peer *p, FILE *f);
int peer_power_check(Peer *p, CheckPowerFlags flags, FILE *f);
int peer_power_note(Peer *p, const DeviceNote *note, FILE *f);
int peer_power_cancel(Peer *p, FILE *f);
/* Replaces this host's own switching of the peer by the operator's. */
int peer_power_take_turn(Peer *p, SwitchFlags flags, FILE *f);
/* Has the devices read often for a moment. The operator's command calls this again and again. */
void peer_power_attend(Peer *p);
/* Adds a line if this host is still switching the peer off or on. */
void peer_power_print_wanted(const Peer *p, FILE *f);
