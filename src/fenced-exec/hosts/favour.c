/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hosts/favour.h"
#include "backends/absence.h"
#include "backends/hosts/layout.h"
#include "backends/inquiry.h"
#include "log.h"

#include <stdio.h>
#include <string.h>

/* Longer than any guest waits. */
#define QUESTION_USEC_MAX (60 * USEC_PER_SEC)
/* So long an order may keep the domain busy before the other host says that it may begin. */
#define PERMIT_USEC (3 * USEC_PER_SEC)
/* Lifetime of a grant, from when the forwarding host wrote it. Later the requester may be gone, and the cancellation lost. */
#define GRANT_USEC USEC_PER_SEC

struct Favour {
        Favours *all;
        Host *host;
        HostCall call;
        Inquiry *inquiry;
        Absence *absence;
        Errand *errand;
        uint64_t grant_expiry_usec; /* of the grant inside the request (CLOCK_BOOTTIME); 0: none */
        uint64_t sent_usec,
                sent_peer_usec; /* when the request was sent: by our clock at the earliest, and by the peer's */
        uint64_t ready_usec; /* when we asked for a grant */
        sd_event_source *permit; /* ends the wait for that grant */
        LIST_ENTRY(Favour) entry;
};

static void favour_free(Favour *f) {
        LIST_REMOVE(f, entry);
        f->all->n--;
        inquiry_free(f->inquiry);
        absence_free(f->absence);
        errand_free(f->errand);
        sd_event_source_disable_unref(f->permit);
        backend_unref(host_backend(f->host));
        free(f);
}

static void answer(Host *h, const HostCall *call, const WorkerEvent *e) {
        host_write(h, LETTER_RESULT, call, &event_layout, e);
}

static void refuse(Host *h, const HostCall *call, WorkerResult result, const char *why) {
        WorkerEvent e = { .result = result };

        (void) snprintf(e.message, sizeof(e.message), "%s", why);
        answer(h, call, &e);
}

static void on_resolved(const InquiryResult *result, void *userdata) {
        static const WorkerResult results[] = { [RESOLVE_NOT_FOUND] = WORKER_NOT_FOUND,
                [RESOLVE_AMBIGUOUS] = WORKER_AMBIGUOUS,
                [RESOLVE_TWICE] = WORKER_AMBIGUOUS,
                [RESOLVE_FOUND] = WORKER_FOUND,
                [RESOLVE_UNREACHABLE] = WORKER_UNREACHABLE };
        WorkerEvent e = { .result = results[result->outcome] };
        char why[INQUIRY_SENTENCE_SIZE];
        Favour *f = userdata;

        f->inquiry = NULL;
        if (result->domain) {
                e.power = result->domain->power;
                e.arrives = result->domain->arrives;
                memcpy(e.name, result->domain->name, sizeof(e.name));
                memcpy(e.uuid, result->domain->uuid, sizeof(e.uuid));
                memcpy(e.labels, result->domain->labels, sizeof(e.labels));
                (void) snprintf(e.message, sizeof(e.message), "%s", result->trouble);
        } else if (result->outcome == RESOLVE_UNREACHABLE) {
                inquiry_say(result, why);
                (void) snprintf(e.message, sizeof(e.message), "%.255s", why);
        }
        answer(f->host, &f->call, &e);
        favour_free(f);
}

static void on_listed(const InquiryResult *result, void *userdata) {
        Favour *f = userdata;

        f->inquiry = NULL;
        if (result->n_answered < result->n_asked)
                refuse(f->host, &f->call, WORKER_UNREACHABLE, result->trouble);
        else {
                host_write_list(f->host, &f->call, result->records, result->n_records);
                answer(f->host, &f->call,
                        &(WorkerEvent){ .result = WORKER_OK, .n_records = (uint32_t) result->n_records });
        }
        favour_free(f);
}

static void on_absence_ready(void *userdata) {
        const Favour *f = userdata;

        host_write(f->host, LETTER_READY, &f->call, NULL, NULL);
}

static void on_absence(const char *why, void *userdata) {
        Favour *f = userdata;

        f->absence = NULL;
        refuse(f->host, &f->call, why ? WORKER_FAILED : WORKER_NOT_FOUND, why ? why : "");
        favour_free(f);
}

static int look_here(Favour *f, const TaskRequest *request) {
        Backends *here = &f->all->errands->here;
        char uuid[1][WORKER_UUID_SIZE];

        if (!wire_is_uuid(request->target))
                return -EBADMSG;
        if (request->claims)
                return absence_new_claim(here, NULL, request->target, request->deadline_usec,
                        on_absence_ready, on_absence, f, &f->absence);
        memcpy(uuid[0], request->target, sizeof(uuid[0]));
        return absence_new(
                here, uuid, 1, request->deadline_usec, on_absence_ready, on_absence, f, &f->absence);
}

static int ask_here(Favour *f, Letter *l) {
        const Errands *e = f->all->errands;
        uint64_t now = event_now(e->event);
        Question q;

        if (!letter_get(l, &question_layout, &q))
                return -EBADMSG;
        const TaskRequest request = { .kind = (WorkerJobKind) q.kind,
                .target = q.kind == WORKER_JOB_LIST ? NULL : q.target,
                .labels = q.labels,
                .claims = q.claims,
                .deadline_usec = now + (q.left_usec < QUESTION_USEC_MAX ? q.left_usec : QUESTION_USEC_MAX) };
        switch (q.kind) {
        case WORKER_JOB_RESOLVE:
                return inquiry_new(&e->here, &request, false, on_resolved, f, &f->inquiry);
        case WORKER_JOB_LIST:
                return inquiry_new(&e->here, &request, false, on_listed, f, &f->inquiry);
        case WORKER_JOB_ABSENCE:
                return look_here(f, &request);
        default:
                return -EBADMSG;
        }
}

/* When the errand ended without an operation: the same order was carried out a moment ago, or is refused. */
static WorkerEvent event_of(const ErrandResult *result) {
        WorkerEvent e = {};

        if (result->event)
                return *result->event;
        if (result->reply == REPLY_SUCCESS)
                e.result = result->order->action == ACTION_ON ? WORKER_ALREADY_ON : WORKER_ALREADY_FENCED;
        (void) snprintf(e.message, sizeof(e.message), "%s",
                result->reason                  ? result->reason
                : result->reply == REPLY_DENIED ? "the groups of this host do not allow it"
                                                : "it was refused; the journal there says why");
        return e;
}

static bool on_done(const ErrandResult *result, void *userdata) {
        const WorkerEvent e = event_of(result);
        Favour *f = userdata;

        f->errand = NULL;
        answer(f->host, &f->call, &e);
        favour_free(f);
        return true;
}

static void withdraw(Favour *f, const char *reason) {
        if (f->errand && !errand_has_begun(f->errand))
                f->errand = errand_cancel(f->errand, reason);
        favour_free(f);
}

/* The other host waits for the end of what has begun. */
static void on_recalled(Favour *f) {
        if (f->errand && errand_has_begun(f->errand))
                return;
        if (f->errand)
                refuse(f->host, &f->call, WORKER_CANCELLED, "it was withdrawn before it was begun");
        withdraw(f, "the host that passed it on has withdrawn it");
}

static int on_late(sd_event_source *s, uint64_t usec, void *userdata) {
        static const char reason[] = "the grant of the forwarding host expired or did not arrive";
        Favour *f = userdata;

        if (errand_has_begun(f->errand))
                return 0;
        refuse(f->host, &f->call, WORKER_CANCELLED, reason);
        withdraw(f, reason);
        return 0;
}

static void on_ready(void *userdata) {
        Favour *f = userdata;

        errand_permit(f->errand, f->grant_expiry_usec);
        if (errand_has_begun(f->errand))
                return;
        f->ready_usec = order_now();
        host_write(f->host, LETTER_READY, &f->call, NULL, NULL);
        f->permit = sd_event_source_disable_unref(f->permit);
        if (sd_event_add_time_relative(f->all->errands->event, &f->permit, CLOCK_MONOTONIC, PERMIT_USEC,
                    USEC_PER_MSEC, on_late, f) < 0)
                log_warning("There is no memory for a timer.");
}

/* A grant was written no earlier than we asked for it, and a known time after the request. */
static void on_grant(const Favour *f, const LetterHead *head) {
        uint64_t written = f->sent_usec + (head->clock_usec - f->sent_peer_usec);

        errand_permit(f->errand, (written > f->ready_usec ? written : f->ready_usec) + GRANT_USEC);
}

static int carry_out(Favour *f, const LetterHead *head, Letter *l) {
        Errands *e = f->all->errands;
        PassedOrder p = {};

        if (!letter_get(l, &passed_order_layout, &p) || !action_changes_power((Action) p.order.action) ||
                !wire_is_uuid(p.order.uuid))
                return -EBADMSG;
        uint64_t now = order_now(), deadline = ticket_deadline(&p.ticket, f->all->life);
        if (deadline <= now)
                return -ETIME;
        p.order.deadline_usec = event_now(e->event) + deadline - now;
        f->sent_usec = p.ticket.written_usec;
        f->sent_peer_usec = head->clock_usec;
        f->grant_expiry_usec = p.granted ? f->sent_usec + GRANT_USEC : 0;
        memcpy(p.order.target, p.order.uuid, sizeof(p.order.uuid));
        return errand_new_passed_on(e, &p.order, on_done, on_ready, f, &f->errand);
}

static void begin(Favours *all, Host *from, const LetterHead *head, Letter *l) {
        const HostCall call = { head->number, order_now() };
        Favour *f = all->n < FAVOURS_MAX ? calloc(1, sizeof(*f)) : NULL;

        if (!f) {
                refuse(from, &call, WORKER_UNREACHABLE, "it is busy with other requests");
                return;
        }
        *f = (Favour){ .all = all, .host = from, .call = call };
        backend_ref(host_backend(from));
        LIST_INSERT_HEAD(&all->list, f, entry);
        all->n++;
        int r = head->kind == LETTER_ORDER ? carry_out(f, head, l) : ask_here(f, l);
        if (r >= 0)
                return;
        refuse(from, &call, head->kind == LETTER_ORDER ? WORKER_CANCELLED : WORKER_UNREACHABLE,
                r == -ETIME     ? "the order came too late"
                : r == -EBADMSG ? "the letter makes no sense"
                                : "it is busy with other requests");
        favour_free(f);
}

static void on_asked(Host *from, const LetterHead *head, Letter *l, void *userdata) {
        Favours *all = userdata;
        Favour *f;

        LIST_FOREACH(f, &all->list, entry)
                if (f->host == from && f->call.number == head->number)
                        break;
        if (!f && (head->kind == LETTER_QUESTION || head->kind == LETTER_ORDER))
                begin(all, from, head, l);
        else if (f && f->absence && head->kind == LETTER_GRANT)
                absence_go_on(f->absence);
        else if (f && f->errand && head->kind == LETTER_GRANT)
                on_grant(f, head);
        else if (f && head->kind == LETTER_CANCEL)
                on_recalled(f);
}

/* To withdraw one can end others, so the search starts again. */
static void on_lost(Host *h, void *userdata) {
        Favours *all = userdata;
        Favour *f;

        do {
                LIST_FOREACH(f, &all->list, entry)
                        if (f->host == h)
                                break;
                if (f)
                        withdraw(f, "the host that passed it on cannot be reached any more");
        } while (f);
}

static void on_met(Host *h, void *userdata) {
        census_hurry(&((Favours *) userdata)->errands->census);
}

const HostsHandler favours_handler = { .asked = on_asked, .met = on_met, .lost = on_lost };

void favours_done(Favours *all) {
        while (!LIST_EMPTY(&all->list))
                favour_free(LIST_FIRST(&all->list));
}
