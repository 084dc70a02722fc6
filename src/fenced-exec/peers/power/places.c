/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/places.h"
#include "peers/power/readings.h"

bool power_device_is_doubted(const HostState *h, uint64_t key) {
        for (size_t i = 0; key != 0 && i < POWER_DOUBTED_MAX; i++)
                if (h->power.doubted[i] == key)
                        return true;
        return false;
}

PowerDevice *power_find_device(HostState *h, uint64_t key) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (d->key == key)
                        return d;
        return NULL;
}

/* Closes the gap, so that the list stays in the order of age, with its free places last. */
static void remove_doubted(uint64_t doubted[static POWER_DOUBTED_MAX], size_t i) {
        memmove(doubted + i, doubted + i + 1, (POWER_DOUBTED_MAX - 1 - i) * sizeof(*doubted));
        doubted[POWER_DOUBTED_MAX - 1] = 0;
}

void power_doubt_device(HostState *h, uint64_t key) {
        uint64_t *doubted = h->power.doubted;
        size_t i = 0;

        static_assert(
                (int) POWER_DOUBTED_MAX > POWER_DEVICES_MAX, "a full list has a device without a place");
        if (key == 0 || power_device_is_doubted(h, key))
                return;
        if (doubted[POWER_DOUBTED_MAX - 1] != 0) {
                while (i < POWER_DEVICES_MAX && power_find_device(h, doubted[i]))
                        i++;
                remove_doubted(doubted, i);
        }
        while (doubted[i] != 0)
                i++;
        doubted[i] = key;
}

void power_end_doubt(HostState *h, uint64_t key) {
        PowerDevice *d = power_find_device(h, key);

        for (size_t i = POWER_DOUBTED_MAX; i-- > 0;)
                if (h->power.doubted[i] == key)
                        remove_doubted(h->power.doubted, i);
        if (d)
                power_enable_device(d);
}

/* A device from format 2 of the host states has no key. */
static bool is_same(const PowerDevice *d, const ListedDevice *listed) {
        if (listed->digest == 0)
                return false;
        return d->key != 0 ? d->key == listed->key
                           : d->verified == listed->digest || d->disabled == listed->digest;
}

/* A device that replaces another inherits its duty to switch the peer on. */
static void update_device(HostState *h, PowerDevice *d, const ListedDevice *listed) {
        if (d->key != listed->key)
                d->has_refused = false;
        d->key = listed->key;
        if (power_device_is_doubted(h, listed->key))
                d->disabled = listed->digest;
}

bool power_arrange_devices(HostState *h, const ListedDevice listed[static POWER_DEVICES_MAX]) {
        PowerDevice *devices = h->power.devices;
        bool has_lost_command = false;

        static_assert(POWER_DEVICES_MAX == 2, "a device that moves takes the place of the other");
        if (is_same(&devices[0], &listed[1]) || is_same(&devices[1], &listed[0])) {
                const PowerDevice first = devices[0];

                devices[0] = devices[1];
                devices[1] = first;
        }
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                PowerDevice *d = &devices[i];

                if (listed[i].digest != 0) {
                        update_device(h, d, &listed[i]);
                        continue;
                }
                has_lost_command = has_lost_command || d->commanded_usec != 0;
                *d = (PowerDevice){ .key = d->key, .disabled = d->disabled, .has_refused = d->has_refused };
        }
        return has_lost_command;
}
