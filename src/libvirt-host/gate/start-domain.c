/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/start-domain.h"

static StartDomain look_up_namesake(virConnectPtr connection, const HeldStart *held) {
        _cleanup_domain_ virDomainPtr namesake =
                held->name[0] ? virDomainLookupByName(connection, held->name) : NULL;
        char uuid[VIR_UUID_STRING_BUFLEN];

        if (!namesake)
                return !held->name[0] || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? START_DOMAIN_UNDEFINED
                                                                                    : START_DOMAIN_UNKNOWN;
        /* The domain itself may have been created between the two lookups. */
        return virDomainGetUUIDString(namesake, uuid) < 0 || uuid_equal(uuid, held->uuid)
                       ? START_DOMAIN_UNKNOWN
                       : START_DOMAIN_REPLACED;
}

void start_look_up(virConnectPtr connection, HeldStart *held, StartFacts *facts) {
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, held->uuid);
        int state, reason, autostart = 0;

        facts->domain = START_DOMAIN_UNKNOWN;
        if (!domain && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN)
                facts->domain = look_up_namesake(connection, held);
        if (!domain || virDomainGetState(domain, &state, &reason, 0) < 0 ||
                (held->kind == HELD_AUTOSTART && virDomainGetAutostart(domain, &autostart) < 0))
                return;
        COPY_STRING(held->name, virDomainGetName(domain));
        facts->has_autostart = autostart;
        if (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP)
                facts->domain = START_DOMAIN_STARTING;
        else
                facts->domain = state == VIR_DOMAIN_SHUTOFF ? START_DOMAIN_STOPPED : START_DOMAIN_ACTIVE;
}

StartResult start_result_of(const ChangeReply *reply, bool is_connected, unsigned long version) {
        if (reply->error == 0)
                return START_RESULT_STARTED;
        if (!is_connected)
                return START_RESULT_UNANSWERED;
        if (reply->error == VIR_ERR_NO_DOMAIN)
                return START_RESULT_NO_DEFINITION;
        if (reply->error == VIR_ERR_OPERATION_ABORTED && version >= VERSION_EXIT_RACE_FIXED)
                return START_RESULT_KILLED;
        return reply->error == VIR_ERR_HOOK_SCRIPT_FAILED || version >= VERSION_EXIT_RACE_FIXED
                       ? START_RESULT_REFUSED
                       : START_RESULT_INTERRUPTED;
}
