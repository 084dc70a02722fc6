/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/facts/executor.h"
#include "journal/history-news.h"
#include "util/output.h"

const char *const power_device_state_names[_POWER_DEVICE_STATE_MAX] = {
        [POWER_DEVICE_UNCHECKED] = "unchecked",
        [POWER_DEVICE_WORKING] = "working",
        [POWER_DEVICE_FAILING] = "failing",
        [POWER_DEVICE_DISABLED] = "disabled",
};

const char *const peer_state_names[_PEER_STATE_MAX] = {
        [PEER_UP] = "up",
        [PEER_UNRESPONSIVE] = "unresponsive",
        [PEER_DOWN] = "down",
        [PEER_MAINTENANCE] = "maintenance",
};

const char *const if_lost_names[_IF_LOST_MAX] = {
        [IF_LOST_NOT_SAID] = "",
        [IF_LOST_NEEDS_PERSON] = "needs-person",
        [IF_LOST_READ_POWER] = "read-power",
        [IF_LOST_POWER_OFF] = "power-off",
        [IF_LOST_PACEMAKER] = "pacemaker",
};

const char *const start_gate_names[_START_GATE_MAX] = {
        [START_GATE_OPEN] = "open",
        [START_GATE_CLOSED] = "closed",
};

const Finding *executor_find_finding(const ExecutorFacts *e, ProblemKey kind, const char *subject) {
        for (size_t i = 0; i < e->n_findings; i++)
                if (e->findings[i].kind == kind && (!subject || streq(e->findings[i].subject, subject)))
                        return &e->findings[i];
        return NULL;
}

const HealthGroup *executor_find_group(const ExecutorFacts *e, const char *name) {
        for (size_t i = 0; i < e->n_groups; i++)
                if (streq(e->groups[i].name, name))
                        return &e->groups[i];
        return NULL;
}

const SiteVerdict *executor_find_verdict(const ExecutorFacts *e, const char *host) {
        for (size_t i = 0; i < e->n_verdicts; i++)
                if (streq(e->verdicts[i].host, host))
                        return &e->verdicts[i];
        return NULL;
}

uint64_t executor_last_fence(const ExecutorFacts *e, const char *uuid, uint64_t usec) {
        for (size_t i = 0; i < e->n_verdicts; i++)
                usec = history_news_fenced(e->verdicts[i].document, uuid, usec);
        return usec;
}

size_t executor_count_hosts_up(const ExecutorFacts *e) {
        size_t n = 0;

        for (size_t i = 0; i < e->n_hosts; i++)
                n += health_host_is_up(&e->hosts[i]);
        return n;
}

size_t executor_count_hosts_lost(const ExecutorFacts *e) {
        size_t n = 0;

        for (size_t i = 0; i < e->n_hosts; i++)
                n += health_host_is_lost(&e->hosts[i]);
        return n;
}

bool executor_has_majority(const ExecutorFacts *e) {
        return e->n_hosts == 2 || 2 * executor_count_hosts_up(e) > e->n_hosts;
}

bool executor_has_lost_all_peers(const ExecutorFacts *e) {
        for (size_t i = 1; i < e->n_hosts; i++)
                if (!health_host_is_lost(&e->hosts[i]) && e->hosts[i].silence != SILENCE_MAINTENANCE)
                        return false;
        return executor_count_hosts_lost(e) > 0;
}

static bool is_valid_verdict(json_object *verdict) {
        return json_object_is_type(json_object_object_get(verdict, "ready"), json_type_boolean) &&
               json_object_is_type(json_object_object_get(verdict, "common"), json_type_object) &&
               *get_string(verdict, "summary");
}

json_object *verdict_parse(const char *text) {
        json_object *document = json_tokener_parse(text);

        if (is_valid_verdict(document))
                return document;
        json_object_put(document);
        return NULL;
}

const HealthHost *executor_find_peer(const ExecutorFacts *e, const char *name) {
        for (size_t i = 1; i < e->n_hosts; i++)
                if (streq(e->hosts[i].name, name))
                        return &e->hosts[i];
        return NULL;
}
