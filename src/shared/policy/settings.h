/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses /etc/fence-virt/fence-virt.conf and fence-virt.conf.d/NAME.conf. See fence-virt.conf(5) for the defaults. */

#include "conf.h"
#include "policy/backend-detect.h"
#include "policy/fence-limit.h"
#include "policy/limits.h"
#include "policy/never-list.h"
#include "policy/policy.h"
#include "wire.h"

typedef struct Settings {
        BackendKind backend; /* [Executor] Backend= */
        const char *backend_why; /* why "auto" selected it; NULL if configured explicitly */
        char **uris; /* [Libvirt] URI= */
        bool only_host; /* [Libvirt] OnlyHost= */
        uint64_t ended_here_usec; /* [Libvirt] EndedHereSec= */

        ConfList amqp_hosts; /* [Amqp] Hosts= */

        ConfList power_agents; /* [Cluster] PowerAgents= */
        ConfList voting_only; /* [Cluster] VotingOnly= */
        uint64_t turn_usec; /* [Power] TurnSec= */
        PolicyDefault policy_default; /* [Policy] Default= */
        NeverList never; /* [Policy] Never= */

        HashType minimum_hash; /* [Authentication] MinimumHash= */
        HashType multicast_challenge; /* [Authentication] MulticastChallenge= */
        bool multicast_local_only; /* [Multicast] LocalGuestsOnly= */
        bool tcp_local_only; /* [Tcp] LocalGuestsOnly= */
        bool status_unknown_is_off; /* [Compatibility] UnknownIsOff= */

        uint64_t operation_timeout_usec; /* [Executor] OperationTimeoutSec= */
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
} Rules;

/* Reads conf_path, if it exists, then the drop-ins in order; later values win. If any is invalid, returns -EBADMSG and
 * sets *ret_error. */
int settings_load(const char *conf_path, const char *dropin_dir, Settings **ret, ConfError *ret_error);

/* Resolves Backend=auto; root as in backend-detect.h. -EBADMSG if the configured backend is not valid on this host. */
int settings_choose_backend(Settings *s, const char *root, const char *conf_path, ConfError *ret_error);

/* Both of these for a configuration directory. */
int settings_load_directory(const char *directory, Settings **ret, ConfError *ret_error);

/* The same, and its groups. */
int rules_load(const char *directory, Rules *ret, ConfError *ret_error);
void rules_done(Rules *rules);

Settings *settings_free(Settings *s);
DEFINE_CLEANUP(Settings *, settings_free)
