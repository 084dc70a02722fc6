/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses /etc/fence-virt/fence-virt.conf and fence-virt.conf.d/NAME.conf. See fence-virt.conf(5) for the defaults. */

#include "policy/limits.h"
#include "policy/policy.h"
#include "protocol/wire.h"

enum { URIS_MAX = 16 };

/* Backend= selects the domains that guests can fence. */
typedef enum BackendKind {
        BACKEND_AUTO, /* until settings_choose_backend() */
        BACKEND_RHEVM, /* the domains of a RHEV or RHV manager */
        BACKEND_OVIRT, /* the domains of an oVirt engine */
        BACKEND_CLUSTER, /* those on this host and the other nodes in corosync.conf */
        BACKEND_AMQP, /* those on this host and the others in [Amqp] Hosts= */
        BACKEND_DELEGATE, /* those in delegate.conf, through fence agents */
        BACKEND_LIBVIRT, /* those on this host */
        _BACKEND_KIND_MAX,
} BackendKind;

const char *backend_kind_name(BackendKind kind);

/* True if an external system executes all requests, and the local libvirt only identifies requesters. */
bool backend_kind_is_remote(BackendKind kind);
/* True if peer hosts execute requests for their own domains. */
bool backend_kind_has_peers(BackendKind kind);

/* The first backend that this host is set up for. root: "", or a test's root directory. only_host: no other host runs
 * this host's guests. *ret_why is static. */
BackendKind backend_kind_detect(const char *root, bool only_host, const char **ret_why);

/* The meson feature that this backend needs and this build lacks, or NULL. */
const char *backend_kind_missing_feature(BackendKind kind);

/* A stored Never= may have been written to be split at spaces, without quotes or comments, and an upgrade must not remove a
 * protection without a message. Where the two readings differ, the old one therefore stays in force too, or there is a
 * warning. */
typedef struct NeverList {
        ConfOrigin origin;
        ConfList entries;
        ConfList aliases; /* the words of the old reading that stay protected */
        ConfWords entry_words, alias_words; /* the same with their lines, if the ConfItem has CONF_LOCATED */
} NeverList;

/* A ConfParser for a NeverList. An empty value resets it. */
int never_list_parse(const char *value, void *target, const char **reason);

/* Calls `each` for the words because of which policy_protects() is true: those that name the domain or, if there are none, the
 * labels that it may have. */
void never_list_find(const NeverList *l, const PolicyDomain *domain,
        void (*each)(const ConfWord *word, void *userdata), void *userdata);

void never_list_done(NeverList *l);

enum { TURN_SEC_MAX = 60 };

typedef struct Settings {
        BackendKind backend; /* [Executor] Backend= */
        const char *backend_why; /* why "auto" selected it; NULL if configured explicitly */
        char **uris; /* [Libvirt] URI= */
        bool only_host; /* [Libvirt] OnlyHost= */
        char *only_host_origin; /* the last file that has changed its value, or NULL */
        uint64_t ended_here_usec; /* [Libvirt] EndedHereSec= */

        ConfList amqp_hosts; /* [Amqp] Hosts= */

        ConfList power_agents; /* [Cluster] PowerAgents= */
        ConfList voting_only; /* [Cluster] VotingOnly= */
        uint64_t turn_usec, isolation_usec,
                kdump_usec; /* [Power] TurnSec=, IsolationDelaySec= and KdumpSec= */
        PolicyDefault policy_default; /* [Policy] Default= */
        NeverList never; /* [Policy] Never= */

        HashType minimum_hash; /* [Authentication] MinimumHash= */
        HashType multicast_challenge; /* [Authentication] MulticastChallenge= */
        bool multicast_local_only; /* [Multicast] LocalGuestsOnly= */
        bool tcp_local_only; /* [Tcp] LocalGuestsOnly= */
        bool status_unknown_is_off; /* [Compatibility] UnknownIsOff= */

        uint64_t operation_timeout_usec; /* [Executor] OperationTimeoutSec= */
        bool has_operation_timeout; /* otherwise it depends on the backend */
        uint64_t connect_timeout_usec; /* [Executor] ConnectTimeoutSec= */
        unsigned workers_max; /* [Executor] WorkersMax= */

        LimitSettings limits; /* [Limits] */
        FenceLimitSettings fence_limit; /* [Limits] FencesPerMinute...= */

        ConfError objection; /* see CONF_OBJECTION; its message is "" if there is none */
} Settings;

/* The active configuration. A reload replaces both parts or neither. */
typedef struct Rules {
        Settings *settings;
        Policy *policy;
        bool outdated; /* the files have changed since the last load */
        uint64_t loaded_usec; /* CLOCK_REALTIME; only in the executor */
} Rules;

/* Reads conf_path, if it exists, then the drop-ins in order; later values win. If any is invalid, returns -EBADMSG and
 * sets *ret_error. */
int settings_load(const char *conf_path, const char *dropin_dir, Settings **ret, ConfError *ret_error);

/* Resolves Backend=auto; root as for backend_kind_detect(). -EBADMSG if the configured backend is not valid on this host. */
int settings_choose_backend(Settings *s, const char *root, const char *conf_path, ConfError *ret_error);
/* Afterwards: also true if Backend=auto chose a backend without peers only because a file could not be checked. */
bool settings_may_have_peers(const Settings *s, const char *root);

/* Both of these for a configuration directory. */
int settings_load_directory(const char *directory, Settings **ret, ConfError *ret_error);

/* The same, and its groups. */
int rules_load(const char *directory, InvalidGroups invalid, Rules *ret, ConfError *ret_error);
void rules_done(Rules *rules);

Settings *settings_free(Settings *s);
DEFINE_CLEANUP(Settings *, settings_free)
