/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads libvirt's files of the members, each once. Unlike a call to libvirt, that cannot hang. */

#include "basic/utf8.h"
#include "health/sources/obstacles.h"
#include "health/sources/sources.h"
#include "qemu/activity.h"
#include "qemu/domain-files.h"
#include "state/files.h"
#include "util/libvirt-file.h"

/* The executor confirms an ordinary migration within this time. */
#define CONFIRMED_USEC (5 * USEC_PER_SEC)

static bool is_unaccounted(const HostFacts *f, const char *uuid) {
        return migration_state_is_unaccounted(uuid) &&
               state_time(DIR_DEPARTED, uuid) + CONFIRMED_USEC < f->now_usec;
}

void gather_departures(Gathering *g) {
        HostFacts *f = &g->facts;

        for (size_t i = 0; f->executor.n_hosts > 1 && i < f->n_members; i++)
                if (f->members[i].answer.state == MEMBER_OFF)
                        f->members[i].domain.is_unaccounted = is_unaccounted(f, f->members[i].uuid);
}

/* Leaves *ret alone unless the document is that of this member. */
static void read_definition(const HostFacts *f, const MemberFacts *member, xmlDocPtr document,
        Channels *channels, DefinitionFacts *ret) {
        if (!document || channels_read(document, f->configuration.bind_directories, channels) ||
                !uuid_equal(channels->uuid, member->uuid))
                return;
        *ret = (DefinitionFacts){
                .is_read = true,
                .has_channel = channels_any(channels),
                .has_controller = channels->has_controller,
                .has_vsock = channels->has_vsock,
                .has_volatile_tpm = channels->has_volatile_tpm,
                .unserved = channels->unserved,
                .flaw = channels->flaw,
        };
}

/* For a network of libvirt, <actual> has what that has come to. */
static GuestInterface read_interface(Gathering *g, const xmlNode *node) {
        const xmlNode *actual = xml_child(node, "actual") ?: node;
        GuestInterface interface = {
                .device = gathering_copy(g, xml_get(xml_child(node, "target"), "dev")),
                .mac = gathering_copy(g, xml_get(xml_child(node, "mac"), "address")),
        };

        if (xml_is(xml_child(actual, "virtualport"), "type", "openvswitch"))
                interface.switch_name = gathering_copy(g, xml_get(xml_child(actual, "source"), "bridge"));
        return interface;
}

static void read_interfaces(Gathering *g, xmlDocPtr live, DomainFacts *domain) {
        const xmlNode *root = libvirt_file_domain(live);

        for (const xmlNode *node = NULL; (node = libvirt_file_next_device(root, "interface", node));)
                APPEND(domain->interfaces, domain->n_interfaces, read_interface(g, node));
        gathering_keep(g, domain->interfaces);
}

static void read_instance(Gathering *g, MemberFacts *member, const char *name, xmlDocPtr live) {
        DomainFacts *domain = &member->domain;
        DomainChannel channel = {};

        read_definition(&g->facts, member, live, &channel.instance, &domain->live);
        if (!domain->live.is_read)
                return;
        channel.live = domain->live.has_channel;
        domain->link = domain_channel_link(name, &channel);
        domain->can_reattach = domain->link == LINK_DISCONNECTED && domain_channel_can_reattach(&channel);
        read_interfaces(g, live, domain);
        if (member->answer.state != MEMBER_ON || !facts_member_is_here(&g->facts, member))
                return;
        domain->files = domain_files_read(name, member->uuid);
        domain->aborted_usec = log_mark_read(DIR_ABORTED, name);
}

static bool lacks_definition(const char *name) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");

        return fd == -ENOENT;
}

/* Default=allow also covers templates, which are never started. */
static bool may_be_started_here(const HostFacts *f, const MemberFacts *member) {
        if (!*member->group && member->answer.state != MEMBER_ON)
                return false;
        return facts_need_starter(f) && facts_member_is_here(f, member);
}

/* userdata: the name as the executor shows it, which is replaced by a file's name that would be shown alike. */
static int restore_name(const char *name, int fd, void *userdata) {
        _cleanup_free_ char *shown = must(strdup(name));

        utf8_make_printable(shown, strlen(shown));
        if (streq(shown, userdata))
                memcpy(userdata, name, strlen(name) + 1);
        return 0;
}

/* The executor replaces control characters, which libvirt keeps in the names of its files. The caller frees the result. */
static char *find_real_name(const char *shown) {
        char *name = must(strdup(shown));

        if (strchr(name, '?'))
                (void) domain_files_each(LIBVIRT_STATUS_DIR, restore_name, name);
        if (strchr(name, '?'))
                (void) domain_files_each(LIBVIRT_DEFINITION_DIR, restore_name, name);
        return name;
}

static void read_domain(Gathering *g, const Mounts *mounts, MemberFacts *member) {
        _cleanup_free_ char *name = find_real_name(member->name);
        _cleanup_(xmlFreeDocp) xmlDocPtr live = libvirt_file_parse(LIBVIRT_STATUS_DIR, name);
        _cleanup_(xmlFreeDocp) xmlDocPtr stored = libvirt_file_parse(LIBVIRT_DEFINITION_DIR, name);
        DomainFacts *domain = &member->domain;
        Channels channels;

        read_instance(g, member, name, live);
        read_definition(&g->facts, member, stored, &channels, &domain->stored);
        domain->is_transient = domain->live.is_read && !stored && lacks_definition(name);
        if (!may_be_started_here(&g->facts, member))
                return;
        if (domain->live.is_read)
                domain->live.obstacles = obstacles_find(g, mounts, live, live);
        if (domain->stored.is_read && (!domain->live.is_read || has_start_obstacle(&domain->live.obstacles)))
                domain->stored.obstacles = obstacles_find(g, mounts, stored, live);
}

static int compare_by_uuid(const void *a, const void *b) {
        const MemberFacts *x = *(const MemberFacts *const *) a, *y = *(const MemberFacts *const *) b;

        return strcmp(x->uuid, y->uuid) ?: (x > y) - (x < y);
}

void gather_domains(Gathering *g) {
        HostFacts *f = &g->facts;
        _cleanup_free_ MemberFacts **sorted = must(calloc(f->n_members + 1, sizeof(MemberFacts *)));
        _cleanup_(mounts_done) Mounts mounts = {};

        for (size_t i = 0; i < f->n_members; i++)
                sorted[i] = &f->members[i];
        qsort(sorted, f->n_members, sizeof(MemberFacts *), compare_by_uuid);
        (void) mounts_read("", &mounts);
        for (size_t i = 0; i < f->n_members; i++) {
                MemberFacts *member = sorted[i];

                member->is_repeated = i > 0 && streq(sorted[i - 1]->uuid, member->uuid);
                if (member->is_repeated)
                        member->domain = sorted[i - 1]->domain;
                else if (*member->uuid)
                        read_domain(g, &mounts, member);
        }
}
