/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Messages to one peer, in the protocol version that it has negotiated. */

#include "peers/host-private.h"

enum { RECORDS_PER_MESSAGE = 128 }; /* they fit even with the longest names */

static MessageHeader head_of(const Host *h, MessageType kind, const HostCall *call) {
        return (MessageHeader){
                .kind = kind, .to = h->id, .number = call->number, .arrived_usec = call->arrived_usec
        };
}

void host_write(Host *h, MessageType kind, const HostCall *call, const Layout *layout, const void *object) {
        const MessageHeader head = head_of(h, kind, call);
        PeerMessage l;

        if (!h->link || !h->connected)
                return;
        peer_link_begin(h->link, &head, &l);
        if (layout)
                message_put(&l, layout, object);
        peer_link_send(h->link, h->backend.node, &l);
}

void host_write_report(Host *h, MessageType kind, const HostCall *call, const HostReport *report) {
        const MessageHeader head = head_of(h, kind, call);
        PeerMessage m;

        if (!h->link || !h->connected)
                return;
        peer_link_begin(h->link, &head, &m);
        message_put_report(&m, h->version, report);
        peer_link_send(h->link, h->backend.node, &m);
}

void host_write_view(Host *h, MessageType kind, const HostCall *call, const PowerView *view) {
        const MessageHeader head = head_of(h, kind, call);
        PeerMessage m;

        if (!h->link || !h->connected)
                return;
        peer_link_begin(h->link, &head, &m);
        message_put_view(&m, view);
        peer_link_send(h->link, h->backend.node, &m);
}

bool host_write_ready(Host *h, const HostCall *call) {
        HostReport report;

        if (!h->owner || h->version < PEER_VERSION_STATES)
                host_write(h, MESSAGE_READY, call, NULL, NULL);
        else if (h->owner->make_report(&report, h->userdata))
                host_write_report(h, MESSAGE_READY, call, &report);
        else
                return false;
        return true;
}

void host_write_survey(Host *h, const HostCall *call, const PeerQuery *query) {
        const MessageHeader head = head_of(h, MESSAGE_QUERY, call);
        PeerMessage m;

        if (!h->link || !h->connected)
                return;
        peer_link_begin(h->link, &head, &m);
        message_put(&m, &query_layout, query);
        message_put_extension(&m, PEER_TAG_SURVEY, "", 0);
        peer_link_send(h->link, h->backend.node, &m);
}

void host_write_survey_result(
        Host *h, const HostCall *call, const WorkerEvent *result, const Policy *policy) {
        const MessageHeader head = head_of(h, MESSAGE_RESULT, call);
        PeerMessage m;

        if (!h->link || !h->connected)
                return;
        peer_link_begin(h->link, &head, &m);
        message_put(&m, &event_layout, result);
        group_digests_put(&m, policy);
        peer_link_send(h->link, h->backend.node, &m);
}

void host_write_list(Host *h, const HostCall *call, const WorkerRecord *records, size_t n) {
        const MessageHeader head = head_of(h, MESSAGE_RECORDS, call);
        PeerMessage l;

        for (size_t i = 0; i < n && h->link && h->connected;) {
                peer_link_begin(h->link, &head, &l);
                for (size_t end = i + RECORDS_PER_MESSAGE; i < n && i < end; i++)
                        message_put(&l, record_layout(h->version), &records[i]);
                peer_link_send(h->link, h->backend.node, &l);
        }
}
