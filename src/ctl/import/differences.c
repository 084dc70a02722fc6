/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/differences.h"

#include "basic/file-io.h"
#include "qemu/activity.h"
#include "qemu/domain-files.h"
#include "storage/storage.h"
#include "util/output.h"

enum { NAMED_MAX = 10 };

static bool is_stopped(const Domain *domain) {
        return virDomainGetID(domain->handle) == (unsigned) -1;
}

static bool is_transient(const Domain *domain) {
        return virDomainIsPersistent(domain->handle) == 0;
}

static bool is_saved(const Domain *domain) {
        return virDomainHasManagedSaveImage(domain->handle, 0) > 0;
}

static bool has_shared_disks(const Domain *domain) {
        _cleanup_free_ char *xml = virDomainGetXMLDesc(domain->handle, VIR_DOMAIN_XML_INACTIVE);
        _cleanup_(locations_done) Locations locations = {};
        const StorageHost host = { .root = "", .locations = &locations, .is_stored = !is_transient(domain) };

        return xml && locations_collect("", domain->name, &locations) >= 0 &&
               storage_judge(xml, &host, (char[STORAGE_WHY_SIZE]){}) == STORAGE_SHARED;
}

static bool may_have_left(const Domain *domain) {
        LogInstance guest = {};
        LogEnd end = is_stopped(domain) ? domain_log_end(domain->name, &guest) : LOG_END_HERE;

        return end == LOG_END_DEPARTED || (end > LOG_END_HERE && uuid_equal(guest.uuid, domain->uuid));
}

static void print_difference(const char *text) {
        output_labelled(COLOUR_NONE, "  -", " %s", text);
}

static void print_for_domains(
        const Domains *domains, bool (*applies)(const Domain *domain), const char *text) {
        _cleanup_free_ char *names = NULL;
        size_t n = 0;

        for (size_t i = 0; i < domains->n && n <= NAMED_MAX; i++)
                if (applies(&domains->list[i]))
                        text_append(&names, ", ", n++ < NAMED_MAX ? domains->list[i].name : "...");
        if (!names)
                return;
        _cleanup_free_ char *line = text_format("%s: %s", names, text);
        print_difference(line);
}

void differences_print(const Plan *plan, const Domains *domains, bool is_only_host) {
        output_line("Differences from fence_virtd on this host; the guide migration.md has the reasons:");
        print_difference(
                "The status of an unknown domain is a failure, not \"off\", unless you set UnknownIsOff=yes.");
        if (!domains->has_qemu)
                print_difference(
                        "libvirt has not listed its domains, so the differences for individual guests are missing here.");
        if (!is_only_host && !plan->spans_hosts)
                print_for_domains(domains, has_shared_disks,
                        "another host may have the disks, so a fence after a crash fails, unless this is the only host (--only-host).");
        print_for_domains(domains, may_have_left,
                "may have migrated to another host, so a fence fails until the next start here.");
        print_for_domains(domains, is_transient, "a transient domain is unknown once it has crashed.");
        print_for_domains(
                domains, is_saved, "a fence sets the managed save image aside, and the guest then boots.");
        if (plan->new_key)
                print_difference(
                        "The key is copied. If you replace the original, a restart of fence_virtd fails, and logs the command that copies it again.");
        output_line("%s", "");
}
