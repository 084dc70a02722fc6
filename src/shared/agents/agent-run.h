/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Checks the name and options of a fence agent, and runs it. */

#include "conf/conf.h"

#define AGENTS_DIR "/usr/sbin/"

enum { AGENT_NAME_SIZE = 64, PLUG_SIZE = 512, OPTIONS_SIZE = 16 * 1024, AGENT_EXIT_OFF = 2 };

/* Takes "fence_pve" or its path. Returns why that is refused, or NULL. */
const char *agent_parse_name(const char *value, char ret[static AGENT_NAME_SIZE]);

/* Appends "NAME=VALUE" as a line. Returns like a ConfParser. */
int agent_add_option(char options[static OPTIONS_SIZE], const char *option, const char **reason);

/* Tests that this process can run the agent. user and file are for the message. */
int agent_verify(const char *name, const char *user, const char *file, ConfError *ret_error);

typedef struct AgentRun {
        const char *name, *options, *action;
        const char *plug; /* may be "" */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        int watch; /* as in Subprocess */
        char message[1024]; /* set unless the result is 0; without secrets, but not always printable */
} AgentRun;

/* Returns like subprocess_run(); 0 is success or "on". ret_output is optional, and set if the agent has exited. The caller frees it. */
int agent_run(AgentRun *r, char **ret_output);

/* For the results of the action "status". */
bool agent_reports_off(int status, const char *output);

/* Returns why the agent is forbidden (a static string), or NULL. */
const char *agent_forbidden_reason(const char *name);

/* True if the agent queries a single host, so that "off" proves nothing if another host can run the machine. */
bool agent_sees_one_host(const char *name);
