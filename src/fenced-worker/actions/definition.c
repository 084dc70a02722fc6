/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "actions/definition.h"

#include "sources/storage.h"

bool definition_is_needed(const Observer *o, const IntentRecord *record) {
        return fence_request_wish(&o->job->input.request) == ACTION_REBOOT || record->was_transient;
}

/* True if this worker starts the domain itself. Otherwise fenced-change saves the definition. */
static bool needs_live_definition(const Observer *o, const IntentRecord *record) {
        return definition_is_needed(o, record) && !o->libvirt->is_read_only;
}

static void keep_answer(const Observer *o, IntentFile *intent, TimedCall *query, uint64_t deadline_usec) {
        const LibvirtCall *answer = timed_call_wait(query, deadline_usec);

        if (!answer || !answer->xml || !needs_live_definition(o, &intent->content) || intent->xml)
                return;
        char *copy = strdup(answer->xml);
        if (copy)
                intent_keep_xml(intent, copy);
}

KeptDefinition definition_query(const Observer *o, IntentFile *intent) {
        IntentRecord *record = &intent->content;
        KeptDefinition kept = {};

        record->was_transient = o->domain ? virDomainIsPersistent(o->domain) == 0
                                          : o->reported && !o->reported->report.is_persistent;
        record->only_here = record->was_transient && o->site.is_only_host;
        record->has_local_disks = PRESENCE_UNKNOWN;
        /* That of an earlier instance may have a disk that belongs to another domain by now. */
        intent_remove_xml(intent);
        kept.is_needed = definition_is_needed(o, record);
        if (kept.is_needed)
                kept.locations = libvirt_locate_before_kill(o->libvirt, o->name);
        if (!o->domain || !kept.is_needed)
                return kept;
        (void) libvirt_change(o->libvirt, o->uuid, CHANGE_FORGET_DEFINITION);
        /* The stored definition comes with the locations. */
        kept.query = timed_call_get_xml(&(LibvirtCall){ .domain = o->domain,
                .read_only = o->libvirt->is_read_only,
                .flags = needs_live_definition(o, record) ? LIVE_DEFINITION_FLAGS : 0 });
        keep_answer(o, intent, kept.query, o->libvirt->budget_end_usec);
        return kept;
}

void definition_take(const Observer *o, IntentFile *intent, KeptDefinition *kept) {
        const LibvirtCall *answer = timed_call_wait(kept->query, 0);
        const char *xml = answer ? answer->xml : o->reported ? o->reported->xml : NULL;
        IntentRecord *record = &intent->content;

        keep_answer(o, intent, kept->query, 0); /* a late answer */
        if (xml && kept->is_needed) {
                record->has_local_disks = libvirt_located_is_shared(o->libvirt, xml, &kept->locations)
                                                  ? PRESENCE_NO
                                                  : PRESENCE_YES;
                record->only_here = record->only_here ||
                                    (record->was_transient && record->has_local_disks == PRESENCE_YES);
        }
        locations_done(&kept->locations);
        kept->query = libvirt_abandon(o->libvirt, kept->query);
}
