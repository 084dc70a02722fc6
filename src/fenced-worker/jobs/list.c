/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Lists the domains of a connection. */

#include "basic/names.h"
#include "jobs/handlers.h"
#include "libvirt/call-limit.h"
#include "libvirt/domain-xml.h"
#include "libvirt/lookup.h"
#include "libvirt/silence.h"
#include "sources/evaluate.h"
#include "sources/files.h"
#include "sources/storage.h"

static int compare_records(const void *a, const void *b) {
        const WorkerRecord *x = a, *y = b;
        int r = strcasecmp(x->name, y->name);

        return r != 0 ? r : strcmp(x->name, y->name);
}

/* virDomainGetUUIDString() would run printf once more, which is most of the worker's time for a long list. */
static bool get_uuid(virDomainPtr domain, char ret[static WORKER_UUID_SIZE]) {
        static const char digits[] = "0123456789abcdef";
        unsigned char raw[VIR_UUID_BUFLEN];

        if (virDomainGetUUID(domain, raw) < 0)
                return false;
        for (size_t i = 0; i < sizeof(raw); i++) {
                if (i == 4 || i == 6 || i == 8 || i == 10)
                        *ret++ = '-';
                *ret++ = digits[raw[i] >> 4];
                *ret++ = digits[raw[i] & 0xf];
        }
        *ret = '\0';
        return true;
}

static void judge_state(Evaluation *e, void *userdata) {
        *(uint8_t *) userdata = domain_is_listed_as_running(e) ? VIR_DOMAIN_RUNNING : VIR_DOMAIN_SHUTOFF;
}

/* libvirt's list tells only whether a domain has an ID. */
static uint8_t listed_state(virDomainPtr domain) {
        const Facts facts = { 1U << SOURCE_LIBVIRT,
                { LOOKUP_FOUND, virDomainGetID(domain) == (unsigned) -1 ? CONDITION_SHUT_OFF
                                                                        : CONDITION_ACTIVE_OTHER } };
        Evaluation e = { &(Site){}, &facts };
        uint8_t state;

        judge_state(&e, &state);
        assert(e.missing == SOURCE_NONE);
        return state;
}

/* False if the name is too long for any request. */
static bool fill_record(virDomainPtr domain, WorkerRecord *ret) {
        const char *name = virDomainGetName(domain);

        if (!name || strlen(name) >= sizeof(ret->name) || !get_uuid(domain, ret->uuid))
                return false;
        memcpy(ret->name, name, strlen(name) + 1);
        ret->state = listed_state(domain);
        return true;
}

/* A record without addresses means that they are unknown. So a domain that has no interface gets the broadcast address, which no node has. */
static void fill_macs(const char *xml, WorkerRecord *record) {
        DomainInterface interfaces[WORKER_MACS_MAX];
        size_t n = domain_xml_interfaces(xml ?: "", interfaces);

        for (size_t i = 0; i < n; i++)
                record->macs[i] = interfaces[i].mac;
        if (xml && n == 0)
                memset(&record->macs[0], 0xff, sizeof(record->macs[0]));
}

static bool needs_macs(const Job *job, const WorkerRecord *record) {
        return job->input.flags & WORKER_JOB_MACS && record->state == WORKER_STATE_RUNNING;
}

static void fill_details(Libvirt *libvirt, const Job *job, virDomainPtr domain, WorkerRecord *record) {
        if (job->input.flags & WORKER_JOB_LABELS)
                libvirt_labels(job, domain, record->labels);
        if (!needs_macs(job, record))
                return;
        call_limit_renew();
        _cleanup_free_ char *xml = libvirt_xml_unless_stuck(libvirt, domain, 0, NULL);
        fill_macs(xml, record);
}

/* libvirt visits every domain for this, so it is skipped unless the inventory or the health model may need it. */
static DomainList list_if_needed(Libvirt *libvirt, bool needed, unsigned flags) {
        DomainList list = {};

        if (!needed)
                return list;
        silence_await_hook(libvirt, "");
        list.n = virConnectListAllDomains(libvirt->connection, &list.domains, flags);
        return list;
}

/* The record of this domain in the job's sorted list, or NULL. */
static WorkerRecord *find_record(const Job *job, size_t n, virDomainPtr domain) {
        WorkerRecord key = {};

        if (!fill_record(domain, &key))
                return NULL;
        WorkerRecord *record = bsearch(&key, job->records, n, sizeof(key), compare_records);
        return record && streq(record->uuid, key.uuid) ? record : NULL;
}

static void mark_transient(const Job *job, size_t n, const DomainList *list) {
        for (int i = 0; i < list->n; i++) {
                WorkerRecord *record = find_record(job, n, list->domains[i]);

                if (record)
                        record->transient = true;
        }
}

static void mark_saved(const Job *job, size_t n, const DomainList *list) {
        for (int i = 0; i < list->n; i++) {
                WorkerRecord *record = find_record(job, n, list->domains[i]);

                if (record)
                        record->saved = true;
        }
}

typedef struct Listing {
        Libvirt *libvirt;
        Job *job;
        size_t n; /* of job->records */
} Listing;

static bool add_if_killed(const char *uuid, void *userdata) {
        Listing *listing = userdata;
        Job *job = listing->job;
        IntentRecord last;

        if (listing->n >= WORKER_DOMAINS_MAX || !intent_find_killed(listing->libvirt->uri, uuid, &last))
                return true;
        for (size_t i = 0; i < listing->n; i++) {
                const WorkerRecord *listed = &job->records[i];

                if (uuid_equal(listed->uuid, uuid) || streq(listed->name, last.request.name))
                        return true;
        }
        WorkerRecord *records = reallocarray(job->records, listing->n + 1, sizeof(*records));
        if (!records)
                return false;
        job->records = records;
        WorkerRecord *record = memset(&records[listing->n++], 0, sizeof(*records));
        COPY_STRING(record->name, last.request.name);
        COPY_STRING(record->uuid, uuid);
        record->state = intent_was_killed(&last, listing->libvirt->uri) ? WORKER_STATE_SHUTOFF
                                                                        : WORKER_STATE_RUNNING;
        if (job->input.flags & WORKER_JOB_LABELS)
                COPY_STRING(record->labels, last.labels);
        qsort(records, listing->n, sizeof(*records), compare_records);
        return true;
}

/* libvirt drops a transient domain when it stops, but a repeated fence still succeeds, and Pacemaker asks only for what is listed. With
 * peers, the executor's inventory has those domains. */
static bool lists_killed(const Job *job) {
        return job->input.kind == WORKER_JOB_LIST &&
               !(job->input.flags & (WORKER_JOB_HAS_PEERS | WORKER_JOB_CHECK_CHANGE));
}

static int finish_list(Listing *listing) {
        Job *job = listing->job;

        if (lists_killed(job) && !intent_each(add_if_killed, listing))
                return job_fail(job, "Out of memory listing %zu domains", listing->n);
        job->result.n_records = (uint32_t) listing->n;
        job->result.result = WORKER_OK;
        return 0;
}

/* Without labels, a few round trips fetch everything: name, UUID and, for an active domain, its ID.
 * only_shared: NULL for all domains, or the host for libvirt_is_shared(). */
static int list_records(Libvirt *libvirt, Job *job, const StorageHost *only_shared) {
        size_t n_used = 0;
        bool needs_transient = job->input.flags & (WORKER_JOB_HAS_PEERS | WORKER_JOB_CHECK_CHANGE);
        /* Listed before and after, or a transient domain that stops in between would look undefined. */
        _cleanup_(domain_list_done) DomainList before =
                list_if_needed(libvirt, needs_transient, VIR_CONNECT_LIST_DOMAINS_TRANSIENT);
        _cleanup_(domain_list_done) DomainList after = {}, saved = {};
        int r = libvirt_list_domains(libvirt, job, 0), n = libvirt->listed.n;
        WorkerRecord *records;

        if (r < 0)
                return r;
        if (n > WORKER_DOMAINS_MAX)
                return job_fail(job, "Cannot list %d domains: the limit is %d", n, WORKER_DOMAINS_MAX);
        job->records = records = calloc((size_t) n + 1, sizeof(*records));
        if (!records)
                return job_fail(job, "Out of memory listing %d domains", n);
        for (int i = 0; i < n; i++)
                if ((!only_shared || libvirt_is_shared(libvirt, libvirt->listed.domains[i], only_shared)) &&
                        fill_record(libvirt->listed.domains[i], records + n_used))
                        fill_details(libvirt, job, libvirt->listed.domains[i], &records[n_used++]);
        qsort(records, n_used, sizeof(*records), compare_records);
        after = list_if_needed(libvirt, needs_transient, VIR_CONNECT_LIST_DOMAINS_TRANSIENT);
        saved = list_if_needed(libvirt, job->input.flags & (WORKER_JOB_HAS_PEERS | WORKER_JOB_MACS),
                VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE);
        if (saved.n < 0)
                return libvirt_fail(libvirt, job, "Cannot list the saved domains");
        mark_transient(job, n_used, &before);
        mark_transient(job, n_used, &after);
        mark_saved(job, n_used, &saved);
        return finish_list(&(Listing){ libvirt, job, n_used });
}

static int list_reports(Libvirt *libvirt, Job *job) {
        bool has_peers = job->input.flags & WORKER_JOB_HAS_PEERS;
        _cleanup_(reports_done) Reports domains = {};
        int r = reports_read(libvirt, "", has_peers ? READ_IMAGES : READ_DEFINITIONS, &domains);

        if (r < 0)
                return r;
        job->records = calloc(domains.n + 1, sizeof(*job->records));
        if (!job->records)
                return job_fail(job, "Out of memory listing %zu domains", domains.n);
        for (size_t i = 0; i < domains.n; i++) {
                const DomainReport *report = &domains.list[i].report;
                _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_UUID, report->uuid);
                WorkerRecord *record = &job->records[i];

                if (has_peers && report->image == PRESENCE_UNKNOWN)
                        return -ENOTCONN;
                COPY_STRING(record->name, report->name);
                COPY_STRING(record->uuid, report->uuid);
                observer_take_report(&o, &domains.list[i]);
                r = observer_evaluate(&o, judge_state, &record->state);
                if (r < 0)
                        return r;
                record->transient = has_peers && !report->is_persistent;
                record->saved = report->image == PRESENCE_YES;
                if (needs_macs(job, record))
                        fill_macs(domains.list[i].xml, record);
                if (job->input.flags & WORKER_JOB_LABELS)
                        COPY_STRING(record->labels, report->labels);
        }
        qsort(job->records, domains.n, sizeof(*job->records), compare_records);
        return finish_list(&(Listing){ libvirt, job, domains.n });
}

int libvirt_list(Libvirt *libvirt, Job *job) {
        int r = libvirt->connection ? list_records(libvirt, job, NULL) : list_reports(libvirt, job);

        if (r >= 0 && job->result.result == WORKER_OK && job->input.flags & WORKER_JOB_CHECK_CHANGE)
                libvirt_check_change(libvirt, job);
        return r;
}

static void judge_corosync(Evaluation *e, void *userdata) {
        *(Presence *) userdata = fact_corosync(e);
}

int libvirt_list_shared(Libvirt *libvirt, Job *job) {
        if (job->input.ended_here_usec > 0) {
                _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_NAME, "");
                Presence corosync = PRESENCE_UNKNOWN;

                int r = observer_evaluate(&o, judge_corosync, &corosync);
                if (r < 0)
                        return r;
                job->result.backend.lacks_corosync = corosync == PRESENCE_NO;
        }
        _cleanup_(locations_done) Locations locations = libvirt_locate_host(libvirt);
        _cleanup_(mounts_done) Mounts mounts = {};
        const StorageHost host = { .locations = &locations,
                .mounts = mounts_read("", &mounts) >= 0 ? &mounts : NULL };

        return list_records(libvirt, job, &host);
}
