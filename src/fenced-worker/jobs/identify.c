/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Identifies the requesting domain by its QEMU process, vsock CID, bridge port or MAC address. */

#include "basic/file-io.h"
#include "basic/names.h"
#include "channel/channel.h"
#include "channel/channels-conf.h"
#include "jobs/handlers.h"
#include "libvirt/call-limit.h"
#include "libvirt/domain-xml.h"
#include "libvirt/lookup.h"
#include "libvirt/silence.h"
#include "qemu/domain-lock.h"
#include "qemu/procfs.h"
#include "sources/evaluate.h"
#include "sources/files.h"

#include <dirent.h>
#include <fcntl.h>

#define NO_CID  "no domain has this CID"
#define NO_PORT "LocalGuestsOnly=yes, and no running domain has its port on the bridge"
#define NO_MAC \
        "LocalGuestsOnly=yes, and no running domain has the guest's MAC address; for the guests of other hosts, set LocalGuestsOnly=no"

/* Sets WORKER_NOT_FOUND. Returns 0. */
static int refuse_requester(Job *job, const char *why) {
        job_reset(job);
        return job_set_result(job, WORKER_NOT_FOUND, "%s", why);
}

/* Finds the domain whose PID file names this process. QEMU can write to its own PID file, so several files may contain
 * the same PID; the right one is locked by the process. An unlocked file is only a candidate, which qemu_pidfd_open()
 * confirms by the UUID on the command line. */
static bool find_pid_file(pid_t pid, char *ret_name, size_t size) {
        _cleanup_(closedirp) DIR *directory = opendir(LIBVIRT_STATUS_DIR);
        const struct dirent *entry;
        bool found = false;

        while (directory && (entry = readdir(directory))) {
                char name[sizeof(entry->d_name)];
                pid_t named;

                COPY_STRING(name, entry->d_name);
                if (!qemu_domain_name(name) || strlen(name) >= size)
                        continue;
                _cleanup_close_ int fd =
                        openat(dirfd(directory), entry->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
                if (fd < 0 || process_read_pid(fd, &named) < 0 || named != pid)
                        continue;
                bool locked = qemu_holds_lock(fd, pid);
                if (found && !locked)
                        continue;
                memcpy(ret_name, name, strlen(name) + 1);
                found = true;
                if (locked)
                        break;
        }
        return found;
}

typedef struct Asking {
        Knowledge here;
        bool may_ask;
} Asking;

static void judge_requester(Evaluation *e, void *userdata) {
        Asking *asking = userdata;

        asking->here = domain_locate(e);
        asking->may_ask = domain_may_ask(e);
}

/* Returns 1 and identifies the domain in the result if it may send requests, or else like a job handler. */
static int check_running(Observer *o) {
        Asking asking;
        int r = observer_evaluate(o, judge_requester, &asking);

        if (r < 0)
                return r;
        if (asking.here.standing == STANDING_UNDEFINED)
                return o->libvirt->connection
                               ? refuse_requester(o->job, "libvirt does not know the domain of the process")
                               : -ENOTCONN;
        if (asking.here.cause == CAUSE_LIBVIRT_ERROR || cause_needs_libvirt(asking.here.cause))
                return observer_fail(o, asking.here.cause);
        if (!asking.may_ask)
                return refuse_requester(
                        o->job, "the requesting domain is not running (paused, or still migrating)");
        observer_identify(o);
        o->job->result.power = POWER_ON;
        return 1;
}

static bool is_qemu_of_domain(const Observer *o, pid_t pid) {
        const QemuDomain qemu = observer_qemu(o);
        pid_t holder = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &holder);

        return pidfd >= 0 && holder == pid;
}

/* QEMU has other sockets, too. The peer of a console or of the guest agent is not the guest. */
static void check_channel(Job *job, const char *xml) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        const char *reason;
        ConfError error;
        Channels channels;
        int r = channels_conf_load(CHANNELS_PATH, &conf, &error);

        if (channels_parse(xml, strlen(xml), conf.bind_directories, &channels, &reason) >= 0 &&
                channels_have(&channels, job->input.target)) {
                job->result.result = WORKER_FOUND;
                return;
        }
        refuse_requester(job, "the socket is not a fence channel of the domain");
        if (r == -EBADMSG)
                job_set_message(job, "the socket is not a fence channel of the domain; cannot read %s: %s",
                        error.path, error.message);
}

int libvirt_identify_process(Libvirt *libvirt, Job *job) {
        pid_t pid = (pid_t) job->input.subject;
        char name[WORKER_NAME_SIZE];

        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        job, "only a domain of qemu:///system can be identified by its process");
        if (!find_pid_file(pid, name, sizeof(name)))
                return refuse_requester(job, "the peer process is not a domain of qemu:///system");
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_NAME, name);
        int r = check_running(&o);
        if (r <= 0)
                return r;
        if (!is_qemu_of_domain(&o, pid))
                return refuse_requester(job, "the peer process is not the domain's QEMU");
        _cleanup_free_ char *xml = o.domain ? virDomainGetXMLDesc(o.domain, 0) : NULL;
        if (o.domain && !xml)
                return libvirt_fail(libvirt, job, "Cannot get the domain XML");
        check_channel(job, xml ?: o.reported->xml);
        return 0;
}

typedef struct DefinitionMatch {
        bool (*accepts)(const char *xml, const WorkerJob *input);
        bool is_ambiguous; /* several active domains can match, so one that is paused must not hide another */
} DefinitionMatch;

static bool is_running(virDomainPtr domain) {
        int state = VIR_DOMAIN_NOSTATE;

        return virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING;
}

/* Without ret_stuck, waits as long as libvirt does. */
static bool domain_matches(
        Libvirt *libvirt, const Job *job, virDomainPtr domain, DefinitionMatch match, bool *ret_stuck) {
        _cleanup_free_ char *xml = ret_stuck ? libvirt_xml_unless_stuck(libvirt, domain, 0, ret_stuck)
                                             : virDomainGetXMLDesc(domain, 0);

        call_limit_renew();
        return xml && match.accepts(xml, &job->input) && (!match.is_ambiguous || is_running(domain));
}

static virDomainPtr take_match(Libvirt *libvirt, const Job *job, DefinitionMatch match, bool *ret_stuck) {
        for (int i = 0; i < libvirt->listed.n; i++)
                if (domain_matches(libvirt, job, libvirt->listed.domains[i], match, ret_stuck)) {
                        virDomainPtr domain = libvirt->listed.domains[i];

                        libvirt->listed.domains[i] = libvirt->listed.domains[--libvirt->listed.n];
                        return domain;
                }
        return NULL;
}

/* Finds the active domain whose live definition matches. While libvirt is killing an unresponsive QEMU, queries
 * for that domain and for the domain list block, so the domain named in the job is tried first. Those with a stuck job
 * come last. Returns 1 and sets *ret, which the caller frees, 0 if there is no match, or fails like libvirt_fail(). */
static int find_domain(Libvirt *libvirt, Job *job, DefinitionMatch match, virDomainPtr *ret) {
        _cleanup_domain_ virDomainPtr expected = NULL;
        bool stuck = false;

        if (job->input.domain[0]) {
                silence_await_hook(libvirt, job->input.domain);
                expected = virDomainLookupByUUIDString(libvirt->connection, job->input.domain);
        }
        if (expected && virDomainIsActive(expected) == 1 &&
                domain_matches(libvirt, job, expected, match, &stuck)) {
                *ret = TAKE(expected, NULL);
                return 1;
        }
        int r = libvirt_list_domains(libvirt, job, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

        if (r < 0)
                return r;
        virDomainPtr domain = take_match(libvirt, job, match, &stuck);
        if (!domain && stuck)
                domain = take_match(libvirt, job, match, NULL);
        if (domain)
                *ret = domain;
        return domain != NULL;
}

static bool has_cid(const char *xml, const WorkerJob *input) {
        return domain_xml_cid(xml) == input->subject;
}

/* Like find_domain(), among libvirt's files. The status of a domain that has ended may name a CID or port that another has by now. */
static int find_report(Observer *o, DefinitionMatch match) {
        int r = reports_read(o->libvirt, "", READ_DEFINITIONS, &o->reports);

        for (size_t i = 0; i < o->reports.n; i++) {
                const ReportedDomain *domain = &o->reports.list[i];

                if (domain->report.has_status && match.accepts(domain->xml, &o->job->input) &&
                        (!match.is_ambiguous || domain->report.state == VIR_DOMAIN_RUNNING) &&
                        !qemu_has_left_files(domain->report.name)) {
                        observer_take_report(o, domain);
                        return 1;
                }
        }
        return r;
}

/* Returns 1 with WORKER_FOUND if a running domain matches, or else like a job handler. */
static int identify_by_definition(Observer *o, DefinitionMatch match, const char *why_not) {
        int r = o->libvirt->connection ? find_domain(o->libvirt, o->job, match, &o->domain)
                                       : find_report(o, match);

        if (r <= 0)
                return r < 0 ? r : refuse_requester(o->job, why_not);
        r = check_running(o);
        if (r > 0)
                o->job->result.result = WORKER_FOUND;
        return r;
}

int libvirt_identify_cid(Libvirt *libvirt, Job *job) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(job, "only a domain of qemu:///system can be identified by its CID");
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_NAME, "");
        return identify_by_definition(&o, (DefinitionMatch){ has_cid }, NO_CID);
}

/* Maps bridge ports to domains. */

static bool same_text(const char *value, void *userdata) {
        return streq(value, userdata);
}

static bool has_port(const char *xml, const WorkerJob *input) {
        return domain_xml_any_port(xml, same_text, (void *) input->target);
}

static bool has_mac(const char *xml, const WorkerJob *input) {
        return domain_xml_has_mac(xml, input->target);
}

int libvirt_identify_mac(Libvirt *libvirt, Job *job) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        job, "only a domain of qemu:///system can be identified by its MAC address");
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_NAME, "");
        return identify_by_definition(&o, (DefinitionMatch){ has_mac, .is_ambiguous = true }, NO_MAC);
}

static void add_record(Job *job, const WorkerRecord *record) {
        size_t n = job->result.n_records;

        if (n >= WORKER_RECORDS_MAX)
                return;
        WorkerRecord *larger = array_grow(job->records, n, sizeof(*larger));

        if (!larger)
                return;
        job->records = larger;
        job->records[job->result.n_records++] = *record;
}

int libvirt_identify_port(Libvirt *libvirt, Job *job) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        job, "only a domain of qemu:///system can be identified by its port");
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_NAME, "");
        return identify_by_definition(&o, (DefinitionMatch){ has_port }, NO_PORT);
}

typedef struct PortListing {
        Job *job;
        virDomainPtr domain;
} PortListing;

static bool add_port(const char *port, void *userdata) {
        const PortListing *listing = userdata;
        const char *name = virDomainGetName(listing->domain);
        WorkerRecord record = {};

        if (!name || strlen(name) >= sizeof(record.name) || strlen(port) >= sizeof(record.port) ||
                virDomainGetUUIDString(listing->domain, record.uuid) < 0)
                return false;
        COPY_STRING(record.name, name);
        COPY_STRING(record.port, port);
        add_record(listing->job, &record);
        return false;
}

/* Only this host's QEMU domains have ports on its bridges. */
int libvirt_list_ports(Libvirt *libvirt, Job *job) {
        PortListing listing = { .job = job };

        if (libvirt->proof_method == PROOF_BY_PIDFD) {
                int r = libvirt_list_domains(libvirt, job, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

                if (r < 0)
                        return r;
        }
        for (int i = 0; i < libvirt->listed.n; i++) {
                _cleanup_free_ char *xml =
                        libvirt_xml_unless_stuck(libvirt, libvirt->listed.domains[i], 0, NULL);

                listing.domain = libvirt->listed.domains[i];
                if (xml)
                        (void) domain_xml_any_port(xml, add_port, &listing);
        }
        job->result.result = WORKER_OK;
        return 0;
}
