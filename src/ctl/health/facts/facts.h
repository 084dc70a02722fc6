/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Everything from which the status is judged. The files of health/sources and doctor gather it once, and the rules only read it. A fact that was
 * not gathered, or could not be read, is zero and raises no alarm. Strings are "" if they are unknown, unless a comment allows NULL. */

#include "basic/ip-address.h"
#include "gate/held-start.h"
#include "health/facts/costly.h"
#include "health/facts/domain.h"
#include "health/facts/executor.h"
#include "health/facts/network.h"
#include "health/facts/requests.h"
#include "health/facts/trials.h"
#include "health/facts/units.h"
#include "journal/corosync-log.h"
#include "journal/fences.h"
#include "qemu/hook-state.h"
#include "util/group-file.h"
#include "util/port-test.h"

typedef enum FactScope {
        SCOPE_EXECUTOR, /* assumes that requests reach the executor */
        SCOPE_CONFIGURATION, /* likewise, but finds every file that differs from what the executor has loaded */
        SCOPE_HOST,
        SCOPE_SITE, /* with what the peers find on themselves */
} FactScope;

/* What one host knows about a member that is off. Times are CLOCK_REALTIME, or 0. */
typedef struct MemberStop {
        uint64_t fenced_usec; /* see history_last_left_off() */
        uint64_t started_usec;
        bool is_defined;
        bool has_start; /* one that is under way, held or dropped */
} MemberStop;

/* A domain is a member once for each of its groups. */
typedef struct MemberFacts {
        const char *group; /* "" with Default=allow, which covers all domains */
        const char *name; /* of the domain; as written in Members= if there is none */
        const char *uuid;
        const char *host; /* where it runs, or was last known to; else a host that defines it */
        MemberAnswer answer; /* the executor's */
        const char *state_text;
        const char *nearest; /* for an absent member: the most similar name of a domain */
        bool is_repeated; /* an earlier member has its UUID */
        DomainFacts domain;
        MemberStop stop; /* not for a repeated one */
} MemberFacts;

/* An entry of the last map of UUIDs that "add" has printed for a group. */
typedef struct MappedDomain {
        const char *group, *name, *uuid;
} MappedDomain;

/* A Host= of power.conf. */
typedef struct PowerHost {
        const char *name;
        unsigned line;
} PowerHost;

typedef struct
        ConfigurationFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const Settings *settings; /* as the executor would load them now. NULL if they are invalid */
        bool are_groups_read;
        GroupFiles groups;
        const char *channels_error; /* in channels.conf, or NULL */
        char *const *bind_directories; /* of its last valid version */
        FileAccess *password_files;
        size_t n_password_files;
        PowerHost *power_hosts;
        size_t n_power_hosts;
        MappedDomain *mapped;
        size_t n_mapped;
        json_object *removed_keys; /* as from removed_keys_put(), or NULL */
        uint64_t
                changed_usec; /* the last change of a group's file, or of their directory (CLOCK_REALTIME) */
        const char
                *only_key; /* the name of the key for guests, or NULL unless the executor has exactly one */
} ConfigurationFacts;

/* What is left if fence_virtd's key has no file. */
typedef enum MissingKey {
        MISSING_KEY_HARMLESS = 0, /* also if it has one, or if that is unknown */
        MISSING_KEY_LOADED, /* the executor has it until its next start */
        MISSING_KEY_NO_OTHER, /* there is at most the key that the host has generated for itself */
} MissingKey;

/* What this host has taken over from fence_virtd. */
typedef struct ImportFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        bool has_dropin[_UNIT_TRANSPORT_MAX], has_old_dropin[_UNIT_TRANSPORT_MAX];
        bool lacks_local_dropin; /* see LOCAL_DROPIN_NAME */
        size_t key_size;
        bool has_new_key; /* it was written after the executor's start, and differs from the one that is loaded */
        bool has_loaded_no_key;
        bool uses_key; /* by the drop-in of a socket, fence_virtd's key is used in place */
        MissingKey missing_key;
        /* The status looks for it only if a socket with a port has failed. */
        pid_t fence_virtd;
        bool fence_virtd_has_unit;
} ImportFacts;

/* A file that has changed since corosync's start. */
typedef struct ChangedFile {
        const char *path; /* NULL if it has not */
        CorosyncLoad load;
} ChangedFile;

/* What the network shows of a peer that does not answer. */
typedef struct LostPeer {
        const char *name;
        bool was_listened_to;
        Arrival arrival; /* of the packets of its corosync */
        const char *evidence; /* that it is running, as from host_probe(); or NULL */
        /* With ARRIVAL_DROPPED: */
        const char *zone; /* of firewalld, or NULL */
        bool has_ufw, is_ipv6;
} LostPeer;

typedef struct ClusterFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        bool was_removed; /* by "connect --remove", and its socket for peers is still enabled */
        size_t n_nodes; /* in corosync.conf */
        unsigned port;
        ChangedFile conf, key;
        json_object *digests; /* as from common_corosync_put(), or NULL */
        uint64_t amqp_conf_usec, amqp_certificate_usec; /* their last changes (CLOCK_REALTIME) */

        /* Only if no peer answers: */
        bool corosync_hangs;
        const char *missing_address; /* its only one in corosync.conf, or NULL */
        const char *dead_interface; /* without a carrier, and the only way to the first peer; or NULL */

        LostPeer *lost; /* only with SCOPE_SITE */
        size_t n_lost;
} ClusterFacts;

typedef struct StartRecord {
        HeldStart held;
        bool is_dropped;
        const char *reason; /* a clause */
        /* Only for a dropped one: */
        bool has_kept_definition; /* fenced-change has that of a transient domain */
        bool is_undefined; /* under the record's name */
} StartRecord;

typedef enum DirectoryFault {
        DIRECTORY_UNPREPARED, /* missing, and only tmpfiles.d creates it */
        DIRECTORY_CLOSED, /* to the workers */
        DIRECTORY_READ_ONLY,
        DIRECTORY_FULL,
        DIRECTORY_LACKS_IMAGES,
        DIRECTORY_LACKS_RECORDS,
        _DIRECTORY_FAULT_MAX,
} DirectoryFault;

typedef struct BadDirectory {
        DirectoryFault fault;
        const char *path;
        const char *mount; /* of one that is read-only or full */
} BadDirectory;

typedef struct HostFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        FactScope scope;
        TrialExtent trial_extent;
        const char *group; /* NULL, or only this one is of interest */
        uint64_t now_usec; /* CLOCK_REALTIME */
        ExecutorFacts executor;
        MemberFacts *members; /* sorted by group and name */
        size_t n_members;
        bool are_stops_read; /* MemberFacts.stop, of all that are off */
        SystemdFacts systemd;
        TrialResult *trials; /* only for root. What cannot be tried has none */
        size_t n_trials;
        ConfigurationFacts configuration;
        ImportFacts imported;
        ClusterFacts cluster;
        NetworkFacts network;
        SeenRequest *requests; /* the newest first */
        size_t n_requests;
        HookState hook; /* by its report */
        char later_hook_script[NAME_MAX + 1]; /* or "" */
        StartRecord *starts; /* those that are held or were dropped */
        size_t n_starts;
        BadDirectory *bad_directories;
        size_t n_bad_directories;
        const CostlyFacts *costly; /* NULL for the status */
} HostFacts;

/* The questions that several rules and sources have. */

static inline bool facts_have_answer(const HostFacts *f) {
        return f->executor.call == CALL_ANSWERED;
}

static inline const UnitState *facts_unit(const HostFacts *f, UnitId unit) {
        return &f->systemd.units[unit];
}

/* The argument {masked} of a problem: the name of the unit, or NULL. */
const char *facts_if_masked(const HostFacts *f, UnitId unit);

/* NULL if that service was not tried. */
const TrialResult *facts_find_trial(const HostFacts *f, const char *service);

bool facts_have_transport(const HostFacts *f, UnitId transport);
size_t facts_count_transports(const HostFacts *f);
bool facts_have_ip_listener(const HostFacts *f);
/* A socket that needs a port has failed. */
bool facts_have_failed_port(const HostFacts *f);
bool facts_have_stopped_corosync(const HostFacts *f);
/* This host has left its cluster in an orderly way. */
bool facts_are_in_maintenance(const HostFacts *f);
/* There is no group, no listener and no executor. */
bool facts_are_not_set_up(const HostFacts *f);
bool facts_have_keys(const HostFacts *f);
/* It accepts keys over TCP or multicast. vsock reaches only the domains that have the device. */
bool facts_have_network(const HostFacts *f);
/* LocalGuestsOnly= of UNIT_TCP or UNIT_MULTICAST. */
Presence facts_are_local_only(const HostFacts *f, UnitId listener);

bool facts_backend_is_engine(const HostFacts *f);
/* The socket through which the executor uses its backend. */
UnitId facts_helper_socket(const HostFacts *f);
/* fence-virt-start.service makes the starts. For any other hypervisor than the local QEMU, the workers do. */
bool facts_need_starter(const HostFacts *f);

bool facts_want_group(const HostFacts *f, const char *group);
/* The number of members, from the one at this index on, that are in the same group. */
size_t facts_group_size(const HostFacts *f, size_t first);
/* The entry of the group of interest, or of any group, for a name or UUID. NULL if there is none. */
const MemberFacts *facts_find_member(const HostFacts *f, const char *word);
/* The member's name, whether the request had that or its UUID. */
const char *facts_attempt_target(const HostFacts *f, const FenceAttempt *attempt);
/* How the file of its group names it. NULL if that is unknown, as for a label. */
const char *facts_member_word(const HostFacts *f, const MemberFacts *member);
/* It runs on this host, or is stopped and belongs to it. */
bool facts_member_is_here(const HostFacts *f, const MemberFacts *member);
/* It runs here, with a connected channel or with vsock. */
bool facts_member_needs_no_network(const HostFacts *f, const MemberFacts *member);
/* By its port, or by the MAC address that this host has for the request's address. */
bool request_is_from(const SeenRequest *request, const MemberFacts *member);

/* It runs here, and libvirt's status shows neither a job nor a split brain. */
static inline bool member_runs_without_job(const MemberFacts *member) {
        const DomainFiles *files = &member->domain.files;

        return files->has_status == PRESENCE_YES && !files->is_split &&
               status_activity(&files->status) == ACTIVITY_QUIET;
}

/* "restart" or "autostart" */
static inline const char *start_kind_name(const HeldStart *held) {
        return held_is_automatic(held) ? "autostart" : "restart";
}
