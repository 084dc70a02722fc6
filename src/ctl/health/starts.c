/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds what would keep this host from starting a member again, or from setting its managed save image aside: the units and directories of
 * fenced-gate(8), the networks and pools of libvirt, and the files of the guest. It touches no file server.
 * What the caller may not read is assumed to work. */

#include "health/starts.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "health/bus.h"
#include "health/missing-files.h"
#include "qemu/daemon-uri.h"
#include "qemu/domain-files.h"
#include "util/libvirt-file.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

/* A start writes a few files of some pages each. */
enum { START_BYTES = 64 * 1024, START_FILES = 16 };
enum { NAMED_MAX = 10 };

static bool is_missing(const char *path) {
        return access(path, F_OK) < 0 && errno == ENOENT;
}

/* Units */

typedef struct UnitFault {
        const char *key; /* NULL if there is none */
        const char *unit;
} UnitFault;

static UnitFault find_load_fault(const char *unit, const UnitState *state) {
        if (!state->is_known || state->loaded)
                return (UnitFault){};
        return (UnitFault){ state->masked ? "any/path-masked" : "any/path-invalid", unit };
}

static const char *find_program_fault(const char *program) {
        struct stat st;

        if (!program || *program != '/')
                return NULL;
        if (stat(program, &st) < 0)
                return errno == ENOENT ? "any/path-no-program" : NULL;
        return st.st_mode & S_IXUSR ? NULL : "any/path-not-executable";
}

/* A path unit stays active until it first fails to start its service. */
static void check_path_unit(Health *h, const char *id, const char *path, const char *service) {
        const UnitState path_state = health_unit_state(h, path),
                        service_state = health_unit_state(h, service);
        _cleanup_free_ char *program = health_service_program(h, service);
        UnitFault fault = find_load_fault(path, &path_state);

        if (!fault.key)
                fault = find_load_fault(service, &service_state);
        if (!fault.key)
                fault.key = find_program_fault(program);
        if (!fault.key && path_state.is_known && !path_state.active)
                fault.key = "any/path-stopped";
        if (!fault.key)
                return;
        const Problem *own = problem_add(&h->problems, id, path);
        /* A failed unit is listed first, and could not be started before this cure. */
        bool explains_failure = !streq(fault.key, "any/path-stopped");
        for (size_t i = 0; i < h->problems.n; i++) {
                Problem *p = h->problems.list[i];
                bool has_failed = streq(p->id, "unit-failed") &&
                                  (streq(p->subject, path) || streq(p->subject, service));

                if (p == own || (has_failed && explains_failure))
                        problem_amend(p, fault.key, "unit", fault.unit, "path", path, "service", service,
                                "program", program, "failed_service", service_state.failed ? service : NULL,
                                "failed_path", path_state.failed ? path : NULL);
        }
}

/* Directories */

/* The caller frees it. */
static char *find_mount_point(const char *directory) {
        char *path = must(strdup(directory));
        struct statx st;

        while (strrchr(path, '/') > path && statx(AT_FDCWD, path, 0, 0, &st) >= 0 &&
                !(st.stx_attributes & STATX_ATTR_MOUNT_ROOT))
                *strrchr(path, '/') = '\0';
        return path;
}

/* Returns whether it has added a problem. */
static bool check_writable(Health *h, const char *directory) {
        struct statvfs fs, run;

        if (statvfs(directory, &fs) < 0 || statvfs("/run", &run) < 0)
                return false;
        /* The sandbox of a service that examines this host makes all of /run read-only. */
        bool is_read_only = fs.f_flag & ST_RDONLY && !(run.f_flag & ST_RDONLY),
             is_full = (fs.f_blocks > 0 && (uint64_t) fs.f_bfree * fs.f_frsize < START_BYTES) ||
                       (fs.f_files > 0 && fs.f_ffree < START_FILES);
        if (!is_read_only && !is_full)
                return false;
        _cleanup_free_ char *mount = find_mount_point(directory);
        problem_add(&h->problems, is_read_only ? "directory-unusable/read-only" : "directory-unusable/full",
                directory, "mount", mount);
        return true;
}

/* A worker that cannot look for a marker has to assume that it exists. */
static void check_closed_directories(Health *h) {
        const struct passwd *user = getpwnam(EXEC_USER);

        for (StateDir dir = DIR_NONE + 1; user && dir < _STATE_DIR_MAX; dir++) {
                const StateDirRules *rules = state_dir_rules(dir);
                struct stat st;

                /* The executor's own directories are checked by their use, and systemd resets those of a unit. */
                if (!(rules->readers & BY_WORKER) || !streq(rules->owner, "root") ||
                        rules->creator == MADE_BY_UNIT || stat(rules->path, &st) < 0)
                        continue;
                mode_t search = st.st_uid == user->pw_uid   ? S_IXUSR
                                : st.st_gid == user->pw_gid ? S_IXGRP
                                                            : S_IXOTH;
                if (st.st_mode & search)
                        continue;
                problem_add(&h->problems, "directory-unusable/closed", rules->path);
                return;
        }
}

static void check_directories(Health *h) {
        struct stat st;

        check_closed_directories(h);
        if (!check_writable(h, GATE_LEASE_DIR))
                (void) check_writable(h, LIBVIRT_STATUS_DIR);
        /* A worker creates a missing IMAGE_QUEUE_DIR. Without GATE_HELD_DIR, it makes the start itself. */
        if (is_missing(GATE_DIR))
                problem_add(&h->problems, "directory-unusable/images", GATE_DIR);
        else if (stat(GATE_HELD_DIR, &st) < 0 ? errno == ENOENT : !(st.st_mode & S_IWGRP))
                problem_add(&h->problems, "directory-unusable", GATE_HELD_DIR);
}

/* Networks and pools. libvirt has a status file for each active one, and starts no domain that needs another. */

typedef struct ResourceKind {
        const char *name, *verb;
        const char *sources, *attribute;
        const char *status_dir, *definition_dir;
} ResourceKind;

#define DEVICES "(/domain|/domstatus/domain)/devices/"

static const ResourceKind resource_kinds[] = {
        { "network", "net-start", DEVICES "interface[@type='network']/source", "network",
                "/run/libvirt/network", LIBVIRT_DEFINITION_DIR "/networks" },
        { "storage pool", "pool-start",
                DEVICES "disk[@type='volume']/source[not(@startupPolicy='optional')]", "pool",
                "/run/libvirt/storage", LIBVIRT_CONFDIR "/storage" },
};

typedef struct Resource {
        const ResourceKind *kind; /* NULL if there is none */
        char *name;
        const char *first_member;
        char *members;
        size_t n_members;
} Resource;

static bool lacks_file(const char *directory, const char *prefix, const char *name) {
        _cleanup_free_ char *path = text_format("%s/%s%s.xml", directory, prefix, name);

        return is_missing(path);
}

/* A modular daemon autostarts its objects only when it is first needed. */
static bool is_inactive(const ResourceKind *kind, const char *name) {
        _cleanup_free_ char *marker = text_format("%s/autostarted", kind->status_dir);

        return *name && lacks_file(kind->status_dir, "", name) &&
               (!is_missing(marker) || lacks_file(kind->definition_dir, "autostart/", name));
}

static Resource find_inactive(xmlDocPtr domain) {
        for (const ResourceKind *kind = resource_kinds; kind < resource_kinds + ELEMENTSOF(resource_kinds);
                kind++) {
                _cleanup_nodes_ xmlXPathObjectPtr sources =
                        xml_select(xmlDocGetRootElement(domain), kind->sources, "");
                const xmlNode *source;

                for (int i = 0; (source = xml_item(sources, i)); i++)
                        if (is_inactive(kind, xml_get(source, kind->attribute)))
                                return (Resource){ kind, must(strdup(xml_get(source, kind->attribute))) };
        }
        return (Resource){};
}

static bool can_start(const Mounts *mounts, const Definition *definition) {
        _cleanup_(problems_done) Problems missing = {};
        Resource resource = find_inactive(definition->doc);

        free(resource.name);
        missing_files_find(&missing, mounts, definition);
        return !resource.kind && missing.n == 0;
}

/* A restart tries the live definition, and then the stored one. Adds what the last of them lacks to `missing`. */
static Resource find_obstacles(const Mounts *mounts, const HealthMember *member, Problems *missing) {
        _cleanup_(xmlFreeDocp) xmlDocPtr live = libvirt_file_parse(LIBVIRT_STATUS_DIR, member->name);
        Definition definition = { member->name, member->uuid, live, live };

        if (live && can_start(mounts, &definition))
                return (Resource){};
        _cleanup_(xmlFreeDocp) xmlDocPtr stored = libvirt_file_parse(LIBVIRT_DEFINITION_DIR, member->name);
        definition.doc = stored ?: live;
        missing_files_find(missing, mounts, &definition);
        return find_inactive(definition.doc);
}

/* All guests may lack the same directory. */
static void report_missing(Health *h, const Problems *missing) {
        for (size_t i = 0; i < missing->n && i < NAMED_MAX; i++)
                problem_add_copy(&h->problems, missing->list[i]);
        if (missing->n > NAMED_MAX)
                problem_add(&h->problems, "file-missing/more", "", "count", DECIMAL(missing->n - NAMED_MAX));
}

static void report_resource(Health *h, const Resource *r) {
        _cleanup_free_ char *members = r->n_members > NAMED_MAX ? text_format("%s and %zu more", r->members,
                                                                          r->n_members - NAMED_MAX)
                                                                : must(strdup(r->members));

        problem_add(&h->problems,
                lacks_file(r->kind->definition_dir, "", r->name) ? "resource-inactive/undefined"
                                                                 : "resource-inactive",
                r->name, "kind", r->kind->name, "verb", r->kind->verb, "members", members, "member",
                r->first_member);
}

/* Default=allow also covers templates, which are never started. */
static bool may_be_started_here(const Health *h, const HealthMember *member) {
        return member->uuid[0] && health_member_is_here(h, member) &&
               (member->group[0] || streq(member->state, "on")) && !health_member_is_repeated(h, member);
}

static void check_resources(Health *h) {
        _cleanup_free_ Resource *all = must(calloc(h->n_members + 1, sizeof(*all)));
        _cleanup_(problems_done) Problems missing = {};
        _cleanup_(mounts_done) Mounts mounts = {};

        (void) mounts_read("", &mounts);
        for (size_t i = 0; i < h->n_members; i++) {
                const HealthMember *member = &h->members[i];
                Resource found = may_be_started_here(h, member) ? find_obstacles(&mounts, member, &missing)
                                                                : (Resource){},
                         *r = all;

                if (!found.kind)
                        continue;
                while (r->kind && (r->kind != found.kind || !streq(r->name, found.name)))
                        r++;
                if (r->kind)
                        free(found.name);
                else
                        *r = (Resource){ found.kind, found.name, member->name };
                if (r->n_members++ < NAMED_MAX)
                        text_append(&r->members, ", ", member->name);
        }
        for (Resource *r = all; r->kind; r++) {
                report_resource(h, r);
                free(r->name);
                free(r->members);
        }
        report_missing(h, &missing);
}

/* For any other hypervisor, the workers make the starts. */
static bool has_local_qemu(const Health *h) {
        const Settings *settings = h->storage->settings;

        if (streq(h->backend, "delegate") || health_backend_is_engine(h))
                return false;
        for (char *const *uri = settings ? settings->uris : NULL; uri && *uri; uri++)
                if (uri_is_local_qemu(*uri))
                        return true;
        return !settings;
}

void health_check_starts(Health *h) {
        if (!h->starter[0] || !has_local_qemu(h))
                return;
        check_path_unit(h, "starter-inactive", h->starter, "fence-virt-start.service");
        check_path_unit(h, "gate-inactive", "fence-virt-gate.path", "fence-virt-gate.service");
        check_directories(h);
        check_resources(h);
}
