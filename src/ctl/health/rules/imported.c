/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What a host has taken over from fence_virtd. */

#include "health/rules/imported.h"
#include "health/rules/rules.h"
#include "protocol/auth.h"

const char *imported_find_socket(const HostFacts *f, bool is_active) {
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (f->imported.has_dropin[transport] && facts_have_transport(f, transport) == is_active)
                        return unit_names[transport];
        return NULL;
}

/* A group may name the generated key, so with groups only the lack of any key is proof. */
static bool guests_have_no_key(const HostFacts *f) {
        for (size_t i = 0; i < f->executor.n_groups; i++)
                if (f->executor.groups[i].has_network_sources)
                        return !facts_have_keys(f);
        return f->executor.n_groups == 0;
}

static void check_key(const HostFacts *f, Problems *out) {
        const ImportFacts *imported = &f->imported;
        bool is_used = facts_have_ip_listener(f) || facts_have_transport(f, UNIT_VSOCK);
        /* Before the swap, a first key is for fence_virtd alone. */
        bool is_ours = !imported->has_loaded_no_key || imported_find_socket(f, true);

        if (imported->has_new_key && is_used && is_ours)
                problem_add(out, PROBLEM_CONFIGURATION_OUTDATED_LEGACY_KEY, LEGACY_KEY_PATH);
        if (imported->missing_key == MISSING_KEY_LOADED && is_used)
                problem_add(out, PROBLEM_KEY_DELETED, LEGACY_KEY_PATH);
        if (imported->missing_key == MISSING_KEY_NO_OTHER && imported->uses_key &&
                facts_have_ip_listener(f) && guests_have_no_key(f))
                problem_add(out, PROBLEM_KEY_LOST, LEGACY_KEY_PATH);
        /* "fenced-exec --check" warns of the other keys, but does not get this one. */
        if (facts_have_ip_listener(f) && imported->key_size > 0 && imported->key_size < AUTH_KEY_MIN)
                problem_add(out, PROBLEM_KEY_WEAK, LEGACY_KEY_PATH, "size", DECIMAL(imported->key_size));
}

void judge_imported(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ImportFacts *imported = &f->imported;

        check_key(f, out);
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (imported->has_old_dropin[transport] && facts_have_transport(f, transport))
                        problem_add(out, PROBLEM_IMPORT_OUTDATED_CONFLICTS, unit_names[transport]);
        if (imported->has_dropin[UNIT_MULTICAST] && imported->lacks_local_dropin &&
                facts_have_transport(f, UNIT_MULTICAST))
                problem_add(out, PROBLEM_IMPORT_OUTDATED, MULTICAST_SERVICE_UNIT);
}
