/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The rules that judge.c runs. Each adds its problems to a list of its own, so none depends on another or on their order. */

#include "health/rules/model.h"

/* members: the verdict on each of f->members. */
typedef void Rule(const HostFacts *f, const HealthMember *members, Problems *out);

Rule judge_activity; /* activity.c */
Rule judge_channels, judge_tpms; /* devices.c */
Rule judge_maintenance, judge_cluster, judge_peer_sockets, judge_link_names; /* cluster.c */
Rule judge_configuration, judge_configuration_check; /* configuration.c */
Rule judge_directories, judge_start_obstacles; /* start-obstacles.c */
Rule judge_stayed_off; /* stayed-off.c */
Rule judge_executor, judge_helpers, judge_trials, judge_failed_units, judge_path_units; /* units.c */
Rule judge_findings; /* findings.c */
Rule judge_groups; /* groups.c */
Rule judge_held_starts; /* held-starts.c */
Rule judge_hook, judge_logs; /* hook.c */
Rule judge_host_loss, judge_power_hosts, judge_power_checks; /* host-loss.c */
Rule judge_images; /* images.c */
Rule judge_imported; /* imported.c */
Rule judge_key_sources; /* key-sources.c */
Rule judge_listeners; /* listeners.c */
Rule judge_members; /* member-problems.c */
Rule judge_network; /* network.c */
Rule judge_passed_checks; /* passed.c */
Rule judge_requesters; /* requesters.c */
Rule judge_requests, judge_rejections; /* requests.c */
Rule judge_waiting; /* waiting.c */
Rule judge_wrong_nodes; /* wrong-nodes.c */
