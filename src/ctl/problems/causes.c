/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "problems/causes.h"

/* Where the cause must be. */
typedef enum Place {
        SAME_HOST,
        SAME_HOST_AND_SUBJECT,
        ON_LISTENER, /* on the same host, about a socket for guests */
        ON_SUBJECT, /* on the host that is the subject of the effect */
        SAME_SUBJECT, /* on any host, about the same subject */
        HERE, /* on this host, about the host that has the effect */
        ANYWHERE,
} Place;

#define KEYS(...) ((const ProblemKey[]){ __VA_ARGS__, PROBLEM_UNKNOWN })
#define OWN_TRANSPORT                                                                                   \
        PROBLEM_COROSYNC_STOPPED, PROBLEM_HOST_ISOLATED_CARRIER, PROBLEM_HOST_ISOLATED_CARRIER_OF_PAIR, \
                PROBLEM_HOST_ISOLATED_COROSYNC, PROBLEM_OWN_ADDRESS_MISSING, PROBLEM_PEERS_NOT_CONNECTED

/* An ID stands for all its variants. The first row that applies wins, and within it the first problem. Of two problems with one ID on
 * one host, only the later can be the effect. */
static const struct {
        const ProblemKey *effects, *causes;
        Place place;
} links[] = {
        { KEYS(PROBLEM_PEER_UNREACHABLE, PROBLEM_BACKEND_TIMEOUT, PROBLEM_HOST_NOT_CHECKED),
                KEYS(PROBLEM_BACKEND_UNREACHABLE, PROBLEM_BACKEND_TIMEOUT), ON_SUBJECT },
        { KEYS(PROBLEM_PEER_UNREACHABLE_BLOCKED, PROBLEM_HOST_ISOLATED),
                KEYS(PROBLEM_FIREWALL_BLOCKS_COROSYNC), SAME_HOST },
        { KEYS(PROBLEM_PEER_UNREACHABLE), KEYS(OWN_TRANSPORT), SAME_HOST },
        { KEYS(PROBLEM_PEER_UNREACHABLE),
                KEYS(PROBLEM_PEER_UNREACHABLE_BROKER_LOGIN, PROBLEM_PEER_UNREACHABLE_BROKER_CERTIFICATE,
                        PROBLEM_PEER_UNREACHABLE_BROKER_CONNECTION,
                        PROBLEM_PEER_UNREACHABLE_BROKER_PERMISSION),
                SAME_HOST },
        { KEYS(PROBLEM_GATE_CLOSED), KEYS(OWN_TRANSPORT, PROBLEM_PEER_UNREACHABLE), SAME_HOST },
        { KEYS(PROBLEM_START_HELD),
                KEYS(PROBLEM_GATE_CLOSED, PROBLEM_BACKEND_UNREACHABLE, PROBLEM_STARTER_INACTIVE,
                        PROBLEM_DIRECTORY_UNUSABLE_READ_ONLY, PROBLEM_DIRECTORY_UNUSABLE_FULL),
                SAME_HOST },
        { KEYS(PROBLEM_MEMBER_STATE_UNKNOWN, PROBLEM_SHARED_STORAGE),
                KEYS(PROBLEM_DIRECTORY_UNUSABLE_CLOSED), SAME_HOST },
        { KEYS(PROBLEM_MEMBER_UNREACHABLE, PROBLEM_FENCE_WAITING_ANSWER, PROBLEM_LAST_FENCE_FAILED_ATTEMPT),
                KEYS(PROBLEM_BACKEND_UNREACHABLE, PROBLEM_BACKEND_TIMEOUT, PROBLEM_PEER_UNREACHABLE),
                ANYWHERE },
        { KEYS(PROBLEM_WRONG_NODE), KEYS(PROBLEM_WRONG_NODE), SAME_HOST },
        /* A stopped domain also seems to run elsewhere if its node is another domain here. */
        { KEYS(PROBLEM_LAST_FENCE_FAILED, PROBLEM_MEMBER_RUNS_ELSEWHERE), KEYS(PROBLEM_WRONG_NODE),
                ANYWHERE },
        { KEYS(PROBLEM_LAST_FENCE_FAILED_ATTEMPT),
                KEYS(PROBLEM_MEMBER_RUNS_ELSEWHERE, PROBLEM_NODE_AMBIGUOUS, PROBLEM_SETTINGS_DIFFER_NODES,
                        PROBLEM_GROUPS_DIFFER),
                ANYWHERE },
        { KEYS(PROBLEM_NOT_FENCEABLE),
                KEYS(PROBLEM_MEMBER_ABSENT, PROBLEM_MEMBER_AMBIGUOUS, PROBLEM_MEMBER_DENIED,
                        PROBLEM_MEMBER_DENIED_BY_PEER, PROBLEM_MEMBER_LABELS, PROBLEM_MEMBER_MIGRATING,
                        PROBLEM_MEMBER_RUNS_ELSEWHERE, PROBLEM_MEMBER_STATE_UNKNOWN, PROBLEM_MEMBER_UNGATED),
                SAME_SUBJECT },
        { KEYS(PROBLEM_GROUPS_DIFFER), KEYS(PROBLEM_GROUPS_DIFFER), HERE },
        { KEYS(PROBLEM_MEMBER_DENIED_BY_PEER), KEYS(PROBLEM_GROUPS_DIFFER), ANYWHERE },
        { KEYS(PROBLEM_SOCKET_STOPPED), KEYS(PROBLEM_PEERS_NOT_CONNECTED), SAME_HOST_AND_SUBJECT },
        { KEYS(PROBLEM_UNIT_FAILED), KEYS(PROBLEM_SOCKET_STOPPED), SAME_HOST_AND_SUBJECT },
        { KEYS(PROBLEM_NO_LISTENER, PROBLEM_NO_REQUESTER), KEYS(PROBLEM_SOCKET_STOPPED), ON_LISTENER },
        { KEYS(PROBLEM_NO_REQUESTER, PROBLEM_CHANNEL_DISCONNECTED_NO_SOCKET), KEYS(PROBLEM_NO_LISTENER),
                SAME_HOST },
        { KEYS(PROBLEM_NO_REQUESTER_DISCONNECTED), KEYS(PROBLEM_CHANNEL_DISCONNECTED), ANYWHERE },
        { KEYS(PROBLEM_NO_REQUESTER_DEFAULT, PROBLEM_NO_REQUESTER_NO_KEY, PROBLEM_NO_KEYS),
                KEYS(PROBLEM_KEY_LOST), SAME_HOST },
        { KEYS(PROBLEM_PEER_WARNING), KEYS(PROBLEM_HOOK_INACTIVE, PROBLEM_SOCKET_NOT_ENABLED), ON_SUBJECT },
        { KEYS(PROBLEM_POWER_DEVICE_FAILING), KEYS(PROBLEM_PEER_UNREACHABLE), SAME_SUBJECT },
        { KEYS(PROBLEM_LOSS_NEEDS_PERSON), KEYS(PROBLEM_POWER_DEVICE_FAILING, PROBLEM_POWER_DEVICE_DISABLED),
                SAME_SUBJECT },
};

static bool is_among(const Problem *p, const ProblemKey *keys) {
        for (; *keys != PROBLEM_UNKNOWN; keys++)
                if (*keys == p->kind || *keys == p->key)
                        return true;
        return false;
}

static bool is_in_place(const Problem *cause, const Problem *effect, Place place, const char *host) {
        bool is_same_host = streq(cause->host ?: host, effect->host ?: host);

        switch (place) {
        case SAME_HOST:
                return is_same_host;
        case SAME_HOST_AND_SUBJECT:
                return is_same_host && streq(cause->subject, effect->subject);
        case ON_LISTENER:
                return is_same_host && starts_with(cause->subject, "fence-virt-listen@");
        case ON_SUBJECT:
                return streq(cause->host ?: host, effect->subject);
        case SAME_SUBJECT:
                return streq(cause->subject, effect->subject);
        case HERE:
                return !cause->host && effect->host && streq(cause->subject, effect->host) &&
                       streq(effect->subject, host);
        default:
                return true;
        }
}

/* A failure never follows from a warning, which would hide it. */
static const Problem *find_cause(const Problems *all, size_t index, const char *host) {
        const Problem *effect = all->list[index];

        for (size_t row = 0; effect->severity != SEVERITY_OK && row < ELEMENTSOF(links); row++)
                for (size_t i = is_among(effect, links[row].effects) ? 0 : all->n; i < all->n; i++) {
                        const Problem *cause = all->list[i];
                        bool is_later_twin = i >= index && cause->kind == effect->kind &&
                                             is_in_place(cause, effect, SAME_HOST, host);

                        if (!is_later_twin && cause->severity <= effect->severity &&
                                is_among(cause, links[row].causes) &&
                                is_in_place(cause, effect, links[row].place, host))
                                return cause;
                }
        return NULL;
}

static const Problem *find_root(const Problem *p) {
        while (p->root)
                p = p->root;
        return p;
}

void problems_relate(Problems *all, const char *host) {
        for (size_t i = 0; i < all->n; i++)
                all->list[i]->root = NULL;
        for (size_t i = 0; i < all->n; i++) {
                const Problem *cause = find_cause(all, i, host);

                /* Two hosts may each blame the other. */
                if (cause && find_root(cause) != all->list[i])
                        all->list[i]->root = cause;
        }
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->root)
                        all->list[i]->root = find_root(all->list[i]);
}
