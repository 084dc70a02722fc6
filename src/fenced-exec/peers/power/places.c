/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/places.h"

static bool is_same(const PowerDevice *d, const ListedDevice *listed) {
        return listed->digest != 0 && (d->verified == listed->digest || d->disabled == listed->digest ||
                                              d->binding == listed->binding);
}

/* Another probe changes the digest, but does not repair the device. */
static void keep_faults(PowerDevice *d, const ListedDevice *listed) {
        bool has_none = d->disabled == 0 && d->refused == 0;

        if (has_none || d->disabled == listed->digest || d->refused == listed->digest)
                d->binding = listed->binding;
        else if (d->binding == listed->binding) {
                d->disabled = d->disabled != 0 ? listed->digest : 0;
                d->refused = d->refused != 0 ? listed->digest : 0;
        }
}

bool power_arrange_devices(HostState *h, const ListedDevice listed[static POWER_DEVICES_MAX]) {
        PowerDevice *devices = h->power.devices;
        bool has_lost_command = false;

        static_assert(POWER_DEVICES_MAX == 2, "a device that moves takes the place of the other");
        bool first_has_moved = is_same(&devices[0], &listed[1]) && !is_same(&devices[1], &listed[1]),
             second_has_moved = is_same(&devices[1], &listed[0]) && !is_same(&devices[0], &listed[0]);
        if (first_has_moved || second_has_moved) {
                const PowerDevice first = devices[0];

                devices[0] = devices[1];
                devices[1] = first;
        }
        /* A device whose options were corrected keeps its place, and with it the duty to switch the peer on. */
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                if (listed[i].digest != 0) {
                        keep_faults(&devices[i], &listed[i]);
                        continue;
                }
                has_lost_command = has_lost_command || devices[i].commanded_usec != 0;
                devices[i] = (PowerDevice){ .disabled = devices[i].disabled,
                        .refused = devices[i].refused,
                        .binding = devices[i].binding };
        }
        return has_lost_command;
}
