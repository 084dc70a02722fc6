/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "agents/power-conf.h"
#include "audit/audit.h"
#include "basic/echo.h"

typedef struct PowerCall {
        int fd; /* the caller */
        PowerJob job;
        bool has_candidate;
        const PowerConf *conf;
        const EchoSockets *echo;
        Audit *audit;
} PowerCall;

/* Executes a job of power-protocol.h, and replies. */
int power_job_run(const PowerCall *call);
int power_job_reply(const PowerCall *call, PowerReply reply);
/* True if a person has asked for this command, so that neither MayPowerOff= nor a sign of life stands against it. */
bool power_job_is_operators(const PowerJob *job);
