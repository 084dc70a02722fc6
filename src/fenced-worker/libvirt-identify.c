/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Identifies the requesting domain by its QEMU process, vsock CID or bridge port. */

#include "channel.h"
#include "channels-conf.h"
#include "domain-xml.h"
#include "file-io.h"
#include "libvirt-backend.h"
#include "names.h"
#include "procfs.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* Sets WORKER_NOT_FOUND. Returns 0. */
static int refuse_requester(Job *j, const char *why) {
        job_reset(j);
        return job_set_result(j, WORKER_NOT_FOUND, "%s", why);
}

/* Finds the domain whose PID file names this process. QEMU can write to its own PID file, so several files may contain
 * the same PID; the right one is locked by the process. An unlocked file is only a candidate, which qemu_pidfd_open()
 * confirms by the UUID on the command line. */
static bool find_pid_file(pid_t pid, char *ret_name, size_t size) {
        _cleanup_(closedirp) DIR *directory = opendir(QEMU_PIDS_DIR);
        const struct dirent *e;
        bool found = false;

        while (directory && (e = readdir(directory))) {
                char name[sizeof(e->d_name)];
                pid_t named;

                (void) snprintf(name, sizeof(name), "%s", e->d_name);
                if (!qemu_domain_name(name) || strlen(name) >= size)
                        continue;
                _cleanup_close_ int fd =
                        openat(dirfd(directory), e->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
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

/* Only a running domain may send requests: the destination of a migration is paused and has the same UUID. Returns 1 if
 * it is running, 0 with the result set if not, or fails like libvirt_describe(). */
static int check_running(Libvirt *l, Job *j, virDomainPtr d) {
        int r = libvirt_describe(l, j, d, NULL);

        if (r < 0)
                return r;
        if (j->result.state == VIR_DOMAIN_RUNNING)
                return 1;
        return refuse_requester(j, "the requesting domain is not running (paused, or still migrating)");
}

/* QEMU has other sockets, too. The peer of a console or of the guest agent is not the guest. */
static void check_channel(Job *j, const char *xml) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        const char *reason;
        ConfError error;
        Channels channels;
        int r = channels_conf_load(CHANNELS_PATH, &conf, &error);

        if (channels_parse(xml, strlen(xml), conf.bind_directories, &channels, &reason) >= 0 &&
                channels_have(&channels, j->request.target)) {
                j->result.result = WORKER_FOUND;
                return;
        }
        refuse_requester(j, "the socket is not a fence channel of the domain");
        if (r == -EBADMSG)
                job_set_message(j, "the socket is not a fence channel of the domain; cannot read %s: %s",
                        error.path, error.message);
}

int libvirt_identify_process(Libvirt *l, Job *j) {
        pid_t pid = (pid_t) j->request.subject, holder = 0;
        _cleanup_domain_ virDomainPtr d = NULL;
        char name[WORKER_NAME_SIZE];
        int r;

        if (l->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(
                        j, "only a domain of qemu:///system can be identified by its process");
        if (!find_pid_file(pid, name, sizeof(name)))
                return refuse_requester(j, "the peer process is not a domain of qemu:///system");
        r = libvirt_lookup(l, j, virDomainLookupByName, name, &d);
        if (r < 0)
                return r;
        if (r == 0)
                return refuse_requester(j, "libvirt does not know the domain of the process");
        r = check_running(l, j, d);
        if (r <= 0)
                return r;

        QemuDomain p = libvirt_qemu_domain(j);
        _cleanup_close_ int pidfd = qemu_pidfd_open(&p, &holder);
        if (pidfd < 0 || holder != pid)
                return refuse_requester(j, "the peer process is not the domain's QEMU");
        _cleanup_free_ char *xml = virDomainGetXMLDesc(d, 0);
        if (!xml)
                return libvirt_fail(l, j, "Cannot get the domain XML");
        check_channel(j, xml);
        return 0;
}

typedef bool (*DefinitionMatch)(const char *xml, const WorkerJob *input);

/* Without ret_stuck, waits as long as libvirt does. */
static bool domain_matches(
        Libvirt *l, const Job *j, virDomainPtr d, DefinitionMatch match, bool *ret_stuck) {
        _cleanup_free_ char *xml =
                ret_stuck ? libvirt_xml_unless_stuck(l, d, 0, ret_stuck) : virDomainGetXMLDesc(d, 0);

        return xml && match(xml, &j->request);
}

static virDomainPtr take_match(Libvirt *l, const Job *j, DefinitionMatch match, bool *ret_stuck) {
        for (int i = 0; i < l->listed.n; i++)
                if (domain_matches(l, j, l->listed.domains[i], match, ret_stuck)) {
                        virDomainPtr d = l->listed.domains[i];

                        l->listed.domains[i] = l->listed.domains[--l->listed.n];
                        return d;
                }
        return NULL;
}

/* Finds the active domain whose live definition match() accepts. While libvirt is killing an unresponsive QEMU, queries
 * for that domain and for the domain list block, so the domain named in the job is tried first. Those with a stuck job
 * come last. Returns 1 and sets *ret, which the caller frees, 0 if there is no match, or fails like libvirt_fail(). */
static int find_domain(Libvirt *l, Job *j, DefinitionMatch match, virDomainPtr *ret) {
        _cleanup_domain_ virDomainPtr expected = NULL;
        bool stuck = false;

        if (j->request.domain[0])
                expected = virDomainLookupByUUIDString(l->connection, j->request.domain);
        if (expected && virDomainIsActive(expected) == 1 && domain_matches(l, j, expected, match, &stuck)) {
                *ret = TAKE(expected, NULL);
                return 1;
        }
        int r = libvirt_list_domains(l, j, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

        if (r < 0)
                return r;
        virDomainPtr d = take_match(l, j, match, &stuck);
        if (!d && stuck)
                d = take_match(l, j, match, NULL);
        if (d)
                *ret = d;
        return d != NULL;
}

static bool has_cid(const char *xml, const WorkerJob *input) {
        return domain_xml_cid(xml) == input->subject;
}

/* Returns 1 with WORKER_FOUND if a running domain matches, 0 with the result set if not, or fails like libvirt_fail(). */
static int identify_by_definition(Libvirt *l, Job *j, DefinitionMatch match, const char *why_not) {
        _cleanup_domain_ virDomainPtr d = NULL;
        int r = find_domain(l, j, match, &d);

        if (r < 0)
                return r;
        if (r == 0)
                return refuse_requester(j, why_not);
        r = check_running(l, j, d);
        if (r > 0)
                j->result.result = WORKER_FOUND;
        return r;
}

int libvirt_identify_cid(Libvirt *l, Job *j) {
        if (l->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(j, "only a domain of qemu:///system can be identified by its CID");
        return identify_by_definition(l, j, has_cid, "no domain has this CID");
}

/* Maps bridge ports to domains. */

static bool same_text(const char *value, void *userdata) {
        return strcmp(value, userdata) == 0;
}

static bool has_port(const char *xml, const WorkerJob *input) {
        return domain_xml_any_port(xml, same_text, (void *) input->target);
}

static void add_record(Job *j, const WorkerRecord *record) {
        size_t n = j->result.n_records;

        if (n >= WORKER_RECORDS_MAX)
                return;
        WorkerRecord *larger = array_grow(j->records, n, sizeof(*larger));

        if (!larger)
                return;
        j->records = larger;
        j->records[j->result.n_records++] = *record;
}

static bool is_clean(virNWFilterBindingPtr binding) {
        _cleanup_free_ char *xml = virNWFilterBindingGetXMLDesc(binding, 0);

        return xml && filter_xml_is_clean(xml);
}

/* Lists the ports whose active nwfilter prevents address spoofing. Does not block on any domain. If libvirt cannot tell
 * (virtqemud lacks the call), no port is listed. */
static void list_clean_ports(Libvirt *l, Job *j) {
        virNWFilterBindingPtr *list = NULL;
        int n = virConnectListAllNWFilterBindings(l->connection, &list, 0);

        for (int i = 0; i < n; i++) {
                const char *port = virNWFilterBindingGetPortDev(list[i]);
                WorkerRecord record = {};

                if (port && strlen(port) < sizeof(record.port) && is_clean(list[i])) {
                        (void) snprintf(record.port, sizeof(record.port), "%s", port);
                        add_record(j, &record);
                }
                (void) virNWFilterBindingFree(list[i]);
        }
        free(list);
}

static bool is_listed(const Job *j, size_t n, const char *port) {
        for (size_t i = 0; i < n; i++)
                if (strcmp(j->records[i].port, port) == 0)
                        return true;
        return false;
}

int libvirt_identify_port(Libvirt *l, Job *j) {

        if (l->proof_method != PROOF_BY_PIDFD)
                return refuse_requester(j, "only a domain of qemu:///system can be identified by its port");
        int r = identify_by_definition(
                l, j, has_port, "LocalGuestsOnly=yes, and no running domain has its port on the bridge");

        if (r <= 0)
                return r;
        list_clean_ports(l, j);
        if (!is_listed(j, j->result.n_records, j->request.target))
                j->result.n_records = 0;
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
int libvirt_list_ports(Libvirt *l, Job *j) {
        PortListing listing = { .job = j };

        if (l->proof_method == PROOF_BY_PIDFD) {
                int r = libvirt_list_domains(l, j, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

                if (r < 0)
                        return r;
                list_clean_ports(l, j);
        }
        listing.n_clean = j->result.n_records;
        for (int i = 0; i < l->listed.n; i++) {
                _cleanup_free_ char *xml = libvirt_xml_unless_stuck(l, l->listed.domains[i], 0, NULL);

                listing.domain = l->listed.domains[i];
                if (xml)
                        (void) domain_xml_any_port(xml, add_port, &listing);
        }
        j->result.n_records -= (uint32_t) listing.n_clean;
        if (listing.n_clean > 0)
                memmove(j->records, j->records + listing.n_clean, j->result.n_records * sizeof(*j->records));
        j->result.result = WORKER_OK;
        return 0;
}
