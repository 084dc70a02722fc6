/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the running cluster has shown about its domains, and which requests that forbids. No I/O; times are CLOCK_REALTIME.
 *
 * There are two witnesses: an agent, which reports the nodes that its corosync hears, and this host's bridges. A sighting only refuses. It is about one
 * domain, and only a requester that may fence that domain can cause or end it. */

#include "ipc/worker-protocol.h"
#include "policy/nodes.h"
#include "protocol/node-report.h"

/* A sign of life counts only this long after the stop, since a switch may reflect the last frames. */
#define SIGHTING_MARGIN_USEC (2 * USEC_PER_SEC)
/* For a sighting that has agreed with the configuration. Monitors renew it, but not each one, since it is stored. */
#define SIGHTING_USEC       (15 * 60 * USEC_PER_SEC)
#define SIGHTING_RENEW_USEC (5 * 60 * USEC_PER_SEC)

/* The numbers are sent to peers. */
typedef enum SightingKind : uint32_t {
        SIGHTING_NONE = 0,
        SIGHTING_IS_NODE = 1,
        SIGHTING_NOT_NODE = 2, /* the configuration takes the domain for the node, but `other` is that */
        SIGHTING_ELSEWHERE =
                3, /* it is stopped, and its guest has shown a sign of life since. `node` is "" if a bridge has seen that */
        /* The rest are remarks on the cluster of the domain. They are for the status, and forbid nothing */
        SIGHTING_REPORT = 4, /* the remarks that follow replace the earlier ones. It is not kept */
        SIGHTING_UNADDED =
                5, /* the requester cannot fence the node. `other` is its domain, if that was seen */
        SIGHTING_FOREIGN = 6, /* the same, but the node is no domain that could be added */
        SIGHTING_NO_FENCING = 7, /* it has stonith-enabled=false. `node` is any of its nodes */
        N_SIGHTING_KINDS,
} SightingKind;

/* The numbers are stored. */
typedef enum SightingLife : uint8_t {
        SIGHTING_EXPIRES = 0, /* it has agreed with the configuration */
        SIGHTING_UNCONFIRMED =
                1, /* stored by 0.9.0, which believed a neighbor. The next monitor ends it, or sees it again */
        SIGHTING_KEPT = 2, /* it has contradicted the configuration, and lasts until its cause has gone */
} SightingLife;

typedef struct Sighting {
        SightingKind kind;
        uint8_t by_names; /* the cluster's fence device has node_names=1 */
        SightingLife life;
        uint64_t usec; /* for SIGHTING_UNADDED: when its other domain was found deleted, or 0 */
        char node[WIRE_TARGET_MAX + 1];
        char name[DOMAIN_NAME_SIZE], uuid[DOMAIN_UUID_SIZE], labels[DOMAIN_LABELS_SIZE];
        char other_name[DOMAIN_NAME_SIZE], other_uuid[DOMAIN_UUID_SIZE];
} Sighting;

#define SIGHTING_DOMAIN(s) (&(const PolicyDomain){ (s)->name, (s)->uuid, (s)->labels })

static inline bool sighting_is_remark(const Sighting *s) {
        return s->kind >= SIGHTING_REPORT;
}

/* For one that was read from a file or a peer. */
[[nodiscard]] bool sighting_is_valid(const Sighting *s);

/* At most one of each kind for a domain, and one remark of each kind for a domain and node. A zeroed one is empty. */
typedef struct Sightings {
        Sighting *list;
        size_t n;
        bool has_changed; /* the owner resets it */
} Sightings;

void sightings_done(Sightings *all);
/* Checks nothing. -ENOMEM. */
int sightings_append(Sightings *all, const Sighting *s);

/* What a host tells its peers after a report. */
typedef struct PeerSightings {
        Requester requester;
        Sightings found;
} PeerSightings;

/* What a lookup has found about a domain. Zero asserts nothing. */
typedef struct DomainStop {
        bool counts_as_off; /* this host would report it as off, or start it */
        uint64_t since_usec; /* it has not run on a known host since then; 0 if unknown */
        uint64_t ran_usec; /* it has run on a known host then */
} DomainStop;

/* The witnesses */

typedef struct Testimony {
        const Policy *policy;
        const Requester *requester;
        bool by_names;
        const NodeReport *report;
        uint64_t usec; /* the ages in the report count from then */
        const WorkerRecord *domains; /* of all hosts, with the MAC addresses that are known */
        const DomainStop *stops; /* for each of those */
        size_t n;
} Testimony;

/* True if the DomainStop and the MAC addresses of this stopped domain matter. */
[[nodiscard]] bool testimony_needs_stop(
        const Testimony *t, const Sightings *all, const WorkerRecord *domain);

/* Appends what the report shows to *ret, for sightings_add() on each host. -ENOMEM. */
int testimony_judge(const Testimony *t, const Sightings *all, Sightings *ret);

/* For a sign of life of the domain's guest at that time, from either witness. SIGHTING_NONE if it shows nothing. */
Sighting sighting_of_life(
        const PolicyDomain *domain, const char *node, const DomainStop *stop, uint64_t usec);

/* The table */

/* Replaces what the sighting outdates. requester: NULL for this host's own evidence. Returns 1 if it is a new contradiction, 0, or -ENOMEM. */
int sightings_add(Sightings *all, const Policy *policy, const Requester *requester, const Sighting *s);

/* These end the sightings whose cause has gone. is_complete: all hosts have answered. */
void sightings_review_stop(Sightings *all, const PolicyDomain *domain, const DomainStop *stop);
void sightings_review_list(Sightings *all, const Policy *policy, const WorkerRecord *domains, size_t n,
        bool is_complete, uint64_t now_usec);
void sightings_review_policy(Sightings *all, const Policy *policy);
/* At any monitor, before those of its report are added. A pair that has changed since the last report is wrong only if this one shows that again. */
void sightings_review_report(
        Sightings *all, const Policy *policy, const Requester *requester, const Sightings *found);
/* For the operator: discards those that have this domain, and the remarks on this node, unless it is a dry run. Returns their number. */
size_t sightings_dismiss(Sightings *all, const char *name, bool is_dry_run);

/* The verdicts */

typedef struct SightingTarget {
        PolicyDomain domain;
        const char *node; /* that the requester means, or "" */
        DomainStop stop;
        bool is_from_guest; /* without a node, it means the one that the configuration takes the domain for */
        const Policy *policy;
        const Requester *requester; /* if it asks by node names; otherwise NULL */
} SightingTarget;

/* The sighting that forbids a request for this target, or NULL. It is valid until the table changes. */
const Sighting *sightings_object(const Sightings *all, const SightingTarget *target, uint64_t now_usec);

/* True if it shows that a pair is wrong or missing. */
[[nodiscard]] bool sighting_contradicts(const Sighting *s, const Policy *policy, uint64_t now_usec);

/* True if a monitor of this requester may have to fail. The second tells, once the lookups are made; the report is not used. */
[[nodiscard]] bool sightings_concern(
        const Sightings *all, const Policy *policy, const Requester *requester, uint64_t now_usec);
const Sighting *sightings_fail_monitor(const Sightings *all, const Testimony *t, uint64_t now_usec);

enum { SIGHTING_TEXT_SIZE = 256 };

/* What was seen, as a clause. */
void sighting_describe(const Sighting *s, char ret[static SIGHTING_TEXT_SIZE]);

/* For testimony.c. */
[[nodiscard]] bool requester_may_fence(
        const Policy *policy, const Requester *requester, const PolicyDomain *domain);
/* By UUID or by name, since each host may define a name with a UUID of its own. */
[[nodiscard]] bool sighting_is_about(const Sighting *s, const PolicyDomain *domain);
