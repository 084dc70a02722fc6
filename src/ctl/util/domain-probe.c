/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/domain-probe.h"
#include "basic/child.h"
#include "basic/names.h"
#include "util/waiting.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <sys/mman.h>

enum { DOMAINS_MAX = 65536 };

/* Only the pages that are written take memory. */
#define PROBE_SIZE (sizeof(DomainProbe) + DOMAINS_MAX * sizeof(ProbedDomain))

static void ignore_error(void *userdata, virErrorPtr error) {}

typedef struct ProbeJob {
        DomainProbe *probe; /* in shared memory, since it exceeds CHILD_RESULT_MAX */
} ProbeJob;

/* The result says whether the list is complete. */
static void probe_in_child(const void *userdata, size_t index, void *result) {
        const ProbeJob *job = userdata;
        DomainProbe *p = job->probe;
        uint64_t start = now_monotonic();
        virDomainPtr *domains = NULL;

        virSetErrorFunc(NULL, ignore_error);
        virConnectPtr connection = virConnectOpenReadOnly("qemu:///system");
        int n = connection ? virConnectListAllDomains(connection, &domains, 0) : -1;
        if (n < 0 || n > DOMAINS_MAX)
                return;
        p->latency_usec = now_monotonic() - start;
        for (int i = 0; i < n; i++) {
                ProbedDomain *d = &p->list[p->n++];
                const char *name = virDomainGetName(domains[i]);

                if (!name || virDomainGetUUIDString(domains[i], d->uuid) < 0)
                        return;
                COPY_STRING(d->name, name);
        }
        *(bool *) result = true;
}

DomainProbe *domain_probe(uint64_t timeout_usec) {
        void *memory = mmap(
                NULL, PROBE_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        bool is_complete;

        if (memory == MAP_FAILED)
                return NULL;
        _cleanup_(domain_probe_freep) DomainProbe *p = memory;
        const ProbeJob job = { p };
        const ChildCall call = { probe_in_child, &job, sizeof(is_complete), now_monotonic() + timeout_usec };
        WAITING_FOR(timeout_usec, "libvirt");
        return child_call(&call, &is_complete) >= 0 && is_complete ? TAKE(p, NULL) : NULL;
}

void domain_probe_free(DomainProbe *p) {
        if (p)
                (void) munmap(p, PROBE_SIZE);
}

const ProbedDomain *domain_probe_find(const DomainProbe *p, const char *word) {
        bool is_uuid = wire_is_uuid(word);

        for (size_t i = 0; p && i < p->n; i++)
                if (is_uuid ? uuid_equal(p->list[i].uuid, word) : streq(p->list[i].name, word))
                        return &p->list[i];
        return NULL;
}

Identity domain_probe_identify(const void *probe, const char *word) {
        const ProbedDomain *d = domain_probe_find(probe, word);

        return d ? (Identity){ .name = d->name, .uuid = d->uuid } : identity_of_word(word);
}
