/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/host-views.h"

void health_put_answer(json_object *parent, const char *key, HealthAnswer answer) {
        if (answer == HEALTH_UNKNOWN)
                put_null(parent, key);
        else
                put_bool(parent, key, answer == HEALTH_YES);
}

json_object *health_hosts_to_json(const Health *h) {
        json_object *array = must(json_object_new_array());

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                json_object *object = put_object(array, NULL);

                put_string(object, "name", host->name);
                put_string(object, "state", host->state_text);
                put_bool(object, "local", host->local);
                put_bool(object, "counts_as_down", !host->local && health_host_is_down(host));
                put_string(object, "if_lost", or_null(host->if_lost_text));
                put_string(object, "if_lost_reason", host->why);
                put_string(object, "switching", or_null(host->switching));
                json_object *devices = put_array(object, "power_devices");
                for (const HealthDevice *device = host->devices; device < host->devices + host->n_devices;
                        device++) {
                        json_object *entry = put_object(devices, NULL);

                        put_string(entry, "agent", device->agent);
                        put_string(entry, "state", device->state_text);
                        put_bool(entry, "may_power_off", device->may_power_off);
                        put_bool(entry, "tested", device->tested == HEALTH_YES);
                        put_string(entry, "reason", device->problem);
                }
                health_put_answer(object, "ready", host->ready);
        }
        return array;
}
