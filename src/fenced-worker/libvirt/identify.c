/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Identifies the requesting domain by its QEMU process, vsock CID or bridge port. */

#include "basic/file-io.h"
#include "basic/names.h"
#include "channel/channel.h"
#include "channel/channels-conf.h"
#include "libvirt/backend.h"
#include "libvirt/call-limit.h"
#include "libvirt/domain-xml.h"
#include "qemu/procfs.h"

#include <dirent.h>
#include <fcntl.h>

#define NO_CID  "no domain has this CID"
#define NO_PORT "LocalGuestsOnly=yes, and no running domain has its port on the bridge"

/* Sets WORKER_NOT_FOUND. Returns 0. */
static int refuse_requester(Job *job, const char *why) {
        job_reset(job);
        return job_set_result(job, WORKER_NOT_FOUND, "%s", why);
}

/* Finds the domain whose PID file names this process. QEMU can write to its own PID file, so several files may contain
 * the same PID; the right one is locked by the process. An unlocked file is only a candidate, which qemu_pidfd_open()
 * confirms by the UUID on the command line. */
static bool find_pid_file(pid_t pid, char *ret_name, size_t size) {
        _cleanup_(closedirp) DIR *directory = opendir(QEMU_PIDS_DIR);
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

/* Only a running domain may send requests: the destination of a migration is paused and has the same UUID. */
static bool is_running(Job *job) {
        if (job->result.state == VIR_DOMAIN_RUNNING)
                return true;
        return refuse_requester(job, "the requesting domain is not running (paused, or still migrating)");
}

/* Returns 1 if it is running, 0 with the result set if not, or fails like libvirt_describe(). */
static int check_running(Libvirt *libvirt, Job *job, virDomainPtr domain) {
        int r = libvirt_describe(libvirt, job, domain, NULL);

        if (r < 0)
                return r;
        return is_running(job);
}

/* The same without libvirt. */
static int check_running_directly(const Libvirt *libvirt, Job *job, const DirectDomain *domain) {
        int r = direct_describe(libvirt, job, domain);

        return r < 0 ? r : is_running(job);
}

static bool is_qemu_of_domain(Job *job, pid_t pid) {
        const QemuDomain qemu = libvirt_qemu_domain(job);
        pid_t holder = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &holder);

        if (pidfd >= 0 && holder == pid)
                return true;
        return refuse_requester(job, "the peer process is not the domain's QEMU");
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
        _cleanup_domain_ virDomainPtr domain = NULL;
        char name[WORKER_NAME_SIZE];
        int r;

        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        job, "only a domain of qemu:///system can be identified by its process");
        if (!find_pid_file(pid, name, sizeof(name)))
                return refuse_requester(job, "the peer process is not a domain of qemu:///system");
        r = libvirt_lookup(libvirt, job, virDomainLookupByName, name, &domain);
        if (r < 0)
                return r;
        if (r == 0)
                return refuse_requester(job, "libvirt does not know the domain of the process");
        r = check_running(libvirt, job, domain);
        if (r <= 0)
                return r;
        if (!is_qemu_of_domain(job, pid))
                return 0;
        _cleanup_free_ char *xml = virDomainGetXMLDesc(domain, 0);
        if (!xml)
                return libvirt_fail(libvirt, job, "Cannot get the domain XML");
        check_channel(job, xml);
        return 0;
}

int direct_identify_process(Libvirt *libvirt, Job *job) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};
        pid_t pid = (pid_t) job->input.subject;
        char name[WORKER_NAME_SIZE];

        if (!find_pid_file(pid, name, sizeof(name)))
                return refuse_requester(job, "the peer process is not a domain of qemu:///system");
        if (direct_read(libvirt, name, READ_STATUS, &domains) < 0 || domains.n == 0)
                return -ENOTCONN;
        int r = check_running_directly(libvirt, job, &domains.list[0]);
        if (r > 0 && is_qemu_of_domain(job, pid))
                check_channel(job, domains.list[0].xml);
        return r < 0 ? r : 0;
}

typedef bool (*DefinitionMatch)(const char *xml, const WorkerJob *input);

/* Without ret_stuck, waits as long as libvirt does. */
static bool domain_matches(
        Libvirt *libvirt, const Job *job, virDomainPtr domain, DefinitionMatch match, bool *ret_stuck) {
        _cleanup_free_ char *xml = ret_stuck ? libvirt_xml_unless_stuck(libvirt, domain, 0, ret_stuck)
                                             : virDomainGetXMLDesc(domain, 0);

        call_limit_renew();
        return xml && match(xml, &job->input);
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

/* Finds the active domain whose live definition match() accepts. While libvirt is killing an unresponsive QEMU, queries
 * for that domain and for the domain list block, so the domain named in the job is tried first. Those with a stuck job
 * come last. Returns 1 and sets *ret, which the caller frees, 0 if there is no match, or fails like libvirt_fail(). */
static int find_domain(Libvirt *libvirt, Job *job, DefinitionMatch match, virDomainPtr *ret) {
        _cleanup_domain_ virDomainPtr expected = NULL;
        bool stuck = false;

        if (job->input.domain[0])
                expected = virDomainLookupByUUIDString(libvirt->connection, job->input.domain);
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

/* Returns 1 with WORKER_FOUND if a running domain matches, 0 with the result set if not, or fails like libvirt_fail(). */
static int identify_by_definition(Libvirt *libvirt, Job *job, DefinitionMatch match, const char *why_not) {
        _cleanup_domain_ virDomainPtr domain = NULL;
        int r = find_domain(libvirt, job, match, &domain);

        if (r < 0)
                return r;
        if (r == 0)
                return refuse_requester(job, why_not);
        r = check_running(libvirt, job, domain);
        if (r > 0)
                job->result.result = WORKER_FOUND;
        return r;
}

/* The status of a domain that has ended may name a CID or port that another has by now. */
static int identify_directly(Libvirt *libvirt, Job *job, DefinitionMatch match, const char *why_not) {
        _cleanup_(direct_domains_done) DirectDomains domains = {};
        int r = direct_read(libvirt, "", READ_DEFINITIONS, &domains);

        if (r < 0)
                return r;
        for (const DirectDomain *domain = domains.list; domain && domain < domains.list + domains.n;
                domain++) {
                if (!domain->report.has_status || !match(domain->xml, &job->input) ||
                        cleanup_is_pending(domain->report.name))
                        continue;
                r = check_running_directly(libvirt, job, domain);
                if (r > 0)
                        job->result.result = WORKER_FOUND;
                return r < 0 ? r : 0;
        }
        return refuse_requester(job, why_not);
}

int direct_identify_cid(Libvirt *libvirt, Job *job) {
        return identify_directly(libvirt, job, has_cid, NO_CID);
}

int libvirt_identify_cid(Libvirt *libvirt, Job *job) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(job, "only a domain of qemu:///system can be identified by its CID");
        return identify_by_definition(libvirt, job, has_cid, NO_CID);
}

/* Maps bridge ports to domains. */

static bool same_text(const char *value, void *userdata) {
        return streq(value, userdata);
}

static bool has_port(const char *xml, const WorkerJob *input) {
        return domain_xml_any_port(xml, same_text, (void *) input->target);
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

static bool is_clean(virNWFilterBindingPtr binding) {
        _cleanup_free_ char *xml = virNWFilterBindingGetXMLDesc(binding, 0);

        return xml && filter_xml_is_clean(xml);
}

/* Lists the ports whose active nwfilter prevents address spoofing. Does not block on any domain. If libvirt cannot tell
 * (virtqemud lacks the call), no port is listed. */
static void list_clean_ports(Libvirt *libvirt, Job *job) {
        virNWFilterBindingPtr *list = NULL;
        int n = virConnectListAllNWFilterBindings(libvirt->connection, &list, 0);

        for (int i = 0; i < n; i++) {
                const char *port = virNWFilterBindingGetPortDev(list[i]);
                WorkerRecord record = {};

                if (port && strlen(port) < sizeof(record.port) && is_clean(list[i])) {
                        COPY_STRING(record.port, port);
                        add_record(job, &record);
                }
                (void) virNWFilterBindingFree(list[i]);
        }
        free(list);
}

static bool is_listed(const Job *job, size_t n, const char *port) {
        for (size_t i = 0; i < n; i++)
                if (streq(job->records[i].port, port))
                        return true;
        return false;
}

/* No port counts as protected against spoofing, since only libvirt knows its filters. */
int direct_identify_port(Libvirt *libvirt, Job *job) {
        return identify_directly(libvirt, job, has_port, NO_PORT);
}

int libvirt_identify_port(Libvirt *libvirt, Job *job) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        job, "only a domain of qemu:///system can be identified by its port");
        int r = identify_by_definition(libvirt, job, has_port, NO_PORT);

        if (r <= 0)
                return r;
        list_clean_ports(libvirt, job);
        if (!is_listed(job, job->result.n_records, job->input.target))
                job->result.n_records = 0;
        return 0;
}

typedef struct PortListing {
        Job *job;
        virDomainPtr domain;
        size_t n_clean;
} PortListing;

static bool add_port(const char *port, void *userdata) {
        const PortListing *listing = userdata;
        const char *name = virDomainGetName(listing->domain);
        WorkerRecord record = { .state = is_listed(listing->job, listing->n_clean, port) };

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
                list_clean_ports(libvirt, job);
        }
        listing.n_clean = job->result.n_records;
        for (int i = 0; i < libvirt->listed.n; i++) {
                _cleanup_free_ char *xml =
                        libvirt_xml_unless_stuck(libvirt, libvirt->listed.domains[i], 0, NULL);

                listing.domain = libvirt->listed.domains[i];
                if (xml)
                        (void) domain_xml_any_port(xml, add_port, &listing);
        }
        job->result.n_records -= (uint32_t) listing.n_clean;
        if (listing.n_clean > 0)
                memmove(job->records, job->records + listing.n_clean,
                        job->result.n_records * sizeof(*job->records));
        job->result.result = WORKER_OK;
        return 0;
}
