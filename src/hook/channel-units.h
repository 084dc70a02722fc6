/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Starts and stops the units that serve a domain's channels. Failures are logged here. */

#include "channel.h"
#include "channels-conf.h"
#include "names.h"
#include "systemd.h"

typedef enum ChannelUnitFlags {
        UNITS_SOCKET = 1 << 0, /* fence-virt-vm@UUID */
        UNITS_DIAL = 1 << 1, /* fence-virt-dial@PATH */
        UNITS_STOP = 1 << 2, /* stop instead of start */
} ChannelUnitFlags;

int channel_units_read(const ChannelsConf *conf, const char *name, int fd, Channels *ret);
int channel_units_parse(
        const ChannelsConf *conf, const char *name, const char *xml, size_t size, Channels *ret);

/* Tries every unit, also after a failure. Returns the first error. */
int channel_units_apply(Systemd *s, const char *name, const Channels *c, ChannelUnitFlags what);

/* If SERIAL_SOCKET_UNIT is active, starts all units for each NAME.xml in the directory. A missing
 * directory is empty. Returns the first error. */
int channel_units_start_all(const ChannelsConf *conf, const char *directory, uint64_t deadline_usec);
