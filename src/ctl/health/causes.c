/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/causes.h"

/* Where the cause must be. */
typedef enum Place {
        SAME_HOST,
        ON_SUBJECT, /* on the host that is the subject of the effect */
        SAME_SUBJECT, /* on any host, about the same subject */
        HERE, /* on this host, about the host that has the effect */
        ANYWHERE,
} Place;

#define OWN_TRANSPORT \
        "corosync-stopped host-isolated/carrier host-isolated/carrier-of-pair host-isolated/corosync own-address-missing peers-not-connected"

/* An ID stands for all its variants. The first row that applies wins, and within it the first problem. Of two problems with one ID on
 * one host, only the later can be the effect. */
static const struct {
        const char *effects, *causes;
        Place place;
} links[] = {
        { "peer-unreachable backend-timeout host-not-checked", "backend-unreachable backend-timeout",
                ON_SUBJECT },
        { "peer-unreachable/blocked host-isolated", "firewall-blocks/corosync", SAME_HOST },
        { "peer-unreachable", OWN_TRANSPORT, SAME_HOST },
        { "peer-unreachable",
                "peer-unreachable/broker-login peer-unreachable/broker-certificate peer-unreachable/broker-connection "
                "peer-unreachable/broker-permission",
                SAME_HOST },
        { "gate-closed", OWN_TRANSPORT " peer-unreachable", SAME_HOST },
        { "start-held",
                "gate-closed backend-unreachable starter-inactive directory-unusable/read-only directory-unusable/full",
                SAME_HOST },
        { "member-state-unknown shared-storage", "directory-unusable/closed", SAME_HOST },
        { "member-unreachable", "backend-unreachable backend-timeout peer-unreachable", ANYWHERE },
        { "not-fenceable",
                "member-absent member-ambiguous member-denied member-denied-by-peer member-labels member-migrating "
                "member-state-unknown member-ungated",
                SAME_SUBJECT },
        { "groups-differ", "groups-differ", HERE },
        { "member-denied-by-peer", "groups-differ", ANYWHERE },
        { "no-requester", "no-listener", SAME_HOST },
        { "no-requester/disconnected", "channel-disconnected", ANYWHERE },
        { "peer-warning", "hook-inactive socket-not-enabled", ON_SUBJECT },
        { "power-device-failing", "peer-unreachable", SAME_SUBJECT },
        { "loss-needs-person", "power-device-failing power-device-disabled", SAME_SUBJECT },
};

/* words: IDs and keys, between spaces. */
static bool is_among(const Problem *p, const char *words) {
        _cleanup_free_ char *list = text_format(" %s ", words), *id = text_format(" %s ", p->id),
                            *key = text_format(" %s ", p->key);

        return strstr(list, id) || strstr(list, key);
}

static bool is_in_place(const Problem *cause, const Problem *effect, Place place, const char *host) {
        switch (place) {
        case SAME_HOST:
                return streq(cause->host ?: host, effect->host ?: host);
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
                        bool is_later_twin = i >= index && streq(cause->id, effect->id) &&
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
