/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What would follow if a host were lost now. This runs rules.c on a copy of the states, and decides nothing itself. No I/O. */

#include "peers/power/rules.h"

/* How a device and the probe are expected to answer. */
typedef struct ExpectedReading {
        uint64_t digest; /* 0: there is no such device */
        bool may_power_off, is_outlet;
        DeviceFailure failure;
        ProbeResult probe;
} ExpectedReading;

typedef struct PowerForecast {
        bool counts_off; /* if it has lost power, a device proves that */
        bool powers_off; /* if it hangs and a request waits, this host powers it off, and that counts */
        PowerVerdict verdict; /* for that hang, once every wait is over */
} PowerForecast;

/* The peer may be lost already. Of the conditions, the request and the quorum are ignored. */
PowerForecast power_forecast(const HostStates *s, const HostState *h, PowerConditions conditions,
        const ExpectedReading expected[static POWER_DEVICES_MAX], uint64_t now_usec);

/* True if any evidence about that host would last. h: NULL for this host, as its peers would see it. */
bool power_evidence_would_last(const HostStates *s, const HostState *h);
