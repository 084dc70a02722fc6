/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The health model: whether each group member could be fenced, and what prevents it. judge.h derives it from the facts. */

#include "health/facts/facts.h"
#include "problems/problem.h"

/* Its strings are borrowed from the facts, and are never NULL. */
typedef struct HealthMember { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const char *group, *name, *uuid, *host; /* as in the facts */
        const char *node; /* from Nodes= */
        MemberAnswer verdict; /* see members.h */
        const char *nearest; /* for an absent member: the most similar name of a domain, or "" */
        char *reason; /* the verdict's cause, as a sentence */
        bool is_mute; /* it runs, but without a connected channel or another way for its host to identify it */
        bool is_uncreated; /* health_member_is_elsewhere(), but no other host takes part in its group */
        const MemberFacts *facts;
} HealthMember;

static inline const char *health_member_node(const HealthMember *member) {
        return *member->node ? member->node : member->name;
}

/* It is not on this host, as AllowAbsent= permits. */
static inline bool health_member_is_elsewhere(const HealthMember *member) {
        return member->verdict.cause == MEMBER_CAUSE_ELSEWHERE;
}

/* Only one cause is named, but a transient domain may have this one too. */
static inline bool health_member_has_shared_storage(const HealthMember *member) {
        const MemberAnswer *verdict = &member->verdict;

        if (verdict->cause == MEMBER_CAUSE_TRANSIENT)
                return verdict->detail[0];
        return verdict->cause == MEMBER_CAUSE_SHARED_STORAGE;
}

/* For output, where the word of a later release stays. */
static inline const char *health_member_state(const HealthMember *member) {
        if (member->verdict.state == member->facts->answer.state)
                return member->facts->state_text;
        return member_state_to_string(member->verdict.state);
}

/* Scripts take a first line that starts with "Ready" for the exit status 0. */
#define STATUS_LIMITED "Ready, but "

typedef struct Health {
        const HostFacts *facts;
        bool ready; /* every member can be fenced, and no host has a failure */
        bool fully_ready; /* and no warning has a Limit */
        bool executor_answered; /* otherwise there are no members and no peers */
        char *summary; /* one line, which starts with "Ready:", STATUS_LIMITED or STATUS_NOT_READY */
        const char *host; /* the name of this host */
        HealthHost *hosts; /* this host first */
        size_t n_hosts;
        HealthMember *members; /* one for each in the facts */
        size_t n_members;
        Problems problems;
        struct Gathering *gathering; /* owns the facts, unless it is NULL */
} Health;
