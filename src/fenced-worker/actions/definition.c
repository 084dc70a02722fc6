/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "actions/definition.h"

#include "sources/storage.h"

/* True if this worker restarts the domain itself. Otherwise fenced-change saves the definition. */
static bool needs_live_definition(const Observer *o) {
        return o->job->input.request.action == ACTION_REBOOT && !o->libvirt->is_read_only;
}

static void keep_answer(const Observer *o, IntentFile *intent, TimedCall *query, uint64_t deadline_usec) {
        const LibvirtCall *answer = timed_call_wait(query, deadline_usec);

        if (!answer || !answer->xml || !needs_live_definition(o) || intent->xml)
                return;
        char *copy = strdup(answer->xml);
        if (copy)
                intent_keep_xml(intent, copy);
}

KeptDefinition definition_query(const Observer *o, IntentFile *intent) {
        const FenceRequest *request = &o->job->input.request;
        KeptDefinition kept = {};

        /* That of an earlier instance may have a disk that belongs to another domain by now. */
        intent_remove_xml(intent);
        if (o->domain && fence_request_wish(request) == ACTION_REBOOT)
                (void) libvirt_change(o->libvirt, request->uuid, CHANGE_FORGET_DEFINITION);
        kept.is_transient = o->domain ? virDomainIsPersistent(o->domain) == 0
                                      : o->reported && !o->reported->report.is_persistent;
        intent->content.only_here = kept.is_transient && o->site.is_only_host;
        if (!o->domain || (!kept.is_transient && !needs_live_definition(o)))
                return kept;
        kept.query = timed_call_get_xml(&(LibvirtCall){ .domain = o->domain,
                .read_only = o->libvirt->is_read_only,
                .flags = needs_live_definition(o) ? LIVE_DEFINITION_FLAGS : VIR_DOMAIN_XML_INACTIVE });
        keep_answer(o, intent, kept.query, o->libvirt->budget_end_usec);
        return kept;
}

void definition_take(const Observer *o, IntentFile *intent, KeptDefinition *kept) {
        const LibvirtCall *answer = timed_call_wait(kept->query, 0);
        const char *xml = answer ? answer->xml : o->reported ? o->reported->xml : NULL;

        keep_answer(o, intent, kept->query, 0); /* a late answer */
        if (xml && kept->is_transient && !intent->content.only_here)
                intent->content.only_here = !libvirt_definition_is_shared(o->libvirt, xml);
        kept->query = libvirt_abandon(o->libvirt, kept->query);
}
