/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which power devices of a peer are trusted, when they are read, and what their readings show. No I/O; see rules.h. */

#include "peers/states/host-states.h"

/* How long a reading counts. */
#define POWER_READING_USEC (10 * USEC_PER_SEC)

#define FOR_EACH_POWER_DEVICE(d, h)                                   \
        for (typeof (&(h)->power.devices[0])(d) = (h)->power.devices; \
                (d) < (h)->power.devices + POWER_DEVICES_MAX; (d)++)

PowerTicket power_begin_reading(const HostState *h, uint64_t now_usec);
/* For a reading during which the peer was up: it was connected at the start, and has answered a PING that was sent after the end. */
void power_verify(const HostStates *s, HostState *h, size_t device, const PowerReading *reading);
/* For any other reading. power_record() calls this. */
void power_store_reading(const HostStates *s, HostState *h, size_t device, const PowerReading *reading);
[[nodiscard]] bool power_device_is_trusted(const PowerDevice *device, uint64_t digest);
/* A disabled device is trusted again once it passes a check. */
void power_enable_device(PowerDevice *device);

/* When the device of a lost peer is to be read next. is_urgent: something waits for the result. */
uint64_t power_next_reading(const PowerDevice *device, bool is_urgent);
/* The operator may have corrected a password. */
void power_end_pauses(HostState *h);

/* Whether the latest probe of any device has had this result. */
[[nodiscard]] bool power_probe_was(const HostState *h, ProbeResult result, uint64_t now_usec);
/* Whether the last reading of a BMC is recent, and said "on". */
[[nodiscard]] bool power_bmc_reports_on(const HostState *h, uint64_t now_usec);
/* A trusted device whose "off" is current, and not in doubt; or NULL. */
const PowerDevice *power_find_off(const HostState *h, uint64_t now_usec);
/* A trusted device that has just said "on", and may power the peer off; or NULL. An outlet waits until the BMC has been asked. */
const PowerDevice *power_find_switch(const HostState *h, uint64_t now_usec);
/* Also by a reading that is no evidence. */
[[nodiscard]] bool power_was_found_off(const HostState *h);
