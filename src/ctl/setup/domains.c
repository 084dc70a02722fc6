/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/domains.h"
#include "basic/child.h"
#include "basic/names.h"
#include "qemu/daemon-uri.h"
#include "qemu/labels-xml.h"
#include "util/host-settings.h"
#include "util/waiting.h"

#include <libvirt/virterror.h>

#define OPTIONAL_LIST_USEC (10 * USEC_PER_SEC)

static void ignore_error(void *userdata, virErrorPtr error) {}

void domains_silence_libvirt(void) {
        virSetErrorFunc(NULL, ignore_error);
}

static void read_labels(Domain *d) {
        _cleanup_free_ char *xml =
                virDomainGetMetadata(d->handle, VIR_DOMAIN_METADATA_ELEMENT, METADATA_URI, 0);

        if (xml)
                labels_from_metadata(xml, d->labels);
        else if (virGetLastErrorCode() != VIR_ERR_NO_DOMAIN_METADATA)
                labels_set_flaw(d->labels, LABELS_UNREAD);
}

static int compare_domains(const void *a, const void *b) {
        return strcmp(((const Domain *) a)->name, ((const Domain *) b)->name);
}

/* Each domain holds a reference to the connection. On failure, returns libvirt's message. */
static char *list_domains(const char *uri, bool read_only, Domains *all) {
        _cleanup_free_ char *read_only_uri = must(daemon_uri_read_only(uri));
        _cleanup_free_ virDomainPtr *handles = NULL;
        WAITING_FOR(0, "libvirt at %s", uri);
        virConnectPtr connection = read_only ? virConnectOpenReadOnly(read_only_uri) : virConnectOpen(uri);
        int n = connection ? virConnectListAllDomains(connection, &handles, 0) : -1;
        char *error = n < 0 ? must(strdup(virGetLastErrorMessage())) : NULL;

        for (int i = 0; i < n; i++) {
                all->list = must(array_grow(all->list, all->n, sizeof(*all->list)));
                Domain *d = &all->list[all->n++];
                *d = (Domain){ .handle = handles[i], .name = virDomainGetName(handles[i]) };
                (void) virDomainGetUUIDString(d->handle, d->uuid);
                read_labels(d);
        }
        if (n > 0)
                qsort(all->list, all->n, sizeof(*all->list), compare_domains);
        if (connection)
                (void) virConnectClose(connection);
        return error;
}

static void list_in_child(const void *uri, size_t index, void *result) {
        _cleanup_free_ char *read_only_uri = daemon_uri_read_only(uri);
        virConnectPtr connection = read_only_uri ? virConnectOpenReadOnly(read_only_uri) : NULL;

        *(int *) result = connection ? virConnectListAllDomains(connection, NULL, 0) : -1;
        if (connection)
                (void) virConnectClose(connection);
}

/* Calls to libvirt have no timeout. Other failures are left to list_domains(), which has libvirt's message. */
static bool libvirt_hangs(const char *uri) {
        int n;
        const ChildCall call = { list_in_child, uri, sizeof(n), now_monotonic() + OPTIONAL_LIST_USEC };
        WAITING_FOR(OPTIONAL_LIST_USEC, "libvirt at %s", uri);

        return child_call(&call, &n) == -ETIMEDOUT;
}

static bool is_local_qemu(const Settings *s, const char *uri) {
        char socket[DAEMON_SOCKET_SIZE];
        DaemonUri daemon;

        if (!daemon_uri_parse(uri, &daemon) || !streq(daemon.driver, "qemu"))
                return false;
        /* An engine owns the definitions of its domains. A host that only delegates may have no libvirt. */
        daemon_uri_socket(&daemon, socket);
        return !backend_kind_is_remote(s->backend) ||
               (s->backend == BACKEND_DELEGATE && access(socket, F_OK) == 0);
}

int domains_load(Transaction *t, const Settings *s, bool read_only, bool optional, Domains *ret) {
        _cleanup_(domains_done) Domains all = { .complete_here = !backend_kind_is_remote(s->backend) };

        domains_silence_libvirt();
        for (char *const *uri = s->uris; *uri; uri++) {
                if (!is_local_qemu(s, *uri)) {
                        all.complete_here = false;
                        continue;
                }
                _cleanup_free_ char *error = optional && libvirt_hangs(*uri)
                                                     ? must(strdup("libvirt does not answer"))
                                                     : list_domains(*uri, read_only, &all);
                if (error && !optional)
                        return transaction_fail(t,
                                "Cannot list the domains of %s: %s. Start libvirt, or use --no-channel to "
                                "change only the group",
                                *uri, error);
                if (error && t)
                        report_warning(t, "Cannot list the domains of %s, so names are not checked: %s",
                                *uri, error);
                all.complete_here = all.complete_here && !error;
                all.has_qemu = all.has_qemu || !error;
        }
        all.complete = all.complete_here && !backend_kind_has_peers(s->backend);
        *ret = TAKE(all, (Domains){});
        return 0;
}

void domains_load_quietly(Domains *ret) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_free_ char *error = NULL;

        if (host_settings_load(&settings, &error) >= 0)
                (void) domains_load(NULL, settings, true, true, ret);
}

void domains_done(Domains *all) {
        for (size_t i = 0; i < all->n; i++)
                (void) virDomainFree(all->list[i].handle);
        free(all->list);
        *all = (Domains){};
}

const Domain *domains_find(const Domains *all, const char *word) {
        for (size_t i = 0; i < all->n; i++)
                if (policy_word_matches(word, &(PolicyDomain){ all->list[i].name, all->list[i].uuid, "" }))
                        return &all->list[i];
        return NULL;
}
